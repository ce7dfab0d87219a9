version: 2
updates:
  # These modules share dependency versions, so that each package is compiled once. One group updates them together.
  - package-ecosystem: gomod
    directories: [/, /cmd/fluentbit, /test/tools/servers, /test/tools/cloudnative-pg, /test/tools/cert-manager]
    schedule: {interval: weekly}
    groups:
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
