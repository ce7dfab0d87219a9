# A rotation leaves a path empty for a moment.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: one of two audit logs is missing
    interval: 1m
    input_series:
      - {series: 'mintlog_ingest_missing{source="audit.log",instance="a"}', values: '0 0 1x30'}
      - {series: 'mintlog_ingest_missing{source="audit.log",instance="b"}', values: '0 1 0x30'}
    alert_rule_test:
      - {eval_time: 6m, alertname: MintlogAuditLogMissing, exp_alerts: []}
      - eval_time: 7m
        alertname: MintlogAuditLogMissing
        exp_alerts:
          - exp_labels: {source: 'audit.log', instance: 'a', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'Audit log audit.log is missing or unreadable on a'
              description: 'Operations through this kube-apiserver are not attributed, or will not be after ingest restarts.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogauditlogmissing'
  - name: one log has never been readable, one was read after failures, and one is empty after a single failure
    interval: 1m
    input_series:
      - {series: 'mintlog_ingest_read_failures_total{source="audit.log",instance="a"}', values: '0+60x30'}
      - {series: 'mintlog_ingest_read_bytes_total{source="audit.log",instance="a"}', values: '0x30'}
      - {series: 'mintlog_ingest_read_failures_total{source="audit.log",instance="b"}', values: '0+60x30'}
      - {series: 'mintlog_ingest_read_bytes_total{source="audit.log",instance="b"}', values: '0 0 100+100x28'}
      - {series: 'mintlog_ingest_read_failures_total{source="audit.log",instance="c"}', values: '0 1x29'}
      - {series: 'mintlog_ingest_read_bytes_total{source="audit.log",instance="c"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 5m, alertname: MintlogAuditLogMissing, exp_alerts: []}
      - eval_time: 10m
        alertname: MintlogAuditLogMissing
        exp_alerts:
          - exp_labels: {source: 'audit.log', instance: 'a', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'Audit log audit.log is missing or unreadable on a'
              description: 'Operations through this kube-apiserver are not attributed, or will not be after ingest restarts.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogauditlogmissing'
