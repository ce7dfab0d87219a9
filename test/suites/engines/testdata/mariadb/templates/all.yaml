{{- /* Version 0 keeps every password in a Secret that tenants can read. Version 1 keeps only root's, hidden. */}}
{{- $old := hasPrefix "0." .Chart.Version }}
{{- $secret := print .Release.Name "-credentials" }}
{{- $existing := (lookup "v1" "Secret" .Release.Namespace $secret).data | default dict }}
apiVersion: v1
kind: Secret
metadata: {name: {{ $secret }}}
stringData:
  {{- range $name, $user := merge (dict "root" dict) (ternary .Values.users dict $old) }}
  {{ $name }}: {{ coalesce $user.password (get $existing $name | b64dec) (randAlpha 20) | quote }}
  {{- end }}
{{- range $name, $_ := .Values.users }}
---
apiVersion: k8s.mariadb.com/v1alpha1
kind: User
metadata: {name: {{ $.Release.Name }}-{{ $name }}}
spec:
  name: {{ $name }}
  {{- if $old }}
  passwordSecretKeyRef: {name: {{ $secret }}, key: {{ $name }}}
  {{- else }}
  passwordHashSecretKeyRef: {name: {{ $.Release.Name }}.{{ $name }}.account, key: password}
  {{- end }}
{{- end }}
{{- if $old }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: {{ .Release.Name }}-dashboard-resources}
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ $secret }}], verbs: [get]}
{{- end }}
