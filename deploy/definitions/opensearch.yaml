# OpenSearch logins as OpensearchUser objects. OpenSearch hashes the value, so a hash would become the password.
apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata:
  name: opensearch
  annotations:
    mintlog.github.io/password-policy: four-classes
spec:
  application:
    kind: OpenSearch
    singular: opensearch
    plural: opensearches
    openAPISchema: |
      {"type": "object", "properties": {"users": {"type": "object", "additionalProperties": {"type": "object"}}}}
  release:
    prefix: opensearch-
  credentials:
    format: {name: plaintext}
    accounts:
      - {kind: ValuesMap, path: users}
      - kind: Expression # the users of the operator and of Dashboards
        expression: >-
          has(spec.users) && spec.users != null ?
          spec.users.filter(u, u in ["admin", "kibanaserver"]).map(u, {"name": u, "owner": "platform"}) : []
