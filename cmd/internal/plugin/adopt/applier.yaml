apiVersion: v1
kind: ServiceAccount
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: {{json .AccountSecrets}}, verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{json .Name}}], verbs: [get]}
  - {apiGroups: [mintlog.github.io], resources: [accountsets], resourceNames: [{{json .AccountSet}}], verbs: [get]}
  - {apiGroups: [mintlog.github.io], resources: [accountsets/status], resourceNames: [{{json .AccountSet}}], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{json .Name}}}
subjects: [{kind: ServiceAccount, name: {{json .Name}}}]
---
apiVersion: apps/v1
kind: Deployment
spec:
  selector:
    matchLabels: {mintlog.github.io/applies: {{json .AccountSet}}, app.kubernetes.io/name: mintlog-applier}
  template:
    metadata:
      labels: {mintlog.github.io/applies: {{json .AccountSet}}, app.kubernetes.io/name: mintlog-applier, policy.cozystack.io/allow-to-apiserver: "true"}
    spec:
      serviceAccountName: {{json .Name}}
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
{{- with .PullSecrets}}
      imagePullSecrets: {{json .}}
{{- end}}
      containers:
        - name: applier
          image: {{json .Image}}
          command: [/mintlog]
          args: {{json .Arguments}}
          livenessProbe: {httpGet: {path: /healthz, port: 9404}, periodSeconds: 30, timeoutSeconds: 10}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 128Mi}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
