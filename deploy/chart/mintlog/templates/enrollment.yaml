{{- include "mintlog.values" . }}
{{- range $namespace := .Values.enrolledNamespaces }}
{{- range $part := list "mint" "accounts" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: mintlog-{{ $part }}
  namespace: {{ quote $namespace }}
  labels:
    {{- include "mintlog.labels" (dict "root" $ "part" "access") | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: mintlog-{{ $part }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "mintlog.serviceAccount" (dict "root" $ "part" $part) }}, namespace: {{ $.Release.Namespace }}}
{{- end }}
{{- end }}
