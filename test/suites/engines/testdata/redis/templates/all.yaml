{{- /* Version 0 generates the password. Version 1 uses the account Secret. */}}
{{- $old := hasPrefix "0." .Chart.Version }}
{{- $secret := print .Release.Name (ternary "-auth" ".default.account" $old) }}
apiVersion: databases.spotahome.com/v1
kind: RedisFailover
metadata: {name: {{ .Release.Name }}}
{{- if .Values.authEnabled }}
spec:
  auth: {secretPath: {{ $secret }}}
{{- if $old }}
---
apiVersion: v1
kind: Secret
metadata: {name: {{ $secret }}}
data:
  password: {{ lookup "v1" "Secret" .Release.Namespace $secret | dig "data" "password" (randAlpha 20 | b64enc) }}
{{- end }}
{{- end }}
