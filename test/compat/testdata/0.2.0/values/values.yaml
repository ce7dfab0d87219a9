# all: one pod does everything. It reads the audit log of its own node: take it for clusters with one control-plane node, or
# with the webhook. Its one ServiceAccount has the rights of every part.
# parts: each part has pods and a ServiceAccount of its own. Needs NATS (stream.url) and VictoriaLogs (victorialogs.url).
mode: all

image:
  repository: ghcr.io/mintlog/mintlog
  tag: ""      # default: the chart's appVersion
  digest: ""   # sha256:…, instead of a tag
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Names of the ServiceAccounts. They are in the audit log, in the admission policies and in each enrolment: settle them
# before the first namespace is enrolled.
serviceAccounts: {mint: mint, accounts: accounts, projector: projector, ingest: ingest, archiver: archiver, streams: streams, all: mintlog, kms: kms}

# What RBAC cannot narrow. No part that writes account Secrets runs without these in force; if you take them out, it runs
# and warns.
policies:
  enabled: true
  # Members may do to account Secrets and records what the policies forbid, and kube-apiserver's audit log says that they
  # did (annotation mintlog-account-secrets/break-glass). Set it for a restore from a backup; empty: nobody. A
  # ServiceAccount is in the group system:serviceaccounts:<its namespace>.
  breakGlassGroup: ""
  # Groups whose members may run "mintlog migrate": create account Secrets with a password that was taken over, delete them
  # while nobody has changed it, and no more. Empty it again when the migration is done.
  migrators: []
  # kube-controller-manager's garbage collection and namespace deletion, with and without
  # --use-service-account-credentials.
  collectors:
    - system:serviceaccount:kube-system:generic-garbage-collector
    - system:serviceaccount:kube-system:namespace-controller
    - system:kube-controller-manager

# ClusterRoles that Cozystack's tenant roles collect by label: who sees a tenant reads credentials, its admins and its
# ServiceAccount mint and revoke. Without Cozystack bind them yourself.
tenantRoles: {enabled: true}

# What the mint server may list and watch in enrolled namespaces to see whether an engine has applied a password: the
# objects that definitions name in status. It does so only while somebody reads credentials there.
engines:
  - {group: postgresql.cnpg.io, resource: clusters}
  - {group: clickhouse.altinity.com, resource: clickhouseinstallations}
  - {group: k8s.mariadb.com, resource: users}

# The custom resources that mintlog reads. auto: the chart brings those that the cluster lacks when it is installed, and
# never takes one away. Who renders without asking the cluster, as Argo CD does, says true or false. The
# ApplicationDefinition that Cozystack brings needs the property spec.credentials (see the notes of the installation).
crds: {applicationDefinitions: auto, helmReleases: auto, kmsSecrets: true}   # the last with kms.enabled

# The serving certificates of the credentials API and of the audit webhook. A changed one is taken over without a restart.
tls:
  # selfSigned: the chart makes them under an authority of its own, which lives for twenty years; they live for ten, and
  # each upgrade makes new ones. It asks the cluster for the authority: who renders without, as Argo CD does, gets another
  # each time, and takes one of the two below.
  # certManager: cert-manager issues and renews them, by issuerRef, or by an authority of its own that the chart makes.
  # existingSecret: a Secret of type kubernetes.io/tls that you make, and renew.
  source: selfSigned
  certManager:
    issuerRef: {}        # {name, kind, group}; empty: an authority of its own
    duration: 2160h
    renewBefore: 720h    # at two thirds of the duration
  existingSecret: ""
  caBundle: ""           # PEM, for existingSecret: what kube-apiserver trusts

# Events wait here until they are in histories and in VictoriaLogs. In the mode "all" it is on the pod's volume. The mode
# "parts" needs an external NATS with JetStream and sync_interval: always; deploy/nats has its account file.
stream:
  url: ""                # tls://nats.nats:4222
  replicas: 3
  maxBytes: 1073741824
  evidenceMaxBytes: 4294967296   # for the events that prove the names in histories
  # Secrets with the seed of an nkey under the key nkey, one for each part, so that each can do only its own. Empty: that
  # part gets in without one, where NATS lets it.
  nkeys: {streams: "", mint: "", ingest: "", projector: "", archiver: ""}

victorialogs:
  # http://victoria-logs.monitoring:9428; of a VictoriaLogs cluster the proxy that serves /insert and /select. Optional in the
  # mode "all": without it "mintlog who" has nobody to ask, and each account shows its last ten changes.
  url: ""
  # What this cluster is called there: the field cluster of each row. Where several clusters write one VictoriaLogs, give
  # each a name of its own, and the same to its audit pipeline.
  cluster: root-cluster

# A ConfigMap whose keys each hold certificates in PEM: of authorities from which NATS, VictoriaLogs and the webhooks of
# definitions may have their certificates, beside the public ones. The pods read it when they start.
authorities: {configMap: ""}

mint:
  replicas: 2
  retention: 720h        # how long the audit log is kept
  readsGaps: false       # watches the stream for parts of the log that are known to be missing
  # eventual: a password changes at once, and who asked for it is known a moment later.
  # strict: a password changes only when the audit log has said who asks, and never for "kubectl --as". It needs the log's
  # files (ingest.source). strict-except-impersonated: for "kubectl --as" too (docs/operators.md).
  attribution: eventual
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
  # A Secret whose key "key" signs what goes into VictoriaLogs: a private ed25519 key in PEM. Empty: the chart makes
  # one and keeps it. It asks the cluster for that: who renders without, as Argo CD does, names a Secret here.
  keySecret: ""
  resources: {requests: {cpu: 20m, memory: 32Mi}, limits: {memory: 256Mi}}
streams:                 # make the streams on the external NATS, and look after them; the others may not
  replicas: 2
  resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 128Mi}}
all:
  resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {memory: 1Gi}}
  storage: {size: 10Gi, storageClassName: ""}   # 6 GiB at the default sizes of the stream

ingest:
  # files: follows the audit log on each control-plane node (in the mode "all": on its own node).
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

# Keeps Secrets equal to scopes of a KMS, which KMSSecrets name (docs/kms.md). In the mode "all" too it has a pod of its own.
kms:
  enabled: false
  host: ""               # HOST:PORT of the KMS of those KMSSecrets that name none
  allowedHosts: []       # those that a KMSSecret may name beside it
  scope: /{namespace}    # a namespace's own path in the KMS: a KMSSecret reads there and below
  resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 256Mi}}

# The page for tenants in the browser, on a dashboard's host and behind its login (docs/page.md). It has no rights of its own:
# the dashboard adds the caller's token to what the page asks of /apis.
page:
  enabled: false
  namespace: ""          # the dashboard's, where all of the page then lies; empty: mintlog's own
  host: ""               # the dashboard's, without a path
  path: /credentials     # where the page is on that host
  ingress: {enabled: false, className: "", tlsSecret: "", annotations: {}}
  httpRoute: {parentRefs: []}   # of the Gateway API: the dashboard's Gateway, as {name: dashboard}
  replicas: 2
  resources: {requests: {cpu: 5m, memory: 16Mi}, limits: {memory: 64Mi}}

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
