# Each alert needs a person to act: docs/RECOVERY.md says how. None fires for one failed scrape, or for one restart.
#
# critical: clients notice, or would if one more process failed. warning: look at it today.
groups:
  - name: tertulia-processes
    rules:
      - alert: TertuliaProcessDown
        expr: up{job=~"tertulia-.+"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.process }} does not answer"
          description: "Nothing was heard from {{ $labels.instance }} for a minute. Others of its kind have its work, where there are any; start it again."
          runbook: docs/RECOVERY.md#alerts

      - alert: TertuliaCertificateExpires
        expr: min by (process) (tertulia_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.process }} expires soon"
          description: "In {{ $value | humanizeDuration }} it can no longer connect to its peers, or they to it."
          runbook: docs/RECOVERY.md#alerts

      - alert: TertuliaCopiesMissing
        expr: max by (store) (tertulia_node_store_copies_missing) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Store {{ $labels.store }} has fewer copies of messages than configured"
          description: "A message is on {{ $value }} machines less than it should be when it is acknowledged."
          runbook: docs/RECOVERY.md#alerts

      - alert: TertuliaProcessRestarts
        expr: changes(process_start_time_seconds{job=~"tertulia-.+"}[15m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.process }} restarts again and again"
          description: "It was started {{ $value }} times within 15 minutes. The end of its log before each start says why."
          runbook: docs/RECOVERY.md#alerts

      - alert: TertuliaNodeMajorityLost
        expr: sum(up{job="tertulia-node"}) <= count(up{job="tertulia-node"}) / 2
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Only {{ $value }} nodes answer: no majority"
          description: "Nobody takes over the slots of nodes that are away until more than half of all nodes run."
          runbook: docs/RECOVERY.md#alerts

      - alert: TertuliaNodeAbsent
        expr: max(tertulia_node_nodes_absent) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A node does not hear {{ $value }} of the others"
          description: "A node is down, stopping, or cut off from the others."
          runbook: docs/RECOVERY.md#alerts

      - alert: TertuliaSlotsNotServed
        expr: tertulia:slots:not_served > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} slots are served by nobody"
          description: "What is sent to their conversations is held, then answered `unavailable`."
          runbook: docs/RECOVERY.md#alerts

  - name: tertulia-stores
    rules:
      - alert: TertuliaStoreUnreachable
        expr: sum by (process, store) (increase(tertulia:faults:total{fault="store unreachable"}[1m])) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.process }} cannot reach store {{ $labels.store }}"
          description: "Slots of that store take no messages. The node's log says what the error is."
          runbook: docs/RECOVERY.md#alerts

      - alert: TertuliaWritesFenced
        # How often it happened, not how many commits it was each time; a restart, which sets the counter to 0, is a change too.
        expr: >-
          max by (process) (changes(tertulia:faults:total{fault="writes fenced"}[15m])
          - resets(tertulia:faults:total{fault="writes fenced"}[15m])) > 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.process }} is deposed again and again"
          description: "Its stores refused its commits {{ $value }} times within 15 minutes, because others had its slots. No message is lost."
          runbook: docs/RECOVERY.md#alerts

      - alert: TertuliaInboxGaps
        expr: sum(increase(tertulia:faults:total{fault="inbox gaps"}[10m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "Mailboxes miss events that were committed"
          description: "A store has lost something, as after a failover to a standby that was behind."
          runbook: docs/RECOVERY.md#alerts

      - alert: TertuliaPoolBusy
        expr: tertulia:pool_use:ratio > 0.8
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.process }} runs out of connections to store {{ $labels.store }}"
          description: "{{ $value | humanizePercentage }} of its pool `{{ $labels.pool }}` are busy; 80 % are the target."
          runbook: docs/RECOVERY.md#alerts

      - alert: TertuliaMovesAborted
        expr: >-
          sum(increase(tertulia:faults:total{fault="moves aborted"}[10m])) > 0
          unless sum(increase(tertulia_node_slots_moved_total[10m])) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Slots do not get to their new store"
          description: "Moves were aborted within the last 10 minutes, and none came to its end."
          runbook: docs/RECOVERY.md#alerts

  - name: tertulia-clients
    rules:
      - alert: TertuliaSendsFail
        expr: tertulia:sends_failed:ratio > 0.01
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of all sends fail"
          description: "Clients are answered `unavailable`, `overloaded` or `internal`, and try again."
          runbook: docs/RECOVERY.md#alerts

      - alert: TertuliaApiFails
        expr: tertulia:api_failed:ratio > 0.05
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of what clients ask fails ({{ $labels.api }})"
          description: "Reads, sign-ins and changes count alike. Clients are answered `unavailable`, `overloaded` or `internal`."
          runbook: docs/RECOVERY.md#alerts

      - alert: TertuliaSignInsFail
        # At least one in two seconds: a client with a token that is refused may try for ever, and be the only one.
        expr: >-
          sum(rate(tertulia_router_commands_total{type="hello", status!~"ok|token_expired|client_outdated|forbidden"}[2m]))
          > clamp_min(0.5 * sum(rate(tertulia_router_commands_total{type="hello"}[2m])), 0.5)
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "Clients cannot sign in"
          description: "More than half of all `hello` are refused, {{ $value | humanize }} a second, and not because a token or an app is too old."
          runbook: docs/RECOVERY.md#alerts

      - alert: TertuliaConnectionsRefused
        expr: >-
          sum by (process) (rate(tertulia:faults:total{
            fault=~"connections refused|handshakes refused|connections not accepted"}[2m])) > 0.1
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.process }} refuses clients"
          description: "It is full, or too many come at once or from one address, or it has no more files to open."
          runbook: docs/RECOVERY.md#alerts

      - alert: TertuliaPushesDropped
        expr: >-
          sum(rate(tertulia:faults:total{fault="pushes dropped"}[2m]))
          > 0.01 * sum(rate(tertulia_router_pushes_total[2m]))
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "Clients do not keep up with their messages"
          description: "More than 1 % of all pushes are dropped, {{ $value | humanize }} a second; those clients have to sync again."
          runbook: docs/RECOVERY.md#alerts

  - name: tertulia-queues
    rules:
      - alert: TertuliaRedisUnreachable
        expr: >-
          sum(increase(tertulia:faults:total{
            fault=~"presence not published|notifications not queued|webhooks not queued"}[1m])) > 0
          or max(tertulia_worker_queue_up) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Redis is away, or full"
          description: "Notifications and webhooks wait until it is back. Messages go on."
          runbook: docs/RECOVERY.md#alerts

      # Only workers know of jobs.
      - alert: TertuliaNoWorker
        expr: sum(up{job="tertulia-worker"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No worker answers"
          description: "Notifications and webhooks wait until one does."
          runbook: docs/RECOVERY.md#alerts

      - alert: TertuliaJobsLate
        expr: max by (queue) (tertulia_queue_oldest_seconds) > 120
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Jobs of the queue {{ $labels.queue }} are late"
          description: "The oldest has been to be done for {{ $value | humanizeDuration }}."
          runbook: docs/RECOVERY.md#alerts

      - alert: TertuliaDeadLetters
        expr: max by (queue) (tertulia_queue_depth{state="dead"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The queue {{ $labels.queue }} has {{ $value }} dead letters"
          description: "Workers have given these jobs up. Have them tried again, or drop them."
          runbook: docs/RECOVERY.md#alerts

  - name: tertulia-slow
    rules:
      - alert: TertuliaDeliverySlow
        expr: tertulia:delivery_seconds:p95 > 0.2
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "Messages arrive late"
          description: "One in 20 needs more than {{ $value | humanizeDuration }} from its commit to the recipient's session; 200 ms are the target."
          runbook: docs/RECOVERY.md#alerts

      # What does not arrive has no time that the alert above could see.
      - alert: TertuliaDeliveryStands
        expr: max by (process) (tertulia_node_delivery_lag_seconds) > 30
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Messages do not arrive"
          description: "{{ $labels.process }} has one that a mailbox does not take, for {{ $value | humanizeDuration }} now."
          runbook: docs/RECOVERY.md#alerts

      - alert: TertuliaApiSlow
        expr: tertulia:api_seconds:p95 > 0.5
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "Clients wait for answers ({{ $labels.api }})"
          description: "One in 20 is answered after more than {{ $value | humanizeDuration }}; 500 ms are the target."
          runbook: docs/RECOVERY.md#alerts

      - alert: TertuliaQueriesSlow
        expr: tertulia:query_seconds:p95 > 0.05
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "The stores are slow ({{ $labels.query }})"
          description: "One query in 20 takes more than {{ $value | humanizeDuration }}; 50 ms are the target."
          runbook: docs/RECOVERY.md#alerts

      - alert: TertuliaPushSlow
        expr: tertulia:push_seconds:p95 > 5
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "Devices are notified late"
          description: "One notification in 20 takes more than {{ $value | humanizeDuration }} after it was decided on; 5 s are the target."
          runbook: docs/RECOVERY.md#alerts
