rule_files:
  - gateway_alerts.yml

tests:
  - interval: 1m
    input_series:
      - series: up{job="wattle-gateway"}
        values: 1x20 0x20
      - series: wattle_gateway_boundaries_missed_total{job="wattle-gateway"}
        values: 0x20 1x20
      - series: wattle_gateway_park_unreachable{job="wattle-gateway"}
        values: 0x20 1x20
      - series: wattle_gateway_clock_unverified{job="wattle-gateway"}
        values: 0x20 1x20
      - series: wattle_gateway_meters_refused{job="wattle-gateway"}
        values: 0x20 1x20
      - series: wattle_gateway_openings_stale{job="wattle-gateway"}
        values: 0x20 1x20
      - series: wattle_gateway_generation_withheld{job="wattle-gateway"}
        values: 0x20 1x20
      - series: wattle_gateway_power_contradicted{job="wattle-gateway"}
        values: 0x20 1x20
      - series: wattle_gateway_batteries_unreleased{job="wattle-gateway"}
        values: 0x20 1x20
      - series: wattle_gateway_batteries_faulted{job="wattle-gateway"}
        values: 0x20 1x20
      - series: wattle_gateway_batteries_off_grid{job="wattle-gateway"}
        values: 0x20 1x20
      - series: wattle_gateway_batteries_without_timer{job="wattle-gateway"}
        values: 0x20 1x20
    promql_expr_test:
      - expr: ALERTS
        eval_time: 20m
        exp_samples: []
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - value: 12
