# Enrolls a namespace, so that its applications get accounts:
#   kubectl apply --namespace tenant-acme --filename deploy/rbac/enrolment.yaml
# "mintlog unenroll" reverses it.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: mintlog-mint}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: mintlog-mint}
subjects: [{kind: ServiceAccount, name: mint, namespace: mintlog}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: mintlog-accounts}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: mintlog-accounts}
subjects: [{kind: ServiceAccount, name: accounts, namespace: mintlog}]
