# Rotates the login in the orders-db Secret every 30 days. The Job runs daily, so a failed switch is resumed the next day.
apiVersion: v1
kind: ServiceAccount
metadata: {name: orders-rotation}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: orders-rotation}
rules:
  - apiGroups: [credentials.cozystack.io]
    resources: [credentials]
    resourceNames: [orders.orders-blue, orders.orders-green]
    verbs: [get]
  - apiGroups: [credentials.cozystack.io]
    resources: [credentials/mint, credentials/revoke]
    resourceNames: [orders.orders-blue, orders.orders-green]
    verbs: [create]
  # The Secret must already exist, because RBAC cannot restrict create by name.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [orders-db]
    verbs: [get, update]
  - apiGroups: [apps]
    resources: [deployments]
    resourceNames: [orders]
    verbs: [get, patch]
  # To find the clients of the Secret, and to wait until the old pods are gone.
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
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: orders-rotation}
spec:
  schedule: "17 3 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 7200 # otherwise a pod that never starts blocks all later runs
      # Retrying does not fix invalid arguments (2), missing permissions (3) or missing objects (4).
      podFailurePolicy:
        rules:
          - {action: FailJob, onExitCodes: {containerName: switch, operator: In, values: [2, 3, 4]}}
      template:
        metadata:
          labels:
            mintlog.github.io/rotates: orders # selected by networkpolicy.yaml
            policy.cozystack.io/allow-to-apiserver: "true" # required by Cozystack's network policy
        spec:
          serviceAccountName: orders-rotation
          restartPolicy: Never
          securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: switch
              image: ghcr.io/mintlog/mintlog:0.8.0 # the image that you installed mintlog from
              command: [/kubectl-credentials]
              args:
                - switch
                - orders.orders-blue
                - orders.orders-green
                - --to-secret=orders-db
                - --restart=deploy/orders
                - --strict # stop at any doubt, and revoke only once the database shows that the clients have moved
                - --if-older=30d
                - --address=orders-rw
                - --database=orders # the login must have CONNECT on it
                - --tls-ca=/ca/ca.crt
              volumeMounts: [{name: ca, mountPath: /ca}]
              resources:
                requests: {cpu: 10m, memory: 32Mi}
                limits: {memory: 128Mi}
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumes:
            - {name: ca, secret: {secretName: orders-ca, items: [{key: ca.crt, path: ca.crt}]}}
