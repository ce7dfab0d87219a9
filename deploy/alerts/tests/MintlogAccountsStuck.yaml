# A change of leaders is no alarm, nor is one failure that is mended.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: nobody leads
    interval: 1m
    input_series:
      - {series: 'mintlog_accounts_leader{pod="a"}', values: '1x4 0x40'}
      - {series: 'mintlog_accounts_leader{pod="b"}', values: '0x44'}
    alert_rule_test:
      - {eval_time: 19m, alertname: MintlogAccountsStuck, exp_alerts: []}
      - eval_time: 21m
        alertname: MintlogAccountsStuck
        exp_alerts:
          - exp_labels: {severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: 'The accounts controller is not making progress'
              description: 'No replica holds the Lease, or a reconciliation keeps failing. Existing accounts keep working, but new ones are not created.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogaccountsstuck'
  - name: the other takes over
    interval: 1m
    input_series:
      - {series: 'mintlog_accounts_leader{pod="a"}', values: '1x4 0x40'}
      - {series: 'mintlog_accounts_leader{pod="b"}', values: '0x8 1x40'}
    alert_rule_test:
      - {eval_time: 30m, alertname: MintlogAccountsStuck, exp_alerts: []}
  - name: one transient error
    interval: 1m
    input_series:
      - {series: 'mintlog_accounts_reconciles_total{result="error"}', values: '0 1x59'}
      - {series: 'mintlog_accounts_failing', values: '0 1 0x58'}
    alert_rule_test:
      - {eval_time: 20m, alertname: MintlogAccountsStuck, exp_alerts: []}
  - name: every write is refused
    interval: 1m
    input_series:
      - {series: 'mintlog_accounts_leader{pod="a"}', values: '1x60'}
      - {series: 'mintlog_accounts_failing', values: '0 1x59'}
    alert_rule_test:
      - {eval_time: 10m, alertname: MintlogAccountsStuck, exp_alerts: []}
      - eval_time: 20m
        alertname: MintlogAccountsStuck
        exp_alerts:
          - exp_labels: {severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: 'The accounts controller is not making progress'
              description: 'No replica holds the Lease, or a reconciliation keeps failing. Existing accounts keep working, but new ones are not created.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogaccountsstuck'
