{{/* Labels of everything of a part. (dict "root" $ "part" "mint") */}}
{{- define "mintlog.labels" -}}
app.kubernetes.io/name: mintlog
app.kubernetes.io/instance: {{ .root.Release.Name }}
app.kubernetes.io/component: {{ .part }}
app.kubernetes.io/version: {{ .root.Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .root.Release.Service }}
{{- end -}}

{{- define "mintlog.selector" -}}
app.kubernetes.io/name: mintlog
app.kubernetes.io/instance: {{ .root.Release.Name }}
app.kubernetes.io/component: {{ .part }}
{{- end -}}

{{- define "mintlog.image" -}}
{{ .Values.image.repository }}{{ if .Values.image.digest }}@{{ .Values.image.digest }}{{ else }}:{{ .Values.image.tag | default .Chart.AppVersion }}{{ end }}
{{- end -}}

{{/* What every container is: nothing to write to, nothing to gain. */}}
{{- define "mintlog.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
{{- if include "mintlog.inheritsVolume" . }}
capabilities: {drop: [ALL], add: [DAC_OVERRIDE]}
{{- else }}
capabilities: {drop: [ALL]}
{{- end }}
{{- end -}}

{{/* (dict "root" $ "user" 65532) */}}
{{- define "mintlog.podSecurity" -}}
runAsNonRoot: {{ ne (int .user) 0 }}
{{- if or (ne (int .user) 65532) (dig "fixedUserIDs" true .root.Values.AsMap) }}
runAsUser: {{ .user }}
runAsGroup: {{ .user }}
fsGroup: {{ .user }}
{{- end }}
seccompProfile: {type: RuntimeDefault}
{{- end -}}

{{/* What every pod of a part has beside its containers. (dict "root" $ "part" "mint" "user" 65532 "kubernetes" true) */}}
{{- define "mintlog.pod" -}}
serviceAccountName: {{ include "mintlog.serviceAccount" . }}
automountServiceAccountToken: {{ .kubernetes }}
enableServiceLinks: false
{{- if and .root.Values.hostNetwork (has .part (list "mint" "all")) }}
hostNetwork: true
dnsPolicy: ClusterFirstWithHostNet
{{- end }}
securityContext:
  {{- include "mintlog.podSecurity" . | nindent 2 }}
  {{- if and (has .part (list "ingest" "all")) (eq .root.Values.ingest.source "files") }}
  {{- with .root.Values.ingest.files.seLinuxOptions }}
  seLinuxOptions: {{ toJson . }}
  {{- end }}
  {{- end }}
{{- with .root.Values.imagePullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- with .root.Values.priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
{{- end -}}

{{- define "mintlog.place" -}}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- with .Values.affinity }}
affinity: {{ toJson . }}
{{- end }}
{{- end -}}

{{/* In mode "all" the pod runs where the audit log's files are. */}}
{{- define "mintlog.placeAll" -}}
{{- if eq .Values.ingest.source "files" }}
{{- include "mintlog.placeAtAuditLog" (dict "files" .Values.ingest.files "affinity" .Values.affinity) }}
{{- else }}
{{- include "mintlog.place" . }}
{{- end }}
{{- end -}}

{{/* Labels and annotations of a part's pods. (dict "root" $ "part" "mint") */}}
{{- define "mintlog.podMetadata" -}}
labels:
  {{- merge (include "mintlog.labels" . | fromYaml) (.root.Values.podLabels | default dict) | toYaml | nindent 2 }}
{{- $annotations := deepCopy (.root.Values.podAnnotations | default dict) }}
{{- if and (eq .part "all") (include "mintlog.hasBuiltInStream" .root) }}
{{- $annotations = merge $annotations (dict "config.linkerd.io/opaque-ports" "4222") }}
{{- else if eq .part "stream" }}
{{- $annotations = merge $annotations (dict "config.linkerd.io/opaque-ports" "4222,6222") }}
{{- end }}
{{- with $annotations }}
annotations: {{ toJson . }}
{{- end }}
{{- end -}}

{{/* Pods of a part stand on several nodes where they can. (dict "root" $ "part" "mint") */}}
{{- define "mintlog.spread" -}}
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: ScheduleAnyway
    # The pods of the previous revision are about to go, so they must not count.
    matchLabelKeys: [pod-template-hash]
    nodeTaintsPolicy: Honor
    labelSelector:
      matchLabels:
        {{- include "mintlog.selector" . | nindent 8 }}
{{- end -}}

{{- define "mintlog.env" -}}
{{- if .podIndex }}
- name: POD_INDEX
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
{{- end }}
{{- if .root.Values.authorities.configMap }}
- {name: MINTLOG_CA_DIR, value: /etc/mintlog/authorities}
{{- end }}
{{- if and (has .part (list "archiver" "all")) .root.Values.victorialogs.basicAuthSecret }}
- name: MINTLOG_VICTORIALOGS_USERNAME
  valueFrom: {secretKeyRef: {name: {{ .root.Values.victorialogs.basicAuthSecret }}, key: username}}
{{- end }}
{{- if and (has .part (list "ingest" "all")) (eq .root.Values.ingest.source "files") }}
- name: MINTLOG_NODE_NAME
  valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
{{- end }}
{{- range .root.Values.extraEnv }}
- {{ toJson . }}
{{- end }}
{{- end -}}

{{/* They come last, so that they override the chart's arguments. (dict "root" $ "part" "mint") */}}
{{- define "mintlog.extraArguments" -}}
{{- range concat (.root.Values.extraArgs | default list) ((get .root.Values .part).extraArgs | default list) }}
- {{ toJson . }}
{{- end }}
{{- end -}}

{{/* (dict "root" $ "part" "mint") */}}
{{- define "mintlog.container" -}}
image: {{ include "mintlog.image" .root }}
imagePullPolicy: {{ .root.Values.image.pullPolicy }}
securityContext:
  {{- include "mintlog.containerSecurity" . | nindent 2 }}
resources: {{ toJson (get .root.Values .part).resources }}
{{- if ne .part "page" }}
{{- with include "mintlog.env" . | trim }}
env:
  {{- . | nindent 2 }}
{{- end }}
{{- end }}
# /healthz does not depend on NATS, VictoriaLogs or kube-apiserver. Startup may wait for NATS or load the stream, and times
# out by itself within ten minutes.
startupProbe:
  httpGet: {path: /healthz, port: metrics}
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: 300
# Allows two minutes: restarting a slow pod would add load to an overloaded node.
livenessProbe:
  httpGet: {path: /healthz, port: metrics}
  periodSeconds: 20
  timeoutSeconds: 10
  failureThreshold: 6
{{- end -}}

{{/* The mint server is asked no more when it is not ready or does not answer; one slow answer is no reason. */}}
{{- define "mintlog.mintReadiness" -}}
httpGet: {path: /readyz, port: api, scheme: HTTPS}
periodSeconds: 2
timeoutSeconds: 5
failureThreshold: 3
{{- end -}}

{{/* Of the pods that kube-apiserver calls one is evicted at a time. Accounts, projector, archiver and streams have no such
     budget: what waits while none of them runs is done when one does. (dict "root" $ "part" "mint") */}}
{{- define "mintlog.disruptionBudget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: mintlog-{{ .part }}
  namespace: {{ .root.Release.Namespace }}
  labels:
    {{- include "mintlog.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "mintlog.selector" . | nindent 6 }}
{{- end -}}

{{/* Arguments of the parts that write account Secrets. */}}
{{- define "mintlog.houseArguments" -}}
- --namespace={{ .Release.Namespace }}
- --admission-policies={{ ternary "require" "warn" .Values.policies.enabled }}
{{- end -}}

{{/* Where the stream is, and as whom to use it. (dict "root" $ "part" "ingest") */}}
{{- define "mintlog.natsArguments" -}}
{{- if include "mintlog.usesBuiltInStream" . -}}
- --nats=tls://mintlog-stream.{{ .root.Release.Namespace }}.svc:4222
- --nats-nkey-file=/etc/mintlog/nats/nkey
- --nats-ca-file=/etc/mintlog/nats/ca.crt
{{- else -}}
- --nats={{ .root.Values.stream.url }}
{{- if get .root.Values.stream.nkeys .part }}
- --nats-nkey-file=/etc/mintlog/nats/nkey
{{- else if get .root.Values.stream.credentials .part }}
- --nats-credentials=/etc/mintlog/nats/creds
{{- end }}
{{- with .root.Values.stream.domain }}
- --nats-domain={{ . }}
{{- end }}
{{- end }}
{{- end -}}

{{/* How large the stream becomes, for who makes it. */}}
{{- define "mintlog.streamSizes" -}}
- --stream-max-bytes={{ int64 .Values.stream.maxBytes }}
- --evidence-max-bytes={{ int64 .Values.stream.evidenceMaxBytes }}
{{- end -}}

{{/* What a part mounts: the API's certificate who serves it, its nkey and authorities who is given them, the archive's key the archiver.
     (dict "root" $ "part" "ingest") */}}
{{- define "mintlog.mounts" -}}
{{- if has .part (list "mint" "all") }}
- {name: tls, mountPath: /etc/mintlog/tls, readOnly: true}
{{- end }}
{{- if include "mintlog.natsVolume" . }}
- {name: nats, mountPath: /etc/mintlog/nats, readOnly: true}
{{- end }}
{{- if or (eq .part "archiver") (and (eq .part "all") .root.Values.archiver.keySecret) }}
- {name: key, mountPath: /etc/mintlog/archive, readOnly: true}
{{- end }}
{{- if .root.Values.authorities.configMap }}
- {name: authorities, mountPath: /etc/mintlog/authorities, readOnly: true}
{{- end }}
{{- if and (has .part (list "archiver" "all")) (or .root.Values.victorialogs.bearerTokenSecret .root.Values.victorialogs.basicAuthSecret) }}
- {name: victorialogs, mountPath: /etc/mintlog/victorialogs, readOnly: true}
{{- end }}
{{- range .root.Values.extraVolumeMounts }}
- {{ toJson . }}
{{- end }}
{{- end -}}

{{- define "mintlog.volumes" -}}
{{- if has .part (list "mint" "all") }}
- name: tls
  {{- include "mintlog.tlsVolume" (dict "root" .root "name" "mint") | nindent 2 }}
{{- end }}
{{- with include "mintlog.natsVolume" . }}
- name: nats
  {{ . }}
{{- end }}
{{- if or (eq .part "archiver") (and (eq .part "all") .root.Values.archiver.keySecret) }}
- name: key
  secret: {secretName: {{ .root.Values.archiver.keySecret | default "mintlog-archive-key" }}, defaultMode: 0440, items: [{key: key, path: key}]}
{{- end }}
{{- with .root.Values.authorities.configMap }}
- name: authorities
  configMap: {name: {{ . }}}
{{- end }}
{{- with and (has .part (list "archiver" "all")) (or .root.Values.victorialogs.bearerTokenSecret .root.Values.victorialogs.basicAuthSecret) }}
- name: victorialogs
  secret: {secretName: {{ . }}, defaultMode: 0440}
{{- end }}
{{- range .root.Values.extraVolumes }}
- {{ toJson . }}
{{- end }}
{{- end -}}

{{/* The identities whose writes of account Secrets are mintlog's own. */}}
{{- define "mintlog.ownUsers" -}}
{{- $users := list }}
{{- range $part := list "mint" "accounts" "projector" }}
{{- $users = append $users (include "mintlog.user" (dict "root" $ "part" $part)) }}
{{- end }}
{{- $users | uniq | join "," }}
{{- end -}}

{{/* Not empty if image.tag pins a release that lacks --cozystack-users. A digest overrides the tag, and names no release. */}}
{{- define "mintlog.imagePredatesCozystack" -}}
{{- if and (not .Values.image.digest) (regexMatch `^v?0\.[1-6]\.0(@|$)` (toString .Values.image.tag)) }}true{{ end }}
{{- end -}}

{{/* The archiver's argument with Cozystack's usernames, or nothing. */}}
{{- define "mintlog.cozystackArguments" -}}
{{- $audit := toString .Values.cozystack.audit }}
{{- if eq $audit "auto" }}
{{- $audit = toString (and (.Capabilities.APIVersions.Has "core.cozystack.io/v1alpha1") (not (include "mintlog.imagePredatesCozystack" .))) }}
{{- end }}
{{- if eq $audit "true" }}
{{- $pairs := list }}
{{- range $role, $user := .Values.cozystack.users }}{{ $pairs = append $pairs (printf "%s=%s" $role $user) }}{{ end -}}
- {{ printf "--cozystack-users=%s" (join "," $pairs) | quote }}
{{- end }}
{{- end -}}

{{/* The Services that kube-apiserver calls over TLS, as JSON. */}}
{{- define "mintlog.tlsServices" -}}
{{ eq .Values.ingest.source "webhook" | ternary (list "mintlog-mint" "mintlog-ingest") (list "mintlog-mint") | toJson }}
{{- end -}}

{{/* The Secret with a serving certificate. (dict "root" $ "name" "mint") */}}
{{- define "mintlog.tlsSecret" -}}
{{- if eq .root.Values.tls.source "existingSecret" -}}{{ .root.Values.tls.existingSecret }}{{- else -}}mintlog-{{ .name }}-tls{{- end -}}
{{- end -}}

{{/* The same as a volume's source. A pod whose certificate is not made yet waits for it. */}}
{{- define "mintlog.tlsVolume" -}}
secret:
  secretName: {{ include "mintlog.tlsSecret" . }}
  defaultMode: 0440
  items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]
{{- end -}}
