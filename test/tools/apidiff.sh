#!/usr/bin/env bash
# Fails if the exported Go API outside test/ is incompatible with a release in apidiff/.
# "apidiff.sh CHECKOUT VERSION" records the API of a release.
set -euo pipefail
cd "$(dirname "$0")/../.."
apidiff=$(go -C test/tools/apidiff tool -n apidiff)
module=$(go list -m)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

(cd "${1:-.}" && "$apidiff" -m -w "$scratch/current" "$module")
if [ $# -gt 0 ]; then
  gzip -9n <"$scratch/current" >"test/tools/apidiff/${2:?a version is required}.api.gz"
  exit
fi
for release in test/tools/apidiff/*.api.gz; do
  gzip -dc "$release" >"$scratch/release"
  "$apidiff" -m -incompatible "$scratch/release" "$scratch/current" >"$scratch/report" 2>&1 || { cat "$scratch/report" >&2; exit 1; }
  if grep -vE "^Ignoring internal package|^- (\./|package $module/)test/" "$scratch/report"; then
    echo "these changes break programs written against $(basename "$release" .api.gz)" >&2
    exit 1
  fi
done
