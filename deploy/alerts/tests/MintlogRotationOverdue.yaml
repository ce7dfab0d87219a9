rule_files: [../mintlog.yaml]
evaluation_interval: 1h
tests:
  - name: two mint servers report one late login until it is rotated
    interval: 1h
    input_series:
      - {series: 'mintlog_credential_rotation_overdue_seconds{namespace="shop",credential="orders.blue",instance="a"}', values: '0 259200 259200 0'}
      - {series: 'mintlog_credential_rotation_overdue_seconds{namespace="shop",credential="orders.blue",instance="b"}', values: '0 259200 259200 0'}
      - {series: 'mintlog_credential_rotation_overdue_seconds{namespace="shop",credential="orders.green",instance="a"}', values: '0 0 0 0'}
    alert_rule_test:
      - {eval_time: 1h, alertname: MintlogRotationOverdue, exp_alerts: []}
      - eval_time: 2h
        alertname: MintlogRotationOverdue
        exp_alerts:
          - exp_labels: {namespace: 'shop', credential: 'orders.blue', severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: 'The rotation of orders.blue in shop is overdue'
              description: 'Its password was due 3d 0h 0m 0s ago, and has not been replaced or revoked.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogrotationoverdue'
      - {eval_time: 3h, alertname: MintlogRotationOverdue, exp_alerts: []}
  - name: it names the target
    interval: 1h
    input_series:
      - {series: 'mintlog_credential_rotation_overdue_seconds{namespace="shop",credential="orders.blue"}', values: '259200 259200'}
      - {series: 'mintlog_credential_rotation_due_timestamp_seconds{namespace="shop",credential="orders.blue",target="apps/orders-db",instance="a"}', values: '1 1'}
      - {series: 'mintlog_credential_rotation_due_timestamp_seconds{namespace="shop",credential="orders.blue",target="apps/orders-db",instance="b"}', values: '1 1'}
    alert_rule_test:
      - eval_time: 1h
        alertname: MintlogRotationOverdue
        exp_alerts:
          - exp_labels: {namespace: 'shop', credential: 'orders.blue', target: 'apps/orders-db', severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: 'The rotation of orders.blue in shop is overdue'
              description: 'Its password was due 3d 0h 0m 0s ago, and has not been replaced or revoked. Its target Secret is apps/orders-db.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogrotationoverdue'
