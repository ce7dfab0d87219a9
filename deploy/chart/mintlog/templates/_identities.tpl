{{/* The ServiceAccount of a part. In the mode "all" the parts are one process and one identity. The page is nobody.
     (dict "root" $ "part" "mint") */}}
{{- define "mintlog.serviceAccount" -}}
{{- if eq .part "page" -}}default{{- else if and (eq .root.Values.mode "all") (not (has .part (list "kms" "certificates"))) -}}{{ .root.Values.serviceAccounts.all }}{{- else -}}{{ get .root.Values.serviceAccounts .part }}{{- end -}}
{{- end -}}

{{/* The user that a part is to kube-apiserver, as in its audit log. */}}
{{- define "mintlog.user" -}}
system:serviceaccount:{{ .root.Release.Namespace }}:{{ include "mintlog.serviceAccount" . }}
{{- end -}}
