{{- include "mintlog.values" . }}
{{- if .Values.networkPolicies.enabled }}
{{- $pods := dict "app.kubernetes.io/name" "mintlog" "app.kubernetes.io/instance" .Release.Name }}
{{- with .Values.networkPolicies }}
{{- if and (eq $.Values.ingest.source "webhook") (not (or .apiServers .fromEntities .auditFrom)) }}
{{- fail "networkPolicies.auditFrom must name the log shipper, or nothing can reach the audit webhook" }}
{{- end }}
{{- end }}
# Denies all incoming connections that the following rules do not allow.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: mintlog
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "mintlog.labels" (dict "root" . "part" "network") | nindent 4 }}
spec:
  podSelector: {matchLabels: {{ toJson $pods }}}
  policyTypes: [Ingress]
  ingress:
    {{- with .Values.networkPolicies.metricsFrom }}
    - from: {{ toJson . }}
      ports: [{protocol: TCP, port: metrics}]
    {{- else }} []
    {{- end }}
{{- range $port, $parts := dict "api" (list "mint" "all") "audit" (list "ingest" "all") }}
{{- with $.Values.networkPolicies.fromEntities }}
---
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: mintlog-{{ $port }}-from-apiservers
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "mintlog.labels" (dict "root" $ "part" "network") | nindent 4 }}
spec:
  endpointSelector:
    matchLabels: {{ toJson $pods }}
    matchExpressions: [{key: app.kubernetes.io/component, operator: In, values: {{ toJson $parts }}}]
  ingress:
    - fromEntities: {{ toJson . }}
      toPorts: [{ports: [{protocol: TCP, port: {{ $port }}}]}]
{{- end }}
{{- /* A rule without sources would admit everyone. */}}
{{- $peers := get $.Values.networkPolicies (printf "%sFrom" $port) | default list }}
{{- if or $.Values.networkPolicies.apiServers $peers }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: mintlog-{{ $port }}-from-apiservers
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "mintlog.labels" (dict "root" $ "part" "network") | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{ toJson $pods }}
    matchExpressions: [{key: app.kubernetes.io/component, operator: In, values: {{ toJson $parts }}}]
  policyTypes: [Ingress]
  ingress:
    - from:
        {{- range $.Values.networkPolicies.apiServers }}
        - ipBlock: {cidr: {{ toJson . }}}
        {{- end }}
        {{- range $peers }}
        - {{ toJson . }}
        {{- end }}
      ports: [{protocol: TCP, port: {{ $port }}}]
{{- end }}
{{- end }}
{{- if include "mintlog.hasBuiltInStream" . }}
{{- $clients := list }}
{{- range list "mint" "ingest" "projector" "archiver" }}
{{- if include "mintlog.usesBuiltInStream" (dict "root" $ "part" .) }}{{ $clients = append $clients . }}{{ end }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: mintlog-built-in-stream
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "mintlog.labels" (dict "root" . "part" "network") | nindent 4 }}
spec:
  {{- $servers := dict "matchLabels" $pods "matchExpressions" (list (dict "key" "app.kubernetes.io/component" "operator" "In" "values" (list "all" "stream"))) }}
  podSelector: {{ toJson $servers }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{protocol: TCP, port: stream}]
      {{- /* No selector matches a mint server in the node's network, so then only the keys restrict access. */}}
      {{- if not (and .Values.hostNetwork (has "mint" $clients)) }}
      from:
        - podSelector:
            matchLabels: {{ toJson $pods }}
            matchExpressions: [{key: app.kubernetes.io/component, operator: In, values: {{ toJson $clients }}}]
      {{- end }}
    {{- if include "mintlog.hasStreamCluster" . }}
    - ports: [{protocol: TCP, port: routes}, {protocol: TCP, port: stream}]
      from: [{podSelector: {{ toJson $servers }}}]
    {{- end }}
{{- end }}
{{- with .Values.networkPolicies.stream }}
{{- if .podLabels }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: mintlog-stream
  namespace: {{ .namespace }}
  labels:
    {{- include "mintlog.labels" (dict "root" $ "part" "network") | nindent 4 }}
spec:
  podSelector: {matchLabels: {{ toJson .podLabels }}}
  policyTypes: [Ingress]
  ingress:
    - from: [{podSelector: {matchLabels: {{ toJson .podLabels }}}}]
    - from:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ $.Release.Namespace }}}}
          podSelector:
            matchLabels: {{ toJson $pods }}
            matchExpressions: [{key: app.kubernetes.io/component, operator: In, values: [streams, mint, ingest, projector, archiver]}]
      ports: [{protocol: TCP, port: {{ .port }}}]
{{- end }}
{{- end }}
{{- end }}
