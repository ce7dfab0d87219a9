{{- include "mintlog.values" . }}
{{- if .Values.page.enabled }}
{{- $part := dict "root" . "part" "page" "user" 65532 "kubernetes" false }}
{{- $namespace := .Values.page.namespace | default .Release.Namespace }}
# All objects share a namespace: a gateway may accept routes only from the dashboard's, and a route needs a local Service.
{{- with .Values.page }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: mintlog-page
  namespace: {{ $namespace }}
  labels:
    {{- include "mintlog.labels" $part | nindent 4 }}
spec:
  replicas: {{ .replicas }}
  selector:
    matchLabels:
      {{- include "mintlog.selector" $part | nindent 6 }}
  template:
    metadata:
      {{- include "mintlog.podMetadata" $part | nindent 6 }}
    spec:
      {{- include "mintlog.pod" $part | nindent 6 }}
      {{- include "mintlog.place" $ | nindent 6 }}
      {{- include "mintlog.spread" $part | nindent 6 }}
      containers:
        - name: page
          {{- include "mintlog.container" $part | nindent 10 }}
          args:
            - page
            - --log-level={{ $.Values.logLevel }}
            - --path={{ .path }}
            {{- include "mintlog.extraArguments" $part | trim | nindent 12 }}
          ports:
            - {name: metrics, containerPort: 9404}
            - {name: http, containerPort: 8080}
          lifecycle: {preStop: {sleep: {seconds: 5}}} # requests still come while the routes learn that it goes
---
apiVersion: v1
kind: Service
metadata:
  name: mintlog-page
  namespace: {{ $namespace }}
  labels:
    {{- include "mintlog.labels" $part | nindent 4 }}
spec:
  selector:
    {{- include "mintlog.selector" $part | nindent 4 }}
  ports:
    - {name: http, port: 80, targetPort: http}
---
# The web UI makes no outgoing connections.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: mintlog-page
  namespace: {{ $namespace }}
  labels:
    {{- include "mintlog.labels" $part | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "mintlog.selector" $part | nindent 6 }}
  policyTypes: [Egress{{ if $.Values.networkPolicies.enabled }}, Ingress{{ end }}]
  ingress:
    - ports: [{protocol: TCP, port: http}]
  egress: []
{{- if .ingress.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: mintlog-page
  namespace: {{ $namespace }}
  labels:
    {{- include "mintlog.labels" $part | nindent 4 }}
  {{- with .ingress.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- with .ingress.className }}
  ingressClassName: {{ . }}
  {{- end }}
  {{- with .ingress.tlsSecret }}
  tls: [{hosts: [{{ $.Values.page.host }}], secretName: {{ . }}}]
  {{- end }}
  rules:
    - host: {{ .host }}
      http:
        paths:
          - {path: {{ .path }}, pathType: Prefix, backend: {service: {name: mintlog-page, port: {name: http}}}}
{{- end }}
{{- with .httpRoute.parentRefs }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: mintlog-page
  namespace: {{ $namespace }}
  labels:
    {{- include "mintlog.labels" $part | nindent 4 }}
spec:
  parentRefs: {{ toJson . }}
  hostnames: [{{ $.Values.page.host }}]
  rules:
    - matches: [{path: {type: PathPrefix, value: {{ $.Values.page.path }}}}]
      backendRefs: [{name: mintlog-page, port: 80}]
{{- end }}
{{- end }}
{{- end }}
