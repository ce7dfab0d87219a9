# VictoriaLogs is away.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: for half an hour
    interval: 1m
    input_series:
      - {series: 'mintlog_stream_lag_seconds{consumer="archiver-events",instance="a"}', values: '0+60x40'}
      - {series: 'mintlog_stream_lag_seconds{consumer="projector-events",instance="a"}', values: '0x40'}
    alert_rule_test:
      - {eval_time: 20m, alertname: MintlogArchiveBehind, exp_alerts: []}
      - eval_time: 21m
        alertname: MintlogArchiveBehind
        exp_alerts:
          - exp_labels: {consumer: 'archiver-events', severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: 'An event has waited 21m 0s for VictoriaLogs'
              description: 'The archiver-events consumer cannot archive it. The stream retains events until then and can fill up.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogarchivebehind'
  - name: for some minutes
    interval: 1m
    input_series:
      - {series: 'mintlog_stream_lag_seconds{consumer="archiver-events",instance="a"}', values: '0+60x12 0x20'}
    alert_rule_test:
      - {eval_time: 12m, alertname: MintlogArchiveBehind, exp_alerts: []}
      - {eval_time: 30m, alertname: MintlogArchiveBehind, exp_alerts: []}
