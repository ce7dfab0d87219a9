# Probes stop reaching the archive, or reach it late.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: ingest reads the wrong file
    interval: 1m
    input_series:
      - {series: 'mintlog_archive_watermark_timestamp_seconds{instance="a"}', values: '0+60x10 600x70'}
    alert_rule_test:
      - {eval_time: 70m, alertname: MintlogWatermarkStale, exp_alerts: []}
      - eval_time: 71m
        alertname: MintlogWatermarkStale
        exp_alerts:
          - exp_labels: {severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: 'Probes do not get through the audit log to the archive'
              description: 'The time since the last one is not covered, so the archive may lack password changes.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogwatermarkstale'
  - name: a cloud delivers the log twenty minutes late
    interval: 1m
    input_series:
      - {series: 'mintlog_archive_watermark_timestamp_seconds{instance="a"}', values: '0x19 0+60x70'}
    alert_rule_test:
      - {eval_time: 90m, alertname: MintlogWatermarkStale, exp_alerts: []}
  - name: mintlog runs without an audit log
    interval: 1m
    input_series:
      - {series: 'mintlog_archive_watermark_timestamp_seconds{cluster="a"}', values: '0x90'}
      - {series: 'mintlog_audit_log_disabled{cluster="a"}', values: '1x90'}
    alert_rule_test:
      - {eval_time: 90m, alertname: MintlogWatermarkStale, exp_alerts: []}
