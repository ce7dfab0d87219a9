apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata: {name: broken}
spec:
  application: {kind: Broken, plural: brokens, singular: broken, openAPISchema: "{}"}
  release: {prefix: broken-}
  credentials:
    format: {name: bcrypt, parameters: {cost: 31}}
    acounts: []
    accounts:
      - {kind: Expression, expression: "spec.users.mop(u, u)"}
---
apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata: {name: twice}
spec: {application: {kind: Twice}, credentials: {format: {name: sha256}, accounts: [{kind: ValuesMap, path: users}]}}
---
apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata: {name: twice-again}
spec: {application: {kind: Twice}}
---
apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata: {name: nameless}
spec: {}
