#!/usr/bin/env bash
# cluster.sh list: prints the name of each test in pods.
# cluster.sh run NAME [FLAG...]: provides what that test needs, and runs it. An empty name stands for all tests. Run it through
# make, which sets the compiler flags.
set -euo pipefail
cd "$(dirname "$0")/../.."
suite=test/suites/cluster

# tests prints the name and the package of each test. Those with the build tag "record" write fixtures instead.
tests() {
  grep -rlx --include '*_test.go' '//go:build cluster' $suite | xargs grep -Ho '^func Test[A-Za-z0-9_]*' |
    sed -E 's|(.*)/[^/]*:func Test(.*)|\2 ./\1|' | sort
}

run() { # name flag...
  local name=${1#Test} packages=./$suite/... pattern=. level=cluster
  if [ -n "$name" ]; then
    packages=$(tests | awk -v name="$name" '$1 == name {print $2}')
    pattern="^Test$name\$"
  fi
  if [ -z "$packages" ]; then
    printf 'TEST must be one of:\n%s\n' "$(tests | cut -d' ' -f1)" >&2
    exit 2
  fi
  case $name in
    '' | ArgoCD | CertManager) ;;
    *) level=pods ;;
  esac
  bash $suite/node/check-host.sh
  test/tools/build.sh $level
  export MINTLOG_SUITE=all MINTLOG_INSTALL_PACKAGES=${MINTLOG_INSTALL_PACKAGES-1}
  go test -vet=off -count=1 -timeout 180m -p 1 -v -tags cluster -run "$pattern" "$packages" "${@:2}"
}

case ${1:-} in
  list) tests | cut -d' ' -f1 ;;
  run) run "${2:-}" "${@:3}" ;;
  *) echo "usage: $0 list | run NAME [FLAG...]" >&2; exit 2 ;;
esac
