# Valkey logins in spec.users of a ValkeyCluster, stored as hashes. The operator takes a value that starts with "#" as a hash.
apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata:
  name: valkeyhashed
spec:
  application:
    kind: ValkeyHashed
    singular: valkeyhashed
    plural: valkeyhasheds
    openAPISchema: |
      {"type": "object", "properties": {"users": {"type": "object", "additionalProperties": {"type": "object"}}}}
  release:
    prefix: valkeyhashed-
  credentials:
    format: {name: valkey.sha256}
    accounts:
      - {kind: ValuesMap, path: users}
      - kind: Expression # the operator's users
        expression: >-
          has(spec.users) && spec.users != null ?
          spec.users.filter(u, u in ["_operator", "_exporter"]).map(u, {"name": u, "owner": "platform"}) : []
