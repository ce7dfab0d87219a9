accounts:
  - {kind: ValuesMap, path: users}                               # the keys of a map
  - {kind: ValuesList, path: logins, nameField: name}            # the elements of a list
  - {kind: Static, name: default, when: authEnabled}             # one, while a value is true
  - {kind: Static, name: backup, owner: platform}                # the platform's own: left alone
  - kind: Expression                                             # CEL over the values
    expression: "spec.?tenants.orValue([]).map(t, {'name': t.id + '-reader', 'username': t.id})"
  - kind: Webhook                                                # accounts returned by a webhook
    webhook:
      clientConfig:
        service: {namespace: cozy-kinds, name: accounts, port: 443, path: /accounts}
      timeoutSeconds: 5
