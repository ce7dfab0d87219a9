{{- include "mintlog.values" . }}
{{- if eq .Values.tls.source "certManager" }}
{{- $labels := include "mintlog.labels" (dict "root" . "part" "certificates") }}
{{- $issuer := .Values.tls.certManager.issuerRef }}
{{- if not $issuer }}
{{- $issuer = dict "name" "mintlog-ca" "kind" "Issuer" "group" "cert-manager.io" }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: mintlog-self-signed
  namespace: {{ .Release.Namespace }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: mintlog-ca
  namespace: {{ .Release.Namespace }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  isCA: true
  commonName: mintlog
  secretName: mintlog-ca
  duration: 175200h
  # kube-apiserver and the log shippers hold copies of this CA, which a new key would invalidate.
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
  issuerRef: {name: mintlog-self-signed, kind: Issuer, group: cert-manager.io}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: mintlog-ca
  namespace: {{ .Release.Namespace }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  ca: {secretName: mintlog-ca}
---
{{- end }}
{{- range $service := include "mintlog.tlsServices" . | fromJsonArray }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $service }}-tls
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  secretName: {{ $service }}-tls
  duration: {{ $.Values.tls.certManager.duration }}
  renewBefore: {{ $.Values.tls.certManager.renewBefore }}
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  usages: [digital signature, server auth]
  dnsNames:
    - {{ $service }}.{{ $.Release.Namespace }}.svc
    - {{ $service }}
  issuerRef: {{ toJson $issuer }}
---
{{- end }}
{{- end }}
