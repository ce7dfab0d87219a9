# The ServiceAccounts of mintlog's components and their permissions. Access to Secrets and HelmReleases, whose values can
# hold passwords, is granted only per namespace (enrolment.yaml).
apiVersion: v1
kind: Namespace
metadata: {name: mintlog}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: mint, namespace: mintlog}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: accounts, namespace: mintlog}
---
# The accounts controller grants it get and patch on account Secrets by name. It also updates the mintlog-seals ConfigMap.
apiVersion: v1
kind: ServiceAccount
metadata: {name: projector, namespace: mintlog}
---
# Has no Kubernetes permissions.
apiVersion: v1
kind: ServiceAccount
metadata: {name: ingest, namespace: mintlog}
---
# Has no Kubernetes permissions.
apiVersion: v1
kind: ServiceAccount
metadata: {name: archiver, namespace: mintlog}
---
# Has no Kubernetes permissions.
apiVersion: v1
kind: ServiceAccount
metadata: {name: streams, namespace: mintlog}
---
# The client CA and the front proxy's CA and names, without which the mint server does not start.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: mintlog-mint-authentication-reader, namespace: kube-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: extension-apiserver-authentication-reader}
subjects: [{kind: ServiceAccount, name: mint, namespace: mintlog}]
---
# The mint server asks kube-apiserver what a caller may do. It reviews no tokens, so it holds less than
# system:auth-delegator.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: mintlog-mint-authorization}
rules:
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: mintlog-mint-authorization}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: mintlog-mint-authorization}
subjects: [{kind: ServiceAccount, name: mint, namespace: mintlog}]
---
# Kinds, AccountSets, and the RoleBindings that enroll namespaces. None of them holds a password.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: mintlog-applications}
rules:
  - apiGroups: [cozystack.io]
    resources: [applicationdefinitions]
    verbs: [get, list, watch]
  # The namespaces that must not be enrolled, because Cozystack mints there.
  - apiGroups: [cozystack.io]
    resources: [credentialtemplates]
    verbs: [list]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings]
    verbs: [list, watch]
  - apiGroups: [mintlog.github.io]
    resources: [accountsets]
    verbs: [list, watch]
  # The Secrets that are granted by name.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles]
    resourceNames: [mintlog-named-mint]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: mintlog-applications}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: mintlog-applications}
subjects:
  - {kind: ServiceAccount, name: mint, namespace: mintlog}
  - {kind: ServiceAccount, name: accounts, namespace: mintlog}
---
# One watch on all Roles replaces a watch per namespace. An AccountSet gets a status even if its namespace is not enrolled.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: mintlog-accounts-cluster}
rules:
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles]
    verbs: [list, watch]
  - apiGroups: [mintlog.github.io]
    resources: [accountsets]
    verbs: [get]
  - apiGroups: [mintlog.github.io]
    resources: [accountsets/status]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: mintlog-accounts-cluster}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: mintlog-accounts-cluster}
subjects: [{kind: ServiceAccount, name: accounts, namespace: mintlog}]
---
# The accounts controller records when it first saw each kind's spec.credentials. RBAC cannot restrict create to a name.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: mintlog-accounts-records, namespace: mintlog}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [mintlog-kinds]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: mintlog-accounts-records, namespace: mintlog}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: mintlog-accounts-records}
subjects: [{kind: ServiceAccount, name: accounts, namespace: mintlog}]
---
# Events on ApplicationDefinitions, which say why a kind is not served. Events on cluster-scoped objects go to "default".
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: mintlog-accounts-events, namespace: default}
rules:
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: mintlog-accounts-events, namespace: default}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: mintlog-accounts-events}
subjects: [{kind: ServiceAccount, name: accounts, namespace: mintlog}]
---
# Leader election of the accounts controller. It may also create the Lease, because Argo CD never applies one. RBAC
# cannot restrict create to a name.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: mintlog-accounts, namespace: mintlog}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: mintlog-accounts-lease, namespace: mintlog}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [mintlog-accounts]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: mintlog-accounts-lease, namespace: mintlog}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: mintlog-accounts-lease}
subjects: [{kind: ServiceAccount, name: accounts, namespace: mintlog}]
---
# The latest archive seals and the public keys, against which "mintlog verify" detects missing rows. The archiver, which
# signs, cannot change them. The ConfigMap survives an uninstall.
apiVersion: v1
kind: ConfigMap
metadata:
  name: mintlog-seals
  namespace: mintlog
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: mintlog-projector-seals, namespace: mintlog}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [mintlog-seals]
    verbs: [get, update]
  # A probe is a dry-run patch of this Secret, which does not exist.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [mintlog-probe.account]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: mintlog-projector-seals, namespace: mintlog}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: mintlog-projector-seals}
subjects: [{kind: ServiceAccount, name: projector, namespace: mintlog}]
---
# Which time the audit log covers, so that the mint server can tell an outage from a change without a request.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: mintlog-mint-seals, namespace: mintlog}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [mintlog-seals]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: mintlog-mint-seals, namespace: mintlog}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: mintlog-mint-seals}
subjects: [{kind: ServiceAccount, name: mint, namespace: mintlog}]
---
# The names of the control plane nodes, so that a gap can say whose audit log is missing.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: mintlog-projector-nodes}
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: mintlog-projector-nodes}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: mintlog-projector-nodes}
subjects: [{kind: ServiceAccount, name: projector, namespace: mintlog}]
---
# The addresses of the kube-apiservers, so that each gets a probe.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: mintlog-projector-apiservers, namespace: default}
rules:
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    resourceNames: [kubernetes]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: mintlog-projector-apiservers, namespace: default}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: mintlog-projector-apiservers}
subjects: [{kind: ServiceAccount, name: projector, namespace: mintlog}]
---
# Bound only in namespaces that are enrolled as a whole. RBAC cannot narrow list and watch to a label, so there
# the mint server can read every Secret.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: mintlog-mint}
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, watch, create, update]
  - apiGroups: [helm.toolkit.fluxcd.io]
    resources: [helmreleases]
    verbs: [list, watch]
  # Whether an engine has applied a password. The chart value engines replaces these rules.
  - apiGroups: [postgresql.cnpg.io]
    resources: [clusters]
    verbs: [list, watch]
  - apiGroups: [postgresql.cnpg.io]
    resources: [databaseroles]
    verbs: [list, watch]
  - apiGroups: [clickhouse.altinity.com]
    resources: [clickhouseinstallations]
    verbs: [list, watch]
  - apiGroups: [k8s.mariadb.com]
    resources: [users]
    verbs: [list, watch]
---
# Bound in enrolled namespaces only. It holds get and patch on Secrets to be able to grant them to the projector.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: mintlog-accounts}
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles, rolebindings]
    verbs: [list, watch, create, update, delete]
  # patch is for spec.valuesFrom, for kinds whose stored forms go into the values.
  - apiGroups: [helm.toolkit.fluxcd.io]
    resources: [helmreleases]
    verbs: [get, list, watch, patch]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  # The logins of AccountSets, which must not be reset if an AccountSet is recreated.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [mintlog-logins]
    verbs: [get, create, patch]
  # Whether an engine has applied a revoke.
  - apiGroups: [postgresql.cnpg.io]
    resources: [clusters]
    verbs: [list, watch]
  - apiGroups: [postgresql.cnpg.io]
    resources: [databaseroles]
    verbs: [list, watch]
  - apiGroups: [clickhouse.altinity.com]
    resources: [clickhouseinstallations]
    verbs: [list, watch]
  - apiGroups: [k8s.mariadb.com]
    resources: [users]
    verbs: [list, watch]
---
# Bound in namespaces that are enrolled by name, next to the Roles that name the Secrets.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: mintlog-named}
rules:
  # No API has this verb. The admission policies check it to recognize these namespaces.
  - apiGroups: [mintlog.github.io]
    resources: [accountsets]
    verbs: [serve]
  - apiGroups: [postgresql.cnpg.io]
    resources: [clusters]
    verbs: [list, watch]
  - apiGroups: [postgresql.cnpg.io]
    resources: [databaseroles]
    verbs: [list, watch]
  - apiGroups: [clickhouse.altinity.com]
    resources: [clickhouseinstallations]
    verbs: [list, watch]
  - apiGroups: [k8s.mariadb.com]
    resources: [users]
    verbs: [list, watch]
---
# For people who run "mintlog who". Nobody is bound to these two roles.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: mintlog-auditor}
rules:
  - apiGroups: [apiregistration.k8s.io]
    resources: [apiservices]
    resourceNames: [v1alpha1.credentials.cozystack.io]
    verbs: [get]
  - apiGroups: [apps]
    resources: [deployments, statefulsets]
    resourceNames: [mintlog, mintlog-mint, mintlog-archiver, mintlog-projector]
    verbs: [get]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [mintlog-seals]
    verbs: [get]
  - apiGroups: [credentials.cozystack.io]
    resources: [credentials]
    verbs: [get, list]
  - apiGroups: [mintlog.github.io]
    resources: [accountsets]
    verbs: [list]
  - apiGroups: [cozystack.io]
    resources: [credentialtemplates]
    verbs: [get, list]
---
# Bind this one only in the namespace of VictoriaLogs: it reaches every port of every pod there.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: mintlog-archive-access}
rules:
  - apiGroups: [""]
    resources: [services]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [create]
