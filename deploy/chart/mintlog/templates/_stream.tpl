{{/* The built-in stream of mode "parts". It runs in the StatefulSet of mode "all", so a change of mode keeps the volume. */}}

{{- define "mintlog.hasBuiltInStream" -}}
{{- if and (eq .Values.mode "parts") (or (not .Values.stream.url) .Values.stream.drain) }}yes{{ end }}
{{- end -}}

{{/* True if a component connects to it. While it drains, only its consumers do. (dict "root" $ "part" "ingest") */}}
{{- define "mintlog.usesBuiltInStream" -}}
{{- $values := .root.Values }}
{{- $clients := list "projector" "archiver" }}
{{- if not $values.stream.url }}
{{- $clients = append $clients "ingest" }}
{{- if include "mintlog.mintReadsStream" .root }}{{ $clients = append $clients "mint" }}{{ end }}
{{- end }}
{{- if and (include "mintlog.hasBuiltInStream" .root) (has .part $clients) }}yes{{ end }}
{{- end -}}

{{- define "mintlog.mintReadsStream" -}}
{{- if or .Values.mint.readsGaps (ne .Values.mint.attribution "eventual") }}yes{{ end }}
{{- end -}}

{{/* The volume with a component's own credentials for the stream, if it has any. (dict "root" $ "part" "ingest") */}}
{{- define "mintlog.natsVolume" -}}
{{- $stream := .root.Values.stream }}
{{- if include "mintlog.usesBuiltInStream" . -}}
secret: {secretName: mintlog-stream-{{ .part }}, defaultMode: 0440, items: [{key: nkey, path: nkey}, {key: ca.crt, path: ca.crt}]}
{{- else if get $stream.nkeys .part -}}
secret: {secretName: {{ get $stream.nkeys .part }}, defaultMode: 0440, items: [{key: nkey, path: nkey}]}
{{- else if get $stream.credentials .part -}}
secret: {secretName: {{ get $stream.credentials .part }}, defaultMode: 0440, items: [{key: creds, path: creds}]}
{{- end }}
{{- end -}}

{{/* The user that owns the files on the volume. */}}
{{- define "mintlog.stateUser" -}}
{{- $readsLog := and (eq .Values.mode "all") (eq .Values.ingest.source "files") }}
{{- $user := ternary .Values.ingest.files.runAsUser .Values.all.runAsUser $readsLog }}
{{- if eq (toString $user) "auto" }}
{{- $user = dig "spec" "template" "spec" "securityContext" "runAsUser" 65532 (lookup "apps/v1" "StatefulSet" .Release.Namespace "mintlog") }}
{{- end }}
{{- int $user }}
{{- end -}}

{{/* A volume that mode "all" created may be local to a control-plane node. */}}
{{- define "mintlog.streamTolerations" -}}
{{- append (.Values.tolerations | default list) (dict "key" "node-role.kubernetes.io/control-plane" "operator" "Exists" "effect" "NoSchedule") | toJson }}
{{- end -}}

{{/* The pod's spec. It mounts only the stream's directory, because the volume may also hold the signing key of mode "all". */}}
{{- define "mintlog.streamPod" -}}
{{- $part := dict "root" . "part" "stream" "user" (include "mintlog.stateUser" .) "kubernetes" false }}
{{- include "mintlog.pod" (merge (dict "part" "streams") $part) }}
{{- include "mintlog.place" (dict "Values" (pick .Values "nodeSelector" "affinity")) }}
tolerations: {{ include "mintlog.streamTolerations" . }}
terminationGracePeriodSeconds: 60
containers:
  - name: stream
    {{- include "mintlog.container" $part | nindent 4 }}
    args:
      - stream-server
      - --log-level={{ .Values.logLevel }}
      - --state=/var/lib/mintlog
      - --tls-cert-file=/etc/mintlog/tls/tls.crt
      - --tls-private-key-file=/etc/mintlog/tls/tls.key
      - --users-file=/etc/mintlog/users/users.json
      {{- include "mintlog.streamSizes" . | nindent 6 }}
      {{- if not .Values.victorialogs.url }}
      - --no-archive
      {{- end }}
      {{- include "mintlog.extraArguments" $part | trim | nindent 6 }}
    ports:
      - {name: stream, containerPort: 4222}
      - {name: metrics, containerPort: 9404}
    volumeMounts:
      - {name: state, mountPath: /var/lib/mintlog/stream, subPath: stream}
      - {name: stream-tls, mountPath: /etc/mintlog/tls, readOnly: true}
      - {name: users, mountPath: /etc/mintlog/users, readOnly: true}
      {{- include "mintlog.mounts" $part | trim | nindent 6 }}
volumes:
  - name: stream-tls
    secret: {secretName: mintlog-stream-tls, defaultMode: 0440, items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]}
  - name: users
    secret: {secretName: mintlog-stream-users, defaultMode: 0440, items: [{key: users.json, path: users.json}]}
  {{- include "mintlog.volumes" $part | trim | nindent 2 }}
{{- end -}}
