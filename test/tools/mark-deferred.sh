#!/usr/bin/env bash
# mark-deferred.sh LIST: copies the output of go test, and replaces "ok" for each package that has left tests to "make test-all".
# go test prints "ok" even if every test was skipped. test/framework/need has written a package's lines of LIST by then.
set -euo pipefail
cd "$(dirname "$0")/../.."
list=$1
module=$(awk '$1 == "module" {print $2}' go.mod)

while IFS= read -r line; do
  read -r result package duration _ <<<"$line"
  if [ "$result" != ok ]; then
    printf '%s\n' "$line"
    continue
  fi
  directory=$PWD${package#"$module"}
  tests=$(awk -F '\t' -v directory="$directory" '$1 == directory {print $2}' "$list" | sort -u | wc -l)
  if grep -qxF "$directory"$'\t' "$list"; then
    printf 'deferred\t%s\t[no test ran]\n' "$package"
  elif [ "$tests" -gt 0 ]; then
    printf 'deferred\t%s\t%s\t[tests left to make test-all: %d; no other failed]\n' "$package" "$duration" "$tests"
  else
    printf '%s\n' "$line"
  fi
done
