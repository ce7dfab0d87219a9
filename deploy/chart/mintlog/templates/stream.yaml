{{- include "mintlog.values" . }}
{{- if include "mintlog.hasBuiltInStream" . }}
apiVersion: v1
kind: Service
metadata:
  name: mintlog-stream
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "mintlog.labels" (dict "root" . "part" "stream") | nindent 4 }}
spec:
  selector:
    {{- include "mintlog.selector" (dict "root" . "part" "all") | nindent 4 }}
  ports:
    - {name: stream, port: 4222, targetPort: stream}
{{- end }}
