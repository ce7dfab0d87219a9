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
    TIME,NAMESPACE,CREDENTIAL,OPERATION,WHO,THROUGH,WITH,ANSWER,EFFECT,KIND,PERSON,SIGNATURE,SOURCE
- output: json
  run: mintlog who --log "$AUDIT_LOG" -o json
  stdout: |
    {"time":"2026-12-26T15:51:28.521981Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Write","effect":"Done","who":"ivan","token":"X509SHA256=f4a14f59a04254a1c5c4b486ced959a95538a9202dbea08dd700177cca7aae4f","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"c80389dd-3819-4070-82a0-41c555bf60a4","eventID":"6f29b6a936f02e23827b70bdcc56276d9a9c9e1c7f94b90c63a1d433e46b87ce","kind":"ForeignWrite","signature":"Unchecked","source":"AuditLog","credentialID":"X509SHA256=f4a14f59a04254a1c5c4b486ced959a95538a9202dbea08dd700177cca7aae4f"}
    {"time":"2026-12-26T15:50:50.845439Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"da04857b-f0e9-44f9-9904-0759da59d4ec","accountUID":"82ce899c-1c76-4024-af3c-6b9c86b09b34","eventID":"d734b1a77dfa2db3f2d61e8d07af77ce22baa8e7903e115b1b194d0e9c5b0603","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
- output: json
  run: mintlog who --log changes.log -o json
  stdout: |
    {"time":"2026-12-25T23:42:52.190529Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Write","effect":"Done","who":"ivan","token":"X509SHA256=91089def821526265e8bd708898b033c057ecf727be8fa60aa54209a448b94de","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"848d1910-1c90-4f23-b725-e28be55e7208","eventID":"932693dfe9977e9230818c6352f5cbc9b2ed34c273728a5874aa2c8ddd032e61","kind":"Metadata","passwordUnchanged":true,"signature":"Unchecked","source":"AuditLog","credentialID":"X509SHA256=91089def821526265e8bd708898b033c057ecf727be8fa60aa54209a448b94de"}
    {"time":"2026-12-25T23:42:15.576624Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=7f9ccd19936a7b81ff03bfff55eb157c84d2593749c00d57c1bfe82401a9ed6b","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"313c6ba7-1957-4ec4-982e-e032aefcad54","accountUID":"b770d999-af2d-4b29-80ac-6e9d303eceb4","eventID":"0e0af9687729d2fc8886d8554e806265a89979b16c69bd2da67c31f4813eb5a2","kind":"Mint","committed":true,"person":"jane@example.com","personSource":"user.extra.sessionName","signature":"Unchecked","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=7f9ccd19936a7b81ff03bfff55eb157c84d2593749c00d57c1bfe82401a9ed6b"}
- output: csv
  run: mintlog who --log changes.log -o csv
  stdout: |
    TIME,NAMESPACE,CREDENTIAL,OPERATION,WHO,THROUGH,WITH,ANSWER,EFFECT,KIND,PERSON,SIGNATURE,SOURCE
    2026-12-25T23:42:52.190Z,tenant-acme,postgres-orders.unread,Write,ivan,,X509SHA256=91089def821526265e8bd708898b033c057ecf727be8fa60aa54209a448b94de,200,Done,Metadata,,Unchecked,AuditLog
    2026-12-25T23:42:15.576Z,tenant-acme,postgres-orders.unread,Mint,jane,,X509SHA256=7f9ccd19936a7b81ff03bfff55eb157c84d2593749c00d57c1bfe82401a9ed6b,201,Done,Mint,jane@example.com,Unchecked,AuditLog
- exit: 1
  run: mintlog who --log secrets.log --since nonsense
- output: json
  run: mintlog ingest check secrets.log -o json
  stdout: |
    {"files":[{"file":"secrets.log","format":"plain","problems":[],"counts":{"bytes":26050,"lines":32,"events":32,"mint":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"revoke":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"writes":0,"unreadable":0,"unreadableBytes":0,"noLineBreak":0,"missingDecision":0}}],"total":{"bytes":26050,"lines":32,"events":32,"mint":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"revoke":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"writes":0,"unreadable":0,"unreadableBytes":0,"noLineBreak":0,"missingDecision":0}}
- output: json
  run: mintlog ingest check --all -o json - <"$AUDIT_LOG"
  stdout: |
    {"files":[{"file":"-","format":"plain","problems":[],"counts":{"bytes":91075,"lines":83,"events":83,"mint":{"requestReceived":1,"responseComplete":1,"panic":0,"other":0},"revoke":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"writes":3,"unreadable":0,"unreadableBytes":0,"noLineBreak":0,"missingDecision":0}}],"total":{"bytes":91075,"lines":83,"events":83,"mint":{"requestReceived":1,"responseComplete":1,"panic":0,"other":0},"revoke":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"writes":3,"unreadable":0,"unreadableBytes":0,"noLineBreak":0,"missingDecision":0}}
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
          "state": "NotWritten"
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
          "changedBy": "ops"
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
          "state": "NotWritten"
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
          "changedBy": "ops"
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
          "state": "NotWritten"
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
          "changedBy": "ops"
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
    ACTION,KIND,NAMESPACE,NAME,ACCESS,TIME,STATE,CHANGED_AT,CHANGED_BY,ID,DETAIL
    Rotate,Secret,shop,stripe-key,read,2026-12-25T06:00:00.000Z,NotWritten,,,,
- exit: 1
  run: mintlog-audit exposure maria --log exposure.log --exit-code
- run: mintlog-audit exposure tom --log exposure.log --exit-code
- exit: 1
  run: mintlog-audit exposure tom --log exposure.log --since 2026-12-01 --exit-code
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
          "state": "NotWritten"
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
          "changedBy": "ops"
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
  run: mintlog replay
- output: json
  run: mintlog who $SINCE -o json
  stdout: |
    {"time":"2026-12-26T15:51:28.521981Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Write","effect":"Done","who":"ivan","token":"X509SHA256=f4a14f59a04254a1c5c4b486ced959a95538a9202dbea08dd700177cca7aae4f","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"c80389dd-3819-4070-82a0-41c555bf60a4","eventID":"6f29b6a936f02e23827b70bdcc56276d9a9c9e1c7f94b90c63a1d433e46b87ce","kind":"ForeignWrite","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=f4a14f59a04254a1c5c4b486ced959a95538a9202dbea08dd700177cca7aae4f"}
    {"time":"2026-12-26T15:50:50.845439Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"da04857b-f0e9-44f9-9904-0759da59d4ec","accountUID":"82ce899c-1c76-4024-af3c-6b9c86b09b34","eventID":"d734b1a77dfa2db3f2d61e8d07af77ce22baa8e7903e115b1b194d0e9c5b0603","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"a7d68a735e55bd63ca4e24104f877871","operation":"Mint","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
    {"time":"2026-12-26T15:48:19.226925Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"d5fddc0f-26a7-4f04-8695-839996ccf380","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"095ce693e24925732f371542f9376f1a6494c847b0817499caab1f5f387cb667","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"2bfc66619f389665a9b0a51520dfc29b","operation":"Revoke","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
    {"time":"2026-12-26T15:48:18.484185Z","namespace":"shop","credential":"orders.reports","what":"Delete","effect":"Done","who":"ivan","token":"X509SHA256=f4a14f59a04254a1c5c4b486ced959a95538a9202dbea08dd700177cca7aae4f","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"a4f9d544-135b-43a7-a86f-6f1a73b8fbdd","accountUID":"d47a9d0c-8cc3-4e5d-bbd6-aec3c8a0615c","eventID":"b0b9985c0758bc020ea4b642177f3663887bedf7f4a9ff7388ecd51de89cc52a","kind":"Delete","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=f4a14f59a04254a1c5c4b486ced959a95538a9202dbea08dd700177cca7aae4f"}
    {"time":"2026-12-26T15:48:18.104368Z","namespace":"shop","credential":"orders.reports","what":"Mint","effect":"Done","who":"olga","token":"X509SHA256=18ab826eeed61319e299786fadb6d08ada9577c63825870f02373e1e3b0357e0","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"fb3ef0d5-90c7-4eea-96d8-ad8f90cc5adf","accountUID":"d47a9d0c-8cc3-4e5d-bbd6-aec3c8a0615c","eventID":"e7208b7ee0225b158a1cb7fd2bd50a7a7ccc53de6f88b9eb99248879a814b532","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=18ab826eeed61319e299786fadb6d08ada9577c63825870f02373e1e3b0357e0"}
    {"time":"2026-12-26T15:48:18.004861Z","namespace":"shop","credential":"orders.app","what":"Mint","effect":"Done","who":"olga","token":"X509SHA256=18ab826eeed61319e299786fadb6d08ada9577c63825870f02373e1e3b0357e0","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"87707ff8-42f1-4e59-83a8-7713acdfba5c","accountUID":"23176534-abc4-415e-ba5f-a543235dc72c","eventID":"f34b3049ad6e5a72f5794b6ce093972cd3c23466dd03534f662bd1a89ebbae09","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"a2021da9fa5ececa40a5187ee19b8887","operation":"Mint","credentialID":"X509SHA256=18ab826eeed61319e299786fadb6d08ada9577c63825870f02373e1e3b0357e0"}
    {"time":"2026-12-26T15:48:17.81586Z","namespace":"shop","credential":"orders.reports","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"ee9a0ff7-6d02-4ced-bc24-a7165836dd93","eventID":"db5a739c75c8bdd4fa50bab3b22b7ecff6c639946eb46f6ebcbe6be7007dbbc6","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845"}
    {"time":"2026-12-26T15:48:17.815013Z","namespace":"shop","credential":"orders.app","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"1da80ee8-6dfa-411d-a638-91b74a76faef","eventID":"fbd2725607ac0515b2c15d5d00477db14840af1d02da2fbafb27229c8d12e325","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845"}
    {"time":"2026-12-26T15:48:16.932069Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"system:serviceaccount:tenant-acme:tenant-acme","token":"JTI=82f28947-25b0-4d61-8bca-3a22d51cc999","pod":"job","node":"worker","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"e4fe82b8-b343-4415-9025-983e21cf86be","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"ae5d2c78bcd4d27c73cde9e73c622f0341feb19d4f7700fa85255282b5db9b84","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"4d45dfe68d9e2b87ee17a07e2b2943c1","operation":"Revoke","credentialID":"JTI=82f28947-25b0-4d61-8bca-3a22d51cc999"}
    {"time":"2026-12-26T15:48:15.315522Z","namespace":"tenant-acme","credential":"orders.green","what":"Mint","effect":"Done","who":"cluster-admin","token":"X509SHA256=f5f1260de06a380d2886ecfa8c4c9ebeb57575a1e5f422c8e35adc0b0dd06136","address":"127.0.0.1","userAgent":"kubectl-credentials/v0.4.0 (linux/amd64)","code":201,"stage":"ResponseComplete","auditID":"5fe66de5-a980-4b0b-b84a-26bb44720129","accountUID":"ea18c1bd-24b6-4a7f-aa76-f0a35d80425c","eventID":"3ecae33955d2122d901d9902d700be8e496698eb2b00ed4b4ace6e12cca1e8e9","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"9a5f032ce7002524dc6f5eabdbc0cef2","operation":"Mint","credentialID":"X509SHA256=f5f1260de06a380d2886ecfa8c4c9ebeb57575a1e5f422c8e35adc0b0dd06136"}
    {"time":"2026-12-26T15:48:14.173277Z","namespace":"tenant-acme","credential":"orders.blue","what":"Mint","effect":"Done","who":"cluster-admin","token":"X509SHA256=f5f1260de06a380d2886ecfa8c4c9ebeb57575a1e5f422c8e35adc0b0dd06136","address":"127.0.0.1","userAgent":"kubectl-credentials/v0.4.0 (linux/amd64)","code":201,"stage":"ResponseComplete","auditID":"90a8033a-b8c4-4ddf-a39c-f106cb5fae24","accountUID":"4f50ae6d-82d9-47aa-b72c-7f7e2a77aa2f","eventID":"5deed2ce593db70ece19b2f63e5928494901502d06a102e20be847151dbd83e6","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"4a4f729469f7414164bfccd82fd40c5c","operation":"Mint","credentialID":"X509SHA256=f5f1260de06a380d2886ecfa8c4c9ebeb57575a1e5f422c8e35adc0b0dd06136"}
    {"time":"2026-12-26T15:48:13.495195Z","namespace":"tenant-acme","credential":"orders.blue","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"584c2eb0-5fb8-4184-9e95-d28d98a43eb5","eventID":"0184a4a94b4dd372a192ef6bf139f544dced90e4626f5ce34adf709c7346eab1","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845"}
    {"time":"2026-12-26T15:48:13.486235Z","namespace":"tenant-acme","credential":"orders.green","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"f9859e90-dd1a-4ec4-b9ce-5a1707652ad9","eventID":"f6c2b89cf4bca74a0bde0ab1fb7d256481c1c41168e9371469ffeb91d9d951bc","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845"}
    {"time":"2026-12-26T15:48:13.091707Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Write","effect":"Done","who":"cluster-admin","token":"X509SHA256=f5f1260de06a380d2886ecfa8c4c9ebeb57575a1e5f422c8e35adc0b0dd06136","address":"127.0.0.1","userAgent":"compat.test/v0.0.0 (linux/amd64) kubernetes/$Format","code":201,"stage":"ResponseComplete","auditID":"89e90f40-e5a5-4b08-9d7a-e394e0c6f0cf","eventID":"8ee31dbed56b772723877654a52d78e0665c3436b7fde7ef1d5c9ac499a42310","kind":"ForeignWrite","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=f5f1260de06a380d2886ecfa8c4c9ebeb57575a1e5f422c8e35adc0b0dd06136"}
    {"time":"2026-12-26T15:48:13.058495Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Delete","effect":"Done","who":"cluster-admin","token":"X509SHA256=f5f1260de06a380d2886ecfa8c4c9ebeb57575a1e5f422c8e35adc0b0dd06136","address":"127.0.0.1","userAgent":"compat.test/v0.0.0 (linux/amd64) kubernetes/$Format","code":200,"stage":"ResponseComplete","auditID":"7ff14f9a-3ce9-4c2f-8b86-fd4f97fa4afe","accountUID":"cc4b4299-2504-4701-ad33-2492dde82a16","eventID":"6b2d1aa65a225f2f902e6e2f8f6551747f8d9ed6dd00f529714a9295f3ca70dc","kind":"Delete","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=f5f1260de06a380d2886ecfa8c4c9ebeb57575a1e5f422c8e35adc0b0dd06136"}
    {"time":"2026-12-26T15:48:12.924022Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Mint","effect":"Undone","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"759be196-499c-4d75-b2d2-159b5b6e0418","accountUID":"cc4b4299-2504-4701-ad33-2492dde82a16","eventID":"4df608cbdfb72726ead496d0f5e8665162aa8bb309da907cb5e142267ae91441","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
    {"time":"2026-12-26T15:48:07.730789Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"aed3901a-d060-40c3-93bd-78de61c3a207","accountUID":"cc4b4299-2504-4701-ad33-2492dde82a16","eventID":"02d9d56ce729a02f30c31262efa3e9a8fe6a6cff4d0ea4c69527d3614e057819","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"2006adc91d13ce4ce6421c79603be3df","operation":"Mint","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
    {"time":"2026-12-26T15:48:07.685629Z","namespace":"tenant-acme","credential":"postgres-orders.patched","what":"Write","effect":"Done","who":"olga","token":"X509SHA256=18ab826eeed61319e299786fadb6d08ada9577c63825870f02373e1e3b0357e0","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"5357f794-ce19-44a3-ac4a-b2894eef2244","eventID":"d138ae47d325f1d6c9db7746fed02b57172119fef80ae1ec4a89c7552c12859a","kind":"ForeignWrite","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=18ab826eeed61319e299786fadb6d08ada9577c63825870f02373e1e3b0357e0"}
    {"time":"2026-12-26T15:48:07.253515Z","namespace":"tenant-acme","credential":"postgres-orders.patched","what":"Write","effect":"Done","who":"ivan","token":"X509SHA256=f4a14f59a04254a1c5c4b486ced959a95538a9202dbea08dd700177cca7aae4f","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"97f02963-4afd-4a2b-9854-a88a753264b4","eventID":"2f4b6f0a1f879023db67c2d7034d44aa3b73201f665ffa187d6ef8bf73eb6727","kind":"ForeignWrite","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=f4a14f59a04254a1c5c4b486ced959a95538a9202dbea08dd700177cca7aae4f"}
    {"time":"2026-12-26T15:48:06.108993Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"11ae6290-298b-4029-a217-2cede36b7152","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"880c0bbb4bcc2f084b103df3aeab84e49e007d1277440248845b61a8260fb80e","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"e8a2f035fdbff5764fc0e8b57510ccc0","operation":"Revoke","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
    {"time":"2026-12-26T15:48:05.780714Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=82c0de0279167ced341d3be75ec3abb76ffc5cbb67862dd0e9a1c4e8ce28c4fc","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"d714f4c9-4930-4eff-a78a-0690e6d257af","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"cb408042d27c616b3b6556bbf4eb080764c30b6644e581dc6c5e2993bfee47f4","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"c4e6d8abd4914bdcfe6e8d2ca011eb35","operation":"Mint","through":"root","credentialID":"X509SHA256=82c0de0279167ced341d3be75ec3abb76ffc5cbb67862dd0e9a1c4e8ce28c4fc"}
    {"time":"2026-12-26T15:48:05.493193Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"7bba4f74-a3ed-4c42-9327-4679bdc23d2d","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"20a163f176fa4a415aeae5b7fdaf9c599ef14cc689af57206534cb3fc783e1a9","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"90d22e2b94d542b8374922e9bfe4d9b1","operation":"Mint","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
    {"time":"2026-12-26T15:48:05.141035Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"78e037a6-318f-405f-9abb-4004292f4cdd","eventID":"175d788faa9e18b2d5415aa95cc7dbbf38f87667b7b91bf29757d978769c469e","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845"}
    {"time":"2026-12-26T15:48:05.140188Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"d7f687cb-3131-48eb-9e11-a4630ce4098b","eventID":"c096a8dd469268e2cda46b7d9ef50ba84c073769fe41d7d044e0e370f8727fad","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845"}
    {"time":"2026-12-26T15:48:05.134188Z","namespace":"tenant-acme","credential":"postgres-orders.patched","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"23e95e57-7866-4180-8173-71691db2a103","eventID":"572ccd5a2661708bc9c70a848d3f604446d80177329bc8019004c0ae445fe48f","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845"}
    {"time":"2026-12-26T15:48:05.132644Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"b56daa81-159c-4def-939d-bd7b3a34b1df","eventID":"15bfc1da2f45ccbb059797114274804f23be8ef08e478a170bf67f8475a10121","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845"}
- output: csv
  run: mintlog who $SINCE -o csv
  stdout: |
    TIME,NAMESPACE,CREDENTIAL,OPERATION,WHO,THROUGH,WITH,ANSWER,EFFECT,KIND,PERSON,SIGNATURE,SOURCE
    2026-12-26T15:51:28.521Z,tenant-acme,postgres-orders.unread,Write,ivan,,X509SHA256=f4a14f59a04254a1c5c4b486ced959a95538a9202dbea08dd700177cca7aae4f,200,Done,ForeignWrite,,Signed,AuditLog
    2026-12-26T15:50:50.845Z,tenant-acme,postgres-orders.unread,Mint,jane,,X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945,201,Done,Mint,,Signed,AuditLog
    2026-12-26T15:48:19.226Z,tenant-acme,postgres-orders.minted,Revoke,jane,,X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945,201,Done,Revoke,,Signed,AuditLog
    2026-12-26T15:48:18.484Z,shop,orders.reports,Delete,ivan,,X509SHA256=f4a14f59a04254a1c5c4b486ced959a95538a9202dbea08dd700177cca7aae4f,200,Done,Delete,,Signed,AuditLog
    2026-12-26T15:48:18.104Z,shop,orders.reports,Mint,olga,,X509SHA256=18ab826eeed61319e299786fadb6d08ada9577c63825870f02373e1e3b0357e0,201,Done,Mint,,Signed,AuditLog
    2026-12-26T15:48:18.004Z,shop,orders.app,Mint,olga,,X509SHA256=18ab826eeed61319e299786fadb6d08ada9577c63825870f02373e1e3b0357e0,201,Done,Mint,,Signed,AuditLog
    2026-12-26T15:48:17.815Z,shop,orders.reports,Create,system:serviceaccount:mintlog:accounts,,JTI=68d0cab1-f216-4b22-b173-4c5b26982845,201,Done,Create,,Signed,AuditLog
    2026-12-26T15:48:17.815Z,shop,orders.app,Create,system:serviceaccount:mintlog:accounts,,JTI=68d0cab1-f216-4b22-b173-4c5b26982845,201,Done,Create,,Signed,AuditLog
    2026-12-26T15:48:16.932Z,tenant-acme,postgres-orders.minted,Revoke,system:serviceaccount:tenant-acme:tenant-acme,,JTI=82f28947-25b0-4d61-8bca-3a22d51cc999 of pod job,201,Done,Revoke,,Signed,AuditLog
    2026-12-26T15:48:15.315Z,tenant-acme,orders.green,Mint,cluster-admin,,X509SHA256=f5f1260de06a380d2886ecfa8c4c9ebeb57575a1e5f422c8e35adc0b0dd06136,201,Done,Mint,,Signed,AuditLog
    2026-12-26T15:48:14.173Z,tenant-acme,orders.blue,Mint,cluster-admin,,X509SHA256=f5f1260de06a380d2886ecfa8c4c9ebeb57575a1e5f422c8e35adc0b0dd06136,201,Done,Mint,,Signed,AuditLog
    2026-12-26T15:48:13.495Z,tenant-acme,orders.blue,Create,system:serviceaccount:mintlog:accounts,,JTI=68d0cab1-f216-4b22-b173-4c5b26982845,201,Done,Create,,Signed,AuditLog
    2026-12-26T15:48:13.486Z,tenant-acme,orders.green,Create,system:serviceaccount:mintlog:accounts,,JTI=68d0cab1-f216-4b22-b173-4c5b26982845,201,Done,Create,,Signed,AuditLog
    2026-12-26T15:48:13.091Z,tenant-acme,postgres-orders.restored,Write,cluster-admin,,X509SHA256=f5f1260de06a380d2886ecfa8c4c9ebeb57575a1e5f422c8e35adc0b0dd06136,201,Done,ForeignWrite,,Signed,AuditLog
    2026-12-26T15:48:13.058Z,tenant-acme,postgres-orders.restored,Delete,cluster-admin,,X509SHA256=f5f1260de06a380d2886ecfa8c4c9ebeb57575a1e5f422c8e35adc0b0dd06136,200,Done,Delete,,Signed,AuditLog
    2026-12-26T15:48:12.924Z,tenant-acme,postgres-orders.restored,Mint,jane,,X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945,201,Undone,Mint,,Signed,AuditLog
    2026-12-26T15:48:07.730Z,tenant-acme,postgres-orders.restored,Mint,jane,,X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945,201,Done,Mint,,Signed,AuditLog
    2026-12-26T15:48:07.685Z,tenant-acme,postgres-orders.patched,Write,olga,,X509SHA256=18ab826eeed61319e299786fadb6d08ada9577c63825870f02373e1e3b0357e0,200,Done,ForeignWrite,,Signed,AuditLog
    2026-12-26T15:48:07.253Z,tenant-acme,postgres-orders.patched,Write,ivan,,X509SHA256=f4a14f59a04254a1c5c4b486ced959a95538a9202dbea08dd700177cca7aae4f,200,Done,ForeignWrite,,Signed,AuditLog
    2026-12-26T15:48:06.108Z,tenant-acme,postgres-orders.minted,Revoke,jane,,X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945,201,Done,Revoke,,Signed,AuditLog
    2026-12-26T15:48:05.780Z,tenant-acme,postgres-orders.minted,Mint,jane,root,X509SHA256=82c0de0279167ced341d3be75ec3abb76ffc5cbb67862dd0e9a1c4e8ce28c4fc,201,Done,Mint,,Signed,AuditLog
    2026-12-26T15:48:05.493Z,tenant-acme,postgres-orders.minted,Mint,jane,,X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945,201,Done,Mint,,Signed,AuditLog
    2026-12-26T15:48:05.141Z,tenant-acme,postgres-orders.restored,Create,system:serviceaccount:mintlog:accounts,,JTI=68d0cab1-f216-4b22-b173-4c5b26982845,201,Done,Create,,Signed,AuditLog
    2026-12-26T15:48:05.140Z,tenant-acme,postgres-orders.minted,Create,system:serviceaccount:mintlog:accounts,,JTI=68d0cab1-f216-4b22-b173-4c5b26982845,201,Done,Create,,Signed,AuditLog
    2026-12-26T15:48:05.134Z,tenant-acme,postgres-orders.patched,Create,system:serviceaccount:mintlog:accounts,,JTI=68d0cab1-f216-4b22-b173-4c5b26982845,201,Done,Create,,Signed,AuditLog
    2026-12-26T15:48:05.132Z,tenant-acme,postgres-orders.unread,Create,system:serviceaccount:mintlog:accounts,,JTI=68d0cab1-f216-4b22-b173-4c5b26982845,201,Done,Create,,Signed,AuditLog
- output: json
  run: mintlog who $SINCE postgres-orders.minted -n tenant-acme -o json
  stdout: |
    {"time":"2026-12-26T15:48:19.226925Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"d5fddc0f-26a7-4f04-8695-839996ccf380","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"095ce693e24925732f371542f9376f1a6494c847b0817499caab1f5f387cb667","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"2bfc66619f389665a9b0a51520dfc29b","operation":"Revoke","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
    {"time":"2026-12-26T15:48:16.932069Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"system:serviceaccount:tenant-acme:tenant-acme","token":"JTI=82f28947-25b0-4d61-8bca-3a22d51cc999","pod":"job","node":"worker","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"e4fe82b8-b343-4415-9025-983e21cf86be","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"ae5d2c78bcd4d27c73cde9e73c622f0341feb19d4f7700fa85255282b5db9b84","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"4d45dfe68d9e2b87ee17a07e2b2943c1","operation":"Revoke","credentialID":"JTI=82f28947-25b0-4d61-8bca-3a22d51cc999"}
    {"time":"2026-12-26T15:48:06.108993Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"11ae6290-298b-4029-a217-2cede36b7152","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"880c0bbb4bcc2f084b103df3aeab84e49e007d1277440248845b61a8260fb80e","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"e8a2f035fdbff5764fc0e8b57510ccc0","operation":"Revoke","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
    {"time":"2026-12-26T15:48:05.780714Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=82c0de0279167ced341d3be75ec3abb76ffc5cbb67862dd0e9a1c4e8ce28c4fc","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"d714f4c9-4930-4eff-a78a-0690e6d257af","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"cb408042d27c616b3b6556bbf4eb080764c30b6644e581dc6c5e2993bfee47f4","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"c4e6d8abd4914bdcfe6e8d2ca011eb35","operation":"Mint","through":"root","credentialID":"X509SHA256=82c0de0279167ced341d3be75ec3abb76ffc5cbb67862dd0e9a1c4e8ce28c4fc"}
    {"time":"2026-12-26T15:48:05.493193Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"7bba4f74-a3ed-4c42-9327-4679bdc23d2d","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"20a163f176fa4a415aeae5b7fdaf9c599ef14cc689af57206534cb3fc783e1a9","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"90d22e2b94d542b8374922e9bfe4d9b1","operation":"Mint","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
    {"time":"2026-12-26T15:48:05.140188Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"d7f687cb-3131-48eb-9e11-a4630ce4098b","eventID":"c096a8dd469268e2cda46b7d9ef50ba84c073769fe41d7d044e0e370f8727fad","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845"}
- output: json
  run: mintlog who $SINCE --by root -o json
  stdout: |
    {"time":"2026-12-26T15:48:05.780714Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=82c0de0279167ced341d3be75ec3abb76ffc5cbb67862dd0e9a1c4e8ce28c4fc","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"d714f4c9-4930-4eff-a78a-0690e6d257af","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"cb408042d27c616b3b6556bbf4eb080764c30b6644e581dc6c5e2993bfee47f4","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"c4e6d8abd4914bdcfe6e8d2ca011eb35","operation":"Mint","through":"root","credentialID":"X509SHA256=82c0de0279167ced341d3be75ec3abb76ffc5cbb67862dd0e9a1c4e8ce28c4fc"}
- output: json
  run: mintlog who $SINCE --operation mint,revoke --limit 2 -o json
  stdout: |
    {"time":"2026-12-26T15:50:50.845439Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"da04857b-f0e9-44f9-9904-0759da59d4ec","accountUID":"82ce899c-1c76-4024-af3c-6b9c86b09b34","eventID":"d734b1a77dfa2db3f2d61e8d07af77ce22baa8e7903e115b1b194d0e9c5b0603","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"a7d68a735e55bd63ca4e24104f877871","operation":"Mint","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
    {"time":"2026-12-26T15:48:19.226925Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"d5fddc0f-26a7-4f04-8695-839996ccf380","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"095ce693e24925732f371542f9376f1a6494c847b0817499caab1f5f387cb667","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"2bfc66619f389665a9b0a51520dfc29b","operation":"Revoke","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
- output: json
  run: mintlog who $SINCE --denied -o json
  stdout: |
    {"time":"2026-12-26T15:48:16.06718Z","namespace":"tenant-beta","credential":"postgres-orders.minted","what":"Mint","effect":"Refused","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":403,"stage":"ResponseComplete","auditID":"56ca0623-58e4-413d-96c6-caaafc833a76","eventID":"d95d6afc99afe552a4b03269f4637c7737535b6014363636b3dddd7eb4fa0d52","kind":"Mint","signature":"Signed","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
- output: csv
  run: mintlog who $SINCE --by nobody -o csv
  stdout: |
    TIME,NAMESPACE,CREDENTIAL,OPERATION,WHO,THROUGH,WITH,ANSWER,EFFECT,KIND,PERSON,SIGNATURE,SOURCE
- output: json
  run: mintlog who $SINCE --kms -o json
- exit: 1
  output: json
  run: mintlog who $SINCE absent.account -o json
- as: jane
  output: json
  run: mintlog who $SINCE --by jane -o json
  stdout: |
    {"time":"2026-12-26T15:50:50.845439Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"da04857b-f0e9-44f9-9904-0759da59d4ec","accountUID":"82ce899c-1c76-4024-af3c-6b9c86b09b34","eventID":"d734b1a77dfa2db3f2d61e8d07af77ce22baa8e7903e115b1b194d0e9c5b0603","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"a7d68a735e55bd63ca4e24104f877871","operation":"Mint","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
    {"time":"2026-12-26T15:48:19.226925Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"d5fddc0f-26a7-4f04-8695-839996ccf380","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"095ce693e24925732f371542f9376f1a6494c847b0817499caab1f5f387cb667","kind":"Revoke","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"2bfc66619f389665a9b0a51520dfc29b","operation":"Revoke","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
    {"time":"2026-12-26T15:48:12.924022Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Mint","effect":"Undone","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"759be196-499c-4d75-b2d2-159b5b6e0418","accountUID":"cc4b4299-2504-4701-ad33-2492dde82a16","eventID":"4df608cbdfb72726ead496d0f5e8665162aa8bb309da907cb5e142267ae91441","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
    {"time":"2026-12-26T15:48:07.730789Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"aed3901a-d060-40c3-93bd-78de61c3a207","accountUID":"cc4b4299-2504-4701-ad33-2492dde82a16","eventID":"02d9d56ce729a02f30c31262efa3e9a8fe6a6cff4d0ea4c69527d3614e057819","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"2006adc91d13ce4ce6421c79603be3df","operation":"Mint","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
    {"time":"2026-12-26T15:48:06.108993Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"11ae6290-298b-4029-a217-2cede36b7152","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"880c0bbb4bcc2f084b103df3aeab84e49e007d1277440248845b61a8260fb80e","kind":"Revoke","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"e8a2f035fdbff5764fc0e8b57510ccc0","operation":"Revoke","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
    {"time":"2026-12-26T15:48:05.780714Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=82c0de0279167ced341d3be75ec3abb76ffc5cbb67862dd0e9a1c4e8ce28c4fc","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"d714f4c9-4930-4eff-a78a-0690e6d257af","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"cb408042d27c616b3b6556bbf4eb080764c30b6644e581dc6c5e2993bfee47f4","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"c4e6d8abd4914bdcfe6e8d2ca011eb35","operation":"Mint","through":"root","credentialID":"X509SHA256=82c0de0279167ced341d3be75ec3abb76ffc5cbb67862dd0e9a1c4e8ce28c4fc"}
    {"time":"2026-12-26T15:48:05.493193Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"7bba4f74-a3ed-4c42-9327-4679bdc23d2d","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"20a163f176fa4a415aeae5b7fdaf9c599ef14cc689af57206534cb3fc783e1a9","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"90d22e2b94d542b8374922e9bfe4d9b1","operation":"Mint","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
- output: json
  run: mintlog gaps -o json
  stdout: |
    {"source":"file:/tmp/TestRecord659395925/002/audit.log","reason":"the file that was being read is gone","from":"2026-12-26T15:50:30Z","until":"2026-12-26T15:50:49.916316Z","foundAt":"2026-12-26T15:50:44.916316Z","acceptedAt":"2026-12-26T15:51:26Z","acceptedReason":"the node lost its disk","id":"4b7fa6e00ba5"}
- output: json
  run: mintlog gaps --open -o json
  stdout: |
    {"source":"file:/tmp/TestRecord659395925/002/audit.log","reason":"the file that was being read is gone","from":"2026-12-26T15:50:30Z","until":"2026-12-26T15:50:49.916316Z","foundAt":"2026-12-26T15:50:44.916316Z","acceptedAt":"2026-12-26T15:51:26Z","acceptedReason":"the node lost its disk","id":"4b7fa6e00ba5"}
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
            "batches": 29,
            "since": "2026-12-26T15:48:05.932013Z",
            "unsigned": 0,
            "first": "2026-12-26T15:48:05.132644Z",
            "last": "2026-12-26T15:51:28.521981Z",
            "differences": null,
            "changeRows": 26
        },
        "accounts": 7,
        "histories": null,
        "gaps": [
            {
                "source": "file:/tmp/TestRecord659395925/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-26T15:50:30Z",
                "until": "2026-12-26T15:50:49.916316Z",
                "foundAt": "2026-12-26T15:50:44.916316Z",
                "acceptedAt": "2026-12-26T15:51:26Z",
                "acceptedReason": "the node lost its disk"
            }
        ]
    }
  varies:
  - message
- run: mintlog verify $SINCE --strict
- exit: 1
  run: mintlog verify $SINCE --cluster other
- exit: 1
  run: mintlog who $SINCE --strict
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
                    "uid": "4f50ae6d-82d9-47aa-b72c-7f7e2a77aa2f",
                    "resourceVersion": "378",
                    "creationTimestamp": "2026-12-26T15:48:13Z",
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
                        "at": "2026-12-26T15:48:14.196436Z",
                        "by": "cluster-admin",
                        "changedAt": "2026-12-26T15:48:14.196436Z",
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
                            "id": "4a4f729469f7414164bfccd82fd40c5c",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-26T15:48:14.196436Z",
                            "by": "cluster-admin",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "042aca90b0782c13f615630d9c61d4d0",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-26T15:48:13.485507Z",
                            "attribution": "Platform"
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "orders.green",
                    "namespace": "tenant-acme",
                    "uid": "ea18c1bd-24b6-4a7f-aa76-f0a35d80425c",
                    "resourceVersion": "379",
                    "creationTimestamp": "2026-12-26T15:48:13Z",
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
                        "at": "2026-12-26T15:48:15.367603Z",
                        "by": "cluster-admin",
                        "changedAt": "2026-12-26T15:48:15.367603Z",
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
                            "id": "9a5f032ce7002524dc6f5eabdbc0cef2",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-26T15:48:15.367603Z",
                            "by": "cluster-admin",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "486e95b8312a6b18ac8776b9898c9d8e",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-26T15:48:13.485485Z",
                            "attribution": "Platform"
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "postgres-orders.minted",
                    "namespace": "tenant-acme",
                    "uid": "42a3a277-da6c-410f-b060-79328a2a140e",
                    "resourceVersion": "380",
                    "creationTimestamp": "2026-12-26T15:48:05Z",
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
                        "at": "2026-12-26T15:48:19.249120Z",
                        "by": "jane",
                        "changedAt": "2026-12-26T15:48:19.249120Z",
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
                            "id": "2bfc66619f389665a9b0a51520dfc29b",
                            "revision": 6,
                            "operation": "Revoke",
                            "at": "2026-12-26T15:48:19.249120Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "4d45dfe68d9e2b87ee17a07e2b2943c1",
                            "revision": 5,
                            "operation": "Revoke",
                            "at": "2026-12-26T15:48:16.952900Z",
                            "by": "system:serviceaccount:tenant-acme:tenant-acme",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "e8a2f035fdbff5764fc0e8b57510ccc0",
                            "revision": 4,
                            "operation": "Revoke",
                            "at": "2026-12-26T15:48:06.190830Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "c4e6d8abd4914bdcfe6e8d2ca011eb35",
                            "revision": 3,
                            "operation": "Mint",
                            "at": "2026-12-26T15:48:05.821211Z",
                            "by": "jane",
                            "impersonatedBy": "root",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "90d22e2b94d542b8374922e9bfe4d9b1",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-26T15:48:05.536467Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "3ddf45d16f5e2607d8a5ec2f296b275f",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-26T15:48:05.127593Z",
                            "attribution": "Platform"
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "postgres-orders.patched",
                    "namespace": "tenant-acme",
                    "uid": "1881ea41-e625-47bc-ac1a-f9c0a3150e18",
                    "resourceVersion": "382",
                    "creationTimestamp": "2026-12-26T15:48:05Z",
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
                        "at": "2026-12-26T15:48:05.127711Z",
                        "changedAt": "2026-12-26T15:48:07.697960Z",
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
                            "id": "b1c33ec2ac0ad42ec15c2bb07378aca9",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-26T15:48:05.127711Z",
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
                            "at": "2026-12-26T15:48:07.697960Z",
                            "by": "olga"
                        },
                        {
                            "at": "2026-12-26T15:48:07.276202Z",
                            "by": "ivan"
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "postgres-orders.restored",
                    "namespace": "tenant-acme",
                    "uid": "03f90807-adb9-4564-881b-9eea15a1e062",
                    "resourceVersion": "383",
                    "creationTimestamp": "2026-12-26T15:48:13Z",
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
                        "at": "2026-12-26T15:48:07.758492Z",
                        "by": "jane",
                        "changedAt": "2026-12-26T15:48:07.758492Z",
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
                            "id": "2006adc91d13ce4ce6421c79603be3df",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-26T15:48:07.758492Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "a5d605edcbb8413f33806d1a2c417499",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-26T15:48:05.127803Z",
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
                            "message": "The audit log reports that a Mint received at 2026-12-26T15:48:12.924022Z succeeded, and the ledger does not have it. The Secret was restored to an earlier state, or the response did not come from the mint server."
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "postgres-orders.unread",
                    "namespace": "tenant-acme",
                    "uid": "82ce899c-1c76-4024-af3c-6b9c86b09b34",
                    "resourceVersion": "403",
                    "creationTimestamp": "2026-12-26T15:48:05Z",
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
                        "at": "2026-12-26T15:50:50.871220Z",
                        "changedAt": "2026-12-26T15:51:28.527074Z",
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
                            "id": "a7d68a735e55bd63ca4e24104f877871",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-26T15:50:50.871220Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "495c0991ce35681f093b7ebe6ce93661",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-26T15:48:05.127236Z",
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
                            "at": "2026-12-26T15:51:28.527074Z",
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
            "uid": "1881ea41-e625-47bc-ac1a-f9c0a3150e18",
            "resourceVersion": "382",
            "creationTimestamp": "2026-12-26T15:48:05Z",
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
                "at": "2026-12-26T15:48:05.127711Z",
                "changedAt": "2026-12-26T15:48:07.697960Z",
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
                    "id": "b1c33ec2ac0ad42ec15c2bb07378aca9",
                    "revision": 1,
                    "operation": "Create",
                    "at": "2026-12-26T15:48:05.127711Z",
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
                    "at": "2026-12-26T15:48:07.697960Z",
                    "by": "olga"
                },
                {
                    "at": "2026-12-26T15:48:07.276202Z",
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
      creationTimestamp: "2026-12-26T15:48:05Z"
      labels:
        apps.cozystack.io/application.group: apps.cozystack.io
        apps.cozystack.io/application.kind: Postgres
        apps.cozystack.io/application.name: orders
      name: postgres-orders.minted
      namespace: tenant-acme
      resourceVersion: "380"
      uid: 42a3a277-da6c-410f-b060-79328a2a140e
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
      - at: "2026-12-26T15:48:19.249120Z"
        attribution: AuditLog
        by: jane
        id: 2bfc66619f389665a9b0a51520dfc29b
        operation: Revoke
        response: Success
        revision: 6
      - at: "2026-12-26T15:48:16.952900Z"
        attribution: AuditLog
        by: system:serviceaccount:tenant-acme:tenant-acme
        id: 4d45dfe68d9e2b87ee17a07e2b2943c1
        operation: Revoke
        response: Success
        revision: 5
      - at: "2026-12-26T15:48:06.190830Z"
        attribution: AuditLog
        by: jane
        id: e8a2f035fdbff5764fc0e8b57510ccc0
        operation: Revoke
        response: Success
        revision: 4
      - at: "2026-12-26T15:48:05.821211Z"
        attribution: AuditLog
        by: jane
        id: c4e6d8abd4914bdcfe6e8d2ca011eb35
        impersonatedBy: root
        operation: Mint
        response: Success
        revision: 3
      - at: "2026-12-26T15:48:05.536467Z"
        attribution: AuditLog
        by: jane
        id: 90d22e2b94d542b8374922e9bfe4d9b1
        operation: Mint
        response: Success
        revision: 2
      - at: "2026-12-26T15:48:05.127593Z"
        attribution: Platform
        id: 3ddf45d16f5e2607d8a5ec2f296b275f
        operation: Create
        revision: 1
      password:
        age: None
        at: "2026-12-26T15:48:19.249120Z"
        by: jane
        changedAt: "2026-12-26T15:48:19.249120Z"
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
            "creationTimestamp": "2026-12-26T15:48:13Z",
            "generation": 1,
            "name": "orders",
            "namespace": "tenant-acme",
            "resourceVersion": "418",
            "uid": "f7759504-efba-48bd-b384-234887bcf4d9"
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
                    "lastTransitionTime": "2026-12-26T15:48:13Z",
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
    tenant-acme,postgres-orders.minted,minted,Revoked,2026-12-26T15:48:19.249Z,,jane,,AuditLog,,2bfc66619f389665a9b0a51520dfc29b
    tenant-acme,postgres-orders.restored,restored,Minted,2026-12-26T15:48:07.758Z,DAYS,jane,,AuditLog,Restored Uncommitted,2006adc91d13ce4ce6421c79603be3df
- as: jane
  exit: 8
  run: kubectl-credentials list --older-than 1s --exit-code
- as: jane
  run: kubectl-credentials list --older-than 36500d --by nobody --exit-code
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
                    "uid": "23176534-abc4-415e-ba5f-a543235dc72c",
                    "resourceVersion": "376",
                    "creationTimestamp": "2026-12-26T15:48:17Z",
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
                        "at": "2026-12-26T15:48:18.027730Z",
                        "by": "olga",
                        "changedAt": "2026-12-26T15:48:18.027730Z",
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
                            "id": "a2021da9fa5ececa40a5187ee19b8887",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-26T15:48:18.027730Z",
                            "by": "olga",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "55dbe0901371b6875587dc041532b9d8",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-26T15:48:17.814458Z",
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
            "creationTimestamp": "2026-12-26T15:48:17Z",
            "generation": 1,
            "name": "orders",
            "namespace": "shop",
            "resourceVersion": "373",
            "uid": "b524cccb-f82f-4c0e-89d8-6661b8193bd7"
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
                    "lastTransitionTime": "2026-12-26T15:48:19Z",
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
          "time": "2026-12-26T15:48:18.02773Z",
          "state": "Current",
          "id": "a2021da9fa5ececa40a5187ee19b8887",
          "command": "kubectl credentials mint orders.app -n shop --if-id a2021da9fa5ececa40a5187ee19b8887"
        },
        {
          "action": "Check",
          "kind": "Password",
          "namespace": "shop",
          "name": "orders.reports",
          "access": "minted",
          "time": "2026-12-26T15:48:18.104368Z",
          "state": "Deleted",
          "changedAt": "2026-12-26T15:48:18.484185Z",
          "changedBy": "ivan"
        }
      ],
      "replaced": 0,
      "complete": false,
      "coverage": {
        "from": "2026-12-26T14:50:30Z",
        "missing": [
          {
            "cause": "BeforeArchive",
            "from": "2026-12-26T14:50:30Z",
            "until": "2026-12-26T15:47:49Z",
            "detail": "mintlog was installed later"
          },
          {
            "cause": "ReadsNotLogged",
            "from": "2026-12-26T14:50:30Z",
            "detail": "VictoriaLogs has no reads of any Secret",
            "remedy": "mintlog does not archive reads; use --log."
          },
          {
            "cause": "AcceptedGap",
            "from": "2026-12-26T15:49:25Z",
            "until": "2026-12-26T15:50:49.916316Z",
            "detail": "an accepted gap in \"file:/tmp/TestRecord659395925/002/audit.log\" (the file that was being read is gone; accepted: the node lost its disk)"
          }
        ]
      },
      "notes": [
        "Accounts checked in the Credential view: 1."
      ]
    }
  varies:
  - notes
  - coverage
- output: csv
  run: mintlog exposure olga -n shop $SINCE -o csv | grep -E '^(ACTION|Rotate),'
  stdout: |
    ACTION,KIND,NAMESPACE,NAME,ACCESS,TIME,STATE,CHANGED_AT,CHANGED_BY,ID,DETAIL
    Rotate,Password,shop,orders.app,minted,2026-12-26T15:48:18.027Z,Current,,,a2021da9fa5ececa40a5187ee19b8887,kubectl credentials mint orders.app -n shop --if-id a2021da9fa5ececa40a5187ee19b8887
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
            "batches": 29,
            "since": "2026-12-26T15:48:05.932013Z",
            "unsigned": 0,
            "first": "2026-12-26T15:48:05.132644Z",
            "last": "2026-12-26T15:51:28.521981Z",
            "differences": null,
            "changeRows": 26
        },
        "accounts": 7,
        "histories": null,
        "gaps": [
            {
                "source": "file:/tmp/TestRecord659395925/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-26T15:50:30Z",
                "until": "2026-12-26T15:50:49.916316Z",
                "foundAt": "2026-12-26T15:50:44.916316Z"
            }
        ],
        "losses": [
            {
                "id": "4b7fa6e00ba5",
                "source": "file:/tmp/TestRecord659395925/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-26T15:50:30Z",
                "until": "2026-12-26T15:50:49.916316Z",
                "foundAt": "2026-12-26T15:50:44.916316Z"
            }
        ]
    }
  varies:
  - message
- exit: 1
  run: mintlog verify $SINCE --strict
- exit: 1
  run: mintlog gaps accept 000000000000 --reason lost
- run: mintlog gaps accept $(mintlog gaps -o json | sed -E 's/.*"id":"([^"]+)".*/\1/')
    --reason lost
- output: json
  run: mintlog gaps -o json
  stdout: |
    {"source":"file:/tmp/TestRecord659395925/002/audit.log","reason":"the file that was being read is gone","from":"2026-12-26T15:50:30Z","until":"2026-12-26T15:50:49.916316Z","foundAt":"2026-12-26T15:50:44.916316Z","acceptedAt":"2026-12-26T15:55:54Z","acceptedReason":"lost","id":"4b7fa6e00ba5"}
  varies:
  - acceptedAt
- run: kubectl annotate secret postgres-orders.restored.account postgres-orders.minted.account
    credentials.cozystack.io/history-
- run: mintlog verify $SINCE --repair >/dev/null; mintlog verify $SINCE
- output: json
  run: kubectl get secret postgres-orders.restored.account postgres-orders.minted.account
    -o 'jsonpath={.items[*].metadata.annotations.credentials\.cozystack\.io/history}'
  stdout: '{"entries":[{"id":"2006adc91d13ce4ce6421c79603be3df","revision":2,"by":"jane","response":"Success"}],"findings":[{"type":"Restored","revision":2,"message":"This
    operation was committed to a Secret that has since been replaced by a copy, for
    example from a backup. The password is the one in the copy."},{"type":"Uncommitted","message":"The
    audit log reports that a Mint received at 2026-12-26T15:48:12.924022Z succeeded,
    and the ledger does not have it. The Secret was restored to an earlier state,
    or the response did not come from the mint server."}]} {"entries":[{"id":"2bfc66619f389665a9b0a51520dfc29b","revision":6,"by":"jane","response":"Success"},{"id":"4d45dfe68d9e2b87ee17a07e2b2943c1","revision":5,"by":"system:serviceaccount:tenant-acme:tenant-acme","response":"Success"},{"id":"e8a2f035fdbff5764fc0e8b57510ccc0","revision":4,"by":"jane","response":"Success"},{"id":"c4e6d8abd4914bdcfe6e8d2ca011eb35","revision":3,"by":"jane","impersonatedBy":"root","response":"Success"},{"id":"90d22e2b94d542b8374922e9bfe4d9b1","revision":2,"by":"jane","response":"Success"}]}'
- run: export KUBECONFIG=/dev/null; kubectl -s $MINTLOG_VICTORIALOGS create --raw
    '/insert/jsonline?_stream_fields=log_source,stage,verb' -f contradicting-row.json
    && kubectl -s $MINTLOG_VICTORIALOGS get --raw /internal/force_flush
- output: json
  run: mintlog who $SINCE postgres-orders.minted -o json
  stdout: |
    {"time":"2026-12-26T15:48:19.226925Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"d5fddc0f-26a7-4f04-8695-839996ccf380","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"095ce693e24925732f371542f9376f1a6494c847b0817499caab1f5f387cb667","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"2bfc66619f389665a9b0a51520dfc29b","operation":"Revoke","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
    {"time":"2026-12-26T15:48:16.932069Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"system:serviceaccount:tenant-acme:tenant-acme","token":"JTI=82f28947-25b0-4d61-8bca-3a22d51cc999","pod":"job","node":"worker","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"e4fe82b8-b343-4415-9025-983e21cf86be","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"ae5d2c78bcd4d27c73cde9e73c622f0341feb19d4f7700fa85255282b5db9b84","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"4d45dfe68d9e2b87ee17a07e2b2943c1","operation":"Revoke","credentialID":"JTI=82f28947-25b0-4d61-8bca-3a22d51cc999"}
    {"time":"2026-12-26T15:48:06.108993Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"11ae6290-298b-4029-a217-2cede36b7152","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"880c0bbb4bcc2f084b103df3aeab84e49e007d1277440248845b61a8260fb80e","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"e8a2f035fdbff5764fc0e8b57510ccc0","operation":"Revoke","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
    {"time":"2026-12-26T15:48:05.780714Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=82c0de0279167ced341d3be75ec3abb76ffc5cbb67862dd0e9a1c4e8ce28c4fc","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"d714f4c9-4930-4eff-a78a-0690e6d257af","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"cb408042d27c616b3b6556bbf4eb080764c30b6644e581dc6c5e2993bfee47f4","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"c4e6d8abd4914bdcfe6e8d2ca011eb35","operation":"Mint","through":"root","credentialID":"X509SHA256=82c0de0279167ced341d3be75ec3abb76ffc5cbb67862dd0e9a1c4e8ce28c4fc"}
    {"time":"2026-12-26T15:48:05.493193Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"7bba4f74-a3ed-4c42-9327-4679bdc23d2d","accountUID":"42a3a277-da6c-410f-b060-79328a2a140e","eventID":"20a163f176fa4a415aeae5b7fdaf9c599ef14cc689af57206534cb3fc783e1a9","kind":"Mint","committed":true,"signature":"Signed","contradicted":true,"source":"AuditLog","operationID":"90d22e2b94d542b8374922e9bfe4d9b1","operation":"Mint","credentialID":"X509SHA256=8595756401118f271cbe226b11fd8a8e459c67c771f0c1e1f785fd7f81982945"}
    {"time":"2026-12-26T15:48:05.140188Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"d7f687cb-3131-48eb-9e11-a4630ce4098b","eventID":"c096a8dd469268e2cda46b7d9ef50ba84c073769fe41d7d044e0e370f8727fad","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=68d0cab1-f216-4b22-b173-4c5b26982845"}
- exit: 1
  output: json
  run: mintlog verify $SINCE -o json
  stdout: |
    {
        "result": "Tampered",
        "log": {
            "rows": 90,
            "batches": 29,
            "since": "2026-12-26T15:48:05.932013Z",
            "unsigned": 0,
            "first": "2026-12-26T15:48:05.132644Z",
            "last": "2026-12-26T15:51:28.521981Z",
            "differences": [
                {
                    "fault": "Contradicting",
                    "namespace": "tenant-acme",
                    "first": "2026-12-26T15:48:05.493193Z",
                    "last": "2026-12-26T15:48:05.493193Z",
                    "rows": 1
                }
            ],
            "changeRows": 26
        },
        "accounts": 7,
        "histories": null,
        "gaps": [
            {
                "source": "file:/tmp/TestRecord659395925/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-26T15:50:30Z",
                "until": "2026-12-26T15:50:49.916316Z",
                "foundAt": "2026-12-26T15:50:44.916316Z",
                "acceptedAt": "2026-12-26T15:55:54Z",
                "acceptedReason": "lost"
            }
        ]
    }
  varies:
  - message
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
            "batches": 29,
            "since": "2026-12-26T15:48:05.932013Z",
            "unsigned": 0,
            "first": "2026-12-26T15:48:05.132644Z",
            "last": "2026-12-26T15:51:28.521981Z",
            "differences": [
                {
                    "fault": "Contradicting",
                    "namespace": "tenant-acme",
                    "first": "2026-12-26T15:48:05.493193Z",
                    "last": "2026-12-26T15:48:05.493193Z",
                    "rows": 1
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
                "source": "file:/tmp/TestRecord659395925/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-26T15:50:30Z",
                "until": "2026-12-26T15:50:49.916316Z",
                "foundAt": "2026-12-26T15:50:44.916316Z",
                "acceptedAt": "2026-12-26T15:55:54Z",
                "acceptedReason": "lost"
            }
        ]
    }
  varies:
  - message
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
            "uid": "1881ea41-e625-47bc-ac1a-f9c0a3150e18",
            "resourceVersion": "899",
            "creationTimestamp": "2026-12-26T15:48:05Z",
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
                        "seen": "mintlog has no pods in the namespace mintlog: its components run elsewhere"
                    }
                ],
                "seconds": 0.279
            },
            {
                "check": "api-service",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "Available, served by mintlog/mint:29218"
                    }
                ],
                "seconds": 0.056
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
                        "seen": "the front proxy's CA is valid until 2027-01-25"
                    }
                ],
                "seconds": 0.056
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
                "seconds": 0.352
            },
            {
                "check": "definitions",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "1 kinds are served: Postgres"
                    }
                ],
                "seconds": 0.154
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
                "seconds": 0.22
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
                "seconds": 0.267
            },
            {
                "check": "events",
                "verdict": "FAIL",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "a dry-run mint of shop/orders.app succeeded in 65ms (audit id 7d17baa3-fb98-40fc-bb50-2d6411e13f1d)"
                    },
                    {
                        "verdict": "FAIL",
                        "seen": "none of its audit events arrived in the archive within 1s: new operations will be Unattributed",
                        "mend": "check that ingest, the stream and the archiver run, and that kube-apiserver writes an audit log; with --nats this check identifies the component"
                    }
                ],
                "seconds": 1.345
            },
            {
                "check": "stream",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "not checked: --nats was not given (the stream of mintlog all is embedded and has no listener)"
                    }
                ],
                "seconds": 0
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
                "seconds": 0.015
            },
            {
                "check": "histories",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "the newest operation of each of 6 accounts is attributed"
                    }
                ],
                "seconds": 0.132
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
                "seconds": 0.26
            },
            {
                "check": "serving-certificate",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "the APIService's CA is valid until 2027-01-25"
                    },
                    {
                        "verdict": "OK",
                        "seen": "the serving certificate is valid until 2027-01-25"
                    }
                ],
                "seconds": 0.099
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
                "seconds": 0.116
            },
            {
                "check": "log-format",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "not checked: ingest runs in no pod of the chart, and --metrics was not given"
                    }
                ],
                "seconds": 0.045
            },
            {
                "check": "webhook-clients",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "not checked: ingest runs in no pod of the chart, and --metrics was not given"
                    }
                ],
                "seconds": 0.057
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
  stdout: '{"password":"MmNWWjRiTTJDRk9rSWxuaHkzVUxBQ0FzUVl2Zlp2Y2o=","username":"Z3JlZW4="}'
- output: text
  run: kubectl get secret orders.blue.account orders.green.account -o 'jsonpath={.items[*].metadata.annotations.credentials\.cozystack\.io/origin}'
  stdout: Revoked Minted
- run: kubectl-credentials switch orders.blue orders.green --to-secret orders-db --restart
    deploy/orders --settle 1ms --if-older 36500d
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
    {"namespace":"tenant-acme","name":"postgres-orders.unread","username":"unread","password":"Qxz61aKNXORWvRPJD0HxxJOZL97Apgl5","id":"174ef8cd04c383db8cca53e2b67d8e02","revision":4,"at":"2026-12-26T15:56:10.508488Z"}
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
      password: d245cVRxeEJ0R2I5cmdLNkcySHdZT3FrbUdxYWdRU3U=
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
