{{- $taken := dict "root" "root" }}
{{- range $name, $user := .Values.users }}
{{- $segment := include "credentials.segment" $name }}
{{- if or (hasKey $taken $segment) (not (regexMatch "^[-._a-zA-Z0-9]+$" $name)) }}
{{- fail (printf "the user %q must map to a unique Secret name and consist of letters, digits, '-', '.' and '_'" $name) }}
{{- end }}
{{- $_ := set $taken $segment $name }}
---
apiVersion: k8s.mariadb.com/v1alpha1
kind: User
metadata:
  name: {{ $.Release.Name }}-{{ $segment }}
spec:
  name: {{ $name | quote }}
  mariaDbRef: {name: {{ $.Release.Name }}}
  maxUserConnections: {{ $user.maxUserConnections | default 1000 }} # without it, ten
  passwordHashSecretKeyRef: {name: {{ include "credentials.secretName" (list $.Release.Name $name) }}, key: password}
---
apiVersion: k8s.mariadb.com/v1alpha1
kind: Grant
metadata:
  name: {{ $.Release.Name }}-{{ $segment }}
spec:
  username: {{ $name | quote }}
  mariaDbRef: {name: {{ $.Release.Name }}}
  database: data
  privileges: [ALL PRIVILEGES]
{{- end }}
