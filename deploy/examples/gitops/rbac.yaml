# The Jobs' identity, which can read and mint one credential and update one Secret. The Secret is created here because RBAC
# cannot restrict create by name.
apiVersion: v1
kind: ServiceAccount
metadata: {name: orders-password}
---
apiVersion: v1
kind: Secret
metadata: {name: orders-app}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: orders-password}
rules:
  - {apiGroups: [credentials.cozystack.io], resources: [credentials], resourceNames: [postgres-orders.app], verbs: [get]}
  - {apiGroups: [credentials.cozystack.io], resources: [credentials/mint], resourceNames: [postgres-orders.app], verbs: [create]}
  - {apiGroups: [""], resources: [secrets], resourceNames: [orders-app], verbs: [get, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: orders-password}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: orders-password}
subjects: [{kind: ServiceAccount, name: orders-password}]
