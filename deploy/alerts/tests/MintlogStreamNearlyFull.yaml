# At four fifths there is still time.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: it fills up
    interval: 1m
    input_series:
      - {series: 'mintlog_stream_events_bytes{instance="a"}', values: '0+50x18 900x10'}
      - {series: 'mintlog_stream_events_max_bytes{instance="a"}', values: '1000x30'}
    alert_rule_test:
      - {eval_time: 20m, alertname: MintlogStreamNearlyFull, exp_alerts: []}
      - eval_time: 22m
        alertname: MintlogStreamNearlyFull
        exp_alerts:
          - exp_labels: {severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'The event stream is 90% full'
              description: 'A consumer is stuck. When the stream is full, file ingest pauses and webhook batches are rejected.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogstreamnearlyfull'
  - name: a reader catches up in time
    interval: 1m
    input_series:
      - {series: 'mintlog_stream_events_bytes{instance="a"}', values: '900x3 100x20'}
      - {series: 'mintlog_stream_events_max_bytes{instance="a"}', values: '1000x30'}
    alert_rule_test:
      - {eval_time: 10m, alertname: MintlogStreamNearlyFull, exp_alerts: []}
