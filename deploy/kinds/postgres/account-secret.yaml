apiVersion: v1
kind: Secret
metadata:
  annotations:
    credentials.cozystack.io/history: '{"entries":[{"id":"<128 bits>","revision":2,"by":"jane","response":"Success"}]}'
    credentials.cozystack.io/ledger: '{"account":"<128 bits>","entries":[{"id":"<128 bits>","revision":2,"operation":"Mint","at":"<time>","auditID":"<UUID>","caller":"<digest>","sender":"<128 bits>","stored":"<digest>","format":"scram-sha-256","after":{"uid":"<UUID>","resourceVersion":"<version>"}},{"id":"<128 bits>","revision":1,"operation":"Create","at":"<time>"}]}'
    credentials.cozystack.io/origin: Minted
  labels:
    apps.cozystack.io/application.group: apps.cozystack.io
    apps.cozystack.io/application.kind: Postgres
    apps.cozystack.io/application.name: shop
    cnpg.io/reload: "true"
    credentials.cozystack.io/account: "true"
    internal.cozystack.io/managed-by-cozystack: "true"
    internal.cozystack.io/tenantresource: "false"
  name: postgres-shop.report-reader.account
  namespace: tenant-acme
  ownerReferences:
  - apiVersion: helm.toolkit.fluxcd.io/v2
    blockOwnerDeletion: false
    controller: false
    kind: HelmRelease
    name: postgres-shop
    uid: <UUID>
  uid: <UUID>
data: # each in base64
  password: SCRAM-SHA-256$4096:<salt>$<StoredKey>:<ServerKey>
  username: Report.Reader
type: kubernetes.io/basic-auth
