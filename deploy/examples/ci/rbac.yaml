# The pipeline's identity, which can read and mint one credential. Its token is bound to the empty ci-token Secret; deleting
# that Secret invalidates the token.
apiVersion: v1
kind: ServiceAccount
metadata: {name: ci}
automountServiceAccountToken: false
---
apiVersion: v1
kind: Secret
metadata: {name: ci-token}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: ci}
rules:
  - {apiGroups: [credentials.cozystack.io], resources: [credentials], resourceNames: [postgres-ci.app], verbs: [get]}
  - {apiGroups: [credentials.cozystack.io], resources: [credentials/mint], resourceNames: [postgres-ci.app], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: ci}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: ci}
subjects: [{kind: ServiceAccount, name: ci}]
