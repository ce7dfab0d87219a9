# The first of its kind makes the series.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: a stream is lost
    interval: 1m
    input_series:
      - {series: 'mintlog_stream_recreated_total{object="MINTLOG_EVENTS"}', values: '_x4 1x120'}
    alert_rule_test:
      - {eval_time: 3m, alertname: MintlogStreamRecreated, exp_alerts: []}
      - eval_time: 6m
        alertname: MintlogStreamRecreated
        exp_alerts:
          - exp_labels: {object: 'MINTLOG_EVENTS', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'Stream data was lost: MINTLOG_EVENTS'
              description: 'The object was recreated, or NATS lost acknowledged messages. Its events may be missing from histories and from VictoriaLogs.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogstreamrecreated'
      - eval_time: 50m
        alertname: MintlogStreamRecreated
        exp_alerts:
          - exp_labels: {object: 'MINTLOG_EVENTS', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'Stream data was lost: MINTLOG_EVENTS'
              description: 'The object was recreated, or NATS lost acknowledged messages. Its events may be missing from histories and from VictoriaLogs.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogstreamrecreated'
      - {eval_time: 70m, alertname: MintlogStreamRecreated, exp_alerts: []}
  - name: and again
    interval: 1m
    input_series:
      - {series: 'mintlog_stream_recreated_total{object="MINTLOG_EVENTS"}', values: '1x90 2x30'}
    alert_rule_test:
      - {eval_time: 85m, alertname: MintlogStreamRecreated, exp_alerts: []}
      - eval_time: 95m
        alertname: MintlogStreamRecreated
        exp_alerts:
          - exp_labels: {object: 'MINTLOG_EVENTS', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'Stream data was lost: MINTLOG_EVENTS'
              description: 'The object was recreated, or NATS lost acknowledged messages. Its events may be missing from histories and from VictoriaLogs.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogstreamrecreated'
