#!/usr/bin/env bash
# suite.sh main|extended: runs one half of the tests. extended.txt lists the extended half, and the main half is everything
# else, so every test runs exactly once.
set -euo pipefail
cd "$(dirname "$0")/../.."

patterns=() names=()
while read -r entry _; do
  case $entry in
    '' | '#'*) ;;
    Test*) names+=("$entry") ;;
    *) patterns+=("$entry") ;;
  esac
done <test/tools/extended.txt
expression="^($(IFS='|' && echo "${names[*]}"))\$"

directories() { go list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' "$@" | sed "s|^$(go list -m)|.|"; }
extended=$(directories "${patterns[@]}")
main=$(directories ./... | grep -vxF "$extended")

# make lint runs go vet. Results are not cached, because most depend on the programs in bin/.
run() { xargs go test "$@" -vet=off -count=1 -timeout 30m; }

case ${1:-} in
  main)
    # These take longest or mostly wait for timeouts, so they start first and overlap with the rest. go test runs a repeated package once.
    echo "running the tests: the first result takes about three minutes"
    export MINTLOG_NO_SYSTEM_PACKAGES=1 MINTLOG_NO_CONTROLLER_MANAGER=1
    run -p 4 -skip "$expression" <<<"./test/compat ./store/stream ./test/suites/e2e ./mint/controller ./projector/verify ./store/archive $main"
    ;;
  extended)
    mixed=
    for name in "${names[@]}"; do
      found=$(grep -rl --include='*_test.go' --exclude-dir=bin "^func $name(" . | sed 's|/[^/]*$||' | grep -xF "$main") ||
        { echo "test/tools/extended.txt: no package of the main suite has $name" >&2; exit 1; }
      mixed+=$found$'\n'
    done
    command -v fluent-bit >/dev/null ||
      echo "NOT RUN: no fluent-bit in PATH, so test/suites/shippers checks only Fluent Bit's configuration and record shapes"
    status=0
    run -p 3 <<<"$extended" || status=1
    sort -u <<<"$mixed" | run -p 3 -run "$expression" || status=1
    CGO_ENABLED=1 run -C cmd/fluentbit <<<./... || status=1
    run -C deploy/release <<<./... || status=1
    exit $status
    ;;
  *) echo "usage: $0 main|extended" >&2; exit 2 ;;
esac
