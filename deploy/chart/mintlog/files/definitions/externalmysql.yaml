# Users of a MySQL without an operator. "mintlog applier" sets their passwords.
apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata:
  name: externalmysql
  annotations:
    mintlog.github.io/max-username-length: "32"
spec:
  application:
    kind: ExternalMySQL
    singular: externalmysql
    plural: externalmysqls
    openAPISchema: |
      {"type": "object", "properties": {"users": {"type": "object", "additionalProperties": {"type": "object"}}}}
  release:
    prefix: externalmysql-
  credentials:
    format: {name: mysql.sha2}
    accounts:
      - {kind: ValuesMap, path: users}
      - {kind: Static, name: root, owner: platform}
    status: {name: applier}
