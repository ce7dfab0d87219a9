{{- include "mintlog.values" . }}
{{- if include "mintlog.hasStreamCluster" . }}
{{- $part := dict "root" . "part" "stream" }}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace "mintlog-stream" }}
# Gives each server a name. A server becomes ready only after it has reached the others.
apiVersion: v1
kind: Service
metadata:
  name: mintlog-stream-peers
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "mintlog.labels" $part | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "mintlog.selector" $part | nindent 4 }}
  ports:
    - {name: routes, port: 6222, targetPort: routes, appProtocol: tcp}
    - {name: stream, port: 4222, targetPort: stream, appProtocol: tcp}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mintlog-stream
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "mintlog.labels" $part | nindent 4 }}
spec:
  replicas: 3
  podManagementPolicy: Parallel
  serviceName: mintlog-stream-peers
  selector:
    matchLabels:
      {{- include "mintlog.selector" $part | nindent 6 }}
  template:
    metadata:
      {{- include "mintlog.podMetadata" $part | nindent 6 }}
    spec:
      {{- include "mintlog.streamPod" (dict "root" . "clustered" true) | nindent 6 }}
  volumeClaimTemplates:
    - metadata: {name: state}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.all.storage.storageClassName }}
        storageClassName: {{ . }}
        {{- end }}
        resources: {requests: {storage: {{ include "mintlog.claimTemplateSize" (dict "root" . "live" $live "claim" "state-mintlog-stream-0") }}}}
---
# Two of the three servers must run.
{{ include "mintlog.disruptionBudget" $part }}
{{- end }}
