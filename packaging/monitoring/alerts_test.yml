# What the alerts fire on: promtool test rules alerts_test.yml
rule_files:
  - alerts.yml
evaluation_interval: 1m

tests:
  # A sound park of two nodes wakes nobody.
  - name: sound
    interval: 1m
    input_series:
      - series: up{job="wattle", instance="a"}
        values: 1x1600
      - series: process_start_time_seconds{job="wattle", instance="a"}
        values: 5x1600
      - series: wattle_evidence_kept_total{job="wattle", instance="a"}
        values: 3x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="node_unreachable"}'
        values: 1 1 stale
      - series: 'wattle_faults{job="wattle", instance="a", code="no_leader"}'
        values: 1 stale
      - series: wattle_history_repaired_files_total{job="wattle", instance="a"}
        values: 0x1600
      - series: wattle_build_info{job="wattle", instance="a", version="1", commit="c"}
        values: 1x1600
      - series: wattle_build_info{job="wattle", instance="b", version="1", commit="c"}
        values: 1x1600
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 40m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 26h
        exp_samples: []

  # Everything is wrong at once.
  - name: broken
    interval: 1m
    input_series:
      - series: up{job="wattle", instance="a"}
        values: 0x1600
      - series: process_start_time_seconds{job="wattle", instance="a"}
        values: 1+1x1600
      - series: wattle_evidence_kept_total{job="wattle", instance="a"}
        values: 0+1x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="no_leader"}'
        values: 1x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="sealing_stalled"}'
        values: 1x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="node_unreachable"}'
        values: 1x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="disk_low"}'
        values: 1x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="raft_log_full"}'
        values: 1x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="clock_skew"}'
        values: 1x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="clock_stepped"}'
        values: 1x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="backup_missing"}'
        values: 1x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="time_held"}'
        values: 1x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="ledger_ahead"}'
        values: 1x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="ledger_contradicted"}'
        values: 1x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="data_lost"}'
        values: 1x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="certificate_expiring"}'
        values: 1x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="public_certificate_expiring"}'
        values: 1x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="webhook_failing"}'
        values: 1x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="history_damaged"}'
        values: 1x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="settlement_held"}'
        values: 1x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="meters_silent"}'
        values: 1x1600
      - series: 'wattle_faults{job="wattle", instance="a", code="connections_full"}'
        values: 1x1600
      - series: 'wattle_faults{job="wattle", instance="b", code="no_leader"}'
        values: 1x1600
      - series: wattle_history_repaired_files_total{job="wattle", instance="a"}
        values: 0x1000 1x600
      - series: wattle_build_info{job="wattle", instance="a", version="1", commit="c"}
        values: 1x1600
      - series: wattle_build_info{job="wattle", instance="b", version="2", commit="d"}
        values: 1x1600
    promql_expr_test:
      # Each of them once.
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 26h
        exp_samples:
          - labels: '{alertname="WattleNodeDown"}'
            value: 1
          - labels: '{alertname="WattleNodeRestarts"}'
            value: 1
          - labels: '{alertname="WattleNoLeader"}'
            value: 1
          - labels: '{alertname="WattleNothingSealed"}'
            value: 1
          - labels: '{alertname="WattlePeerAway"}'
            value: 1
          - labels: '{alertname="WattleDiskShort"}'
            value: 1
          - labels: '{alertname="WattleWindowFull"}'
            value: 1
          - labels: '{alertname="WattleClockOff"}'
            value: 1
          - labels: '{alertname="WattleClockStepped"}'
            value: 1
          - labels: '{alertname="WattleBackupOverdue"}'
            value: 1
          - labels: '{alertname="WattleTimeHeld"}'
            value: 1
          - labels: '{alertname="WattleLedgerAhead"}'
            value: 1
          - labels: '{alertname="WattleLedgerContradicted"}'
            value: 1
          - labels: '{alertname="WattleNodeLostData"}'
            value: 1
          - labels: '{alertname="WattleCertificateExpires"}'
            value: 1
          - labels: '{alertname="WattleHistoryDamaged"}'
            value: 1
          - labels: '{alertname="WattleHistoryRepaired"}'
            value: 1
          - labels: '{alertname="WattlePublicCertificateExpires"}'
            value: 1
          - labels: '{alertname="WattleWebhookFailing"}'
            value: 1
          - labels: '{alertname="WattleEvidence"}'
            value: 1
          - labels: '{alertname="WattleIntervalsHeld"}'
            value: 1
          - labels: '{alertname="WattleMetersSilent"}'
            value: 1
          - labels: '{alertname="WattleConnectionsFull"}'
            value: 1
          - labels: '{alertname="WattleVersionsDiffer"}'
            value: 1
    alert_rule_test:
      # Nothing seals for six minutes.
      - eval_time: 5m
        alertname: WattleNothingSealed
        exp_alerts: []
      - eval_time: 6m
        alertname: WattleNothingSealed
        exp_alerts:
          - exp_labels:
              severity: critical
              job: wattle
            exp_annotations:
              summary: Ledger sealing has stalled.
              command: wattle doctor

  - name: a node repaired a file while it started
    interval: 1m
    input_series:
      - series: process_start_time_seconds{job="wattle", instance="a"}
        values: 0x1600
      - series: wattle_history_repaired_files_total{job="wattle", instance="a"}
        values: 1x1600
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - labels: '{alertname="WattleHistoryRepaired"}'
            value: 1
      - expr: ALERTS{alertstate="firing"}
        eval_time: 26h
        exp_samples: []

  - name: two nodes list the same fault, and another fault clears in time
    interval: 1m
    input_series:
      - series: 'wattle_faults{job="wattle", instance="a", code="backup_failed", node="2"}'
        values: 1x40
      - series: 'wattle_faults{job="wattle", instance="b", code="backup_failed", node="2"}'
        values: 1x40
      - series: 'wattle_faults{job="wattle", instance="a", code="node_unreachable", node="3"}'
        values: 1x10 stale
    promql_expr_test:
      - expr: count by (alertname, code) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - labels: '{alertname="WattleFault", code="backup_failed"}'
            value: 1
