# Users of a MariaDB without an operator. "mintlog applier" sets their passwords.
apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata:
  name: externalmariadb
  annotations:
    mintlog.github.io/max-username-length: "80"
spec:
  application:
    kind: ExternalMariaDB
    singular: externalmariadb
    plural: externalmariadbs
    openAPISchema: |
      {"type": "object", "properties": {"users": {"type": "object", "additionalProperties": {"type": "object"}}}}
  release:
    prefix: externalmariadb-
  credentials:
    format: {name: mysql-native}
    accounts:
      - {kind: ValuesMap, path: users}
      - {kind: Static, name: root, owner: platform}
    status: {name: applier}
