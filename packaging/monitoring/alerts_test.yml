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
      - series: wattle_raft_has_leader{job="wattle", instance="a"}
        values: 1x1600
      - series: wattle_seal_waiting_seconds{job="wattle", instance="a"}
        values: 0 60 0x1600
      - series: wattle_peer_connected{job="wattle", instance="a", node="2"}
        values: 1 0 0 1x1600
      - series: wattle_disk_free_bytes{job="wattle", instance="a"}
        values: 9e9x1600
      - series: wattle_window_bytes{job="wattle", instance="a"}
        values: 16e6x1600
      - series: wattle_window_bytes_max{job="wattle", instance="a"}
        values: 1e9x1600
      - series: wattle_clock_ahead_seconds{job="wattle", instance="a"}
        values: -0.1x1600
      - series: wattle_clock_step_seconds{job="wattle", instance="a"}
        values: 0 -90 0x1600
      - series: wattle_backup_age_seconds{job="wattle", instance="a"}
        values: -1 20x1600
      - series: wattle_time_held{job="wattle", instance="a"}
        values: 0x1600
      - series: wattle_log_ahead_seconds{job="wattle", instance="a"}
        values: 1x1600
      - series: wattle_log_contradicted{job="wattle", instance="a"}
        values: 0x1600
      - series: wattle_log_incomplete{job="wattle", instance="a"}
        values: 0x1600
      - series: wattle_tls_certificate_expiry_timestamp_seconds{job="wattle", instance="a"}
        values: 2764800x1600
      - series: wattle_history_damaged_files{job="wattle", instance="a"}
        values: 0x1600
      - series: wattle_evidence_kept_total{job="wattle", instance="a"}
        values: 3x1600
      - series: wattle_intervals_held{job="wattle", instance="a"}
        values: 0x1600
      - series: wattle_meters_silent{job="wattle", instance="a"}
        values: 0 2 2 0x1600
      - series: wattle_http_connections{job="wattle", instance="a"}
        values: 20x1600
      - series: wattle_http_connections_max{job="wattle", instance="a"}
        values: 512x1600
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
      - series: wattle_raft_has_leader{job="wattle", instance="a"}
        values: 0x1600
      - series: wattle_seal_waiting_seconds{job="wattle", instance="a"}
        values: 0+60x1600
      - series: wattle_peer_connected{job="wattle", instance="a", node="2"}
        values: 0x1600
      - series: wattle_disk_free_bytes{job="wattle", instance="a"}
        values: 536870912x1600
      - series: wattle_window_bytes{job="wattle", instance="a"}
        values: 9e8x1600
      - series: wattle_window_bytes_max{job="wattle", instance="a"}
        values: 1e9x1600
      - series: wattle_clock_ahead_seconds{job="wattle", instance="a"}
        values: -90x1600
      - series: wattle_clock_step_seconds{job="wattle", instance="a"}
        values: -90x1600
      - series: wattle_backup_age_seconds{job="wattle", instance="a"}
        values: 0+60x1600
      - series: wattle_time_held{job="wattle", instance="a"}
        values: 1x1600
      - series: wattle_log_ahead_seconds{job="wattle", instance="a"}
        values: 28800x1600
      - series: wattle_log_contradicted{job="wattle", instance="a"}
        values: 1x1600
      - series: wattle_log_incomplete{job="wattle", instance="a"}
        values: 1x1600
      - series: wattle_tls_certificate_expiry_timestamp_seconds{job="wattle", instance="a"}
        values: 2592000x1600
      - series: wattle_history_damaged_files{job="wattle", instance="a"}
        values: 1x1600
      - series: wattle_evidence_kept_total{job="wattle", instance="a"}
        values: 0+1x1600
      - series: wattle_intervals_held{job="wattle", instance="a"}
        values: 4x1600
      - series: wattle_intervals_held{job="wattle", instance="b"}
        values: 4x1600
      - series: wattle_meters_silent{job="wattle", instance="a"}
        values: 2x1600
      - series: wattle_http_connections{job="wattle", instance="a"}
        values: 512x1600
      - series: wattle_http_connections_max{job="wattle", instance="a"}
        values: 512x1600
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
      # Nothing seals for five minutes, and then for one more.
      - eval_time: 6m
        alertname: WattleNothingSealed
        exp_alerts: []
      - eval_time: 7m
        alertname: WattleNothingSealed
        exp_alerts:
          - exp_labels:
              severity: critical
              job: wattle
              instance: a
            exp_annotations:
              summary: Ledger sealing has stalled. Start the offline voting nodes.
              command: wattle node status
      - eval_time: 10m
        alertname: WattleDiskShort
        exp_alerts:
          - exp_labels:
              severity: critical
              job: wattle
              instance: a
            exp_annotations:
              summary: >-
                The node at a has 512MiB of disk space left. Free up space, or it will exit.
              command: sudo du -xh --max-depth 2 /var | sort -h | tail

  - name: a webhook fails, another recovers, and a public certificate was not renewed
    interval: 1m
    input_series:
      - series: 'wattle_webhook_pending_alerts{job="wattle", instance="a", webhook="dead"}'
        values: 3x40
      - series: 'wattle_webhook_pending_alerts{job="wattle", instance="a", webhook="busy"}'
        values: 900x10 0x30
      - series: 'wattle_tls_public_certificate_expiry_timestamp_seconds{instance="a"}'
        values: 800000x40
    promql_expr_test:
      - expr: count by (alertname, webhook) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - labels: '{alertname="WattleWebhookFailing", webhook="dead"}'
            value: 1
          - labels: '{alertname="WattlePublicCertificateExpires"}'
            value: 1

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
