apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata: {name: postgres}
spec:
  application: {kind: Postgres, plural: postgreses, singular: postgres, openAPISchema: "{}"}
  release: {prefix: postgres-}
  credentials:
    format: {name: scram-sha-256, parameters: {iterations: 8192}}
    accounts:
      - {kind: ValuesMap, path: users}
      - {kind: ValuesList, path: accounts, nameField: name, usernameField: login}
      - {kind: Static, name: postgres, owner: platform}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: passed-over}
---
apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata: {name: clickhouse}
spec:
  application: {kind: ClickHouse, plural: clickhouses, singular: clickhouse, openAPISchema: "{}"}
  release: {prefix: clickhouse-}
  credentials:
    format: {name: sha256}
    accounts:
      - {kind: Expression, expression: "spec.users.map(u, {'name': u})"}
    valuesPath: _users.{username}/password_sha256_hex
---
apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata: {name: wiki}
spec:
  application: {kind: Wiki, plural: wikis, singular: wiki, openAPISchema: "{}"}
  release: {prefix: wiki-}
  credentials:
    format: {name: argon2id, kind: Webhook, webhook: {clientConfig: {service: {namespace: platform, name: hashes}}}}
    accounts:
      - {kind: Webhook, webhook: {clientConfig: {url: "https://names.invalid/accounts"}}}
      - {kind: Static, name: admin}
---
apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata: {name: nats}
spec:
  application: {kind: NATS, plural: natses, singular: nats, openAPISchema: "{}"}
  release: {prefix: nats-}
