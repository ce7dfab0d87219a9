# Targets of others are not ours.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: a pod is down
    interval: 1m
    input_series:
      - {series: 'up{job="mintlog-metrics",instance="10.0.0.1:9404",pod="mint-0"}', values: '1x4 0x20'}
      - {series: 'up{job="node-exporter",instance="n1"}', values: '0x24'}
    alert_rule_test:
      - {eval_time: 8m, alertname: MintlogTargetDown, exp_alerts: []}
      - eval_time: 11m
        alertname: MintlogTargetDown
        exp_alerts:
          - exp_labels: {job: 'mintlog-metrics', instance: '10.0.0.1:9404', pod: 'mint-0', severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: '10.0.0.1:9404 cannot be scraped'
              description: 'Pod mint-0 is down or unreachable. Alerts that depend on its metrics cannot fire.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogtargetdown'
