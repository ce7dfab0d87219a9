{{- include "mintlog.values" . }}
{{- $live := lookup "v1" "Secret" .Release.Namespace "mintlog-archive-key" }}
{{- if and (include "mintlog.providesSigningKey" .) (not (include "mintlog.isForeign" (dict "root" . "live" $live))) }}
{{- /* A key from the Job never enters the manifest, or a rollback to a revision without it would delete it. */}}
{{- $hasKeyOfJob := and (dig "data" "key" "" $live) (dig "metadata" "annotations" "mintlog.github.io/filled-by" "" $live) }}
{{- $isFilledByJob := or (include "mintlog.jobProvidesSigningKey" .) $hasKeyOfJob }}
# Signs the archive. It is generated once and outlives the release, so that the public key stays the same.
apiVersion: v1
kind: Secret
metadata:
  name: mintlog-archive-key
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "mintlog.labels" (dict "root" . "part" "archiver") | nindent 4 }}
  annotations:
    {{- include "mintlog.keep" . | nindent 4 }}
    {{- if $isFilledByJob }}
    mintlog.github.io/filled-by: job
    {{- end }}
type: Opaque
{{- if not $isFilledByJob }}
data:
  key: {{ dig "data" "key" (genPrivateKey "ed25519" | b64enc) $live }}
{{- end }}
{{- end }}
