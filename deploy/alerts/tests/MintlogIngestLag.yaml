# Bytes alone are no lag, for kube-apiserver writes all the time; nor is a log to which nothing is written.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: reading has stopped
    interval: 1m
    input_series:
      - {series: 'mintlog_ingest_lag_bytes{source="audit.log",instance="n1"}', values: '0x4 1048576x30'}
      - {series: 'mintlog_ingest_position_timestamp_seconds{source="audit.log",instance="n1"}', values: '0+60x4 240x30'}
    alert_rule_test:
      - {eval_time: 10m, alertname: MintlogIngestLag, exp_alerts: []}
      - eval_time: 20m
        alertname: MintlogIngestLag
        exp_alerts:
          - exp_labels: {source: 'audit.log', instance: 'n1', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'Ingest is behind on audit log audit.log on n1'
              description: '1MiB is unread, and the last line read is more than five minutes old. Unread events are lost when kube-apiserver deletes the rotated file.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogingestlag'
  - name: a log that is read as it is written
    interval: 1m
    input_series:
      - {series: 'mintlog_ingest_lag_bytes{source="audit.log",instance="n1"}', values: '4096x30'}
      - {series: 'mintlog_ingest_position_timestamp_seconds{source="audit.log",instance="n1"}', values: '0+60x30'}
    alert_rule_test:
      - {eval_time: 30m, alertname: MintlogIngestLag, exp_alerts: []}
  - name: a log to which nothing is written
    interval: 1m
    input_series:
      - {series: 'mintlog_ingest_lag_bytes{source="audit.log",instance="n1"}', values: '0x30'}
      - {series: 'mintlog_ingest_position_timestamp_seconds{source="audit.log",instance="n1"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 30m, alertname: MintlogIngestLag, exp_alerts: []}
