{{/* Completes and validates .Values. Every template includes it first. */}}
{{- define "mintlog.values" -}}
{{- $values := .Values }}
{{- range list "accountsets" "accountsets-policy" "alerts" "applicationdefinitions" "defaults" "helmreleases" "kmssecrets" "rbac" "tenants" }}
{{- if not ($.Files.Get (printf "files/%s.yaml" .)) }}
{{- fail (printf "the chart is incomplete: files/%s.yaml is missing or empty" .) }}
{{- end }}
{{- end }}
{{- /* "helm upgrade --reuse-values" supplies the previous chart's defaults instead of this chart's, and so its defaultsVersion. */}}
{{- $defaults := .Files.Get "files/defaults.yaml" | fromYaml }}
{{- if ne (toString $values.defaultsVersion) $defaults.defaultsVersion }}
{{- include "mintlog.addDefaults" (dict "values" $values "defaults" $defaults) }}
{{- end }}
{{- $_ := set $values "mode" (coalesce $values.mode $values.shape (empty $values.stream.url | ternary "all" "parts")) }}
{{- if and $values.victorialogs.bearerTokenSecret $values.victorialogs.basicAuthSecret }}
{{- fail "set only one of victorialogs.bearerTokenSecret and victorialogs.basicAuthSecret" }}
{{- end }}
{{- if and $values.victorialogs.insertUrl (not $values.victorialogs.url) }}
{{- fail "victorialogs.insertUrl requires victorialogs.url, for queries" }}
{{- end }}
{{- if and $values.hostNetwork (eq $values.mode "all") (eq $values.ingest.source "files") (eq (int $values.mint.port) 6443) }}
{{- fail "with hostNetwork, mint.port must not be 6443 on a control-plane node, where kube-apiserver uses it" }}
{{- end }}
{{- $hasExternalKeys := concat (values ($values.stream.nkeys | default dict)) (values ($values.stream.credentials | default dict)) | compact }}
{{- if and (eq $values.mode "parts") $hasExternalKeys (not $values.stream.url) }}
{{- fail "stream.nkeys and stream.credentials require stream.url: the built-in stream generates its own keys" }}
{{- end }}
{{- $hasExternalStream := and (eq $values.mode "parts") $values.stream.url }}
{{- if and (eq $values.ingest.source "none") (not $hasExternalStream) }}
{{- fail "ingest.source: none requires mode parts and stream.url, to which the Fluent Bit plugin publishes" }}
{{- end }}
{{- if eq $values.ingest.source "cloudwatch" }}
{{- $_ := required "ingest.source: cloudwatch requires ingest.cloudwatch.cluster, the name of the EKS cluster" $values.ingest.cloudwatch.cluster }}
{{- $_ := set $values.mint "attributionDeadline" ($values.mint.attributionDeadline | default "30m") }}
{{- end }}
{{- if and $values.stream.drain (not $values.stream.url) }}
{{- fail "stream.drain requires stream.url" }}
{{- end }}
{{- if and (ne (int $values.stream.servers) 1) (ne $values.mode "parts") }}
{{- fail "stream.servers: 3 requires mode parts" }}
{{- end }}
{{- if and $values.stream.moving (not (include "mintlog.hasBuiltInStream" .)) }}
{{- fail "stream.moving requires mode parts and the built-in stream" }}
{{- end }}
{{- if and (include "mintlog.hasBuiltInStream" .) (has .Release.Namespace $values.enrolledNamespaces) }}
{{- fail "enrolledNamespaces must not include mintlog's own namespace, where the mint server could then read every key of the stream: use enrolledAccounts" }}
{{- end }}
{{- range $part, $secret := $values.stream.credentials }}
{{- if and $secret (get $values.stream.nkeys $part) }}
{{- fail (printf "set only one of stream.nkeys.%s and stream.credentials.%s" $part $part) }}
{{- end }}
{{- end }}
{{- end -}}

{{/* Adds missing keys, except inside Kubernetes structures, where the user may have removed one on purpose. */}}
{{- define "mintlog.addDefaults" -}}
{{- range $key, $default := .defaults }}
{{- if not (hasKey $.values $key) }}
{{- $_ := set $.values $key $default }}
{{- else if and (kindIs "map" $default) (not (has $key (list "resources" "nodeSelector"))) }}
{{- include "mintlog.addDefaults" (dict "values" (get $.values $key) "defaults" $default) }}
{{- end }}
{{- end }}
{{- end -}}
