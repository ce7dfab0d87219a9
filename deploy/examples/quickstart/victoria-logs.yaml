# VictoriaLogs for evaluation. Its data is lost with the pod.
apiVersion: v1
kind: Namespace
metadata: {name: logs}
---
apiVersion: v1
kind: Service
metadata: {name: victoria-logs, namespace: logs}
spec:
  selector: {app: victoria-logs}
  ports:
    - {name: http, port: 9428, targetPort: http}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: victoria-logs, namespace: logs}
spec:
  selector: {matchLabels: {app: victoria-logs}}
  strategy: {type: Recreate}
  template:
    metadata: {labels: {app: victoria-logs}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: victoria-logs
          image: docker.io/victoriametrics/victoria-logs:v1.52.1
          args: [-storageDataPath=/data, -retentionPeriod=30d]
          ports:
            - {name: http, containerPort: 9428}
          readinessProbe: {httpGet: {path: /health, port: http}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /data}
      volumes:
        - {name: data, emptyDir: {}}
