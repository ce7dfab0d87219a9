name: Nightly
on:
  schedule:
    - cron: '23 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-latest
    outputs:
      tests: ${{ steps.list.outputs.tests }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - id: list
        run: |
          tests=$(test/tools/cluster.sh list | jq --raw-input --null-input --compact-output '[inputs]')
          echo "tests=$tests" >>"$GITHUB_OUTPUT"
        shell: bash
  pods:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        test: ${{ fromJSON(needs.list.outputs.tests) }}
    uses: ./.github/workflows/pods.yaml
    with:
      test: ${{ matrix.test }}
