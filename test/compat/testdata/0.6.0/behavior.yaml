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
    {"time":"2026-12-29T01:37:55.201127Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Write","effect":"Done","who":"ivan","token":"X509SHA256=0a6bd0c4e604c71bba107e197e1507e8cd2b8a5905f8711b23dc846724175b2e","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"7ceb6245-b2a6-4695-ae64-6f4c69d57d72","eventID":"b656ef3f102f37d097623f3d95748cec1b20f32edf0a96ef7f74d89ffadab2bd","kind":"ForeignWrite","signature":"Unchecked","source":"AuditLog","credentialID":"X509SHA256=0a6bd0c4e604c71bba107e197e1507e8cd2b8a5905f8711b23dc846724175b2e"}
    {"time":"2026-12-29T01:37:17.747159Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"df83b275-2576-4b5a-b517-8f03b26b798f","accountUID":"a4059f4e-7587-43ec-ae43-7c65cd166a73","eventID":"01462dec7c0540beae962c76c70e863f68d602e256c2dae4023490be973c1f60","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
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
    {"files":[{"file":"-","format":"plain","problems":[],"counts":{"bytes":103335,"lines":94,"events":94,"mint":{"requestReceived":1,"responseComplete":1,"panic":0,"other":0},"revoke":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"writes":5,"unreadable":0,"unreadableBytes":0,"noLineBreak":0,"missingDecision":0}}],"total":{"bytes":103335,"lines":94,"events":94,"mint":{"requestReceived":1,"responseComplete":1,"panic":0,"other":0},"revoke":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"writes":5,"unreadable":0,"unreadableBytes":0,"noLineBreak":0,"missingDecision":0}}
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
- output: json
  run: mintlog who $SINCE -o json
  stdout: |
    {"time":"2026-12-29T01:37:55.201127Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Write","effect":"Done","who":"ivan","token":"X509SHA256=0a6bd0c4e604c71bba107e197e1507e8cd2b8a5905f8711b23dc846724175b2e","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"7ceb6245-b2a6-4695-ae64-6f4c69d57d72","eventID":"b656ef3f102f37d097623f3d95748cec1b20f32edf0a96ef7f74d89ffadab2bd","kind":"ForeignWrite","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=0a6bd0c4e604c71bba107e197e1507e8cd2b8a5905f8711b23dc846724175b2e"}
    {"time":"2026-12-29T01:37:17.747159Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"df83b275-2576-4b5a-b517-8f03b26b798f","accountUID":"a4059f4e-7587-43ec-ae43-7c65cd166a73","eventID":"01462dec7c0540beae962c76c70e863f68d602e256c2dae4023490be973c1f60","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"3d193083b984a488c0440f58c67693b8","operation":"Mint","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
    {"time":"2026-12-29T01:34:42.351818Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"ac407da5-bc21-4cee-8a4c-4b68aa47bfc6","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"80793737195e65834c46558450528013d32a913fb2b658ae58055e4513276f07","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"d527622029f9021829fbe209449da829","operation":"Revoke","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
    {"time":"2026-12-29T01:34:41.715807Z","namespace":"shop","credential":"orders.reports","what":"Delete","effect":"Done","who":"ivan","token":"X509SHA256=0a6bd0c4e604c71bba107e197e1507e8cd2b8a5905f8711b23dc846724175b2e","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"f18db9d7-cbd9-4126-b9cf-b1be5de13d23","accountUID":"8355e4c7-c8a2-4f35-be9b-b8f734b154c1","eventID":"08e3696c28aaf1e9d09d05a68cf9fa4c9a0a20c2a7d27bd38bfd5539fc83a526","kind":"Delete","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=0a6bd0c4e604c71bba107e197e1507e8cd2b8a5905f8711b23dc846724175b2e"}
    {"time":"2026-12-29T01:34:41.231679Z","namespace":"shop","credential":"orders.reports","what":"Mint","effect":"Done","who":"olga","token":"X509SHA256=a88a1f6017f92470751a2ff8c173d71d651bf0f2895f78742b2a12ff0a2141d0","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"4da39dad-510d-4e1b-8794-6b312ee6dcfe","accountUID":"8355e4c7-c8a2-4f35-be9b-b8f734b154c1","eventID":"53d70b2cdedd5e4ed86aec151b6a18dce9e91f890a0fc18fdddffccaf32f7de0","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=a88a1f6017f92470751a2ff8c173d71d651bf0f2895f78742b2a12ff0a2141d0"}
    {"time":"2026-12-29T01:34:41.111404Z","namespace":"shop","credential":"orders.app","what":"Mint","effect":"Done","who":"olga","token":"X509SHA256=a88a1f6017f92470751a2ff8c173d71d651bf0f2895f78742b2a12ff0a2141d0","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"16e9e5b2-63d5-401c-ba42-97842d89bd69","accountUID":"e7bf8769-817a-44d8-87dc-6643fc6f0356","eventID":"bc7e742a515f70f5ca6b24bd87e5b7572d602da2a716def6d8d3279249c28990","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"dd2f571f208fa30cac2512e5d8941866","operation":"Mint","credentialID":"X509SHA256=a88a1f6017f92470751a2ff8c173d71d651bf0f2895f78742b2a12ff0a2141d0"}
    {"time":"2026-12-29T01:34:40.919545Z","namespace":"shop","credential":"orders.app","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"1ef37524-8013-4d0f-8b26-97d450cdcf6f","eventID":"0ae6f70eecfe87161dc8c9a72dfee201a0e09aac7b92a5726d0031b0f6b4aae8","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac"}
    {"time":"2026-12-29T01:34:40.916599Z","namespace":"shop","credential":"orders.reports","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"1ae53f18-f22a-426c-a17c-aadf481dc811","eventID":"b5a8ea86fd2fc8534198e2766025bacc611633ffef7a4c0b90da25e88dcf8313","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac"}
    {"time":"2026-12-29T01:34:40.427149Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"system:serviceaccount:tenant-acme:tenant-acme","token":"JTI=0523b17e-5a31-48fd-a083-696866f38032","pod":"job","node":"worker","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"6c7ecb5c-2642-4bef-a1b3-9d58b561baa0","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"c36a6c2fdecb126a8cff8dd406bc9cdc39872c1e1f7ce55a0258ad523a45930f","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"7c71b87e0ab20a89f95ad1d291154a1e","operation":"Revoke","credentialID":"JTI=0523b17e-5a31-48fd-a083-696866f38032"}
    {"time":"2026-12-29T01:34:39.30896Z","namespace":"tenant-acme","credential":"orders.green","what":"Mint","effect":"Done","who":"cluster-admin","token":"X509SHA256=f9c852c3f0632c76b45b2099d2e1a64e1ebf4abeea6f255bdc377b4b39c8f529","address":"127.0.0.1","userAgent":"kubectl-credentials/v0.6.0 (linux/amd64) switch-target/orders-db","code":201,"stage":"ResponseComplete","auditID":"e8c9c34c-2638-4f9f-99e2-44cab1b765ce","accountUID":"a7785ae2-ea8f-4fe1-83d2-403942f1ece7","eventID":"4321029c6bc0566f3c8a002f96336f05f8c7139eb705c1ccfb4631ebf384651f","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"ecf6a5e049bc952e3f7ad93e51f17f23","operation":"Mint","credentialID":"X509SHA256=f9c852c3f0632c76b45b2099d2e1a64e1ebf4abeea6f255bdc377b4b39c8f529"}
    {"time":"2026-12-29T01:34:38.632931Z","namespace":"tenant-acme","credential":"orders.blue","what":"Mint","effect":"Done","who":"cluster-admin","token":"X509SHA256=f9c852c3f0632c76b45b2099d2e1a64e1ebf4abeea6f255bdc377b4b39c8f529","address":"127.0.0.1","userAgent":"kubectl-credentials/v0.6.0 (linux/amd64) switch-target/orders-db","code":201,"stage":"ResponseComplete","auditID":"ce86f4ba-c71f-46e8-81d5-e197fbd86cdf","accountUID":"be59c001-c1a8-4438-ba86-bc1af8e2a85f","eventID":"7d7645c6d82fac1d2307e55e4ac5fcd21d26d17a81f8a121b81de4a2177ea9e5","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"8ff4e15677a75d88d0b8e5b9f4f4adb0","operation":"Mint","credentialID":"X509SHA256=f9c852c3f0632c76b45b2099d2e1a64e1ebf4abeea6f255bdc377b4b39c8f529"}
    {"time":"2026-12-29T01:34:38.23376Z","namespace":"tenant-acme","credential":"orders.green","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"23f86082-d78a-4595-a0ba-eba5fc144024","eventID":"0d17fbe504f72dac31dd00a9eab772f91b5e16314d79d13b788adef4aeae1728","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac"}
    {"time":"2026-12-29T01:34:38.231537Z","namespace":"tenant-acme","credential":"orders.blue","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"e669eaeb-7af1-4831-9cf9-8980e5d7584b","eventID":"4ed7e3e2dc9408b31102dfbc7e718308be7f0795507add5bbc32a66d3f7a7683","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac"}
    {"time":"2026-12-29T01:34:38.088493Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Write","effect":"Done","who":"cluster-admin","token":"X509SHA256=f9c852c3f0632c76b45b2099d2e1a64e1ebf4abeea6f255bdc377b4b39c8f529","address":"127.0.0.1","userAgent":"guard-compat.test/v0.0.0 (linux/amd64) kubernetes/$Format","code":201,"stage":"ResponseComplete","auditID":"efc04bfd-02bb-49c0-85e4-1921b0131a9c","eventID":"ca0e20001d29aefab1d8dda3ac17438a8e301695759e0d98534e82f727ed9610","kind":"ForeignWrite","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=f9c852c3f0632c76b45b2099d2e1a64e1ebf4abeea6f255bdc377b4b39c8f529"}
    {"time":"2026-12-29T01:34:38.06727Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Delete","effect":"Done","who":"cluster-admin","token":"X509SHA256=f9c852c3f0632c76b45b2099d2e1a64e1ebf4abeea6f255bdc377b4b39c8f529","address":"127.0.0.1","userAgent":"guard-compat.test/v0.0.0 (linux/amd64) kubernetes/$Format","code":200,"stage":"ResponseComplete","auditID":"a3192e8a-77c2-4478-aad3-2ba5633433f8","accountUID":"484d738f-9732-4bbe-ac88-d9e3f7203271","eventID":"34d25ea1584bf9acdc3afd224ed740bba4c183fc6a873c7d64555e99cc313a28","kind":"Delete","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=f9c852c3f0632c76b45b2099d2e1a64e1ebf4abeea6f255bdc377b4b39c8f529"}
    {"time":"2026-12-29T01:34:37.935737Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Mint","effect":"Undone","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"ef63b64c-fb6e-438e-bf34-f819ad5e8d52","accountUID":"484d738f-9732-4bbe-ac88-d9e3f7203271","eventID":"b8d8a6ee873b8f6b719ae15f0903c8e32923368285e42ac9d85b0c8b38a355c9","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
    {"time":"2026-12-29T01:34:32.855505Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"f0b06b60-a4ee-4286-a916-d1e6ee62ecf6","accountUID":"484d738f-9732-4bbe-ac88-d9e3f7203271","eventID":"c3844564ee77c6c991d7c2efe25c394f8e046118a9352adb8f3f25007874c414","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"6bafc730e386da2ff7d15a5861394cc9","operation":"Mint","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
    {"time":"2026-12-29T01:34:32.815056Z","namespace":"tenant-acme","credential":"postgres-orders.patched","what":"Write","effect":"Done","who":"olga","token":"X509SHA256=a88a1f6017f92470751a2ff8c173d71d651bf0f2895f78742b2a12ff0a2141d0","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"bb1d75ab-05b4-4eb6-9859-449db11937bb","eventID":"9cabefea24fcf5ed5291f344bcdd8c4524d5a9895537104bda60d4e7383aac7b","kind":"ForeignWrite","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=a88a1f6017f92470751a2ff8c173d71d651bf0f2895f78742b2a12ff0a2141d0"}
    {"time":"2026-12-29T01:34:32.65363Z","namespace":"tenant-acme","credential":"postgres-orders.patched","what":"Write","effect":"Done","who":"ivan","token":"X509SHA256=0a6bd0c4e604c71bba107e197e1507e8cd2b8a5905f8711b23dc846724175b2e","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"6705bc82-0a53-4198-85e4-3e61e8fd4bbe","eventID":"90b4d1db1e9395d633325236c021a56935a30cb7bd4aba16fae49a97eeb552bf","kind":"ForeignWrite","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=0a6bd0c4e604c71bba107e197e1507e8cd2b8a5905f8711b23dc846724175b2e"}
    {"time":"2026-12-29T01:34:32.358646Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"880b8d86-322b-4a61-8cca-b5a23243e44f","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"2436b62096113391aff1e39c7c20ae09d3549c15d0fdf1ac7c66786da66c5d2b","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"087987d595a650675bd6626e3514d5e6","operation":"Revoke","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
    {"time":"2026-12-29T01:34:32.226031Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=f3621f6148d0b8aab3651ef1a8028009cefb216ddd838be9e5380b9bb69eea91","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"5e91dc2a-a1c3-481e-999b-44cc884b90af","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"1dd9c74b4b0d24923539d7bfc64a2eb68f8f97b86e3c4a34f6b69dd574c007a0","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"d7595984d003273de526f924ba850951","operation":"Mint","through":"root","credentialID":"X509SHA256=f3621f6148d0b8aab3651ef1a8028009cefb216ddd838be9e5380b9bb69eea91"}
    {"time":"2026-12-29T01:34:32.161651Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"b6e39649-b449-4849-98cc-d508fcc04985","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"ffa3721b4766acc0e52b00ce1ecf68d3d025cb26cc32cab55615d1e456124d57","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"3232d5f8f9df10c116a91972f5302f6b","operation":"Mint","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
    {"time":"2026-12-29T01:34:32.061078Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"d6013e83-c9a0-4aa8-aa33-4cc628f377ba","eventID":"26fb49bd5d80e5327f06e980b4c7d78b6c543bc30fafd522691aee7e0c2fbd52","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac"}
    {"time":"2026-12-29T01:34:32.05973Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"756e5191-9de3-4488-a75f-c83c4c22d4bc","eventID":"713ef8dfad0bbfc2b30d5032c2eb4e3557108a32a3a130b4e513886374a1ada3","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac"}
    {"time":"2026-12-29T01:34:32.056664Z","namespace":"tenant-acme","credential":"postgres-orders.patched","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"9816726e-120b-425a-a850-949fb8bbd81d","eventID":"e8c6ef35a55c2d0c20f9bf2b98487003ff920fb8d015105fea654255d6b23646","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac"}
    {"time":"2026-12-29T01:34:32.055357Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"de5db8a1-b798-42cc-9e0e-9d93f686bf2d","eventID":"3ae9c2204e75e67ae41636e6a41c40f40a0ed25796f7100825bf0854c09c3105","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac"}
- output: csv
  run: mintlog who $SINCE -o csv
  stdout: |
    TIME,NAMESPACE,CREDENTIAL,OPERATION,WHO,THROUGH,WITH,ANSWER,EFFECT,KIND,PERSON,SIGNATURE,SOURCE,OPERATION_ID
    2026-12-29T01:37:55.201Z,tenant-acme,postgres-orders.unread,Write,ivan,,X509SHA256=0a6bd0c4e604c71bba107e197e1507e8cd2b8a5905f8711b23dc846724175b2e,200,Done,ForeignWrite,,Signed,AuditLog,
    2026-12-29T01:37:17.747Z,tenant-acme,postgres-orders.unread,Mint,jane,,X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb,201,Done,Mint,,Signed,AuditLog,3d193083b984a488c0440f58c67693b8
    2026-12-29T01:34:42.351Z,tenant-acme,postgres-orders.minted,Revoke,jane,,X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb,201,Done,Revoke,,Signed,AuditLog,d527622029f9021829fbe209449da829
    2026-12-29T01:34:41.715Z,shop,orders.reports,Delete,ivan,,X509SHA256=0a6bd0c4e604c71bba107e197e1507e8cd2b8a5905f8711b23dc846724175b2e,200,Done,Delete,,Signed,AuditLog,
    2026-12-29T01:34:41.231Z,shop,orders.reports,Mint,olga,,X509SHA256=a88a1f6017f92470751a2ff8c173d71d651bf0f2895f78742b2a12ff0a2141d0,201,Done,Mint,,Signed,AuditLog,
    2026-12-29T01:34:41.111Z,shop,orders.app,Mint,olga,,X509SHA256=a88a1f6017f92470751a2ff8c173d71d651bf0f2895f78742b2a12ff0a2141d0,201,Done,Mint,,Signed,AuditLog,dd2f571f208fa30cac2512e5d8941866
    2026-12-29T01:34:40.919Z,shop,orders.app,Create,system:serviceaccount:mintlog:accounts,,JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac,201,Done,Create,,Signed,AuditLog,
    2026-12-29T01:34:40.916Z,shop,orders.reports,Create,system:serviceaccount:mintlog:accounts,,JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac,201,Done,Create,,Signed,AuditLog,
    2026-12-29T01:34:40.427Z,tenant-acme,postgres-orders.minted,Revoke,system:serviceaccount:tenant-acme:tenant-acme,,JTI=0523b17e-5a31-48fd-a083-696866f38032 of pod job,201,Done,Revoke,,Signed,AuditLog,7c71b87e0ab20a89f95ad1d291154a1e
    2026-12-29T01:34:39.308Z,tenant-acme,orders.green,Mint,cluster-admin,,X509SHA256=f9c852c3f0632c76b45b2099d2e1a64e1ebf4abeea6f255bdc377b4b39c8f529,201,Done,Mint,,Signed,AuditLog,ecf6a5e049bc952e3f7ad93e51f17f23
    2026-12-29T01:34:38.632Z,tenant-acme,orders.blue,Mint,cluster-admin,,X509SHA256=f9c852c3f0632c76b45b2099d2e1a64e1ebf4abeea6f255bdc377b4b39c8f529,201,Done,Mint,,Signed,AuditLog,8ff4e15677a75d88d0b8e5b9f4f4adb0
    2026-12-29T01:34:38.233Z,tenant-acme,orders.green,Create,system:serviceaccount:mintlog:accounts,,JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac,201,Done,Create,,Signed,AuditLog,
    2026-12-29T01:34:38.231Z,tenant-acme,orders.blue,Create,system:serviceaccount:mintlog:accounts,,JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac,201,Done,Create,,Signed,AuditLog,
    2026-12-29T01:34:38.088Z,tenant-acme,postgres-orders.restored,Write,cluster-admin,,X509SHA256=f9c852c3f0632c76b45b2099d2e1a64e1ebf4abeea6f255bdc377b4b39c8f529,201,Done,ForeignWrite,,Signed,AuditLog,
    2026-12-29T01:34:38.067Z,tenant-acme,postgres-orders.restored,Delete,cluster-admin,,X509SHA256=f9c852c3f0632c76b45b2099d2e1a64e1ebf4abeea6f255bdc377b4b39c8f529,200,Done,Delete,,Signed,AuditLog,
    2026-12-29T01:34:37.935Z,tenant-acme,postgres-orders.restored,Mint,jane,,X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb,201,Undone,Mint,,Signed,AuditLog,
    2026-12-29T01:34:32.855Z,tenant-acme,postgres-orders.restored,Mint,jane,,X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb,201,Done,Mint,,Signed,AuditLog,6bafc730e386da2ff7d15a5861394cc9
    2026-12-29T01:34:32.815Z,tenant-acme,postgres-orders.patched,Write,olga,,X509SHA256=a88a1f6017f92470751a2ff8c173d71d651bf0f2895f78742b2a12ff0a2141d0,200,Done,ForeignWrite,,Signed,AuditLog,
    2026-12-29T01:34:32.653Z,tenant-acme,postgres-orders.patched,Write,ivan,,X509SHA256=0a6bd0c4e604c71bba107e197e1507e8cd2b8a5905f8711b23dc846724175b2e,200,Done,ForeignWrite,,Signed,AuditLog,
    2026-12-29T01:34:32.358Z,tenant-acme,postgres-orders.minted,Revoke,jane,,X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb,201,Done,Revoke,,Signed,AuditLog,087987d595a650675bd6626e3514d5e6
    2026-12-29T01:34:32.226Z,tenant-acme,postgres-orders.minted,Mint,jane,root,X509SHA256=f3621f6148d0b8aab3651ef1a8028009cefb216ddd838be9e5380b9bb69eea91,201,Done,Mint,,Signed,AuditLog,d7595984d003273de526f924ba850951
    2026-12-29T01:34:32.161Z,tenant-acme,postgres-orders.minted,Mint,jane,,X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb,201,Done,Mint,,Signed,AuditLog,3232d5f8f9df10c116a91972f5302f6b
    2026-12-29T01:34:32.061Z,tenant-acme,postgres-orders.unread,Create,system:serviceaccount:mintlog:accounts,,JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac,201,Done,Create,,Signed,AuditLog,
    2026-12-29T01:34:32.059Z,tenant-acme,postgres-orders.restored,Create,system:serviceaccount:mintlog:accounts,,JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac,201,Done,Create,,Signed,AuditLog,
    2026-12-29T01:34:32.056Z,tenant-acme,postgres-orders.patched,Create,system:serviceaccount:mintlog:accounts,,JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac,201,Done,Create,,Signed,AuditLog,
    2026-12-29T01:34:32.055Z,tenant-acme,postgres-orders.minted,Create,system:serviceaccount:mintlog:accounts,,JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac,201,Done,Create,,Signed,AuditLog,
- output: json
  run: mintlog who $SINCE postgres-orders.minted -n tenant-acme -o json
  stdout: |
    {"time":"2026-12-29T01:34:42.351818Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"ac407da5-bc21-4cee-8a4c-4b68aa47bfc6","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"80793737195e65834c46558450528013d32a913fb2b658ae58055e4513276f07","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"d527622029f9021829fbe209449da829","operation":"Revoke","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
    {"time":"2026-12-29T01:34:40.427149Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"system:serviceaccount:tenant-acme:tenant-acme","token":"JTI=0523b17e-5a31-48fd-a083-696866f38032","pod":"job","node":"worker","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"6c7ecb5c-2642-4bef-a1b3-9d58b561baa0","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"c36a6c2fdecb126a8cff8dd406bc9cdc39872c1e1f7ce55a0258ad523a45930f","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"7c71b87e0ab20a89f95ad1d291154a1e","operation":"Revoke","credentialID":"JTI=0523b17e-5a31-48fd-a083-696866f38032"}
    {"time":"2026-12-29T01:34:32.358646Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"880b8d86-322b-4a61-8cca-b5a23243e44f","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"2436b62096113391aff1e39c7c20ae09d3549c15d0fdf1ac7c66786da66c5d2b","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"087987d595a650675bd6626e3514d5e6","operation":"Revoke","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
    {"time":"2026-12-29T01:34:32.226031Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=f3621f6148d0b8aab3651ef1a8028009cefb216ddd838be9e5380b9bb69eea91","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"5e91dc2a-a1c3-481e-999b-44cc884b90af","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"1dd9c74b4b0d24923539d7bfc64a2eb68f8f97b86e3c4a34f6b69dd574c007a0","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"d7595984d003273de526f924ba850951","operation":"Mint","through":"root","credentialID":"X509SHA256=f3621f6148d0b8aab3651ef1a8028009cefb216ddd838be9e5380b9bb69eea91"}
    {"time":"2026-12-29T01:34:32.161651Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"b6e39649-b449-4849-98cc-d508fcc04985","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"ffa3721b4766acc0e52b00ce1ecf68d3d025cb26cc32cab55615d1e456124d57","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"3232d5f8f9df10c116a91972f5302f6b","operation":"Mint","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
    {"time":"2026-12-29T01:34:32.055357Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"de5db8a1-b798-42cc-9e0e-9d93f686bf2d","eventID":"3ae9c2204e75e67ae41636e6a41c40f40a0ed25796f7100825bf0854c09c3105","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac"}
- output: json
  run: mintlog who $SINCE --by root -o json
  stdout: |
    {"time":"2026-12-29T01:34:32.226031Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=f3621f6148d0b8aab3651ef1a8028009cefb216ddd838be9e5380b9bb69eea91","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"5e91dc2a-a1c3-481e-999b-44cc884b90af","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"1dd9c74b4b0d24923539d7bfc64a2eb68f8f97b86e3c4a34f6b69dd574c007a0","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"d7595984d003273de526f924ba850951","operation":"Mint","through":"root","credentialID":"X509SHA256=f3621f6148d0b8aab3651ef1a8028009cefb216ddd838be9e5380b9bb69eea91"}
- output: json
  run: mintlog who $SINCE --operation mint,revoke --limit 2 -o json
  stdout: |
    {"time":"2026-12-29T01:37:17.747159Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"df83b275-2576-4b5a-b517-8f03b26b798f","accountUID":"a4059f4e-7587-43ec-ae43-7c65cd166a73","eventID":"01462dec7c0540beae962c76c70e863f68d602e256c2dae4023490be973c1f60","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"3d193083b984a488c0440f58c67693b8","operation":"Mint","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
    {"time":"2026-12-29T01:34:42.351818Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"ac407da5-bc21-4cee-8a4c-4b68aa47bfc6","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"80793737195e65834c46558450528013d32a913fb2b658ae58055e4513276f07","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"d527622029f9021829fbe209449da829","operation":"Revoke","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
- output: json
  run: mintlog who $SINCE --denied -o json
  stdout: |
    {"time":"2026-12-29T01:34:39.675371Z","namespace":"tenant-beta","credential":"postgres-orders.minted","what":"Mint","effect":"Refused","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":403,"stage":"ResponseComplete","auditID":"e4a9479a-9feb-407b-b783-a262ac1ddb5b","eventID":"cde0c95f8a6f1f074bf2388947463262cc024c69164df0947f511656ac926428","kind":"Mint","signature":"Signed","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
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
    {"time":"2026-12-29T01:37:17.747159Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"df83b275-2576-4b5a-b517-8f03b26b798f","accountUID":"a4059f4e-7587-43ec-ae43-7c65cd166a73","eventID":"01462dec7c0540beae962c76c70e863f68d602e256c2dae4023490be973c1f60","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"3d193083b984a488c0440f58c67693b8","operation":"Mint","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
    {"time":"2026-12-29T01:34:42.351818Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"ac407da5-bc21-4cee-8a4c-4b68aa47bfc6","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"80793737195e65834c46558450528013d32a913fb2b658ae58055e4513276f07","kind":"Revoke","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"d527622029f9021829fbe209449da829","operation":"Revoke","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
    {"time":"2026-12-29T01:34:37.935737Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Mint","effect":"Undone","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"ef63b64c-fb6e-438e-bf34-f819ad5e8d52","accountUID":"484d738f-9732-4bbe-ac88-d9e3f7203271","eventID":"b8d8a6ee873b8f6b719ae15f0903c8e32923368285e42ac9d85b0c8b38a355c9","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
    {"time":"2026-12-29T01:34:32.855505Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"f0b06b60-a4ee-4286-a916-d1e6ee62ecf6","accountUID":"484d738f-9732-4bbe-ac88-d9e3f7203271","eventID":"c3844564ee77c6c991d7c2efe25c394f8e046118a9352adb8f3f25007874c414","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"6bafc730e386da2ff7d15a5861394cc9","operation":"Mint","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
    {"time":"2026-12-29T01:34:32.358646Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"880b8d86-322b-4a61-8cca-b5a23243e44f","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"2436b62096113391aff1e39c7c20ae09d3549c15d0fdf1ac7c66786da66c5d2b","kind":"Revoke","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"087987d595a650675bd6626e3514d5e6","operation":"Revoke","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
    {"time":"2026-12-29T01:34:32.226031Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=f3621f6148d0b8aab3651ef1a8028009cefb216ddd838be9e5380b9bb69eea91","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"5e91dc2a-a1c3-481e-999b-44cc884b90af","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"1dd9c74b4b0d24923539d7bfc64a2eb68f8f97b86e3c4a34f6b69dd574c007a0","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"d7595984d003273de526f924ba850951","operation":"Mint","through":"root","credentialID":"X509SHA256=f3621f6148d0b8aab3651ef1a8028009cefb216ddd838be9e5380b9bb69eea91"}
    {"time":"2026-12-29T01:34:32.161651Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"b6e39649-b449-4849-98cc-d508fcc04985","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"ffa3721b4766acc0e52b00ce1ecf68d3d025cb26cc32cab55615d1e456124d57","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"3232d5f8f9df10c116a91972f5302f6b","operation":"Mint","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
- output: json
  run: mintlog gaps -o json
  stdout: |
    {"source":"archive:probes","reason":"no probe got through","from":"2026-12-29T01:37:00.008408Z","until":"2026-12-29T01:37:41.911746Z","foundAt":"2026-12-29T01:37:41.911746Z","id":"ed265bd2730c"}
    {"source":"file:/tmp/TestRecord1914647108/002/audit.log","reason":"the file that was being read is gone","from":"2026-12-29T01:37:00Z","until":"2026-12-29T01:37:16.758605Z","foundAt":"2026-12-29T01:37:11.758605Z","acceptedAt":"2026-12-29T01:37:53Z","acceptedReason":"the node lost its disk","id":"ee46bdf20ad2"}
- output: json
  run: mintlog gaps --open -o json
  stdout: |
    {"source":"archive:probes","reason":"no probe got through","from":"2026-12-29T01:37:00.008408Z","until":"2026-12-29T01:37:41.911746Z","foundAt":"2026-12-29T01:37:41.911746Z","id":"ed265bd2730c"}
    {"source":"file:/tmp/TestRecord1914647108/002/audit.log","reason":"the file that was being read is gone","from":"2026-12-29T01:37:00Z","until":"2026-12-29T01:37:16.758605Z","foundAt":"2026-12-29T01:37:11.758605Z","acceptedAt":"2026-12-29T01:37:53Z","acceptedReason":"the node lost its disk","id":"ee46bdf20ad2"}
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
            "since": "2026-12-29T01:34:32.956436Z",
            "unsigned": 0,
            "first": "2026-12-29T01:34:32.055357Z",
            "last": "2026-12-29T01:37:55.201127Z",
            "differences": null,
            "doubts": [
                {
                    "reason": "NoProbe",
                    "message": "no probe got through the audit log to the archive",
                    "first": "2026-12-29T01:37:00.008408Z",
                    "last": "2026-12-29T01:37:41.911746Z"
                },
                {
                    "reason": "NoProbe",
                    "message": "no newer probe has got through the audit log to the archive",
                    "first": "2026-12-29T01:37:53.791596Z"
                }
            ],
            "changeRows": 26
        },
        "accounts": 7,
        "histories": null,
        "gaps": [
            {
                "source": "file:/tmp/TestRecord1914647108/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-29T01:37:00Z",
                "until": "2026-12-29T01:37:16.758605Z",
                "foundAt": "2026-12-29T01:37:11.758605Z",
                "acceptedAt": "2026-12-29T01:37:53Z",
                "acceptedReason": "the node lost its disk"
            }
        ],
        "losses": [
            {
                "id": "ed265bd2730c",
                "source": "archive:probes",
                "reason": "no probe got through",
                "from": "2026-12-29T01:37:00.008408Z",
                "until": "2026-12-29T01:37:41.911746Z",
                "foundAt": "2026-12-29T01:37:41.911746Z"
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
            "since": "2026-12-29T01:34:32.956436Z",
            "unsigned": 0,
            "first": "2026-12-29T01:34:32.055357Z",
            "last": "2026-12-29T01:37:17.956794Z",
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
                    "uid": "be59c001-c1a8-4438-ba86-bc1af8e2a85f",
                    "resourceVersion": "382",
                    "creationTimestamp": "2026-12-29T01:34:38Z",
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
                        "at": "2026-12-29T01:34:38.652030Z",
                        "by": "cluster-admin",
                        "changedAt": "2026-12-29T01:34:38.652030Z",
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
                            "id": "8ff4e15677a75d88d0b8e5b9f4f4adb0",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-29T01:34:38.652030Z",
                            "by": "cluster-admin",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "872880468307cf167aed834b06a8444f"
                        },
                        {
                            "id": "03b71ff9db2126b698ebb4ad717d9017",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-29T01:34:38.231114Z",
                            "attribution": "Platform"
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "orders.green",
                    "namespace": "tenant-acme",
                    "uid": "a7785ae2-ea8f-4fe1-83d2-403942f1ece7",
                    "resourceVersion": "383",
                    "creationTimestamp": "2026-12-29T01:34:38Z",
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
                        "at": "2026-12-29T01:34:39.319438Z",
                        "by": "cluster-admin",
                        "changedAt": "2026-12-29T01:34:39.319438Z",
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
                            "id": "ecf6a5e049bc952e3f7ad93e51f17f23",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-29T01:34:39.319438Z",
                            "by": "cluster-admin",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "d40779068fdce8a89bda43e271eb3e19"
                        },
                        {
                            "id": "c8443d3f3554ce0e9dd4879d478d7b8e",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-29T01:34:38.231665Z",
                            "attribution": "Platform"
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "postgres-orders.minted",
                    "namespace": "tenant-acme",
                    "uid": "58cdb4a9-905f-4f2e-a187-30f3e1f8f960",
                    "resourceVersion": "384",
                    "creationTimestamp": "2026-12-29T01:34:32Z",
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
                        "at": "2026-12-29T01:34:42.386232Z",
                        "by": "jane",
                        "changedAt": "2026-12-29T01:34:42.386232Z",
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
                            "id": "d527622029f9021829fbe209449da829",
                            "revision": 6,
                            "operation": "Revoke",
                            "at": "2026-12-29T01:34:42.386232Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "013aa28c11580f9bc262fcf6f14d9b88"
                        },
                        {
                            "id": "7c71b87e0ab20a89f95ad1d291154a1e",
                            "revision": 5,
                            "operation": "Revoke",
                            "at": "2026-12-29T01:34:40.451182Z",
                            "by": "system:serviceaccount:tenant-acme:tenant-acme",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "bff962b01e0a8ad95936f56e98bd476d"
                        },
                        {
                            "id": "087987d595a650675bd6626e3514d5e6",
                            "revision": 4,
                            "operation": "Revoke",
                            "at": "2026-12-29T01:34:32.406356Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "4e087e65bef5b7af88f26b527754962c"
                        },
                        {
                            "id": "d7595984d003273de526f924ba850951",
                            "revision": 3,
                            "operation": "Mint",
                            "at": "2026-12-29T01:34:32.235656Z",
                            "by": "jane",
                            "impersonatedBy": "root",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "dafb1f5840cbbec155e468ca77afd7f2"
                        },
                        {
                            "id": "3232d5f8f9df10c116a91972f5302f6b",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-29T01:34:32.178529Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "45326a2faea91a6e62b0d1bec6c6c099"
                        },
                        {
                            "id": "4ca9354e12fda497234abee410de4d12",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-29T01:34:32.054996Z",
                            "attribution": "Platform"
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "postgres-orders.patched",
                    "namespace": "tenant-acme",
                    "uid": "2700a44a-307a-4a47-80cf-12097c920b9a",
                    "resourceVersion": "385",
                    "creationTimestamp": "2026-12-29T01:34:32Z",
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
                        "at": "2026-12-29T01:34:32.056294Z",
                        "changedAt": "2026-12-29T01:34:32.826191Z",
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
                            "id": "b563739886d47d68247f3d86eeaab8e0",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-29T01:34:32.056294Z",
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
                            "at": "2026-12-29T01:34:32.826191Z",
                            "by": "olga"
                        },
                        {
                            "at": "2026-12-29T01:34:32.658793Z",
                            "by": "ivan"
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "postgres-orders.restored",
                    "namespace": "tenant-acme",
                    "uid": "adeff09f-b8b4-44b2-b022-bc4485d23aac",
                    "resourceVersion": "386",
                    "creationTimestamp": "2026-12-29T01:34:38Z",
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
                        "at": "2026-12-29T01:34:32.871225Z",
                        "by": "jane",
                        "changedAt": "2026-12-29T01:34:32.871225Z",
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
                            "id": "6bafc730e386da2ff7d15a5861394cc9",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-29T01:34:32.871225Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "accd3954bba0695e9e71ba82e305df33"
                        },
                        {
                            "id": "4a83d7e4d082125a73c13f7b0e29a840",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-29T01:34:32.056440Z",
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
                            "message": "The audit log reports that a Mint received at 2026-12-29T01:34:37.935737Z succeeded, and the ledger does not have it. The Secret was restored to an earlier state, or the response did not come from the mint server."
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "postgres-orders.unread",
                    "namespace": "tenant-acme",
                    "uid": "a4059f4e-7587-43ec-ae43-7c65cd166a73",
                    "resourceVersion": "408",
                    "creationTimestamp": "2026-12-29T01:34:32Z",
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
                        "at": "2026-12-29T01:37:17.832732Z",
                        "changedAt": "2026-12-29T01:37:55.204079Z",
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
                            "id": "3d193083b984a488c0440f58c67693b8",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-29T01:37:17.832732Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "10d56391599cb1baaffd0d10f8bc3f8d"
                        },
                        {
                            "id": "9ba49aef1214709ff2f44525f92b0f16",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-29T01:34:32.056249Z",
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
                            "at": "2026-12-29T01:37:55.204079Z",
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
            "uid": "2700a44a-307a-4a47-80cf-12097c920b9a",
            "resourceVersion": "385",
            "creationTimestamp": "2026-12-29T01:34:32Z",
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
                "at": "2026-12-29T01:34:32.056294Z",
                "changedAt": "2026-12-29T01:34:32.826191Z",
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
                    "id": "b563739886d47d68247f3d86eeaab8e0",
                    "revision": 1,
                    "operation": "Create",
                    "at": "2026-12-29T01:34:32.056294Z",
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
                    "at": "2026-12-29T01:34:32.826191Z",
                    "by": "olga"
                },
                {
                    "at": "2026-12-29T01:34:32.658793Z",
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
      creationTimestamp: "2026-12-29T01:34:32Z"
      labels:
        apps.cozystack.io/application.group: apps.cozystack.io
        apps.cozystack.io/application.kind: Postgres
        apps.cozystack.io/application.name: orders
      name: postgres-orders.minted
      namespace: tenant-acme
      resourceVersion: "384"
      uid: 58cdb4a9-905f-4f2e-a187-30f3e1f8f960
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
      - at: "2026-12-29T01:34:42.386232Z"
        attribution: AuditLog
        by: jane
        id: d527622029f9021829fbe209449da829
        joinKey: 013aa28c11580f9bc262fcf6f14d9b88
        operation: Revoke
        response: Success
        revision: 6
      - at: "2026-12-29T01:34:40.451182Z"
        attribution: AuditLog
        by: system:serviceaccount:tenant-acme:tenant-acme
        id: 7c71b87e0ab20a89f95ad1d291154a1e
        joinKey: bff962b01e0a8ad95936f56e98bd476d
        operation: Revoke
        response: Success
        revision: 5
      - at: "2026-12-29T01:34:32.406356Z"
        attribution: AuditLog
        by: jane
        id: 087987d595a650675bd6626e3514d5e6
        joinKey: 4e087e65bef5b7af88f26b527754962c
        operation: Revoke
        response: Success
        revision: 4
      - at: "2026-12-29T01:34:32.235656Z"
        attribution: AuditLog
        by: jane
        id: d7595984d003273de526f924ba850951
        impersonatedBy: root
        joinKey: dafb1f5840cbbec155e468ca77afd7f2
        operation: Mint
        response: Success
        revision: 3
      - at: "2026-12-29T01:34:32.178529Z"
        attribution: AuditLog
        by: jane
        id: 3232d5f8f9df10c116a91972f5302f6b
        joinKey: 45326a2faea91a6e62b0d1bec6c6c099
        operation: Mint
        response: Success
        revision: 2
      - at: "2026-12-29T01:34:32.054996Z"
        attribution: Platform
        id: 4ca9354e12fda497234abee410de4d12
        operation: Create
        revision: 1
      password:
        age: None
        at: "2026-12-29T01:34:42.386232Z"
        by: jane
        changedAt: "2026-12-29T01:34:42.386232Z"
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
            "creationTimestamp": "2026-12-29T01:34:38Z",
            "generation": 1,
            "name": "orders",
            "namespace": "tenant-acme",
            "resourceVersion": "423",
            "uid": "ab01af7d-2265-48f8-90d4-a5d93e72fc3a"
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
                    "lastTransitionTime": "2026-12-29T01:34:38Z",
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
    tenant-acme,postgres-orders.minted,minted,Revoked,2026-12-29T01:34:42.386Z,,jane,,AuditLog,,d527622029f9021829fbe209449da829
    tenant-acme,postgres-orders.restored,restored,Minted,2026-12-29T01:34:32.871Z,DAYS,jane,,AuditLog,Restored Uncommitted,6bafc730e386da2ff7d15a5861394cc9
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
                    "uid": "e7bf8769-817a-44d8-87dc-6643fc6f0356",
                    "resourceVersion": "380",
                    "creationTimestamp": "2026-12-29T01:34:40Z",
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
                        "at": "2026-12-29T01:34:41.128598Z",
                        "by": "olga",
                        "changedAt": "2026-12-29T01:34:41.128598Z",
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
                            "id": "dd2f571f208fa30cac2512e5d8941866",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-29T01:34:41.128598Z",
                            "by": "olga",
                            "attribution": "AuditLog",
                            "response": "Success",
                            "joinKey": "3f1044d4a9c009bfc892836f56efba1c"
                        },
                        {
                            "id": "679f53d17fabe12f50b8bd5f658ece42",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-29T01:34:40.916122Z",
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
            "creationTimestamp": "2026-12-29T01:34:40Z",
            "generation": 1,
            "name": "orders",
            "namespace": "shop",
            "resourceVersion": "377",
            "uid": "ff732443-ef35-4143-b19f-8542a608d9e0"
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
                    "lastTransitionTime": "2026-12-29T01:34:42Z",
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
          "time": "2026-12-29T01:34:41.128598Z",
          "state": "Current",
          "id": "dd2f571f208fa30cac2512e5d8941866",
          "command": "kubectl credentials mint orders.app -n shop --if-id dd2f571f208fa30cac2512e5d8941866",
          "firstTime": "2026-12-29T01:34:41.111404Z",
          "lastTime": "2026-12-29T01:34:41.111404Z",
          "addresses": [
            "127.0.0.1"
          ],
          "userAgents": [
            "Go-http-client/2.0"
          ],
          "tokens": [
            "X509SHA256=a88a1f6017f92470751a2ff8c173d71d651bf0f2895f78742b2a12ff0a2141d0"
          ],
          "safeCommand": "kubectl credentials mint orders.app -n shop --if-id dd2f571f208fa30cac2512e5d8941866 --unless-switched"
        },
        {
          "action": "Check",
          "kind": "Password",
          "namespace": "shop",
          "name": "orders.reports",
          "access": "minted",
          "time": "2026-12-29T01:34:41.231679Z",
          "state": "Deleted",
          "changedAt": "2026-12-29T01:34:41.715807Z",
          "changedBy": "ivan",
          "firstTime": "2026-12-29T01:34:41.231679Z",
          "lastTime": "2026-12-29T01:34:41.231679Z",
          "addresses": [
            "127.0.0.1"
          ],
          "userAgents": [
            "Go-http-client/2.0"
          ],
          "tokens": [
            "X509SHA256=a88a1f6017f92470751a2ff8c173d71d651bf0f2895f78742b2a12ff0a2141d0"
          ]
        }
      ],
      "replaced": 0,
      "complete": false,
      "coverage": {
        "from": "2026-12-29T00:37:00Z",
        "missing": [
          {
            "cause": "BeforeArchive",
            "from": "2026-12-29T00:37:00Z",
            "until": "2026-12-29T01:34:13Z",
            "detail": "mintlog was installed later"
          },
          {
            "cause": "ReadsNotLogged",
            "from": "2026-12-29T00:37:00Z",
            "detail": "VictoriaLogs has no reads of any Secret",
            "remedy": "mintlog does not archive reads; use --log."
          },
          {
            "cause": "AcceptedGap",
            "from": "2026-12-29T01:35:55Z",
            "until": "2026-12-29T01:37:16.758605Z",
            "detail": "an accepted gap in \"file:/tmp/TestRecord1914647108/002/audit.log\" (the file that was being read is gone; accepted: the node lost its disk)"
          },
          {
            "cause": "NoProbe",
            "from": "2026-12-29T01:37:00.008408Z",
            "until": "2026-12-29T01:37:41.911746Z",
            "detail": "no probe got through the audit log to the archive",
            "remedy": "Run mintlog gaps."
          },
          {
            "cause": "NoProbe",
            "from": "2026-12-29T01:37:53.791596Z",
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
          "from": "2026-12-29T00:37:00Z",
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
    Rotate,Password,shop,orders.app,minted,2026-12-29T01:34:41.128Z,Current,,,dd2f571f208fa30cac2512e5d8941866,kubectl credentials mint orders.app -n shop --if-id dd2f571f208fa30cac2512e5d8941866,,,,2026-12-29T01:34:41.111Z,2026-12-29T01:34:41.111Z,127.0.0.1,Go-http-client/2.0,X509SHA256=a88a1f6017f92470751a2ff8c173d71d651bf0f2895f78742b2a12ff0a2141d0,,,kubectl credentials mint orders.app -n shop --if-id dd2f571f208fa30cac2512e5d8941866 --unless-switched,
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
            "since": "2026-12-29T01:34:32.956436Z",
            "unsigned": 0,
            "first": "2026-12-29T01:34:32.055357Z",
            "last": "2026-12-29T01:37:55.201127Z",
            "differences": null,
            "doubts": [
                {
                    "reason": "NoProbe",
                    "message": "no probe got through the audit log to the archive",
                    "first": "2026-12-29T01:37:00.008408Z",
                    "last": "2026-12-29T01:37:41.911746Z"
                },
                {
                    "reason": "NoProbe",
                    "message": "no newer probe has got through the audit log to the archive",
                    "first": "2026-12-29T01:37:53.791596Z"
                }
            ],
            "changeRows": 26
        },
        "accounts": 7,
        "histories": null,
        "gaps": [
            {
                "source": "file:/tmp/TestRecord1914647108/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-29T01:37:00Z",
                "until": "2026-12-29T01:37:16.758605Z",
                "foundAt": "2026-12-29T01:37:11.758605Z"
            }
        ],
        "losses": [
            {
                "id": "ee46bdf20ad2",
                "source": "file:/tmp/TestRecord1914647108/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-29T01:37:00Z",
                "until": "2026-12-29T01:37:16.758605Z",
                "foundAt": "2026-12-29T01:37:11.758605Z"
            },
            {
                "id": "ed265bd2730c",
                "source": "archive:probes",
                "reason": "no probe got through",
                "from": "2026-12-29T01:37:00.008408Z",
                "until": "2026-12-29T01:37:41.911746Z",
                "foundAt": "2026-12-29T01:37:41.911746Z"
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
    {"source":"archive:probes","reason":"no probe got through","from":"2026-12-29T01:37:00.008408Z","until":"2026-12-29T01:37:41.911746Z","foundAt":"2026-12-29T01:37:41.911746Z","acceptedAt":"2026-12-29T01:45:23Z","acceptedReason":"lost","id":"ed265bd2730c"}
    {"source":"file:/tmp/TestRecord1914647108/002/audit.log","reason":"the file that was being read is gone","from":"2026-12-29T01:37:00Z","until":"2026-12-29T01:37:16.758605Z","foundAt":"2026-12-29T01:37:11.758605Z","acceptedAt":"2026-12-29T01:45:23Z","acceptedReason":"lost","id":"ee46bdf20ad2"}
  varies:
  - acceptedAt
- run: kubectl annotate secret postgres-orders.restored.account postgres-orders.minted.account
    credentials.cozystack.io/history-
- run: mintlog verify $SINCE --repair >/dev/null; mintlog verify $SINCE
- output: json
  run: kubectl get secret postgres-orders.restored.account postgres-orders.minted.account
    -o 'jsonpath={.items[*].metadata.annotations.credentials\.cozystack\.io/history}'
  stdout: '{"entries":[{"id":"6bafc730e386da2ff7d15a5861394cc9","revision":2,"by":"jane","response":"Success"}],"findings":[{"type":"Restored","revision":2,"message":"This
    operation was committed to a Secret that has since been replaced by a copy, for
    example from a backup. The password is the one in the copy."},{"type":"Uncommitted","message":"The
    audit log reports that a Mint received at 2026-12-29T01:34:37.935737Z succeeded,
    and the ledger does not have it. The Secret was restored to an earlier state,
    or the response did not come from the mint server."}]} {"entries":[{"id":"d527622029f9021829fbe209449da829","revision":6,"by":"jane","response":"Success"},{"id":"7c71b87e0ab20a89f95ad1d291154a1e","revision":5,"by":"system:serviceaccount:tenant-acme:tenant-acme","response":"Success"},{"id":"087987d595a650675bd6626e3514d5e6","revision":4,"by":"jane","response":"Success"},{"id":"d7595984d003273de526f924ba850951","revision":3,"by":"jane","impersonatedBy":"root","response":"Success"},{"id":"3232d5f8f9df10c116a91972f5302f6b","revision":2,"by":"jane","response":"Success"}]}'
- run: export KUBECONFIG=/dev/null; kubectl -s $MINTLOG_VICTORIALOGS create --raw
    '/insert/jsonline?_stream_fields=log_source,stage,verb' -f contradicting-row.json
    && kubectl -s $MINTLOG_VICTORIALOGS get --raw /internal/force_flush
- output: json
  run: mintlog who $SINCE postgres-orders.minted -o json
  stdout: |
    {"time":"2026-12-29T01:34:42.351818Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"ac407da5-bc21-4cee-8a4c-4b68aa47bfc6","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"80793737195e65834c46558450528013d32a913fb2b658ae58055e4513276f07","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"d527622029f9021829fbe209449da829","operation":"Revoke","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
    {"time":"2026-12-29T01:34:40.427149Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"system:serviceaccount:tenant-acme:tenant-acme","token":"JTI=0523b17e-5a31-48fd-a083-696866f38032","pod":"job","node":"worker","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"6c7ecb5c-2642-4bef-a1b3-9d58b561baa0","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"c36a6c2fdecb126a8cff8dd406bc9cdc39872c1e1f7ce55a0258ad523a45930f","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"7c71b87e0ab20a89f95ad1d291154a1e","operation":"Revoke","credentialID":"JTI=0523b17e-5a31-48fd-a083-696866f38032"}
    {"time":"2026-12-29T01:34:32.358646Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"880b8d86-322b-4a61-8cca-b5a23243e44f","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"2436b62096113391aff1e39c7c20ae09d3549c15d0fdf1ac7c66786da66c5d2b","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"087987d595a650675bd6626e3514d5e6","operation":"Revoke","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
    {"time":"2026-12-29T01:34:32.226031Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=f3621f6148d0b8aab3651ef1a8028009cefb216ddd838be9e5380b9bb69eea91","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"5e91dc2a-a1c3-481e-999b-44cc884b90af","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"1dd9c74b4b0d24923539d7bfc64a2eb68f8f97b86e3c4a34f6b69dd574c007a0","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"d7595984d003273de526f924ba850951","operation":"Mint","through":"root","credentialID":"X509SHA256=f3621f6148d0b8aab3651ef1a8028009cefb216ddd838be9e5380b9bb69eea91"}
    {"time":"2026-12-29T01:34:32.161651Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"b6e39649-b449-4849-98cc-d508fcc04985","accountUID":"58cdb4a9-905f-4f2e-a187-30f3e1f8f960","eventID":"ffa3721b4766acc0e52b00ce1ecf68d3d025cb26cc32cab55615d1e456124d57","kind":"Mint","committed":true,"signature":"Signed","contradicted":true,"source":"AuditLog","operationID":"3232d5f8f9df10c116a91972f5302f6b","operation":"Mint","credentialID":"X509SHA256=8561e06b348eeffbfc943a4956ea428939951554060634a8cfa44e203f1fcacb"}
    {"time":"2026-12-29T01:34:32.055357Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"de5db8a1-b798-42cc-9e0e-9d93f686bf2d","eventID":"3ae9c2204e75e67ae41636e6a41c40f40a0ed25796f7100825bf0854c09c3105","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=9dc2938a-2dd0-4221-9be7-a0b9054f1eac"}
- exit: 1
  output: json
  run: mintlog verify $SINCE -o json
  stdout: |
    {
        "result": "Tampered",
        "log": {
            "rows": 90,
            "batches": 21,
            "since": "2026-12-29T01:34:32.956436Z",
            "unsigned": 0,
            "first": "2026-12-29T01:34:32.055357Z",
            "last": "2026-12-29T01:37:55.201127Z",
            "differences": [
                {
                    "fault": "Contradicting",
                    "namespace": "tenant-acme",
                    "first": "2026-12-29T01:34:32.161651Z",
                    "last": "2026-12-29T01:34:32.161651Z",
                    "rows": 1
                }
            ],
            "doubts": [
                {
                    "reason": "NoProbe",
                    "message": "no newer probe has got through the audit log to the archive",
                    "first": "2026-12-29T01:37:53.791596Z"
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
                "from": "2026-12-29T01:37:00.008408Z",
                "until": "2026-12-29T01:37:41.911746Z",
                "foundAt": "2026-12-29T01:37:41.911746Z",
                "acceptedAt": "2026-12-29T01:45:23Z",
                "acceptedReason": "lost"
            },
            {
                "source": "file:/tmp/TestRecord1914647108/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-29T01:37:00Z",
                "until": "2026-12-29T01:37:16.758605Z",
                "foundAt": "2026-12-29T01:37:11.758605Z",
                "acceptedAt": "2026-12-29T01:45:23Z",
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
            "since": "2026-12-29T01:34:32.956436Z",
            "unsigned": 0,
            "first": "2026-12-29T01:34:32.055357Z",
            "last": "2026-12-29T01:37:55.201127Z",
            "differences": [
                {
                    "fault": "Contradicting",
                    "namespace": "tenant-acme",
                    "first": "2026-12-29T01:34:32.161651Z",
                    "last": "2026-12-29T01:34:32.161651Z",
                    "rows": 1
                }
            ],
            "doubts": [
                {
                    "reason": "NoProbe",
                    "message": "no newer probe has got through the audit log to the archive",
                    "first": "2026-12-29T01:37:53.791596Z"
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
                "from": "2026-12-29T01:37:00.008408Z",
                "until": "2026-12-29T01:37:41.911746Z",
                "foundAt": "2026-12-29T01:37:41.911746Z",
                "acceptedAt": "2026-12-29T01:45:23Z",
                "acceptedReason": "lost"
            },
            {
                "source": "file:/tmp/TestRecord1914647108/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-29T01:37:00Z",
                "until": "2026-12-29T01:37:16.758605Z",
                "foundAt": "2026-12-29T01:37:11.758605Z",
                "acceptedAt": "2026-12-29T01:45:23Z",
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
            "uid": "2700a44a-307a-4a47-80cf-12097c920b9a",
            "resourceVersion": "986",
            "creationTimestamp": "2026-12-29T01:34:32Z",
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
                "seconds": 0.763,
                "skipped": true
            },
            {
                "check": "api-service",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "Available, served by mintlog/mint:17303"
                    }
                ],
                "seconds": 0.141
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
                "seconds": 0.12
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
                "seconds": 1.145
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
                "seconds": 0.313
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
                "seconds": 0.623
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
                "seconds": 0.636
            },
            {
                "check": "events",
                "verdict": "FAIL",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "a dry-run mint of shop/orders.app succeeded in 292ms (audit id c913d634-e3f5-4b6f-a6c5-56db50c0f3eb)"
                    },
                    {
                        "verdict": "FAIL",
                        "seen": "none of its audit events arrived in the archive within 1s: new operations will be Unattributed",
                        "mend": "check that ingest, the stream and the archiver run, and that kube-apiserver writes an audit log; with --nats this check identifies the component"
                    }
                ],
                "seconds": 1.971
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
                "seconds": 0.172,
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
                "seconds": 0.255
            },
            {
                "check": "coverage",
                "verdict": "FAIL",
                "findings": [
                    {
                        "verdict": "FAIL",
                        "seen": "probes are sent, but the last one that reached the archive is 8m15s old: time since then is not covered",
                        "mend": "follow docs/alerts.md, MintlogWatermarkStale: the audit policy must log patches of Secrets, and the archiver's --own-user must include the projector's username"
                    },
                    {
                        "verdict": "OK",
                        "seen": "1 of 1 kube-apiserver address answered the last probes"
                    }
                ],
                "seconds": 0.223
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
                "seconds": 0.304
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
                "seconds": 0.671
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
                "seconds": 0.219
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
                "seconds": 0.305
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
                "seconds": 0.077,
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
                "seconds": 0.071,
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
                "seconds": 0.59,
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
  stdout: '{"password":"ZjFIT1k0QVF3aFZveUpwQ1lEQnVCdEd1aWkxZGxLYnE=","username":"Z3JlZW4="}'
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
    {"namespace":"tenant-acme","name":"postgres-orders.unread","username":"unread","password":"borMtvoNk2UTAQxghtDfPlmMXi4QriKP","id":"dada7656527fbc678ad5b4eac05b99c8","revision":4,"at":"2026-12-29T01:46:32.994562Z"}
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
      password: cWhOS2x1TXJTUzJjNHJSM2JDSnVIakZQbTNVd295YnU=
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
