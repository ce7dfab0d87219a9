# Of the three ways for events to come in one is enough.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: no part tells of itself
    interval: 1m
    input_series:
      - {series: 'up{job="node-exporter"}', values: '1x30'}
    alert_rule_test:
      - {eval_time: 14m, alertname: MintlogPartMissing, exp_alerts: []}
      - eval_time: 16m
        alertname: MintlogPartMissing
        exp_alerts:
          - exp_labels: {part: 'mint', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'No metrics from the mint component'
              description: 'It is not running or not scraped. Alerts that depend on its metrics cannot fire.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogpartmissing'
          - exp_labels: {part: 'accounts', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'No metrics from the accounts component'
              description: 'It is not running or not scraped. Alerts that depend on its metrics cannot fire.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogpartmissing'
          - exp_labels: {part: 'projector', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'No metrics from the projector component'
              description: 'It is not running or not scraped. Alerts that depend on its metrics cannot fire.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogpartmissing'
          - exp_labels: {part: 'archiver', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'No metrics from the archiver component'
              description: 'It is not running or not scraped. Alerts that depend on its metrics cannot fire.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogpartmissing'
          - exp_labels: {part: 'ingest', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'No metrics from the ingest component'
              description: 'It is not running or not scraped. Alerts that depend on its metrics cannot fire.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogpartmissing'
          - exp_labels: {part: 'streams', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'No metrics from the streams component'
              description: 'It is not running or not scraped. Alerts that depend on its metrics cannot fire.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogpartmissing'
  - name: all do, and events come by files
    interval: 1m
    input_series:
      - {series: 'mintlog_findings{type="Gap"}', values: '0x30'}
      - {series: 'mintlog_accounts_reconcile_duration_seconds_count', values: '0x30'}
      - {series: 'mintlog_projector_folds_total', values: '0x30'}
      - {series: 'mintlog_archive_inserted_total', values: '0x30'}
      - {series: 'mintlog_stream_events_max_bytes{part="streams"}', values: '1000x30'}
      - {series: 'mintlog_ingest_read_bytes_total{source="audit.log"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 20m, alertname: MintlogPartMissing, exp_alerts: []}
  - name: all do, and events come by webhook
    interval: 1m
    input_series:
      - {series: 'mintlog_findings{type="Gap"}', values: '0x30'}
      - {series: 'mintlog_accounts_reconcile_duration_seconds_count', values: '0x30'}
      - {series: 'mintlog_projector_folds_total', values: '0x30'}
      - {series: 'mintlog_archive_inserted_total', values: '0x30'}
      - {series: 'mintlog_stream_events_max_bytes{part="streams"}', values: '1000x30'}
      - {series: 'mintlog_ingest_webhook_batches_total', values: '0x30'}
    alert_rule_test:
      - {eval_time: 20m, alertname: MintlogPartMissing, exp_alerts: []}
  - name: all do, and events come by Fluent Bit
    interval: 1m
    input_series:
      - {series: 'mintlog_findings{type="Gap"}', values: '0x30'}
      - {series: 'mintlog_accounts_reconcile_duration_seconds_count', values: '0x30'}
      - {series: 'mintlog_projector_folds_total', values: '0x30'}
      - {series: 'mintlog_archive_inserted_total', values: '0x30'}
      - {series: 'mintlog_stream_events_max_bytes{part="streams"}', values: '1000x30'}
      - {series: 'mintlog_ingest_fluentbit_chunks_total', values: '0x30'}
    alert_rule_test:
      - {eval_time: 20m, alertname: MintlogPartMissing, exp_alerts: []}
  - name: nobody measures the stream
    interval: 1m
    input_series:
      - {series: 'mintlog_findings{type="Gap"}', values: '0x30'}
      - {series: 'mintlog_accounts_reconcile_duration_seconds_count', values: '0x30'}
      - {series: 'mintlog_projector_folds_total', values: '0x30'}
      - {series: 'mintlog_archive_inserted_total', values: '0x30'}
      - {series: 'mintlog_ingest_read_bytes_total{source="audit.log"}', values: '0x30'}
      - {series: 'mintlog_stream_events_max_bytes{part="projector"}', values: '0x30'}
    alert_rule_test:
      - eval_time: 16m
        alertname: MintlogPartMissing
        exp_alerts:
          - exp_labels: {part: 'streams', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'No metrics from the streams component'
              description: 'It is not running or not scraped. Alerts that depend on its metrics cannot fire.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogpartmissing'
  - name: mintlog runs without an audit log
    interval: 1m
    input_series:
      - {series: 'mintlog_findings{type="Gap"}', values: '0x30'}
      - {series: 'mintlog_accounts_reconcile_duration_seconds_count', values: '0x30'}
      - {series: 'mintlog_projector_folds_total', values: '0x30'}
      - {series: 'mintlog_archive_inserted_total', values: '0x30'}
      - {series: 'mintlog_stream_events_max_bytes{part="streams"}', values: '1000x30'}
      - {series: 'mintlog_audit_log_disabled', values: '1x30'}
    alert_rule_test:
      - {eval_time: 20m, alertname: MintlogPartMissing, exp_alerts: []}
  - name: events come from CloudWatch
    interval: 1m
    input_series:
      - {series: 'mintlog_findings{type="Gap"}', values: '0x30'}
      - {series: 'mintlog_accounts_reconcile_duration_seconds_count', values: '0x30'}
      - {series: 'mintlog_projector_folds_total', values: '0x30'}
      - {series: 'mintlog_archive_inserted_total', values: '0x30'}
      - {series: 'mintlog_stream_events_max_bytes{part="streams"}', values: '1000x30'}
      - {series: 'mintlog_ingest_cloudwatch_pages_total', values: '1x30'}
    alert_rule_test:
      - {eval_time: 20m, alertname: MintlogPartMissing, exp_alerts: []}
