# One late look is no alarm.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: the KMS does not answer
    interval: 1m
    input_series:
      - {series: 'mintlog_kms_overdue_secrets{reason="Synced"}', values: '0x20'}
      - {series: 'mintlog_kms_overdue_secrets{reason="Unreachable"}', values: '0x4 7x20'}
    alert_rule_test:
      - {eval_time: 5m, alertname: MintlogKMSSecretsOld, exp_alerts: []}
      - eval_time: 7m
        alertname: MintlogKMSSecretsOld
        exp_alerts:
          - exp_labels: {severity: 'warning', service: 'mintlog', reason: 'Unreachable'}
            exp_annotations:
              summary: 'KMSSecrets out of sync (Unreachable): 7'
              description: 'They have not synced for more than three intervals. Their Secrets keep the last synced values.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogkmssecretsold'
