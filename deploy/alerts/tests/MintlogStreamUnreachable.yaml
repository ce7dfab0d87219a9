rule_files: [../mintlog.yaml]
evaluation_interval: 30s
tests:
  - name: no projector reaches the stream
    interval: 30s
    input_series:
      - {series: 'mintlog_stream_reachable{instance="a"}', values: '1x3 0x9 1x4'}
      - {series: 'mintlog_stream_reachable{instance="b"}', values: '1x3 0x9 1x4'}
    alert_rule_test:
      - {eval_time: 4m, alertname: MintlogStreamUnreachable, exp_alerts: []}
      - eval_time: 5m
        alertname: MintlogStreamUnreachable
        exp_alerts:
          - exp_labels: {severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'The event stream is unreachable'
              description: 'New password changes get their user names only once it is back. In strict mode, mints and revokes fail.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogstreamunreachable'
      - {eval_time: 7m, alertname: MintlogStreamUnreachable, exp_alerts: []}
  - name: a rollout, and then one projector is cut off
    interval: 30s
    input_series:
      - {series: 'mintlog_stream_reachable{instance="a"}', values: '1 0x3 0x20'}
      - {series: 'mintlog_stream_reachable{instance="b"}', values: '1 0x3 1x20'}
    alert_rule_test:
      - {eval_time: 2m, alertname: MintlogStreamUnreachable, exp_alerts: []}
      - {eval_time: 10m, alertname: MintlogStreamUnreachable, exp_alerts: []}
