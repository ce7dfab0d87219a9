# Delivers the first password without showing it to anyone: a Job stores it in the KMS, a KMSSecret syncs it to the orders-db
# Secret, and the Deployment reads that. The KMSSecret, its grant and the Deployment can be in another cluster that runs
# mintlog's kms component.
apiVersion: v1
kind: ServiceAccount
metadata: {name: orders-to-kms}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: orders-to-kms}
rules:
  - {apiGroups: [credentials.cozystack.io], resources: [credentials], resourceNames: [postgres-orders.app], verbs: [get]}
  - {apiGroups: [credentials.cozystack.io], resources: [credentials/mint], resourceNames: [postgres-orders.app], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: orders-to-kms}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: orders-to-kms}
subjects: [{kind: ServiceAccount, name: orders-to-kms}]
---
# A second run changes nothing. To rotate, rename the Job and replace --if-origin with --if-id and the newest operation's ID.
apiVersion: batch/v1
kind: Job
metadata: {name: orders-to-kms}
spec:
  backoffLimit: 10
  # Retrying does not fix invalid arguments (2), missing permissions (3), a missing credential (4) or a conflict (5).
  podFailurePolicy:
    rules:
      - {action: FailJob, onExitCodes: {containerName: mint, operator: In, values: [2, 3, 4, 5]}}
  template:
    metadata:
      labels: {policy.cozystack.io/allow-to-apiserver: "true"} # required by Cozystack's network policy
    spec:
      serviceAccountName: orders-to-kms
      restartPolicy: Never
      terminationGracePeriodSeconds: 60
      securityContext: {runAsNonRoot: true, runAsUser: 65532, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: mint
          image: kubectl-credentials # built from the Dockerfile in this directory
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          command: [kubectl-credentials, mint, postgres-orders.app, --if-origin, NotIssued, --to-kms, "kms.kms:9999/tenant-beta"]
---
apiVersion: secrets.lux.network/v1alpha1
kind: KMSSecret
metadata: {name: orders}
spec:
  hostAPI: kms.kms:9999
  authentication:
    universalAuth:
      secretsScope: {keys: [postgres-orders.app]}
  managedSecretReference: {secretName: orders-db, creationPolicy: Owner}
---
# The output of "mintlog kms grant --print". Applying it requires holding these permissions.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: mintlog-kms-orders}
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: [orders-db], verbs: [get, update]}
  - {apiGroups: [""], resources: [secrets], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: mintlog-kms-orders}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: mintlog-kms-orders}
subjects: [{kind: ServiceAccount, name: kms, namespace: mintlog}]
---
# The pods start once the Secret exists.
apiVersion: apps/v1
kind: Deployment
metadata: {name: orders}
spec:
  selector: {matchLabels: {app: orders}}
  template:
    metadata: {labels: {app: orders}}
    spec:
      containers:
        - name: orders
          image: postgres:17
          command: [sh, -c, 'until psql -c "select now()"; do sleep 5; done; sleep infinity'] # your application
          env:
            - {name: PGHOST, value: postgres-orders-rw}
            - {name: PGUSER, value: app}
            - name: PGPASSWORD
              valueFrom: {secretKeyRef: {name: orders-db, key: postgres-orders.app}}
