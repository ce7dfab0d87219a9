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
    {"time":"2026-12-28T06:59:14.959563Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Write","effect":"Done","who":"ivan","token":"X509SHA256=4056b70c098c7385ed5093e7fd6f3c8f9a2608e19c7454afb583068cf1a6b41a","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"1926f011-7311-4044-a9ac-381ee1d45aaf","eventID":"5f4162f808a61e068c166a537270a59eadf7d7ce80792bd3c4f863715ffc537a","kind":"ForeignWrite","signature":"Unchecked","source":"AuditLog","credentialID":"X509SHA256=4056b70c098c7385ed5093e7fd6f3c8f9a2608e19c7454afb583068cf1a6b41a"}
    {"time":"2026-12-28T06:58:35.274435Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"64805453-c1b7-4f35-9d6e-c72946fd8a82","accountUID":"5a382247-1cdc-4b29-b65f-6b6fa20b8142","eventID":"48fed06d6d546b64b76bfd647038d31a1f9f081905a06ef4b4ffa12875a761b6","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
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
    {"files":[{"file":"-","format":"plain","problems":[],"counts":{"bytes":95698,"lines":87,"events":87,"mint":{"requestReceived":1,"responseComplete":1,"panic":0,"other":0},"revoke":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"writes":5,"unreadable":0,"unreadableBytes":0,"noLineBreak":0,"missingDecision":0}}],"total":{"bytes":95698,"lines":87,"events":87,"mint":{"requestReceived":1,"responseComplete":1,"panic":0,"other":0},"revoke":{"requestReceived":0,"responseComplete":0,"panic":0,"other":0},"writes":5,"unreadable":0,"unreadableBytes":0,"noLineBreak":0,"missingDecision":0}}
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
    ACTION,KIND,NAMESPACE,NAME,ACCESS,TIME,STATE,CHANGED_AT,CHANGED_BY,ID,DETAIL,REASON,RELEASE,SECRETS,FIRST_TIME,LAST_TIME,ADDRESSES,USER_AGENTS,TOKENS,ISSUED_TOKENS,EXEC_COMMANDS,SAFE_COMMAND
    Rotate,Secret,shop,stripe-key,read,2026-12-25T06:00:00.000Z,NotWritten,,,,,,,,2026-12-25T06:00:00.000Z,2026-12-25T06:00:00.000Z,127.0.0.1,kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1,X509SHA256=94aec9fbed989ece189a7e172c9cf41669050495152bc4c1dbf2a38d7fd85627,,,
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
    {"time":"2026-12-28T06:59:14.959563Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Write","effect":"Done","who":"ivan","token":"X509SHA256=4056b70c098c7385ed5093e7fd6f3c8f9a2608e19c7454afb583068cf1a6b41a","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"1926f011-7311-4044-a9ac-381ee1d45aaf","eventID":"5f4162f808a61e068c166a537270a59eadf7d7ce80792bd3c4f863715ffc537a","kind":"ForeignWrite","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=4056b70c098c7385ed5093e7fd6f3c8f9a2608e19c7454afb583068cf1a6b41a"}
    {"time":"2026-12-28T06:58:35.274435Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"64805453-c1b7-4f35-9d6e-c72946fd8a82","accountUID":"5a382247-1cdc-4b29-b65f-6b6fa20b8142","eventID":"48fed06d6d546b64b76bfd647038d31a1f9f081905a06ef4b4ffa12875a761b6","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"0a103ad58bfc7af9a01e96ca581fe7c2","operation":"Mint","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
    {"time":"2026-12-28T06:56:00.341287Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"98c9b9fe-55ba-4217-8fdd-c36160b1724b","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"77ab74194ebd7c997fdcc5f393f241557acfa775bf4fc0ed3150a9d732b3f969","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"8ef674072acb56ccc98f2425d3d7eca6","operation":"Revoke","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
    {"time":"2026-12-28T06:55:59.718348Z","namespace":"shop","credential":"orders.reports","what":"Delete","effect":"Done","who":"ivan","token":"X509SHA256=4056b70c098c7385ed5093e7fd6f3c8f9a2608e19c7454afb583068cf1a6b41a","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"7a720ba6-0268-42e0-a335-9686102ec27e","accountUID":"42398903-9778-41ec-8e89-ecd643b99c6c","eventID":"eb59835d107bd3d478c74e6144f4d192200aa7aa3c2643d91d03cf3090249de6","kind":"Delete","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=4056b70c098c7385ed5093e7fd6f3c8f9a2608e19c7454afb583068cf1a6b41a"}
    {"time":"2026-12-28T06:55:59.314938Z","namespace":"shop","credential":"orders.reports","what":"Mint","effect":"Done","who":"olga","token":"X509SHA256=1015f07da8030a0ec6e72258017ff9009c6d89386bf04258a33b90b9834bc8ac","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"a25cbc55-ff31-42b2-a4bd-42e2542b927f","accountUID":"42398903-9778-41ec-8e89-ecd643b99c6c","eventID":"22c317db5a992f7dde77db4097f83f21266c94068b9045c759666a8cff1feaa3","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=1015f07da8030a0ec6e72258017ff9009c6d89386bf04258a33b90b9834bc8ac"}
    {"time":"2026-12-28T06:55:59.132203Z","namespace":"shop","credential":"orders.app","what":"Mint","effect":"Done","who":"olga","token":"X509SHA256=1015f07da8030a0ec6e72258017ff9009c6d89386bf04258a33b90b9834bc8ac","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"3171cfeb-af34-4e9d-8f5c-e75653300231","accountUID":"38e745d4-3df8-4b70-8c4f-891c53374870","eventID":"eed6428487b8fc38696ba248204b615de83516eafb56ea2e7711de12745b7e68","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"b10e4fe04bcbd0a89d6955a6eb89153b","operation":"Mint","credentialID":"X509SHA256=1015f07da8030a0ec6e72258017ff9009c6d89386bf04258a33b90b9834bc8ac"}
    {"time":"2026-12-28T06:55:58.92375Z","namespace":"shop","credential":"orders.reports","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"b79c0c9f-e43d-423e-af9c-2917d0b537ea","eventID":"14bd6788e9a6205b6643aa48fe93c4fa93d6db9ae950db335601f33d9b4c8aad","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77"}
    {"time":"2026-12-28T06:55:58.922296Z","namespace":"shop","credential":"orders.app","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"33a64852-8862-4bed-94d3-a0d9d7413dcc","eventID":"8ae37a3c7b07ad86bca073ce32417a75003f0a33e4155b40b6e8da53438ebc62","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77"}
    {"time":"2026-12-28T06:55:57.989571Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"system:serviceaccount:tenant-acme:tenant-acme","token":"JTI=6646bf28-4bda-4d85-9354-557f3981412a","pod":"job","node":"worker","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"d0e534cf-bdbc-4872-ac60-021e87821cfd","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"c3fc1600274a65113d19b25f85084af99ef43f8411921dc88ec0bddf5ee82c73","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"648aefbd30268561574a2da65cf09488","operation":"Revoke","credentialID":"JTI=6646bf28-4bda-4d85-9354-557f3981412a"}
    {"time":"2026-12-28T06:55:56.4421Z","namespace":"tenant-acme","credential":"orders.green","what":"Mint","effect":"Done","who":"cluster-admin","token":"X509SHA256=3348c505848e63fd4002ce891fb079e35cc6ee189524cf1b4560bc7008f1f68b","address":"127.0.0.1","userAgent":"kubectl-credentials/v0.5.0 (linux/amd64) switch-target/orders-db","code":201,"stage":"ResponseComplete","auditID":"8b539ee0-6050-433e-b044-4b53f9c2bf0a","accountUID":"32abc644-7013-4bd6-ad0d-538117148b48","eventID":"2fa0d41ce1aa810ab43b7cd77968303ed1e1312f2f3e6d94c9619356e2a88eb7","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"a312f2025e7755406d333a13f27c44c0","operation":"Mint","credentialID":"X509SHA256=3348c505848e63fd4002ce891fb079e35cc6ee189524cf1b4560bc7008f1f68b"}
    {"time":"2026-12-28T06:55:55.507093Z","namespace":"tenant-acme","credential":"orders.blue","what":"Mint","effect":"Done","who":"cluster-admin","token":"X509SHA256=3348c505848e63fd4002ce891fb079e35cc6ee189524cf1b4560bc7008f1f68b","address":"127.0.0.1","userAgent":"kubectl-credentials/v0.5.0 (linux/amd64) switch-target/orders-db","code":201,"stage":"ResponseComplete","auditID":"94118792-5eb8-4cdf-a905-f5c21b7c5404","accountUID":"cb9d9d85-7e1a-4b0e-ba18-0750f187880a","eventID":"a07f9fceaf5924c42d1fc499b08fa1a25015afd2aed3efa4f884439f2a598606","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"774196b623c35aba59894f06b358e665","operation":"Mint","credentialID":"X509SHA256=3348c505848e63fd4002ce891fb079e35cc6ee189524cf1b4560bc7008f1f68b"}
    {"time":"2026-12-28T06:55:54.916446Z","namespace":"tenant-acme","credential":"orders.blue","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"854b1df5-aaf8-48f8-9875-c0bc332ef28c","eventID":"ebd424c69198700323c0ce7373701e41f45eca013cb6968f154f85977a841268","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77"}
    {"time":"2026-12-28T06:55:54.911215Z","namespace":"tenant-acme","credential":"orders.green","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"b8e4945e-c0ef-405f-8989-232fe69986ae","eventID":"68b0dca55bfe8d86ed30b1afee7c98940e6d98d55e242bf82375f17829a23c21","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77"}
    {"time":"2026-12-28T06:55:54.680089Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Write","effect":"Done","who":"cluster-admin","token":"X509SHA256=3348c505848e63fd4002ce891fb079e35cc6ee189524cf1b4560bc7008f1f68b","address":"127.0.0.1","userAgent":"rec.test/v0.0.0 (linux/amd64) kubernetes/$Format","code":201,"stage":"ResponseComplete","auditID":"d054d944-bb0c-4e41-a015-bf7d1b77634e","eventID":"7b60a493f4556e7b3b2ea5abb348f5e10b1950a00ab5d541786512e27b36391d","kind":"ForeignWrite","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=3348c505848e63fd4002ce891fb079e35cc6ee189524cf1b4560bc7008f1f68b"}
    {"time":"2026-12-28T06:55:54.668675Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Delete","effect":"Done","who":"cluster-admin","token":"X509SHA256=3348c505848e63fd4002ce891fb079e35cc6ee189524cf1b4560bc7008f1f68b","address":"127.0.0.1","userAgent":"rec.test/v0.0.0 (linux/amd64) kubernetes/$Format","code":200,"stage":"ResponseComplete","auditID":"b64840ac-bf69-4653-afbd-105e6d361a11","accountUID":"e9e5c73e-3adb-42c7-999b-0d751cf65ff8","eventID":"de229db7b156efc2d97ab084c57278f2e178075b76ddbd8a36ab52a8668725f2","kind":"Delete","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=3348c505848e63fd4002ce891fb079e35cc6ee189524cf1b4560bc7008f1f68b"}
    {"time":"2026-12-28T06:55:54.560826Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Mint","effect":"Undone","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"d07e39f0-2b47-4845-ae07-a37bca216148","accountUID":"e9e5c73e-3adb-42c7-999b-0d751cf65ff8","eventID":"596e502ddd96ec5cedbf2460bf53d70c9e2f62abc3fe8fd71b511e91c937af6b","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
    {"time":"2026-12-28T06:55:49.437435Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"94897471-4702-43d5-95da-6ea53c41e7c6","accountUID":"e9e5c73e-3adb-42c7-999b-0d751cf65ff8","eventID":"956b3e01276ccf62928c4fe67965b0e5a4f1e42005d9b331aad097a0440435ab","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"398171c6774993de7582c24c88ba4649","operation":"Mint","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
    {"time":"2026-12-28T06:55:49.404356Z","namespace":"tenant-acme","credential":"postgres-orders.patched","what":"Write","effect":"Done","who":"olga","token":"X509SHA256=1015f07da8030a0ec6e72258017ff9009c6d89386bf04258a33b90b9834bc8ac","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"a2c2783e-498d-41d0-9415-14e142dda53e","eventID":"a14f91ebc1ff4f514318235a9e524a855f04471e3b8610d634094307a2e5167d","kind":"ForeignWrite","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=1015f07da8030a0ec6e72258017ff9009c6d89386bf04258a33b90b9834bc8ac"}
    {"time":"2026-12-28T06:55:49.114371Z","namespace":"tenant-acme","credential":"postgres-orders.patched","what":"Write","effect":"Done","who":"ivan","token":"X509SHA256=4056b70c098c7385ed5093e7fd6f3c8f9a2608e19c7454afb583068cf1a6b41a","address":"127.0.0.1","userAgent":"kubectl/v1.34.3 (linux/amd64) kubernetes/df11db1","code":200,"stage":"ResponseComplete","auditID":"2409a821-fca7-41bf-8f8c-557489b8b0fb","eventID":"7fff628c98b4ef4e273ee703c4c3ecaaf37919ffb90f0105eca9e76c2ffe8e8f","kind":"ForeignWrite","signature":"Signed","source":"AuditLog","credentialID":"X509SHA256=4056b70c098c7385ed5093e7fd6f3c8f9a2608e19c7454afb583068cf1a6b41a"}
    {"time":"2026-12-28T06:55:48.756795Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"dd2a011f-49ec-47f9-bef8-cac917d50cb5","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"0f38c50024ce742f9d460fd55eeb84cd4393faf0035e447ffe1f2c27744059f7","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"508c3f557a68de3ca715f50781a9f8c9","operation":"Revoke","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
    {"time":"2026-12-28T06:55:48.540681Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=5451e0c95b2210b0041c14d0316c84e0dd73e660d0c6fac3503319f67ad472a8","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"8bed6bc4-9ef9-48ea-aaab-042eaa9f7be0","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"f6302e8bc127ae6ae791da7f548dbc19f71ce6269e693f9a22ce9154d3097db5","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"e44fc5424b245119c959d67a703249aa","operation":"Mint","through":"root","credentialID":"X509SHA256=5451e0c95b2210b0041c14d0316c84e0dd73e660d0c6fac3503319f67ad472a8"}
    {"time":"2026-12-28T06:55:48.395368Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"f2637ce1-d91e-4a0f-9152-b280d955773a","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"909ff0185277c9975f7d581ad36b1f30b0fcfa0af8baa35d8d1d84696f786553","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"9e6c054add7e0d01cc4bf29c15fd802c","operation":"Mint","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
    {"time":"2026-12-28T06:55:48.109827Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"97ea1c60-a99a-4c01-a56b-d437810875f8","eventID":"5b67ea36c79c6b238db102d4465aba7cd651dedc3350eb548b854f4bdf3a0b42","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77"}
    {"time":"2026-12-28T06:55:48.109395Z","namespace":"tenant-acme","credential":"postgres-orders.patched","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"fa6ed8a0-19ad-4201-8869-63461242fa37","eventID":"05079a7799b9465ad06cad237e1a7117c1cec32b8e7ed9dc00e30be0a8c917b9","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77"}
    {"time":"2026-12-28T06:55:48.108829Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"746342ba-d874-412a-b1f0-09cd01d6e0bb","eventID":"ea4a0a3cfcc4cea9f2cb7bd525ffff173efe1a3e3be3db58262de2cd0cece01e","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77"}
    {"time":"2026-12-28T06:55:48.103103Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"1d5bab29-d339-4a6a-a254-2d3974be79dd","eventID":"1bd6aceeb953a7c6dfdb6c7b18f970b777753123c255da99373e09a0ae1be8cf","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77"}
- output: csv
  run: mintlog who $SINCE -o csv
  stdout: |
    TIME,NAMESPACE,CREDENTIAL,OPERATION,WHO,THROUGH,WITH,ANSWER,EFFECT,KIND,PERSON,SIGNATURE,SOURCE,OPERATION_ID
    2026-12-28T06:59:14.959Z,tenant-acme,postgres-orders.unread,Write,ivan,,X509SHA256=4056b70c098c7385ed5093e7fd6f3c8f9a2608e19c7454afb583068cf1a6b41a,200,Done,ForeignWrite,,Signed,AuditLog,
    2026-12-28T06:58:35.274Z,tenant-acme,postgres-orders.unread,Mint,jane,,X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c,201,Done,Mint,,Signed,AuditLog,0a103ad58bfc7af9a01e96ca581fe7c2
    2026-12-28T06:56:00.341Z,tenant-acme,postgres-orders.minted,Revoke,jane,,X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c,201,Done,Revoke,,Signed,AuditLog,8ef674072acb56ccc98f2425d3d7eca6
    2026-12-28T06:55:59.718Z,shop,orders.reports,Delete,ivan,,X509SHA256=4056b70c098c7385ed5093e7fd6f3c8f9a2608e19c7454afb583068cf1a6b41a,200,Done,Delete,,Signed,AuditLog,
    2026-12-28T06:55:59.314Z,shop,orders.reports,Mint,olga,,X509SHA256=1015f07da8030a0ec6e72258017ff9009c6d89386bf04258a33b90b9834bc8ac,201,Done,Mint,,Signed,AuditLog,
    2026-12-28T06:55:59.132Z,shop,orders.app,Mint,olga,,X509SHA256=1015f07da8030a0ec6e72258017ff9009c6d89386bf04258a33b90b9834bc8ac,201,Done,Mint,,Signed,AuditLog,b10e4fe04bcbd0a89d6955a6eb89153b
    2026-12-28T06:55:58.923Z,shop,orders.reports,Create,system:serviceaccount:mintlog:accounts,,JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77,201,Done,Create,,Signed,AuditLog,
    2026-12-28T06:55:58.922Z,shop,orders.app,Create,system:serviceaccount:mintlog:accounts,,JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77,201,Done,Create,,Signed,AuditLog,
    2026-12-28T06:55:57.989Z,tenant-acme,postgres-orders.minted,Revoke,system:serviceaccount:tenant-acme:tenant-acme,,JTI=6646bf28-4bda-4d85-9354-557f3981412a of pod job,201,Done,Revoke,,Signed,AuditLog,648aefbd30268561574a2da65cf09488
    2026-12-28T06:55:56.442Z,tenant-acme,orders.green,Mint,cluster-admin,,X509SHA256=3348c505848e63fd4002ce891fb079e35cc6ee189524cf1b4560bc7008f1f68b,201,Done,Mint,,Signed,AuditLog,a312f2025e7755406d333a13f27c44c0
    2026-12-28T06:55:55.507Z,tenant-acme,orders.blue,Mint,cluster-admin,,X509SHA256=3348c505848e63fd4002ce891fb079e35cc6ee189524cf1b4560bc7008f1f68b,201,Done,Mint,,Signed,AuditLog,774196b623c35aba59894f06b358e665
    2026-12-28T06:55:54.916Z,tenant-acme,orders.blue,Create,system:serviceaccount:mintlog:accounts,,JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77,201,Done,Create,,Signed,AuditLog,
    2026-12-28T06:55:54.911Z,tenant-acme,orders.green,Create,system:serviceaccount:mintlog:accounts,,JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77,201,Done,Create,,Signed,AuditLog,
    2026-12-28T06:55:54.680Z,tenant-acme,postgres-orders.restored,Write,cluster-admin,,X509SHA256=3348c505848e63fd4002ce891fb079e35cc6ee189524cf1b4560bc7008f1f68b,201,Done,ForeignWrite,,Signed,AuditLog,
    2026-12-28T06:55:54.668Z,tenant-acme,postgres-orders.restored,Delete,cluster-admin,,X509SHA256=3348c505848e63fd4002ce891fb079e35cc6ee189524cf1b4560bc7008f1f68b,200,Done,Delete,,Signed,AuditLog,
    2026-12-28T06:55:54.560Z,tenant-acme,postgres-orders.restored,Mint,jane,,X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c,201,Undone,Mint,,Signed,AuditLog,
    2026-12-28T06:55:49.437Z,tenant-acme,postgres-orders.restored,Mint,jane,,X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c,201,Done,Mint,,Signed,AuditLog,398171c6774993de7582c24c88ba4649
    2026-12-28T06:55:49.404Z,tenant-acme,postgres-orders.patched,Write,olga,,X509SHA256=1015f07da8030a0ec6e72258017ff9009c6d89386bf04258a33b90b9834bc8ac,200,Done,ForeignWrite,,Signed,AuditLog,
    2026-12-28T06:55:49.114Z,tenant-acme,postgres-orders.patched,Write,ivan,,X509SHA256=4056b70c098c7385ed5093e7fd6f3c8f9a2608e19c7454afb583068cf1a6b41a,200,Done,ForeignWrite,,Signed,AuditLog,
    2026-12-28T06:55:48.756Z,tenant-acme,postgres-orders.minted,Revoke,jane,,X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c,201,Done,Revoke,,Signed,AuditLog,508c3f557a68de3ca715f50781a9f8c9
    2026-12-28T06:55:48.540Z,tenant-acme,postgres-orders.minted,Mint,jane,root,X509SHA256=5451e0c95b2210b0041c14d0316c84e0dd73e660d0c6fac3503319f67ad472a8,201,Done,Mint,,Signed,AuditLog,e44fc5424b245119c959d67a703249aa
    2026-12-28T06:55:48.395Z,tenant-acme,postgres-orders.minted,Mint,jane,,X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c,201,Done,Mint,,Signed,AuditLog,9e6c054add7e0d01cc4bf29c15fd802c
    2026-12-28T06:55:48.109Z,tenant-acme,postgres-orders.restored,Create,system:serviceaccount:mintlog:accounts,,JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77,201,Done,Create,,Signed,AuditLog,
    2026-12-28T06:55:48.109Z,tenant-acme,postgres-orders.patched,Create,system:serviceaccount:mintlog:accounts,,JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77,201,Done,Create,,Signed,AuditLog,
    2026-12-28T06:55:48.108Z,tenant-acme,postgres-orders.minted,Create,system:serviceaccount:mintlog:accounts,,JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77,201,Done,Create,,Signed,AuditLog,
    2026-12-28T06:55:48.103Z,tenant-acme,postgres-orders.unread,Create,system:serviceaccount:mintlog:accounts,,JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77,201,Done,Create,,Signed,AuditLog,
- output: json
  run: mintlog who $SINCE postgres-orders.minted -n tenant-acme -o json
  stdout: |
    {"time":"2026-12-28T06:56:00.341287Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"98c9b9fe-55ba-4217-8fdd-c36160b1724b","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"77ab74194ebd7c997fdcc5f393f241557acfa775bf4fc0ed3150a9d732b3f969","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"8ef674072acb56ccc98f2425d3d7eca6","operation":"Revoke","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
    {"time":"2026-12-28T06:55:57.989571Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"system:serviceaccount:tenant-acme:tenant-acme","token":"JTI=6646bf28-4bda-4d85-9354-557f3981412a","pod":"job","node":"worker","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"d0e534cf-bdbc-4872-ac60-021e87821cfd","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"c3fc1600274a65113d19b25f85084af99ef43f8411921dc88ec0bddf5ee82c73","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"648aefbd30268561574a2da65cf09488","operation":"Revoke","credentialID":"JTI=6646bf28-4bda-4d85-9354-557f3981412a"}
    {"time":"2026-12-28T06:55:48.756795Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"dd2a011f-49ec-47f9-bef8-cac917d50cb5","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"0f38c50024ce742f9d460fd55eeb84cd4393faf0035e447ffe1f2c27744059f7","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"508c3f557a68de3ca715f50781a9f8c9","operation":"Revoke","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
    {"time":"2026-12-28T06:55:48.540681Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=5451e0c95b2210b0041c14d0316c84e0dd73e660d0c6fac3503319f67ad472a8","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"8bed6bc4-9ef9-48ea-aaab-042eaa9f7be0","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"f6302e8bc127ae6ae791da7f548dbc19f71ce6269e693f9a22ce9154d3097db5","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"e44fc5424b245119c959d67a703249aa","operation":"Mint","through":"root","credentialID":"X509SHA256=5451e0c95b2210b0041c14d0316c84e0dd73e660d0c6fac3503319f67ad472a8"}
    {"time":"2026-12-28T06:55:48.395368Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"f2637ce1-d91e-4a0f-9152-b280d955773a","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"909ff0185277c9975f7d581ad36b1f30b0fcfa0af8baa35d8d1d84696f786553","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"9e6c054add7e0d01cc4bf29c15fd802c","operation":"Mint","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
    {"time":"2026-12-28T06:55:48.108829Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"746342ba-d874-412a-b1f0-09cd01d6e0bb","eventID":"ea4a0a3cfcc4cea9f2cb7bd525ffff173efe1a3e3be3db58262de2cd0cece01e","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77"}
- output: json
  run: mintlog who $SINCE --by root -o json
  stdout: |
    {"time":"2026-12-28T06:55:48.540681Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=5451e0c95b2210b0041c14d0316c84e0dd73e660d0c6fac3503319f67ad472a8","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"8bed6bc4-9ef9-48ea-aaab-042eaa9f7be0","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"f6302e8bc127ae6ae791da7f548dbc19f71ce6269e693f9a22ce9154d3097db5","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"e44fc5424b245119c959d67a703249aa","operation":"Mint","through":"root","credentialID":"X509SHA256=5451e0c95b2210b0041c14d0316c84e0dd73e660d0c6fac3503319f67ad472a8"}
- output: json
  run: mintlog who $SINCE --operation mint,revoke --limit 2 -o json
  stdout: |
    {"time":"2026-12-28T06:58:35.274435Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"64805453-c1b7-4f35-9d6e-c72946fd8a82","accountUID":"5a382247-1cdc-4b29-b65f-6b6fa20b8142","eventID":"48fed06d6d546b64b76bfd647038d31a1f9f081905a06ef4b4ffa12875a761b6","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"0a103ad58bfc7af9a01e96ca581fe7c2","operation":"Mint","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
    {"time":"2026-12-28T06:56:00.341287Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"98c9b9fe-55ba-4217-8fdd-c36160b1724b","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"77ab74194ebd7c997fdcc5f393f241557acfa775bf4fc0ed3150a9d732b3f969","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"8ef674072acb56ccc98f2425d3d7eca6","operation":"Revoke","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
- output: json
  run: mintlog who $SINCE --denied -o json
  stdout: |
    {"time":"2026-12-28T06:55:57.141449Z","namespace":"tenant-beta","credential":"postgres-orders.minted","what":"Mint","effect":"Refused","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":403,"stage":"ResponseComplete","auditID":"34b3c835-a162-4c73-9c21-fa3e102ee1e3","eventID":"7ab3be625fa3151cdbe36f27b0d3220906b9dcd547e0d66da17e2f5030a41639","kind":"Mint","signature":"Signed","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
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
    {"time":"2026-12-28T06:58:35.274435Z","namespace":"tenant-acme","credential":"postgres-orders.unread","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"64805453-c1b7-4f35-9d6e-c72946fd8a82","accountUID":"5a382247-1cdc-4b29-b65f-6b6fa20b8142","eventID":"48fed06d6d546b64b76bfd647038d31a1f9f081905a06ef4b4ffa12875a761b6","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"0a103ad58bfc7af9a01e96ca581fe7c2","operation":"Mint","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
    {"time":"2026-12-28T06:56:00.341287Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"98c9b9fe-55ba-4217-8fdd-c36160b1724b","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"77ab74194ebd7c997fdcc5f393f241557acfa775bf4fc0ed3150a9d732b3f969","kind":"Revoke","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"8ef674072acb56ccc98f2425d3d7eca6","operation":"Revoke","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
    {"time":"2026-12-28T06:55:54.560826Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Mint","effect":"Undone","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"d07e39f0-2b47-4845-ae07-a37bca216148","accountUID":"e9e5c73e-3adb-42c7-999b-0d751cf65ff8","eventID":"596e502ddd96ec5cedbf2460bf53d70c9e2f62abc3fe8fd71b511e91c937af6b","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operation":"Mint","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
    {"time":"2026-12-28T06:55:49.437435Z","namespace":"tenant-acme","credential":"postgres-orders.restored","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"94897471-4702-43d5-95da-6ea53c41e7c6","accountUID":"e9e5c73e-3adb-42c7-999b-0d751cf65ff8","eventID":"956b3e01276ccf62928c4fe67965b0e5a4f1e42005d9b331aad097a0440435ab","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"398171c6774993de7582c24c88ba4649","operation":"Mint","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
    {"time":"2026-12-28T06:55:48.756795Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"dd2a011f-49ec-47f9-bef8-cac917d50cb5","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"0f38c50024ce742f9d460fd55eeb84cd4393faf0035e447ffe1f2c27744059f7","kind":"Revoke","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"508c3f557a68de3ca715f50781a9f8c9","operation":"Revoke","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
    {"time":"2026-12-28T06:55:48.540681Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=5451e0c95b2210b0041c14d0316c84e0dd73e660d0c6fac3503319f67ad472a8","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"8bed6bc4-9ef9-48ea-aaab-042eaa9f7be0","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"f6302e8bc127ae6ae791da7f548dbc19f71ce6269e693f9a22ce9154d3097db5","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"e44fc5424b245119c959d67a703249aa","operation":"Mint","through":"root","credentialID":"X509SHA256=5451e0c95b2210b0041c14d0316c84e0dd73e660d0c6fac3503319f67ad472a8"}
    {"time":"2026-12-28T06:55:48.395368Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"f2637ce1-d91e-4a0f-9152-b280d955773a","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"909ff0185277c9975f7d581ad36b1f30b0fcfa0af8baa35d8d1d84696f786553","kind":"Mint","committed":true,"signature":"Unchecked","source":"AuditLog","operationID":"9e6c054add7e0d01cc4bf29c15fd802c","operation":"Mint","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
- output: json
  run: mintlog gaps -o json
  stdout: |
    {"source":"file:/tmp/TestRecord75589977/002/audit.log","reason":"the file that was being read is gone","from":"2026-12-28T06:58:20Z","until":"2026-12-28T06:58:33.516497Z","foundAt":"2026-12-28T06:58:28.516498Z","acceptedAt":"2026-12-28T06:59:11Z","acceptedReason":"the node lost its disk","id":"991f405167e6"}
- output: json
  run: mintlog gaps --open -o json
  stdout: |
    {"source":"file:/tmp/TestRecord75589977/002/audit.log","reason":"the file that was being read is gone","from":"2026-12-28T06:58:20Z","until":"2026-12-28T06:58:33.516497Z","foundAt":"2026-12-28T06:58:28.516498Z","acceptedAt":"2026-12-28T06:59:11Z","acceptedReason":"the node lost its disk","id":"991f405167e6"}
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
            "batches": 25,
            "since": "2026-12-28T06:55:48.57338Z",
            "unsigned": 0,
            "first": "2026-12-28T06:55:48.103103Z",
            "last": "2026-12-28T06:59:14.959563Z",
            "differences": null,
            "doubts": [
                {
                    "reason": "NoProbe",
                    "message": "no probe got through the audit log to the archive",
                    "first": "2026-12-28T06:58:16.141861Z",
                    "last": "2026-12-28T06:58:53.869647Z"
                },
                {
                    "reason": "NoProbe",
                    "message": "no newer probe has got through the audit log to the archive",
                    "first": "2026-12-28T06:59:13.063667Z"
                }
            ],
            "changeRows": 26
        },
        "accounts": 7,
        "histories": null,
        "gaps": [
            {
                "source": "file:/tmp/TestRecord75589977/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-28T06:58:20Z",
                "until": "2026-12-28T06:58:33.516497Z",
                "foundAt": "2026-12-28T06:58:28.516498Z",
                "acceptedAt": "2026-12-28T06:59:11Z",
                "acceptedReason": "the node lost its disk"
            }
        ],
        "losses": [
            {
                "id": "7f3f6a704b86",
                "source": "archive:probes",
                "reason": "no probe got through",
                "from": "2026-12-28T06:58:16.141861Z",
                "until": "2026-12-28T06:58:53.869647Z",
                "foundAt": "2026-12-28T06:58:53.869647Z"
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
            "batches": 24,
            "since": "2026-12-28T06:55:48.57338Z",
            "unsigned": 0,
            "first": "2026-12-28T06:55:48.103103Z",
            "last": "2026-12-28T06:58:35.458873Z",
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
                    "uid": "cb9d9d85-7e1a-4b0e-ba18-0750f187880a",
                    "resourceVersion": "380",
                    "creationTimestamp": "2026-12-28T06:55:54Z",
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
                        "at": "2026-12-28T06:55:55.518279Z",
                        "by": "cluster-admin",
                        "changedAt": "2026-12-28T06:55:55.518279Z",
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
                            "id": "774196b623c35aba59894f06b358e665",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-28T06:55:55.518279Z",
                            "by": "cluster-admin",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "b95a830b38c6214b7a23bdc74f59c7f0",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-28T06:55:54.910231Z",
                            "attribution": "Platform"
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "orders.green",
                    "namespace": "tenant-acme",
                    "uid": "32abc644-7013-4bd6-ad0d-538117148b48",
                    "resourceVersion": "381",
                    "creationTimestamp": "2026-12-28T06:55:54Z",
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
                        "at": "2026-12-28T06:55:56.474430Z",
                        "by": "cluster-admin",
                        "changedAt": "2026-12-28T06:55:56.474430Z",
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
                            "id": "a312f2025e7755406d333a13f27c44c0",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-28T06:55:56.474430Z",
                            "by": "cluster-admin",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "e7d6010fa21a0397208e1b95666d2031",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-28T06:55:54.909984Z",
                            "attribution": "Platform"
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "postgres-orders.minted",
                    "namespace": "tenant-acme",
                    "uid": "4a2c8396-138c-445c-b013-dad91af60a2b",
                    "resourceVersion": "382",
                    "creationTimestamp": "2026-12-28T06:55:48Z",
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
                        "at": "2026-12-28T06:56:00.368228Z",
                        "by": "jane",
                        "changedAt": "2026-12-28T06:56:00.368228Z",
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
                            "id": "8ef674072acb56ccc98f2425d3d7eca6",
                            "revision": 6,
                            "operation": "Revoke",
                            "at": "2026-12-28T06:56:00.368228Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "648aefbd30268561574a2da65cf09488",
                            "revision": 5,
                            "operation": "Revoke",
                            "at": "2026-12-28T06:55:58.014729Z",
                            "by": "system:serviceaccount:tenant-acme:tenant-acme",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "508c3f557a68de3ca715f50781a9f8c9",
                            "revision": 4,
                            "operation": "Revoke",
                            "at": "2026-12-28T06:55:48.775792Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "e44fc5424b245119c959d67a703249aa",
                            "revision": 3,
                            "operation": "Mint",
                            "at": "2026-12-28T06:55:48.583038Z",
                            "by": "jane",
                            "impersonatedBy": "root",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "9e6c054add7e0d01cc4bf29c15fd802c",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-28T06:55:48.421568Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "4017e0a0e8df795fae807d232db5f52e",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-28T06:55:48.102064Z",
                            "attribution": "Platform"
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "postgres-orders.patched",
                    "namespace": "tenant-acme",
                    "uid": "be30a1a3-123a-4393-996e-597925086a02",
                    "resourceVersion": "383",
                    "creationTimestamp": "2026-12-28T06:55:48Z",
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
                        "at": "2026-12-28T06:55:48.102191Z",
                        "changedAt": "2026-12-28T06:55:49.413062Z",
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
                            "id": "80823b3d8d55154cbe19a97ead9bf099",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-28T06:55:48.102191Z",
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
                            "at": "2026-12-28T06:55:49.413062Z",
                            "by": "olga"
                        },
                        {
                            "at": "2026-12-28T06:55:49.125956Z",
                            "by": "ivan"
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "postgres-orders.restored",
                    "namespace": "tenant-acme",
                    "uid": "834ecc09-ea89-433a-a63d-b8bf9c247b73",
                    "resourceVersion": "386",
                    "creationTimestamp": "2026-12-28T06:55:54Z",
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
                        "at": "2026-12-28T06:55:49.461538Z",
                        "by": "jane",
                        "changedAt": "2026-12-28T06:55:49.461538Z",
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
                            "id": "398171c6774993de7582c24c88ba4649",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-28T06:55:49.461538Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "40aa359f3f5c764e251701aba14e5009",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-28T06:55:48.102299Z",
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
                            "message": "The audit log reports that a Mint received at 2026-12-28T06:55:54.560826Z succeeded, and the ledger does not have it. The Secret was restored to an earlier state, or the response did not come from the mint server."
                        }
                    ]
                }
            },
            {
                "metadata": {
                    "name": "postgres-orders.unread",
                    "namespace": "tenant-acme",
                    "uid": "5a382247-1cdc-4b29-b65f-6b6fa20b8142",
                    "resourceVersion": "406",
                    "creationTimestamp": "2026-12-28T06:55:48Z",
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
                        "at": "2026-12-28T06:58:35.341517Z",
                        "changedAt": "2026-12-28T06:59:14.994280Z",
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
                            "id": "0a103ad58bfc7af9a01e96ca581fe7c2",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-28T06:58:35.341517Z",
                            "by": "jane",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "47db88e365b8b878f7039c658cc144bf",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-28T06:55:48.101650Z",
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
                            "at": "2026-12-28T06:59:14.994280Z",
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
            "uid": "be30a1a3-123a-4393-996e-597925086a02",
            "resourceVersion": "383",
            "creationTimestamp": "2026-12-28T06:55:48Z",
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
                "at": "2026-12-28T06:55:48.102191Z",
                "changedAt": "2026-12-28T06:55:49.413062Z",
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
                    "id": "80823b3d8d55154cbe19a97ead9bf099",
                    "revision": 1,
                    "operation": "Create",
                    "at": "2026-12-28T06:55:48.102191Z",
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
                    "at": "2026-12-28T06:55:49.413062Z",
                    "by": "olga"
                },
                {
                    "at": "2026-12-28T06:55:49.125956Z",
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
      creationTimestamp: "2026-12-28T06:55:48Z"
      labels:
        apps.cozystack.io/application.group: apps.cozystack.io
        apps.cozystack.io/application.kind: Postgres
        apps.cozystack.io/application.name: orders
      name: postgres-orders.minted
      namespace: tenant-acme
      resourceVersion: "382"
      uid: 4a2c8396-138c-445c-b013-dad91af60a2b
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
      - at: "2026-12-28T06:56:00.368228Z"
        attribution: AuditLog
        by: jane
        id: 8ef674072acb56ccc98f2425d3d7eca6
        operation: Revoke
        response: Success
        revision: 6
      - at: "2026-12-28T06:55:58.014729Z"
        attribution: AuditLog
        by: system:serviceaccount:tenant-acme:tenant-acme
        id: 648aefbd30268561574a2da65cf09488
        operation: Revoke
        response: Success
        revision: 5
      - at: "2026-12-28T06:55:48.775792Z"
        attribution: AuditLog
        by: jane
        id: 508c3f557a68de3ca715f50781a9f8c9
        operation: Revoke
        response: Success
        revision: 4
      - at: "2026-12-28T06:55:48.583038Z"
        attribution: AuditLog
        by: jane
        id: e44fc5424b245119c959d67a703249aa
        impersonatedBy: root
        operation: Mint
        response: Success
        revision: 3
      - at: "2026-12-28T06:55:48.421568Z"
        attribution: AuditLog
        by: jane
        id: 9e6c054add7e0d01cc4bf29c15fd802c
        operation: Mint
        response: Success
        revision: 2
      - at: "2026-12-28T06:55:48.102064Z"
        attribution: Platform
        id: 4017e0a0e8df795fae807d232db5f52e
        operation: Create
        revision: 1
      password:
        age: None
        at: "2026-12-28T06:56:00.368228Z"
        by: jane
        changedAt: "2026-12-28T06:56:00.368228Z"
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
            "creationTimestamp": "2026-12-28T06:55:54Z",
            "generation": 1,
            "name": "orders",
            "namespace": "tenant-acme",
            "resourceVersion": "412",
            "uid": "2f379c5f-b5cd-4e9f-87c6-fa2defe095bf"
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
                    "lastTransitionTime": "2026-12-28T06:55:54Z",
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
    tenant-acme,postgres-orders.minted,minted,Revoked,2026-12-28T06:56:00.368Z,,jane,,AuditLog,,8ef674072acb56ccc98f2425d3d7eca6
    tenant-acme,postgres-orders.restored,restored,Minted,2026-12-28T06:55:49.461Z,DAYS,jane,,AuditLog,Restored Uncommitted,398171c6774993de7582c24c88ba4649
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
                    "uid": "38e745d4-3df8-4b70-8c4f-891c53374870",
                    "resourceVersion": "378",
                    "creationTimestamp": "2026-12-28T06:55:58Z",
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
                        "at": "2026-12-28T06:55:59.165643Z",
                        "by": "olga",
                        "changedAt": "2026-12-28T06:55:59.165643Z",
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
                            "id": "b10e4fe04bcbd0a89d6955a6eb89153b",
                            "revision": 2,
                            "operation": "Mint",
                            "at": "2026-12-28T06:55:59.165643Z",
                            "by": "olga",
                            "attribution": "AuditLog",
                            "response": "Success"
                        },
                        {
                            "id": "53de2b17c526105b296749a0aa354c85",
                            "revision": 1,
                            "operation": "Create",
                            "at": "2026-12-28T06:55:58.921301Z",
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
            "creationTimestamp": "2026-12-28T06:55:58Z",
            "generation": 1,
            "name": "orders",
            "namespace": "shop",
            "resourceVersion": "375",
            "uid": "8bb6a1bd-5c05-4d08-a637-1d2b054b0e26"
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
                    "lastTransitionTime": "2026-12-28T06:56:00Z",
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
          "time": "2026-12-28T06:55:59.165643Z",
          "state": "Current",
          "id": "b10e4fe04bcbd0a89d6955a6eb89153b",
          "command": "kubectl credentials mint orders.app -n shop --if-id b10e4fe04bcbd0a89d6955a6eb89153b",
          "firstTime": "2026-12-28T06:55:59.132203Z",
          "lastTime": "2026-12-28T06:55:59.132203Z",
          "addresses": [
            "127.0.0.1"
          ],
          "userAgents": [
            "Go-http-client/2.0"
          ],
          "tokens": [
            "X509SHA256=1015f07da8030a0ec6e72258017ff9009c6d89386bf04258a33b90b9834bc8ac"
          ],
          "safeCommand": "kubectl credentials mint orders.app -n shop --if-id b10e4fe04bcbd0a89d6955a6eb89153b --unless-switched"
        },
        {
          "action": "Check",
          "kind": "Password",
          "namespace": "shop",
          "name": "orders.reports",
          "access": "minted",
          "time": "2026-12-28T06:55:59.314938Z",
          "state": "Deleted",
          "changedAt": "2026-12-28T06:55:59.718348Z",
          "changedBy": "ivan",
          "firstTime": "2026-12-28T06:55:59.314938Z",
          "lastTime": "2026-12-28T06:55:59.314938Z",
          "addresses": [
            "127.0.0.1"
          ],
          "userAgents": [
            "Go-http-client/2.0"
          ],
          "tokens": [
            "X509SHA256=1015f07da8030a0ec6e72258017ff9009c6d89386bf04258a33b90b9834bc8ac"
          ]
        }
      ],
      "replaced": 0,
      "complete": false,
      "coverage": {
        "from": "2026-12-28T05:58:20Z",
        "missing": [
          {
            "cause": "BeforeArchive",
            "from": "2026-12-28T05:58:20Z",
            "until": "2026-12-28T06:55:31Z",
            "detail": "mintlog was installed later"
          },
          {
            "cause": "ReadsNotLogged",
            "from": "2026-12-28T05:58:20Z",
            "detail": "VictoriaLogs has no reads of any Secret",
            "remedy": "mintlog does not archive reads; use --log."
          },
          {
            "cause": "AcceptedGap",
            "from": "2026-12-28T06:57:15Z",
            "until": "2026-12-28T06:58:33.516497Z",
            "detail": "an accepted gap in \"file:/tmp/TestRecord75589977/002/audit.log\" (the file that was being read is gone; accepted: the node lost its disk)"
          },
          {
            "cause": "NoProbe",
            "from": "2026-12-28T06:58:16.141861Z",
            "until": "2026-12-28T06:58:53.869647Z",
            "detail": "no probe got through the audit log to the archive",
            "remedy": "Run mintlog verify."
          },
          {
            "cause": "NoProbe",
            "from": "2026-12-28T06:59:13.063667Z",
            "detail": "no newer probe has got through the audit log to the archive",
            "remedy": "Run mintlog doctor."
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
    ACTION,KIND,NAMESPACE,NAME,ACCESS,TIME,STATE,CHANGED_AT,CHANGED_BY,ID,DETAIL,REASON,RELEASE,SECRETS,FIRST_TIME,LAST_TIME,ADDRESSES,USER_AGENTS,TOKENS,ISSUED_TOKENS,EXEC_COMMANDS,SAFE_COMMAND
    Rotate,Password,shop,orders.app,minted,2026-12-28T06:55:59.165Z,Current,,,b10e4fe04bcbd0a89d6955a6eb89153b,kubectl credentials mint orders.app -n shop --if-id b10e4fe04bcbd0a89d6955a6eb89153b,,,,2026-12-28T06:55:59.132Z,2026-12-28T06:55:59.132Z,127.0.0.1,Go-http-client/2.0,X509SHA256=1015f07da8030a0ec6e72258017ff9009c6d89386bf04258a33b90b9834bc8ac,,,kubectl credentials mint orders.app -n shop --if-id b10e4fe04bcbd0a89d6955a6eb89153b --unless-switched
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
            "batches": 25,
            "since": "2026-12-28T06:55:48.57338Z",
            "unsigned": 0,
            "first": "2026-12-28T06:55:48.103103Z",
            "last": "2026-12-28T06:59:14.959563Z",
            "differences": null,
            "doubts": [
                {
                    "reason": "NoProbe",
                    "message": "no probe got through the audit log to the archive",
                    "first": "2026-12-28T06:58:16.141861Z",
                    "last": "2026-12-28T06:58:53.869647Z"
                },
                {
                    "reason": "NoProbe",
                    "message": "no newer probe has got through the audit log to the archive",
                    "first": "2026-12-28T06:59:13.063667Z"
                }
            ],
            "changeRows": 26
        },
        "accounts": 7,
        "histories": null,
        "gaps": [
            {
                "source": "file:/tmp/TestRecord75589977/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-28T06:58:20Z",
                "until": "2026-12-28T06:58:33.516497Z",
                "foundAt": "2026-12-28T06:58:28.516498Z"
            }
        ],
        "losses": [
            {
                "id": "7f3f6a704b86",
                "source": "archive:probes",
                "reason": "no probe got through",
                "from": "2026-12-28T06:58:16.141861Z",
                "until": "2026-12-28T06:58:53.869647Z",
                "foundAt": "2026-12-28T06:58:53.869647Z"
            },
            {
                "id": "991f405167e6",
                "source": "file:/tmp/TestRecord75589977/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-28T06:58:20Z",
                "until": "2026-12-28T06:58:33.516497Z",
                "foundAt": "2026-12-28T06:58:28.516498Z"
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
    {"source":"file:/tmp/TestRecord75589977/002/audit.log","reason":"the file that was being read is gone","from":"2026-12-28T06:58:20Z","until":"2026-12-28T06:58:33.516497Z","foundAt":"2026-12-28T06:58:28.516498Z","acceptedAt":"2026-12-28T07:07:50Z","acceptedReason":"lost","id":"991f405167e6"}
  varies:
  - acceptedAt
- run: kubectl annotate secret postgres-orders.restored.account postgres-orders.minted.account
    credentials.cozystack.io/history-
- run: mintlog verify $SINCE --repair >/dev/null; mintlog verify $SINCE
- output: json
  run: kubectl get secret postgres-orders.restored.account postgres-orders.minted.account
    -o 'jsonpath={.items[*].metadata.annotations.credentials\.cozystack\.io/history}'
  stdout: '{"entries":[{"id":"398171c6774993de7582c24c88ba4649","revision":2,"by":"jane","response":"Success"}],"findings":[{"type":"Restored","revision":2,"message":"This
    operation was committed to a Secret that has since been replaced by a copy, for
    example from a backup. The password is the one in the copy."},{"type":"Uncommitted","message":"The
    audit log reports that a Mint received at 2026-12-28T06:55:54.560826Z succeeded,
    and the ledger does not have it. The Secret was restored to an earlier state,
    or the response did not come from the mint server."}]} {"entries":[{"id":"8ef674072acb56ccc98f2425d3d7eca6","revision":6,"by":"jane","response":"Success"},{"id":"648aefbd30268561574a2da65cf09488","revision":5,"by":"system:serviceaccount:tenant-acme:tenant-acme","response":"Success"},{"id":"508c3f557a68de3ca715f50781a9f8c9","revision":4,"by":"jane","response":"Success"},{"id":"e44fc5424b245119c959d67a703249aa","revision":3,"by":"jane","impersonatedBy":"root","response":"Success"},{"id":"9e6c054add7e0d01cc4bf29c15fd802c","revision":2,"by":"jane","response":"Success"}]}'
- run: export KUBECONFIG=/dev/null; kubectl -s $MINTLOG_VICTORIALOGS create --raw
    '/insert/jsonline?_stream_fields=log_source,stage,verb' -f contradicting-row.json
    && kubectl -s $MINTLOG_VICTORIALOGS get --raw /internal/force_flush
- output: json
  run: mintlog who $SINCE postgres-orders.minted -o json
  stdout: |
    {"time":"2026-12-28T06:56:00.341287Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"98c9b9fe-55ba-4217-8fdd-c36160b1724b","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"77ab74194ebd7c997fdcc5f393f241557acfa775bf4fc0ed3150a9d732b3f969","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"8ef674072acb56ccc98f2425d3d7eca6","operation":"Revoke","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
    {"time":"2026-12-28T06:55:57.989571Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"system:serviceaccount:tenant-acme:tenant-acme","token":"JTI=6646bf28-4bda-4d85-9354-557f3981412a","pod":"job","node":"worker","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"d0e534cf-bdbc-4872-ac60-021e87821cfd","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"c3fc1600274a65113d19b25f85084af99ef43f8411921dc88ec0bddf5ee82c73","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"648aefbd30268561574a2da65cf09488","operation":"Revoke","credentialID":"JTI=6646bf28-4bda-4d85-9354-557f3981412a"}
    {"time":"2026-12-28T06:55:48.756795Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Revoke","effect":"Done","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"dd2a011f-49ec-47f9-bef8-cac917d50cb5","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"0f38c50024ce742f9d460fd55eeb84cd4393faf0035e447ffe1f2c27744059f7","kind":"Revoke","committed":true,"signature":"Signed","source":"AuditLog","operationID":"508c3f557a68de3ca715f50781a9f8c9","operation":"Revoke","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
    {"time":"2026-12-28T06:55:48.540681Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"root","actingAs":"jane","token":"X509SHA256=5451e0c95b2210b0041c14d0316c84e0dd73e660d0c6fac3503319f67ad472a8","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"8bed6bc4-9ef9-48ea-aaab-042eaa9f7be0","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"f6302e8bc127ae6ae791da7f548dbc19f71ce6269e693f9a22ce9154d3097db5","kind":"Mint","committed":true,"signature":"Signed","source":"AuditLog","operationID":"e44fc5424b245119c959d67a703249aa","operation":"Mint","through":"root","credentialID":"X509SHA256=5451e0c95b2210b0041c14d0316c84e0dd73e660d0c6fac3503319f67ad472a8"}
    {"time":"2026-12-28T06:55:48.395368Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Mint","effect":"Done","who":"jane","token":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c","address":"127.0.0.1","userAgent":"Go-http-client/2.0","code":201,"stage":"ResponseComplete","auditID":"f2637ce1-d91e-4a0f-9152-b280d955773a","accountUID":"4a2c8396-138c-445c-b013-dad91af60a2b","eventID":"909ff0185277c9975f7d581ad36b1f30b0fcfa0af8baa35d8d1d84696f786553","kind":"Mint","committed":true,"signature":"Signed","contradicted":true,"source":"AuditLog","operationID":"9e6c054add7e0d01cc4bf29c15fd802c","operation":"Mint","credentialID":"X509SHA256=e6a5a114e4db1eb4d9bf581f6868d5564a5133e8bb01cc7a47a0ca4f921fcc1c"}
    {"time":"2026-12-28T06:55:48.108829Z","namespace":"tenant-acme","credential":"postgres-orders.minted","what":"Create","effect":"Done","who":"system:serviceaccount:mintlog:accounts","token":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77","address":"127.0.0.1","userAgent":"mintlog-accounts","code":201,"stage":"ResponseComplete","auditID":"746342ba-d874-412a-b1f0-09cd01d6e0bb","eventID":"ea4a0a3cfcc4cea9f2cb7bd525ffff173efe1a3e3be3db58262de2cd0cece01e","kind":"Create","signature":"Signed","source":"AuditLog","credentialID":"JTI=b99387d6-be44-4cec-a16a-ae5ab2dfdf77"}
- exit: 1
  output: json
  run: mintlog verify $SINCE -o json
  stdout: |
    {
        "result": "Tampered",
        "log": {
            "rows": 90,
            "batches": 25,
            "since": "2026-12-28T06:55:48.57338Z",
            "unsigned": 0,
            "first": "2026-12-28T06:55:48.103103Z",
            "last": "2026-12-28T06:59:14.959563Z",
            "differences": [
                {
                    "fault": "Contradicting",
                    "namespace": "tenant-acme",
                    "first": "2026-12-28T06:55:48.395368Z",
                    "last": "2026-12-28T06:55:48.395368Z",
                    "rows": 1
                }
            ],
            "doubts": [
                {
                    "reason": "NoProbe",
                    "message": "no probe got through the audit log to the archive",
                    "first": "2026-12-28T06:58:16.141861Z",
                    "last": "2026-12-28T06:58:53.869647Z"
                },
                {
                    "reason": "NoProbe",
                    "message": "no newer probe has got through the audit log to the archive",
                    "first": "2026-12-28T06:59:13.063667Z"
                }
            ],
            "changeRows": 26
        },
        "accounts": 7,
        "histories": null,
        "gaps": [
            {
                "source": "file:/tmp/TestRecord75589977/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-28T06:58:20Z",
                "until": "2026-12-28T06:58:33.516497Z",
                "foundAt": "2026-12-28T06:58:28.516498Z",
                "acceptedAt": "2026-12-28T07:07:50Z",
                "acceptedReason": "lost"
            }
        ],
        "losses": [
            {
                "id": "7f3f6a704b86",
                "source": "archive:probes",
                "reason": "no probe got through",
                "from": "2026-12-28T06:58:16.141861Z",
                "until": "2026-12-28T06:58:53.869647Z",
                "foundAt": "2026-12-28T06:58:53.869647Z"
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
            "batches": 25,
            "since": "2026-12-28T06:55:48.57338Z",
            "unsigned": 0,
            "first": "2026-12-28T06:55:48.103103Z",
            "last": "2026-12-28T06:59:14.959563Z",
            "differences": [
                {
                    "fault": "Contradicting",
                    "namespace": "tenant-acme",
                    "first": "2026-12-28T06:55:48.395368Z",
                    "last": "2026-12-28T06:55:48.395368Z",
                    "rows": 1
                }
            ],
            "doubts": [
                {
                    "reason": "NoProbe",
                    "message": "no probe got through the audit log to the archive",
                    "first": "2026-12-28T06:58:16.141861Z",
                    "last": "2026-12-28T06:58:53.869647Z"
                },
                {
                    "reason": "NoProbe",
                    "message": "no newer probe has got through the audit log to the archive",
                    "first": "2026-12-28T06:59:13.063667Z"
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
                "source": "file:/tmp/TestRecord75589977/002/audit.log",
                "reason": "the file that was being read is gone",
                "from": "2026-12-28T06:58:20Z",
                "until": "2026-12-28T06:58:33.516497Z",
                "foundAt": "2026-12-28T06:58:28.516498Z",
                "acceptedAt": "2026-12-28T07:07:50Z",
                "acceptedReason": "lost"
            }
        ],
        "losses": [
            {
                "id": "7f3f6a704b86",
                "source": "archive:probes",
                "reason": "no probe got through",
                "from": "2026-12-28T06:58:16.141861Z",
                "until": "2026-12-28T06:58:53.869647Z",
                "foundAt": "2026-12-28T06:58:53.869647Z"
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
            "uid": "be30a1a3-123a-4393-996e-597925086a02",
            "resourceVersion": "934",
            "creationTimestamp": "2026-12-28T06:55:48Z",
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
                "seconds": 0.538,
                "skipped": true
            },
            {
                "check": "api-service",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "Available, served by mintlog/mint:25301"
                    }
                ],
                "seconds": 0.115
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
                        "seen": "the front proxy's CA is valid until 2027-01-27"
                    }
                ],
                "seconds": 0.116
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
                "seconds": 0.735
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
                "seconds": 0.327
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
                "seconds": 0.492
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
                "seconds": 0.492
            },
            {
                "check": "events",
                "verdict": "FAIL",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "a dry-run mint of shop/orders.app succeeded in 172ms (audit id 9c9d997f-76c4-4661-97b8-da52cb352b36)"
                    },
                    {
                        "verdict": "FAIL",
                        "seen": "none of its audit events arrived in the archive within 1s: new operations will be Unattributed",
                        "mend": "check that ingest, the stream and the archiver run, and that kube-apiserver writes an audit log; with --nats this check identifies the component"
                    }
                ],
                "seconds": 1.708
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
                "seconds": 0.232,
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
                "seconds": 0.093
            },
            {
                "check": "coverage",
                "verdict": "FAIL",
                "findings": [
                    {
                        "verdict": "FAIL",
                        "seen": "probes are sent, but the last one that reached the archive is 9m2s old: time since then is not covered",
                        "mend": "follow docs/alerts.md, MintlogWatermarkStale: the audit policy must log patches of Secrets, and the archiver's --own-user must include the projector's username"
                    }
                ],
                "seconds": 0.242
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
                "seconds": 0.206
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
                "seconds": 0.537
            },
            {
                "check": "serving-certificate",
                "verdict": "OK",
                "findings": [
                    {
                        "verdict": "OK",
                        "seen": "the APIService's CA is valid until 2027-01-27"
                    },
                    {
                        "verdict": "OK",
                        "seen": "the serving certificate is valid until 2027-01-27"
                    }
                ],
                "seconds": 0.245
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
                "seconds": 0.272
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
                "seconds": 0.232,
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
                "seconds": 0.237,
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
  stdout: '{"password":"U1ZOYnV3Q05QR0F0RDBDaDhPTUlDOTJkNFU3dzRwT1I=","username":"Z3JlZW4="}'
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
    {"namespace":"tenant-acme","name":"postgres-orders.unread","username":"unread","password":"tIdGv3QO84VEEQe0mbkeDGMRFImgG0vR","id":"a2497b43c920106c660e5adb0806491f","revision":4,"at":"2026-12-28T07:08:30.622367Z"}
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
      password: N09kM3FCcFFyVjZYV3prZUkzNExtVEhDVmxaNFJNbmw=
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
