# The audit log comes by webhook, and the certificate from a Secret.
mode: parts
tls:
  source: existingSecret
  existingSecret: mintlog-tls
  caBundle: |
    -----BEGIN CERTIFICATE-----
    bWludGxvZw==
    -----END CERTIFICATE-----
stream: {url: "nats://nats.nats:4222", replicas: 1}
victorialogs: {url: "http://victoria-logs.logs:9428"}
ingest:
  source: webhook
  webhook: {clientCASecret: audit-webhook-ca, clientNames: [kube-apiserver-audit]}
