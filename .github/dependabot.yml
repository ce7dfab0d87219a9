version: 2
updates:
  # These modules share dependency versions, so that each package is compiled once. One group updates them together.
  - package-ecosystem: gomod
    directories: [/, /cmd/fluentbit, /test/tools/servers, /test/tools/cloudnative-pg, /test/tools/cert-manager]
    schedule: {interval: weekly}
    groups:
      # mintlog stays on Go 1.26, and the newest versions of these need 1.27. A module goes to the first group that matches
      # it, so their pull request can wait without blocking the others. Add a module here once it raises the go directive.
      newer-go:
        patterns: [github.com/nats-io/nats-server/*, github.com/nats-io/nkeys, k8s.io/kube-openapi, sigs.k8s.io/kustomize/*]
      product: {patterns: ['*']}
    ignore:
      # A minor version of Kubernetes usually needs a newer Go, and new replace directives in test/tools/servers.
      - dependency-name: k8s.io/*
        update-types: ['version-update:semver-minor']
      # From 1.1, help pages show [=true|false] after each boolean flag.
      - dependency-name: github.com/spf13/pflag
        versions: ['>=1.1.0']
  - package-ecosystem: gomod
    directories: [/deploy/release, /deploy/dashboards/generator]
    schedule: {interval: monthly}
    groups:
      build: {patterns: ['*']}
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: monthly}
  - package-ecosystem: docker
    directory: /
    schedule: {interval: monthly}
    ignore:
      - dependency-name: golang
        update-types: ['version-update:semver-minor']
