# A PostgreSQL for the tutorial, without an operator or TLS. Its passwords are public, and its data is lost with the pod.
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: v1
kind: Service
metadata: {name: postgres, namespace: shop}
spec:
  selector: {app: postgres}
  ports:
    - {name: postgresql, port: 5432}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: postgres, namespace: shop}
spec:
  selector: {matchLabels: {app: postgres}}
  template:
    metadata: {labels: {app: postgres}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 999, fsGroup: 999}
      containers:
        - name: postgres
          image: docker.io/library/postgres:15
          command: [sh, -ec]
          args:
            - |
              if [ ! -d "$PGDATA" ]; then
                initdb --auth-local=trust --auth-host=scram-sha-256
                echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
                postgres --single postgres <<END
              ALTER ROLE postgres PASSWORD 'tutorial'
              CREATE ROLE app LOGIN PASSWORD 'never-rotated'
              CREATE DATABASE orders OWNER app
              END
              fi
              exec postgres -h '*' -k "$PGHOST"
          env:
            - {name: PGDATA, value: /data/postgres}
            - {name: PGHOST, value: /tmp}
          readinessProbe: {exec: {command: [pg_isready]}, periodSeconds: 2, timeoutSeconds: 5}
          volumeMounts:
            - {name: data, mountPath: /data}
      volumes:
        - {name: data, emptyDir: {}}
