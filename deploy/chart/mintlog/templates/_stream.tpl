{{/* The built-in stream of mode "parts". A single server runs in the StatefulSet of mode "all", so a change of mode keeps
     the volume. Three run in the StatefulSet mintlog-stream. During a move, both exist. */}}

{{- define "mintlog.hasBuiltInStream" -}}
{{- if and (eq .Values.mode "parts") (or (not .Values.stream.url) .Values.stream.drain) }}yes{{ end }}
{{- end -}}

{{- define "mintlog.isStreamReplicated" -}}
{{- if and (include "mintlog.hasBuiltInStream" .) (eq (int .Values.stream.servers) 3) }}yes{{ end }}
{{- end -}}

{{- define "mintlog.hasSingleStreamServer" -}}
{{- if and (include "mintlog.hasBuiltInStream" .) (or .Values.stream.moving (not (include "mintlog.isStreamReplicated" .))) }}yes{{ end }}
{{- end -}}

{{- define "mintlog.hasStreamCluster" -}}
{{- if or .Values.stream.moving (include "mintlog.isStreamReplicated" .) }}yes{{ end }}
{{- end -}}

{{/* The addresses of the cluster's servers on a port. (dict "root" $ "port" 6222) */}}
{{- define "mintlog.streamClusterAddresses" -}}
{{- range $index := until 3 }}{{ if $index }},{{ end }}mintlog-stream-{{ $index }}.mintlog-stream-peers.{{ $.root.Release.Namespace }}.svc:{{ $.port }}{{ end }}
{{- end -}}

{{/* True if no server of the cluster is ready, and one has no node. Such a cluster can never hand over its streams. Its claims
     outlive it. (dict "root" $ "live" $statefulSet) */}}
{{- define "mintlog.streamClusterLacksNodes" -}}
{{- if not (dig "status" "readyReplicas" 0 .live) }}
{{- range $index := until 3 }}
{{- $pod := lookup "v1" "Pod" $.root.Release.Namespace (printf "mintlog-stream-%d" $index) }}
{{- range dig "status" "conditions" list $pod }}
{{- if and (eq .type "PodScheduled") (eq .status "False") }}yes{{ end }}
{{- end }}
{{- end }}
{{- end }}
{{- end -}}

{{/* Fails if an upgrade would remove servers whose streams have not been moved. */}}
{{- define "mintlog.checkStreamMove" -}}
{{- $single := lookup "apps/v1" "StatefulSet" .Release.Namespace "mintlog" }}
{{- $cluster := lookup "apps/v1" "StatefulSet" .Release.Namespace "mintlog-stream" }}
{{- $isReplicated := not (empty (include "mintlog.isStreamReplicated" .)) }}
{{- $removed := ternary $single $cluster $isReplicated }}
{{- $kept := ternary $cluster $single $isReplicated }}
{{- $needsStream := or (eq .Values.mode "all") (include "mintlog.hasBuiltInStream" .) }}
{{- if and $needsStream $removed (not .Values.stream.moving) }}
{{- $hasTakenOver := and (contains "--move-from" (toJson $kept)) (dig "status" "readyReplicas" 0 $kept) }}
{{- $hasRolledOut := eq (dig "status" "currentRevision" "" $kept) (dig "status" "updateRevision" "" $kept) }}
{{- $isStranded := and (not $isReplicated) (include "mintlog.streamClusterLacksNodes" (dict "root" . "live" $cluster)) }}
{{- if not (or (and $hasTakenOver $hasRolledOut) $isStranded) }}
{{- fail (printf "this would remove the StatefulSet %s before its streams have been moved: set stream.moving=true in mode parts, and wait until the new servers are ready (docs/guides/replicate-the-stream.md)" $removed.metadata.name) }}
{{- end }}
{{- end }}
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

{{/* Not empty if the pod runs as root on a volume that it used without an audit log, as another user. Some volumes ignore
     fsGroup, so root needs a capability for those files, and keeps it. (dict "root" $ "part" "all" "user" 0) */}}
{{- define "mintlog.inheritsVolume" -}}
{{- if and (has .part (list "all" "stream")) (eq (toString .user) "0") }}
{{- $pod := dig "spec" "template" "spec" dict (lookup "apps/v1" "StatefulSet" .root.Release.Namespace "mintlog") }}
{{- $containers := toJson $pod.containers }}
{{- if or (contains "DAC_OVERRIDE" $containers) (and (contains "--no-audit-log" $containers) $pod.securityContext.runAsNonRoot) }}yes{{ end }}
{{- end }}
{{- end -}}

{{/* A volume that mode "all" created may be local to a control-plane node. */}}
{{- define "mintlog.streamTolerations" -}}
{{- append (.Values.tolerations | default list) (dict "key" "node-role.kubernetes.io/control-plane" "operator" "Exists" "effect" "NoSchedule") | toJson }}
{{- end -}}

{{/* The pod's spec. It mounts only the stream's directory, because the volume may also hold the signing key of mode "all".
     (dict "root" $ "clustered" true) */}}
{{- define "mintlog.streamPod" -}}
{{- $root := .root }}
{{- $values := .root.Values }}
{{- $hasPeers := include "mintlog.hasStreamCluster" $root }}
{{- $part := dict "root" $root "part" "stream" "user" (ternary "65532" (include "mintlog.stateUser" $root) .clustered) "kubernetes" false }}
{{- include "mintlog.pod" (merge (dict "part" "streams") $part) }}
{{- if .clustered }}
{{- include "mintlog.place" $root }}
# One server per node. Unlike an anti-affinity, this leaves the value "affinity" to the user.
topologySpreadConstraints:
  - maxSkew: 1
    minDomains: 3
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: DoNotSchedule
    labelSelector: {matchLabels: {{ include "mintlog.selector" $part | fromYaml | toJson }}}
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway
    labelSelector: {matchLabels: {{ include "mintlog.selector" $part | fromYaml | toJson }}}
{{- else }}
{{- include "mintlog.place" (dict "Values" (pick $values "nodeSelector" "affinity")) }}
tolerations: {{ include "mintlog.streamTolerations" $root }}
{{- end }}
terminationGracePeriodSeconds: 60
containers:
  - name: stream
    {{- include "mintlog.container" (merge (dict "podIndex" .clustered) $part) | nindent 4 }}
    args:
      - stream-server
      - --log-level={{ $values.logLevel }}
      - --state=/var/lib/mintlog
      - --tls-cert-file=/etc/mintlog/tls/tls.crt
      - --tls-private-key-file=/etc/mintlog/tls/tls.key
      - --users-file=/etc/mintlog/users/users.json
      {{- include "mintlog.streamSizes" $root | nindent 6 }}
      {{- if not $values.victorialogs.url }}
      - --no-archive
      {{- end }}
      {{- if $hasPeers }}
      {{- include "mintlog.streamPeerArguments" . | nindent 6 }}
      {{- end }}
      {{- include "mintlog.extraArguments" $part | trim | nindent 6 }}
    ports:
      - {name: stream, containerPort: 4222}
      - {name: metrics, containerPort: 9404}
      {{- if .clustered }}
      - {name: routes, containerPort: 6222}
      {{- end }}
    {{- if $hasPeers }}
    # Outlasts an election, during which no server is ready.
    readinessProbe:
      httpGet: {path: /readyz, port: metrics}
      periodSeconds: 2
      timeoutSeconds: 5
      failureThreshold: 10
    {{- end }}
    volumeMounts:
      - {name: state, mountPath: /var/lib/mintlog/stream, subPath: stream}
      - {name: stream-tls, mountPath: /etc/mintlog/tls, readOnly: true}
      - {name: users, mountPath: /etc/mintlog/users, readOnly: true}
      {{- if $hasPeers }}
      - {name: peer, mountPath: /etc/mintlog/peer, readOnly: true}
      {{- end }}
      {{- include "mintlog.mounts" $part | trim | nindent 6 }}
volumes:
  - name: stream-tls
    secret: {secretName: mintlog-stream-tls, defaultMode: 0440, items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]}
  - name: users
    secret: {secretName: mintlog-stream-users, defaultMode: 0440, items: [{key: users.json, path: users.json}]}
  {{- if $hasPeers }}
  - name: peer
    secret: {secretName: mintlog-stream-peer, defaultMode: 0440, items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}, {key: ca.crt, path: ca.crt}]}
  {{- end }}
  {{- include "mintlog.volumes" $part | trim | nindent 2 }}
{{- end -}}

{{/* (dict "root" $ "clustered" true) */}}
{{- define "mintlog.streamPeerArguments" -}}
- --peer-tls-dir=/etc/mintlog/peer
{{- if .clustered }}
- --routes={{ include "mintlog.streamClusterAddresses" (dict "root" .root "port" 6222) }}
- --route-index=$(POD_INDEX)
{{- end }}
{{- if .root.Values.stream.moving }}
{{- if eq .clustered (empty (include "mintlog.isStreamReplicated" .root)) }}
- --hand-over
{{- else if .clustered }}
- --move-from=mintlog-stream-previous.{{ .root.Release.Namespace }}.svc:4222
{{- else }}
- --move-from={{ include "mintlog.streamClusterAddresses" (dict "root" .root "port" 4222) }}
{{- end }}
{{- end }}
{{- end -}}
