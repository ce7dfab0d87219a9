# MySQL logins in spec.users of Percona's operators. They run IDENTIFIED BY, so a hash would become the password.
apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata:
  name: mysql
  annotations:
    mintlog.github.io/password-policy: four-classes
    mintlog.github.io/max-username-length: "32"
spec:
  application:
    kind: MySQL
    singular: mysql
    plural: mysqls
    openAPISchema: |
      {"type": "object", "properties": {"users": {"type": "object", "additionalProperties": {"type": "object"}}}}
  release:
    prefix: mysql-
  credentials:
    format: {name: plaintext}
    accounts:
      - {kind: ValuesMap, path: users}
      - kind: Expression # the system users of MySQL and the operators
        expression: >-
          has(spec.users) && spec.users != null ?
          spec.users.filter(u, u.startsWith("mysql.") || u in ["root", "operator", "monitor", "replication", "xtrabackup", "orchestrator",
          "heartbeat", "clusterset", "configurator", "pmmservertoken", "proxyadmin"]).map(u, {"name": u, "owner": "platform"}) : []
