#!/bin/sh
# Usage: mint-once.sh CREDENTIAL FILE
#
# Mints the first password into FILE (mode 0600) and writes the ID of that mint to FILE.id. Store the password first, then
# the ID. A later run changes nothing. It exits with 0 only if the stored ID shows that the current password was stored.
#
#   STORED_ID  the stored ID; defaults to the content of FILE.id while FILE exists
#   REPLACE    the ID of a password to replace, for a rotation or after a password was lost
#   KUBE_TOKEN, KUBE_SERVER, KUBE_CA (base64), KUBE_NAMESPACE
#              the cluster and identity; without KUBE_TOKEN, kubectl's own configuration applies
set -eu
umask 077
credential=$1 file=$2 stored=${STORED_ID:-} replace=${REPLACE:-}
work=$(mktemp -d "$file.XXXXXX")
trap 'rm -rf "$work"' EXIT

if [ -n "${KUBE_TOKEN:-}" ]; then
  export KUBECONFIG="$work/kubeconfig"
  cat > "$KUBECONFIG" <<END
apiVersion: v1
kind: Config
clusters: [{name: it, cluster: {server: "$KUBE_SERVER", certificate-authority-data: "$KUBE_CA"}}]
users: [{name: it, user: {token: "$KUBE_TOKEN"}}]
contexts: [{name: it, context: {cluster: it, user: it, namespace: "$KUBE_NAMESPACE"}}]
current-context: it
END
fi

if [ -z "$stored" ] && [ -s "$file" ] && [ -e "$file.id" ]; then stored=$(cat "$file.id"); fi
newest=$(kubectl get credentials.credentials.cozystack.io "$credential" --ignore-not-found --output jsonpath='{.status.history[0].id}')
if [ -n "$stored" ] && [ "$stored" = "$newest" ] && [ "$stored" != "$replace" ]; then
  echo "The current password of $credential is already stored." >&2
  exit 0
fi

advise() {
  echo "The current password of $credential is not known to be stored." >&2
  if [ -n "$newest" ]; then echo "To replace it, set REPLACE=$newest. If you do have it, set STORED_ID=$newest." >&2; fi
}

if [ -d "$file" ] || { [ -e "$file" ] && [ -z "$replace" ]; }; then
  echo "$file already exists." >&2
  advise
  exit 5
fi
if [ -n "$replace" ]; then set -- --if-id "$replace"; else set -- --if-origin NotIssued; fi
kubectl credentials mint "$credential" "$@" --output json --to-file "$work/response" || {
  status=$?
  if [ "$status" -eq 5 ]; then advise; fi
  exit "$status"
}
for field in password id; do
  sed -n "s/.*\"$field\":\"\([^\"]*\)\".*/\1/p" "$work/response" | tr -d '\n' > "$work/$field"
  test -s "$work/$field"
done
mv "$work/password" "$file"
mv "$work/id" "$file.id"
