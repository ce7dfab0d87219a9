# A kube-apiserver may turn to another receiver.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: one of two kube-apiservers has stopped
    interval: 1m
    input_series:
      - {series: 'mintlog_ingest_webhook_last_batch_timestamp_seconds{source="cp-1",instance="a"}', values: '60x30'}
      - {series: 'mintlog_ingest_webhook_last_batch_timestamp_seconds{source="cp-2",instance="a"}', values: '60x30'}
      - {series: 'mintlog_ingest_webhook_last_batch_timestamp_seconds{source="cp-2",instance="b"}', values: '0+60x30'}
    alert_rule_test:
      - {eval_time: 11m, alertname: MintlogWebhookSilent, exp_alerts: []}
      - eval_time: 12m
        alertname: MintlogWebhookSilent
        exp_alerts:
          - exp_labels: {source: 'cp-1', severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: 'kube-apiserver cp-1 is not sending audit events'
              description: 'Its last accepted batch arrived 11m 0s ago. kube-apiserver drops a batch after about 90 seconds of retries.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogwebhooksilent'
