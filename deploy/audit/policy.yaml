# The events that mintlog needs. The first matching rule wins, and the last rule discards everything else. If the cluster
# already has an audit policy, merge the two parts into it, without that last rule.
apiVersion: audit.k8s.io/v1
kind: Policy
rules:
  # PART 1 goes before your rules. It also keeps passwords and tokens out of the log.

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
  # Access to Secrets. Never use Request or higher, which would log their contents.
  - level: Metadata
    omitStages: ["RequestReceived"]
    resources:
      - {group: "", resources: ["secrets", "serviceaccounts/token"]}

  # PART 2 goes after your rules at the levels Request and RequestResponse, and before a final None. Any earlier, it would
  # remove the request bodies that tools such as Falco need.

  # Changes to API routing, admission and permissions.
  - level: Metadata
    omitStages: ["RequestReceived"]
    verbs: ["create", "update", "patch", "delete", "deletecollection"]
    resources:
      - {group: apiregistration.k8s.io, resources: ["apiservices"]}
      - {group: admissionregistration.k8s.io}
      - {group: rbac.authorization.k8s.io}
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
  # Changes after which a controller deletes account Secrets. Only these events name the user who caused that.
  - level: Metadata
    omitStages: ["RequestReceived"]
    verbs: ["delete"]
    resources:
      - {group: "", resources: ["namespaces"]}
  - level: Metadata
    omitStages: ["RequestReceived"]
    verbs: ["create", "update", "patch", "delete", "deletecollection"]
    resources:
      - {group: mintlog.github.io, resources: ["accountsets"]}
      - {group: helm.toolkit.fluxcd.io, resources: ["helmreleases"]}
      - {group: apps.cozystack.io}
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
