{{/* What each part of the mode "parts" is told, by its component's name; each is given (dict "root" $ "part" "mint" …). */}}
{{- define "mintlog.arguments.mint" -}}
- mint
- --log-level={{ .root.Values.logLevel }}
{{ include "mintlog.houseArguments" .root }}
{{ include "mintlog.apiArguments" .root }}
- --shutdown-delay={{ .root.Values.mint.shutdownDelay }}
{{- if and (include "mintlog.usesBuiltInStream" .) (include "mintlog.isStreamReplicated" .root) }}
{{- /* Long enough for the stream to change its leader when a server is evicted. */}}
- --strict-timeout=8s
{{- end }}
{{- if include "mintlog.mintReadsStream" .root }}
{{ include "mintlog.natsArguments" . }}
{{- end }}
{{- end -}}

{{- define "mintlog.arguments.accounts" -}}
- accounts
- --log-level={{ .root.Values.logLevel }}
{{ include "mintlog.houseArguments" .root }}
{{ include "mintlog.limitArguments" .root }}
- --projector-service-account={{ include "mintlog.serviceAccount" (dict "root" .root "part" "projector") }}
{{- end -}}

{{- define "mintlog.arguments.projector" -}}
- project
- --log-level={{ .root.Values.logLevel }}
{{ include "mintlog.houseArguments" .root }}
- --own-user={{ include "mintlog.ownUsers" .root }}
{{- with .root.Values.mint.attributionDeadline }}
- --attribution-deadline={{ . }}
{{- end }}
{{- if eq .root.Values.ingest.source "disabled" }}
- --no-audit-log
{{- end }}
{{ include "mintlog.natsArguments" . }}
{{- end -}}

{{- define "mintlog.arguments.archiver" -}}
- archive
- --log-level={{ .root.Values.logLevel }}
{{ include "mintlog.natsArguments" . }}
{{ include "mintlog.archiveArguments" .root }}
{{- with .root.Values.mint.attributionDeadline }}
- --attribution-deadline={{ . }}
{{- end }}
- --own-user={{ include "mintlog.ownUsers" .root }}
{{- with include "mintlog.cozystackArguments" .root }}
{{ . }}
{{- end }}
{{- end -}}

{{- define "mintlog.arguments.streams" -}}
- streams
- --log-level={{ .root.Values.logLevel }}
{{ include "mintlog.natsArguments" . }}
- --nats-replicas={{ .root.Values.stream.replicas }}
{{ include "mintlog.streamSizes" .root }}
{{- end -}}

{{/* Where the credentials API is served, for who serves it. */}}
{{- define "mintlog.apiArguments" -}}
- --secure-port={{ int .Values.mint.port }}
- --tls-cert-file=/etc/mintlog/tls/tls.crt
- --tls-private-key-file=/etc/mintlog/tls/tls.key
- --retention={{ .Values.mint.retention }}
- --attribution={{ .Values.mint.attribution }}
{{- with .Values.mint.attributionDeadline }}
- --attribution-deadline={{ . }}
{{- end }}
{{- if .Values.mint.metricsUserNames }}
- --metrics-user-names
{{- end }}
{{- with .Values.mint.frontProxyNames }}
- {{ printf "--front-proxy-names=%s" (join "," .) | toJson }}
{{- end }}
{{ include "mintlog.limitArguments" . }}
{{- end -}}

{{- define "mintlog.limitArguments" -}}
- --accounts-per-application={{ int .Values.accounts.limits.perApplication }}
- --accounts-per-namespace={{ int .Values.accounts.limits.perNamespace }}
{{- end -}}

{{- define "mintlog.archiveArguments" -}}
{{- $logs := .Values.victorialogs -}}
- --cluster={{ $logs.cluster }}
{{- with $logs.url }}
- --victorialogs={{ . }}
{{- end }}
{{- with $logs.insertUrl }}
- --victorialogs-insert-url={{ . }}
{{- end }}
{{- with $logs.tenant }}
- --victorialogs-tenant={{ kindIs "string" . | ternary . (int64 .) }}
{{- end }}
{{- if $logs.bearerTokenSecret }}
- --victorialogs-bearer-token-file=/etc/mintlog/victorialogs/token
{{- else if $logs.basicAuthSecret }}
- --victorialogs-password-file=/etc/mintlog/victorialogs/password
{{- end }}
{{- if or (eq .Values.mode "parts") .Values.archiver.keySecret }}
- --key-file=/etc/mintlog/archive/key
{{- end }}
{{- end -}}
