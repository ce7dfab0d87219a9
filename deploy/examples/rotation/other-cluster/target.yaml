# Apply this in the clients' namespace of the other cluster, which needs no mintlog. It lets the rotation write one Secret
# and restart one Deployment.
apiVersion: v1
kind: ServiceAccount
metadata: {name: orders-rotation}
---
apiVersion: v1
kind: Secret
metadata:
  name: orders-rotation-token
  annotations: {kubernetes.io/service-account.name: orders-rotation}
type: kubernetes.io/service-account-token
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: orders-rotation}
rules:
  # The UID of this namespace identifies the cluster. A Role grants no other namespace.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [orders-db]
    verbs: [get, update]
  - apiGroups: [apps]
    resources: [deployments]
    resourceNames: [orders]
    verbs: [get, patch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  # To check that the ConfigMaps of those pods have no fixed username.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: orders-rotation}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: orders-rotation}
subjects: [{kind: ServiceAccount, name: orders-rotation}]
