apiVersion: v1
kind: Namespace
metadata: {name: cozy-system}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: cozystack-api}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: cozystack-controller}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: cozystack-migration-hook}
---
apiVersion: v1
kind: Service
metadata: {name: cozystack-api}
spec: {type: ExternalName, externalName: localhost}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: cozy-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:serviceaccounts:cozy-system"}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "cozy:credentials"}
rules:
  - {apiGroups: [core.cozystack.io], resources: [credentials/mint, credentials/revoke], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: "cozy:credentials"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "cozy:credentials"}
subjects:
  - {apiGroup: rbac.authorization.k8s.io, kind: Group, name: tenant-root-admin}
  - {apiGroup: rbac.authorization.k8s.io, kind: Group, name: tenant-acme-admin}
  - {apiGroup: rbac.authorization.k8s.io, kind: Group, name: tenant-beta-admin}
