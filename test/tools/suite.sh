#!/usr/bin/env bash
# suite.sh main|extended: runs one half of the tests. In the main half, test/framework/need lists each test that it skips or
# runs shallowly. The extended half runs that list.
set -euo pipefail
cd "$(dirname "$0")/../.."
deferred=$PWD/bin/deferred-tests

# make lint runs go vet. Results are not cached, because most depend on the programs in bin/.
run() { xargs go test "$@" -vet=off -count=1 -timeout 30m; }

case ${1:-} in
  main)
    : >"$deferred"
    export MINTLOG_SUITE=main MINTLOG_DEFERRED=$deferred MINTLOG_NO_CONTROLLER_MANAGER=1
    echo "running the tests: the first result takes several minutes"
    # These take longest or mostly wait for timeouts, so they start first and overlap with the rest. go test runs a repeated package once.
    run -p 4 <<<"./test/compat ./mint/controller ./store/stream ./test/suites/e2e ./projector/verify ./store/archive/... ./..." |
      test/tools/mark-deferred.sh "$deferred"
    echo "bin/deferred-tests lists the $(sort -u "$deferred" | wc -l) packages and tests that are left to \"make test-all\""
    ;;
  extended)
    export MINTLOG_SUITE=all
    whole=$(awk -F '\t' '$2 == "" {print $1}' "$deferred" | sort -u)
    mixed=$(awk -F '\t' '$2 != "" {print $1}' "$deferred" | sort -ur) # test/suites takes longest, so it starts first
    names=$(awk -F '\t' '$2 != "" {print $2}' "$deferred" | sort -u | paste -sd '|')
    command -v fluent-bit >/dev/null ||
      echo "NOT RUN: no fluent-bit in PATH, so test/suites/shippers checks only Fluent Bit's configuration and record shapes"
    status=0
    run -p 3 <<<"${whole//"$PWD"/.}" || status=1
    run -p 3 -run "^($names)\$" <<<"${mixed//"$PWD"/.}" || status=1
    CGO_ENABLED=1 run -C cmd/fluentbit <<<./... || status=1
    run -C deploy/release <<<./... || status=1
    exit $status
    ;;
  *) echo "usage: $0 main|extended" >&2; exit 2 ;;
esac
