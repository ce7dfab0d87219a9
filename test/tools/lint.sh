#!/usr/bin/env bash
# Runs every static check, and fails if any of them does.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
status=0

check() { # directory command...
  echo "${2##*/} ${*:3} (in $1)"
  (cd "$1" && "${@:2}") || status=1
}
tool() { go -C "test/tools/$1" tool -n "$2"; }

staticcheck=$(tool staticcheck staticcheck)
for module in . deploy/dashboards/generator deploy/release test/tools/cert-manager; do
  check $module go vet -tags cluster,record ./...
  check $module "$staticcheck" -tags cluster,record ./...
done
CGO_ENABLED=1 check cmd/fluentbit go vet ./...
CGO_ENABLED=1 check cmd/fluentbit "$staticcheck" ./...
check . test/tools/apidiff.sh
check . "$(tool typescript tsgo)" --project mint/page
check . "$(tool actionlint actionlint)" .github/workflows/*.yaml
check . find .ci/run test '(' -name '*.sh' -o -path .ci/run ')' -exec shellcheck --external-sources --severity=warning {} +

unformatted=$(gofmt -l cmd deploy ingest internal mint projector store test) || status=1
if [ -n "$unformatted" ]; then
  echo "run gofmt on: $unformatted" >&2
  status=1
fi
exit $status
