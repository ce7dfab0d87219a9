# A new CloudNativePG database with two interchangeable logins. Requires the chart value definitions.postgres=true.
apiVersion: mintlog.github.io/v1alpha1
kind: AccountSet
metadata:
  name: orders
  annotations:
    # Lets mintlog report an overdue rotation. Keep it in sync with the CronJob.
    mintlog.github.io/rotations: '[{"credentials": ["orders.blue", "orders.green"], "secret": "orders-db", "every": "30d"}]'
spec:
  kind: Postgres
  users: {blue: {}, green: {}}
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: orders}
spec:
  instances: 1
  storage: {size: 1Gi}
  bootstrap:
    initdb:
      database: orders
      # CloudNativePG manages the password of this role, so it must not be one of the two logins.
      owner: bootstrap
      # Both logins act as orders_owner, so each can use the tables that the other creates.
      postInitApplicationSQL:
        - CREATE ROLE orders_owner NOLOGIN
        - GRANT CONNECT ON DATABASE orders TO orders_owner # CloudNativePG 1.31 revokes it from PUBLIC
        - GRANT ALL ON SCHEMA public TO orders_owner
        - CREATE ROLE blue LOGIN IN ROLE orders_owner
        - CREATE ROLE green LOGIN IN ROLE orders_owner
        - ALTER ROLE blue SET role = orders_owner
        - ALTER ROLE green SET role = orders_owner
  managed:
    roles:
      - {name: blue, login: true, inRoles: [orders_owner], passwordSecret: {name: orders.blue.account}}
      - {name: green, login: true, inRoles: [orders_owner], passwordSecret: {name: orders.green.account}}
