# parts: each part in pods of its own, around an external JetStream.
# all: every part in one process, with the stream on a volume. One pod has one identity, which then holds what the mint
# server, the accounts role and the projector hold together; and it reads the audit log of its own node alone, so it is
# for clusters with one control-plane node, or for the webhook.
shape: parts

image:
  repository: ghcr.io/mintlog/mintlog
  tag: ""      # default: the chart's appVersion
  digest: ""   # sha256:…, instead of a tag
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Names of the ServiceAccounts. They are in the audit log, in the admission policies and in each enrolment: settle them
# before the first namespace is enrolled.
serviceAccounts: {mint: mint, accounts: accounts, projector: projector, ingest: ingest, archiver: archiver, streams: streams, all: mintlog, certificates: certificates}

# What RBAC cannot narrow. No part that writes account Secrets runs without these in force; if you take them out, it runs
# and warns.
policies:
  enabled: true
  # Members may do to account Secrets and records what the policies forbid, and kube-apiserver's audit log says that they
  # did (annotation mintlog-account-secrets/break-glass). Set it for a restore from a backup; empty: nobody. A
  # ServiceAccount is in the group system:serviceaccounts:<its namespace>.
  breakGlassGroup: ""
  # kube-controller-manager's garbage collection and namespace deletion, with and without
  # --use-service-account-credentials.
  collectors:
    - system:serviceaccount:kube-system:generic-garbage-collector
    - system:serviceaccount:kube-system:namespace-controller
    - system:kube-controller-manager

# ClusterRoles that Cozystack's tenant roles collect by label: who sees a tenant reads credentials, its admins and its
# ServiceAccount mint and revoke. Without Cozystack bind them yourself.
tenantRoles: {enabled: true}

# Custom resources for clusters that lack them. Where Cozystack is installed leave both out and add the property
# spec.credentials to its ApplicationDefinition (see the notes of the installation).
crds: {applicationDefinitions: false, helmReleases: false}

# The serving certificates of the credentials API and of the audit webhook. A changed one is taken over without a restart.
tls:
  # selfSigned: a job of every day, with an identity of its own, makes them under an authority of mintlog's own, has the
  # APIService trust it, and renews both at two thirds of their life (60 days of 90; six years and a half of ten).
  # certManager: cert-manager issues and renews them, by issuerRef, or by an authority of its own that the chart makes.
  # existingSecret: a Secret of type kubernetes.io/tls that you make, and renew.
  source: selfSigned
  certManager:
    issuerRef: {}        # {name, kind, group}; empty: an authority of its own
    duration: 2160h
    renewBefore: 720h    # at two thirds of the duration
  existingSecret: ""
  caBundle: ""           # PEM, for existingSecret: what kube-apiserver trusts

# In the shape "all" it is embedded, and has its sizes from here. The shape "parts" needs an external NATS with JetStream
# and sync_interval: always; deploy/nats has its account file.
stream:
  url: ""                # tls://nats.nats:4222
  replicas: 3
  maxBytes: 1073741824
  evidenceMaxBytes: 4294967296
  # Secrets with the seed of an nkey under the key nkey, one for each part, so that each can do only its own. Empty: that
  # part gets in without one, where NATS lets it.
  nkeys: {streams: "", mint: "", ingest: "", projector: "", archiver: ""}

victorialogs:
  # http://victoria-logs.monitoring:9428; of a cluster the proxy that has both: events are inserted at /insert/jsonline
  # below it, and read back at /select.
  url: ""

# A ConfigMap whose keys each hold certificates in PEM: of authorities from which NATS, VictoriaLogs and the webhooks of
# definitions may have their certificates, beside the public ones. The pods read it when they start.
authorities: {configMap: ""}

mint:
  replicas: 2
  retention: 720h        # how long the audit log is kept
  readsGaps: false       # watches the stream for parts of the log that are known to be missing
  shutdownDelay: 5s      # up to 29s: the pod has 45
  resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 512Mi}}
accounts:                # one of them works at a time
  replicas: 2
  resources: {requests: {cpu: 20m, memory: 64Mi}, limits: {memory: 512Mi}}
projector:               # they share the work
  replicas: 2
  resources: {requests: {cpu: 20m, memory: 32Mi}, limits: {memory: 256Mi}}
archiver:                # they share the work
  replicas: 2
  resources: {requests: {cpu: 20m, memory: 32Mi}, limits: {memory: 256Mi}}
streams:                 # make the streams on the external NATS, and look after them; the others may not
  replicas: 2
  resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 128Mi}}
all:
  resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {memory: 1Gi}}
  storage: {size: 10Gi, storageClassName: ""}   # 5.5 GiB at the default sizes of the stream

ingest:
  # files: follows the audit log on each control-plane node (in the shape "all": on its own node).
  # webhook: receives what kube-apiservers send.
  source: files
  files:
    # As kube-apiserver's --audit-log-path; the pod mounts its directory, read-only. On Talos:
    # /var/log/audit/kube/kube-apiserver.log.
    auditLog: /var/log/audit/kube/audit.log
    # kube-apiserver writes its log with mode 0600: only the user it runs as can read it, without a capability. That is
    # root on kubeadm's clusters; on Talos it is 65534, and nothing here runs as root.
    runAsUser: 0
    # Where the checkpoint survives the pod, on the node; it must belong to runAsUser. Empty: in the pod, and a new pod
    # reads the log files on the node again (what was published is recognized).
    stateDirectory: /var/lib/mintlog
    nodeSelector: {node-role.kubernetes.io/control-plane: ""}
    tolerations: [{operator: Exists}]
  webhook:
    replicas: 2
    # A Secret whose key ca.crt signs for kube-apiservers' webhooks alone: whoever holds a certificate of it can make up
    # events.
    clientCASecret: ""
    clientNames: []
  resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 512Mi}}

# Who may connect. kube-apiserver is no pod: name the addresses that it calls from, such as your control-plane nodes.
networkPolicies:
  enabled: false
  apiServers: []         # CIDRs
  metricsFrom: []        # NetworkPolicyPeers that may read metrics
  # The stream's pods, where nobody but them and our parts shall connect. Empty podLabels: no such policy.
  stream: {namespace: "", podLabels: {}, port: 4222}

serviceMonitor: {enabled: false, interval: 30s, labels: {}}

# The alert rules of deploy/alerts as a PrometheusRule; docs/alerts.md says what to do when one rings.
alerts: {enabled: false, labels: {}, passwordAgeDays: 365}

nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
logLevel: info
