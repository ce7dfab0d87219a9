# `parts` runs each component separately, for production. `all` runs them in one pod with one ServiceAccount, for trials.
# If empty, the mode is `parts` when `stream.url` is set and `all` otherwise.
mode: ""
# Deprecated: use `mode`.
shape: ""

# Existing namespaces in which mintlog manages credentials, as an alternative to `mintlog enroll`. mintlog can read every
# Secret in them.
enrolledNamespaces: []
# Existing namespaces with the accounts that mintlog may access by name, as an alternative to `mintlog enroll --accounts`.
# mintlog can read no other Secret in them. Example: `{shop: [orders.blue, orders.green]}`.
enrolledAccounts: {}

# ApplicationDefinitions to install for AccountSets. Disabling one does not delete it. Helm skips one that already exists.
# All must be false on Cozystack.
definitions:
  # Kind `Postgres`: inline roles of a CloudNativePG Cluster.
  postgres: false
  # Kind `PostgresRole`: CloudNativePG DatabaseRoles.
  postgresRole: false
  # Kind `MariaDB`: mariadb-operator Users.
  mariadb: false
  # Kind `ExternalPostgres`: roles of a PostgreSQL without an operator, set by mintlog's applier.
  externalPostgres: false
  # Kind `ExternalMySQL`: users of a MySQL without an operator, set by mintlog's applier.
  externalMySQL: false
  # Kind `ExternalMariaDB`: users of a MariaDB without an operator, set by mintlog's applier.
  externalMariaDB: false
  # Kind `Htpasswd`: bcrypt hashes.
  htpasswd: false
  # Kind `Plaintext`: stores the password itself in the account Secret.
  plaintext: false
  # Kind `MySQL`: users of Percona's operators, in plaintext.
  mysql: false
  # Kind `MongoDB`: users of a MongoDBCommunity, in plaintext.
  mongodb: false
  # Kind `NATS`: bcrypt hashes for the server's configuration.
  nats: false
  # Kind `OpenSearch`: OpensearchUsers, in plaintext.
  opensearch: false
  # Kind `RabbitMQ`: Users of the messaging topology operator, in plaintext.
  rabbitmq: false
  # Kind `Valkey`: users of a ValkeyCluster, in plaintext.
  valkey: false
  # Kind `ValkeyHashed`: users of a ValkeyCluster, as SHA-256 hashes.
  valkeyHashed: false

# The container image.
image:
  # Image repository. No image is published; `make release` builds one with this name.
  repository: ghcr.io/mintlog/mintlog
  # Image tag. Defaults to the chart's appVersion.
  tag: ""
  # Image digest (`sha256:…`). Takes precedence over the tag.
  digest: ""
  # Image pull policy.
  pullPolicy: IfNotPresent
# Image pull Secrets, as a list of `{name: NAME}`.
imagePullSecrets: []

# ServiceAccount names, which must be distinct. They appear in the audit log, the admission policies and each enrollment,
# so choose them before you enroll a namespace.
serviceAccounts:
  # ServiceAccount of the mint server.
  mint: mint
  # ServiceAccount of the accounts controller.
  accounts: accounts
  # ServiceAccount of the projector.
  projector: projector
  # ServiceAccount of ingest.
  ingest: ingest
  # ServiceAccount of the archiver.
  archiver: archiver
  # ServiceAccount of the stream manager and the built-in stream.
  streams: streams
  # ServiceAccount that replaces the six above in mode `all`.
  all: mintlog
  # ServiceAccount of the KMSSecret controller.
  kms: kms
  # ServiceAccount of the Jobs that generate keys and certificates.
  certificates: certificates

# ValidatingAdmissionPolicies that enforce what RBAC cannot express.
policies:
  # Install the policies; components do not start until they are enforced. If false, components run and log a warning.
  enabled: true
  # Group that may bypass the policies, for example to restore a backup. Each use gets the audit annotation
  # `mintlog-account-secrets/break-glass`. A ServiceAccount is in the group `system:serviceaccounts:NAMESPACE`.
  breakGlassGroup: ""
  # Groups that may run `mintlog migrate`: create account Secrets for existing passwords, and delete them while unchanged.
  # Clear this after the migration.
  migrators: []
  # Users that perform garbage collection and namespace deletion, with and without `--use-service-account-credentials`.
  collectors:
    - system:serviceaccount:kube-system:generic-garbage-collector
    - system:serviceaccount:kube-system:namespace-controller
    - system:kube-controller-manager

# ClusterRoles for tenants.
tenantRoles:
  # Install the roles that read, mint and revoke credentials. Cozystack aggregates them into its tenant roles; on other
  # clusters, bind `mintlog-credentials-view` and `mintlog-credentials-admin`.
  enabled: true

# Cozystack's own credentials API, from Cozystack 1.8.
cozystack:
  # Pair Cozystack's Secret writes with their requests. `auto` does so if the cluster serves `core.cozystack.io`. If you render
  # without cluster access, set `true` on Cozystack. Otherwise those writes are archived as direct writes.
  audit: auto
  # Usernames with which Cozystack writes account Secrets. No tenant may be able to authenticate as one of them.
  users:
    # Its API server, which stores the passwords that users mint.
    api: system:serviceaccount:cozy-system:cozystack-api
    # Its controller, which seeds accounts.
    controller: system:serviceaccount:cozy-system:cozystack-controller
    # Its migration, which converts existing passwords.
    migration: system:serviceaccount:cozy-system:cozystack-migration-hook

# Resources that the mint server and the accounts controller may list and watch in enrolled namespaces, to report whether
# an engine has applied a password or a revoke.
engines:
  - {group: postgresql.cnpg.io, resource: clusters}
  - {group: postgresql.cnpg.io, resource: databaseroles}
  - {group: clickhouse.altinity.com, resource: clickhouseinstallations}
  - {group: k8s.mariadb.com, resource: users}

# CustomResourceDefinitions. The chart never deletes one.
crds:
  # The ApplicationDefinition CRD, which mintlog requires. `auto` installs it if the cluster has none. If you render
  # without cluster access, as Argo CD does, set `true` unless Cozystack provides it.
  applicationDefinitions: auto
  # A stub of Flux's HelmRelease CRD, to declare HelmReleases without Flux. It blocks a later Flux installation.
  # `auto`, `true` and `false` work as above. Empty means `auto`, except that no new stub is installed if one of
  # `definitions` is enabled. Set `false` if you plan to install Flux.
  helmReleases: ""
  # Install the KMSSecret CRD when `kms.enabled` is set.
  kmsSecrets: true

# Serving certificates of the credentials API and the audit webhook. Pods reload them without a restart.
tls:
  # `selfSigned` (Helm generates them, or a Job if you render without cluster access), `certManager` or `existingSecret`.
  source: selfSigned
  # Settings for the source `certManager`.
  certManager:
    # The issuer, as `{name, kind, group}`. If empty, the chart creates a CA issuer.
    issuerRef: {}
    # Lifetime of a certificate.
    duration: 2160h
    # How long before expiry a certificate is renewed.
    renewBefore: 720h
  # For the source `existingSecret`: a `kubernetes.io/tls` Secret that you create and renew.
  existingSecret: ""
  # For the source `existingSecret`: the PEM CA bundle that kube-apiserver trusts.
  caBundle: ""

# The JetStream stream that holds audit events until they are projected and archived.
stream:
  # URL of an external NATS, such as `tls://nats.nats:4222`, instead of the built-in stream. Requires `victorialogs.url`.
  url: ""
  # Servers of the built-in stream in mode `parts`: 1, or 3 for a cluster that survives the loss of a node. Three need
  # three nodes, and a volume of `all.storage` each.
  servers: 1
  # Set while you change `servers` on an existing installation. The previous servers keep running and hand over their data.
  moving: false
  # During a move to `url`, keep the projector and the archiver on the built-in stream.
  drain: false
  # Additional arguments for `mintlog stream-server`.
  extraArgs: []
  # Resources of the built-in stream in mode `parts`.
  resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 1Gi}}
  # JetStream domain, if JetStream is reached through a leaf node.
  domain: ""
  # Stream replicas on an external NATS, which needs as many servers.
  replicas: 3
  # Maximum size of the event stream, in bytes.
  maxBytes: 1073741824
  # Maximum size of the stored events that prove attributions, in bytes.
  evidenceMaxBytes: 4294967296
  # Secrets with an nkey seed under the key `nkey`, one per component.
  nkeys:
    streams: ""
    mint: ""
    ingest: ""
    projector: ""
    archiver: ""
  # For NATS in operator mode, instead of `nkeys`: Secrets with a credentials file under the key `creds`.
  credentials:
    streams: ""
    mint: ""
    ingest: ""
    projector: ""
    archiver: ""

# The archive.
victorialogs:
  # Base URL, such as `http://victoria-logs.monitoring:9428`. Without it, only the last ten changes of each account are kept.
  url: ""
  # Base URL for inserts, such as `http://vlinsert.monitoring:9481`, if `url` serves only queries.
  insertUrl: ""
  # Value of the `cluster` field in each row. Clusters that share a VictoriaLogs need distinct names; use the same name in
  # the cluster's own audit pipeline.
  cluster: root-cluster
  # Tenant, as `ACCOUNT` or `ACCOUNT:PROJECT`. Defaults to `0:0`.
  tenant: ""
  # Secret with a bearer token under the key `token`.
  bearerTokenSecret: ""
  # Secret with the keys `username` and `password`, instead of a bearer token.
  basicAuthSecret: ""

# Private CAs.
authorities:
  # ConfigMap of PEM certificates to trust, in addition to the public CAs, for NATS, VictoriaLogs and definition webhooks.
  # Pods read it at startup.
  configMap: ""

# The mint server. `replicas`, `readsGaps`, `shutdownDelay`, `extraArgs` and `resources` apply to mode `parts` only.
mint:
  # Number of mint server pods.
  replicas: 2
  # Port on which kube-apiserver reaches the pod.
  port: 6443
  # How long the audit log is retained.
  retention: 720h
  # Watch the stream for known gaps in the audit log, and report them on credentials.
  readsGaps: false
  # `eventual` changes a password immediately. `strict` first waits for the request's audit event and rejects
  # `kubectl --as`; `strict-except-impersonated` allows it. The strict modes require `ingest.source: files`.
  attribution: eventual
  # How long a change may wait for its audit event before it is reported as Unattributed. Defaults to `2m`, or to `30m`
  # with `ingest.source: cloudwatch`.
  attributionDeadline: ""
  # Show in metrics, and so in the dashboard, who last changed each password. Anyone who can read the metrics sees the names.
  metricsUserNames: false
  # Common names accepted for kube-apiserver's front proxy certificate, for clusters without `--requestheader-allowed-names`.
  frontProxyNames: []
  # How long a terminating pod keeps accepting requests, up to `29s`.
  shutdownDelay: 5s
  # Additional arguments for `mintlog mint`.
  extraArgs: []
  # Resources of the mint server.
  resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 512Mi}}

# The accounts controller. Only `limits` applies to mode `all`.
accounts:
  # Number of pods. One is the leader.
  replicas: 2
  # Limits on the number of account Secrets.
  limits:
    # Maximum accounts per application.
    perApplication: 200
    # Maximum accounts per namespace.
    perNamespace: 2000
  # Additional arguments for `mintlog accounts`.
  extraArgs: []
  # Resources of the accounts controller.
  resources: {requests: {cpu: 20m, memory: 64Mi}, limits: {memory: 512Mi}}

# The projector, in mode `parts`.
projector:
  # Number of pods. They share the work.
  replicas: 2
  # Additional arguments for `mintlog project`.
  extraArgs: []
  # Resources of the projector.
  resources: {requests: {cpu: 20m, memory: 32Mi}, limits: {memory: 256Mi}}

# The archiver. Only `keySecret` applies to mode `all`.
archiver:
  # Number of pods. They share the work.
  replicas: 2
  # Secret with a PEM Ed25519 private key under the key `key`, which signs the archive. If empty, a key is generated once.
  keySecret: ""
  # Additional arguments for `mintlog archive`.
  extraArgs: []
  # Resources of the archiver.
  resources: {requests: {cpu: 50m, memory: 32Mi}, limits: {memory: 256Mi}}

# The stream manager, which maintains the streams on an external NATS.
streams:
  # Number of pods.
  replicas: 2
  # Additional arguments for `mintlog streams`.
  extraArgs: []
  # Resources of the stream manager.
  resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 128Mi}}

# The StatefulSet, which in mode `parts` runs only the built-in stream.
all:
  # `Parallel` lets a rollback replace a pod that never became ready. If empty, Helm uses `Parallel` for a new installation
  # and keeps the policy of an existing one. If you render without cluster access, set it explicitly.
  podManagementPolicy: ""
  # User ID of the pod, unless it reads the audit log. `auto` keeps the user of an existing installation, which owns the
  # files on the volume, and is 65532 otherwise.
  runAsUser: auto
  # Additional arguments for `mintlog all`.
  extraArgs: []
  # Resources of `mintlog all`.
  resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {memory: 1Gi}}
  # The volume with the stream and, in mode `all`, the checkpoint and the signing key.
  storage:
    # Volume size. The default stream sizes need 6.1 GiB. To increase it, expand the claims first.
    size: 10Gi
    # Storage class. Defaults to the cluster's default, and cannot be changed later.
    storageClassName: ""

# How mintlog receives the audit log.
ingest:
  # `files` follows the log on each control-plane node (in mode `all`, on the pod's node only). `webhook` receives events
  # from kube-apiserver. `none` runs no ingest, because the Fluent Bit plugin publishes to `stream.url`.
  # `cloudwatch` reads the log of an EKS cluster. `disabled` needs no audit log, and changes get no user names.
  source: files
  # Settings for the source `cloudwatch`.
  cloudwatch:
    # Name of the EKS cluster in which mintlog runs.
    cluster: ""
  # Settings for the source `files`.
  files:
    # kube-apiserver's `--audit-log-path`, or a pattern. The pod mounts the directory above the first wildcard read-only.
    auditLog: /var/log/audit/kube/audit.log
    # Envelope around each event in the file.
    format: plain
    # User ID that owns the log, which has mode 0600: 0 with kubeadm, 65534 on Talos.
    runAsUser: 0
    # SELinux options of the pods that read the log, such as `{type: spc_t}` on nodes that enforce SELinux.
    seLinuxOptions: {}
    # In mode `parts`, a directory on the node for the checkpoint, owned by `runAsUser`. If empty, each new pod rereads the
    # node's log files; duplicates are ignored.
    stateDirectory: /var/lib/mintlog
    # Node selector of the pods that read the log. Helm adds your labels to the default, which matches any value.
    nodeSelector: {node-role.kubernetes.io/control-plane: ""}
    # Set to false if your control-plane nodes lack that default label. Only your own `nodeSelector` then applies.
    requireControlPlaneLabel: true
    # Tolerations of the pods that read the log.
    tolerations: [{operator: Exists}]
  # Settings for the source `webhook`.
  webhook:
    # Number of pods in mode `parts`.
    replicas: 2
    # Secret with the CA of the webhook's clients under the key `ca.crt`. Use a dedicated CA: any client can forge events.
    clientCASecret: ""
    # Accepted common names of client certificates. If empty, any name is accepted.
    clientNames: []
    # Fixed cluster IP for the `mintlog-ingest` Service, so that its address survives a reinstallation.
    clusterIP: ""
    # Envelope around each event in a request.
    format: plain
  # Additional arguments for `mintlog ingest` in mode `parts`.
  extraArgs: []
  # Resources of ingest in mode `parts`.
  resources: {requests: {cpu: 100m, memory: 64Mi}, limits: {memory: 512Mi}}

# The KMSSecret controller, which has its own pod in both modes.
kms:
  # Run the controller.
  enabled: false
  # `HOST:PORT` of the KMS for KMSSecrets that name none.
  host: ""
  # Other hosts that a KMSSecret may name.
  allowedHosts: []
  # Each namespace's own KMS path. A KMSSecret may read this path and those below it.
  scope: /{namespace}
  # Additional KMS paths by namespace, or `*` for all, such as `{tenant-acme: [/tasks]}`. Each includes the paths below it,
  # except `/`, which is only the root.
  allowedPaths: {}
  # Refuse to sync a KMSSecret whose `credentialsRef` holds no TLS certificates.
  requireTLS: false
  # Additional arguments for `mintlog kms`.
  extraArgs: []
  # Resources of the controller.
  resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 256Mi}}

# The web UI, served on a dashboard's host behind its login. It has no permissions: the dashboard adds the caller's token.
page:
  # Run the web UI.
  enabled: false
  # Namespace for the web UI's objects, usually the dashboard's. Defaults to the release namespace.
  namespace: ""
  # The dashboard's host name.
  host: ""
  # Path of the web UI on that host.
  path: /credentials
  # Routing through an Ingress.
  ingress:
    # Create an Ingress.
    enabled: false
    # Ingress class.
    className: ""
    # TLS Secret of the Ingress.
    tlsSecret: ""
    # Annotations of the Ingress.
    annotations: {}
  # Routing through the Gateway API.
  httpRoute:
    # Gateways to attach an HTTPRoute to, such as `[{name: dashboard}]`.
    parentRefs: []
  # Number of pods.
  replicas: 2
  # Additional arguments for `mintlog page`.
  extraArgs: []
  # Resources of the web UI.
  resources: {requests: {cpu: 5m, memory: 16Mi}, limits: {memory: 64Mi}}

# Restrictions on incoming connections.
networkPolicies:
  # Create NetworkPolicies. Requires `apiServers`, `fromEntities` or `apiFrom`.
  enabled: false
  # CIDRs that kube-apiserver connects from, usually the control-plane nodes.
  apiServers: []
  # Cilium entities that kube-apiserver connects as, such as `[kube-apiserver, remote-node]`. Creates
  # CiliumNetworkPolicies, because Cilium does not match nodes by CIDR by default.
  fromEntities: []
  # NetworkPolicyPeers that may call the API, such as the konnectivity agents through which AKS and GKE connect.
  apiFrom: []
  # NetworkPolicyPeers that may post to the audit webhook, such as a log shipper.
  auditFrom: []
  # NetworkPolicyPeers that may scrape metrics.
  metricsFrom: []
  # A policy that admits only mintlog and NATS itself to the NATS pods.
  stream:
    # Namespace of the NATS pods.
    namespace: ""
    # Labels of the NATS pods. If empty, the policy is not created.
    podLabels: {}
    # NATS client port.
    port: 4222

# Scraping with the Prometheus Operator.
serviceMonitor:
  # Create a ServiceMonitor.
  enabled: false
  # Scrape interval.
  interval: 30s
  # Additional labels of the ServiceMonitor.
  labels: {}

# Alerting rules for the Prometheus Operator.
alerts:
  # Create a PrometheusRule.
  enabled: false
  # Additional labels of the PrometheusRule.
  labels: {}
  # Password age, in days, at which MintlogPasswordOld fires.
  passwordAgeDays: 365

# Run the pods that serve the API in the node's network, if the control plane cannot reach pod addresses. Their ports,
# including metrics, are then open on the node, and NetworkPolicies do not apply to them.
hostNetwork: false
# Node selector of all pods except those that read audit log files.
nodeSelector: {}
# Tolerations of all pods except those that read audit log files.
tolerations: []
# Affinity of all pods except the ingest DaemonSet, which must run on every control-plane node.
affinity: {}
# Run pods as user and group 65532. Set to false where the platform assigns IDs, as OpenShift does. Pods that read audit
# log files keep `ingest.files.runAsUser`.
fixedUserIDs: true
# Priority class of all pods.
priorityClassName: ""
# Additional labels of all pods. The chart's own labels take precedence.
podLabels: {}
# Annotations of all pods.
podAnnotations: {}
# Additional arguments for every component. For a flag that only one accepts, use that component's `extraArgs`.
extraArgs: []
# Additional environment variables for every component except the web UI.
extraEnv: []
# Additional volumes for every component except the web UI.
extraVolumes: []
# Mounts for `extraVolumes`.
extraVolumeMounts: []
# Log level.
logLevel: info
# Do not set this. It names the release that these defaults come from, so that `helm upgrade --reuse-values` adds those of newer values.
defaultsVersion: 0.8.0
