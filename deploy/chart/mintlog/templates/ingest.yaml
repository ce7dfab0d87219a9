{{- include "mintlog.values" . }}
{{- if and (eq .Values.mode "parts") (has .Values.ingest.source (list "files" "webhook")) }}
{{- $files := eq .Values.ingest.source "files" }}
{{- $part := dict "root" . "part" "ingest" "user" (ternary (int .Values.ingest.files.runAsUser) 65532 $files) "kubernetes" false }}
apiVersion: apps/v1
kind: {{ ternary "DaemonSet" "Deployment" $files }}
metadata:
  name: mintlog-ingest
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "mintlog.labels" $part | nindent 4 }}
spec:
  {{- if $files }}
  # One on each node that has an audit log. The checkpoint belongs to one process: no two on a node.
  updateStrategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 1, maxSurge: 0}}
  {{- else }}
  replicas: {{ .Values.ingest.webhook.replicas }}
  strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  {{- end }}
  selector:
    matchLabels:
      {{- include "mintlog.selector" $part | nindent 6 }}
  template:
    metadata:
      {{- include "mintlog.podMetadata" $part | nindent 6 }}
    spec:
      {{- include "mintlog.pod" $part | nindent 6 }}
      {{- if $files }}
      {{- include "mintlog.placeAtAuditLog" (dict "files" .Values.ingest.files) | nindent 6 }}
      {{- else }}
      {{- include "mintlog.place" . | nindent 6 }}
      {{- include "mintlog.spread" $part | nindent 6 }}
      {{- end }}
      terminationGracePeriodSeconds: 45
      containers:
        - name: ingest
          {{- include "mintlog.container" $part | nindent 10 }}
          args:
            - ingest
            {{- if not $files }}
            - webhook
            {{- end }}
            - --log-level={{ .Values.logLevel }}
            {{- include "mintlog.natsArguments" $part | nindent 12 }}
            {{- if $files }}
            {{- include "mintlog.auditArguments" . | nindent 12 }}
            - --state=/var/lib/mintlog
            {{- else }}
            {{- include "mintlog.webhookArguments" (dict "root" . "prefix" "") | nindent 12 }}
            {{- end }}
            {{- include "mintlog.extraArguments" $part | trim | nindent 12 }}
          ports:
            - {name: metrics, containerPort: 9404}
            {{- if not $files }}
            - {name: audit, containerPort: 9443}
          readinessProbe:
            tcpSocket: {port: audit}
            periodSeconds: 5
            timeoutSeconds: 5
            {{- end }}
          volumeMounts:
            - {name: state, mountPath: /var/lib/mintlog}
            {{- if $files }}
            {{- include "mintlog.auditMount" . | nindent 12 }}
            {{- else }}
            {{- include "mintlog.webhookMounts" . | nindent 12 }}
            {{- end }}
            {{- include "mintlog.mounts" $part | nindent 12 }}
      volumes:
        - name: state
          {{- if and $files .Values.ingest.files.stateDirectory }}
          hostPath: {path: {{ .Values.ingest.files.stateDirectory }}, type: DirectoryOrCreate}
          {{- else }}
          emptyDir: {sizeLimit: 256Mi}
          {{- end }}
        {{- if $files }}
        {{- include "mintlog.auditVolume" . | nindent 8 }}
        {{- else }}
        {{- include "mintlog.webhookVolumes" . | nindent 8 }}
        {{- end }}
        {{- include "mintlog.volumes" $part | nindent 8 }}
{{- if not $files }}
---
# kube-apiserver drops events that it cannot deliver within about 80 seconds.
{{ include "mintlog.disruptionBudget" $part }}
{{- end }}
{{- end }}
{{- if eq .Values.ingest.source "webhook" }}
---
apiVersion: v1
kind: Service
metadata:
  name: mintlog-ingest
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "mintlog.labels" (dict "root" . "part" "ingest") | nindent 4 }}
spec:
  {{- with .Values.ingest.webhook.clusterIP }}
  clusterIP: {{ quote . }}
  {{- end }}
  selector:
    {{- include "mintlog.selector" (dict "root" . "part" (ternary "all" "ingest" (eq .Values.mode "all"))) | nindent 4 }}
  ports:
    - {name: audit, port: 9443, targetPort: audit}
{{- end }}
