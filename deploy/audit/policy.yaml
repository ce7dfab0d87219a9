# The events that mintlog needs. The first matching rule wins, and the last rule discards everything else. If the cluster
# already has an audit policy, put the other rules before its rules instead of replacing it.
apiVersion: audit.k8s.io/v1
kind: Policy
rules:
  # Password requests. RequestReceived is the only trace of a request during which kube-apiserver crashes.
  - level: Metadata
    verbs: ["create"]
    resources:
      - {group: credentials.cozystack.io, resources: ["credentials/mint", "credentials/revoke"]}
      - {group: core.cozystack.io, resources: ["credentials/mint", "credentials/revoke"]}
  - level: Metadata
    omitStages: ["RequestReceived"]
    resources:
      - {group: credentials.cozystack.io}
  # Changes to API routing, admission and permissions.
  - level: Metadata
    omitStages: ["RequestReceived"]
    verbs: ["create", "update", "patch", "delete", "deletecollection"]
    resources:
      - {group: apiregistration.k8s.io, resources: ["apiservices"]}
      - {group: admissionregistration.k8s.io}
      - {group: rbac.authorization.k8s.io}
  # Access to Secrets. Never use Request or higher, which would log their contents.
  - level: Metadata
    omitStages: ["RequestReceived"]
    resources:
      - {group: "", resources: ["secrets", "serviceaccounts/token"]}
  # Changes to mintlog's records, including break-glass writes.
  - level: Metadata
    omitStages: ["RequestReceived"]
    verbs: ["create", "update", "patch", "delete"]
    resources:
      - {group: "", resources: ["configmaps"], resourceNames: ["mintlog-kinds", "mintlog-seals"]}
  # Changes to the KMS scope that a Secret is synced from.
  - level: Metadata
    omitStages: ["RequestReceived"]
    verbs: ["create", "update", "patch", "delete", "deletecollection"]
    resources:
      - {group: secrets.lux.network, resources: ["kmssecrets"]}
  # Indirect access to Secrets, for mintlog exposure.
  - level: Metadata
    omitStages: ["RequestReceived"]
    resources:
      - {group: "", resources: ["pods/exec", "pods/attach", "pods/ephemeralcontainers", "pods/portforward"]}
      - {group: "", resources: ["nodes/proxy", "pods/proxy", "services/proxy"]}
  # Server-side apply creates an object with the verb patch.
  - level: Metadata
    omitStages: ["RequestReceived"]
    verbs: ["create", "update", "patch"]
    resources:
      - {group: "", resources: ["pods", "replicationcontrollers"]}
      - {group: apps, resources: ["daemonsets", "deployments", "replicasets", "statefulsets"]}
      - {group: batch, resources: ["cronjobs", "jobs"]}
      - {group: certificates.k8s.io, resources: ["certificatesigningrequests", "certificatesigningrequests/approval"]}
  - level: None
