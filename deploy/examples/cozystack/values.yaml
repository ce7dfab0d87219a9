# Audits Cozystack's own credentials API. No namespace is enrolled, so mintlog can access no tenant's Secret.
mode: parts
image: {repository: registry.example.org/mintlog}
victorialogs: {url: "http://victoria-logs.monitoring:9428"}
cozystack: {audit: true}
crds: {applicationDefinitions: false, helmReleases: false} # Cozystack provides them
tenantRoles: {enabled: false} # tenants keep using Cozystack's API
ingest:
  files: # for Talos
    auditLog: /var/log/audit/kube/kube-apiserver.log
    runAsUser: 65534 # the owner of that file
    stateDirectory: "" # the kubelet would create a directory that only root can write
