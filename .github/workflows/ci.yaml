name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  stage:
    name: ${{ matrix.stage }}
    strategy:
      fail-fast: false
      matrix:
        stage: [lint, test, extended, race, demo]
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
      - uses: ./.github/actions/tools
        with:
          cache: ${{ matrix.stage }}
      - run: git config --global --add safe.directory "$PWD"
      - run: bash .ci/run ${{ matrix.stage }}
  pods:
    uses: ./.github/workflows/pods.yaml
    with:
      test: RotationUnderAClient
