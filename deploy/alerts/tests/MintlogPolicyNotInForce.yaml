# The worst of several replicas counts.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: one replica sees the policy open
    interval: 1m
    input_series:
      - {series: 'mintlog_admission_policy_in_force{part="mint",policy="account-secrets",instance="a"}', values: '1x9'}
      - {series: 'mintlog_admission_policy_in_force{part="mint",policy="account-secrets",instance="b"}', values: '1x4 0x5'}
    alert_rule_test:
      - {eval_time: 4m, alertname: MintlogPolicyNotInForce, exp_alerts: []}
      - eval_time: 6m
        alertname: MintlogPolicyNotInForce
        exp_alerts:
          - exp_labels: {part: 'mint', policy: 'account-secrets', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'Admission policy account-secrets is not enforced'
              description: 'A test write by the mint component was admitted although the policy must deny it. Others may be able to modify passwords and ledgers.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogpolicynotinforce'
