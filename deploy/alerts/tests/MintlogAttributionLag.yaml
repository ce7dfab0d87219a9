# One operation in a hundred that is late.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: one in ten takes minutes
    interval: 1m
    input_series:
      - {series: 'mintlog_projector_lag_seconds_bucket{le="1"}', values: '0+9x40'}
      - {series: 'mintlog_projector_lag_seconds_bucket{le="60"}', values: '0+9x40'}
      - {series: 'mintlog_projector_lag_seconds_bucket{le="300"}', values: '0+10x40'}
      - {series: 'mintlog_projector_lag_seconds_bucket{le="+Inf"}', values: '0+10x40'}
    alert_rule_test:
      - {eval_time: 3m, alertname: MintlogAttributionLag, exp_alerts: []}
      - eval_time: 20m
        alertname: MintlogAttributionLag
        exp_alerts:
          - exp_labels: {severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: 'Attribution takes 4m 35s at the 99th percentile'
              description: 'Operations are shown as Unattributed once the attribution deadline has passed.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogattributionlag'
  - name: all take less than a second
    interval: 1m
    input_series:
      - {series: 'mintlog_projector_lag_seconds_bucket{le="1"}', values: '0+10x40'}
      - {series: 'mintlog_projector_lag_seconds_bucket{le="60"}', values: '0+10x40'}
      - {series: 'mintlog_projector_lag_seconds_bucket{le="300"}', values: '0+10x40'}
      - {series: 'mintlog_projector_lag_seconds_bucket{le="+Inf"}', values: '0+10x40'}
    alert_rule_test:
      - {eval_time: 20m, alertname: MintlogAttributionLag, exp_alerts: []}
  - name: there are none at all
    interval: 1m
    input_series:
      - {series: 'mintlog_projector_lag_seconds_bucket{le="60"}', values: '0x40'}
      - {series: 'mintlog_projector_lag_seconds_bucket{le="+Inf"}', values: '0x40'}
    alert_rule_test:
      - {eval_time: 20m, alertname: MintlogAttributionLag, exp_alerts: []}
  - name: the projector catches up after an outage
    interval: 1m
    input_series:
      - {series: 'mintlog_projector_lag_seconds_bucket{le="60"}', values: '0x40'}
      - {series: 'mintlog_projector_lag_seconds_bucket{le="300"}', values: '0x9 3x30'}
      - {series: 'mintlog_projector_lag_seconds_bucket{le="+Inf"}', values: '0x9 3x30'}
    alert_rule_test:
      - {eval_time: 16m, alertname: MintlogAttributionLag, exp_alerts: []}
      - {eval_time: 26m, alertname: MintlogAttributionLag, exp_alerts: []}
