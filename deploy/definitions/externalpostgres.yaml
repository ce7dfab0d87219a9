# Roles of a PostgreSQL without an operator. "mintlog applier" sets their passwords.
apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata:
  name: externalpostgres
  annotations:
    mintlog.github.io/max-username-length: "63"
    mintlog.github.io/invalid-usernames: public,none
spec:
  application:
    kind: ExternalPostgres
    singular: externalpostgres
    plural: externalpostgreses
    openAPISchema: |
      {"type": "object", "properties": {"users": {"type": "object", "additionalProperties": {"type": "object"}}}}
  release:
    prefix: externalpostgres-
  credentials:
    format: {name: scram-sha-256}
    accounts:
      - {kind: ValuesMap, path: users}
      - {kind: Static, name: postgres, owner: platform}
    status: {name: applier}
