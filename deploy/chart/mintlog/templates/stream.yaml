{{- include "mintlog.values" . }}
{{- include "mintlog.checkStreamMove" . }}
{{- if include "mintlog.hasBuiltInStream" . }}
{{- $isReplicated := not (empty (include "mintlog.isStreamReplicated" .)) }}
apiVersion: v1
kind: Service
metadata:
  name: mintlog-stream
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "mintlog.labels" (dict "root" . "part" "stream") | nindent 4 }}
  # A NATS server speaks first, so a service mesh must not wait for the client to detect the protocol.
  annotations: {config.linkerd.io/opaque-ports: "4222"}
spec:
  selector:
    {{- include "mintlog.selector" (dict "root" . "part" (ternary "stream" "all" $isReplicated)) | nindent 4 }}
  ports:
    - {name: stream, port: 4222, targetPort: stream, appProtocol: tcp}
{{- if and $isReplicated .Values.stream.moving }}
---
# The cluster takes the streams of the single server from here.
apiVersion: v1
kind: Service
metadata:
  name: mintlog-stream-previous
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "mintlog.labels" (dict "root" . "part" "stream") | nindent 4 }}
  annotations: {config.linkerd.io/opaque-ports: "4222"}
spec:
  selector:
    {{- include "mintlog.selector" (dict "root" . "part" "all") | nindent 4 }}
  ports:
    - {name: stream, port: 4222, targetPort: stream, appProtocol: tcp}
{{- end }}
{{- end }}
