name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    # .ci/run has the tests install the Debian packages that they need, which requires root.
    container:
      image: golang:1.26-bookworm
      options: --init --privileged # fault injection mounts small file systems to fill them
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          fetch-depth: 0 # the differential tests build earlier releases
      - uses: actions/cache@v4
        with:
          path: |
            /go/pkg/mod
            ~/.cache/go-build
            bin/cache
          key: go-${{ hashFiles('**/go.sum') }}
          restore-keys: go-
      # MySQL and Valkey come from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
          post-cleanup: none
      - run: git config --global --add safe.directory "$PWD"
      - run: bash .ci/run
