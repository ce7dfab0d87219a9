# What VictoriaLogs does not take.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: an event older than its retention
    interval: 1m
    input_series:
      - {series: 'mintlog_archive_set_aside_total{reason="retention"}', values: '0x4 1x40'}
      - {series: 'mintlog_archive_set_aside_total{reason="too_long"}', values: '0x44'}
    alert_rule_test:
      - {eval_time: 4m, alertname: MintlogArchiveDropped, exp_alerts: []}
      - eval_time: 6m
        alertname: MintlogArchiveDropped
        exp_alerts:
          - exp_labels: {reason: 'retention', severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: 'Events are missing from VictoriaLogs: retention'
              description: 'Histories are not affected, but archive queries do not return these events.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogarchivedropped'
      - {eval_time: 25m, alertname: MintlogArchiveDropped, exp_alerts: []}
  - name: what the stream discarded while VictoriaLogs was away
    interval: 1m
    input_series:
      - {series: 'mintlog_stream_discarded_total{consumer="archiver-attempts"}', values: '0x4 7x40'}
      - {series: 'mintlog_stream_discarded_total{consumer="archiver-intents"}', values: '0x44'}
    alert_rule_test:
      - {eval_time: 4m, alertname: MintlogArchiveDropped, exp_alerts: []}
      - eval_time: 6m
        alertname: MintlogArchiveDropped
        exp_alerts:
          - exp_labels: {reason: 'waited_too_long', severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: 'Events are missing from VictoriaLogs: waited_too_long'
              description: 'Histories are not affected, but archive queries do not return these events.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogarchivedropped'
