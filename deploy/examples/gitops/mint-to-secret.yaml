# Mints the first password of postgres-orders.app into the orders-app Secret, with the ID of that mint. A later run changes
# nothing, and fails if the Secret lacks the current password. To rotate, set REPLACE to that ID and rename the Job.
apiVersion: batch/v1
kind: Job
metadata: {name: orders-password}
spec:
  backoffLimit: 3
  # Retrying does not fix invalid arguments (2), missing permissions (3), a missing credential (4) or a conflict (5).
  podFailurePolicy:
    rules:
      - {action: FailJob, onExitCodes: {containerName: mint, operator: In, values: [2, 3, 4, 5]}}
  template:
    metadata:
      labels: {policy.cozystack.io/allow-to-apiserver: "true"} # required by Cozystack's network policy
    spec:
      serviceAccountName: orders-password
      restartPolicy: Never
      securityContext: {runAsNonRoot: true, runAsUser: 65532, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: mint
          image: kubectl-credentials
          workingDir: /work
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          env:
            - {name: HOME, value: /work}
            - {name: REPLACE, value: ""}
          command:
            - /bin/sh
            - -euc
            - |
              umask 077
              held=$(kubectl get secret orders-app --output go-template='{{with .data}}{{with .id}}{{base64decode .}}{{end}}{{end}}')
              newest=$(kubectl get credentials.credentials.cozystack.io postgres-orders.app --ignore-not-found --output jsonpath='{.status.history[0].id}')
              if [ -n "$held" ] && [ "$held" = "$newest" ] && [ "$held" != "$REPLACE" ]; then
                echo "orders-app holds the password of operation $held: nothing to do"
                exit 0
              fi
              if [ -n "$REPLACE" ]; then set -- --if-id "$REPLACE"; else set -- --if-origin NotIssued; fi
              kubectl credentials mint postgres-orders.app "$@" --output json --to-file answer
              sed -n 's/.*"password":"\([A-Za-z0-9]*\)".*/\1/p' answer | tr -d '\n' > password
              sed -n 's/.*"id":"\([0-9a-f]*\)".*/\1/p' answer | tr -d '\n' > id
              # Only this pod has the password now, so keep trying.
              tries=0
              until kubectl create secret generic orders-app --from-file=password --from-file=id --dry-run=client --output yaml |
                kubectl apply --server-side --field-manager=orders-password --filename=-; do
                tries=$((tries + 1))
                [ "$tries" -lt 30 ] || exit 5
                sleep 2
              done
          volumeMounts:
            - {name: work, mountPath: /work}
      volumes:
        - {name: work, emptyDir: {medium: Memory, sizeLimit: 16Mi}}
