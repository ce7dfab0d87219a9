# A new CloudNativePG database with two interchangeable logins. Requires the chart value definitions.postgres=true.
apiVersion: mintlog.github.io/v1alpha1
kind: AccountSet
metadata:
  name: orders
  annotations:
    # Lets mintlog report an overdue rotation. Keep it in sync with the CronJob.
    mintlog.github.io/rotations: '[{"credentials": ["orders.orders-blue", "orders.orders-green"], "secret": "orders-db", "every": "30d"}]'
spec:
  kind: Postgres
  users: {orders_blue: {}, orders_green: {}}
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
        # Migrations need CREATE for schemas and extensions. CloudNativePG 1.31 revokes CONNECT from PUBLIC.
        - GRANT ALL ON DATABASE orders TO orders_owner
        - GRANT ALL ON SCHEMA public TO orders_owner
        - CREATE ROLE orders_blue LOGIN IN ROLE orders_owner
        - CREATE ROLE orders_green LOGIN IN ROLE orders_owner
        - ALTER ROLE orders_blue SET role = orders_owner
        - ALTER ROLE orders_green SET role = orders_owner
  managed:
    roles:
      - {name: orders_blue, login: true, inRoles: [orders_owner], passwordSecret: {name: orders.orders-blue.account}}
      - {name: orders_green, login: true, inRoles: [orders_owner], passwordSecret: {name: orders.orders-green.account}}
