# Every alert needs a person to act; docs/operate/recovery.md says how. None fires for a single failed scrape or a single restart.
#
# critical: clients are affected, or would be if one more process failed. warning: investigate today.
groups:
  - name: tertulia-processes
    rules:
      - alert: TertuliaProcessDown
        expr: up{job=~"tertulia-.+"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.process }} is not responding"
          description: "Scrapes of {{ $labels.instance }} have failed for a minute. Other processes with the same role, if any, have taken over its work. Restart it."
          runbook: docs/operate/recovery.md#alerts

      # The nodes have already waited for the fault to last.
      - alert: TertuliaFinding
        expr: max by (subject, kind) (tertulia_node_findings) > 0
        labels: {severity: '{{ if eq $labels.kind "problem" }}critical{{ else }}warning{{ end }}'}
        annotations:
          summary: "The cluster reports a {{ $labels.kind }}: {{ $labels.subject }}"
          description: "The console and tertuliactl doctor have its cause and its fix."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaCertificateExpires
        expr: min by (process) ({__name__=~"tertulia_(certificate|router_tls)_expiry_timestamp_seconds"}) - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.process }} expires soon"
          description: "It expires in {{ $value | humanizeDuration }}. Connections between this process and its peers will then fail."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaCertificateNotRenewed
        expr: max by (process) (tertulia_certificate_renewal_pending) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.process }} cannot renew its certificate"
          description: "No node has issued one for ten minutes. Once the old one expires, the process can open no connection."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaCopiesMissing
        expr: max by (store) (tertulia_node_store_copies_missing) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Store {{ $labels.store }} has fewer copies of messages than configured"
          description: "Messages are acknowledged with too few copies ({{ $value }} missing)."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaProcessRestarts
        expr: changes(process_start_time_seconds{job=~"tertulia-.+"}[15m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.process }} keeps restarting"
          description: "It started {{ $value }} times in 15 minutes. The log lines before each start give the reason."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaNodeMajorityLost
        expr: sum(up{job="tertulia-node"}) <= count(up{job="tertulia-node"}) / 2
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No majority of nodes: only {{ $value }} responding"
          description: "The slots of failed nodes cannot fail over until more than half of all nodes are running."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaNodeAbsent
        expr: max(tertulia_node_nodes_absent) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A node has lost contact with {{ $value }} of its peers"
          description: "A node is down, stopping, or cut off from the others."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaSlotsNotServed
        expr: tertulia:slots:not_served > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} slots are not served"
          description: "Commands for their conversations are held, then fail with `unavailable`."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaNoRouter
        expr: tertulia:available:ratio{part="routers"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No router can serve clients"
          description: "No router is both responding and connected to a node. Nobody can chat."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaNodeUnreachable
        expr: tertulia:nodes_connected:count < scalar(count(tertulia_node_slots_serving > 0))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.process }} cannot reach every node"
          description: "It is connected to {{ $value }} of the nodes, and more than that serve slots. Its requests to the others fail."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaNetworkPoor
        # A stray lost packet is a large share of the few that an idle process sends.
        expr: >-
          rate(tertulia_rpc_packets_lost_total[2m]) > clamp_min(0.02 * rate(tertulia_rpc_packets_total[2m]), 0.2)
          or rate(tertulia_rpc_round_trip_seconds_sum[2m]) > 0.1 * rate(tertulia_rpc_round_trip_seconds_count[2m])
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The network of {{ $labels.process }} is poor"
          description: "It loses over 2% of its packets to other processes, or round trips take over 100 ms on average."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaNodeDiskPoor
        # Nodes write only when the shard map changes.
        expr: >-
          rate(tertulia_node_raft_sync_seconds_sum[10m]) > 0.25 * rate(tertulia_node_raft_sync_seconds_count[10m])
          or tertulia_node_disk_free_bytes < 100 * 1024 * 1024
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.process }} is slow or nearly full"
          description: "Syncs of its Raft log take over 250 ms, which delays fail-overs, or less than 100 MiB are free. A node exits when its disk is full."
          runbook: docs/operate/recovery.md#alerts

  - name: tertulia-stores
    rules:
      - alert: TertuliaStoreUnreachable
        expr: sum by (process, store) (increase(tertulia:faults:total{fault="store unreachable"}[1m])) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.process }} cannot reach store {{ $labels.store }}"
          description: "Slots in that store accept no messages. The node's log has the error."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaStoreStalled
        expr: max by (process, store) (avg_over_time(tertulia:store_stalled:bool[1m])) > 0.5
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Commits of {{ $labels.process }} to store {{ $labels.store }} hang"
          description: "They take more than 2.5 s or do not end. Sends to the slots in that store fail."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaWritesFenced
        # Counts incidents, not refused commits. A restart resets the counter, which is also a change, so resets are subtracted.
        expr: >-
          max by (process) (changes(tertulia:faults:total{fault="writes fenced"}[15m])
          - resets(tertulia:faults:total{fault="writes fenced"}[15m])) > 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.process }} keeps losing its slots"
          description: "Stores refused its commits {{ $value }} times in 15 minutes because other nodes had taken over its slots. No message is lost."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaInboxGaps
        expr: sum(increase(tertulia:faults:total{fault="inbox gaps"}[10m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "Mailboxes are missing committed events"
          description: "A store has lost data, for example in a failover to a lagging standby."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaPoolBusy
        expr: tertulia:pool_use:ratio > 0.8
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.process }} is running out of connections to store {{ $labels.store }}"
          description: "{{ $value | humanizePercentage }} of the connections in its pool `{{ $labels.pool }}` are busy. The target is at most 80%."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaMovesAborted
        expr: >-
          sum(increase(tertulia:faults:total{fault="moves aborted"}[10m])) > 0
          unless sum(increase(tertulia_node_slots_moved_total[10m])) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Slot moves between stores are failing"
          description: "Moves were aborted in the last 10 minutes, and none completed."
          runbook: docs/operate/recovery.md#alerts

  - name: tertulia-clients
    rules:
      - alert: TertuliaSendsFail
        expr: tertulia:sends_failed:ratio > 0.01
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of all sends fail"
          description: "Clients receive `unavailable`, `overloaded` or `internal`, and retry."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaApiFails
        expr: tertulia:api_failed:ratio > 0.05
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of client requests fail ({{ $labels.api }})"
          description: "This counts reads, sign-ins and writes. Clients receive `unavailable`, `overloaded` or `internal`."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaSignInsFail
        # Requires over 0.5 failures a second: a single client with a rejected token may retry for ever while nobody else signs in.
        expr: >-
          sum(rate(tertulia_router_commands_total{type="hello", status!~"ok|token_expired|client_outdated|forbidden"}[2m]))
          > clamp_min(0.5 * sum(rate(tertulia_router_commands_total{type="hello"}[2m])), 0.5)
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "Clients cannot sign in"
          description: "More than half of all `hello` commands fail ({{ $value | humanize }} a second), not counting expired tokens, outdated apps and disabled users."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaKeysNotFetched
        expr: sum by (process, issuer) (increase(tertulia_router_jwks_fetches_total{outcome="failed"}[1m])) > 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.process }} cannot fetch the keys of the issuer {{ $labels.issuer }}"
          description: "Only tokens signed with a key that it has cached are accepted. After a restart, none are."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaConnectionsRefused
        expr: >-
          sum by (process) (rate(tertulia:faults:total{
            fault=~"connections refused|handshakes refused|connections not accepted"}[2m])) > 0.1
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.process }} is refusing clients"
          description: "The router is full, has reached its open-file limit, or is getting too many connections at once or from one address."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaPushesDropped
        expr: >-
          sum(rate(tertulia:faults:total{fault="pushes dropped"}[2m]))
          > 0.01 * sum(rate(tertulia_router_pushes_total[2m]))
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "Clients are not keeping up with their messages"
          description: "More than 1% of pushes are dropped ({{ $value | humanize }} a second). The affected clients must resync."
          runbook: docs/operate/recovery.md#alerts

  - name: tertulia-queues
    rules:
      - alert: TertuliaRedisUnreachable
        expr: >-
          sum(increase(tertulia:faults:total{
            fault=~"presence not published|notifications not queued|webhooks not queued"}[1m])) > 0
          or min(max by (queue) (tertulia_worker_queue_up)) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Redis is unreachable or full"
          description: "Notifications and webhooks wait until it recovers. Messages are still delivered."
          runbook: docs/operate/recovery.md#alerts

      # Only workers export job metrics, so most job alerts below cannot fire without one. A worker that is gone may no longer be a
      # target: then the jobs that wait show that one is needed.
      - alert: TertuliaNoWorker
        expr: >-
          sum(up{job="tertulia-worker"}) == 0
          or sum({__name__=~"tertulia_node_(notifications|webhooks)_waiting"}) > 0 unless count(up{job="tertulia-worker"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No worker is responding"
          description: "Notifications and webhooks wait until a worker is running."
          runbook: docs/operate/recovery.md#alerts

      # Nodes submit a job again and again until it is done. Jobs that wait for a retry are left to the next alert.
      - alert: TertuliaQueueStalled
        expr: >-
          sum(increase(tertulia_node_notifications_offered_total[2m])) > 0
          unless sum(increase(tertulia_worker_jobs_total{queue="push"}[2m])) > 0
          unless sum(tertulia_queue_depth{queue="push", state="retrying"}) > 0
          or sum(increase(tertulia_node_webhooks_offered_total[2m])) > 0
          unless sum(increase(tertulia_worker_jobs_total{queue!="push"}[2m])) > 0
          unless sum(tertulia_queue_depth{queue!="push", state="retrying"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Jobs are queued, but no worker takes them"
          description: "Notifications or webhooks wait. The workers may use another Redis than the nodes, or lack the settings for these jobs."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaJobsLate
        expr: max by (queue) (tertulia_queue_oldest_seconds) > 120
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Jobs in the queue {{ $labels.queue }} are late"
          description: "The oldest job has been pending for {{ $value | humanizeDuration }}."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaDeadLetters
        expr: max by (queue) (tertulia_queue_depth{state="dead"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The queue {{ $labels.queue }} has {{ $value }} dead letters"
          description: "Workers have given up on these jobs. Retry or drop them."
          runbook: docs/operate/recovery.md#alerts

      # A refused notification leaves no dead letter.
      - alert: TertuliaPushRefused
        expr: >-
          sum by (provider, push_app) (rate(tertulia_worker_push_results_total{outcome="refused"}[2m]))
          > 0.25 * sum by (provider, push_app) (rate(tertulia_worker_push_results_total{outcome=~"sent|refused"}[2m]))
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.provider }} refuses notifications of the app {{ $labels.push_app }}"
          description: "More than a quarter are refused, and are not retried. Check the app's credentials."
          runbook: docs/operate/recovery.md#alerts

  # The long window shows that much of the 30 days' budget is spent, and the short one that this still goes on.
  - name: tertulia-burn-rates
    rules:
      - alert: TertuliaBudgetBurnsFast
        expr: >-
          max by (slo) (tertulia:slo_burn:rate{window="1h"}) > 14.4 and max by (slo) (tertulia:slo_burn:rate{window="5m"}) > 14.4
          or max by (slo) (tertulia:slo_burn:rate{window="6h"}) > 6 and max by (slo) (tertulia:slo_burn:rate{window="30m"}) > 6
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The error budget for {{ $labels.slo }} is running out fast"
          description: "At least 2% of the budget for 30 days was spent in an hour, or 5% in six hours. The objective is 99.9%."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaBudgetBurnsSlowly
        expr: max by (slo) (tertulia:slo_burn:rate{window="3d"}) > 1 and max by (slo) (tertulia:slo_burn:rate{window="6h"}) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The error budget for {{ $labels.slo }} will not last"
          description: "At least 10% of the budget for 30 days was spent in three days. The objective is 99.9%."
          runbook: docs/operate/recovery.md#alerts

  - name: tertulia-slow
    rules:
      - alert: TertuliaDeliverySlow
        expr: tertulia:delivery_seconds:p95 > 0.2
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "Messages arrive late"
          description: "The 95th percentile from the sender's router to the recipient's socket is {{ $value | humanizeDuration }}. The target is 200 ms."
          runbook: docs/operate/recovery.md#alerts

      # An undelivered message has no latency sample, so the alert above cannot detect it.
      - alert: TertuliaDeliveryStands
        expr: max by (process) (tertulia_node_delivery_lag_seconds) > 30
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Message delivery is stalled"
          description: "{{ $labels.process }} has a message that a mailbox has not accepted for {{ $value | humanizeDuration }}."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaApiSlow
        expr: tertulia:api_seconds:p95 > 0.5
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "Responses to clients are slow ({{ $labels.api }})"
          description: "The 95th percentile of response time is {{ $value | humanizeDuration }}. The target is 500 ms."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaQueriesSlow
        expr: tertulia:query_seconds:p95 > 0.05
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "The stores are slow ({{ $labels.query }})"
          description: "The 95th percentile of query time is {{ $value | humanizeDuration }}. The target is 50 ms."
          runbook: docs/operate/recovery.md#alerts

      - alert: TertuliaPushSlow
        expr: tertulia:push_seconds:p95 > 5
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "Devices are notified late"
          description: "The 95th percentile from the commit to the push service's answer is {{ $value | humanizeDuration }}. The target is 5 s."
          runbook: docs/operate/recovery.md#alerts
