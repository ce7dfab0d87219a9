{{- include "mintlog.values" . }}
{{- $usable := list }}
{{- range $name, $enabled := .Values.definitions }}
{{- if $enabled }}{{ $usable = append $usable (lower $name) }}{{ end }}
{{- end }}
{{- $labels := include "mintlog.labels" (dict "root" . "part" "access") | fromYaml | toJson }}
{{- if .Values.tenantRoles.enabled }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: mintlog-accountsets-view, labels: {{ $labels }}}
rules:
  - {apiGroups: [mintlog.github.io], resources: [accountsets], verbs: [get, list, watch]}
---
# Manages AccountSets of the kinds that the chart installs. Bind it with a RoleBinding.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: mintlog-accountsets-admin, labels: {{ $labels }}}
rules:
  - {apiGroups: [mintlog.github.io], resources: [accountsets], verbs: [get, list, watch, create, update, patch, delete]}
  {{- with $usable }}
  - {apiGroups: [cozystack.io], resources: [applicationdefinitions], resourceNames: {{ toJson . }}, verbs: [use]}
  {{- end }}
{{- end }}
{{- if .Values.policies.enabled }}
---
{{ .Files.Get "files/accountsets-policy.yaml" }}
{{- end }}
