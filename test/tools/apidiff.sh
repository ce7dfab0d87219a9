#!/usr/bin/env bash
# Fails if the exported Go API outside test/ is incompatible with a release in apidiff/. Each archive there holds the
# importable packages of one release, so the check needs no git history. "apidiff.sh COMMIT VERSION" adds one.
set -euo pipefail
cd "$(dirname "$0")/../.."
if [ $# -gt 0 ]; then
  mapfile -t directories < <(git ls-tree --name-only "$1" cmd deploy/nats ingest internal mint projector store)
  exec git archive -9 --output "test/tools/apidiff/${2:?a version is required}.tar.gz" "$1" go.mod go.sum "${directories[@]}" \
    ':!*_test.go' ':!*/internal/*test/*' ':!*/testdata/*' ':!*.js' ':!*.LICENSE' ':!cmd/mintlog' ':!cmd/mintlog-audit' ':!cmd/kubectl-credentials' ':!cmd/fluentbit'
fi

apidiff=$(go -C test/tools/apidiff tool -n apidiff)
module=$(go list -m)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
for archive in test/tools/apidiff/*.tar.gz; do
  release=$(basename "$archive" .tar.gz)
  mkdir "$scratch/$release"
  tar -xzf "$archive" -C "$scratch/$release"
  cp go.mod go.sum "$scratch/$release" # so that dependencies are compiled at one version
  (cd "$scratch/$release" && "$apidiff" -m -w "$scratch/api" "$module")
  "$apidiff" -m -incompatible "$scratch/api" "$module" >"$scratch/report" 2>&1 || { cat "$scratch/report" >&2; exit 1; }
  # Other modules cannot name an internal package, so a type may move between two of them. An untyped constant compiles
  # wherever a typed one of the same value does.
  sed -E '/\/internal\//{s|/internal/[a-z]+\.|/internal.|g; /: changed from (.*) to \1$/d}' "$scratch/report" >"$scratch/breaks"
  # apidiff does not follow an alias into another package, as store/archive has them. TestReleasedGoAPI checks the fields,
  # methods and constants behind those aliases.
  sed -E -i "/store\/archive\./{s#$module/store/archive(/internal(/[a-z]+)?)?\.##g; /: changed from (.*) to \1\$/d}" "$scratch/breaks"
  if grep -Ev '^Ignoring internal package|: changed from string to untyped string$' "$scratch/breaks"; then
    echo "these changes break programs written against $release" >&2
    exit 1
  fi
done
