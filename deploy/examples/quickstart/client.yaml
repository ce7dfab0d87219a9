# The tutorial's application. About once a second, it logs in and stores its username in the table "visits".
apiVersion: v1
kind: Secret
metadata: {name: orders-app, namespace: shop}
stringData:
  DATABASE_URL: postgresql://app:never-rotated@postgres.shop.svc/orders
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: orders, namespace: shop}
spec:
  selector: {matchLabels: {app: orders}}
  minReadySeconds: 3
  template:
    metadata: {labels: {app: orders}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 999}
      terminationGracePeriodSeconds: 1
      containers:
        - name: orders
          image: docker.io/library/postgres:15
          command: [sh, -c]
          args:
            - |
              until psql "$DATABASE_URL" -c 'CREATE TABLE IF NOT EXISTS visits (login text, at timestamptz)'; do
                sleep 1
              done
              while true; do
                psql "$DATABASE_URL" -c 'INSERT INTO visits SELECT session_user, now() FROM pg_sleep(1)' || sleep 1
              done
          envFrom: [{secretRef: {name: orders-app}}]
          readinessProbe: {exec: {command: [sh, -c, 'psql "$DATABASE_URL" -c "TABLE visits LIMIT 1"']}, periodSeconds: 2, timeoutSeconds: 5}
