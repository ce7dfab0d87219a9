# Each other type rings on its own; Gap does not, for the gap itself does.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: each type rings on its own
    interval: 1m
    input_series:
      - {series: 'mintlog_findings{type="Mismatch"}', values: '0 1x9'}
      - {series: 'mintlog_findings{type="Conflict"}', values: '0 1x9'}
      - {series: 'mintlog_findings{type="Skewed"}', values: '0 1x9'}
      - {series: 'mintlog_findings{type="Uncommitted"}', values: '0 1x9'}
      - {series: 'mintlog_findings{type="Restored"}', values: '0 1x9'}
      - {series: 'mintlog_findings{type="BrokenLedger"}', values: '0 1x9'}
      - {series: 'mintlog_findings{type="Unattributed"}', values: '0 1x9'}
      - {series: 'mintlog_findings{type="OutOfBand"}', values: '0 1x9'}
      - {series: 'mintlog_findings{type="Gap"}', values: '0 1x9'}
    alert_rule_test:
      - {eval_time: 0m, alertname: MintlogFinding, exp_alerts: []}
      - eval_time: 5m
        alertname: MintlogFinding
        exp_alerts:
          - exp_labels: {type: 'Mismatch', severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: 'Findings of type Mismatch: 1'
              description: 'The ledger of an account and the audit log disagree. Find the credential with kubectl credentials list -A.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogfinding'
          - exp_labels: {type: 'Conflict', severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: 'Findings of type Conflict: 1'
              description: 'The ledger of an account and the audit log disagree. Find the credential with kubectl credentials list -A.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogfinding'
          - exp_labels: {type: 'Skewed', severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: 'Findings of type Skewed: 1'
              description: 'The ledger of an account and the audit log disagree. Find the credential with kubectl credentials list -A.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogfinding'
          - exp_labels: {type: 'Uncommitted', severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: 'Findings of type Uncommitted: 1'
              description: 'The ledger of an account and the audit log disagree. Find the credential with kubectl credentials list -A.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogfinding'
          - exp_labels: {type: 'Restored', severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: 'Findings of type Restored: 1'
              description: 'The ledger of an account and the audit log disagree. Find the credential with kubectl credentials list -A.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogfinding'
          - exp_labels: {type: 'BrokenLedger', severity: 'warning', service: 'mintlog'}
            exp_annotations:
              summary: 'Findings of type BrokenLedger: 1'
              description: 'The ledger of an account and the audit log disagree. Find the credential with kubectl credentials list -A.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogfinding'
