# Each source has a counter of its own, and each rings.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: a line that cannot be read
    interval: 1m
    input_series:
      - {series: 'mintlog_ingest_dropped_bytes_total{source="audit.log",reason="malformed"}', values: '0x4 200x40'}
    alert_rule_test:
      - {eval_time: 4m, alertname: MintlogEventsDropped, exp_alerts: []}
      - eval_time: 6m
        alertname: MintlogEventsDropped
        exp_alerts:
          - exp_labels: {reason: 'malformed', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'Ingest dropped unreadable audit records: malformed'
              description: 'They may have contained a mint or a revoke, which is then missing from histories and from VictoriaLogs.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogeventsdropped'
      - {eval_time: 25m, alertname: MintlogEventsDropped, exp_alerts: []}
  - name: an item that is set aside
    interval: 1m
    input_series:
      - {series: 'mintlog_ingest_webhook_set_aside_total{reason="oversized"}', values: '0x4 1x40'}
    alert_rule_test:
      - eval_time: 6m
        alertname: MintlogEventsDropped
        exp_alerts:
          - exp_labels: {reason: 'oversized', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'Ingest dropped unreadable audit records: oversized'
              description: 'They may have contained a mint or a revoke, which is then missing from histories and from VictoriaLogs.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogeventsdropped'
  - name: a part of a chunk
    interval: 1m
    input_series:
      - {series: 'mintlog_ingest_fluentbit_unused_total{reason="malformed"}', values: '0x4 1x40'}
    alert_rule_test:
      - eval_time: 6m
        alertname: MintlogEventsDropped
        exp_alerts:
          - exp_labels: {reason: 'malformed', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'Ingest dropped unreadable audit records: malformed'
              description: 'They may have contained a mint or a revoke, which is then missing from histories and from VictoriaLogs.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogeventsdropped'
