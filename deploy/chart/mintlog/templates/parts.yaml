{{- include "mintlog.values" . }}
{{- if eq .Values.mode "parts" }}
{{- $root := . }}
{{- /* What is due when a part ends: the mint server answers what it began, the accounts role finishes an application. */}}
{{- $grace := dict "mint" 45 "accounts" 75 "projector" 45 "archiver" 45 "streams" 30 }}
{{- /* Mint servers, projectors and archivers share the work; of the accounts roles one works, the one that holds the Lease
       mintlog-accounts; each of the streams' makers makes what is missing. */}}
{{- $names := list "mint" "accounts" "projector" }}
{{- if .Values.victorialogs.url }}{{ $names = append $names "archiver" }}{{ end }}
{{- if .Values.stream.url }}{{ $names = append $names "streams" }}{{ end }}
{{- range $name := $names }}
{{- $asksKubernetes := has $name (list "mint" "accounts" "projector") }}
{{- $serves := eq $name "mint" }}
{{- $part := dict "root" $root "part" $name "user" 65532 "kubernetes" $asksKubernetes }}
{{- $values := get $root.Values $name }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: mintlog-{{ $name }}
  namespace: {{ $root.Release.Namespace }}
  labels:
    {{- include "mintlog.labels" $part | nindent 4 }}
spec:
  replicas: {{ $values.replicas }}
  {{- if and $serves $root.Values.hostNetwork }}
  # An additional pod would wait forever if the ports are taken on every node.
  strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 1, maxSurge: 0}}
  {{- else }}
  # The API stays available during a rollout.
  strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: {{ ternary 0 1 $serves }}, maxSurge: 1}}
  {{- end }}
  selector:
    matchLabels:
      {{- include "mintlog.selector" $part | nindent 6 }}
  template:
    metadata:
      {{- include "mintlog.podMetadata" $part | nindent 6 }}
    spec:
      {{- include "mintlog.pod" $part | nindent 6 }}
      {{- include "mintlog.place" $root | nindent 6 }}
      {{- include "mintlog.spread" $part | nindent 6 }}
      terminationGracePeriodSeconds: {{ get $grace $name }}
      containers:
        - name: {{ $name }}
          {{- include "mintlog.container" $part | nindent 10 }}
          args:
            {{- include (printf "mintlog.arguments.%s" $name) $part | nindent 12 }}
            {{- include "mintlog.extraArguments" $part | trim | nindent 12 }}
          ports:
            - {name: metrics, containerPort: 9404}
            {{- if $serves }}
            - {name: api, containerPort: {{ int $root.Values.mint.port }}}
          readinessProbe:
            {{- include "mintlog.mintReadiness" $root | nindent 12 }}
            {{- end }}
          {{- with include "mintlog.mounts" $part | trim }}
          volumeMounts:
            {{- . | nindent 12 }}
          {{- end }}
      {{- with include "mintlog.volumes" $part | trim }}
      volumes:
        {{- . | nindent 8 }}
      {{- end }}
{{- end }}
---
# An unavailable APIService blocks the deletion of every namespace.
{{ include "mintlog.disruptionBudget" (dict "root" $root "part" "mint") }}
{{- end }}
