rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: names that return after a short outage fire nothing, and those that stay away do
    interval: 1m
    input_series:
      - {series: 'mintlog_unattributed_in_gaps{instance="a"}', values: '0 4x8 0x4 2x15'}
      - {series: 'mintlog_unattributed_in_gaps{instance="b"}', values: '0 4x8 0x4 2x15'}
    alert_rule_test:
      - {eval_time: 9m, alertname: MintlogUserNotKnownYet, exp_alerts: []}
      - {eval_time: 20m, alertname: MintlogUserNotKnownYet, exp_alerts: []}
      - eval_time: 27m
        alertname: MintlogUserNotKnownYet
        exp_alerts:
          - exp_labels: {severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: 'Password changes whose user is not known yet: 2'
              description: 'The audit log of their time is delayed or lost. Run mintlog gaps.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogusernotknownyet'
