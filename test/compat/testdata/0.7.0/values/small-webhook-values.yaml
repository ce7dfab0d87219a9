# One process that receives the audit log of several kube-apiservers.
mode: all
victorialogs: {url: "http://victoria-logs.logs:9428"}
ingest:
  source: webhook
  webhook: {clientCASecret: audit-webhook-ca}
