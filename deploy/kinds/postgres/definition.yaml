apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata:
  name: postgres
spec:
  application:
    kind: Postgres
    singular: postgres
    plural: postgreses
    openAPISchema: |
      {"type": "object", "properties": {
        "users": {"type": "object", "maxProperties": 100, "additionalProperties": {"type": "object", "properties": {
          "createrole": {"type": "boolean"}, "bypassrls": {"type": "boolean"}, "replication": {"type": "boolean"}}}},
        "databases": {"type": "object", "additionalProperties": {"type": "object", "properties": {
          "roles": {"type": "object", "additionalProperties": {"type": "array", "items": {"type": "string"}}}}}}}}
  release:
    prefix: postgres-
    chartRef: {kind: ExternalArtifact, name: postgres, namespace: cozy-system}
  credentials:
    format: {name: scram-sha-256}
    accounts:
      - {kind: ValuesMap, path: users}
      - {kind: Static, name: postgres, owner: platform}
      - {kind: Static, name: streaming_replica, owner: platform}
      - {kind: Static, name: bootstrap_owner, owner: platform}
    secretLabels: {cnpg.io/reload: "true"}
    status: {name: cloudnative-pg}
