# Prometheus alerts for a Wattle park. Run `command` first; `wattle` needs WATTLE_URL.
# docs/guides/operator/monitoring.md explains how to load them. Their tests are in alerts_test.yml.
groups:
  - name: wattle
    rules:
      - alert: WattleNodeDown
        expr: up{job="wattle"} == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: The node at {{ $labels.instance }} is not responding.
          command: sudo systemctl restart wattled; journalctl -u wattled -n 50

      - alert: WattleNodeRestarts
        expr: changes(process_start_time_seconds{job="wattle"}[1h]) > 3
        labels:
          severity: warning
        annotations:
          summary: The node at {{ $labels.instance }} is restarting repeatedly.
          command: journalctl -u wattled --grep 'wattled:' -n 20

      - alert: WattleNoLeader
        expr: wattle_raft_has_leader == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The node at {{ $labels.instance }} has no leader and cannot record events.
          command: wattle node status

      - alert: WattleNothingSealed
        expr: wattle_seal_waiting_seconds > 300
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Ledger sealing has stalled. Start the offline voting nodes.
          command: wattle node status

      - alert: WattlePeerAway
        expr: wattle_peer_connected == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The node at {{ $labels.instance }} cannot reach node {{ $labels.node }}.
          command: wattle doctor

      - alert: WattleDiskShort
        expr: wattle_disk_free_bytes < 1024 * 1024 * 1024
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: >-
            The node at {{ $labels.instance }} has {{ $value | humanize1024 }}B of disk space left.
            Free up space, or it will exit.
          command: sudo du -xh --max-depth 2 /var | sort -h | tail

      - alert: WattleWindowFull
        expr: wattle_window_bytes > 0.5 * wattle_window_bytes_max
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: >-
            The node at {{ $labels.instance }} cannot compact its Raft log. Submissions will be
            suspended when the log is full.
          command: journalctl -u wattled --grep snapshot -n 20

      - alert: WattleClockOff
        expr: abs(wattle_clock_ahead_seconds) > 2
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            The clock of the node at {{ $labels.instance }} differs from the leader's by
            {{ $value | humanizeDuration }}.
          command: timedatectl timesync-status; sudo timedatectl set-ntp true

      - alert: WattleClockStepped
        expr: wattle_clock_step_seconds != 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: The node at {{ $labels.instance }} is ignoring a step of its system clock.
          command: wattle doctor

      - alert: WattleBackupOverdue
        expr: wattle_backup_age_seconds > 600 or wattle_backup_age_seconds < 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: No recent backup has reported to the node at {{ $labels.instance }}.
          command: systemctl status wattle-backup

      - alert: WattleFault
        expr: max by (job, code, node) (wattle_faults) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: The park has the fault {{ $labels.code }}.
          command: wattle doctor

      - alert: WattleTimeHeld
        expr: wattle_time_held == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Trading is paused after an outage. Check the clocks and confirm the time.
          command: wattle doctor

      - alert: WattleLedgerAhead
        expr: wattle_log_ahead_seconds > 60
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Ledger time is ahead of the clock of the node at {{ $labels.instance }}.
          command: wattle doctor

      - alert: WattleLedgerContradicted
        expr: wattle_log_contradicted == 1
        labels:
          severity: critical
        annotations:
          summary: The leader contradicts entries committed at {{ $labels.instance }}. Stop payouts.
          command: wattle doctor

      - alert: WattleNodeLostData
        expr: wattle_log_incomplete == 1
        labels:
          severity: critical
        annotations:
          summary: The node at {{ $labels.instance }} has lost data and does not vote. Replace it.
          command: wattle doctor

      - alert: WattleCertificateExpires
        expr: wattle_tls_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The TLS certificate of {{ $labels.instance }} expires within 30 days.
          command: wattle node certificate node.json

      - alert: WattlePublicCertificateExpires
        expr: wattle_tls_public_certificate_expiry_timestamp_seconds - time() < 10 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The certificate for browsers at {{ $labels.instance }} expires within 10 days.
          command: acme.sh --cron; journalctl -u wattled --grep certificate

      - alert: WattleWebhookFailing
        expr: max by (job, webhook) (wattle_webhook_pending_alerts) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} alerts have not reached the webhook {{ $labels.webhook }}."
          command: journalctl -u wattled --grep 'cannot deliver'

      - alert: WattleHistoryDamaged
        expr: wattle_history_damaged_files > 0
        labels:
          severity: warning
        annotations:
          summary: The node at {{ $labels.instance }} has damaged history files. Check its disk.
          command: journalctl -u wattled --grep 'damaged or missing'

      - alert: WattleEvidence
        expr: increase(wattle_evidence_kept_total[1h]) > 0
        labels:
          severity: critical
        annotations:
          summary: The node at {{ $labels.instance }} found evidence of double-signing.
          command: wattle evidence list

      - alert: WattleIntervalsHeld
        expr: max by (job) (wattle_intervals_held) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} intervals could not be settled. Notify the registrar."
          command: journalctl -u wattled --grep 'could not be'

      - alert: WattleMetersSilent
        expr: max by (job) (wattle_meters_silent) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} meters are not reporting. Their tenants are billed on estimates."
          command: wattle node status; sudo systemctl restart wattle-gateway

      - alert: WattleConnectionsFull
        expr: wattle_http_connections > 0.9 * wattle_http_connections_max
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The API at {{ $labels.instance }} is near its connection limit.
          command: ss -tn state established '( sport = :8080 )'

      - alert: WattleVersionsDiffer
        expr: count by (job) (count by (job, version, commit) (wattle_build_info)) > 1
        for: 1d
        labels:
          severity: warning
        annotations:
          summary: The park's nodes run different versions. Upgrade the older ones.
          command: sudo apt install ./wattle_*.deb ./wattle-node_*.deb
