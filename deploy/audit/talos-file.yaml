# Talos' default audit policy records everything that mintlog needs, so most clusters need no patch. This patch restores that
# default. It replaces the current policy: to keep a custom one, add the rules of deploy/audit/policy.yaml to it instead.
#   talosctl patch machineconfig --nodes NODES --patch @deploy/audit/talos-file.yaml
cluster:
  apiServer:
    auditPolicy:
      apiVersion: audit.k8s.io/v1
      kind: Policy
      rules:
        - level: Metadata
