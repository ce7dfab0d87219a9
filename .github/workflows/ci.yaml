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
    # The tests install the Debian packages they need when they run as root.
    container:
      image: golang:1.26-bookworm
      options: --init --privileged # fault injection mounts small file systems to fill them
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/cache@v4
        with:
          path: |
            /go/pkg/mod
            ~/.cache/go-build
            bin/cache
          key: go-${{ hashFiles('**/go.sum') }}
          restore-keys: go-
      - run: bash .ci/run
