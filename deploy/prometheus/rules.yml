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
      # From the decision to notify to the end of the job.
      - record: tertulia:push_seconds:p95
        expr: histogram_quantile(0.95, sum by (le) (rate(tertulia_worker_job_age_seconds_bucket{queue="push"}[2m])))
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
      # A new node owns slots before Prometheus scrapes it. Slots with no reported owner therefore count only while a scraped node
      # is down, because they may belong to that node.
      - record: tertulia:slots:not_served
        expr: >-
          sum(tertulia_node_slots_owned - tertulia_node_slots_serving)
          + (max(tertulia_node_slots) - sum(tertulia_node_slots_owned)) * (min(up{job="tertulia-node"}) == bool 0)
