# What Cozystack brings to a cluster, as far as mintlog meets it: tenant roles that collect others by label. None
# reaches a Secret.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cozy:tenant:view:base
  labels:
    rbac.cozystack.io/aggregate-to-tenant: "true"
    rbac.cozystack.io/aggregate-to-tenant-view: "true"
    rbac.cozystack.io/aggregate-to-tenant-use: "true"
    rbac.cozystack.io/aggregate-to-tenant-admin: "true"
    rbac.cozystack.io/aggregate-to-tenant-super-admin: "true"
rules:
  - apiGroups: [""]
    resources: [pods, services, events]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "cozy:tenant"}
aggregationRule:
  clusterRoleSelectors: [{matchLabels: {rbac.cozystack.io/aggregate-to-tenant: "true"}}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "cozy:tenant:view"}
aggregationRule:
  clusterRoleSelectors: [{matchLabels: {rbac.cozystack.io/aggregate-to-tenant-view: "true"}}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "cozy:tenant:use"}
aggregationRule:
  clusterRoleSelectors: [{matchLabels: {rbac.cozystack.io/aggregate-to-tenant-use: "true"}}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "cozy:tenant:admin"}
aggregationRule:
  clusterRoleSelectors: [{matchLabels: {rbac.cozystack.io/aggregate-to-tenant-admin: "true"}}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "cozy:tenant:super-admin"}
aggregationRule:
  clusterRoleSelectors: [{matchLabels: {rbac.cozystack.io/aggregate-to-tenant-super-admin: "true"}}]
---
# root may act as jane, and in the group that makes jane an admin.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: act-as-jane}
rules:
  - {apiGroups: [""], resources: [users], resourceNames: [jane], verbs: [impersonate]}
  - {apiGroups: [""], resources: [groups], resourceNames: [tenant-acme-admin], verbs: [impersonate]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: act-as-jane}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: act-as-jane}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: root}]
