# Other APIs of the cluster are not ours.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: the API is down, and that of somebody else
    interval: 1m
    input_series:
      - {series: 'aggregator_unavailable_apiservice{name="v1alpha1.credentials.cozystack.io",instance="a"}', values: '0x4 1x20 0x20'}
      - {series: 'aggregator_unavailable_apiservice{name="v1beta1.metrics.k8s.io",instance="a"}', values: '1x50'}
    alert_rule_test:
      - {eval_time: 7m, alertname: MintlogAPIUnavailable, exp_alerts: []}
      - eval_time: 8m
        alertname: MintlogAPIUnavailable
        exp_alerts:
          - exp_labels: {name: 'v1alpha1.credentials.cozystack.io', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'kube-apiserver cannot reach v1alpha1.credentials.cozystack.io'
              description: 'Credentials cannot be listed or minted, and namespace deletion hangs cluster-wide.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogapiunavailable'
      - {eval_time: 30m, alertname: MintlogAPIUnavailable, exp_alerts: []}
