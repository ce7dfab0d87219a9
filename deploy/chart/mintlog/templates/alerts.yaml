{{- include "mintlog.values" . }}
{{- if .Values.alerts.enabled }}
{{- /* files/alerts.yaml is deploy/alerts/mintlog.yaml. Only the age of passwords is put in. */}}
{{- $seconds := mul .Values.alerts.passwordAgeDays 86400 }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: mintlog
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "mintlog.labels" (dict "root" . "part" "alerts") | nindent 4 }}
    {{- with .Values.alerts.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- .Files.Get "files/alerts.yaml" | replace "> 31536000" (printf "> %d" $seconds) | fromYaml | toYaml | nindent 2 }}
{{- end }}
