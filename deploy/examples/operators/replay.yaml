# Runs "mintlog replay" on the volume of mode "all". mintlog must be stopped meanwhile, so mints fail:
#   kubectl --namespace mintlog scale statefulset/mintlog --replicas 0
#   kubectl --namespace mintlog create --filename deploy/examples/operators/replay.yaml
#   kubectl --namespace mintlog wait pod/mintlog-replay --for jsonpath='{.status.phase}'=Succeeded --timeout 10m
#   kubectl --namespace mintlog logs mintlog-replay
#   kubectl --namespace mintlog delete pod mintlog-replay
#   kubectl --namespace mintlog scale statefulset/mintlog --replicas 1
apiVersion: v1
kind: Pod
metadata: {name: mintlog-replay}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  # Use the same user as the mintlog pod: ingest.files.runAsUser, or 65532 with the audit webhook.
  securityContext: {runAsUser: 0, runAsGroup: 0, fsGroup: 0, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: replay
      image: ghcr.io/mintlog/mintlog:0.8.0
      # --cluster must be the name under which mintlog archives.
      args: [replay, --state=/var/lib/mintlog, "--victorialogs=http://victoria-logs.logs:9428", --cluster=root-cluster, --since=30d]
      securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
      volumeMounts:
        - {name: state, mountPath: /var/lib/mintlog}
  volumes:
    - {name: state, persistentVolumeClaim: {claimName: state-mintlog-0}}
