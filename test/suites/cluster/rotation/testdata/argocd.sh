#!/bin/bash
# Starts Argo CD's repository server and application controller as processes, with the identity in $KUBECONFIG.
# Run it in a network namespace of its own, because the controller serves metrics on all addresses.
set -euo pipefail
logs=${1:?usage: argocd.sh LOG-DIRECTORY}
work=$HOME/argocd
mkdir -p "$work"/{bin,tmp}
ln -sf "$(command -v helm3)" "$work/bin/helm" # Argo CD 3.4 ships Helm 3.19

for kind in Application AppProject ApplicationSet; do
  kubectl apply -f - <<END
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: ${kind,,}s.argoproj.io}
spec:
  group: argoproj.io
  scope: Namespaced
  names: {kind: $kind, plural: ${kind,,}s}
  versions:
    - {name: v1alpha1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
END
  kubectl wait "crd/${kind,,}s.argoproj.io" --for condition=Established
done

kubectl apply -f - <<END
apiVersion: v1
kind: Namespace
metadata: {name: argocd}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: argocd-cm, namespace: argocd, labels: {app.kubernetes.io/part-of: argocd}}
data: # the defaults of an installation that concern these tests
  resource.exclusions: '[{apiGroups: ["", discovery.k8s.io, coordination.k8s.io], kinds: [Endpoints, EndpointSlice, Lease]}]'
  resource.customizations.ignoreResourceUpdates.all: 'jsonPointers: [/status]'
---
apiVersion: v1
kind: Secret
metadata: {name: argocd-secret, namespace: argocd, labels: {app.kubernetes.io/part-of: argocd}}
stringData: {server.secretkey: unused}
---
apiVersion: argoproj.io/v1alpha1
kind: AppProject
metadata: {name: default, namespace: argocd}
spec:
  sourceRepos: ["*"]
  destinations: [{server: "*", namespace: "*"}]
  clusterResourceWhitelist: [{group: "*", kind: "*"}]
END

export PATH=$work/bin:$PATH TMPDIR=$work/tmp ARGOCD_FAKE_IN_CLUSTER=true ARGOCD_GPG_ENABLED=false
export ARGOCD_ASK_PASS_SOCK=$work/ask-pass.sock ARGOCD_PLUGINSOCKFILEPATH=$work/tmp
redis-server --bind 127.0.0.1 --save '' >"$logs/argocd-redis.log" 2>&1 &
ARGOCD_BINARY_NAME=argocd-repo-server argocd --redis 127.0.0.1:6379 --address 127.0.0.1 --disable-tls >"$logs/argocd-repo-server.log" 2>&1 &
ARGOCD_BINARY_NAME=argocd-application-controller argocd --redis 127.0.0.1:6379 --namespace argocd \
  --repo-server 127.0.0.1:8081 --repo-server-plaintext >"$logs/argocd-application-controller.log" 2>&1 &
