# One failure now and then wakes nobody, and neither does what is refused.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: mints fail with 503
    interval: 1m
    input_series:
      - {series: 'mintlog_operations_total{operation="Mint",code="503"}', values: '1x4 2 3 4 5 5x40'}
      - {series: 'mintlog_operations_total{operation="Mint",code="403"}', values: '0+9x50'}
    alert_rule_test:
      - {eval_time: 5m, alertname: MintlogOperationsFail, exp_alerts: []}
      - eval_time: 10m
        alertname: MintlogOperationsFail
        exp_alerts:
          - exp_labels: {operation: 'Mint', code: '503', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'Mint fails with 503'
              description: 'About 4.444 requests failed with this status in ten minutes. The callers received no password.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogoperationsfail'
      - {eval_time: 30m, alertname: MintlogOperationsFail, exp_alerts: []}
  - name: two replicas, each with a few
    interval: 1m
    input_series:
      - {series: 'mintlog_operations_total{operation="Revoke",code="500",pod="a"}', values: '0x4 2x20'}
      - {series: 'mintlog_operations_total{operation="Revoke",code="500",pod="b"}', values: '0x4 2x20'}
    alert_rule_test:
      - eval_time: 8m
        alertname: MintlogOperationsFail
        exp_alerts:
          - exp_labels: {operation: 'Revoke', code: '500', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'Revoke fails with 500'
              description: 'About 4 requests failed with this status in ten minutes. The callers received no password.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogoperationsfail'
