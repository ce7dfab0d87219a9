# External Secrets pushes the password from the orders-app Secret to an external secret store.
apiVersion: external-secrets.io/v1alpha1
kind: PushSecret
metadata: {name: orders-app}
spec:
  refreshInterval: 1m
  updatePolicy: Replace
  deletionPolicy: None
  secretStoreRefs: [{kind: SecretStore, name: vault}]
  selector: {secret: {name: orders-app}}
  data:
    - match: {secretKey: password, remoteRef: {remoteKey: orders/app, property: password}}
