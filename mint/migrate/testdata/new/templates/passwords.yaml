{{- /* Users' passwords come from account Secrets. MariaDB and ClickHouse carry over whatever the legacy Secret holds. */}}
{{- if .Values.broken }}{{ fail "it is broken" }}{{ end }}
{{- $kind := splitList "-" .Release.Name | first }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-users
data:
  {{- range $name, $user := .Values.users | default (dict "default" dict) }}
  {{- if $.Values.needsPasswords }}{{ $_ := required "a password is required" $user.password }}{{ end }}
  {{ $name }}: {{ $.Values.passwordSecret | default (printf "%s.%s.account" $.Release.Name $name) }}
  {{- end }}
{{- if has $kind (list "mariadb" "clickhouse") }}
{{- $name := printf "%s-credentials" .Release.Name }}
{{- $kept := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
{{- $generated := .Values.generate | default (ternary "root" "backup" (eq $kind "mariadb")) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
data: {{ merge $kept (dict $generated (randAlphaNum 16 | b64enc)) | toJson }}
{{- end }}
