# Recording rules shared by alerts and dashboards.
groups:
  # Each counter exists from the start of its process, so that `increase` sees the first fault as a step from 0.
  - name: tertulia-faults
    rules:
      - record: tertulia:faults:total
        labels: {fault: writes fenced}
        expr: tertulia_node_fenced_batches_total
      - record: tertulia:faults:total
        labels: {fault: store unreachable}
        expr: tertulia_node_lane_reopen_failures_total
      - record: tertulia:faults:total
        labels: {fault: inbox gaps}
        expr: tertulia_node_inbox_gaps_total
      - record: tertulia:faults:total
        labels: {fault: moves aborted}
        expr: tertulia_node_moves_aborted_total
      - record: tertulia:faults:total
        labels: {fault: presence not published}
        expr: tertulia_node_presence_failures_total
      - record: tertulia:faults:total
        labels: {fault: notifications not queued}
        expr: tertulia_node_notification_offer_failures_total
      - record: tertulia:faults:total
        labels: {fault: webhooks not queued}
        expr: tertulia_node_webhook_offer_failures_total
      - record: tertulia:faults:total
        labels: {fault: connections refused}
        expr: tertulia_router_connections_refused_total
      # Excludes invalid handshakes, and those that a stopping router turns away.
      - record: tertulia:faults:total
        labels: {fault: handshakes refused}
        expr: tertulia_router_handshakes_total{outcome=~"full|address|pace"}
      - record: tertulia:faults:total
        labels: {fault: connections not accepted}
        expr: tertulia_router_accept_errors_total
      - record: tertulia:faults:total
        labels: {fault: pushes dropped}
        expr: tertulia_router_pushes_dropped_total

  # Service level indicators. A series is absent until the first measurement, and NaN after two minutes without one.
  - name: tertulia-targets
    rules:
      - record: tertulia:delivery_seconds:p95
        expr: histogram_quantile(0.95, sum by (le) (rate(message_delivery_latency_seconds_bucket[2m])))
      - record: tertulia:api_seconds:p95
        labels: {api: REST}
        expr: histogram_quantile(0.95, sum by (le) (rate(tertulia_router_rest_latency_seconds_bucket[2m])))
      - record: tertulia:api_seconds:p95
        labels: {api: send}
        expr: histogram_quantile(0.95, sum by (le) (rate(tertulia_router_command_latency_seconds_bucket{type="dm:send"}[2m])))
      - record: tertulia:query_seconds:p95
        labels: {query: commit}
        expr: histogram_quantile(0.95, sum by (le) (rate(tertulia_node_commit_seconds_bucket[2m])))
      - record: tertulia:query_seconds:p95
        labels: {query: read}
        expr: histogram_quantile(0.95, sum by (le) (rate(tertulia_node_query_seconds_bucket[2m])))
      - record: tertulia:push_seconds:p95
        expr: histogram_quantile(0.95, sum by (le) (rate(tertulia_worker_push_latency_seconds_bucket[2m])))
      # Counts only failures that the cluster caused.
      - record: tertulia:sends_failed:ratio
        expr: >-
          (sum(rate(messages_sent_total{status=~"internal|overloaded|unavailable"}[2m])) or vector(0))
          / sum(rate(messages_sent_total[2m]))
      # The same ratio for all commands, except those that are never refused. Most REST requests are executed as commands, so they
      # count in both series.
      - record: tertulia:api_failed:ratio
        labels: {api: commands}
        expr: >-
          (sum(rate(tertulia_router_commands_total{type!~"ping|dm:typing", status=~"internal|overloaded|unavailable"}[2m]))
          or vector(0)) / sum(rate(tertulia_router_commands_total{type!~"ping|dm:typing"}[2m]))
      - record: tertulia:api_failed:ratio
        labels: {api: REST}
        expr: >-
          (sum(rate(tertulia_router_rest_requests_total{status=~"5.."}[2m])) or vector(0))
          / sum(rate(tertulia_router_rest_requests_total[2m]))
      # The share of busy connections, per pool and store. Averaged, because most reads finish between two scrapes.
      - record: tertulia:pool_use:ratio
        expr: >-
          avg_over_time(tertulia_node_pool_connections{state="busy"}[2m])
          / ignoring (state) tertulia_node_pool_connections{state="max"}
      # The share of each machine's or container's memory that its Tertulia processes use together.
      - record: tertulia:memory_use:ratio
        expr: >-
          sum by (host) (label_replace(process_resident_memory_bytes{job=~"tertulia-.+"}, "host", "$1", "instance", "(.+):[0-9]+"))
          / max by (host) (label_replace(tertulia_memory_limit_bytes, "host", "$1", "instance", "(.+):[0-9]+"))

  - name: tertulia-slots
    rules:
      # Remembered, so that it outlasts the last node.
      - record: tertulia:slots:count
        expr: max(tertulia_node_slots) or last_over_time(tertulia:slots:count[1d])
      # A new node owns slots before Prometheus scrapes it. Slots with no reported owner therefore count only while a node is
      # missing, because they may belong to that node. If no node reports, all slots count.
      - record: tertulia:slots:not_served
        expr: >-
          sum(tertulia_node_slots_owned - tertulia_node_slots_serving)
          + clamp_min(tertulia:slots:count - sum(tertulia_node_slots_owned), 0)
          * (sgn(max(tertulia_node_nodes_absent) > 0) or min(up{job="tertulia-node"}) == bool 0)
          or tertulia:slots:count

  - name: tertulia-availability
    rules:
      # 1 if a node has work for a store, but no commit has ended within 2.5 s since the previous scrape. A commit that times out
      # is counted like any other, and one that hangs is not counted at all.
      - record: tertulia:store_stalled:bool
        expr: >-
          (sum without (le) (irate(tertulia_node_commit_seconds_bucket{le="2.5"}[1m])) == bool 0)
          * (irate(tertulia_node_commit_seconds_count[1m]) + min_over_time(tertulia_node_lane_queued_bytes[30s]) > bool 0)
      # A router or worker that has never reached a node exports no count of its connections.
      - record: tertulia:nodes_connected:count
        expr: max by (process) (tertulia_routing_links_up) or 0 * max by (process) (up{job=~"tertulia-(router|worker)"} == 1)
      # What chat needs, each from 0 to 1. A part whose series are gone is 0.
      - record: tertulia:available:ratio
        labels: {part: routers}
        expr: max(tertulia_routing_links_up{job="tertulia-router"}) > bool 0 or vector(0)
      - record: tertulia:available:ratio
        labels: {part: slots}
        expr: clamp_min(1 - tertulia:slots:not_served / tertulia:slots:count, 0) or vector(0)
      # A store is down if it stalls and no node commits to it, or if no node can reach it. Slots are assumed to be spread evenly.
      - record: tertulia:available:ratio
        labels: {part: stores}
        expr: >-
          1 - avg(
            max by (store) (tertulia:store_stalled:bool)
            * (sum by (store) (irate(tertulia_node_commit_seconds_bucket{le="2.5"}[1m])) == bool 0) > 0
            or min by (store) (irate(tertulia_node_lane_reopen_failures_total[1m]) > bool 0 and tertulia_node_lane_reopen_failures_total)
          ) or vector(0)
      # The share of the chat that is down now. Recording starts when the cluster first serves, so installing it costs no budget.
      - record: tertulia:downtime:ratio
        expr: >-
          1 - min(tertulia:available:ratio)
          and (min(tertulia:available:ratio) > 0 or last_over_time(tertulia:downtime:ratio[1d]))

      # A message takes two steps: the cluster accepts the send, and pushes it to each connected recipient within 5 s.
      - record: tertulia:messages:rate1m
        labels: {step: send}
        expr: sum(rate(messages_sent_total[1m]))
      - record: tertulia:messages_failed:rate1m
        labels: {step: send}
        expr: sum(rate(messages_sent_total{status=~"internal|overloaded|unavailable"}[1m]))
      - record: tertulia:messages:rate1m
        labels: {step: push}
        expr: sum(rate(message_delivery_latency_seconds_count[1m]))
      # Prometheus 3 stores the bound as "5.0".
      - record: tertulia:messages_failed:rate1m
        labels: {step: push}
        expr: >-
          sum(clamp_min(rate(message_delivery_latency_seconds_count[1m])
          - ignoring (le) rate(message_delivery_latency_seconds_bucket{le=~"5|5.0"}[1m]), 0))

  # The share of failures in each window, for the two objectives of 99.9 %. Downtime is sampled every 15 s and divided by the whole
  # window, so time without data counts as up, and a short history does not magnify an outage.
  - name: tertulia-objectives
    rules:
      - record: tertulia:slo_errors:ratio
        labels: {slo: delivery, window: 5m}
        expr: sum(sum_over_time(tertulia:messages_failed:rate1m[5m]) / (sum_over_time(tertulia:messages:rate1m[5m]) > 0))
      - record: tertulia:slo_errors:ratio
        labels: {slo: uptime, window: 5m}
        expr: sum_over_time(tertulia:downtime:ratio[5m:15s]) / 20
      - record: tertulia:slo_errors:ratio
        labels: {slo: delivery, window: 30m}
        expr: sum(sum_over_time(tertulia:messages_failed:rate1m[30m]) / (sum_over_time(tertulia:messages:rate1m[30m]) > 0))
      - record: tertulia:slo_errors:ratio
        labels: {slo: uptime, window: 30m}
        expr: sum_over_time(tertulia:downtime:ratio[30m:15s]) / 120
      - record: tertulia:slo_errors:ratio
        labels: {slo: delivery, window: 1h}
        expr: sum(sum_over_time(tertulia:messages_failed:rate1m[1h]) / (sum_over_time(tertulia:messages:rate1m[1h]) > 0))
      - record: tertulia:slo_errors:ratio
        labels: {slo: uptime, window: 1h}
        expr: sum_over_time(tertulia:downtime:ratio[1h:15s]) / 240
      - record: tertulia:slo_errors:ratio
        labels: {slo: delivery, window: 6h}
        expr: sum(sum_over_time(tertulia:messages_failed:rate1m[6h]) / (sum_over_time(tertulia:messages:rate1m[6h]) > 0))
      - record: tertulia:slo_errors:ratio
        labels: {slo: uptime, window: 6h}
        expr: sum_over_time(tertulia:downtime:ratio[6h:15s]) / 1440
      # At a burn rate of 1, the budget lasts exactly 30 days. Fewer than 10 failed messages in 6 hours have no burn rate: in a quiet
      # cluster, a single one would raise an alert.
      - record: tertulia:slo_burn:rate
        expr: >-
          tertulia:slo_errors:ratio / 0.001
          unless (tertulia:slo_errors:ratio{slo="delivery"}
          and on () 60 * sum(sum_over_time(tertulia:messages_failed:rate1m[6h:1m])) < 10)

  # These read many samples.
  - name: tertulia-budgets
    interval: 1m
    rules:
      - record: tertulia:slo_errors:ratio
        labels: {slo: delivery, window: 3d}
        expr: sum(sum_over_time(tertulia:messages_failed:rate1m[3d]) / (sum_over_time(tertulia:messages:rate1m[3d]) > 0))
      - record: tertulia:slo_errors:ratio
        labels: {slo: uptime, window: 3d}
        expr: sum_over_time(tertulia:downtime:ratio[3d:15s]) / 17280
      - record: tertulia:slo_errors:ratio
        labels: {slo: delivery, window: 30d}
        expr: sum(sum_over_time(tertulia:messages_failed:rate1m[30d]) / (sum_over_time(tertulia:messages:rate1m[30d]) > 0))
      - record: tertulia:slo_errors:ratio
        labels: {slo: uptime, window: 30d}
        expr: sum_over_time(tertulia:downtime:ratio[30d:15s]) / 172800
      # The share of the 30 days' error budget that is left. Negative when the objective is missed.
      - record: tertulia:slo_budget_left:ratio
        expr: 1 - max by (slo) (tertulia:slo_errors:ratio{window="30d"}) / 0.001
