# The commands that TestRecordBehavior runs, in order, on a release's stored data. See README.md and behavior.Case.
# They run in a copy of testdata/<release>/input. The programs have their own names in PATH.

# Without a cluster.
- {run: mintlog version}
- {run: mintlog no-such-command}
- {run: mintlog completion bash}
- {run: mintlog who secret/orders-db -n shop --log secrets.log -o json, output: json}
- {run: mintlog who secret/orders-db -n shop --log secrets.log -o csv, output: csv}
- {run: mintlog who secret/orders-db -n shop --log - --by jane -o json <secrets.log, output: json}
- {run: mintlog who secret/orders-db -n shop --log secrets.log --denied -o json, output: json}
- {run: mintlog who secret/absent -n shop --log secrets.log -o csv, output: csv}
- {run: mintlog who secret/orders-db -n shop --log absent.log}
- {run: mintlog who secret/orders-db -n shop --log kinds.yaml}
- {run: mintlog who --log secrets.log -o json, output: json}
- {run: mintlog who --log secrets.log -o csv, output: csv}
- {run: mintlog who --log "$AUDIT_LOG" -o json, output: json}
- {run: mintlog who --log changes.log -o json, output: json}
- {run: mintlog who --log changes.log -o csv, output: csv}
- {run: mintlog who --log secrets.log --since nonsense}
- {run: mintlog ingest check secrets.log -o json, output: json}
- {run: mintlog ingest check --all -o json - <"$AUDIT_LOG", output: json}
- {run: '(cat secrets.log; echo "I0101 00:00:00.000000 1 log.go:1] not an event") | mintlog ingest check -'}
- {run: 'mintlog ingest webhook-kubeconfig --server https://10.0.0.1:9443 --name cp1 --embed=false --certificate-authority /ca --client-certificate /crt --client-key /key', output: json}
- {run: mintlog definitions check kinds.yaml -o json, output: json}
- {run: mintlog definitions check kinds.yaml --values values.yaml -o json, output: json}
- {run: mintlog definitions check broken.yaml}
- {run: mintlog definitions init MailRelay --users senders --format bcrypt, output: json}
- {run: "mintlog definitions init MailRelay --users senders --format bcrypt | sed 's/path: senders/path: sendres/' >typo.yaml; mintlog definitions check typo.yaml"}
- {run: mintlog definitions check --strict typo.yaml}
- {run: MINTLOG_CA_DIR=absent mintlog version}
- {run: 'MINTLOG_VICTORIALOGS= mintlog who'}
- {run: kubectl-credentials version}
- {run: kubectl-credentials options}
- {run: kubectl-credentials completion bash}
- {run: kubectl-credentials no-such-command}
- {run: kubectl-credentials list --kubeconfig absent}
- {run: kubectl-credentials ui --kubeconfig absent --no-browser}

# The offline program, and exposure without a cluster. A later release may add CHECK rows.
- {run: mintlog-audit version}
- {run: mintlog-audit no-such-command}
- {run: mintlog-audit completion bash}
- {run: mintlog-audit check secrets.log -o json, output: json}
- {run: mintlog-audit who secret/smtp -n shop --log exposure.log -o json, output: json}
- {run: mintlog-audit who secret/smtp -n shop --log exposure.log -o csv, output: csv}
- {run: mintlog-audit who secret/smtp -n shop --log exposure.log --since 2026-12-01 --strict}
- {run: mintlog-audit who --log changes.log -o json, output: json}
- {run: mintlog-audit who --log changes.log --cozystack-users api=olga -o json, output: json}
- {run: mintlog-audit who --log changes.log --cozystack-users olga}
- {run: mintlog-audit who}
- {run: mintlog-audit exposure maria --log exposure.log -o json, output: json, key: name, varies: [notes]}
- {run: mintlog-audit exposure --token 94aec9fb --log exposure.log -n shop -o json, output: json, key: name, varies: [notes]}
- {run: mintlog-audit exposure maria --log exposure.log --since 2026-12-01 -o json, output: json, key: name, varies: [notes, detail, remedy]}
- {run: "mintlog-audit exposure maria --log exposure.log -o csv | grep -E '^(ACTION|Rotate),'", output: csv}
- {run: mintlog-audit exposure maria --log exposure.log --exit-code}
- {run: mintlog-audit exposure tom --log exposure.log --exit-code}
- {run: mintlog-audit exposure tom --log exposure.log --since 2026-12-01 --exit-code}
- {run: mintlog-audit exposure maria --log routes.log -o json, output: json, key: name, varies: [notes, detail, remedy]}
- {run: mintlog-audit exposure maria --log routes.log --until 2026-12-25T07:02:30Z -o json, output: json, key: name, varies: [notes, detail, remedy]}
- {run: mintlog-audit exposure maria --log routes.log --strict}
- {run: mintlog-audit exposure nobody --log routes.log --exit-code}
- {run: mintlog-audit who secret/stripe-key -n shop --log routes.log --max-rows 2 -o json}
- {run: mintlog-audit exposure tom --log exposure.log -n absent -o json, output: json, key: name, varies: [notes, detail, remedy]}
- run: >-
    sed '/"verb":"patch"/s/"sourceIPs"/"impersonatedUser":{"username":"noor"},&/' exposure.log >proxied.log;
    mintlog-audit exposure maria --log proxied.log -o json
  output: json
  key: name
  varies: [notes, detail, remedy]
- {run: mintlog-audit exposure maria}
- {run: mintlog-audit exposure maria --log absent.log}
- {run: mintlog exposure maria --log exposure.log --kubeconfig absent -o json, output: json, key: name, varies: [notes, coverage]}

# Components refuse an incomplete configuration.
- {run: mintlog all}
- {run: mintlog accounts --kubeconfig absent}
- {run: mintlog archive}
- {run: mintlog ingest}
- {run: MINTLOG_NODE_NAME=node-1 mintlog ingest}
- {run: mintlog ingest webhook}
- {run: mintlog kms}
- {run: mintlog mint}
- {run: mintlog page --address nonsense}
- {run: mintlog project}
- {run: mintlog streams}
- {run: mintlog stream-keys}
- {run: mintlog stream-server}
- {run: mintlog replay}
- {run: mintlog replay --log absent.log}

# The archive.
- {run: mintlog who $SINCE -o json, output: json}
- {run: mintlog who $SINCE -o csv, output: csv}
- {run: mintlog who $SINCE postgres-orders.minted -n tenant-acme -o json, output: json}
- {run: mintlog who $SINCE --by root -o json, output: json}
- {run: 'mintlog who $SINCE --operation mint,revoke --limit 2 -o json', output: json}
- {run: mintlog who $SINCE --denied -o json, output: json}
- {run: mintlog who $SINCE --by nobody -o csv, output: csv}
- {run: mintlog who $SINCE --kms -o json, output: json}
- {run: mintlog who $SINCE absent.account -o json, output: json}
- {run: mintlog who $SINCE --by jane -o json, as: jane, output: json}
- {run: mintlog gaps -o json, output: json}
- {run: mintlog gaps --open -o json, output: json}
- {run: mintlog gaps, as: jane}
- {run: mintlog verify $SINCE -o json, output: json, varies: [message, until]}
- {run: mintlog verify $SINCE --strict}
- {run: mintlog verify $SINCE --cluster other}
- run: >-
    mintlog verify --export "${AUDIT_LOG%/*}/rows.jsonl" -o json
    --public-key "$(kubectl get configmap mintlog-seals -n mintlog -o 'jsonpath={.data.public-keys}')"
  output: json
  varies: [message]
- {run: mintlog who $SINCE --strict}
- {run: mintlog who $SINCE --strict --allow-accepted}

# The credentials API.
- {run: kubectl-credentials list -o json, as: jane, output: json, varies: [resourceVersion]}
- {run: kubectl-credentials list -o name, as: ivan, output: text}
- {run: kubectl-credentials list -A -o name, output: text}
- {run: kubectl-credentials list -o json, as: olga, output: json}
- {run: kubectl-credentials list -n tenant-acme, as: olga}
- {run: kubectl-credentials history postgres-orders.patched -o json, as: jane, output: json, varies: [resourceVersion]}
- {run: kubectl-credentials history postgres-orders.minted -o yaml, as: jane, output: json, varies: [resourceVersion]}
- {run: kubectl-credentials history absent.account, as: jane}
- {run: kubectl-credentials wait postgres-orders.minted --for attributed, as: jane}
- {run: kubectl-credentials wait postgres-orders.minted --for applied --timeout 1s, as: jane}
- {run: kubectl get accountsets orders -o json, output: json, varies: [resourceVersion, managedFields, message]}
- run: kubectl-credentials list --by jane --sort-by name -o csv | sed -E 's/^(([^,]*,){5})[0-9]+,/\1DAYS,/'
  as: jane
  output: csv
- {run: kubectl-credentials list --older-than 1s --exit-code, as: jane}
- {run: kubectl-credentials list --older-than 36500d --by nobody --exit-code, as: jane}
- {run: kubectl-credentials list -A --older-than 36500d --by nobody --strict}

# The namespace that is enrolled by name, and exposure with the Credential view.
- {run: kubectl-credentials list -n shop -o json, output: json, varies: [resourceVersion]}
- {run: 'kubectl get accountsets orders -n shop -o json', output: json, varies: [resourceVersion, managedFields, message]}
- {run: mintlog enroll shop --accounts orders.extra --add --dry-run}
- {run: mintlog enroll shop --accounts orders}
- {run: mintlog exposure olga -n shop $SINCE -o json, output: json, key: name, varies: [notes, coverage]}
- {run: "mintlog exposure olga -n shop $SINCE -o csv | grep -E '^(ACTION|Rotate),'", output: csv}
- {run: mintlog exposure olga -n shop $SINCE --exit-code}

# The accepted loss is withdrawn, and accepted again.
- {run: mintlog gaps accept}
- {run: kubectl annotate -n mintlog configmap mintlog-seals credentials.cozystack.io/accepted-gaps-}
- {run: mintlog verify $SINCE -o json, output: json, varies: [message, until]}
- {run: mintlog verify $SINCE --strict}
- {run: mintlog gaps accept 000000000000 --reason lost}
- run: mintlog gaps accept $(mintlog gaps -o json | sed -E 's/.*"id":"([^"]+)".*/\1/') --reason lost
- {run: mintlog gaps -o json, output: json, varies: [acceptedAt]}

# A history that is computed again is stored as the release stored it, so that the release's verify accepts it.
- {run: kubectl annotate secret postgres-orders.restored.account postgres-orders.minted.account credentials.cozystack.io/history-}
- {run: mintlog verify $SINCE --repair >/dev/null; mintlog verify $SINCE}
- run: kubectl get secret postgres-orders.restored.account postgres-orders.minted.account -o 'jsonpath={.items[*].metadata.annotations.credentials\.cozystack\.io/history}'
  output: json

# An unsigned row that contradicts a signed one. kubectl serves as the HTTP client.
- run: >-
    export KUBECONFIG=/dev/null;
    kubectl -s $MINTLOG_VICTORIALOGS create --raw '/insert/jsonline?_stream_fields=log_source,stage,verb' -f contradicting-row.json &&
    kubectl -s $MINTLOG_VICTORIALOGS get --raw /internal/force_flush
- {run: mintlog who $SINCE postgres-orders.minted -o json, output: json}
- {run: mintlog verify $SINCE -o json, output: json, varies: [message, until, acceptedAt]}

# An account that verify cannot check.
- {run: kubectl annotate --overwrite secret postgres-orders.patched.account credentials.cozystack.io/ledger=broken}
- {run: mintlog verify $SINCE -o json, output: json, varies: [message, until, acceptedAt]}
- {run: kubectl-credentials history postgres-orders.patched -o json, as: jane, output: json, varies: [resourceVersion, message]}

# Administration.
- {run: mintlog doctor --wait 1s -o json, output: json, key: check, varies: [verdict, seen, mend, seconds]}
- {run: mintlog enrolled}
- {run: mintlog enroll tenant-beta --dry-run}
- {run: mintlog enroll absent}
- {run: mintlog enroll tenant-beta --mint-service-account absent --dry-run}
- {run: mintlog unenroll tenant-beta --dry-run}
- {run: mintlog migrate plan tenant-acme}
- {run: mintlog migrate plan tenant-beta}
- {run: mintlog migrate status tenant-acme}
- {run: mintlog migrate convert tenant-acme}
- {run: mintlog migrate finish tenant-acme --timeout 0}
- {run: mintlog migrate undo tenant-acme}
- {run: mintlog kms grant -n tenant-acme absent --print}
- {run: mintlog signing-key --kubeconfig "$KUBECONFIG" --secret absent}
- {run: 'kubectl -n mintlog create secret generic key && mintlog signing-key --kubeconfig "$KUBECONFIG" --secret key'}
- {run: mintlog certificates --kubeconfig "$KUBECONFIG" --serving absent=absent.mintlog.svc}

# Changes. The stored switch was interrupted after it had written the target Secret.
- {run: kubectl-credentials switch orders.blue orders.green --to-secret orders-db --restart deploy/orders --settle 1ms --dry-run}
- run: >-
    kubectl patch deploy orders --subresource status --type merge
    -p '{"status":{"observedGeneration":100,"replicas":1,"updatedReplicas":1,"readyReplicas":1,"availableReplicas":1}}'
- {run: kubectl-credentials switch orders.blue orders.green --to-secret orders-db --restart deploy/orders --settle 1ms --timeout 1m}
- run: kubectl get secret orders-db -o 'jsonpath={.data}'
  output: json
- run: kubectl get secret orders.blue.account orders.green.account -o 'jsonpath={.items[*].metadata.annotations.credentials\.cozystack\.io/origin}'
  output: text
- {run: kubectl-credentials switch orders.blue orders.green --to-secret orders-db --restart deploy/orders --settle 1ms --if-older 36500d}
- {run: kubectl-credentials mint orders.green --unless-switched --yes}
- {run: kubectl-credentials adopt cluster/orders}
- {run: kubectl-credentials adopt cluster/absent --every 30d --dry-run}
- {run: kubectl-credentials switch orders.blue --to-secret orders-db}
- {run: kubectl-credentials revoke orders.green --if-older 36500d --yes}
- {run: kubectl-credentials mint postgres-orders.unread, as: jane}
- {run: kubectl-credentials mint postgres-orders.unread --yes, as: ivan}
- {run: kubectl-credentials mint absent.account --yes, as: jane}
- {run: kubectl-credentials mint postgres-orders.unread --if-revision 1, as: jane}
- {run: kubectl-credentials mint postgres-orders.unread --if-origin NotIssued, as: jane}
- {run: kubectl-credentials mint postgres-orders.unread --yes --dry-run=server, as: jane, output: text}
- {run: kubectl-credentials mint postgres-orders.unread --yes, as: jane, output: text}
- {run: kubectl-credentials mint postgres-orders.unread --yes -o json, as: jane, output: json, varies: [password, id, at]}
- {run: kubectl-credentials mint postgres-orders.unread --yes -o secret --host db:5432, as: jane, output: json, varies: [password]}
- {run: kubectl-credentials mint postgres-orders.unread --yes -o env --host db --port 5432 --database shop, as: jane, output: text}
- {run: kubectl-credentials mint postgres-orders.unread --yes -o dotenv --host db:5432, as: jane, output: text}
- {run: kubectl-credentials mint postgres-orders.unread --yes -o pgpass --host db:5432, as: jane, output: text}
- {run: kubectl-credentials mint postgres-orders.unread --yes -o uri --host db:5432 --database shop, as: jane, output: text}
- {run: kubectl-credentials mint postgres-orders.unread --yes -o netrc --host db, as: jane, output: text}
- {run: kubectl-credentials mint postgres-orders.unread --yes -o netrc --host db:8123, as: jane, output: text}
- {run: kubectl-credentials mint postgres-orders.unread --yes --to-file password && cat password, as: jane, output: text}
- {run: kubectl-credentials revoke postgres-orders.unread --yes --if-revision 1, as: jane}
- {run: kubectl-credentials revoke postgres-orders.unread --yes, as: jane, output: text}
