rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: access stays denied, and a short outage ends
    interval: 1m
    input_series:
      - {series: 'mintlog_ingest_cloudwatch_fault{fault="denied"}', values: '1x30'}
      - {series: 'mintlog_ingest_cloudwatch_fault{fault="unavailable"}', values: '1x5 0x25'}
    alert_rule_test:
      - {eval_time: 9m, alertname: MintlogCloudWatchFails, exp_alerts: []}
      - eval_time: 11m
        alertname: MintlogCloudWatchFails
        exp_alerts:
          - exp_labels: {fault: 'denied', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'Ingest cannot read the audit log from CloudWatch: denied'
              description: 'New password changes get no user names until it can. Run mintlog doctor for the remedy.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogcloudwatchfails'
