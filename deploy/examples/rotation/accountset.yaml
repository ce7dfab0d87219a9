# Two logins for the existing CloudNativePG Cluster "orders". Requires the chart value definitions.postgres=true.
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
