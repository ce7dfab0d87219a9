# A reception is held for up to 76 s, which is not late.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: an event that is not acknowledged
    interval: 1m
    input_series:
      - {series: 'mintlog_stream_lag_seconds{consumer="projector-events",instance="a"}', values: '0+60x20'}
      - {series: 'mintlog_stream_lag_seconds{consumer="archiver-events",instance="a"}', values: '0+60x20'}
    alert_rule_test:
      - {eval_time: 7m, alertname: MintlogProjectorBehind, exp_alerts: []}
      - eval_time: 8m
        alertname: MintlogProjectorBehind
        exp_alerts:
          - exp_labels: {consumer: 'projector-events', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'An event has waited 8m 0s for the projector'
              description: 'The projector-events consumer is not acknowledging events. New operations become Unattributed.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogprojectorbehind'
  - name: what is being waited for
    interval: 1m
    input_series:
      - {series: 'mintlog_stream_lag_seconds{consumer="projector-intents",instance="a"}', values: '76x20'}
    alert_rule_test:
      - {eval_time: 20m, alertname: MintlogProjectorBehind, exp_alerts: []}
  - name: a flood of requests without a response
    interval: 1m
    input_series:
      - {series: 'mintlog_stream_lag_seconds{consumer="projector-intents",instance="a"}', values: '76+60x20'}
      - {series: 'mintlog_stream_lag_seconds{consumer="projector-events",instance="a"}', values: '0x20'}
    alert_rule_test:
      - {eval_time: 20m, alertname: MintlogProjectorBehind, exp_alerts: []}
