# PostgreSQL roles in spec.managed.roles of a CloudNativePG Cluster that is named like the AccountSet.
apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata:
  name: postgres
  annotations:
    mintlog.github.io/max-username-length: "63"
    mintlog.github.io/invalid-usernames: public,none
spec:
  application:
    kind: Postgres
    singular: postgres
    plural: postgreses
    openAPISchema: |
      {"type": "object", "properties": {"users": {"type": "object", "additionalProperties": {"type": "object"}}}}
  release:
    prefix: postgres-
  credentials:
    format: {name: scram-sha-256}
    accounts:
      - {kind: ValuesMap, path: users}
      - {kind: Static, name: postgres, owner: platform}
      - {kind: Static, name: streaming_replica, owner: platform}
      - kind: Expression # the prefixes that PostgreSQL and CloudNativePG reserve
        expression: >-
          has(spec.users) && spec.users != null ?
          spec.users.filter(u, u.startsWith("pg_") || u.startsWith("cnpg_")).map(u, {"name": u, "owner": "platform"}) : []
    secretLabels: {cnpg.io/reload: "true"}
    status: {name: cloudnative-pg}
