{{/* Decisions that depend on the live cluster. A condition is true if its output is not empty. */}}

{{/* False under "helm template" and Argo CD, where every lookup is empty. */}}
{{- define "mintlog.hasClusterAccess" -}}
{{- if lookup "v1" "Namespace" "" "kube-system" }}yes{{ end }}
{{- end -}}

{{/* True if an object exists and does not belong to this release. (dict "root" $ "live" (lookup …)) */}}
{{- define "mintlog.isForeign" -}}
{{- with .live }}
{{- $annotations := .metadata.annotations | default dict }}
{{- if or (ne (get $annotations "meta.helm.sh/release-name") $.root.Release.Name) (ne (get $annotations "meta.helm.sh/release-namespace") $.root.Release.Namespace) }}yes{{ end }}
{{- end }}
{{- end -}}

{{/* Annotations that stop Helm, Argo CD and Flux from deleting an object. Once it is no longer rendered, Argo CD would
     report it as OutOfSync forever. */}}
{{- define "mintlog.keep" -}}
helm.sh/resource-policy: keep
argocd.argoproj.io/sync-options: Prune=false,Delete=false
argocd.argoproj.io/compare-options: IgnoreExtraneous
kustomize.toolkit.fluxcd.io/prune: disabled
{{- end -}}

{{/* A manifest of files/ with those annotations. (dict "root" $ "file" "helmreleases") */}}
{{- define "mintlog.keptFile" -}}
{{- $object := .root.Files.Get (printf "files/%s.yaml" .file) | fromYaml }}
{{- merge $object (dict "metadata" (dict "annotations" (include "mintlog.keep" . | fromYaml))) | toYaml }}
{{- end -}}

{{/* True for another project's CRD: controller-gen describes apiVersion, and our schemas do not. */}}
{{- define "mintlog.isGeneratedCRD" -}}
{{- with . }}{{ dig "schema" "openAPIV3Schema" "properties" "apiVersion" "description" "" (first .spec.versions) }}{{ end }}
{{- end -}}

{{/* True if the chart renders a CRD. ownerAPI is an API that only the CRD's real owner serves; Argo CD reports it even
     without cluster access. (dict "root" $ "name" "…" "wanted" "auto" "ownerAPI" "…") */}}
{{- define "mintlog.bringsCRD" -}}
{{- $wanted := toString .wanted }}
{{- $live := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" .name }}
{{- if not $live }}
{{- if include "mintlog.hasClusterAccess" . }}
{{- if has $wanted (list "true" "auto") }}yes{{ end }}
{{- else if and (eq $wanted "true") (not (.root.Capabilities.APIVersions.Has .ownerAPI)) }}yes{{ end }}
{{- else if not (include "mintlog.isForeign" (dict "root" .root "live" $live)) }}
{{- /* A system that replaces our CRD leaves Helm's annotations on it. */}}
{{- if and (ne $wanted "false") (not (include "mintlog.isGeneratedCRD" $live)) }}yes
{{- else if ne (get $live.metadata.annotations "helm.sh/resource-policy") "keep" }}
{{- fail (printf "Helm would delete the CRD %s and all its objects. First run: kubectl annotate crd %s helm.sh/resource-policy=keep" .name .name) }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "mintlog.bringsDefinitionCRD" -}}
{{- include "mintlog.bringsCRD" (dict "root" . "name" "applicationdefinitions.cozystack.io" "wanted" .Values.crds.applicationDefinitions "ownerAPI" "apps.cozystack.io/v1alpha1") }}
{{- end -}}

{{/* True if a Job generates the certificates. Without cluster access each render would generate a new CA. Where the
     CronJob already exists, it owns the Secrets' data, and Helm's server-side apply would conflict with it. */}}
{{- define "mintlog.jobGeneratesCertificates" -}}
{{- if and (eq .Values.tls.source "selfSigned") (or (not (include "mintlog.hasClusterAccess" .)) (lookup "batch/v1" "CronJob" .Release.Namespace "mintlog-certificates")) }}yes{{ end }}
{{- end -}}

{{/* True if the chart provides the Secret mintlog-archive-key. In mode "all" the key is on the volume. */}}
{{- define "mintlog.providesSigningKey" -}}
{{- if and (eq .Values.mode "parts") .Values.victorialogs.url (not .Values.archiver.keySecret) }}yes{{ end }}
{{- end -}}

{{/* True if a Job fills that Secret: without cluster access, or while the volume may have the key of mode "all". */}}
{{- define "mintlog.jobProvidesSigningKey" -}}
{{- $hasKey := dig "data" "key" "" (lookup "v1" "Secret" .Release.Namespace "mintlog-archive-key") }}
{{- $hasVolume := and (include "mintlog.hasSingleStreamServer" .) (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "state-mintlog-0") }}
{{- $mayImport := and $hasVolume (not $hasKey) }}
{{- if and (include "mintlog.providesSigningKey" .) (or $mayImport (not (include "mintlog.hasClusterAccess" .))) }}yes{{ end }}
{{- end -}}

{{/* The size for volumeClaimTemplates, which are immutable: an existing StatefulSet keeps its own, and the claim is expanded
     instead. (dict "root" $ "live" $statefulSet "claim" "state-mintlog-0") */}}
{{- define "mintlog.claimTemplateSize" -}}
{{- $size := .root.Values.all.storage.size }}
{{- if .live }}
{{- $claim := lookup "v1" "PersistentVolumeClaim" .root.Release.Namespace .claim }}
{{- $template := (first .live.spec.volumeClaimTemplates).spec.resources.requests.storage }}
{{- $current := dig "spec" "resources" "requests" "storage" $template $claim }}
{{- if not (has (include "mintlog.bytes" $size) (list (include "mintlog.bytes" $template) (include "mintlog.bytes" $current))) }}
{{- fail (printf `all.storage.size must match the existing volume (%s). To expand it, first run: kubectl patch pvc %s --namespace %s --patch '{"spec":{"resources":{"requests":{"storage":"%s"}}}}'` $current .claim .root.Release.Namespace $size) }}
{{- end }}
{{- $size = $template }}
{{- end }}
{{- $size }}
{{- end -}}

{{/* A quantity in bytes. The API server rewrites 1.5Gi as 1536Mi. */}}
{{- define "mintlog.bytes" -}}
{{- $units := dict "m" 1e-3 "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 }}
{{- mulf (regexFind "[0-9.]+" .) (get $units (regexFind "[A-Za-z]+" .)) | int64 }}
{{- end -}}

{{/* A JSON list of the namespaces that the values enroll although Cozystack mints there. */}}
{{- define "mintlog.namespacesOfCozystack" -}}
{{- $found := list }}
{{- if .Capabilities.APIVersions.Has "cozystack.io/v1alpha1/CredentialTemplate" }}
{{- range concat (.Values.enrolledNamespaces | default list) (keys (.Values.enrolledAccounts | default dict)) | uniq }}
{{- if (lookup "cozystack.io/v1alpha1" "CredentialTemplate" . "").items }}{{ $found = append $found . }}{{ end }}
{{- end }}
{{- end }}
{{- toJson $found }}
{{- end -}}
