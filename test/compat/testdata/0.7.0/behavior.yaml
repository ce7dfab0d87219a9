- run: mintlog version
- exit: 1
  run: mintlog no-such-command
- run: mintlog completion bash
- output: json
  run: mintlog who secret/orders-db -n shop --log secrets.log -o json
  stdout: |
    {"time":"2026-12-25T05:26:37.627836Z","firstTime":"2026-12-25T05:26:37.627836Z","count":1,"namespace":"shop","secret":"orders-db","access":"Write","verb":"patch","effect":"Done","who":"ops","actingAs":"jane","automated":false,"token":"X509SHA256=c04fe896cb3f264c7035e898f2c5013b52d46d4d106252cf9bb9795cf41e73e9","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"auditID":"e44941e2-82a2-4b6f-863b-2209d99f106e"}
    {"time":"2026-12-25T05:26:37.62061Z","firstTime":"2026-12-25T05:26:37.62061Z","count":1,"namespace":"shop","secret":"orders-db","access":"Read","verb":"get","effect":"Done","who":"ops","actingAs":"jane","automated":false,"token":"X509SHA256=c04fe896cb3f264c7035e898f2c5013b52d46d4d106252cf9bb9795cf41e73e9","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"auditID":"2733943b-cbb5-4a2c-a00a-d3b9dfe10c12"}
    {"time":"2026-12-25T05:26:37.240836Z","firstTime":"2026-12-25T05:26:37.240836Z","count":1,"namespace":"shop","secret":"orders-db","access":"Read","verb":"get","effect":"Done","who":"ops","automated":false,"token":"X509SHA256=c04fe896cb3f264c7035e898f2c5013b52d46d4d106252cf9bb9795cf41e73e9","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"auditID":"9bef2a7d-fbbc-4f37-b226-bf66e093090e"}
    {"time":"2026-12-25T05:26:34.939499Z","firstTime":"2026-12-25T05:26:34.939499Z","count":1,"namespace":"shop","secret":"orders-db","access":"Read","verb":"watch","effect":"Done","who":"system:node:worker-1","automated":true,"token":"X509SHA256=c12534c7f597d6b6b8164e07ffc94314f7a832666b2cdb16df3d4e5112444fc6","address":"127.0.0.1","userAgent":"kubelet","selector":"metadata.name=orders-db","code":200,"auditID":"8d7f548d-48e1-443a-ba12-cb155ebf5f31"}
    {"time":"2026-12-25T05:26:34.922937Z","firstTime":"2026-12-25T05:26:34.570904Z","count":24,"namespace":"","secret":"orders-db","access":"PossibleRead","verb":"list","effect":"Done","who":"system:serviceaccount:velero:velero","automated":true,"token":"X509SHA256=735c194a5256769da32e3553a3ac380cc895235c781620042e3169477f49f4e3","address":"127.0.0.1","userAgent":"velero","code":200,"auditID":"e2ef2ac6-97e8-4907-b7cf-8d02d7936ed3"}
- output: csv
  run: mintlog who secret/orders-db -n shop --log secrets.log -o csv
  stdout: |
    TIME,FIRST,COUNT,NAMESPACE,SECRET,ACCESS,VERB,EFFECT,WHO,THROUGH,PERSON,ADDRESS,AGENT,TOKEN,CLUSTER,MANY_ADDRESSES
    2026-12-25T05:26:37.627Z,2026-12-25T05:26:37.627Z,1,shop,orders-db,Write,patch,Done,jane,ops,,127.0.0.1,kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1,X509SHA256=c04fe896cb3f264c7035e898f2c5013b52d46d4d106252cf9bb9795cf41e73e9,,false
    2026-12-25T05:26:37.620Z,2026-12-25T05:26:37.620Z,1,shop,orders-db,Read,get,Done,jane,ops,,127.0.0.1,kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1,X509SHA256=c04fe896cb3f264c7035e898f2c5013b52d46d4d106252cf9bb9795cf41e73e9,,false
    2026-12-25T05:26:37.240Z,2026-12-25T05:26:37.240Z,1,shop,orders-db,Read,get,Done,ops,,,127.0.0.1,kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1,X509SHA256=c04fe896cb3f264c7035e898f2c5013b52d46d4d106252cf9bb9795cf41e73e9,,false
    2026-12-25T05:26:34.939Z,2026-12-25T05:26:34.939Z,1,shop,orders-db,Read,watch,Done,system:node:worker-1,,,127.0.0.1,kubelet,X509SHA256=c12534c7f597d6b6b8164e07ffc94314f7a832666b2cdb16df3d4e5112444fc6,,false
    2026-12-25T05:26:34.922Z,2026-12-25T05:26:34.570Z,24,,orders-db,PossibleRead,list,Done,system:serviceaccount:velero:velero,,,127.0.0.1,velero,X509SHA256=735c194a5256769da32e3553a3ac380cc895235c781620042e3169477f49f4e3,,false
- output: json
  run: mintlog who secret/orders-db -n shop --log - --by jane -o json <secrets.log
  stdout: |
    {"time":"2026-12-25T05:26:37.627836Z","firstTime":"2026-12-25T05:26:37.627836Z","count":1,"namespace":"shop","secret":"orders-db","access":"Write","verb":"patch","effect":"Done","who":"ops","actingAs":"jane","automated":false,"token":"X509SHA256=c04fe896cb3f264c7035e898f2c5013b52d46d4d106252cf9bb9795cf41e73e9","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"auditID":"e44941e2-82a2-4b6f-863b-2209d99f106e"}
    {"time":"2026-12-25T05:26:37.62061Z","firstTime":"2026-12-25T05:26:37.62061Z","count":1,"namespace":"shop","secret":"orders-db","access":"Read","verb":"get","effect":"Done","who":"ops","actingAs":"jane","automated":false,"token":"X509SHA256=c04fe896cb3f264c7035e898f2c5013b52d46d4d106252cf9bb9795cf41e73e9","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"auditID":"2733943b-cbb5-4a2c-a00a-d3b9dfe10c12"}
- output: json
  run: mintlog who secret/orders-db -n shop --log secrets.log --denied -o json
  stdout: |
    {"time":"2026-12-25T05:26:37.431508Z","firstTime":"2026-12-25T05:26:37.431508Z","count":1,"namespace":"shop","secret":"orders-db","access":"Read","verb":"get","effect":"Refused","who":"ivan","automated":false,"token":"X509SHA256=de0958ab2cc3aa4964880703a8568ff4b876bed76a570d78b65b297d4feea0d3","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":403,"auditID":"0ebd55e9-4b5d-481f-8425-b978e2167855"}
- output: csv
  run: mintlog who secret/absent -n shop --log secrets.log -o csv
  stdout: |
    TIME,FIRST,COUNT,NAMESPACE,SECRET,ACCESS,VERB,EFFECT,WHO,THROUGH,PERSON,ADDRESS,AGENT,TOKEN,CLUSTER,MANY_ADDRESSES
    2026-12-25T05:26:34.922Z,2026-12-25T05:26:34.570Z,24,,absent,PossibleRead,list,Done,system:serviceaccount:velero:velero,,,127.0.0.1,velero,X509SHA256=735c194a5256769da32e3553a3ac380cc895235c781620042e3169477f49f4e3,,false
- exit: 1
  run: mintlog who secret/orders-db -n shop --log absent.log
- exit: 1
  run: mintlog who secret/orders-db -n shop --log kinds.yaml
- output: json
  run: mintlog who --log secrets.log -o json
- output: csv
  run: mintlog who --log secrets.log -o csv
  stdout: |
    TIME,NAMESPACE,CREDENTIAL,OPERATION,WHO,THROUGH,WITH,ANSWER,EFFECT,KIND,PERSON,SIGNATURE,SOURCE,OPERATION_ID
- output: json
  run: mintlog who --log "$AUDIT_LOG" -o json
  stdout: |
    {"time":"2026-12-29T14:47:02.083911Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Write","effect":"Done","who":"ivan","token":"X509SHA256=49c9c6f096cd2563be8f961f8e729b74c968456bf6ab3ab95ab5fabd3d36abc8","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"0150e3ab-24e5-48c0-ab8c-77c0caaa2de7","eventID":"f1cf7423834628d24b89e544bc70a0f99737f73cf1ad2972f7c25f4eae182f82","kind":"ForeignWrite","signature":"Unchecked","source":"AuditLog","credentialID":"X509SHA256=49c9c6f096cd2563be8f961f8e729b74c968456bf6ab3ab95ab5fabd3d36abc8"}
    {"time":"2026-12-29T14:46:23.898209Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"9dff3424-788a-4c6b-9c46-6490054044ac","accountUID":"b28ae03a-1dae-42ec-ba7b-fc226c7d4ed2","eventID":"23d77e20ef4d82734f6711941603b227bbd6aac21611f95b02570390b84a818f","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
- output: json
  run: mintlog who --log changes.log -o json
  stdout: |
    {"time":"2026-12-25T23:42:52.190529Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Write","effect":"Done","who":"ivan","token":"X509SHA256=91089def821526265e8bd708898b033c057ecf727be8fa60aa54209a448b94de","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"848d1910-1c90-4f23-b725-e28be55e7208","eventID":"932693dfe9977e9230818c6352f5cbc9b2ed34c273728a5874aa2c8ddd032e61","kind":"Metadata","passwordUnchanged":true,"signature":"Unchecked","source":"AuditLog","credentialID":"X509SHA256=91089def821526265e8bd708898b033c057ecf727be8fa60aa54209a448b94de"}
    {"time":"2026-12-25T23:42:15.576624Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=7f9ccd19936a7b81ff03bfff55eb157c84d2593749c00d57c1bfe82401a9ed6b","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"313c6ba7-1957-4ec4-982e-e032aefcad54","accountUID":"b770d999-af2d-4b29-80ac-6e9d303eceb4","eventID":"0e0af9687729d2fc8886d8554e806265a89979b16c69bd2da67c31f4813eb5a2","kind":"Mint","committed":true,"person":"jane@example.com","personSource":"user.extra.sessionName","signature":"Unchecked","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=7f9ccd19936a7b81ff03bfff55eb157c84d2593749c00d57c1bfe82401a9ed6b"}
- output: csv
  run: mintlog who --log changes.log -o csv
  stdout: |
    TIME,NAMESPACE,CREDENTIAL,OPERATION,WHO,THROUGH,WITH,ANSWER,EFFECT,KIND,PERSON,SIGNATURE,SOURCE,OPERATION_ID
    2026-12-25T23:42:52.190Z,tenant-acme,postgres-orders.unread,Write,ivan,,X509SHA256=91089def821526265e8bd708898b033c057ecf727be8fa60aa54209a448b94de,200,Done,Metadata,,Unchecked,AuditLog,
    2026-12-25T23:42:15.576Z,tenant-acme,postgres-orders.unread,Mint,jane,,X509SHA256=7f9ccd19936a7b81ff03bfff55eb157c84d2593749c00d57c1bfe82401a9ed6b,201,Done,Mint,jane@example.com,Unchecked,AuditLog,
- exit: 1
  run: mintlog who --log secrets.log --since nonsense
- output: json
  run: mintlog ingest check secrets.log -o json
  stdout: |
    {"files":[{"file":"secrets.log","format":"plain","problems":[],"counts":{"bytes":26050,"lines":32,"events":32,"mint":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"revoke":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"writes":0,"unreadable":0,"unreadableBytes":0,"noLineBreak":0,"missingDecision":0}}],"total":{"bytes":26050,"lines":32,"events":32,"mint":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"revoke":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"writes":0,"unreadable":0,"unreadableBytes":0,"noLineBreak":0,"missingDecision":0}}
- output: json
  run: mintlog ingest check --all -o json - <"$AUDIT_LOG"
  stdout: |
    {"files":[{"file":"-","format":"plain","problems":[],"counts":{"bytes":102256,"lines":93,"events":93,"mint":{"requestReceived":1,"responseComplete":1,"panic":0,"other":0},"revoke":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"writes":5,"unreadable":0,"unreadableBytes":0,"noLineBreak":0,"missingDecision":0}}],"total":{"bytes":102256,"lines":93,"events":93,"mint":{"requestReceived":1,"responseComplete":1,"panic":0,"other":0},"revoke":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"writes":5,"unreadable":0,"unreadableBytes":0,"noLineBreak":0,"missingDecision":0}}
- exit: 1
  run: (cat secrets.log; echo "I0101 00:00:00.000000 1 log.go:1] not an event") |
    mintlog ingest check -
- output: json
  run: mintlog ingest webhook-kubeconfig --server https://10.0.0.1:9443 --name cp1
    --embed=false --certificate-authority /ca --client-certificate /crt --client-key
    /key
  stdout: |
    apiVersion: v1
    clusters:
    - cluster:
        certificate-authority: /ca
        server: https://10.0.0.1:9443/audit/cp1
      name: mintlog
    contexts:
    - context:
        cluster: mintlog
        user: mintlog
      name: mintlog
    current-context: mintlog
    kind: Config
    users:
    - name: mintlog
      user:
        client-certificate: /crt
        client-key: /key
- output: json
  run: mintlog definitions check kinds.yaml -o json
  stdout: |
    {
      "definitions": [
        {
          "name": "postgres",
          "kind": "Postgres",
          "from": "kinds.yaml",
          "hasBlock": true,
          "format": {
            "name": "scram-sha-256",
            "kind": "BuiltIn",
            "shape": "SCRAM-SHA-256$8192:<salt>$<StoredKey>:<ServerKey>"
          }
        },
        {
          "name": "clickhouse",
          "kind": "ClickHouse",
          "from": "kinds.yaml",
          "hasBlock": true,
          "format": {
            "name": "sha256",
            "kind": "BuiltIn",
            "shape": "<64 lower-case hex digits>"
          }
        },
        {
          "name": "wiki",
          "kind": "Wiki",
          "from": "kinds.yaml",
          "hasBlock": true,
          "format": {
            "name": "argon2id",
            "kind": "Webhook",
            "shape": "<what the webhook answers>"
          }
        },
        {
          "name": "nats",
          "kind": "NATS",
          "from": "kinds.yaml",
          "hasBlock": false
        }
      ],
      "problems": 0
    }
- exit: 1
  output: json
  run: mintlog definitions check kinds.yaml --values values.yaml -o json
  stdout: |
    {
      "definitions": [
        {
          "name": "postgres",
          "kind": "Postgres",
          "from": "kinds.yaml",
          "hasBlock": true,
          "format": {
            "name": "scram-sha-256",
            "kind": "BuiltIn",
            "shape": "SCRAM-SHA-256$8192:<salt>$<StoredKey>:<ServerKey>"
          },
          "applications": [
            {
              "namespace": "tenant-example",
              "release": "postgres-example",
              "accounts": [
                {
                  "name": "Report.Reader",
                  "username": "Report.Reader",
                  "served": true,
                  "credential": "postgres-example.report-reader",
                  "secret": "postgres-example.report-reader.account"
                },
                {
                  "name": "app",
                  "username": "app",
                  "served": true,
                  "credential": "postgres-example.app",
                  "secret": "postgres-example.app.account"
                },
                {
                  "name": "eve",
                  "username": "Eve",
                  "served": true,
                  "credential": "postgres-example.eve",
                  "secret": "postgres-example.eve.account"
                },
                {
                  "name": "Bob.Smith",
                  "username": "Bob.Smith",
                  "served": false,
                  "reason": "the account \"Bob.Smith\": it collides with the account \"bob-smith\" in one Secret name"
                },
                {
                  "name": "a b",
                  "username": "a b",
                  "served": false,
                  "reason": "the account \"a b\": its username must contain only letters, digits, '-', '.' and '_'"
                },
                {
                  "name": "bob-smith",
                  "username": "bob-smith",
                  "served": false,
                  "reason": "the account \"bob-smith\": it collides with the account \"Bob.Smith\" in one Secret name"
                },
                {
                  "name": "postgres",
                  "username": "postgres",
                  "served": false,
                  "platform": true,
                  "reason": "the account \"postgres\": it is reserved by the platform"
                }
              ]
            }
          ]
        },
        {
          "name": "clickhouse",
          "kind": "ClickHouse",
          "from": "kinds.yaml",
          "hasBlock": true,
          "format": {
            "name": "sha256",
            "kind": "BuiltIn",
            "shape": "<64 lower-case hex digits>"
          },
          "applications": [
            {
              "namespace": "tenant-example",
              "release": "clickhouse-example",
              "accounts": [
                {
                  "name": "Report.Reader",
                  "username": "Report.Reader",
                  "served": true,
                  "credential": "clickhouse-example.report-reader",
                  "secret": "clickhouse-example.report-reader.account",
                  "valuesPath": "_users.Report\\.Reader/password_sha256_hex"
                },
                {
                  "name": "app",
                  "username": "app",
                  "served": true,
                  "credential": "clickhouse-example.app",
                  "secret": "clickhouse-example.app.account",
                  "valuesPath": "_users.app/password_sha256_hex"
                },
                {
                  "name": "postgres",
                  "username": "postgres",
                  "served": true,
                  "credential": "clickhouse-example.postgres",
                  "secret": "clickhouse-example.postgres.account",
                  "valuesPath": "_users.postgres/password_sha256_hex"
                },
                {
                  "name": "Bob.Smith",
                  "username": "Bob.Smith",
                  "served": false,
                  "reason": "the account \"Bob.Smith\": it collides with the account \"bob-smith\" in one Secret name"
                },
                {
                  "name": "a b",
                  "username": "a b",
                  "served": false,
                  "reason": "the account \"a b\": its username must contain only letters, digits, '-', '.' and '_'"
                },
                {
                  "name": "bob-smith",
                  "username": "bob-smith",
                  "served": false,
                  "reason": "the account \"bob-smith\": it collides with the account \"Bob.Smith\" in one Secret name"
                }
              ]
            }
          ]
        },
        {
          "name": "wiki",
          "kind": "Wiki",
          "from": "kinds.yaml",
          "hasBlock": true,
          "format": {
            "name": "argon2id",
            "kind": "Webhook",
            "shape": "<what the webhook answers>"
          },
          "applications": [
            {
              "namespace": "tenant-example",
              "release": "wiki-example",
              "note": "the accounts that webhooks add are missing",
              "accounts": [
                {
                  "name": "admin",
                  "username": "admin",
                  "served": true,
                  "credential": "wiki-example.admin",
                  "secret": "wiki-example.admin.account"
                }
              ]
            }
          ]
        },
        {
          "name": "nats",
          "kind": "NATS",
          "from": "kinds.yaml",
          "hasBlock": false
        }
      ],
      "problems": 6
    }
- exit: 1
  run: mintlog definitions check broken.yaml
- output: json
  run: mintlog definitions init MailRelay --users senders --format bcrypt
  stdout: |
    apiVersion: cozystack.io/v1alpha1
    kind: ApplicationDefinition
    metadata:
      name: mailrelay
    spec:
      application:
        kind: MailRelay
        singular: mailrelay
        plural: mailrelays
        openAPISchema: | # what tenants may set
          {"type": "object", "properties": {"senders": {"type": "object", "additionalProperties": {"type": "object"}}}}
      release:
        prefix: mailrelay-
        chartRef: {kind: ExternalArtifact, name: mailrelay, namespace: cozy-system} # your chart
      credentials:
        format: {name: bcrypt} # stored as $2a$10$<53 characters>
        accounts:
          - {kind: ValuesMap, path: senders} # each key is a login, as in {"senders": {"app": {}}}
        # If the engine's operator reads no Secrets, pass the stored password through the chart's values:
        # valuesPath: _passwords.{username}
- run: 'mintlog definitions init MailRelay --users senders --format bcrypt | sed ''s/path:
    senders/path: sendres/'' >typo.yaml; mintlog definitions check typo.yaml'
- exit: 1
  run: mintlog definitions check --strict typo.yaml
- exit: 1
  run: MINTLOG_CA_DIR=absent mintlog version
- exit: 1
  run: MINTLOG_VICTORIALOGS= mintlog who
- run: kubectl-credentials version
- run: kubectl-credentials options
- run: kubectl-credentials completion bash
- exit: 2
  run: kubectl-credentials no-such-command
- exit: 1
  run: kubectl-credentials list --kubeconfig absent
- exit: 1
  run: kubectl-credentials ui --kubeconfig absent --no-browser
- run: mintlog-audit version
- exit: 1
  run: mintlog-audit no-such-command
- run: mintlog-audit completion bash
- output: json
  run: mintlog-audit check secrets.log -o json
  stdout: |
    {"files":[{"file":"secrets.log","format":"plain","problems":[],"counts":{"bytes":26050,"lines":32,"events":32,"mint":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"revoke":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"writes":0,"unreadable":0,"unreadableBytes":0,"noLineBreak":0,"missingDecision":0}}],"total":{"bytes":26050,"lines":32,"events":32,"mint":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"revoke":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"writes":0,"unreadable":0,"unreadableBytes":0,"noLineBreak":0,"missingDecision":0}}
- output: json
  run: mintlog-audit who secret/smtp -n shop --log exposure.log -o json
  stdout: |
    {"time":"2026-12-25T06:15:00Z","firstTime":"2026-12-25T06:15:00Z","count":1,"namespace":"shop","secret":"smtp","access":"Write","verb":"patch","effect":"Done","who":"ops","automated":false,"token":"X509SHA256=a92c36e66a25ee99ff862faa8e87987be6c7cd13c3ee661c400a45b0f1e3b132","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"auditID":"8f29d9e1-7803-4395-968d-85e02a648ad5"}
    {"time":"2026-12-25T06:20:00Z","firstTime":"2026-12-25T06:20:00Z","count":1,"namespace":"shop","secret":"smtp","access":"Read","verb":"get","effect":"Done","who":"ops","automated":false,"token":"X509SHA256=a92c36e66a25ee99ff862faa8e87987be6c7cd13c3ee661c400a45b0f1e3b132","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"auditID":"fa346e85-c3f3-4b9c-bce1-0ae64140fd45"}
    {"time":"2026-12-25T06:10:00Z","firstTime":"2026-12-25T06:10:00Z","count":1,"namespace":"shop","secret":"smtp","access":"Read","verb":"get","effect":"Done","who":"tom","automated":false,"token":"X509SHA256=e1608f75c5d7813f3d4031cb30bfb786507d98137538ff8e128a6ff74e84e643","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"auditID":"8f2c992d-609c-4e68-93c7-6daebdeb8d7a"}
    {"time":"2026-12-25T06:05:00Z","firstTime":"2026-12-25T06:05:00Z","count":1,"namespace":"shop","secret":"smtp","access":"Read","verb":"get","effect":"Done","who":"maria","automated":false,"token":"X509SHA256=94aec9fbed989ece189a7e172c9cf41669050495152bc4c1dbf2a38d7fd85627","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"auditID":"eaec628d-a319-41a3-95e2-35df67ecb77d"}
- output: csv
  run: mintlog-audit who secret/smtp -n shop --log exposure.log -o csv
  stdout: |
    TIME,FIRST,COUNT,NAMESPACE,SECRET,ACCESS,VERB,EFFECT,WHO,THROUGH,PERSON,ADDRESS,AGENT,TOKEN,CLUSTER,MANY_ADDRESSES
    2026-12-25T06:15:00.000Z,2026-12-25T06:15:00.000Z,1,shop,smtp,Write,patch,Done,ops,,,127.0.0.1,kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1,X509SHA256=a92c36e66a25ee99ff862faa8e87987be6c7cd13c3ee661c400a45b0f1e3b132,,false
    2026-12-25T06:20:00.000Z,2026-12-25T06:20:00.000Z,1,shop,smtp,Read,get,Done,ops,,,127.0.0.1,kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1,X509SHA256=a92c36e66a25ee99ff862faa8e87987be6c7cd13c3ee661c400a45b0f1e3b132,,false
    2026-12-25T06:10:00.000Z,2026-12-25T06:10:00.000Z,1,shop,smtp,Read,get,Done,tom,,,127.0.0.1,kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1,X509SHA256=e1608f75c5d7813f3d4031cb30bfb786507d98137538ff8e128a6ff74e84e643,,false
    2026-12-25T06:05:00.000Z,2026-12-25T06:05:00.000Z,1,shop,smtp,Read,get,Done,maria,,,127.0.0.1,kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1,X509SHA256=94aec9fbed989ece189a7e172c9cf41669050495152bc4c1dbf2a38d7fd85627,,false
- exit: 1
  run: mintlog-audit who secret/smtp -n shop --log exposure.log --since 2026-12-01
    --strict
- output: json
  run: mintlog-audit who --log changes.log -o json
  stdout: |
    {"time":"2026-12-25T23:42:52.190529Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Write","effect":"Done","who":"ivan","token":"X509SHA256=91089def821526265e8bd708898b033c057ecf727be8fa60aa54209a448b94de","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"848d1910-1c90-4f23-b725-e28be55e7208","eventID":"932693dfe9977e9230818c6352f5cbc9b2ed34c273728a5874aa2c8ddd032e61","kind":"Metadata","passwordUnchanged":true,"signature":"Unchecked","source":"AuditLog","credentialID":"X509SHA256=91089def821526265e8bd708898b033c057ecf727be8fa60aa54209a448b94de"}
    {"time":"2026-12-25T23:42:15.576624Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=7f9ccd19936a7b81ff03bfff55eb157c84d2593749c00d57c1bfe82401a9ed6b","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"313c6ba7-1957-4ec4-982e-e032aefcad54","accountUID":"b770d999-af2d-4b29-80ac-6e9d303eceb4","eventID":"0e0af9687729d2fc8886d8554e806265a89979b16c69bd2da67c31f4813eb5a2","kind":"Mint","committed":true,"person":"jane@example.com","personSource":"user.extra.sessionName","signature":"Unchecked","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=7f9ccd19936a7b81ff03bfff55eb157c84d2593749c00d57c1bfe82401a9ed6b"}
- output: json
  run: mintlog-audit who --log changes.log --cozystack-users api=olga -o json
  stdout: |
    {"time":"2026-12-25T23:42:52.190529Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Write","effect":"Done","who":"ivan","token":"X509SHA256=91089def821526265e8bd708898b033c057ecf727be8fa60aa54209a448b94de","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"848d1910-1c90-4f23-b725-e28be55e7208","eventID":"932693dfe9977e9230818c6352f5cbc9b2ed34c273728a5874aa2c8ddd032e61","kind":"Metadata","passwordUnchanged":true,"signature":"Unchecked","source":"AuditLog","credentialID":"X509SHA256=91089def821526265e8bd708898b033c057ecf727be8fa60aa54209a448b94de"}
    {"time":"2026-12-25T23:42:15.576624Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=7f9ccd19936a7b81ff03bfff55eb157c84d2593749c00d57c1bfe82401a9ed6b","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"313c6ba7-1957-4ec4-982e-e032aefcad54","accountUID":"b770d999-af2d-4b29-80ac-6e9d303eceb4","eventID":"0e0af9687729d2fc8886d8554e806265a89979b16c69bd2da67c31f4813eb5a2","kind":"Mint","committed":true,"person":"jane@example.com","personSource":"user.extra.sessionName","signature":"Unchecked","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=7f9ccd19936a7b81ff03bfff55eb157c84d2593749c00d57c1bfe82401a9ed6b"}
- exit: 1
  run: mintlog-audit who --log changes.log --cozystack-users olga
- exit: 1
  run: mintlog-audit who
- key: name
  output: json
  run: mintlog-audit exposure maria --log exposure.log -o json
  stdout: |
    {
      "user": "maria",
      "rows": [
        {
          "action": "Rotate",
          "kind": "Secret",
          "namespace": "shop",
          "name": "stripe-key",
          "access": "read",
          "time": "2026-12-25T06:00:00Z",
          "state": "NotWritten",
          "firstTime": "2026-12-25T06:00:00Z",
          "lastTime": "2026-12-25T06:00:00Z",
          "addresses": [
            "127.0.0.1"
          ],
          "userAgents": [
            "kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1"
          ],
          "tokens": [
            "X509SHA256=94aec9fbed989ece189a7e172c9cf41669050495152bc4c1dbf2a38d7fd85627"
          ]
        },
        {
          "action": "Check",
          "kind": "Secret",
          "namespace": "shop",
          "name": "smtp",
          "access": "read",
          "time": "2026-12-25T06:05:00Z",
          "state": "Written",
          "changedAt": "2026-12-25T06:15:00Z",
          "changedBy": "ops",
          "firstTime": "2026-12-25T06:05:00Z",
          "lastTime": "2026-12-25T06:05:00Z",
          "addresses": [
            "127.0.0.1"
          ],
          "userAgents": [
            "kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1"
          ],
          "tokens": [
            "X509SHA256=94aec9fbed989ece189a7e172c9cf41669050495152bc4c1dbf2a38d7fd85627"
          ]
        }
      ],
      "replaced": 0,
      "complete": true,
      "coverage": {
        "missing": []
      },
      "notes": [
        "Covered 2026-12-25 06:00 to 2026-12-25 06:20: 1 file, 5 lines, 0 unreadable.",
        "The Credential view was not read. For passwords that were minted outside this period, run mintlog exposure.",
        "Found no exec, attach or pod creation, which the audit policy may omit."
      ],
      "doubts": [
        {
          "cause": "NotChecked",
          "from": "2026-12-25T06:20:00Z",
          "detail": "the log ended more than an hour ago",
          "remedy": "Add the later files, or set --until to when the access was removed."
        }
      ]
    }
  varies:
  - notes
- key: name
  output: json
  run: mintlog-audit exposure --token 94aec9fb --log exposure.log -n shop -o json
  stdout: |
    {
      "token": "94aec9fb",
      "rows": [
        {
          "action": "Rotate",
          "kind": "Secret",
          "namespace": "shop",
          "name": "stripe-key",
          "access": "read",
          "time": "2026-12-25T06:00:00Z",
          "state": "NotWritten",
          "firstTime": "2026-12-25T06:00:00Z",
          "lastTime": "2026-12-25T06:00:00Z",
          "addresses": [
            "127.0.0.1"
          ],
          "userAgents": [
            "kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1"
          ],
          "tokens": [
            "X509SHA256=94aec9fbed989ece189a7e172c9cf41669050495152bc4c1dbf2a38d7fd85627"
          ]
        },
        {
          "action": "Check",
          "kind": "Secret",
          "namespace": "shop",
          "name": "smtp",
          "access": "read",
          "time": "2026-12-25T06:05:00Z",
          "state": "Written",
          "changedAt": "2026-12-25T06:15:00Z",
          "changedBy": "ops",
          "firstTime": "2026-12-25T06:05:00Z",
          "lastTime": "2026-12-25T06:05:00Z",
          "addresses": [
            "127.0.0.1"
          ],
          "userAgents": [
            "kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1"
          ],
          "tokens": [
            "X509SHA256=94aec9fbed989ece189a7e172c9cf41669050495152bc4c1dbf2a38d7fd85627"
          ]
        }
      ],
      "replaced": 0,
      "complete": true,
      "coverage": {
        "missing": []
      },
      "notes": [
        "Covered 2026-12-25 06:00 to 2026-12-25 06:20: 1 file, 5 lines, 0 unreadable.",
        "The Credential view was not read. For passwords that were minted outside this period, run mintlog exposure.",
        "Found no exec, attach or pod creation, which the audit policy may omit."
      ],
      "doubts": [
        {
          "cause": "NotChecked",
          "from": "2026-12-25T06:20:00Z",
          "detail": "the log ended more than an hour ago",
          "remedy": "Add the later files, or set --until to when the access was removed."
        }
      ]
    }
  varies:
  - notes
- key: name
  output: json
  run: mintlog-audit exposure maria --log exposure.log --since 2026-12-01 -o json
  stdout: |
    {
      "user": "maria",
      "rows": [
        {
          "action": "Rotate",
          "kind": "Secret",
          "namespace": "shop",
          "name": "stripe-key",
          "access": "read",
          "time": "2026-12-25T06:00:00Z",
          "state": "NotWritten",
          "firstTime": "2026-12-25T06:00:00Z",
          "lastTime": "2026-12-25T06:00:00Z",
          "addresses": [
            "127.0.0.1"
          ],
          "userAgents": [
            "kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1"
          ],
          "tokens": [
            "X509SHA256=94aec9fbed989ece189a7e172c9cf41669050495152bc4c1dbf2a38d7fd85627"
          ]
        },
        {
          "action": "Check",
          "kind": "Secret",
          "namespace": "shop",
          "name": "smtp",
          "access": "read",
          "time": "2026-12-25T06:05:00Z",
          "state": "Written",
          "changedAt": "2026-12-25T06:15:00Z",
          "changedBy": "ops",
          "firstTime": "2026-12-25T06:05:00Z",
          "lastTime": "2026-12-25T06:05:00Z",
          "addresses": [
            "127.0.0.1"
          ],
          "userAgents": [
            "kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1"
          ],
          "tokens": [
            "X509SHA256=94aec9fbed989ece189a7e172c9cf41669050495152bc4c1dbf2a38d7fd85627"
          ]
        }
      ],
      "replaced": 0,
      "complete": false,
      "coverage": {
        "from": "2026-12-01T00:00:00Z",
        "missing": [
          {
            "cause": "MissingFile",
            "from": "2026-12-01T00:00:00Z",
            "until": "2026-12-25T06:00:00.004Z",
            "detail": "no file has events before 2026-12-25T06:00:00Z",
            "remedy": "Add the files of that period."
          },
          {
            "cause": "MissingFile",
            "from": "2026-12-25T06:20:00.004Z",
            "detail": "no file has events after 2026-12-25T06:20:00Z",
            "remedy": "Add the files of that period."
          }
        ]
      },
      "notes": [
        "Covered 2026-12-25 06:00 to 2026-12-25 06:20: 1 file, 5 lines, 0 unreadable.",
        "The Credential view was not read. For passwords that were minted outside this period, run mintlog exposure.",
        "Found no exec, attach or pod creation, which the audit policy may omit."
      ]
    }
  varies:
  - notes
  - detail
  - remedy
- output: csv
  run: mintlog-audit exposure maria --log exposure.log -o csv | grep -E '^(ACTION|Rotate),'
  stdout: |
    ACTION,KIND,NAMESPACE,NAME,ACCESS,TIME,STATE,CHANGED_AT,CHANGED_BY,ID,DETAIL,REASON,RELEASE,SECRETS,FIRST_TIME,LAST_TIME,ADDRESSES,USER_AGENTS,TOKENS,ISSUED_TOKENS,EXEC_COMMANDS,SAFE_COMMAND,CHANGED_FOR
    Rotate,Secret,shop,stripe-key,read,2026-12-25T06:00:00.000Z,NotWritten,,,,,,,,2026-12-25T06:00:00.000Z,2026-12-25T06:00:00.000Z,127.0.0.1,kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1,X509SHA256=94aec9fbed989ece189a7e172c9cf41669050495152bc4c1dbf2a38d7fd85627,,,,
- exit: 1
  run: mintlog-audit exposure maria --log exposure.log --exit-code
- run: mintlog-audit exposure tom --log exposure.log --exit-code
- exit: 1
  run: mintlog-audit exposure tom --log exposure.log --since 2026-12-01 --exit-code
- key: name
  output: json
  run: mintlog-audit exposure maria --log routes.log -o json
  stdout: |
    {
      "user": "maria",
      "rows": [
        {
          "action": "Rotate",
          "kind": "Secret",
          "namespace": "shop",
          "name": "stripe-key",
          "access": "read",
          "time": "2026-12-25T07:28:00Z",
          "state": "NotWritten",
          "firstTime": "2026-12-25T07:05:00Z",
          "lastTime": "2026-12-25T07:28:00Z",
          "addresses": [
            "10.0.1.0",
            "10.0.1.1",
            "10.0.1.10",
            "10.0.1.11",
            "10.0.1.12",
            "10.0.1.13",
            "10.0.1.14",
            "10.0.1.15",
            "10.0.1.16",
            "10.0.1.17",
            "10.0.1.18",
            "10.0.1.19",
            "10.0.1.2",
            "10.0.1.20",
            "10.0.1.21",
            "10.0.1.22",
            "10.0.1.23",
            "10.0.1.3",
            "10.0.1.4",
            "10.0.1.5"
          ],
          "userAgents": [
            "kubectl/v1.34.3"
          ],
          "truncated": true
        },
        {
          "action": "Rotate",
          "kind": "Secret",
          "namespace": "shop",
          "name": "sh.helm.release.v1.web.v1",
          "access": "read",
          "time": "2026-12-25T07:02:00Z",
          "state": "NotWritten",
          "reason": "holds its values and rendered Secrets",
          "release": "web",
          "firstTime": "2026-12-25T07:02:00Z",
          "lastTime": "2026-12-25T07:02:00Z",
          "addresses": [
            "10.0.0.1"
          ],
          "userAgents": [
            "kubectl/v1.34.3"
          ]
        },
        {
          "action": "Check",
          "kind": "Pod",
          "namespace": "shop",
          "name": "web",
          "access": "exec",
          "time": "2026-12-25T07:03:00Z",
          "reason": "reaches the pod's Secrets",
          "firstTime": "2026-12-25T07:03:00Z",
          "lastTime": "2026-12-25T07:03:00Z",
          "addresses": [
            "10.0.0.1"
          ],
          "userAgents": [
            "kubectl/v1.34.3"
          ],
          "execCommands": [
            "env"
          ]
        },
        {
          "action": "Check",
          "kind": "Secret",
          "namespace": "shop",
          "name": "",
          "access": "listed",
          "time": "2026-12-25T07:01:00Z",
          "reason": "may include Secrets that the log does not name",
          "secrets": [
            "shop/sh.helm.release.v1.web.v1",
            "shop/smtp",
            "shop/stripe-key"
          ],
          "firstTime": "2026-12-25T07:01:00Z",
          "lastTime": "2026-12-25T07:01:00Z",
          "addresses": [
            "10.0.0.1"
          ],
          "userAgents": [
            "kubectl/v1.34.3"
          ]
        },
        {
          "action": "Check",
          "kind": "ServiceAccount",
          "namespace": "shop",
          "name": "web",
          "access": "token",
          "time": "2026-12-25T07:04:00Z",
          "reason": "the token works until it expires",
          "firstTime": "2026-12-25T07:04:00Z",
          "lastTime": "2026-12-25T07:04:00Z",
          "addresses": [
            "10.0.0.1"
          ],
          "userAgents": [
            "kubectl/v1.34.3"
          ],
          "issuedTokens": [
            "JTI=7f1c2d3e-0000-4000-8000-000000000001"
          ]
        }
      ],
      "replaced": 0,
      "complete": true,
      "coverage": {
        "missing": []
      },
      "notes": [
        "Covered 2026-12-25 07:00 to 2026-12-25 07:28: 1 file, 29 lines, 0 unreadable.",
        "The Credential view was not read. For passwords that were minted outside this period, run mintlog exposure."
      ],
      "doubts": [
        {
          "cause": "NotChecked",
          "from": "2026-12-25T07:28:00Z",
          "detail": "the log ended more than an hour ago",
          "remedy": "Add the later files, or set --until to when the access was removed."
        }
      ]
    }
  varies:
  - notes
  - detail
  - remedy
- key: name
  output: json
  run: mintlog-audit exposure maria --log routes.log --until 2026-12-25T07:02:30Z
    -o json
  stdout: |
    {
      "user": "maria",
      "rows": [
        {
          "action": "Rotate",
          "kind": "Secret",
          "namespace": "shop",
          "name": "sh.helm.release.v1.web.v1",
          "access": "read",
          "time": "2026-12-25T07:02:00Z",
          "state": "NotWritten",
          "reason": "holds its values and rendered Secrets",
          "release": "web",
          "firstTime": "2026-12-25T07:02:00Z",
          "lastTime": "2026-12-25T07:02:00Z",
          "addresses": [
            "10.0.0.1"
          ],
          "userAgents": [
            "kubectl/v1.34.3"
          ]
        },
        {
          "action": "Check",
          "kind": "User",
          "namespace": "",
          "name": "maria",
          "access": "active",
          "time": "2026-12-25T07:28:00Z",
          "reason": "has requests after --until",
          "firstTime": "2026-12-25T07:03:00Z",
          "lastTime": "2026-12-25T07:28:00Z",
          "addresses": [
            "10.0.0.1",
            "10.0.1.0",
            "10.0.1.1",
            "10.0.1.10",
            "10.0.1.11",
            "10.0.1.12",
            "10.0.1.13",
            "10.0.1.14",
            "10.0.1.15",
            "10.0.1.16",
            "10.0.1.17",
            "10.0.1.18",
            "10.0.1.19",
            "10.0.1.2",
            "10.0.1.20",
            "10.0.1.21",
            "10.0.1.22",
            "10.0.1.23",
            "10.0.1.3",
            "10.0.1.4"
          ],
          "userAgents": [
            "kubectl/v1.34.3"
          ],
          "issuedTokens": [
            "JTI=7f1c2d3e-0000-4000-8000-000000000001"
          ],
          "execCommands": [
            "env"
          ],
          "truncated": true
        },
        {
          "action": "Check",
          "kind": "Secret",
          "namespace": "shop",
          "name": "",
          "access": "listed",
          "time": "2026-12-25T07:01:00Z",
          "reason": "may include Secrets that the log does not name",
          "secrets": [
            "shop/sh.helm.release.v1.web.v1",
            "shop/smtp",
            "shop/stripe-key"
          ],
          "firstTime": "2026-12-25T07:01:00Z",
          "lastTime": "2026-12-25T07:01:00Z",
          "addresses": [
            "10.0.0.1"
          ],
          "userAgents": [
            "kubectl/v1.34.3"
          ]
        }
      ],
      "replaced": 0,
      "complete": true,
      "coverage": {
        "until": "2026-12-25T07:02:30Z",
        "missing": []
      },
      "notes": [
        "Covered 2026-12-25 07:00 to 2026-12-25 07:28: 1 file, 29 lines, 0 unreadable.",
        "The Credential view was not read. For passwords that were minted outside this period, run mintlog exposure.",
        "Found no exec, attach or pod creation, which the audit policy may omit."
      ]
    }
  varies:
  - notes
  - detail
  - remedy
- exit: 1
  run: mintlog-audit exposure maria --log routes.log --strict
- exit: 1
  run: mintlog-audit exposure nobody --log routes.log --exit-code
- run: mintlog-audit who secret/stripe-key -n shop --log routes.log --max-rows 2 -o
    json
- key: name
  output: json
  run: mintlog-audit exposure tom --log exposure.log -n absent -o json
  stdout: |
    {
      "user": "tom",
      "rows": [],
      "replaced": 0,
      "complete": true,
      "coverage": {
        "missing": []
      },
      "notes": [
        "Covered 2026-12-25 06:00 to 2026-12-25 06:20: 1 file, 5 lines, 0 unreadable.",
        "The Credential view was not read. For passwords that were minted outside this period, run mintlog exposure.",
        "Found no exec, attach or pod creation, which the audit policy may omit."
      ],
      "doubts": [
        {
          "cause": "NotChecked",
          "detail": "nothing shows that the namespace absent exists",
          "remedy": "Check its spelling, or omit --namespace."
        },
        {
          "cause": "NotChecked",
          "from": "2026-12-25T06:20:00Z",
          "detail": "the log ended more than an hour ago",
          "remedy": "Add the later files, or set --until to when the access was removed."
        }
      ]
    }
  varies:
  - notes
  - detail
  - remedy
- key: name
  output: json
  run: sed '/"verb":"patch"/s/"sourceIPs"/"impersonatedUser":{"username":"noor"},&/'
    exposure.log >proxied.log; mintlog-audit exposure maria --log proxied.log -o json
  stdout: |
    {
      "user": "maria",
      "rows": [
        {
          "action": "Rotate",
          "kind": "Secret",
          "namespace": "shop",
          "name": "stripe-key",
          "access": "read",
          "time": "2026-12-25T06:00:00Z",
          "state": "NotWritten",
          "firstTime": "2026-12-25T06:00:00Z",
          "lastTime": "2026-12-25T06:00:00Z",
          "addresses": [
            "127.0.0.1"
          ],
          "userAgents": [
            "kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1"
          ],
          "tokens": [
            "X509SHA256=94aec9fbed989ece189a7e172c9cf41669050495152bc4c1dbf2a38d7fd85627"
          ]
        },
        {
          "action": "Check",
          "kind": "Secret",
          "namespace": "shop",
          "name": "smtp",
          "access": "read",
          "time": "2026-12-25T06:05:00Z",
          "state": "Written",
          "changedAt": "2026-12-25T06:15:00Z",
          "changedBy": "ops",
          "firstTime": "2026-12-25T06:05:00Z",
          "lastTime": "2026-12-25T06:05:00Z",
          "addresses": [
            "127.0.0.1"
          ],
          "userAgents": [
            "kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1"
          ],
          "tokens": [
            "X509SHA256=94aec9fbed989ece189a7e172c9cf41669050495152bc4c1dbf2a38d7fd85627"
          ],
          "changedFor": "noor"
        }
      ],
      "replaced": 0,
      "complete": true,
      "coverage": {
        "missing": []
      },
      "notes": [
        "Covered 2026-12-25 06:00 to 2026-12-25 06:20: 1 file, 5 lines, 0 unreadable.",
        "The Credential view was not read. For passwords that were minted outside this period, run mintlog exposure.",
        "Found no exec, attach or pod creation, which the audit policy may omit."
      ],
      "doubts": [
        {
          "cause": "NotChecked",
          "from": "2026-12-25T06:20:00Z",
          "detail": "the log ended more than an hour ago",
          "remedy": "Add the later files, or set --until to when the access was removed."
        }
      ]
    }
  varies:
  - notes
  - detail
  - remedy
- exit: 1
  run: mintlog-audit exposure maria
- exit: 1
  run: mintlog-audit exposure maria --log absent.log
- key: name
  output: json
  run: mintlog exposure maria --log exposure.log --kubeconfig absent -o json
  stdout: |
    {
      "user": "maria",
      "rows": [
        {
          "action": "Rotate",
          "kind": "Secret",
          "namespace": "shop",
          "name": "stripe-key",
          "access": "read",
          "time": "2026-12-25T06:00:00Z",
          "state": "NotWritten",
          "firstTime": "2026-12-25T06:00:00Z",
          "lastTime": "2026-12-25T06:00:00Z",
          "addresses": [
            "127.0.0.1"
          ],
          "userAgents": [
            "kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1"
          ],
          "tokens": [
            "X509SHA256=94aec9fbed989ece189a7e172c9cf41669050495152bc4c1dbf2a38d7fd85627"
          ]
        },
        {
          "action": "Check",
          "kind": "Secret",
          "namespace": "shop",
          "name": "smtp",
          "access": "read",
          "time": "2026-12-25T06:05:00Z",
          "state": "Written",
          "changedAt": "2026-12-25T06:15:00Z",
          "changedBy": "ops",
          "firstTime": "2026-12-25T06:05:00Z",
          "lastTime": "2026-12-25T06:05:00Z",
          "addresses": [
            "127.0.0.1"
          ],
          "userAgents": [
            "kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1"
          ],
          "tokens": [
            "X509SHA256=94aec9fbed989ece189a7e172c9cf41669050495152bc4c1dbf2a38d7fd85627"
          ]
        }
      ],
      "replaced": 0,
      "complete": false,
      "coverage": {
        "missing": [
          {
            "cause": "NotChecked",
            "detail": "cannot read the Credential view, so passwords that the log lacks are unknown: --kubeconfig: stat absent: no such file or directory"
          }
        ]
      },
      "notes": [
        "Covered 2026-12-25 06:00 to 2026-12-25 06:20: 1 file, 5 lines, 0 unreadable.",
        "Found no exec, attach or pod creation, which the audit policy may omit."
      ],
      "doubts": [
        {
          "cause": "NotChecked",
          "from": "2026-12-25T06:20:00Z",
          "detail": "the log ended more than an hour ago",
          "remedy": "Add the later files, or set --until to when the access was removed."
        }
      ]
    }
  varies:
  - notes
  - coverage
- exit: 1
  run: mintlog all
- exit: 1
  run: mintlog accounts --kubeconfig absent
- exit: 1
  run: mintlog archive
- exit: 1
  run: mintlog ingest
- exit: 1
  run: MINTLOG_NODE_NAME=node-1 mintlog ingest
- exit: 1
  run: mintlog ingest webhook
- exit: 1
  run: mintlog kms
- exit: 1
  run: mintlog mint
- exit: 1
  run: mintlog page --address nonsense
- exit: 1
  run: mintlog project
- exit: 1
  run: mintlog streams
- exit: 1
  run: mintlog stream-keys
- exit: 1
  run: mintlog stream-server
- exit: 1
  run: mintlog replay
- exit: 1
  run: mintlog replay --log absent.log
- output: json
  run: mintlog who $SINCE -o json
  stdout: |
    {"time":"2026-12-29T14:47:02.083911Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Write","effect":"Done","who":"ivan","token":"X509SHA256=49c9c6f096cd2563be8f961f8e729b74c968456bf6ab3ab95ab5fabd3d36abc8","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"0150e3ab-24e5-48c0-ab8c-77c0caaa2de7","eventID":"f1cf7423834628d24b89e544bc70a0f99737f73cf1ad2972f7c25f4eae182f82","kind":"ForeignWrite","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=49c9c6f096cd2563be8f961f8e729b74c968456bf6ab3ab95ab5fabd3d36abc8"}
    {"time":"2026-12-29T14:46:23.898209Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"9dff3424-788a-4c6b-9c46-6490054044ac","accountUID":"b28ae03a-1dae-42ec-ba7b-fc226c7d4ed2","eventID":"23d77e20ef4d82734f6711941603b227bbd6aac21611f95b02570390b84a818f","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"87fad9f6682a2a00edd75050a93a1e77","operation":"Mint","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
    {"time":"2026-12-29T14:43:48.685409Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"de479fde-ef7c-4a33-b83d-a6f1ccdb31c2","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"e4c1dc27900b674664bf39fca62598728319dadb584eaab94b240bf2aa07ad32","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"574679fb60f94be8551271ea0abc89ce","operation":"Revoke","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
    {"time":"2026-12-29T14:43:48.461555Z","namespace":"shop","credential":"orders.reports","what":"Delete","effect":"Done","who":"ivan","token":"X509SHA256=49c9c6f096cd2563be8f961f8e729b74c968456bf6ab3ab95ab5fabd3d36abc8","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"c290ef31-6b27-4d94-a74b-105ffa445400","accountUID":"98706d4f-ebd4-421c-a808-0a66fcf017e6","eventID":"6f5210a71ae691238532bf580cb8ceceff6645bc1ea78277e4907966c7ef8370","kind":"Delete","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=49c9c6f096cd2563be8f961f8e729b74c968456bf6ab3ab95ab5fabd3d36abc8"}
    {"time":"2026-12-29T14:43:48.224112Z","namespace":"shop","credential":"orders.reports","what":"Mint","effect":"Done","who":"olga","token":"X509SHA256=8326a7849c3696dcf1ccb2842a5ad1f24e944ac9c4c4c29e252baaf72e9e068b","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"c646e636-aae6-4799-9366-817f937d57b2","accountUID":"98706d4f-ebd4-421c-a808-0a66fcf017e6","eventID":"a2847be21f9c3b3f09518486c958c972d3acb2cbcfe314fb2b9806d05c1c9899","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=8326a7849c3696dcf1ccb2842a5ad1f24e944ac9c4c4c29e252baaf72e9e068b"}
    {"time":"2026-12-29T14:43:48.129234Z","namespace":"shop","credential":"orders.app","what":"Mint","effect":"Done","who":"olga","token":"X509SHA256=8326a7849c3696dcf1ccb2842a5ad1f24e944ac9c4c4c29e252baaf72e9e068b","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"49267b20-a6ca-4e95-825b-f90e7d9ccbe7","accountUID":"54a667cd-9374-4253-ac92-95363acea65e","eventID":"e0343f1ddbe77660a24df53aed6acdc50adbfe5bdbe49d2593300ba2c3739240","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"1412e5ef5d2eb01266ef6d54bdcce784","operation":"Mint","credentialID":"X509SHA256=8326a7849c3696dcf1ccb2842a5ad1f24e944ac9c4c4c29e252baaf72e9e068b"}
    {"time":"2026-12-29T14:43:48.032043Z","namespace":"shop","credential":"orders.app","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"7189c1c5-f5cf-499a-9fb0-1b0eca2cb0e2","eventID":"df0bc2d3a56d065a3b24fb03712ca29c11038ca07011e0ec5b8883946e35ad05","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c"}
    {"time":"2026-12-29T14:43:48.02979Z","namespace":"shop","credential":"orders.reports","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"375a98cf-cb7d-4a0d-8304-899afa12ac3b","eventID":"3db3e9e5054af42cb499cbcbeceaf882c4febe3862c679b20d67a153991d784d","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c"}
    {"time":"2026-12-29T14:43:47.462742Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"system:serviceaccount:tenant-acme:tenant-acme","token":"JTI=f0a15431-ed74-4b09-9556-4ccabb166c36","pod":"job","node":"worker","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"8fd88284-568b-449a-ae0b-8865b5daffc0","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"7c56bf666b3fcae295cf5492927a0945c73acc5ad6281407735f108771d984ed","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"6c190d8c3e07762342e2341fbd8d782f","operation":"Revoke","credentialID":"JTI=f0a15431-ed74-4b09-9556-4ccabb166c36"}
    {"time":"2026-12-29T14:43:46.474392Z","namespace":"tenant-acme","credential":"orders.green","what":"Mint","effect":"Done","who":"cluster-admin","token":"X509SHA256=fe97c2e4a6511e3e2b7666a511f881b79acc24547b5de4a585089a64c8318066","address":"127.0.0.1","userAgent":"kubectl-credentials/v0.7.0 (linux/amd64) switch-target/orders-db","code":201,"stage":"ResponseComplete","auditID":"f20808bd-2bcf-41a6-9ca4-a2c8e077f654","accountUID":"6dc5e78d-8238-4a40-b87f-7166ed81acef","eventID":"a5650a8064a3da6318fd15e9d180ca3d6cc4685497c900236550e23ef7be2c87","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"74dab302f7527969aca6eb348676c0ad","operation":"Mint","credentialID":"X509SHA256=fe97c2e4a6511e3e2b7666a511f881b79acc24547b5de4a585089a64c8318066"}
    {"time":"2026-12-29T14:43:45.547816Z","namespace":"tenant-acme","credential":"orders.blue","what":"Mint","effect":"Done","who":"cluster-admin","token":"X509SHA256=fe97c2e4a6511e3e2b7666a511f881b79acc24547b5de4a585089a64c8318066","address":"127.0.0.1","userAgent":"kubectl-credentials/v0.7.0 (linux/amd64) switch-target/orders-db","code":201,"stage":"ResponseComplete","auditID":"92afb490-e87c-4af0-a452-d1e893099403","accountUID":"00d6dddd-5e04-4a27-90bd-ec36c4c488cd","eventID":"6877fff40c953c78596f8122b1363d1109ebee3905ac95f4a3335b29b502daf7","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"a6244dfda3acc1cda1a36926485cec87","operation":"Mint","credentialID":"X509SHA256=fe97c2e4a6511e3e2b7666a511f881b79acc24547b5de4a585089a64c8318066"}
    {"time":"2026-12-29T14:43:45.212928Z","namespace":"tenant-acme","credential":"orders.blue","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"c41b2e53-0857-48c7-b83c-b81fd0d0017d","eventID":"9352331198a9c16eb6390ed212cb85c9cc9548a8d5f29360845069e9c1bb3688","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c"}
    {"time":"2026-12-29T14:43:45.21273Z","namespace":"tenant-acme","credential":"orders.green","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"5b184132-a2b9-405c-8bd4-e8f695cac227","eventID":"dd8bda8a18eeb0f470937748aff46baa616f13279d053fc3ddd722e20dedeaf4","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c"}
    {"time":"2026-12-29T14:43:44.890383Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Write","effect":"Done","who":"cluster-admin","token":"X509SHA256=fe97c2e4a6511e3e2b7666a511f881b79acc24547b5de4a585089a64c8318066","address":"127.0.0.1","userAgent":"compat-rec.test/v0.0.0 (linux/amd64) kubernetes/$Format","code":201,"stage":"ResponseComplete","auditID":"7114d5a0-77b4-44e2-ab36-31e61027e971","eventID":"48e224ab854f52df03f326da875689808cdb2d01404c0139e1efc533c1e809f0","kind":"ForeignWrite","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=fe97c2e4a6511e3e2b7666a511f881b79acc24547b5de4a585089a64c8318066"}
    {"time":"2026-12-29T14:43:44.880358Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Delete","effect":"Done","who":"cluster-admin","token":"X509SHA256=fe97c2e4a6511e3e2b7666a511f881b79acc24547b5de4a585089a64c8318066","address":"127.0.0.1","userAgent":"compat-rec.test/v0.0.0 (linux/amd64) kubernetes/$Format","code":200,"stage":"ResponseComplete","auditID":"38a0b530-87ff-4b5f-bd91-ffcb0dda444f","accountUID":"3c2ae221-1af1-414a-a01d-a6fd92f4b643","eventID":"149ff04617d461ad59410965ec7ac86a3729987c43b9ba3af678ad21c8cd470a","kind":"Delete","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=fe97c2e4a6511e3e2b7666a511f881b79acc24547b5de4a585089a64c8318066"}
    {"time":"2026-12-29T14:43:44.781987Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Mint","effect":"Undone","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"ca84d488-3792-4386-ad41-5ca412a778a0","accountUID":"3c2ae221-1af1-414a-a01d-a6fd92f4b643","eventID":"3d4156c8e2990061da5331b73fdf9bd6857190d92e83491c535413fe69844151","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
    {"time":"2026-12-29T14:43:39.646439Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"4903ac26-482c-4de9-b0d2-adf044d5cb4a","accountUID":"3c2ae221-1af1-414a-a01d-a6fd92f4b643","eventID":"43273cb8a5cc8af08ac22aea646d0d0b4f9138c12f607238bed8c079b7acfaea","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"f7d86b2a044608d67c6a5d8d0374b81e","operation":"Mint","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
    {"time":"2026-12-29T14:43:39.609454Z","namespace":"tenant-acme","credential":"postgres-orders.patched","what":"Write","effect":"Done","who":"olga","token":"X509SHA256=8326a7849c3696dcf1ccb2842a5ad1f24e944ac9c4c4c29e252baaf72e9e068b","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"d089a619-55e9-49df-8048-0d541fd3ab93","eventID":"bc338331d2388277fe1738c37a6aa15555868a00b3ebf02cc09aa13aacbc672a","kind":"ForeignWrite","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=8326a7849c3696dcf1ccb2842a5ad1f24e944ac9c4c4c29e252baaf72e9e068b"}
    {"time":"2026-12-29T14:43:39.289694Z","namespace":"tenant-acme","credential":"postgres-orders.patched","what":"Write","effect":"Done","who":"ivan","token":"X509SHA256=49c9c6f096cd2563be8f961f8e729b74c968456bf6ab3ab95ab5fabd3d36abc8","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"9f45ff4e-a634-4ef4-b2aa-0ef61e146bd9","eventID":"a17418ea6e494683647057cf70cc0f0e80629e9407d12a0b986a2f489f40c821","kind":"ForeignWrite","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=49c9c6f096cd2563be8f961f8e729b74c968456bf6ab3ab95ab5fabd3d36abc8"}
    {"time":"2026-12-29T14:43:38.601348Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"8285b6f3-fb5b-483f-8931-91c7325b5300","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"9025a61262e72c12e9e6fd2e80f37e0cac03ed18ac6f81274a82827e35cf137d","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"c26aea4f784266b49e7c2352e4e1fc7b","operation":"Revoke","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
    {"time":"2026-12-29T14:43:38.432602Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=a7536db5719df2811373e22e47632b8d7e719be0388388c3b2e0d6d31f59875b","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"2f61b8e2-2119-4428-b92f-703db51ecbc6","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"972d6c8869e5b0769cf2df9737cc6ba3d9895d4c615cfc9e8623014b932589df","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"28edfddb671a838b14e315d7fba931de","operation":"Mint","through":"root","credentialID":"X509SHA256=a7536db5719df2811373e22e47632b8d7e719be0388388c3b2e0d6d31f59875b"}
    {"time":"2026-12-29T14:43:38.303308Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"f8238ac2-4e8d-4768-ba22-aa456d67d5bc","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"de92c6c5896dc46433093213bfaca6b14b514a2949acdce56d65885bfcab0509","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"45dafafd9ad857b6df6716e15c3d6db0","operation":"Mint","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
    {"time":"2026-12-29T14:43:38.086701Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"d982d45b-a1ba-4d35-bd61-9dcc996c4934","eventID":"c10318460264eaf4dc7beb3ee85082286da2045ae3fdc092386d8280ec21e52a","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c"}
    {"time":"2026-12-29T14:43:38.086278Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"a7fdd92c-3c61-40e8-8e21-91da1bf560bc","eventID":"d1128dee4e801bb851dcee9a6a87242289a790cf314175ff16cc0c2b756e04f5","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c"}
    {"time":"2026-12-29T14:43:38.083218Z","namespace":"tenant-acme","credential":"postgres-orders.patched","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"90006ed9-1790-4d6f-90c7-9502cf7f1b85","eventID":"71764b9184a4f39628a6a5af41a82afed2c1cb5966c18bdda196e6072593fb0d","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c"}
    {"time":"2026-12-29T14:43:38.081406Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"f44d9b97-4425-4dd7-865d-950079be8038","eventID":"483f3e012311d91a9b616931629d4fc97ea5e690b284fda9bb4d552696d086db","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c"}
- output: csv
  run: mintlog who $SINCE -o csv
  stdout: |
    TIME,NAMESPACE,CREDENTIAL,OPERATION,WHO,THROUGH,WITH,ANSWER,EFFECT,KIND,PERSON,SIGNATURE,SOURCE,OPERATION_ID
    2026-12-29T14:47:02.083Z,tenant-acme,postgres-orders.unread,Write,ivan,,X509SHA256=49c9c6f096cd2563be8f961f8e729b74c968456bf6ab3ab95ab5fabd3d36abc8,200,Done,ForeignWrite,,Signed,AuditLog,
    2026-12-29T14:46:23.898Z,tenant-acme,postgres-orders.unread,Mint,jane,,X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e,201,Done,Mint,,Signed,AuditLog,87fad9f6682a2a00edd75050a93a1e77
    2026-12-29T14:43:48.685Z,tenant-acme,postgres-orders.minted,Revoke,jane,,X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e,201,Done,Revoke,,Signed,AuditLog,574679fb60f94be8551271ea0abc89ce
    2026-12-29T14:43:48.461Z,shop,orders.reports,Delete,ivan,,X509SHA256=49c9c6f096cd2563be8f961f8e729b74c968456bf6ab3ab95ab5fabd3d36abc8,200,Done,Delete,,Signed,AuditLog,
    2026-12-29T14:43:48.224Z,shop,orders.reports,Mint,olga,,X509SHA256=8326a7849c3696dcf1ccb2842a5ad1f24e944ac9c4c4c29e252baaf72e9e068b,201,Done,Mint,,Signed,AuditLog,
    2026-12-29T14:43:48.129Z,shop,orders.app,Mint,olga,,X509SHA256=8326a7849c3696dcf1ccb2842a5ad1f24e944ac9c4c4c29e252baaf72e9e068b,201,Done,Mint,,Signed,AuditLog,1412e5ef5d2eb01266ef6d54bdcce784
    2026-12-29T14:43:48.032Z,shop,orders.app,Create,system:serviceaccount:mintlog:accounts,,JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c,201,Done,Create,,Signed,AuditLog,
    2026-12-29T14:43:48.029Z,shop,orders.reports,Create,system:serviceaccount:mintlog:accounts,,JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c,201,Done,Create,,Signed,AuditLog,
    2026-12-29T14:43:47.462Z,tenant-acme,postgres-orders.minted,Revoke,system:serviceaccount:tenant-acme:tenant-acme,,JTI=f0a15431-ed74-4b09-9556-4ccabb166c36 of pod job,201,Done,Revoke,,Signed,AuditLog,6c190d8c3e07762342e2341fbd8d782f
    2026-12-29T14:43:46.474Z,tenant-acme,orders.green,Mint,cluster-admin,,X509SHA256=fe97c2e4a6511e3e2b7666a511f881b79acc24547b5de4a585089a64c8318066,201,Done,Mint,,Signed,AuditLog,74dab302f7527969aca6eb348676c0ad
    2026-12-29T14:43:45.547Z,tenant-acme,orders.blue,Mint,cluster-admin,,X509SHA256=fe97c2e4a6511e3e2b7666a511f881b79acc24547b5de4a585089a64c8318066,201,Done,Mint,,Signed,AuditLog,a6244dfda3acc1cda1a36926485cec87
    2026-12-29T14:43:45.212Z,tenant-acme,orders.blue,Create,system:serviceaccount:mintlog:accounts,,JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c,201,Done,Create,,Signed,AuditLog,
    2026-12-29T14:43:45.212Z,tenant-acme,orders.green,Create,system:serviceaccount:mintlog:accounts,,JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c,201,Done,Create,,Signed,AuditLog,
    2026-12-29T14:43:44.890Z,tenant-acme,postgres-orders.restored,Write,cluster-admin,,X509SHA256=fe97c2e4a6511e3e2b7666a511f881b79acc24547b5de4a585089a64c8318066,201,Done,ForeignWrite,,Signed,AuditLog,
    2026-12-29T14:43:44.880Z,tenant-acme,postgres-orders.restored,Delete,cluster-admin,,X509SHA256=fe97c2e4a6511e3e2b7666a511f881b79acc24547b5de4a585089a64c8318066,200,Done,Delete,,Signed,AuditLog,
    2026-12-29T14:43:44.781Z,tenant-acme,postgres-orders.restored,Mint,jane,,X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e,201,Undone,Mint,,Signed,AuditLog,
    2026-12-29T14:43:39.646Z,tenant-acme,postgres-orders.restored,Mint,jane,,X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e,201,Done,Mint,,Signed,AuditLog,f7d86b2a044608d67c6a5d8d0374b81e
    2026-12-29T14:43:39.609Z,tenant-acme,postgres-orders.patched,Write,olga,,X509SHA256=8326a7849c3696dcf1ccb2842a5ad1f24e944ac9c4c4c29e252baaf72e9e068b,200,Done,ForeignWrite,,Signed,AuditLog,
    2026-12-29T14:43:39.289Z,tenant-acme,postgres-orders.patched,Write,ivan,,X509SHA256=49c9c6f096cd2563be8f961f8e729b74c968456bf6ab3ab95ab5fabd3d36abc8,200,Done,ForeignWrite,,Signed,AuditLog,
    2026-12-29T14:43:38.601Z,tenant-acme,postgres-orders.minted,Revoke,jane,,X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e,201,Done,Revoke,,Signed,AuditLog,c26aea4f784266b49e7c2352e4e1fc7b
    2026-12-29T14:43:38.432Z,tenant-acme,postgres-orders.minted,Mint,jane,root,X509SHA256=a7536db5719df2811373e22e47632b8d7e719be0388388c3b2e0d6d31f59875b,201,Done,Mint,,Signed,AuditLog,28edfddb671a838b14e315d7fba931de
    2026-12-29T14:43:38.303Z,tenant-acme,postgres-orders.minted,Mint,jane,,X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e,201,Done,Mint,,Signed,AuditLog,45dafafd9ad857b6df6716e15c3d6db0
    2026-12-29T14:43:38.086Z,tenant-acme,postgres-orders.minted,Create,system:serviceaccount:mintlog:accounts,,JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c,201,Done,Create,,Signed,AuditLog,
    2026-12-29T14:43:38.086Z,tenant-acme,postgres-orders.restored,Create,system:serviceaccount:mintlog:accounts,,JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c,201,Done,Create,,Signed,AuditLog,
    2026-12-29T14:43:38.083Z,tenant-acme,postgres-orders.patched,Create,system:serviceaccount:mintlog:accounts,,JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c,201,Done,Create,,Signed,AuditLog,
    2026-12-29T14:43:38.081Z,tenant-acme,postgres-orders.unread,Create,system:serviceaccount:mintlog:accounts,,JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c,201,Done,Create,,Signed,AuditLog,
- output: json
  run: mintlog who $SINCE postgres-orders.minted -n tenant-acme -o json
  stdout: |
    {"time":"2026-12-29T14:43:48.685409Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"de479fde-ef7c-4a33-b83d-a6f1ccdb31c2","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"e4c1dc27900b674664bf39fca62598728319dadb584eaab94b240bf2aa07ad32","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"574679fb60f94be8551271ea0abc89ce","operation":"Revoke","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
    {"time":"2026-12-29T14:43:47.462742Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"system:serviceaccount:tenant-acme:tenant-acme","token":"JTI=f0a15431-ed74-4b09-9556-4ccabb166c36","pod":"job","node":"worker","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"8fd88284-568b-449a-ae0b-8865b5daffc0","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"7c56bf666b3fcae295cf5492927a0945c73acc5ad6281407735f108771d984ed","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"6c190d8c3e07762342e2341fbd8d782f","operation":"Revoke","credentialID":"JTI=f0a15431-ed74-4b09-9556-4ccabb166c36"}
    {"time":"2026-12-29T14:43:38.601348Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"8285b6f3-fb5b-483f-8931-91c7325b5300","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"9025a61262e72c12e9e6fd2e80f37e0cac03ed18ac6f81274a82827e35cf137d","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"c26aea4f784266b49e7c2352e4e1fc7b","operation":"Revoke","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
    {"time":"2026-12-29T14:43:38.432602Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=a7536db5719df2811373e22e47632b8d7e719be0388388c3b2e0d6d31f59875b","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"2f61b8e2-2119-4428-b92f-703db51ecbc6","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"972d6c8869e5b0769cf2df9737cc6ba3d9895d4c615cfc9e8623014b932589df","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"28edfddb671a838b14e315d7fba931de","operation":"Mint","through":"root","credentialID":"X509SHA256=a7536db5719df2811373e22e47632b8d7e719be0388388c3b2e0d6d31f59875b"}
    {"time":"2026-12-29T14:43:38.303308Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"f8238ac2-4e8d-4768-ba22-aa456d67d5bc","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"de92c6c5896dc46433093213bfaca6b14b514a2949acdce56d65885bfcab0509","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"45dafafd9ad857b6df6716e15c3d6db0","operation":"Mint","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
    {"time":"2026-12-29T14:43:38.086701Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"d982d45b-a1ba-4d35-bd61-9dcc996c4934","eventID":"c10318460264eaf4dc7beb3ee85082286da2045ae3fdc092386d8280ec21e52a","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c"}
- output: json
  run: mintlog who $SINCE --by root -o json
  stdout: |
    {"time":"2026-12-29T14:43:38.432602Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=a7536db5719df2811373e22e47632b8d7e719be0388388c3b2e0d6d31f59875b","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"2f61b8e2-2119-4428-b92f-703db51ecbc6","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"972d6c8869e5b0769cf2df9737cc6ba3d9895d4c615cfc9e8623014b932589df","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"28edfddb671a838b14e315d7fba931de","operation":"Mint","through":"root","credentialID":"X509SHA256=a7536db5719df2811373e22e47632b8d7e719be0388388c3b2e0d6d31f59875b"}
- output: json
  run: mintlog who $SINCE --operation mint,revoke --limit 2 -o json
  stdout: |
    {"time":"2026-12-29T14:46:23.898209Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"9dff3424-788a-4c6b-9c46-6490054044ac","accountUID":"b28ae03a-1dae-42ec-ba7b-fc226c7d4ed2","eventID":"23d77e20ef4d82734f6711941603b227bbd6aac21611f95b02570390b84a818f","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"87fad9f6682a2a00edd75050a93a1e77","operation":"Mint","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
    {"time":"2026-12-29T14:43:48.685409Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"de479fde-ef7c-4a33-b83d-a6f1ccdb31c2","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"e4c1dc27900b674664bf39fca62598728319dadb584eaab94b240bf2aa07ad32","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"574679fb60f94be8551271ea0abc89ce","operation":"Revoke","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
- output: json
  run: mintlog who $SINCE --denied -o json
  stdout: |
    {"time":"2026-12-29T14:43:46.746604Z","namespace":"tenant-beta","credential":"postgres-orders.minted","what":"Mint","effect":"Refused","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":403,"stage":"ResponseComplete","auditID":"313737a0-5133-4805-a838-9c092a7b59a0","eventID":"81f8355eb030ab5508be0ae91bf63fce5d906cb096ae7f1d2f358a7a0b489eb7","kind":"Mint","signature":"Signed","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
- output: csv
  run: mintlog who $SINCE --by nobody -o csv
  stdout: |
    TIME,NAMESPACE,CREDENTIAL,OPERATION,WHO,THROUGH,WITH,ANSWER,EFFECT,KIND,PERSON,SIGNATURE,SOURCE,OPERATION_ID
- output: json
  run: mintlog who $SINCE --kms -o json
- exit: 1
  output: json
  run: mintlog who $SINCE absent.account -o json
- as: jane
  output: json
  run: mintlog who $SINCE --by jane -o json
  stdout: |
    {"time":"2026-12-29T14:46:23.898209Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"9dff3424-788a-4c6b-9c46-6490054044ac","accountUID":"b28ae03a-1dae-42ec-ba7b-fc226c7d4ed2","eventID":"23d77e20ef4d82734f6711941603b227bbd6aac21611f95b02570390b84a818f","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"87fad9f6682a2a00edd75050a93a1e77","operation":"Mint","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
    {"time":"2026-12-29T14:43:48.685409Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"de479fde-ef7c-4a33-b83d-a6f1ccdb31c2","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"e4c1dc27900b674664bf39fca62598728319dadb584eaab94b240bf2aa07ad32","kind":"Revoke","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"574679fb60f94be8551271ea0abc89ce","operation":"Revoke","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
    {"time":"2026-12-29T14:43:44.781987Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Mint","effect":"Undone","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"ca84d488-3792-4386-ad41-5ca412a778a0","accountUID":"3c2ae221-1af1-414a-a01d-a6fd92f4b643","eventID":"3d4156c8e2990061da5331b73fdf9bd6857190d92e83491c535413fe69844151","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
    {"time":"2026-12-29T14:43:39.646439Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"4903ac26-482c-4de9-b0d2-adf044d5cb4a","accountUID":"3c2ae221-1af1-414a-a01d-a6fd92f4b643","eventID":"43273cb8a5cc8af08ac22aea646d0d0b4f9138c12f607238bed8c079b7acfaea","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"f7d86b2a044608d67c6a5d8d0374b81e","operation":"Mint","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
    {"time":"2026-12-29T14:43:38.601348Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"8285b6f3-fb5b-483f-8931-91c7325b5300","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"9025a61262e72c12e9e6fd2e80f37e0cac03ed18ac6f81274a82827e35cf137d","kind":"Revoke","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"c26aea4f784266b49e7c2352e4e1fc7b","operation":"Revoke","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
    {"time":"2026-12-29T14:43:38.432602Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=a7536db5719df2811373e22e47632b8d7e719be0388388c3b2e0d6d31f59875b","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"2f61b8e2-2119-4428-b92f-703db51ecbc6","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"972d6c8869e5b0769cf2df9737cc6ba3d9895d4c615cfc9e8623014b932589df","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"28edfddb671a838b14e315d7fba931de","operation":"Mint","through":"root","credentialID":"X509SHA256=a7536db5719df2811373e22e47632b8d7e719be0388388c3b2e0d6d31f59875b"}
    {"time":"2026-12-29T14:43:38.303308Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"f8238ac2-4e8d-4768-ba22-aa456d67d5bc","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"de92c6c5896dc46433093213bfaca6b14b514a2949acdce56d65885bfcab0509","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"45dafafd9ad857b6df6716e15c3d6db0","operation":"Mint","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
- output: json
  run: mintlog gaps -o json
  stdout: |
    {"source":"archive:probes","reason":"no probe got through","from":"2026-12-29T14:46:06.44895Z","until":"2026-12-29T14:46:48.054242Z","foundAt":"2026-12-29T14:46:48.054242Z","id":"8ea4fb71d510"}
    {"source":"file:/tmp/TestRecord2792155834/002/audit.log","reason":"the file that was being read is gone","from":"2026-12-29T14:46:10Z","until":"2026-12-29T14:46:22.827969Z","foundAt":"2026-12-29T14:46:17.827969Z","acceptedAt":"2026-12-29T14:47:00Z","acceptedReason":"the node lost its disk","id":"180b303b9045"}
- output: json
  run: mintlog gaps --open -o json
  stdout: |
    {"source":"archive:probes","reason":"no probe got through","from":"2026-12-29T14:46:06.44895Z","until":"2026-12-29T14:46:48.054242Z","foundAt":"2026-12-29T14:46:48.054242Z","id":"8ea4fb71d510"}
    {"source":"file:/tmp/TestRecord2792155834/002/audit.log","reason":"the file that was being read is gone","from":"2026-12-29T14:46:10Z","until":"2026-12-29T14:46:22.827969Z","foundAt":"2026-12-29T14:46:17.827969Z","acceptedAt":"2026-12-29T14:47:00Z","acceptedReason":"the node lost its disk","id":"180b303b9045"}
- as: jane
  exit: 1
  run: mintlog gaps
- output: json
  run: mintlog verify $SINCE -o json
  stdout: |
    {
        "result": "Inconclusive",
        "log": {
            "rows": 90,
            "batches": 21,
            "since": "2026-12-29T14:43:38.68196Z",
            "unsigned": 0,
            "first": "2026-12-29T14:43:38.081406Z",
            "last": "2026-12-29T14:47:02.083911Z",
            "differences": null,
            "doubts": [
                {
                    "reason": "NoProbe",
                    "message": "no probe got through the audit log to the archive",
                    "first": "2026-12-29T14:46:06.44895Z",
                    "last": "2026-12-29T14:46:48.054242Z"
                },
                {
                    "reason": "NoProbe",
                    "message": "no newer probe has got through the audit log to the archive",
                    "first": "2026-12-29T14:47:00.601696Z"
                }
            ],
            "changeRows": 26
        },
        "accounts": 7,
        "histories": null,
        "gaps": [
            {
                "source": "file:/tmp/TestRecord2792155834/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-29T14:46:10Z",
                "until": "2026-12-29T14:46:22.827969Z",
                "foundAt": "2026-12-29T14:46:17.827969Z",
                "acceptedAt": "2026-12-29T14:47:00Z",
                "acceptedReason": "the node lost its disk"
            }
        ],
        "losses": [
            {
                "id": "8ea4fb71d510",
                "source": "archive:probes",
                "reason": "no probe got through",
                "from": "2026-12-29T14:46:06.44895Z",
                "until": "2026-12-29T14:46:48.054242Z",
                "foundAt": "2026-12-29T14:46:48.054242Z"
            }
        ]
    }
  varies:
  - message
  - until
- exit: 1
  run: mintlog verify $SINCE --strict
- exit: 1
  run: mintlog verify $SINCE --cluster other
- output: json
  run: mintlog verify --export "${AUDIT_LOG%/*}/rows.jsonl" -o json --public-key "$(kubectl
    get configmap mintlog-seals -n mintlog -o 'jsonpath={.data.public-keys}')"
  stdout: |
    {
        "result": "Intact",
        "log": {
            "rows": 89,
            "batches": 20,
            "since": "2026-12-29T14:43:38.68196Z",
            "unsigned": 0,
            "first": "2026-12-29T14:43:38.081406Z",
            "last": "2026-12-29T14:46:23.972411Z",
            "differences": null
        },
        "accounts": 0,
        "histories": null,
        "unproven": true
    }
  varies:
  - message
- exit: 1
  run: mintlog who $SINCE --strict
- exit: 1
  run: mintlog who $SINCE --strict --allow-accepted
- as: jane
  output: json
  run: kubectl-credentials list -o json
  stdout: |
    {
        "kind": "CredentialList",
        "apiVersion": "credentials.cozystack.io/v1alpha1",
        "metadata": {},
        "items": [
            {
                "metadata": {
                    "name": "orders.blue",
                    "namespace": "tenant-acme",
                    "uid": "00d6dddd-5e04-4a27-90bd-ec36c4c488cd",
                    "resourceVersion": "354",
                    "creationTimestamp": "2026-12-29T14:43:45Z",
                    "labels": {
                        "apps.cozystack.io/application.group": "apps.cozystack.io",
                        "apps.cozystack.io/application.kind": "Postgres",
                        "apps.cozystack.io/application.name": "orders"
                    }
                },
                "spec": {
                    "application": {
                        "kind": "Postgres",
                        "name": "orders"
                    },
                    "username": "blue",
                    "format": "scram-sha-256",
                    "nextFormat": "sha256"
                },
                "status": {
                    "password": {
                        "origin": "Minted",
                        "at": "2026-12-29T14:43:45.558047Z",
                        "by": "cluster-admin",
                        "changedAt": "2026-12-29T14:43:45.558047Z",
                        "age": "Known",
                        "revision": 2
                    },
                    "engine": {
                        "state": "Unknown",
                        "revision": 2,
                        "message": "this application kind does not report which password is active: try to log in"
                    },
                    "history": [
                        {
                            "id": "a6244dfda3acc1cda1a36926485cec87",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-29T14:43:45.558047Z",
                            "by": "cluster-admin",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "3c9e32b0a921c47484666a3f9a6de044"
                        },
                        {
                            "id": "3052d52565c63aa201915b7de2a661be",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-29T14:43:45.210744Z",
                            "attribution": "Platform"
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "orders.green",
                    "namespace": "tenant-acme",
                    "uid": "6dc5e78d-8238-4a40-b87f-7166ed81acef",
                    "resourceVersion": "355",
                    "creationTimestamp": "2026-12-29T14:43:45Z",
                    "labels": {
                        "apps.cozystack.io/application.group": "apps.cozystack.io",
                        "apps.cozystack.io/application.kind": "Postgres",
                        "apps.cozystack.io/application.name": "orders"
                    }
                },
                "spec": {
                    "application": {
                        "kind": "Postgres",
                        "name": "orders"
                    },
                    "username": "green",
                    "format": "scram-sha-256",
                    "nextFormat": "sha256"
                },
                "status": {
                    "password": {
                        "origin": "Minted",
                        "at": "2026-12-29T14:43:46.483380Z",
                        "by": "cluster-admin",
                        "changedAt": "2026-12-29T14:43:46.483380Z",
                        "age": "Known",
                        "revision": 2
                    },
                    "engine": {
                        "state": "Unknown",
                        "revision": 2,
                        "message": "this application kind does not report which password is active: try to log in"
                    },
                    "history": [
                        {
                            "id": "74dab302f7527969aca6eb348676c0ad",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-29T14:43:46.483380Z",
                            "by": "cluster-admin",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "70e59c34d367f8281132eebf2ff9dd13"
                        },
                        {
                            "id": "a66dc9a00be3cca6312e39ad07162bf5",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-29T14:43:45.210520Z",
                            "attribution": "Platform"
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "postgres-orders.minted",
                    "namespace": "tenant-acme",
                    "uid": "17d8a754-5a92-41e0-be61-ca2189e7faba",
                    "resourceVersion": "356",
                    "creationTimestamp": "2026-12-29T14:43:38Z",
                    "labels": {
                        "apps.cozystack.io/application.group": "apps.cozystack.io",
                        "apps.cozystack.io/application.kind": "Postgres",
                        "apps.cozystack.io/application.name": "orders"
                    }
                },
                "spec": {
                    "application": {
                        "kind": "Postgres",
                        "name": "orders"
                    },
                    "username": "minted",
                    "format": "scram-sha-256",
                    "nextFormat": "sha256"
                },
                "status": {
                    "password": {
                        "origin": "Revoked",
                        "at": "2026-12-29T14:43:48.696410Z",
                        "by": "jane",
                        "changedAt": "2026-12-29T14:43:48.696410Z",
                        "age": "None",
                        "revision": 6
                    },
                    "engine": {
                        "state": "Unknown",
                        "revision": 6,
                        "message": "this application kind does not report which password is active: try to log in"
                    },
                    "history": [
                        {
                            "id": "574679fb60f94be8551271ea0abc89ce",
                            "revision": 6,
                            "operation": "Revoke",
                            "at": "2026-12-29T14:43:48.696410Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "9d2026f46cc04936a491585b64771353"
                        },
                        {
                            "id": "6c190d8c3e07762342e2341fbd8d782f",
                            "revision": 5,
                            "operation": "Revoke",
                            "at": "2026-12-29T14:43:47.471206Z",
                            "by": "system:serviceaccount:tenant-acme:tenant-acme",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "1cbc08ca0b7e7ceb099c43811fb0d63c"
                        },
                        {
                            "id": "c26aea4f784266b49e7c2352e4e1fc7b",
                            "revision": 4,
                            "operation": "Revoke",
                            "at": "2026-12-29T14:43:38.623970Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "4c6784e84fdd99a7aab1b5a9c23a8979"
                        },
                        {
                            "id": "28edfddb671a838b14e315d7fba931de",
                            "revision": 3,
                            "operation": "Mint",
                            "at": "2026-12-29T14:43:38.467086Z",
                            "by": "jane",
                            "impersonatedBy": "root",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "fab7be8a44a003aa7ff1bd9aa034652b"
                        },
                        {
                            "id": "45dafafd9ad857b6df6716e15c3d6db0",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-29T14:43:38.330043Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "e968472b83eb56b307fef2be392bf242"
                        },
                        {
                            "id": "2edba37d3719bb4066d1d1f3675d854d",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-29T14:43:38.081843Z",
                            "attribution": "Platform"
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "postgres-orders.patched",
                    "namespace": "tenant-acme",
                    "uid": "4f9554a7-ea02-47ef-a43f-1c22aa1f9328",
                    "resourceVersion": "357",
                    "creationTimestamp": "2026-12-29T14:43:38Z",
                    "labels": {
                        "apps.cozystack.io/application.group": "apps.cozystack.io",
                        "apps.cozystack.io/application.kind": "Postgres",
                        "apps.cozystack.io/application.name": "orders"
                    }
                },
                "spec": {
                    "application": {
                        "kind": "Postgres",
                        "name": "orders"
                    },
                    "username": "patched",
                    "format": "scram-sha-256",
                    "nextFormat": "sha256"
                },
                "status": {
                    "password": {
                        "origin": "NotIssued",
                        "at": "2026-12-29T14:43:38.081394Z",
                        "changedAt": "2026-12-29T14:43:39.625621Z",
                        "age": "Unknown",
                        "revision": 1
                    },
                    "engine": {
                        "state": "Unknown",
                        "revision": 1,
                        "message": "the stored password was not written by mintlog"
                    },
                    "history": [
                        {
                            "id": "f311077c56337ba2a5320ce0c8d5fc32",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-29T14:43:38.081394Z",
                            "attribution": "Platform"
                        }
                    ],
                    "findings": [
                        {
                            "type": "OutOfBand",
                            "revision": 1,
                            "message": "the audit log does not show which write of the Secret set the password; the candidates are \"olga\" and \"ivan\""
                        }
                    ],
                    "writers": [
                        {
                            "by": "olga"
                        },
                        {
                            "by": "ivan"
                        }
                    ],
                    "directWrites": [
                        {
                            "at": "2026-12-29T14:43:39.625621Z",
                            "by": "olga"
                        },
                        {
                            "at": "2026-12-29T14:43:39.305907Z",
                            "by": "ivan"
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "postgres-orders.restored",
                    "namespace": "tenant-acme",
                    "uid": "cfb6cd20-93cd-4c30-b7cb-f12eab3b29c4",
                    "resourceVersion": "358",
                    "creationTimestamp": "2026-12-29T14:43:44Z",
                    "labels": {
                        "apps.cozystack.io/application.group": "apps.cozystack.io",
                        "apps.cozystack.io/application.kind": "Postgres",
                        "apps.cozystack.io/application.name": "orders"
                    }
                },
                "spec": {
                    "application": {
                        "kind": "Postgres",
                        "name": "orders"
                    },
                    "username": "restored",
                    "format": "scram-sha-256",
                    "nextFormat": "sha256"
                },
                "status": {
                    "password": {
                        "origin": "Minted",
                        "at": "2026-12-29T14:43:39.676682Z",
                        "by": "jane",
                        "changedAt": "2026-12-29T14:43:39.676682Z",
                        "age": "Known",
                        "revision": 2
                    },
                    "engine": {
                        "state": "Unknown",
                        "revision": 2,
                        "message": "this application kind does not report which password is active: try to log in"
                    },
                    "history": [
                        {
                            "id": "f7d86b2a044608d67c6a5d8d0374b81e",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-29T14:43:39.676682Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "b8b4bf4eff525cac438bdd72a8a79dd1"
                        },
                        {
                            "id": "f8f39843176c1cee54e1e2392e054c13",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-29T14:43:38.081593Z",
                            "attribution": "Platform"
                        }
                    ],
                    "findings": [
                        {
                            "type": "Restored",
                            "revision": 2,
                            "message": "This operation was committed to a Secret that has since been replaced by a copy, for example from a backup. The password is the one in the copy."
                        },
                        {
                            "type": "Uncommitted",
                            "message": "The audit log reports that a Mint received at 2026-12-29T14:43:44.781987Z succeeded, and the ledger does not have it. The Secret was restored to an earlier state, or the response did not come from the mint server."
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "postgres-orders.unread",
                    "namespace": "tenant-acme",
                    "uid": "b28ae03a-1dae-42ec-ba7b-fc226c7d4ed2",
                    "resourceVersion": "379",
                    "creationTimestamp": "2026-12-29T14:43:38Z",
                    "labels": {
                        "apps.cozystack.io/application.group": "apps.cozystack.io",
                        "apps.cozystack.io/application.kind": "Postgres",
                        "apps.cozystack.io/application.name": "orders"
                    }
                },
                "spec": {
                    "application": {
                        "kind": "Postgres",
                        "name": "orders"
                    },
                    "username": "unread",
                    "format": "scram-sha-256",
                    "nextFormat": "sha256"
                },
                "status": {
                    "password": {
                        "origin": "Minted",
                        "at": "2026-12-29T14:46:23.944357Z",
                        "changedAt": "2026-12-29T14:47:02.087633Z",
                        "age": "Unknown",
                        "revision": 2
                    },
                    "engine": {
                        "state": "Unknown",
                        "revision": 2,
                        "message": "the stored password was not written by mintlog"
                    },
                    "history": [
                        {
                            "id": "87fad9f6682a2a00edd75050a93a1e77",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-29T14:46:23.944357Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "792cc3f1f29f7eaaa661ff310083cb35"
                        },
                        {
                            "id": "6aded00df9d468e9587a4d7a7221da5e",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-29T14:43:38.077395Z",
                            "attribution": "Platform"
                        }
                    ],
                    "findings": [
                        {
                            "type": "OutOfBand",
                            "revision": 2,
                            "by": "ivan",
                            "message": "the audit log has a direct write of the Secret by \"ivan\""
                        }
                    ],
                    "writers": [
                        {
                            "by": "ivan"
                        }
                    ],
                    "directWrites": [
                        {
                            "at": "2026-12-29T14:47:02.087633Z",
                            "by": "ivan"
                        }
                    ]
                }
            }
        ]
    }
  varies:
  - resourceVersion
- as: ivan
  output: text
  run: kubectl-credentials list -o name
  stdout: |
    credential.credentials.cozystack.io/orders.blue
    credential.credentials.cozystack.io/orders.green
    credential.credentials.cozystack.io/postgres-orders.minted
    credential.credentials.cozystack.io/postgres-orders.patched
    credential.credentials.cozystack.io/postgres-orders.restored
    credential.credentials.cozystack.io/postgres-orders.unread
- output: text
  run: kubectl-credentials list -A -o name
  stdout: |
    credential.credentials.cozystack.io/orders.app
    credential.credentials.cozystack.io/orders.blue
    credential.credentials.cozystack.io/orders.green
    credential.credentials.cozystack.io/postgres-orders.minted
    credential.credentials.cozystack.io/postgres-orders.patched
    credential.credentials.cozystack.io/postgres-orders.restored
    credential.credentials.cozystack.io/postgres-orders.unread
- as: olga
  output: json
  run: kubectl-credentials list -o json
  stdout: |
    {
        "kind": "CredentialList",
        "apiVersion": "credentials.cozystack.io/v1alpha1",
        "metadata": {},
        "items": []
    }
- as: olga
  exit: 3
  run: kubectl-credentials list -n tenant-acme
- as: jane
  output: json
  run: kubectl-credentials history postgres-orders.patched -o json
  stdout: |
    {
        "kind": "Credential",
        "apiVersion": "credentials.cozystack.io/v1alpha1",
        "metadata": {
            "name": "postgres-orders.patched",
            "namespace": "tenant-acme",
            "uid": "4f9554a7-ea02-47ef-a43f-1c22aa1f9328",
            "resourceVersion": "357",
            "creationTimestamp": "2026-12-29T14:43:38Z",
            "labels": {
                "apps.cozystack.io/application.group": "apps.cozystack.io",
                "apps.cozystack.io/application.kind": "Postgres",
                "apps.cozystack.io/application.name": "orders"
            }
        },
        "spec": {
            "application": {
                "kind": "Postgres",
                "name": "orders"
            },
            "username": "patched",
            "format": "scram-sha-256",
            "nextFormat": "sha256"
        },
        "status": {
            "password": {
                "origin": "NotIssued",
                "at": "2026-12-29T14:43:38.081394Z",
                "changedAt": "2026-12-29T14:43:39.625621Z",
                "age": "Unknown",
                "revision": 1
            },
            "engine": {
                "state": "Unknown",
                "revision": 1,
                "message": "the stored password was not written by mintlog"
            },
            "history": [
                {
                    "id": "f311077c56337ba2a5320ce0c8d5fc32",
                    "revision": 1,
                    "operation": "Create",
                    "at": "2026-12-29T14:43:38.081394Z",
                    "attribution": "Platform"
                }
            ],
            "findings": [
                {
                    "type": "OutOfBand",
                    "revision": 1,
                    "message": "the audit log does not show which write of the Secret set the password; the candidates are \"olga\" and \"ivan\""
                }
            ],
            "writers": [
                {
                    "by": "olga"
                },
                {
                    "by": "ivan"
                }
            ],
            "directWrites": [
                {
                    "at": "2026-12-29T14:43:39.625621Z",
                    "by": "olga"
                },
                {
                    "at": "2026-12-29T14:43:39.305907Z",
                    "by": "ivan"
                }
            ]
        }
    }
  varies:
  - resourceVersion
- as: jane
  output: json
  run: kubectl-credentials history postgres-orders.minted -o yaml
  stdout: |
    apiVersion: credentials.cozystack.io/v1alpha1
    kind: Credential
    metadata:
      creationTimestamp: "2026-12-29T14:43:38Z"
      labels:
        apps.cozystack.io/application.group: apps.cozystack.io
        apps.cozystack.io/application.kind: Postgres
        apps.cozystack.io/application.name: orders
      name: postgres-orders.minted
      namespace: tenant-acme
      resourceVersion: "356"
      uid: 17d8a754-5a92-41e0-be61-ca2189e7faba
    spec:
      application:
        kind: Postgres
        name: orders
      format: scram-sha-256
      nextFormat: sha256
      username: minted
    status:
      engine:
        message: 'this application kind does not report which password is active: try
          to log in'
        revision: 6
        state: Unknown
      history:
      - at: "2026-12-29T14:43:48.696410Z"
        attribution: AuditLog
        by: jane
        id: 574679fb60f94be8551271ea0abc89ce
        joinKey: 9d2026f46cc04936a491585b64771353
        operation: Revoke
        response: Success
        revision: 6
      - at: "2026-12-29T14:43:47.471206Z"
        attribution: AuditLog
        by: system:serviceaccount:tenant-acme:tenant-acme
        id: 6c190d8c3e07762342e2341fbd8d782f
        joinKey: 1cbc08ca0b7e7ceb099c43811fb0d63c
        operation: Revoke
        response: Success
        revision: 5
      - at: "2026-12-29T14:43:38.623970Z"
        attribution: AuditLog
        by: jane
        id: c26aea4f784266b49e7c2352e4e1fc7b
        joinKey: 4c6784e84fdd99a7aab1b5a9c23a8979
        operation: Revoke
        response: Success
        revision: 4
      - at: "2026-12-29T14:43:38.467086Z"
        attribution: AuditLog
        by: jane
        id: 28edfddb671a838b14e315d7fba931de
        impersonatedBy: root
        joinKey: fab7be8a44a003aa7ff1bd9aa034652b
        operation: Mint
        response: Success
        revision: 3
      - at: "2026-12-29T14:43:38.330043Z"
        attribution: AuditLog
        by: jane
        id: 45dafafd9ad857b6df6716e15c3d6db0
        joinKey: e968472b83eb56b307fef2be392bf242
        operation: Mint
        response: Success
        revision: 2
      - at: "2026-12-29T14:43:38.081843Z"
        attribution: Platform
        id: 2edba37d3719bb4066d1d1f3675d854d
        operation: Create
        revision: 1
      password:
        age: None
        at: "2026-12-29T14:43:48.696410Z"
        by: jane
        changedAt: "2026-12-29T14:43:48.696410Z"
        origin: Revoked
        revision: 6
  varies:
  - resourceVersion
- as: jane
  exit: 4
  run: kubectl-credentials history absent.account
- as: jane
  run: kubectl-credentials wait postgres-orders.minted --for attributed
- as: jane
  exit: 1
  run: kubectl-credentials wait postgres-orders.minted --for applied --timeout 1s
- output: json
  run: kubectl get accountsets orders -o json
  stdout: |
    {
        "apiVersion": "mintlog.github.io/v1alpha1",
        "kind": "AccountSet",
        "metadata": {
            "creationTimestamp": "2026-12-29T14:43:45Z",
            "generation": 1,
            "name": "orders",
            "namespace": "tenant-acme",
            "resourceVersion": "394",
            "uid": "8364241c-1860-44a1-8e7b-0dc154512983"
        },
        "spec": {
            "kind": "Postgres",
            "users": {
                "blue": {},
                "green": {}
            }
        },
        "status": {
            "accounts": 2,
            "conditions": [
                {
                    "lastTransitionTime": "2026-12-29T14:43:45Z",
                    "message": "every account can be minted; the password of \"blue\" was stored as scram-sha-256, and the next one will be stored in the weaker format sha256; the password of \"green\" was stored as scram-sha-256, and the next one will be stored in the weaker format sha256",
                    "observedGeneration": 1,
                    "reason": "AccountsReady",
                    "status": "True",
                    "type": "Ready"
                }
            ],
            "observedGeneration": 1
        }
    }
  varies:
  - resourceVersion
  - managedFields
  - message
- as: jane
  output: csv
  run: kubectl-credentials list --by jane --sort-by name -o csv | sed -E 's/^(([^,]*,){5})[0-9]+,/\1DAYS,/'
  stdout: |
    NAMESPACE,CREDENTIAL,USERNAME,ORIGIN,CHANGED,AGE_DAYS,BY,IMPERSONATED_BY,ATTRIBUTION,FINDINGS,ID
    tenant-acme,postgres-orders.minted,minted,Revoked,2026-12-29T14:43:48.696Z,,jane,,AuditLog,,574679fb60f94be8551271ea0abc89ce
    tenant-acme,postgres-orders.restored,restored,Minted,2026-12-29T14:43:39.676Z,DAYS,jane,,AuditLog,Restored Uncommitted,f7d86b2a044608d67c6a5d8d0374b81e
- as: jane
  exit: 8
  run: kubectl-credentials list --older-than 1s --exit-code
- as: jane
  run: kubectl-credentials list --older-than 36500d --by nobody --exit-code
- exit: 1
  run: kubectl-credentials list -A --older-than 36500d --by nobody --strict
- output: json
  run: kubectl-credentials list -n shop -o json
  stdout: |
    {
        "kind": "CredentialList",
        "apiVersion": "credentials.cozystack.io/v1alpha1",
        "metadata": {},
        "items": [
            {
                "metadata": {
                    "name": "orders.app",
                    "namespace": "shop",
                    "uid": "54a667cd-9374-4253-ac92-95363acea65e",
                    "resourceVersion": "352",
                    "creationTimestamp": "2026-12-29T14:43:48Z",
                    "labels": {
                        "apps.cozystack.io/application.group": "apps.cozystack.io",
                        "apps.cozystack.io/application.kind": "Postgres",
                        "apps.cozystack.io/application.name": "orders"
                    }
                },
                "spec": {
                    "application": {
                        "kind": "Postgres",
                        "name": "orders"
                    },
                    "username": "app",
                    "format": "scram-sha-256",
                    "nextFormat": "sha256"
                },
                "status": {
                    "password": {
                        "origin": "Minted",
                        "at": "2026-12-29T14:43:48.159050Z",
                        "by": "olga",
                        "changedAt": "2026-12-29T14:43:48.159050Z",
                        "age": "Known",
                        "revision": 2
                    },
                    "engine": {
                        "state": "Unknown",
                        "revision": 2,
                        "message": "this application kind does not report which password is active: try to log in"
                    },
                    "history": [
                        {
                            "id": "1412e5ef5d2eb01266ef6d54bdcce784",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-29T14:43:48.159050Z",
                            "by": "olga",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "1a13f922fff02c4b68491a859f38e5f9"
                        },
                        {
                            "id": "73a33cd87d07a1299ffd728695f46130",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-29T14:43:48.030902Z",
                            "attribution": "Platform"
                        }
                    ]
                }
            }
        ]
    }
  varies:
  - resourceVersion
- output: json
  run: kubectl get accountsets orders -n shop -o json
  stdout: |
    {
        "apiVersion": "mintlog.github.io/v1alpha1",
        "kind": "AccountSet",
        "metadata": {
            "creationTimestamp": "2026-12-29T14:43:47Z",
            "generation": 1,
            "name": "orders",
            "namespace": "shop",
            "resourceVersion": "349",
            "uid": "4cfae5c4-7817-4c5c-b98a-b3cfed44da16"
        },
        "spec": {
            "kind": "Postgres",
            "users": {
                "app": {},
                "reports": {}
            }
        },
        "status": {
            "accounts": 2,
            "conditions": [
                {
                    "lastTransitionTime": "2026-12-29T14:43:48Z",
                    "message": "the login \"reports\" may still have a password in the engine, so it has no Secret yet: when its clients are ready, switch, mint or revoke orders.reports",
                    "observedGeneration": 1,
                    "reason": "MintRequired",
                    "status": "False",
                    "type": "Ready"
                }
            ],
            "observedGeneration": 1
        }
    }
  varies:
  - resourceVersion
  - managedFields
  - message
- run: mintlog enroll shop --accounts orders.extra --add --dry-run
- exit: 1
  run: mintlog enroll shop --accounts orders
- key: name
  output: json
  run: mintlog exposure olga -n shop $SINCE -o json
  stdout: |
    {
      "user": "olga",
      "rows": [
        {
          "action": "Rotate",
          "kind": "Password",
          "namespace": "shop",
          "name": "orders.app",
          "access": "minted",
          "time": "2026-12-29T14:43:48.15905Z",
          "state": "Current",
          "id": "1412e5ef5d2eb01266ef6d54bdcce784",
          "command": "kubectl credentials mint orders.app -n shop --if-id 1412e5ef5d2eb01266ef6d54bdcce784",
          "firstTime": "2026-12-29T14:43:48.129234Z",
          "lastTime": "2026-12-29T14:43:48.129234Z",
          "addresses": [
            "127.0.0.1"
          ],
          "userAgents": [
            "Go-http-client/2.0"
          ],
          "tokens": [
            "X509SHA256=8326a7849c3696dcf1ccb2842a5ad1f24e944ac9c4c4c29e252baaf72e9e068b"
          ],
          "safeCommand": "kubectl credentials mint orders.app -n shop --if-id 1412e5ef5d2eb01266ef6d54bdcce784 --unless-switched"
        },
        {
          "action": "Check",
          "kind": "Password",
          "namespace": "shop",
          "name": "orders.reports",
          "access": "minted",
          "time": "2026-12-29T14:43:48.224112Z",
          "state": "Deleted",
          "changedAt": "2026-12-29T14:43:48.461555Z",
          "changedBy": "ivan",
          "firstTime": "2026-12-29T14:43:48.224112Z",
          "lastTime": "2026-12-29T14:43:48.224112Z",
          "addresses": [
            "127.0.0.1"
          ],
          "userAgents": [
            "Go-http-client/2.0"
          ],
          "tokens": [
            "X509SHA256=8326a7849c3696dcf1ccb2842a5ad1f24e944ac9c4c4c29e252baaf72e9e068b"
          ]
        }
      ],
      "replaced": 0,
      "complete": false,
      "coverage": {
        "from": "2026-12-29T13:46:10Z",
        "missing": [
          {
            "cause": "BeforeArchive",
            "from": "2026-12-29T13:46:10Z",
            "until": "2026-12-29T14:43:24Z",
            "detail": "mintlog was installed later"
          },
          {
            "cause": "ReadsNotLogged",
            "from": "2026-12-29T13:46:10Z",
            "detail": "VictoriaLogs has no reads of any Secret",
            "remedy": "mintlog does not archive reads; use --log."
          },
          {
            "cause": "AcceptedGap",
            "from": "2026-12-29T14:45:05Z",
            "until": "2026-12-29T14:46:22.827969Z",
            "detail": "an accepted gap in \"file:/tmp/TestRecord2792155834/002/audit.log\" (the file that was being read is gone; accepted: the node lost its disk)"
          },
          {
            "cause": "NoProbe",
            "from": "2026-12-29T14:46:06.44895Z",
            "until": "2026-12-29T14:46:48.054242Z",
            "detail": "no probe got through the audit log to the archive",
            "remedy": "Run mintlog gaps."
          },
          {
            "cause": "NoProbe",
            "from": "2026-12-29T14:47:00.601696Z",
            "detail": "no newer probe has got through the audit log to the archive",
            "remedy": "Run mintlog doctor."
          }
        ]
      },
      "notes": [
        "Accounts checked in the Credential view: 1."
      ],
      "doubts": [
        {
          "cause": "NotChecked",
          "from": "2026-12-29T13:46:10Z",
          "detail": "the Credential view may lack logins: these AccountSets are not ready: shop/orders"
        }
      ]
    }
  varies:
  - notes
  - coverage
- output: csv
  run: mintlog exposure olga -n shop $SINCE -o csv | grep -E '^(ACTION|Rotate),'
  stdout: |
    ACTION,KIND,NAMESPACE,NAME,ACCESS,TIME,STATE,CHANGED_AT,CHANGED_BY,ID,DETAIL,REASON,RELEASE,SECRETS,FIRST_TIME,LAST_TIME,ADDRESSES,USER_AGENTS,TOKENS,ISSUED_TOKENS,EXEC_COMMANDS,SAFE_COMMAND,CHANGED_FOR
    Rotate,Password,shop,orders.app,minted,2026-12-29T14:43:48.159Z,Current,,,1412e5ef5d2eb01266ef6d54bdcce784,kubectl credentials mint orders.app -n shop --if-id 1412e5ef5d2eb01266ef6d54bdcce784,,,,2026-12-29T14:43:48.129Z,2026-12-29T14:43:48.129Z,127.0.0.1,Go-http-client/2.0,X509SHA256=8326a7849c3696dcf1ccb2842a5ad1f24e944ac9c4c4c29e252baaf72e9e068b,,,kubectl credentials mint orders.app -n shop --if-id 1412e5ef5d2eb01266ef6d54bdcce784 --unless-switched,
- exit: 1
  run: mintlog exposure olga -n shop $SINCE --exit-code
- exit: 1
  run: mintlog gaps accept
- run: kubectl annotate -n mintlog configmap mintlog-seals credentials.cozystack.io/accepted-gaps-
- output: json
  run: mintlog verify $SINCE -o json
  stdout: |
    {
        "result": "Inconclusive",
        "log": {
            "rows": 90,
            "batches": 21,
            "since": "2026-12-29T14:43:38.68196Z",
            "unsigned": 0,
            "first": "2026-12-29T14:43:38.081406Z",
            "last": "2026-12-29T14:47:02.083911Z",
            "differences": null,
            "doubts": [
                {
                    "reason": "NoProbe",
                    "message": "no probe got through the audit log to the archive",
                    "first": "2026-12-29T14:46:06.44895Z",
                    "last": "2026-12-29T14:46:48.054242Z"
                },
                {
                    "reason": "NoProbe",
                    "message": "no newer probe has got through the audit log to the archive",
                    "first": "2026-12-29T14:47:00.601696Z"
                }
            ],
            "changeRows": 26
        },
        "accounts": 7,
        "histories": null,
        "gaps": [
            {
                "source": "file:/tmp/TestRecord2792155834/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-29T14:46:10Z",
                "until": "2026-12-29T14:46:22.827969Z",
                "foundAt": "2026-12-29T14:46:17.827969Z"
            }
        ],
        "losses": [
            {
                "id": "8ea4fb71d510",
                "source": "archive:probes",
                "reason": "no probe got through",
                "from": "2026-12-29T14:46:06.44895Z",
                "until": "2026-12-29T14:46:48.054242Z",
                "foundAt": "2026-12-29T14:46:48.054242Z"
            },
            {
                "id": "180b303b9045",
                "source": "file:/tmp/TestRecord2792155834/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-29T14:46:10Z",
                "until": "2026-12-29T14:46:22.827969Z",
                "foundAt": "2026-12-29T14:46:17.827969Z"
            }
        ]
    }
  varies:
  - message
  - until
- exit: 1
  run: mintlog verify $SINCE --strict
- exit: 1
  run: mintlog gaps accept 000000000000 --reason lost
- run: mintlog gaps accept $(mintlog gaps -o json | sed -E 's/.*"id":"([^"]+)".*/\1/')
    --reason lost
- output: json
  run: mintlog gaps -o json
  stdout: |
    {"source":"archive:probes","reason":"no probe got through","from":"2026-12-29T14:46:06.44895Z","until":"2026-12-29T14:46:48.054242Z","foundAt":"2026-12-29T14:46:48.054242Z","acceptedAt":"2026-12-29T14:51:40Z","acceptedReason":"lost","id":"8ea4fb71d510"}
    {"source":"file:/tmp/TestRecord2792155834/002/audit.log","reason":"the file that was being read is gone","from":"2026-12-29T14:46:10Z","until":"2026-12-29T14:46:22.827969Z","foundAt":"2026-12-29T14:46:17.827969Z","acceptedAt":"2026-12-29T14:51:40Z","acceptedReason":"lost","id":"180b303b9045"}
  varies:
  - acceptedAt
- run: kubectl annotate secret postgres-orders.restored.account postgres-orders.minted.account
    credentials.cozystack.io/history-
- run: mintlog verify $SINCE --repair >/dev/null; mintlog verify $SINCE
- output: json
  run: kubectl get secret postgres-orders.restored.account postgres-orders.minted.account
    -o 'jsonpath={.items[*].metadata.annotations.credentials\.cozystack\.io/history}'
  stdout: '{"entries":[{"id":"f7d86b2a044608d67c6a5d8d0374b81e","revision":2,"by":"jane","response":"Success"}],"findings":[{"type":"Restored","revision":2,"message":"This
    operation was committed to a Secret that has since been replaced by a copy, for
    example from a backup. The password is the one in the copy."},{"type":"Uncommitted","message":"The
    audit log reports that a Mint received at 2026-12-29T14:43:44.781987Z succeeded,
    and the ledger does not have it. The Secret was restored to an earlier state,
    or the response did not come from the mint server."}]} {"entries":[{"id":"574679fb60f94be8551271ea0abc89ce","revision":6,"by":"jane","response":"Success"},{"id":"6c190d8c3e07762342e2341fbd8d782f","revision":5,"by":"system:serviceaccount:tenant-acme:tenant-acme","response":"Success"},{"id":"c26aea4f784266b49e7c2352e4e1fc7b","revision":4,"by":"jane","response":"Success"},{"id":"28edfddb671a838b14e315d7fba931de","revision":3,"by":"jane","impersonatedBy":"root","response":"Success"},{"id":"45dafafd9ad857b6df6716e15c3d6db0","revision":2,"by":"jane","response":"Success"}]}'
- run: export KUBECONFIG=/dev/null; kubectl -s $MINTLOG_VICTORIALOGS create --raw
    '/insert/jsonline?_stream_fields=log_source,stage,verb' -f contradicting-row.json
    && kubectl -s $MINTLOG_VICTORIALOGS get --raw /internal/force_flush
- output: json
  run: mintlog who $SINCE postgres-orders.minted -o json
  stdout: |
    {"time":"2026-12-29T14:43:48.685409Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"de479fde-ef7c-4a33-b83d-a6f1ccdb31c2","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"e4c1dc27900b674664bf39fca62598728319dadb584eaab94b240bf2aa07ad32","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"574679fb60f94be8551271ea0abc89ce","operation":"Revoke","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
    {"time":"2026-12-29T14:43:47.462742Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"system:serviceaccount:tenant-acme:tenant-acme","token":"JTI=f0a15431-ed74-4b09-9556-4ccabb166c36","pod":"job","node":"worker","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"8fd88284-568b-449a-ae0b-8865b5daffc0","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"7c56bf666b3fcae295cf5492927a0945c73acc5ad6281407735f108771d984ed","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"6c190d8c3e07762342e2341fbd8d782f","operation":"Revoke","credentialID":"JTI=f0a15431-ed74-4b09-9556-4ccabb166c36"}
    {"time":"2026-12-29T14:43:38.601348Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"8285b6f3-fb5b-483f-8931-91c7325b5300","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"9025a61262e72c12e9e6fd2e80f37e0cac03ed18ac6f81274a82827e35cf137d","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"c26aea4f784266b49e7c2352e4e1fc7b","operation":"Revoke","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
    {"time":"2026-12-29T14:43:38.432602Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=a7536db5719df2811373e22e47632b8d7e719be0388388c3b2e0d6d31f59875b","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"2f61b8e2-2119-4428-b92f-703db51ecbc6","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"972d6c8869e5b0769cf2df9737cc6ba3d9895d4c615cfc9e8623014b932589df","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"28edfddb671a838b14e315d7fba931de","operation":"Mint","through":"root","credentialID":"X509SHA256=a7536db5719df2811373e22e47632b8d7e719be0388388c3b2e0d6d31f59875b"}
    {"time":"2026-12-29T14:43:38.303308Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"f8238ac2-4e8d-4768-ba22-aa456d67d5bc","accountUID":"17d8a754-5a92-41e0-be61-ca2189e7faba","eventID":"de92c6c5896dc46433093213bfaca6b14b514a2949acdce56d65885bfcab0509","kind":"Mint","committed":true,"signature":"Signed","contradicted":true,"source":"AuditLog","operationID":"45dafafd9ad857b6df6716e15c3d6db0","operation":"Mint","credentialID":"X509SHA256=813f2f39dffa90086fc2c3a974c7970005efa6ef0ece2782b9db4de51d0a857e"}
    {"time":"2026-12-29T14:43:38.086701Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"d982d45b-a1ba-4d35-bd61-9dcc996c4934","eventID":"c10318460264eaf4dc7beb3ee85082286da2045ae3fdc092386d8280ec21e52a","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=d24bc9cb-35b3-4c65-98b4-f220003fe94c"}
- exit: 1
  output: json
  run: mintlog verify $SINCE -o json
  stdout: |
    {
        "result": "Tampered",
        "log": {
            "rows": 90,
            "batches": 21,
            "since": "2026-12-29T14:43:38.68196Z",
            "unsigned": 0,
            "first": "2026-12-29T14:43:38.081406Z",
            "last": "2026-12-29T14:47:02.083911Z",
            "differences": [
                {
                    "fault": "Contradicting",
                    "namespace": "tenant-acme",
                    "first": "2026-12-29T14:43:38.303308Z",
                    "last": "2026-12-29T14:43:38.303308Z",
                    "rows": 1
                }
            ],
            "doubts": [
                {
                    "reason": "NoProbe",
                    "message": "no newer probe has got through the audit log to the archive",
                    "first": "2026-12-29T14:47:00.601696Z"
                }
            ],
            "changeRows": 26
        },
        "accounts": 7,
        "histories": null,
        "gaps": [
            {
                "source": "archive:probes",
                "reason": "no probe got through",
                "from": "2026-12-29T14:46:06.44895Z",
                "until": "2026-12-29T14:46:48.054242Z",
                "foundAt": "2026-12-29T14:46:48.054242Z",
                "acceptedAt": "2026-12-29T14:51:40Z",
                "acceptedReason": "lost"
            },
            {
                "source": "file:/tmp/TestRecord2792155834/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-29T14:46:10Z",
                "until": "2026-12-29T14:46:22.827969Z",
                "foundAt": "2026-12-29T14:46:17.827969Z",
                "acceptedAt": "2026-12-29T14:51:40Z",
                "acceptedReason": "lost"
            }
        ]
    }
  varies:
  - message
  - until
  - acceptedAt
- run: kubectl annotate --overwrite secret postgres-orders.patched.account credentials.cozystack.io/ledger=broken
- exit: 1
  output: json
  run: mintlog verify $SINCE -o json
  stdout: |
    {
        "result": "Tampered",
        "log": {
            "rows": 90,
            "batches": 21,
            "since": "2026-12-29T14:43:38.68196Z",
            "unsigned": 0,
            "first": "2026-12-29T14:43:38.081406Z",
            "last": "2026-12-29T14:47:02.083911Z",
            "differences": [
                {
                    "fault": "Contradicting",
                    "namespace": "tenant-acme",
                    "first": "2026-12-29T14:43:38.303308Z",
                    "last": "2026-12-29T14:43:38.303308Z",
                    "rows": 1
                }
            ],
            "doubts": [
                {
                    "reason": "NoProbe",
                    "message": "no newer probe has got through the audit log to the archive",
                    "first": "2026-12-29T14:47:00.601696Z"
                }
            ],
            "changeRows": 26
        },
        "accounts": 6,
        "histories": null,
        "unverified": [
            {
                "namespace": "tenant-acme",
                "credential": "postgres-orders.patched",
                "reason": "BrokenLedger",
                "message": "its ledger is unreadable"
            }
        ],
        "gaps": [
            {
                "source": "archive:probes",
                "reason": "no probe got through",
                "from": "2026-12-29T14:46:06.44895Z",
                "until": "2026-12-29T14:46:48.054242Z",
                "foundAt": "2026-12-29T14:46:48.054242Z",
                "acceptedAt": "2026-12-29T14:51:40Z",
                "acceptedReason": "lost"
            },
            {
                "source": "file:/tmp/TestRecord2792155834/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-29T14:46:10Z",
                "until": "2026-12-29T14:46:22.827969Z",
                "foundAt": "2026-12-29T14:46:17.827969Z",
                "acceptedAt": "2026-12-29T14:51:40Z",
                "acceptedReason": "lost"
            }
        ]
    }
  varies:
  - message
  - until
  - acceptedAt
- as: jane
  output: json
  run: kubectl-credentials history postgres-orders.patched -o json
  stdout: |
    {
        "kind": "Credential",
        "apiVersion": "credentials.cozystack.io/v1alpha1",
        "metadata": {
            "name": "postgres-orders.patched",
            "namespace": "tenant-acme",
            "uid": "4f9554a7-ea02-47ef-a43f-1c22aa1f9328",
            "resourceVersion": "946",
            "creationTimestamp": "2026-12-29T14:43:38Z",
            "labels": {
                "apps.cozystack.io/application.group": "apps.cozystack.io",
                "apps.cozystack.io/application.kind": "Postgres",
                "apps.cozystack.io/application.name": "orders"
            }
        },
        "spec": {
            "application": {
                "kind": "Postgres",
                "name": "orders"
            },
            "username": "patched",
            "format": "sha256",
            "nextFormat": "sha256"
        },
        "status": {
            "password": {
                "origin": "NotIssued",
                "age": "Unknown"
            },
            "engine": {
                "state": "Unknown",
                "message": "the stored password was not written by mintlog"
            },
            "findings": [
                {
                    "type": "BrokenLedger",
                    "message": "the account's ledger cannot be read; the next mint or revoke starts a new one"
                }
            ]
        }
    }
  varies:
  - resourceVersion
  - message
- exit: 1
  key: check
  output: json
  run: mintlog doctor --wait 1s -o json
  stdout: |
    {
        "checks": [
            {
                "check": "pods",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "not checked: mintlog has no pods in the namespace mintlog: its components run elsewhere",
                        "skipped": true
                    }
                ],
                "seconds": 0.046,
                "skipped": true
            },
            {
                "check": "api-service",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "Available, served by mintlog/mint:21405"
                    }
                ],
                "seconds": 0.021
            },
            {
                "check": "front-proxy",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "only front-proxy-client can assert user identities, and its CA is separate from the client CA"
                    },
                    {
                        "verdict": "OK",
                        "seen": "the front proxy's CA is valid until 2027-01-28"
                    }
                ],
                "seconds": 0.02
            },
            {
                "check": "policies",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "mintlog-account-secrets is bound and denied the test write"
                    },
                    {
                        "verdict": "OK",
                        "seen": "mintlog-grants is bound and denied the test write"
                    },
                    {
                        "verdict": "OK",
                        "seen": "mintlog-records is bound and denied the test write"
                    },
                    {
                        "verdict": "OK",
                        "seen": "mintlog-applications is bound and denied the test write"
                    },
                    {
                        "verdict": "OK",
                        "seen": "mintlog-accountsets exists and is bound"
                    }
                ],
                "seconds": 0.068
            },
            {
                "check": "definitions",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "1 kind is served: Postgres"
                    }
                ],
                "seconds": 0.029
            },
            {
                "check": "enrolments",
                "verdict": "WARN",
                "findings": [
                    {
                        "verdict": "WARN",
                        "seen": "enrolled without an application of a served kind: tenant-beta, tenant-root",
                        "mend": "mintlog unenroll NAMESPACE, unless you plan to add applications: the mint server can read every Secret there"
                    },
                    {
                        "verdict": "OK",
                        "seen": "4 namespaces are enrolled"
                    }
                ],
                "seconds": 0.055
            },
            {
                "check": "grants",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "the projector can access 7 account Secrets"
                    }
                ],
                "seconds": 0.055
            },
            {
                "check": "events",
                "verdict": "FAIL",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "a dry-run mint of shop/orders.app succeeded in 15ms (audit id 635f9ec2-97a4-4797-bf70-73fe92169a3b)"
                    },
                    {
                        "verdict": "FAIL",
                        "seen": "none of its audit events arrived in the archive within 1s: new operations will be Unattributed",
                        "mend": "check that ingest, the stream and the archiver run, and that kube-apiserver writes an audit log; with --nats this check identifies the component"
                    }
                ],
                "seconds": 1.067
            },
            {
                "check": "stream",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "not checked: --nats was not given (the stream of mintlog all is embedded and has no listener)",
                        "skipped": true
                    }
                ],
                "seconds": 0.023,
                "skipped": true
            },
            {
                "check": "archive",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "the archive responds and keeps events for 3.65e+04 days; the mint server expects 30 days"
                    }
                ],
                "seconds": 0.022
            },
            {
                "check": "coverage",
                "verdict": "FAIL",
                "findings": [
                    {
                        "verdict": "FAIL",
                        "seen": "probes are sent, but the last one that reached the archive is 4m58s old: time since then is not covered",
                        "mend": "follow docs/alerts.md, MintlogWatermarkStale: the audit policy must log patches of Secrets, and the archiver's --own-user must include the projector's username"
                    },
                    {
                        "verdict": "OK",
                        "seen": "1 of 1 kube-apiserver address answered the last probes"
                    }
                ],
                "seconds": 0.017
            },
            {
                "check": "histories",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "6 accounts have their newest operation attributed"
                    }
                ],
                "seconds": 0.033
            },
            {
                "check": "api",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "the mint server responds through kube-apiserver"
                    }
                ],
                "seconds": 0.054
            },
            {
                "check": "serving-certificate",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "the APIService's CA is valid until 2027-01-28"
                    },
                    {
                        "verdict": "OK",
                        "seen": "the serving certificate is valid until 2027-01-28"
                    }
                ],
                "seconds": 0.032
            },
            {
                "check": "clocks",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "the clock of this machine is in sync with kube-apiserver"
                    },
                    {
                        "verdict": "OK",
                        "seen": "the clock of the mint server is in sync with kube-apiserver"
                    },
                    {
                        "verdict": "OK",
                        "seen": "the clock of VictoriaLogs is in sync with kube-apiserver"
                    }
                ],
                "seconds": 0.023
            },
            {
                "check": "log-format",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "not checked: ingest runs in no pod of the chart, and --metrics was not given",
                        "skipped": true
                    }
                ],
                "seconds": 0.023,
                "skipped": true
            },
            {
                "check": "webhook-clients",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "not checked: ingest runs in no pod of the chart, and --metrics was not given",
                        "skipped": true
                    }
                ],
                "seconds": 0.023,
                "skipped": true
            },
            {
                "check": "rotations",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "not checked: no rotation is declared",
                        "skipped": true
                    }
                ],
                "seconds": 0.037,
                "skipped": true
            }
        ],
        "verdict": "FAIL"
    }
  varies:
  - verdict
  - seen
  - mend
  - seconds
- run: mintlog enrolled
- run: mintlog enroll tenant-beta --dry-run
- exit: 1
  run: mintlog enroll absent
- exit: 1
  run: mintlog enroll tenant-beta --mint-service-account absent --dry-run
- run: mintlog unenroll tenant-beta --dry-run
- run: mintlog migrate plan tenant-acme
- exit: 1
  run: mintlog migrate plan tenant-beta
- run: mintlog migrate status tenant-acme
- run: mintlog migrate convert tenant-acme
- run: mintlog migrate finish tenant-acme --timeout 0
- run: mintlog migrate undo tenant-acme
- exit: 1
  run: mintlog kms grant -n tenant-acme absent --print
- exit: 1
  run: mintlog signing-key --kubeconfig "$KUBECONFIG" --secret absent
- run: kubectl -n mintlog create secret generic key && mintlog signing-key --kubeconfig
    "$KUBECONFIG" --secret key
- exit: 1
  run: mintlog certificates --kubeconfig "$KUBECONFIG" --serving absent=absent.mintlog.svc
- run: kubectl-credentials switch orders.blue orders.green --to-secret orders-db --restart
    deploy/orders --settle 1ms --dry-run
- run: kubectl patch deploy orders --subresource status --type merge -p '{"status":{"observedGeneration":100,"replicas":1,"updatedReplicas":1,"readyReplicas":1,"availableReplicas":1}}'
- run: kubectl-credentials switch orders.blue orders.green --to-secret orders-db --restart
    deploy/orders --settle 1ms --timeout 1m
- output: json
  run: kubectl get secret orders-db -o 'jsonpath={.data}'
  stdout: '{"password":"QzZUN0tzeHJyaUQ1OG42VFQ2MnMyNVYzWGFERnZpMFY=","username":"Z3JlZW4="}'
- output: text
  run: kubectl get secret orders.blue.account orders.green.account -o 'jsonpath={.items[*].metadata.annotations.credentials\.cozystack\.io/origin}'
  stdout: Revoked Minted
- run: kubectl-credentials switch orders.blue orders.green --to-secret orders-db --restart
    deploy/orders --settle 1ms --if-older 36500d
- exit: 5
  run: kubectl-credentials mint orders.green --unless-switched --yes
- exit: 2
  run: kubectl-credentials adopt cluster/orders
- exit: 4
  run: kubectl-credentials adopt cluster/absent --every 30d --dry-run
- exit: 2
  run: kubectl-credentials switch orders.blue --to-secret orders-db
- run: kubectl-credentials revoke orders.green --if-older 36500d --yes
- as: jane
  exit: 2
  run: kubectl-credentials mint postgres-orders.unread
- as: ivan
  exit: 3
  run: kubectl-credentials mint postgres-orders.unread --yes
- as: jane
  exit: 4
  run: kubectl-credentials mint absent.account --yes
- as: jane
  exit: 5
  run: kubectl-credentials mint postgres-orders.unread --if-revision 1
- as: jane
  exit: 5
  run: kubectl-credentials mint postgres-orders.unread --if-origin NotIssued
- as: jane
  output: text
  run: kubectl-credentials mint postgres-orders.unread --yes --dry-run=server
- as: jane
  output: text
  run: kubectl-credentials mint postgres-orders.unread --yes
  stdout: |
    PASSWORD
- as: jane
  output: json
  run: kubectl-credentials mint postgres-orders.unread --yes -o json
  stdout: |
    {"namespace":"tenant-acme","name":"postgres-orders.unread","username":"unread","password":"3vzccNtsln9hEaS8wsZEDoKvrsPA02Qo","id":"b22f12f2b611eb2e57edd77ee5e719f7","revision":4,"at":"2026-12-29T14:52:04.541068Z"}
  varies:
  - password
  - id
  - at
- as: jane
  output: json
  run: kubectl-credentials mint postgres-orders.unread --yes -o secret --host db:5432
  stdout: |
    apiVersion: v1
    data:
      host: ZGI6NTQzMg==
      password: SWs3R2FQb3N3YU1WclhjZUV0emFBVFpETWllOGs5ZVQ=
      username: dW5yZWFk
    kind: Secret
    metadata:
      name: postgres-orders.unread
      namespace: tenant-acme
    type: kubernetes.io/basic-auth
  varies:
  - password
- as: jane
  output: text
  run: kubectl-credentials mint postgres-orders.unread --yes -o env --host db --port
    5432 --database shop
  stdout: |
    CREDENTIAL_USERNAME='unread'
    CREDENTIAL_PASSWORD='PASSWORD'
    CREDENTIAL_HOST='db'
    CREDENTIAL_PORT='5432'
    CREDENTIAL_DATABASE='shop'
- as: jane
  output: text
  run: kubectl-credentials mint postgres-orders.unread --yes -o dotenv --host db:5432
  stdout: |
    CREDENTIAL_USERNAME=unread
    CREDENTIAL_PASSWORD=PASSWORD
    CREDENTIAL_HOST=db
    CREDENTIAL_PORT=5432
- as: jane
  output: text
  run: kubectl-credentials mint postgres-orders.unread --yes -o pgpass --host db:5432
  stdout: |
    db:5432:*:unread:PASSWORD
- as: jane
  output: text
  run: kubectl-credentials mint postgres-orders.unread --yes -o uri --host db:5432
    --database shop
  stdout: |
    postgresql://unread:PASSWORD@db:5432/shop
- as: jane
  output: text
  run: kubectl-credentials mint postgres-orders.unread --yes -o netrc --host db
  stdout: |
    machine db login unread password PASSWORD
- as: jane
  output: text
  run: kubectl-credentials mint postgres-orders.unread --yes -o netrc --host db:8123
  stdout: |
    machine db:8123 login unread password PASSWORD
- as: jane
  output: text
  run: kubectl-credentials mint postgres-orders.unread --yes --to-file password &&
    cat password
  stdout: PASSWORD
- as: jane
  exit: 5
  run: kubectl-credentials revoke postgres-orders.unread --yes --if-revision 1
- as: jane
  output: text
  run: kubectl-credentials revoke postgres-orders.unread --yes
