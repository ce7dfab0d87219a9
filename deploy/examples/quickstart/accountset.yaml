# Two PostgreSQL logins: the credentials orders.app and orders.reports.
apiVersion: mintlog.github.io/v1alpha1
kind: AccountSet
metadata: {name: orders, namespace: tenant-demo}
spec:
  kind: Postgres
  users:
    app: {}
    reports: {}
