#!/usr/bin/env bash
# Sends the requests of two working days, as jane, and prints the audit events of workdays.log.gz.
# Run it after "make sandbox && . .sandbox/env", with an audit policy that logs every request at Metadata, and Helm 4 in PATH.
# The sandbox has no kubelet, so its pods stay pending and each exec fails.
set -euo pipefail
log=$1
cd "$(mktemp -d)"
export HOME=$PWD
ops() { kubectl "$@" -n tenant-acme; }
jane() { KUBECONFIG=$KUBECONFIG_JANE "$@"; } # whose namespace is tenant-acme
{
  ops create rolebinding jane-week --clusterrole cluster-admin --user jane
  ops create secret generic smtp --from-literal password=old
  ops create secret generic stripe-key --from-literal key=old
  ops credentials switch orders.blue orders.green --to-secret orders-db --settle 1s
  helm create web
  kubectl create secret generic web-session --from-literal key=old --dry-run=client -o yaml >web/templates/secret.yaml
  jane helm install web ./web
  for day in 1 2; do
    jane kubectl get pods,deployments,services,events
    jane kubectl auth can-i create pods
    jane helm list
    jane helm upgrade web ./web --set image.tag="1.$day"
    jane kubectl create configmap "flags-$day" --from-literal on=true
    jane kubectl rollout restart deployment/web
    jane kubectl scale deployment/web --replicas "$day"
    jane kubectl create job "migrate-$day" --image busybox
    jane kubectl run "shell-$day" --image busybox --overrides '{"spec": {"nodeName": "worker-1"}}'
    jane kubectl exec "shell-$day" -- env || true
    jane kubectl delete pod "shell-$day" --force
  done
  sleep 2
} >&2
grep '"objectRef"' "$log" | grep tenant-acme | grep -E '"username":"(jane|cluster-admin)"|\.account"'
