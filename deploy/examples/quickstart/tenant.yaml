# A namespace in which the user jane can read, mint and revoke credentials. The chart provides both ClusterRoles.
apiVersion: v1
kind: Namespace
metadata: {name: tenant-demo}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: credentials-view, namespace: tenant-demo}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: mintlog-credentials-view}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: jane}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: credentials-admin, namespace: tenant-demo}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: mintlog-credentials-admin}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: jane}]
