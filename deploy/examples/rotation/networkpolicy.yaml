# Admits the traffic of the rotation's Job in a namespace whose policies deny everything by default. It selects the pods of
# cronjob.yaml, and those of a CronJob that adopt has created for the Cluster "orders".
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: orders-rotation}
spec:
  podSelector: {matchLabels: {mintlog.github.io/rotates: orders}}
  policyTypes: [Egress]
  egress:
    - to:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}
      ports: [{protocol: UDP, port: 53}, {protocol: TCP, port: 53}]
    # kube-apiserver is not a pod that a policy can select. Add an ipBlock with the addresses from
    # "kubectl get endpointslices -n default", and those of the target's cluster if that is another one.
    - ports: [{protocol: TCP, port: 443}, {protocol: TCP, port: 6443}]
    - to:
        - podSelector: {matchLabels: {cnpg.io/cluster: orders}}
      ports: [{protocol: TCP, port: 5432}]
---
# Apply this one only if a policy already restricts the database's ingress. On its own, it would block every other client.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: orders-from-rotation}
spec:
  podSelector: {matchLabels: {cnpg.io/cluster: orders}}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {matchLabels: {mintlog.github.io/rotates: orders}}
      ports: [{protocol: TCP, port: 5432}]
