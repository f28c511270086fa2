# promtool test rules objectives_test.yml
#
# Uptime, delivery, and their error budgets.
rule_files: [rules.yml, alerts.yml]
evaluation_interval: 15s
group_eval_order:
  - tertulia-faults
  - tertulia-slots
  - tertulia-targets
  - tertulia-availability
  - tertulia-budgets
  - tertulia-objectives
  - tertulia-processes
  - tertulia-stores
  - tertulia-clients
  - tertulia-queues
  - tertulia-burn-rates
  - tertulia-slow

tests:
  - name: all nodes are dead
    interval: 15s
    input_series:
      - series: up{job="tertulia-node", process="node-1"}
        values: 1x7 0x32
      - series: tertulia_node_slots{job="tertulia-node", process="node-1"}
        values: 16x7 stale
      - series: tertulia_node_slots_owned{job="tertulia-node", process="node-1"}
        values: 16x7 stale
      - series: tertulia_node_slots_serving{job="tertulia-node", process="node-1"}
        values: 16x7 stale
      - series: tertulia_node_lane_reopen_failures_total{job="tertulia-node", process="node-1", store="1"}
        values: 0x7 stale
      - series: tertulia_routing_links_up{job="tertulia-router", process="router-1"}
        values: 1x40
    promql_expr_test:
      - expr: tertulia:downtime:ratio
        eval_time: 1m
        exp_samples: [{labels: 'tertulia:downtime:ratio', value: 0}]
      - expr: tertulia:downtime:ratio
        eval_time: 2m
        exp_samples: [{labels: 'tertulia:downtime:ratio', value: 1}]
      - expr: tertulia:downtime:ratio
        eval_time: 10m
        exp_samples: [{labels: 'tertulia:downtime:ratio', value: 1}]
    alert_rule_test:
      - {alertname: TertuliaSlotsNotServed, eval_time: 1m45s}
      - alertname: TertuliaSlotsNotServed
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: 16 slots are not served
              description: Commands for their conversations are held, then fail with `unavailable`.
              runbook: docs/operate/recovery.md#alerts
      - alertname: TertuliaSlotsNotServed
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: 16 slots are not served
              description: Commands for their conversations are held, then fail with `unavailable`.
              runbook: docs/operate/recovery.md#alerts
      - {alertname: TertuliaBudgetBurnsFast, eval_time: 2m30s}
      - alertname: TertuliaBudgetBurnsFast
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, slo: uptime}
            exp_annotations:
              summary: The error budget for uptime is running out fast
              description: At least 2% of the budget for 30 days was spent in an hour, or 5% in six hours. The objective is 99.9%.
              runbook: docs/operate/recovery.md#alerts

  - name: all processes are gone, and are no longer targets
    interval: 15s
    input_series:
      - series: up{job="tertulia-node", process="node-1"}
        values: 1x7 stale
      - series: tertulia_node_slots{job="tertulia-node", process="node-1"}
        values: 16x7 stale
      - series: tertulia_node_slots_owned{job="tertulia-node", process="node-1"}
        values: 16x7 stale
      - series: tertulia_node_slots_serving{job="tertulia-node", process="node-1"}
        values: 16x7 stale
      - series: tertulia_node_lane_reopen_failures_total{job="tertulia-node", process="node-1", store="1"}
        values: 0x7 stale
      - series: tertulia_routing_links_up{job="tertulia-router", process="router-1"}
        values: 1x7 stale
    promql_expr_test:
      - expr: tertulia:downtime:ratio
        eval_time: 10m
        exp_samples: [{labels: 'tertulia:downtime:ratio', value: 1}]
    alert_rule_test:
      - alertname: TertuliaSlotsNotServed
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: 16 slots are not served
              description: Commands for their conversations are held, then fail with `unavailable`.
              runbook: docs/operate/recovery.md#alerts
      - alertname: TertuliaNoRouter
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, part: routers}
            exp_annotations:
              summary: No router can serve clients
              description: No router is both responding and connected to a node. Nobody can chat.
              runbook: docs/operate/recovery.md#alerts
      - alertname: TertuliaBudgetBurnsFast
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, slo: uptime}
            exp_annotations:
              summary: The error budget for uptime is running out fast
              description: At least 2% of the budget for 30 days was spent in an hour, or 5% in six hours. The objective is 99.9%.
              runbook: docs/operate/recovery.md#alerts

  - name: all routers are gone
    interval: 15s
    input_series:
      - series: up{job="tertulia-node", process="node-1"}
        values: 1x40
      - series: tertulia_node_slots{job="tertulia-node", process="node-1"}
        values: 16x40
      - series: tertulia_node_slots_owned{job="tertulia-node", process="node-1"}
        values: 16x40
      - series: tertulia_node_slots_serving{job="tertulia-node", process="node-1"}
        values: 16x40
      - series: tertulia_node_lane_reopen_failures_total{job="tertulia-node", process="node-1", store="1"}
        values: 0x40
      - series: tertulia_routing_links_up{job="tertulia-router", process="router-1"}
        values: 1x7 stale
    promql_expr_test:
      - expr: tertulia:downtime:ratio
        eval_time: 1m
        exp_samples: [{labels: 'tertulia:downtime:ratio', value: 0}]
      - expr: tertulia:downtime:ratio
        eval_time: 10m
        exp_samples: [{labels: 'tertulia:downtime:ratio', value: 1}]

  - name: a quarter of the slots are not served
    interval: 15s
    input_series:
      - series: up{job="tertulia-node", process="node-1"}
        values: 1x12
      - series: tertulia_node_slots{job="tertulia-node", process="node-1"}
        values: 16x12
      - series: tertulia_node_slots_owned{job="tertulia-node", process="node-1"}
        values: 16x12
      - series: tertulia_node_slots_serving{job="tertulia-node", process="node-1"}
        values: 16x3 12x8
      - series: tertulia_node_lane_reopen_failures_total{job="tertulia-node", process="node-1", store="1"}
        values: 0x12
      - series: tertulia_routing_links_up{job="tertulia-router", process="router-1"}
        values: 1x12
    promql_expr_test:
      - expr: tertulia:downtime:ratio
        eval_time: 2m
        exp_samples: [{labels: 'tertulia:downtime:ratio', value: 0.25}]

  - name: one node cannot reach one of two stores, and later no node can
    interval: 15s
    input_series:
      - series: up{job="tertulia-node", process="node-1"}
        values: 1x20
      - series: tertulia_node_slots{job="tertulia-node", process="node-1"}
        values: 16x20
      - series: tertulia_node_slots_owned{job="tertulia-node", process="node-1"}
        values: 16x20
      - series: tertulia_node_slots_serving{job="tertulia-node", process="node-1"}
        values: 16x20
      - series: tertulia_routing_links_up{job="tertulia-router", process="router-1"}
        values: 1x20
      - series: tertulia_node_lane_reopen_failures_total{job="tertulia-node", process="node-1", store="1"}
        values: 0+6x20
      - series: tertulia_node_lane_reopen_failures_total{job="tertulia-node", process="node-2", store="1"}
        values: 0x9 6+6x10
      - series: tertulia_node_lane_reopen_failures_total{job="tertulia-node", process="node-1", store="2"}
        values: 0x20
      - series: tertulia_node_commit_seconds_bucket{job="tertulia-node", process="node-1", store="2", le="2.5"}
        values: 0+9x20
      - series: tertulia_node_commit_seconds_count{job="tertulia-node", process="node-1", store="2"}
        values: 0+9x20
      - series: tertulia_node_lane_queued_bytes{job="tertulia-node", process="node-1", store="2"}
        values: 0x20
    promql_expr_test:
      - expr: tertulia:downtime:ratio
        eval_time: 2m
        exp_samples: [{labels: 'tertulia:downtime:ratio', value: 0}]
      - expr: tertulia:downtime:ratio
        eval_time: 4m
        exp_samples: [{labels: 'tertulia:downtime:ratio', value: 0.5}]

  - name: one node's commits hang while another's succeed, and later all hang
    interval: 15s
    input_series:
      - series: up{job="tertulia-node", process="node-1"}
        values: 1x20
      - series: tertulia_node_slots{job="tertulia-node", process="node-1"}
        values: 16x20
      - series: tertulia_node_slots_owned{job="tertulia-node", process="node-1"}
        values: 16x20
      - series: tertulia_node_slots_serving{job="tertulia-node", process="node-1"}
        values: 16x20
      - series: tertulia_node_lane_reopen_failures_total{job="tertulia-node", process="node-1", store="1"}
        values: 0x20
      - series: tertulia_routing_links_up{job="tertulia-router", process="router-1"}
        values: 1x20
      - series: tertulia_node_commit_seconds_bucket{job="tertulia-node", process="node-1", store="1", le="2.5"}
        values: 9x20
      - series: tertulia_node_commit_seconds_count{job="tertulia-node", process="node-1", store="1"}
        values: 9x20
      - series: tertulia_node_lane_queued_bytes{job="tertulia-node", process="node-1", store="1"}
        values: 500x20
      - series: tertulia_node_commit_seconds_bucket{job="tertulia-node", process="node-2", store="1", le="2.5"}
        values: 0+9x9 81x10
      - series: tertulia_node_commit_seconds_count{job="tertulia-node", process="node-2", store="1"}
        values: 0+9x9 81x10
      - series: tertulia_node_lane_queued_bytes{job="tertulia-node", process="node-2", store="1"}
        values: 500x20
    promql_expr_test:
      - expr: tertulia:downtime:ratio
        eval_time: 2m
        exp_samples: [{labels: 'tertulia:downtime:ratio', value: 0}]
      - expr: tertulia:downtime:ratio
        eval_time: 4m
        exp_samples: [{labels: 'tertulia:downtime:ratio', value: 1}]

  - name: the time before a cluster first serves is no downtime
    interval: 15s
    input_series:
      - series: up{job="tertulia-node", process="node-1"}
        values: _x15 1x20
      - series: tertulia_node_slots{job="tertulia-node", process="node-1"}
        values: _x15 16x20
      - series: tertulia_node_slots_owned{job="tertulia-node", process="node-1"}
        values: _x15 16x20
      - series: tertulia_node_slots_serving{job="tertulia-node", process="node-1"}
        values: _x15 16x20
      - series: tertulia_node_lane_reopen_failures_total{job="tertulia-node", process="node-1", store="1"}
        values: _x15 0x20
      - series: tertulia_routing_links_up{job="tertulia-router", process="router-1"}
        values: _x15 1x20
    promql_expr_test:
      - expr: tertulia:downtime:ratio
        eval_time: 3m
      - expr: tertulia:downtime:ratio
        eval_time: 5m
        exp_samples: [{labels: 'tertulia:downtime:ratio', value: 0}]
      - expr: round(1000 * tertulia:slo_budget_left:ratio{slo="uptime"})
        eval_time: 6m
        exp_samples: [{labels: '{slo="uptime"}', value: 1000}]
    alert_rule_test:
      - {alertname: TertuliaBudgetBurnsFast, eval_time: 6m}

  - name: an outage of 15 s raises no alert, even with a short history
    interval: 15s
    input_series:
      - series: up{job="tertulia-node", process="node-1"}
        values: 1x24
      - series: tertulia_node_slots{job="tertulia-node", process="node-1"}
        values: 16x24
      - series: tertulia_node_slots_owned{job="tertulia-node", process="node-1"}
        values: 16x24
      - series: tertulia_node_slots_serving{job="tertulia-node", process="node-1"}
        values: 16x24
      - series: tertulia_node_lane_reopen_failures_total{job="tertulia-node", process="node-1", store="1"}
        values: 0x24
      - series: tertulia_routing_links_up{job="tertulia-router", process="router-1"}
        values: 1x3 0 1x20
    promql_expr_test:
      - expr: round(1000 * tertulia:slo_budget_left:ratio{slo="uptime"})
        eval_time: 5m
        exp_samples: [{labels: '{slo="uptime"}', value: 994}]
    alert_rule_test:
      - {alertname: TertuliaBudgetBurnsFast, eval_time: 4m}

  - name: an outage of 5 minutes spends 11.6 % of the budget; the critical alert ends, and the warning stays
    interval: 15s
    input_series:
      - series: up{job="tertulia-node", process="node-1"}
        values: 1x160
      - series: tertulia_node_slots{job="tertulia-node", process="node-1"}
        values: 16x160
      - series: tertulia_node_slots_owned{job="tertulia-node", process="node-1"}
        values: 16x160
      - series: tertulia_node_slots_serving{job="tertulia-node", process="node-1"}
        values: 16x160
      - series: tertulia_node_lane_reopen_failures_total{job="tertulia-node", process="node-1", store="1"}
        values: 0x160
      - series: tertulia_routing_links_up{job="tertulia-router", process="router-1"}
        values: 1x3 0x19 1x140
    promql_expr_test:
      - expr: round(1000 * tertulia:slo_budget_left:ratio{slo="uptime"})
        eval_time: 38m
        exp_samples: [{labels: '{slo="uptime"}', value: 884}]
    alert_rule_test:
      - alertname: TertuliaBudgetBurnsFast
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, slo: uptime}
            exp_annotations:
              summary: The error budget for uptime is running out fast
              description: At least 2% of the budget for 30 days was spent in an hour, or 5% in six hours. The objective is 99.9%.
              runbook: docs/operate/recovery.md#alerts
      - alertname: TertuliaBudgetBurnsFast
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: critical, slo: uptime}
            exp_annotations:
              summary: The error budget for uptime is running out fast
              description: At least 2% of the budget for 30 days was spent in an hour, or 5% in six hours. The objective is 99.9%.
              runbook: docs/operate/recovery.md#alerts
      - {alertname: TertuliaBudgetBurnsFast, eval_time: 38m}
      - alertname: TertuliaBudgetBurnsSlowly
        eval_time: 38m
        exp_alerts:
          - exp_labels: {severity: warning, slo: uptime}
            exp_annotations:
              summary: The error budget for uptime will not last
              description: At least 10% of the budget for 30 days was spent in three days. The objective is 99.9%.
              runbook: docs/operate/recovery.md#alerts

  - name: 0.05 % of sends fail; refused sends are no failures
    interval: 15s
    input_series:
      - series: messages_sent_total{job="tertulia-router", process="router-1", status="ok"}
        values: 0+1799x80
      - series: messages_sent_total{job="tertulia-router", process="router-1", status="unavailable"}
        values: 0+1x80
      - series: messages_sent_total{job="tertulia-router", process="router-1", status="blocked"}
        values: 0+200x80
    promql_expr_test:
      - expr: round(1000 * tertulia:slo_budget_left:ratio{slo="delivery"})
        eval_time: 20m
        exp_samples: [{labels: '{slo="delivery"}', value: 500}]
    alert_rule_test:
      - {alertname: TertuliaBudgetBurnsFast, eval_time: 20m}
      - {alertname: TertuliaBudgetBurnsSlowly, eval_time: 20m}

  - name: 0.2 % of sends fail
    interval: 15s
    input_series:
      - series: messages_sent_total{job="tertulia-router", process="router-1", status="ok"}
        values: 0+998x80
      - series: messages_sent_total{job="tertulia-router", process="router-1", status="unavailable"}
        values: 0+2x80
    promql_expr_test:
      - expr: round(1000 * tertulia:slo_budget_left:ratio{slo="delivery"})
        eval_time: 20m
        exp_samples: [{labels: '{slo="delivery"}', value: -1000}]
    alert_rule_test:
      - {alertname: TertuliaSendsFail, eval_time: 20m}
      - {alertname: TertuliaBudgetBurnsFast, eval_time: 20m}
      - alertname: TertuliaBudgetBurnsSlowly
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, slo: delivery}
            exp_annotations:
              summary: The error budget for delivery will not last
              description: At least 10% of the budget for 30 days was spent in three days. The objective is 99.9%.
              runbook: docs/operate/recovery.md#alerts

  - name: all sends succeed, but 2 % of pushes take more than 5 s
    interval: 15s
    input_series:
      - series: messages_sent_total{job="tertulia-router", process="router-1", status="ok"}
        values: 0+100x24
      - series: messages_sent_total{job="tertulia-router", process="router-1", status="unavailable"}
        values: 0x24
      - series: message_delivery_latency_seconds_count{job="tertulia-router", process="router-1"}
        values: 0+100x24
      - series: message_delivery_latency_seconds_bucket{job="tertulia-router", process="router-1", le="5"}
        values: 0+98x24
      - series: message_delivery_latency_seconds_count{job="tertulia-router", process="router-2"}
        values: 0+100x24
      - series: message_delivery_latency_seconds_bucket{job="tertulia-router", process="router-2", le="5.0"}
        values: 0+98x24
    promql_expr_test:
      - expr: round(1000 * tertulia:slo_budget_left:ratio{slo="delivery"})
        eval_time: 6m
        exp_samples: [{labels: '{slo="delivery"}', value: -19000}]
    alert_rule_test:
      - alertname: TertuliaBudgetBurnsFast
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, slo: delivery}
            exp_annotations:
              summary: The error budget for delivery is running out fast
              description: At least 2% of the budget for 30 days was spent in an hour, or 5% in six hours. The objective is 99.9%.
              runbook: docs/operate/recovery.md#alerts

  - name: one send fails in a quiet cluster
    interval: 15s
    input_series:
      - series: messages_sent_total{job="tertulia-router", process="router-1", status="ok"}
        values: 0+1x24
      - series: messages_sent_total{job="tertulia-router", process="router-1", status="unavailable"}
        values: 0x3 1x20
    alert_rule_test:
      - {alertname: TertuliaBudgetBurnsFast, eval_time: 5m}
