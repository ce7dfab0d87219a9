# Several control-plane nodes on Talos, an external JetStream, an existing VictoriaLogs, and cert-manager.
mode: parts
image: {digest: "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"}
policies: {breakGlassGroup: "platform:break-glass"}
tls:
  source: certManager
  certManager: {issuerRef: {name: platform, kind: ClusterIssuer, group: cert-manager.io}}
stream:
  url: tls://nats.nats:4222
  nkeys: {streams: nats-streams, mint: nats-mint, ingest: nats-ingest, projector: nats-projector, archiver: nats-archiver}
victorialogs: {url: "https://victoria-logs.monitoring:9428"}
authorities: {configMap: platform-authorities}
mint: {replicas: 3, readsGaps: true}
ingest:
  source: files
  files: {auditLog: /var/log/audit/kube/kube-apiserver.log, runAsUser: 65534, stateDirectory: ""}
networkPolicies:
  enabled: true
  apiServers: [10.0.0.11/32, 10.0.0.12/32, 10.0.0.13/32]
  fromEntities: [kube-apiserver, remote-node] # for Cilium, as on Cozystack; remove it on other networks
  metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
  stream: {namespace: nats, podLabels: {app.kubernetes.io/name: nats}}
page:
  enabled: true
  host: dashboard.example.org
  ingress: {enabled: true, className: tenant-root, tlsSecret: dashboard-web-tls}
serviceMonitor: {enabled: true, labels: {release: monitoring}}
priorityClassName: system-cluster-critical
