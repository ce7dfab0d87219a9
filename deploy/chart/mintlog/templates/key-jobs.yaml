{{- include "mintlog.values" . }}
{{- /* Jobs that fill empty Secrets with keys in the cluster, so that renders contain no key and are identical. */}}
{{- $part := dict "root" . "part" "certificates" }}
{{- $labels := include "mintlog.labels" $part | fromYaml | toJson }}
{{- $subjects := list (dict "kind" "ServiceAccount" "name" .Values.serviceAccounts.certificates "namespace" .Release.Namespace) | toJson }}
{{- $secrets := list }}
{{- $jobs := dict }}
{{- if include "mintlog.jobGeneratesCertificates" . }}
{{- $secrets = list "mintlog-ca" }}
{{- $arguments := list "certificates" "--authority=mintlog-ca" }}
{{- range include "mintlog.tlsServices" . | fromJsonArray }}
{{- $secrets = append $secrets (printf "%s-tls" .) }}
{{- $arguments = append $arguments (printf "--serving=%s-tls=%s.%s.svc,%s" . . $.Release.Namespace .) }}
{{- end }}
{{- $_ := set $jobs "certificates" (include "mintlog.keyJob" (dict "root" . "arguments" $arguments)) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: mintlog-certificates, labels: {{ $labels }}}
rules:
  - {apiGroups: [apiregistration.k8s.io], resources: [apiservices], resourceNames: [v1alpha1.credentials.cozystack.io], verbs: [get, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: mintlog-certificates, labels: {{ $labels }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: mintlog-certificates}
subjects: {{ $subjects }}
{{- end }}
{{- if include "mintlog.hasBuiltInStream" . }}
{{- $users := list "mint" "ingest" "projector" "archiver" "replay" "doctor" }}
{{- range concat (list "ca" "tls" "users") $users }}
{{- $secrets = append $secrets (printf "mintlog-stream-%s" .) }}
{{- end }}
{{- $arguments := list "stream-keys" (printf "--users=%s" (join "," $users)) }}
{{- if include "mintlog.hasStreamCluster" . }}
{{- $secrets = append $secrets "mintlog-stream-peer" }}
{{- $arguments = append $arguments "--peers" }}
{{- end }}
{{- $_ := set $jobs "stream-keys" (include "mintlog.keyJob" (dict "root" . "arguments" $arguments)) }}
{{- end }}
{{- range $secrets }}
---
apiVersion: v1
kind: Secret
metadata: {name: {{ . }}, namespace: {{ $.Release.Namespace }}, labels: {{ $labels }}}
type: Opaque
{{- end }}
{{- range $name, $spec := $jobs }}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: mintlog-{{ $name }}, namespace: {{ $.Release.Namespace }}, labels: {{ $labels }}}
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      ttlSecondsAfterFinished: 3600
      activeDeadlineSeconds: 3600 # otherwise a pod that never starts blocks all later runs
      {{- $spec | nindent 6 }}
{{- end }}
{{- if include "mintlog.jobProvidesSigningKey" . }}
{{- $secrets = append $secrets "mintlog-archive-key" }}
{{- $job := dict "root" . "arguments" (list "signing-key") }}
{{- if include "mintlog.hasSingleStreamServer" . }}
{{- $job = dict "root" . "arguments" (list "signing-key" "--import=/var/lib/mintlog/archive.key") "readsVolume" true }}
{{- end }}
{{- $_ := set $jobs "signing-key" (include "mintlog.keyJob" $job) }}
{{- end }}
{{- if $jobs }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ .Values.serviceAccounts.certificates }}, namespace: {{ .Release.Namespace }}, labels: {{ $labels }}}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: mintlog-certificates, namespace: {{ .Release.Namespace }}, labels: {{ $labels }}}
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: {{ toJson $secrets }}, verbs: [get, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: mintlog-certificates, namespace: {{ .Release.Namespace }}, labels: {{ $labels }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: mintlog-certificates}
subjects: {{ $subjects }}
{{- end }}
{{- range $name, $spec := $jobs }}
{{- /* Each Helm revision runs stream-keys again, to fill a Secret that was deleted. */}}
{{- $run := ternary (toString $.Release.Revision) "" (eq $name "stream-keys") }}
---
# A Job is immutable, so its name includes a hash of its spec. It has no TTL, because a GitOps tool would recreate it.
apiVersion: batch/v1
kind: Job
metadata: {name: mintlog-{{ $name }}-{{ print $spec $run | sha256sum | trunc 8 }}, namespace: {{ $.Release.Namespace }}, labels: {{ $labels }}}
spec:
  {{- $spec | nindent 2 }}
{{- end }}

{{- define "mintlog.keyJob" -}}
{{- $values := .root.Values }}
{{- $part := dict "root" .root "part" "certificates" "user" 65532 "kubernetes" true }}
{{- if .readsVolume }}{{ $_ := set $part "user" (include "mintlog.stateUser" .root) }}{{ end -}}
backoffLimit: 20
template:
  metadata:
    {{- include "mintlog.podMetadata" $part | nindent 4 }}
  spec:
    {{- include "mintlog.pod" $part | nindent 4 }}
    {{- if .readsVolume }}
    tolerations: {{ include "mintlog.streamTolerations" .root }}
    affinity:
      podAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
          - topologyKey: kubernetes.io/hostname
            labelSelector: {matchLabels: {{ include "mintlog.selector" (dict "root" .root "part" "all") | fromYaml | toJson }}}
    volumes: [{name: state, persistentVolumeClaim: {claimName: state-mintlog-0}}]
    {{- else }}
    {{- include (eq $values.mode "all" | ternary "mintlog.placeAll" "mintlog.place") .root | nindent 4 }}
    {{- end }}
    restartPolicy: OnFailure
    containers:
      - name: {{ first .arguments }}
        image: {{ include "mintlog.image" .root }}
        imagePullPolicy: {{ $values.image.pullPolicy }}
        securityContext:
          {{- include "mintlog.containerSecurity" . | nindent 10 }}
        resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 128Mi}}
        args: {{ append .arguments (printf "--namespace=%s" .root.Release.Namespace) | toJson }}
        {{- if .readsVolume }}
        volumeMounts: [{name: state, mountPath: /var/lib/mintlog, readOnly: true}]
        {{- end }}
{{- end }}
