# A password that somebody else wrote.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: two mint servers that see the same ring once
    interval: 1m
    input_series:
      - {series: 'mintlog_findings{type="OutOfBand",instance="a"}', values: '0x4 2x5'}
      - {series: 'mintlog_findings{type="OutOfBand",instance="b"}', values: '0x4 1x5'}
    alert_rule_test:
      - {eval_time: 4m, alertname: MintlogPasswordOutOfBand, exp_alerts: []}
      - eval_time: 6m
        alertname: MintlogPasswordOutOfBand
        exp_alerts:
          - exp_labels: {type: 'OutOfBand', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'Passwords written directly, bypassing mintlog: 2'
              description: 'Find the credential with kubectl credentials list -A. The BY column names the writer.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogpasswordoutofband'
  - name: what has gone, and what another alert is for, does not ring
    interval: 1m
    input_series:
      - {series: 'mintlog_findings{type="OutOfBand",instance="a"}', values: '1x4 0x5'}
      - {series: 'mintlog_findings{type="Unattributed",instance="a"}', values: '3x10'}
      - {series: 'mintlog_findings{type="Conflict",instance="a"}', values: '3x10'}
    alert_rule_test:
      - eval_time: 3m
        alertname: MintlogPasswordOutOfBand
        exp_alerts:
          - exp_labels: {type: 'OutOfBand', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'Passwords written directly, bypassing mintlog: 1'
              description: 'Find the credential with kubectl credentials list -A. The BY column names the writer.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogpasswordoutofband'
      - {eval_time: 6m, alertname: MintlogPasswordOutOfBand, exp_alerts: []}
