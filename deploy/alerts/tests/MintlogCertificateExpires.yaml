# The earliest of several replicas counts.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: thirteen days are left in one of two pods
    interval: 1m
    input_series:
      - {series: 'mintlog_certificate_expiry_timestamp_seconds{certificate="mint",instance="a"}', values: '1123200x200'}
      - {series: 'mintlog_certificate_expiry_timestamp_seconds{certificate="mint",instance="b"}', values: '7776000x200'}
      - {series: 'mintlog_certificate_expiry_timestamp_seconds{certificate="webhook",instance="a"}', values: '7776000x200'}
    alert_rule_test:
      - {eval_time: 30m, alertname: MintlogCertificateExpires, exp_alerts: []}
      - eval_time: 2h
        alertname: MintlogCertificateExpires
        exp_alerts:
          - exp_labels: {certificate: 'mint', severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: 'Certificate mint expires in 12d 22h 0m 0s'
              description: 'Renewal is overdue. After it expires, kube-apiserver cannot connect to the component.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogcertificateexpires'
  - name: it is renewed
    interval: 1m
    input_series:
      - {series: 'mintlog_certificate_expiry_timestamp_seconds{certificate="mint",instance="a"}', values: '1123200x30 7776000x200'}
    alert_rule_test:
      - {eval_time: 2h, alertname: MintlogCertificateExpires, exp_alerts: []}
