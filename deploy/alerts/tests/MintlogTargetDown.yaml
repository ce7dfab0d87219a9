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
              summary: '10.0.0.1:9404 cannot be scraped, or keeps restarting'
              description: 'Pod mint-0 is down, unreachable or in a crash loop. Alerts that depend on its metrics cannot fire.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogtargetdown'
  - name: a crash loop, and a single restart
    interval: 1m
    input_series:
      - {series: 'up{job="mintlog-metrics",instance="10.0.0.1:9404",pod="archiver-0"}', values: '1 0 1 0 1 0 1 0 0 1 0 0 0 1'}
      - {series: 'process_start_time_seconds{job="mintlog-metrics",instance="10.0.0.1:9404",pod="archiver-0"}', values: '1 _ 2 _ 3 _ 4 _ _ 5 _ _ _ 6'}
      - {series: 'up{job="mintlog-metrics",instance="10.0.0.2:9404",pod="mint-0"}', values: '1 0 1x11'}
      - {series: 'process_start_time_seconds{job="mintlog-metrics",instance="10.0.0.2:9404",pod="mint-0"}', values: '1 _ 2x11'}
    alert_rule_test:
      - eval_time: 13m
        alertname: MintlogTargetDown
        exp_alerts:
          - exp_labels: {job: 'mintlog-metrics', instance: '10.0.0.1:9404', pod: 'archiver-0', severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: '10.0.0.1:9404 cannot be scraped, or keeps restarting'
              description: 'Pod archiver-0 is down, unreachable or in a crash loop. Alerts that depend on its metrics cannot fire.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogtargetdown'
