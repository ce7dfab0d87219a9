{{- include "mintlog.values" . }}
{{- $part := dict "root" . "part" (ternary "all" "mint" (eq .Values.mode "all")) }}
{{- $labels := include "mintlog.labels" $part }}
apiVersion: v1
kind: Service
metadata:
  name: mintlog-mint
  namespace: {{ .Release.Namespace }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  selector:
    {{- include "mintlog.selector" $part | nindent 4 }}
  ports:
    - {name: api, port: 443, targetPort: api}
{{- $trusted := .Values.tls.caBundle }}
{{- if include "mintlog.jobGeneratesCertificates" . }}
{{- $trusted = "" }}
{{- else if eq .Values.tls.source "selfSigned" }}
{{- /* The authority that the cluster has stays, so that kube-apiserver takes the certificate of before until the pods have
       the new one. */}}
{{- $authority := genCAWithKey "mintlog" 7300 (genPrivateKey "ecdsa") }}
{{- with (lookup "v1" "Secret" .Release.Namespace "mintlog-ca").data }}
{{- $authority = buildCustomCert (get . "ca.crt") (get . "tls.key") }}
{{- end }}
{{- $trusted = $authority.Cert }}
{{- $secrets := dict "mintlog-ca" (dict "ca.crt" $trusted "tls.key" $authority.Key) }}
{{- range $service := include "mintlog.tlsServices" . | fromJsonArray }}
{{- $made := genSignedCertWithKey $service nil (list (printf "%s.%s.svc" $service $.Release.Namespace) $service) 3650 $authority (genPrivateKey "ecdsa") }}
{{- $_ := set $secrets (printf "%s-tls" $service) (dict "ca.crt" $trusted "tls.crt" $made.Cert "tls.key" $made.Key) }}
{{- end }}
{{- range $name, $data := $secrets }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- $labels | nindent 4 }}
type: Opaque
data:
  {{- range $key, $text := $data }}
  {{ $key }}: {{ b64enc $text }}
  {{- end }}
{{- end }}
{{- end }}
---
# Helm deletes this first on uninstall. An unavailable APIService blocks the deletion of every namespace.
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata:
  name: v1alpha1.credentials.cozystack.io
  labels:
    {{- $labels | nindent 4 }}
  {{- if eq .Values.tls.source "certManager" }}
  annotations:
    cert-manager.io/inject-ca-from: {{ .Release.Namespace }}/mintlog-mint-tls
  {{- end }}
spec:
  group: credentials.cozystack.io
  version: v1alpha1
  groupPriorityMinimum: 1000
  versionPriority: 15
  service: {name: mintlog-mint, namespace: {{ .Release.Namespace }}, port: 443}
  {{- with $trusted }}
  caBundle: {{ b64enc . }}
  {{- end }}
