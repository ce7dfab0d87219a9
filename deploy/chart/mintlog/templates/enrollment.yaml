{{- include "mintlog.values" . }}
{{- /* Like "mintlog enroll". An existing enrollment must not block an upgrade, so the notes warn of that. */}}
{{- range $namespace := include "mintlog.namespacesOfCozystack" . | fromJsonArray }}
{{- $rbac := "rbac.authorization.k8s.io/v1" }}
{{- if not (or (lookup $rbac "RoleBinding" $namespace "mintlog-mint") (lookup $rbac "RoleBinding" $namespace "mintlog-named")) }}
{{- fail (printf "the namespace %s has CredentialTemplates, so Cozystack mints its passwords, and enrolling it would deny those mints: remove it from enrolledNamespaces and enrolledAccounts" $namespace) }}
{{- end }}
{{- end }}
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
{{- /* The same objects as those of "mintlog enroll --accounts". */}}
{{- $labels := include "mintlog.labels" (dict "root" . "part" "access") | fromYaml | toJson }}
{{- $subjects := dict }}
{{- range list "mint" "accounts" "projector" }}
{{- $_ := set $subjects . (dict "kind" "ServiceAccount" "name" (include "mintlog.serviceAccount" (dict "root" $ "part" .)) "namespace" $.Release.Namespace) }}
{{- end }}
{{- $verbs := dict "mint" "get, list, watch, create, update, patch" "accounts" "get, list, watch, create, patch, delete" "projector" "get, patch" }}
{{- $total := 0 }}
{{- range $namespace, $accounts := .Values.enrolledAccounts }}
{{- $secrets := list }}
{{- range $accounts }}{{ $secrets = append $secrets (printf "%s.account" .) }}{{ end }}
{{- if not $secrets }}{{ fail (printf "enrolledAccounts.%s: must name at least one account" $namespace) }}{{ end }}
{{- $total = add $total (len $secrets) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: mintlog-named, namespace: {{ quote $namespace }}, labels: {{ $labels }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: mintlog-named}
subjects: {{ list $subjects.mint $subjects.accounts | uniq | toJson }}
{{- range $part, $subject := $subjects }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: mintlog-named-{{ $part }}, namespace: {{ quote $namespace }}, labels: {{ $labels }}}
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: {{ sortAlpha $secrets | toJson }}, verbs: [{{ get $verbs $part }}]}
  {{- if eq $part "accounts" }}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [mintlog-logins], verbs: [get, create, patch]}
  - {apiGroups: [""], resources: [events], verbs: [create, patch]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: mintlog-named-{{ $part }}, namespace: {{ quote $namespace }}, labels: {{ $labels }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: mintlog-named-{{ $part }}}
subjects: [{{ toJson $subject }}]
{{- end }}
{{- end }}
{{- if gt (int $total) 1000 }}
{{- fail (printf "enrolledAccounts: %d accounts, and the limit is 1000 because each needs its own watches: keep accounts in a namespace without other Secrets and list it in enrolledNamespaces" $total) }}
{{- end }}
