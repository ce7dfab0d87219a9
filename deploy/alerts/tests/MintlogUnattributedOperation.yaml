# One operation that no request in the log accounts for is enough.
rule_files: [../mintlog.yaml]
evaluation_interval: 1m
tests:
  - name: two mint servers that see the same ring once
    interval: 1m
    input_series:
      - {series: 'mintlog_findings{type="Unattributed",instance="a"}', values: '0x4 2x5'}
      - {series: 'mintlog_findings{type="Unattributed",instance="b"}', values: '0x4 1x5'}
    alert_rule_test:
      - {eval_time: 4m, alertname: MintlogUnattributedOperation, exp_alerts: []}
      - eval_time: 6m
        alertname: MintlogUnattributedOperation
        exp_alerts:
          - exp_labels: {type: 'Unattributed', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'Password changes without a matching audit event: 2'
              description: 'The change bypassed kube-apiserver, or its audit event was lost. Find the credential with kubectl credentials list -A.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogunattributedoperation'
  - name: operations in a gap do not count
    interval: 1m
    input_series:
      - {series: 'mintlog_findings{type="Unattributed",instance="a"}', values: '3x10'}
      - {series: 'mintlog_unattributed_in_gaps{instance="a"}', values: '3x4 2x5'}
    alert_rule_test:
      - {eval_time: 4m, alertname: MintlogUnattributedOperation, exp_alerts: []}
      - eval_time: 6m
        alertname: MintlogUnattributedOperation
        exp_alerts:
          - exp_labels: {type: 'Unattributed', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'Password changes without a matching audit event: 1'
              description: 'The change bypassed kube-apiserver, or its audit event was lost. Find the credential with kubectl credentials list -A.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogunattributedoperation'
  - name: what has gone, and what another alert is for, does not ring
    interval: 1m
    input_series:
      - {series: 'mintlog_findings{type="Unattributed",instance="a"}', values: '1x4 0x5'}
      - {series: 'mintlog_findings{type="OutOfBand",instance="a"}', values: '3x10'}
      - {series: 'mintlog_findings{type="Mismatch",instance="a"}', values: '3x10'}
      - {series: 'mintlog_findings{type="Gap",instance="a"}', values: '3x10'}
    alert_rule_test:
      - eval_time: 3m
        alertname: MintlogUnattributedOperation
        exp_alerts:
          - exp_labels: {type: 'Unattributed', severity: 'critical', service: 'mintlog'}
            exp_annotations:
              summary: 'Password changes without a matching audit event: 1'
              description: 'The change bypassed kube-apiserver, or its audit event was lost. Find the credential with kubectl credentials list -A.'
              runbook_url: 'https://github.com/mintlog/mintlog/blob/main/docs/alerts.md#mintlogunattributedoperation'
      - {eval_time: 6m, alertname: MintlogUnattributedOperation, exp_alerts: []}
