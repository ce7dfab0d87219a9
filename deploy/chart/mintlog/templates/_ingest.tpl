{{/* Places a pod that reads the audit log. The control-plane label is empty with kubeadm and "true" with k3s, so an affinity
     replaces that part of the selector. (dict "files" .Values.ingest.files "affinity" .Values.affinity) */}}
{{- define "mintlog.placeAtAuditLog" -}}
{{- $label := "node-role.kubernetes.io/control-plane" }}
{{- $selector := .files.nodeSelector | default dict }}
{{- $affinity := deepCopy (.affinity | default dict) }}
{{- if eq (dig $label "absent" $selector | toString) "" }}
{{- $selector = omit $selector $label }}
{{- if dig "requireControlPlaneLabel" true .files }}
{{- $required := "requiredDuringSchedulingIgnoredDuringExecution" }}
{{- $terms := dig "nodeAffinity" $required "nodeSelectorTerms" (list dict) $affinity }}
{{- range $term := $terms }}
{{- $_ := set $term "matchExpressions" (append ($term.matchExpressions | default list) (dict "key" $label "operator" "Exists")) }}
{{- end }}
{{- $affinity = mergeOverwrite $affinity (dict "nodeAffinity" (dict $required (dict "nodeSelectorTerms" $terms))) }}
{{- end }}
{{- end }}
{{- include "mintlog.place" (dict "Values" (dict "nodeSelector" $selector "tolerations" .files.tolerations "affinity" $affinity)) }}
{{- end -}}

{{/* The directory of the audit log, or the one above the first wildcard of a pattern. */}}
{{- define "mintlog.auditDirectory" -}}
{{ regexFind "^[^*?[]*" .Values.ingest.files.auditLog | dir }}
{{- end -}}

{{/* What follows the audit log's files mounts. */}}
{{- define "mintlog.auditVolume" -}}
- name: audit
  hostPath: {path: {{ include "mintlog.auditDirectory" . }}, type: Directory}
{{- end -}}
{{- define "mintlog.auditMount" -}}
- {name: audit, mountPath: {{ include "mintlog.auditDirectory" . }}, readOnly: true}
{{- end -}}
{{- define "mintlog.auditArguments" -}}
- --audit-log={{ .Values.ingest.files.auditLog }}
{{- if ne .Values.ingest.files.format "plain" }}
- --audit-log-format={{ .Values.ingest.files.format }}
{{- end }}
{{- end -}}

{{/* What receives audit events mounts. */}}
{{- define "mintlog.webhookVolumes" -}}
- name: webhook-tls
  {{- include "mintlog.tlsVolume" (dict "root" . "name" "ingest") | nindent 2 }}
- name: webhook-client-ca
  secret: {secretName: {{ .Values.ingest.webhook.clientCASecret }}, defaultMode: 0440, items: [{key: ca.crt, path: ca.crt}]}
{{- end -}}
{{- define "mintlog.webhookMounts" -}}
- {name: webhook-tls, mountPath: /etc/mintlog/webhook-tls, readOnly: true}
- {name: webhook-client-ca, mountPath: /etc/mintlog/webhook-client-ca, readOnly: true}
{{- end -}}
{{/* (dict "root" $ "prefix" "webhook-") */}}
{{- define "mintlog.webhookArguments" -}}
- --{{ .prefix }}address=:9443
- --{{ .prefix }}tls-cert-file=/etc/mintlog/webhook-tls/tls.crt
- --{{ .prefix }}tls-private-key-file=/etc/mintlog/webhook-tls/tls.key
- --{{ .prefix }}client-ca-file=/etc/mintlog/webhook-client-ca/ca.crt
- --{{ .prefix }}set-aside=/var/lib/mintlog/set-aside
{{- if ne .root.Values.ingest.webhook.format "plain" }}
- --{{ .prefix }}format={{ .root.Values.ingest.webhook.format }}
{{- end }}
{{- range .root.Values.ingest.webhook.clientNames }}
- {{ printf "--%sclient-name=%s" $.prefix . | toJson }}
{{- end }}
{{- end -}}

{{/* Ingest compares the cluster's CA, which every namespace has, with that of the EKS cluster. */}}
{{- define "mintlog.cloudWatchVolume" -}}
- name: cluster-ca
  configMap: {name: kube-root-ca.crt}
{{- end -}}
{{- define "mintlog.cloudWatchMount" -}}
- {name: cluster-ca, mountPath: /etc/mintlog/cluster-ca, readOnly: true}
{{- end -}}
{{/* (dict "root" $ "prefix" "cloudwatch-") */}}
{{- define "mintlog.cloudWatchArguments" -}}
- --{{ .prefix }}cluster={{ .root.Values.ingest.cloudwatch.cluster }}
- --{{ .prefix }}cluster-ca-file=/etc/mintlog/cluster-ca/ca.crt
{{- end -}}
