# Revokes the password of postgres-orders.oncall at the first run after it is eight hours old.
apiVersion: v1
kind: ServiceAccount
metadata: {name: oncall-expiry}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: oncall-expiry}
rules:
  - {apiGroups: [credentials.cozystack.io], resources: [credentials], resourceNames: [postgres-orders.oncall], verbs: [get]}
  - {apiGroups: [credentials.cozystack.io], resources: [credentials/revoke], resourceNames: [postgres-orders.oncall], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: oncall-expiry}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: oncall-expiry}
subjects: [{kind: ServiceAccount, name: oncall-expiry}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: oncall-expiry}
spec:
  schedule: "*/10 * * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      activeDeadlineSeconds: 300 # otherwise a pod that never starts blocks all later runs
      template:
        metadata:
          labels: {policy.cozystack.io/allow-to-apiserver: "true"} # required by Cozystack's network policy
        spec:
          serviceAccountName: oncall-expiry
          restartPolicy: Never
          securityContext: {runAsNonRoot: true, runAsUser: 65532, seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: revoke
              image: ghcr.io/mintlog/mintlog:0.8.0 # the image that you installed mintlog from
              command: [/kubectl-credentials]
              args: [revoke, postgres-orders.oncall, --yes, --if-older=8h]
              resources:
                requests: {cpu: 10m, memory: 32Mi}
                limits: {memory: 128Mi}
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
