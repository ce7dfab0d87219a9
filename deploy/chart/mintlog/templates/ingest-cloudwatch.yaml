{{- include "mintlog.values" . }}
{{- if and (eq .Values.mode "parts") (eq .Values.ingest.source "cloudwatch") }}
{{- $part := dict "root" . "part" "ingest" "user" 65532 "kubernetes" false }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: mintlog-ingest
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "mintlog.labels" $part | nindent 4 }}
spec:
  # Events wait in CloudWatch and the checkpoint is in the stream, so one pod without a volume is enough.
  replicas: 1
  strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector:
    matchLabels:
      {{- include "mintlog.selector" $part | nindent 6 }}
  template:
    metadata:
      {{- include "mintlog.podMetadata" $part | nindent 6 }}
    spec:
      {{- include "mintlog.pod" $part | nindent 6 }}
      {{- include "mintlog.place" . | nindent 6 }}
      terminationGracePeriodSeconds: 45
      containers:
        - name: ingest
          {{- include "mintlog.container" $part | nindent 10 }}
          args:
            - ingest
            - cloudwatch
            - --log-level={{ .Values.logLevel }}
            {{- include "mintlog.natsArguments" $part | nindent 12 }}
            {{- include "mintlog.cloudWatchArguments" (dict "root" . "prefix" "") | nindent 12 }}
            {{- include "mintlog.extraArguments" $part | trim | nindent 12 }}
          ports:
            - {name: metrics, containerPort: 9404}
          volumeMounts:
            {{- include "mintlog.cloudWatchMount" . | nindent 12 }}
            {{- include "mintlog.mounts" $part | nindent 12 }}
      volumes:
        {{- include "mintlog.cloudWatchVolume" . | nindent 8 }}
        {{- include "mintlog.volumes" $part | nindent 8 }}
{{- end }}
