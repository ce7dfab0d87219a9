# Alerting rules for Prometheus or vmalert. docs/alerts.md has a runbook for each alert.
# The cluster label is optional: it separates clusters that share a metrics store.
groups:
  - name: mintlog-findings
    rules:
      - alert: MintlogUnattributedOperation
        # Operations in a gap do not count. A mint server before 0.7.0 does not say how many there are.
        expr: >-
          max by (cluster, type) (
          mintlog_findings{type="Unattributed"} - ignoring (type) group_left mintlog_unattributed_in_gaps
          or mintlog_findings{type="Unattributed"}
          ) > 0
        labels: {severity: critical, service: mintlog}
        annotations:
          summary: 'Password changes without a matching audit event: {{ $value }}'
          description: The change bypassed kube-apiserver, or its audit event was lost. Find the credential with kubectl credentials list -A.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogunattributedoperation
      - alert: MintlogUserNotKnownYet
        expr: max by (cluster) (mintlog_unattributed_in_gaps) > 0
        for: 10m
        labels: {severity: warning, service: mintlog}
        annotations:
          summary: 'Password changes whose user is not known yet: {{ $value }}'
          description: The audit log of their time is delayed or lost. Run mintlog gaps.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogusernotknownyet
      - alert: MintlogPasswordOutOfBand
        expr: max by (cluster, type) (mintlog_findings{type="OutOfBand"}) > 0
        labels: {severity: critical, service: mintlog}
        annotations:
          summary: 'Passwords written directly, bypassing mintlog: {{ $value }}'
          description: Find the credential with kubectl credentials list -A. The BY column names the writer.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogpasswordoutofband
      - alert: MintlogFinding
        expr: max by (cluster, type) (mintlog_findings{type=~"Mismatch|Conflict|Skewed|Uncommitted|Restored|BrokenLedger"}) > 0
        labels: {severity: warning, service: mintlog}
        annotations:
          summary: 'Findings of type {{ $labels.type }}: {{ $value }}'
          description: The ledger of an account and the audit log disagree. Find the credential with kubectl credentials list -A.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogfinding
      - alert: MintlogPolicyNotInForce
        expr: min by (cluster, part, policy) (mintlog_admission_policy_in_force) == 0
        labels: {severity: critical, service: mintlog}
        annotations:
          summary: Admission policy {{ $labels.policy }} is not enforced
          description: A test write by the {{ $labels.part }} component was admitted although the policy must deny it. Others may be able to modify passwords and ledgers.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogpolicynotinforce
      - alert: MintlogPasswordOld
        # The age in seconds: 365 days. Revoked and never-issued passwords have no age; one of unknown age is at least this old.
        expr: time() - max by (cluster, namespace, credential) (mintlog_credential_password_timestamp_seconds{age!="None"}) > 31536000
        labels: {severity: info, service: mintlog}
        annotations:
          summary: The password of {{ $labels.credential }} in {{ $labels.namespace }} is old
          description: It was last changed {{ $value | humanizeDuration }} ago.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogpasswordold
      - alert: MintlogRotationOverdue
        # The second branch is for a mint server that does not report the target.
        expr: >-
          (max by (cluster, namespace, credential) (mintlog_credential_rotation_overdue_seconds) > 0)
            * on (cluster, namespace, credential) group_right ()
              group by (cluster, namespace, credential, target) (mintlog_credential_rotation_due_timestamp_seconds)
          or on (cluster, namespace, credential)
            max by (cluster, namespace, credential) (mintlog_credential_rotation_overdue_seconds) > 0
        for: 1h
        labels: {severity: warning, service: mintlog}
        annotations:
          summary: The rotation of {{ $labels.credential }} in {{ $labels.namespace }} is overdue
          description: Its password was due {{ $value | humanizeDuration }} ago, and has not been replaced or revoked.{{ with $labels.target }} Its target Secret is {{ . }}.{{ end }}
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogrotationoverdue
      - alert: MintlogRevokedPasswordWorks
        expr: max by (cluster) (mintlog_accounts_open_problems{reason="RevokedPasswordWorks"}) > 0
        labels: {severity: critical, service: mintlog}
        annotations:
          summary: 'Revoked passwords that still log in: {{ $value }}'
          description: The revocation has not reached the database. The database operator does not use the account Secret or is failing, or the HelmRelease is suspended or failing.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogrevokedpasswordworks
  - name: mintlog-api
    rules:
      - alert: MintlogAPIUnavailable
        # A metric of kube-apiserver.
        expr: max by (cluster, name) (aggregator_unavailable_apiservice{name="v1alpha1.credentials.cozystack.io"}) > 0
        for: 3m
        labels: {severity: critical, service: mintlog}
        annotations:
          summary: kube-apiserver cannot reach {{ $labels.name }}
          description: Credentials cannot be listed or minted, and namespace deletion hangs cluster-wide.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogapiunavailable
      - alert: MintlogOperationsFail
        expr: sum by (cluster, operation, code) (increase(mintlog_operations_total{code=~"5.."}[10m])) > 2
        labels: {severity: critical, service: mintlog}
        annotations:
          summary: '{{ $labels.operation }} fails with {{ $labels.code }}'
          description: About {{ $value | humanize }} requests failed with this status in ten minutes. The callers received no password.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogoperationsfail
      - alert: MintlogAccountsStuck
        expr: >-
          max by (cluster) (mintlog_accounts_leader) == 0
          or max by (cluster) (mintlog_accounts_failing) > 0
        for: 15m
        labels: {severity: warning, service: mintlog}
        annotations:
          summary: The accounts controller is not making progress
          description: No replica holds the Lease, or a reconciliation keeps failing. Existing accounts keep working, but new ones are not created.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogaccountsstuck
      - alert: MintlogKMSSecretsOld
        expr: sum by (cluster, reason) (mintlog_kms_overdue_secrets) > 0
        for: 1m
        labels: {severity: warning, service: mintlog}
        annotations:
          summary: 'KMSSecrets out of sync ({{ $labels.reason }}): {{ $value }}'
          description: They have not synced for more than three intervals. Their Secrets keep the last synced values.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogkmssecretsold
  - name: mintlog-pipeline
    rules:
      - alert: MintlogAuditLogFails
        # Metrics of kube-apiserver. The first error makes the series, so that no increase shows it.
        expr: >-
          sum by (cluster, instance) (increase(apiserver_audit_error_total[15m])) > 0
          or sum by (cluster, instance) (apiserver_audit_error_total unless apiserver_audit_error_total offset 15m) > 0
          or sum by (cluster, instance) (increase(apiserver_audit_requests_rejected_total[15m])) > 0
        labels: {severity: critical, service: mintlog}
        annotations:
          summary: kube-apiserver {{ $labels.instance }} cannot write its audit log
          description: Mint and revoke events may be lost. In blocking-strict mode, requests are rejected instead.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogauditlogfails
      - alert: MintlogLogGap
        # Only the projector knows which gaps are accepted. Without its metric, every open gap counts.
        expr: (max by (cluster) (last_over_time(mintlog_gaps_unaccepted[5m])) or max by (cluster) (mintlog_gaps_open)) > 0
        labels: {severity: warning, service: mintlog}
        annotations:
          summary: 'Open gaps in the audit log: {{ $value }}'
          description: Operations in a gap may stay unattributed. Close it with a replay, or accept the loss.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogloggap
      - alert: MintlogAttributionLag
        expr: histogram_quantile(0.99, sum by (cluster, le) (rate(mintlog_projector_lag_seconds_bucket[10m]))) > 60
        # Longer than the window, so that catching up after an outage does not fire it.
        for: 15m
        labels: {severity: warning, service: mintlog}
        annotations:
          summary: Attribution takes {{ $value | humanizeDuration }} at the 99th percentile
          description: Operations are shown as Unattributed once the attribution deadline has passed.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogattributionlag
      - alert: MintlogProjectorBehind
        # The other consumers have the requests without a successful response, of which any client can send any number.
        expr: max by (cluster, consumer) (mintlog_stream_lag_seconds{consumer="projector-events"}) > 120
        for: 5m
        labels: {severity: critical, service: mintlog}
        annotations:
          summary: An event has waited {{ $value | humanizeDuration }} for the projector
          description: The {{ $labels.consumer }} consumer is not acknowledging events. New operations become Unattributed.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogprojectorbehind
      - alert: MintlogIngestLag
        expr: mintlog_ingest_lag_bytes > 0 and time() - mintlog_ingest_position_timestamp_seconds > 300
        for: 5m
        labels: {severity: critical, service: mintlog}
        annotations:
          summary: Ingest is behind on audit log {{ $labels.source }} on {{ $labels.instance }}
          description: '{{ $value | humanize1024 }}B is unread, and the last line read is more than five minutes old. Unread events are lost when kube-apiserver deletes the rotated file.'
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogingestlag
      - alert: MintlogAuditLogMissing
        # A file that exists but has never been readable has no lag, so MintlogIngestLag does not notice it.
        expr: >-
          max by (cluster, instance, source) (mintlog_ingest_missing) == 1
          or max by (cluster, instance, source) (increase(mintlog_ingest_read_failures_total[5m]) > 0 and mintlog_ingest_read_bytes_total == 0)
        for: 5m
        labels: {severity: critical, service: mintlog}
        annotations:
          summary: Audit log {{ $labels.source }} is missing or unreadable on {{ $labels.instance }}
          description: Operations through this kube-apiserver are not attributed, or will not be after ingest restarts.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogauditlogmissing
      - alert: MintlogWebhookSilent
        expr: time() - max by (cluster, source) (mintlog_ingest_webhook_last_batch_timestamp_seconds) > 600
        labels: {severity: warning, service: mintlog}
        annotations:
          summary: kube-apiserver {{ $labels.source }} is not sending audit events
          description: Its last accepted batch arrived {{ $value | humanizeDuration }} ago. kube-apiserver drops a batch after about 90 seconds of retries.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogwebhooksilent
      - alert: MintlogCloudWatchFails
        expr: max by (cluster, fault) (mintlog_ingest_cloudwatch_fault) == 1
        for: 10m
        labels: {severity: critical, service: mintlog}
        annotations:
          summary: 'Ingest cannot read the audit log from CloudWatch: {{ $labels.fault }}'
          description: New password changes get no user names until it can. Run mintlog doctor for the remedy.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogcloudwatchfails
      - alert: MintlogFluentBitRetrying
        expr: increase(mintlog_ingest_fluentbit_retried_chunks_total[10m]) > 0
        for: 15m
        labels: {severity: warning, service: mintlog}
        annotations:
          summary: Fluent Bit on {{ $labels.instance }} cannot publish audit events
          description: The mintlog output has been retrying chunks for 15 minutes. New operations become Unattributed.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogfluentbitretrying
      - alert: MintlogEventsDropped
        # Any client can cause too_deep with its request body, and the metadata of such an event is still read.
        expr: >-
          sum by (cluster, reason) (increase(mintlog_ingest_dropped_bytes_total[15m])) > 0
          or sum by (cluster, reason) (increase(mintlog_ingest_webhook_set_aside_total{reason!="too_deep"}[15m])) > 0
          or sum by (cluster, reason) (increase(mintlog_ingest_fluentbit_unused_total[15m])) > 0
        labels: {severity: critical, service: mintlog}
        annotations:
          summary: 'Ingest dropped unreadable audit records: {{ $labels.reason }}'
          description: They may have contained a mint or a revoke, which is then missing from histories and from VictoriaLogs.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogeventsdropped
      - alert: MintlogArchiveDropped
        expr: >-
          sum by (cluster, reason) (increase(mintlog_archive_set_aside_total[15m])) > 0
          or label_replace(sum by (cluster) (increase(mintlog_stream_discarded_total[15m])) > 0, "reason", "waited_too_long", "", "")
        labels: {severity: warning, service: mintlog}
        annotations:
          summary: 'Events are missing from VictoriaLogs: {{ $labels.reason }}'
          description: Histories are not affected, but archive queries do not return these events.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogarchivedropped
      - alert: MintlogArchiveBehind
        expr: max by (cluster, consumer) (mintlog_stream_lag_seconds{consumer=~"archiver-.*"}) > 900
        for: 5m
        labels: {severity: warning, service: mintlog}
        annotations:
          summary: An event has waited {{ $value | humanizeDuration }} for VictoriaLogs
          description: The {{ $labels.consumer }} consumer cannot archive it. The stream retains events until then and can fill up.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogarchivebehind
      - alert: MintlogWatermarkStale
        expr: >-
          time() - max by (cluster) (mintlog_archive_watermark_timestamp_seconds) > 1800
          unless on (cluster) mintlog_audit_log_disabled
        for: 30m
        labels: {severity: warning, service: mintlog}
        annotations:
          summary: Probes do not get through the audit log to the archive
          description: The time since the last one is not covered, so the archive may lack password changes.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogwatermarkstale
      - alert: MintlogStreamUnreachable
        # One projector that gets an answer is enough. A restart or an election is over well before this fires.
        expr: max by (cluster) (mintlog_stream_reachable) == 0
        for: 3m
        labels: {severity: critical, service: mintlog}
        annotations:
          summary: The event stream is unreachable
          description: New password changes get their user names only once it is back. In strict mode, mints and revokes fail.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogstreamunreachable
      - alert: MintlogStreamNearlyFull
        expr: max by (cluster) (mintlog_stream_events_bytes) / max by (cluster) (mintlog_stream_events_max_bytes) > 0.8
        for: 5m
        labels: {severity: critical, service: mintlog}
        annotations:
          summary: The event stream is {{ $value | humanizePercentage }} full
          description: A consumer is stuck. When the stream is full, file ingest pauses and webhook batches are rejected.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogstreamnearlyfull
      - alert: MintlogStreamRecreated
        # The first of its kind makes the series, so that no increase shows it.
        expr: >-
          sum by (cluster, object) (increase(mintlog_stream_recreated_total[1h])) > 0
          or sum by (cluster, object) (mintlog_stream_recreated_total unless mintlog_stream_recreated_total offset 1h) > 0
        labels: {severity: critical, service: mintlog}
        annotations:
          summary: 'Stream data was lost: {{ $labels.object }}'
          description: The object was recreated, or NATS lost acknowledged messages. Its events may be missing from histories and from VictoriaLogs.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogstreamrecreated
      - alert: MintlogEvidenceNearlyFull
        expr: max by (cluster) (mintlog_stream_evidence_bytes) / max by (cluster) (mintlog_stream_evidence_max_bytes) > 0.8
        for: 5m
        labels: {severity: warning, service: mintlog}
        annotations:
          summary: The evidence bucket is {{ $value | humanizePercentage }} full
          description: When it is full, histories keep their attribution but are no longer checked against later events.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogevidencenearlyfull
  - name: mintlog-parts
    rules:
      - alert: MintlogCertificateExpires
        # A receiver that a sender no longer uses still reports its old client certificate, so there the latest expiry counts.
        expr: >-
          min by (cluster, certificate) (mintlog_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
          or max by (cluster, certificate) (label_replace(mintlog_ingest_webhook_client_certificate_expiry_timestamp_seconds, "certificate", "webhook-client/$1", "source", "(.*)")) - time() < 14 * 86400
        for: 1h
        labels: {severity: warning, service: mintlog}
        annotations:
          summary: Certificate {{ $labels.certificate }} expires in {{ $value | humanizeDuration }}
          description: Renewal is overdue. After it expires, kube-apiserver cannot connect to the component.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogcertificateexpires
      - alert: MintlogTargetDown
        # Each restart in a crash loop would reset the first condition.
        expr: up{job="mintlog-metrics"} == 0 or changes(process_start_time_seconds{job="mintlog-metrics"}[20m]) >= 3
        for: 5m
        labels: {severity: warning, service: mintlog}
        annotations:
          summary: '{{ $labels.instance }} cannot be scraped, or keeps restarting'
          description: Pod {{ $labels.pod }} is down, unreachable or in a crash loop. Alerts that depend on its metrics cannot fire.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogtargetdown
      - alert: MintlogPartMissing
        expr: >-
          label_replace(absent(mintlog_findings), "part", "mint", "", "")
          or label_replace(absent(mintlog_accounts_reconcile_duration_seconds_count), "part", "accounts", "", "")
          or label_replace(absent(mintlog_projector_folds_total), "part", "projector", "", "")
          or label_replace(absent(mintlog_archive_inserted_total) and absent(mintlog_archive_disabled), "part", "archiver", "", "")
          or label_replace(absent(mintlog_ingest_read_bytes_total) and absent(mintlog_ingest_webhook_batches_total) and absent(mintlog_ingest_fluentbit_chunks_total) and absent(mintlog_ingest_cloudwatch_pages_total) and absent(mintlog_audit_log_disabled), "part", "ingest", "", "")
          or label_replace(absent(mintlog_stream_events_max_bytes != 0), "part", "streams", "", "")
        for: 15m
        labels: {severity: critical, service: mintlog}
        annotations:
          summary: No metrics from the {{ $labels.part }} component
          description: It is not running or not scraped. Alerts that depend on its metrics cannot fire.
          runbook_url: https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogpartmissing
