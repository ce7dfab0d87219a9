{{- include "mintlog.values" . }}
{{- if or (eq .Values.mode "all") (include "mintlog.hasSingleStreamServer" .) }}
{{- $files := eq .Values.ingest.source "files" }}
{{- $webhook := eq .Values.ingest.source "webhook" }}
{{- $cloudWatch := eq .Values.ingest.source "cloudwatch" }}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace "mintlog" }}
{{- /* The selector is immutable, so the pod has the component label "all" also when it runs only the stream. */}}
{{- $part := dict "root" . "part" "all" "user" (include "mintlog.stateUser" .) "kubernetes" true }}
{{- /* The policy is immutable. Keeping an existing one lets Helm roll back to any earlier revision. */}}
{{- $policy := .Values.all.podManagementPolicy }}
{{- if and (not $policy) (include "mintlog.hasClusterAccess" .) }}
{{- $policy = dig "spec" "podManagementPolicy" "Parallel" $live }}
{{- end }}
{{- $recreate := list }}
{{- if and $live (eq $policy "OrderedReady") }}
{{- $recreate = append $recreate "pre-rollback" }}
{{- end }}
{{- if and $live (or (ne $policy $live.spec.podManagementPolicy) (and (eq $policy "OrderedReady") (not $live.status.readyReplicas))) }}
{{- $recreate = append $recreate "pre-upgrade" }}
{{- end }}
{{- with $recreate }}
# An OrderedReady StatefulSet never replaces a pod that is not ready, and its policy cannot be changed. This empty hook has
# the same name, so Helm deletes the StatefulSet, and then creates it again from the manifest. The volume claim is retained.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mintlog
  namespace: {{ $.Release.Namespace }}
  annotations:
    helm.sh/hook: {{ join "," . }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
spec:
  replicas: 0
  selector: {matchLabels: {app.kubernetes.io/name: mintlog-recreate}}
  template:
    metadata: {labels: {app.kubernetes.io/name: mintlog-recreate}}
    spec:
      {{- include "mintlog.pod" $part | nindent 6 }}
      containers:
        - name: mintlog
          {{- include "mintlog.container" $part | nindent 10 }}
---
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mintlog
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "mintlog.labels" $part | nindent 4 }}
spec:
  # The stream is embedded in this pod.
  replicas: 1
  {{- with $policy }}
  podManagementPolicy: {{ . }}
  {{- end }}
  serviceName: mintlog-mint
  selector:
    matchLabels:
      {{- include "mintlog.selector" $part | nindent 6 }}
  template:
    metadata:
      {{- include "mintlog.podMetadata" $part | nindent 6 }}
    spec:
      {{- if eq .Values.mode "parts" }}
      {{- include "mintlog.streamPod" (dict "root" . "clustered" false) | nindent 6 }}
      {{- else }}
      {{- include "mintlog.pod" $part | nindent 6 }}
      {{- include "mintlog.placeAll" . | nindent 6 }}
      terminationGracePeriodSeconds: 60
      containers:
        - name: mintlog
          {{- include "mintlog.container" $part | nindent 10 }}
          args:
            - all
            - --log-level={{ .Values.logLevel }}
            {{- include "mintlog.houseArguments" . | nindent 12 }}
            {{- include "mintlog.apiArguments" . | nindent 12 }}
            - --projector-service-account={{ include "mintlog.serviceAccount" (dict "root" . "part" "projector") }}
            - --own-user={{ include "mintlog.ownUsers" . }}
            {{- with include "mintlog.cozystackArguments" . }}
            {{ . }}
            {{- end }}
            {{- include "mintlog.archiveArguments" . | nindent 12 }}
            - --state=/var/lib/mintlog
            {{- include "mintlog.streamSizes" . | nindent 12 }}
            {{- if $files }}
            {{- include "mintlog.auditArguments" . | nindent 12 }}
            {{- else if $webhook }}
            {{- include "mintlog.webhookArguments" (dict "root" . "prefix" "webhook-") | nindent 12 }}
            {{- else if $cloudWatch }}
            {{- include "mintlog.cloudWatchArguments" (dict "root" . "prefix" "cloudwatch-") | nindent 12 }}
            {{- else }}
            - --no-audit-log
            {{- end }}
            {{- include "mintlog.extraArguments" $part | trim | nindent 12 }}
          ports:
            - {name: api, containerPort: {{ int .Values.mint.port }}}
            - {name: metrics, containerPort: 9404}
            {{- if $webhook }}
            - {name: audit, containerPort: 9443}
            {{- end }}
          readinessProbe:
            {{- include "mintlog.mintReadiness" . | nindent 12 }}
          volumeMounts:
            - {name: state, mountPath: /var/lib/mintlog}
            {{- if $files }}
            {{- include "mintlog.auditMount" . | nindent 12 }}
            {{- else if $webhook }}
            {{- include "mintlog.webhookMounts" . | nindent 12 }}
            {{- else if $cloudWatch }}
            {{- include "mintlog.cloudWatchMount" . | nindent 12 }}
            {{- end }}
            {{- include "mintlog.mounts" $part | nindent 12 }}
      volumes:
        {{- if $files }}
        {{- include "mintlog.auditVolume" . | nindent 8 }}
        {{- else if $webhook }}
        {{- include "mintlog.webhookVolumes" . | nindent 8 }}
        {{- else if $cloudWatch }}
        {{- include "mintlog.cloudWatchVolume" . | nindent 8 }}
        {{- end }}
        {{- include "mintlog.volumes" $part | nindent 8 }}
      {{- end }}
  volumeClaimTemplates:
    - metadata: {name: state}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.all.storage.storageClassName }}
        storageClassName: {{ . }}
        {{- end }}
        resources: {requests: {storage: {{ include "mintlog.claimTemplateSize" (dict "root" . "live" $live "claim" "state-mintlog-0") }}}}
{{- end }}
