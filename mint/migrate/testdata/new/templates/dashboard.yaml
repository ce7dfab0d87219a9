{{- if .Values.dashboard }}
{{- $tenants := dict "kind" "Group" "name" (print .Release.Namespace "-use") }}
{{- $workload := dict "kind" "ServiceAccount" "name" .Release.Name "namespace" .Release.Namespace }}
{{- range $suffix, $subject := dict "dashboard-resources" $tenants "backup-job" $workload }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: {{ $.Release.Name }}-{{ $suffix }}}
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ $.Release.Name }}-credentials], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: {{ $.Release.Name }}-{{ $suffix }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $.Release.Name }}-{{ $suffix }}}
subjects: [{{ toJson $subject }}]
{{- end }}
{{- end }}
