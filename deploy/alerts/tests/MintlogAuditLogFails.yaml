# The first error makes the series.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: the first error of a plugin
    interval: 1m
    input_series:
      - {series: 'up{instance="10.0.0.1:6443"}', values: '1x60'}
      - {series: 'apiserver_audit_error_total{plugin="log",instance="10.0.0.1:6443"}', values: '_x4 1x60'}
    alert_rule_test:
      - {eval_time: 3m, alertname: MintlogAuditLogFails, exp_alerts: []}
      - eval_time: 6m
        alertname: MintlogAuditLogFails
        exp_alerts:
          - exp_labels: {instance: '10.0.0.1:6443', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'kube-apiserver 10.0.0.1:6443 cannot write its audit log'
              description: 'Mint and revoke events may be lost. In blocking-strict mode, requests are rejected instead.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogauditlogfails'
      - {eval_time: 25m, alertname: MintlogAuditLogFails, exp_alerts: []}
  - name: one more
    interval: 1m
    input_series:
      - {series: 'apiserver_audit_error_total{plugin="log",instance="10.0.0.1:6443"}', values: '7x30 8x40'}
    alert_rule_test:
      - {eval_time: 29m, alertname: MintlogAuditLogFails, exp_alerts: []}
      - eval_time: 32m
        alertname: MintlogAuditLogFails
        exp_alerts:
          - exp_labels: {instance: '10.0.0.1:6443', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'kube-apiserver 10.0.0.1:6443 cannot write its audit log'
              description: 'Mint and revoke events may be lost. In blocking-strict mode, requests are rejected instead.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogauditlogfails'
      - {eval_time: 50m, alertname: MintlogAuditLogFails, exp_alerts: []}
  - name: requests are refused
    interval: 1m
    input_series:
      - {series: 'apiserver_audit_requests_rejected_total{instance="10.0.0.1:6443"}', values: '0x4 3x40'}
    alert_rule_test:
      - {eval_time: 4m, alertname: MintlogAuditLogFails, exp_alerts: []}
      - eval_time: 6m
        alertname: MintlogAuditLogFails
        exp_alerts:
          - exp_labels: {instance: '10.0.0.1:6443', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'kube-apiserver 10.0.0.1:6443 cannot write its audit log'
              description: 'Mint and revoke events may be lost. In blocking-strict mode, requests are rejected instead.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogauditlogfails'
