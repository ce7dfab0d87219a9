{{- /* The chart before the migration. Its successor is deploy/kinds/postgres/chart. */}}
{{- $existing := (lookup "v1" "Secret" .Release.Namespace (print .Release.Name "-credentials")).data | default dict }}
apiVersion: v1
kind: Secret
metadata: {name: {{ .Release.Name }}-credentials}
stringData:
  {{- range $name, $user := .Values.users }}
  {{ $name }}: {{ coalesce $user.password (get $existing $name | b64dec) (randAlpha 20) | quote }}
  {{- end }}
