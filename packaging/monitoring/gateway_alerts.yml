# Prometheus alerts for gateways. Run `command` on the gateway's machine.
groups:
  - name: wattle-gateway
    rules:
      - alert: WattleGatewayDown
        expr: up{job="wattle-gateway"} == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Gateway {{ $labels.instance }} is not responding.
          command: journalctl -u wattle-gateway -n 50

      - alert: WattleGatewayBoundariesMissed
        expr: increase(wattle_gateway_boundaries_missed_total[1h]) > 0
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: Gateway {{ $labels.instance }} missed readings of meter {{ $labels.meter }}.
          command: journalctl -u wattle-gateway -n 50

      - alert: WattleGatewayParkUnreachable
        expr: wattle_gateway_park_unreachable > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Gateway {{ $labels.instance }} cannot reach the park.
          command: journalctl -u wattle-gateway -n 50

      - alert: WattleGatewayClockUnverified
        expr: wattle_gateway_clock_unverified > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Gateway {{ $labels.instance }} disagrees with the park's clock.
          command: journalctl -u wattle-gateway -n 50

      - alert: WattleGatewayReadingsHeld
        expr: wattle_gateway_meters_refused > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Gateway {{ $labels.instance }} has readings that the ledger does not accept.
          command: journalctl -u wattle-gateway -n 50

      - alert: WattleGatewayOpeningStale
        expr: wattle_gateway_openings_stale > 0
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: Gateway {{ $labels.instance }} measured a different opening register.
          command: journalctl -u wattle-gateway -n 50

      - alert: WattleGatewayGenerationWithheld
        expr: wattle_gateway_generation_withheld > 0
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: Gateway {{ $labels.instance }} cannot separate solar from battery energy.
          command: journalctl -u wattle-gateway -n 50

      - alert: WattleGatewayPowerContradicted
        expr: wattle_gateway_power_contradicted > 0
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: Gateway {{ $labels.instance }} reads implausible grid power.
          command: journalctl -u wattle-gateway -n 50

      - alert: WattleGatewayBatteryUnreleased
        expr: wattle_gateway_batteries_unreleased > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Gateway {{ $labels.instance }} cannot release a battery.
          command: journalctl -u wattle-gateway -n 50

      - alert: WattleGatewayBatteryFault
        expr: wattle_gateway_batteries_faulted > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Gateway {{ $labels.instance }} cannot apply a battery setpoint.
          command: journalctl -u wattle-gateway -n 50

      - alert: WattleGatewayOffGrid
        expr: wattle_gateway_batteries_off_grid > 0
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: The site of gateway {{ $labels.instance }} is off the grid.
          command: journalctl -u wattle-gateway -n 50

      - alert: WattleGatewayNoRevertTimer
        expr: wattle_gateway_batteries_without_timer > 0
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: Gateway {{ $labels.instance }} controls a battery without a revert timer.
          command: sudo grep -n allow_no_revert_timer /var/lib/wattle-gateway/gateway.toml
