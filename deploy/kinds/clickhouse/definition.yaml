apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata:
  name: clickhouse
spec:
  application:
    kind: ClickHouse
    singular: clickhouse
    plural: clickhouses
    openAPISchema: |
      {"type": "object", "properties": {"users": {"type": "object", "maxProperties": 100, "additionalProperties": {"type": "object",
        "properties": {"readonly": {"type": "boolean"}}}}}}
  release:
    prefix: clickhouse-
    chartRef: {kind: ExternalArtifact, name: clickhouse, namespace: cozy-system}
  credentials:
    format: {name: sha256}
    accounts:
      - {kind: ValuesMap, path: users}
      - {kind: Static, name: backup, owner: platform}
    valuesPath: _passwordHashes.{username}
    status: # never Applied, because the operator finishes before the kubelets have updated its pods
      kind: Expression
      object: {group: clickhouse.altinity.com, version: v1, resource: clickhouseinstallations, name: "{release}"}
      keep: [spec.configuration.users, spec.taskID, status.status, status.taskIDsCompleted]
      expression: >-
        !isStored(it.?spec.?configuration.?users[?username + "/password_sha256_hex"].orValue("")) ? "Pending" :
        has(it.spec.taskID) && !(it.spec.taskID in it.?status.?taskIDsCompleted.orValue([])) ? "Pending" :
        it.?status.?status.orValue("") == "Aborted" ? "Failed" : "Unknown"
