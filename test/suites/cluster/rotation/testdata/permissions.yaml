# The permissions that the guides ask for, and no others. If TestLifeOfAnInstallation needs more, correct the guide first.

# install.md: access to the archive
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: find-mintlog}
rules:
  - {apiGroups: [apiregistration.k8s.io], resources: [apiservices], resourceNames: [v1alpha1.credentials.cozystack.io], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: find-archive}
rules:
  - {apiGroups: [apps], resources: [deployments, statefulsets], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: reach-archive}
rules:
  - {apiGroups: [""], resources: [services], verbs: [get]}
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  - {apiGroups: [""], resources: [pods/portforward], verbs: [create]}
---
# answer-an-audit.md and verify-the-archive.md
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: read-seals}
rules:
  - {apiGroups: [""], resources: [configmaps], resourceNames: [mintlog-seals], verbs: [get]}
---
# verify-the-archive.md, and --unless-switched in offboard-a-user.md
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: list-secrets}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [list]}
---
# answer-an-audit.md and offboard-a-user.md
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: list-credentials}
rules:
  - {apiGroups: [credentials.cozystack.io], resources: [credentials], verbs: [list]}
---
# answer-an-audit.md and offboard-a-user.md
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: list-accountsets}
rules:
  - {apiGroups: [mintlog.github.io], resources: [accountsets], verbs: [list]}
---
# temporary-access.md
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: schedule-expiry}
rules:
  - {apiGroups: [batch], resources: [cronjobs], verbs: [get, create]}
  - {apiGroups: [""], resources: [serviceaccounts], verbs: [get, create]}
  - {apiGroups: [rbac.authorization.k8s.io], resources: [roles, rolebindings], verbs: [get, create]}
---
# The response to a leak, besides the Role of the rotation's CronJob
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: end-sessions}
rules:
  - {apiGroups: [postgresql.cnpg.io], resources: [clusters], verbs: [get]}
  - {apiGroups: [""], resources: [pods], verbs: [get]}
  - {apiGroups: [""], resources: [pods/exec], verbs: [create]}
