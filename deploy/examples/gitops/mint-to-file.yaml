# Mints the first password of postgres-orders.app into the file "password" of a volume, and does nothing when it runs again.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: orders-password}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Mi}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: orders-password-file}
spec:
  backoffLimit: 3
  podFailurePolicy:
    rules:
      - {action: FailJob, onExitCodes: {containerName: mint, operator: In, values: [2, 3, 4, 5]}}
  template:
    metadata:
      labels: {policy.cozystack.io/allow-to-apiserver: "true"} # required by Cozystack's network policy
    spec:
      serviceAccountName: orders-password
      restartPolicy: Never
      securityContext: {runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: mint
          image: kubectl-credentials
          workingDir: /data
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          env: [{name: HOME, value: /tmp}]
          command:
            - /bin/sh
            - -euc
            - |
              if grep -qs . password; then
                echo "the password is already stored: nothing to do"
                exit 0
              fi
              rm -f password # left by a run that ended before its mint
              kubectl credentials mint postgres-orders.app --if-origin NotIssued --to-file password
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: orders-password}}
        - {name: tmp, emptyDir: {medium: Memory, sizeLimit: 16Mi}}
