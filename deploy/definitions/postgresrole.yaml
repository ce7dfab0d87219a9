# PostgreSQL roles as CloudNativePG DatabaseRole objects named <AccountSet>-<account>.
apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata:
  name: postgresrole
  annotations:
    mintlog.github.io/max-username-length: "63"
    mintlog.github.io/invalid-usernames: public,none
spec:
  application:
    kind: PostgresRole
    singular: postgresrole
    plural: postgresroles
    openAPISchema: |
      {"type": "object", "properties": {"users": {"type": "object", "additionalProperties": {"type": "object"}}}}
  release:
    prefix: postgresrole-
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
    status: {name: cloudnative-pg-role}
