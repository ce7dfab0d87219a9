apiVersion: v1
kind: ServiceAccount
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
rules:
  - {apiGroups: [credentials.cozystack.io], resources: [credentials], resourceNames: {{json .Credentials}}, verbs: [get]}
  - {apiGroups: [credentials.cozystack.io], resources: [credentials/mint, credentials/revoke], resourceNames: {{json .Credentials}}, verbs: [create]}
{{- if not .TargetNamespace}}{{template "target rules" .}}{{end}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{json .Name}}}
subjects: [{kind: ServiceAccount, name: {{json .Name}}}]
{{- if .TargetNamespace}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {namespace: {{json .TargetNamespace}}}
rules:
{{- template "target rules" .}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {namespace: {{json .TargetNamespace}}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{json (print .Namespace "." .Name)}}}
subjects: [{kind: ServiceAccount, namespace: {{json .Namespace}}, name: {{json .Name}}}]
{{- end}}
---
apiVersion: batch/v1
kind: CronJob
spec:
  schedule: {{json .Schedule}}
{{- with .TimeZone}}
  timeZone: {{json .}}
{{- end}}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 7200
      podFailurePolicy:
        rules:
          - {action: FailJob, onExitCodes: {containerName: switch, operator: In, values: [2, 3, 4]}}
      template:
        metadata:
          labels: {mintlog.github.io/rotates: {{json .Cluster}}, policy.cozystack.io/allow-to-apiserver: "true"}
        spec:
          serviceAccountName: {{json .Name}}
          restartPolicy: Never
          securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
{{- with .PullSecrets}}
          imagePullSecrets: {{json .}}
{{- end}}
          containers:
            - name: switch
              image: {{json .Image}}
              command: [/kubectl-credentials]
              args: {{json .Arguments}}
              resources:
                requests: {cpu: 10m, memory: 32Mi}
                limits: {memory: 128Mi}
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
{{- with .CASecret}}
              volumeMounts: [{name: ca, mountPath: /ca}]
          volumes:
            - {name: ca, secret: {secretName: {{json .}}, items: [{key: ca.crt, path: ca.crt}]}}
{{- end}}
{{- define "target rules"}}
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{json .Secret}}], verbs: [get, update]}
{{- range $resource, $names := .Workloads}}
  - {apiGroups: [apps], resources: [{{$resource}}], resourceNames: {{json $names}}, verbs: [get, patch]}
{{- end}}
  - {apiGroups: [""], resources: [pods], verbs: [list]}
{{- if .Strict}}
  - {apiGroups: [""], resources: [configmaps], verbs: [get]}
{{- end}}
{{- end}}
