name: One test in pods
on:
  workflow_call:
    inputs:
      test: {type: string, required: true}
  workflow_dispatch:
    inputs:
      test: {type: string, required: true, description: A name that test/tools/cluster.sh list prints}
permissions:
  contents: read
jobs:
  test:
    name: ${{ inputs.test }}
    runs-on: ubuntu-latest # without a container, because a node needs the host's cgroups and kernel modules
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          fetch-depth: 0 # the upgrade tests build earlier releases
      - uses: actions/setup-go@v5
        with:
          go-version: '1.26'
          cache: false
      - uses: ./.github/actions/tools
        with:
          cache: pods
      - run: |
          git config --global --add safe.directory "$PWD"
          sudo modprobe br_netfilter
          sudo env "PATH=$PATH" "HOME=$HOME" make test-cluster "TEST=$TEST"
        env:
          TEST: ${{ inputs.test }}
      - name: Let the runner read what root has written
        if: always()
        run: sudo find "$(go env GOMODCACHE)" "$(go env GOCACHE)" bin /tmp/mintlog-cluster-logs-* -maxdepth 0 -exec chown -R "$USER" {} + || true
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: logs-${{ inputs.test }}
          path: /tmp/mintlog-cluster-logs-*
