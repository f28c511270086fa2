# promtool test rules alerts_test.yml
#
# Each alert has a case in which it stays quiet, mostly because the same fault is short or small, and one in which it fires.
rule_files: [rules.yml, alerts.yml]
evaluation_interval: 15s
group_eval_order:
  - tertulia-faults
  - tertulia-slots
  - tertulia-targets
  - tertulia-processes
  - tertulia-stores
  - tertulia-clients
  - tertulia-queues
  - tertulia-slow

tests:
  - name: a process is down for good after a restart
    interval: 15s
    input_series:
      - series: up{job="tertulia-worker", instance="w:1", process="worker-1"}
        values: 1x7 0x1 1x10 0x40
    alert_rule_test:
      - {alertname: TertuliaProcessDown, eval_time: 2m30s}
      - alertname: TertuliaProcessDown
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, job: tertulia-worker, instance: "w:1", process: worker-1}
            exp_annotations:
              summary: worker-1 does not answer
              description: Nothing was heard from w:1 for a minute. Others of its kind have its work, where there are any; start it again.
              runbook: docs/RECOVERY.md#alerts

  - name: a certificate expires in a little more than two weeks, then in less
    interval: 1m
    input_series:
      - series: tertulia_certificate_expiry_timestamp_seconds{job="tertulia-node", instance="n:1", process="node-1"}
        values: 1210200x20
    alert_rule_test:
      - {alertname: TertuliaCertificateExpires, eval_time: 5m}
      - alertname: TertuliaCertificateExpires
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, process: node-1}
            exp_annotations:
              summary: A certificate of node-1 expires soon
              description: In 13d 23h 55m 0s it can no longer connect to its peers, or they to it.
              runbook: docs/RECOVERY.md#alerts

  - name: a standby is away for half a minute, then for good
    interval: 15s
    input_series:
      - series: tertulia_node_store_copies_missing{job="tertulia-node", instance="n:1", store="1"}
        values: 0x3 1x1 0x3 1x20
    alert_rule_test:
      - {alertname: TertuliaCopiesMissing, eval_time: 3m}
      - alertname: TertuliaCopiesMissing
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, store: "1"}
            exp_annotations:
              summary: Store 1 has fewer copies of messages than configured
              description: A message is on 1 machines less than it should be when it is acknowledged.
              runbook: docs/RECOVERY.md#alerts

  - name: a process is restarted twice, then once more
    interval: 1m
    input_series:
      - series: process_start_time_seconds{job="tertulia-node", instance="n:1", process="node-1"}
        values: 100x3 200x3 300x3 400x10
    alert_rule_test:
      - {alertname: TertuliaProcessRestarts, eval_time: 10m}
      - alertname: TertuliaProcessRestarts
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: warning, job: tertulia-node, instance: "n:1", process: node-1}
            exp_annotations:
              summary: node-1 restarts again and again
              description: It was started 3 times within 15 minutes. The end of its log before each start says why.
              runbook: docs/RECOVERY.md#alerts

  - name: of three nodes first one is away, then two
    interval: 15s
    input_series:
      - series: up{job="tertulia-node", instance="n:1", process="node-1"}
        values: 1x40
      - series: up{job="tertulia-node", instance="n:2", process="node-2"}
        values: 1x3 0x36
      - series: up{job="tertulia-node", instance="n:3", process="node-3"}
        values: 1x19 0x20
    alert_rule_test:
      - {alertname: TertuliaNodeMajorityLost, eval_time: 4m}
      - alertname: TertuliaNodeMajorityLost
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "Only 1 nodes answer: no majority"
              description: Nobody takes over the slots of nodes that are away until more than half of all nodes run.
              runbook: docs/RECOVERY.md#alerts

  - name: a node restarts, and later stays away
    interval: 15s
    input_series:
      - series: tertulia_node_nodes_absent{job="tertulia-node", instance="n:1", process="node-1"}
        values: _x3 1x1 0x10 1x20
      - series: tertulia_node_nodes_absent{job="tertulia-node", instance="n:2", process="node-2"}
        values: _x3 1x1 0x10 1x20
    alert_rule_test:
      - {alertname: TertuliaNodeAbsent, eval_time: 3m}
      - alertname: TertuliaNodeAbsent
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: A node does not hear 1 of the others
              description: A node is down, stopping, or cut off from the others.
              runbook: docs/RECOVERY.md#alerts

  - name: slots change hands, and later have nobody
    interval: 15s
    input_series:
      - series: tertulia_node_slots{job="tertulia-node", instance="n:1", process="node-1"}
        values: 256x40
      - series: tertulia_node_slots{job="tertulia-node", instance="n:2", process="node-2"}
        values: 256x40
      - series: up{job="tertulia-node", instance="n:1", process="node-1"}
        values: 1x40
      - series: up{job="tertulia-node", instance="n:2", process="node-2"}
        values: 1x40
      - series: tertulia_node_slots_owned{job="tertulia-node", instance="n:1", process="node-1"}
        values: 128x3 136x30
      - series: tertulia_node_slots_owned{job="tertulia-node", instance="n:2", process="node-2"}
        values: 128x3 120x30
      - series: tertulia_node_slots_serving{job="tertulia-node", instance="n:1", process="node-1"}
        values: 128x3 120x0 136x30
      - series: tertulia_node_slots_serving{job="tertulia-node", instance="n:2", process="node-2"}
        values: 128x3 120x10 100x20
    alert_rule_test:
      - {alertname: TertuliaSlotsNotServed, eval_time: 1m30s}
      - {alertname: TertuliaSlotsNotServed, eval_time: 3m}
      - alertname: TertuliaSlotsNotServed
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: 20 slots are served by nobody
              description: What is sent to their conversations is held, then answered `unavailable`.
              runbook: docs/RECOVERY.md#alerts

  - name: a node is added that nobody scrapes yet, and later another one dies
    interval: 15s
    input_series:
      - series: up{job="tertulia-node", instance="n:1", process="node-1"}
        values: 1x60
      - series: up{job="tertulia-node", instance="n:2", process="node-2"}
        values: 1x20 0x40
      - series: tertulia_node_slots{job="tertulia-node", instance="n:1", process="node-1"}
        values: 256x60
      - series: tertulia_node_slots_owned{job="tertulia-node", instance="n:1", process="node-1"}
        values: 128x4 86x56
      - series: tertulia_node_slots_serving{job="tertulia-node", instance="n:1", process="node-1"}
        values: 128x4 86x56
      - series: tertulia_node_slots_owned{job="tertulia-node", instance="n:2", process="node-2"}
        values: 128x4 85x15 stale
      - series: tertulia_node_slots_serving{job="tertulia-node", instance="n:2", process="node-2"}
        values: 128x4 85x15 stale
    alert_rule_test:
      - {alertname: TertuliaSlotsNotServed, eval_time: 4m30s}
      - alertname: TertuliaSlotsNotServed
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: 170 slots are served by nobody
              description: What is sent to their conversations is held, then answered `unavailable`.
              runbook: docs/RECOVERY.md#alerts

  - name: a store restarts, and later stays away
    interval: 15s
    input_series:
      - series: tertulia_node_lane_reopen_failures_total{job="tertulia-node", instance="n:1", process="node-1", store="2"}
        values: 0x6 4 8x20 8+5x30
    alert_rule_test:
      - {alertname: TertuliaStoreUnreachable, eval_time: 2m30s}
      - {alertname: TertuliaStoreUnreachable, eval_time: 4m30s}
      - alertname: TertuliaStoreUnreachable
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, process: node-1, store: "2"}
            exp_annotations:
              summary: node-1 cannot reach store 2
              description: Slots of that store take no messages. The node's log says what the error is.
              runbook: docs/RECOVERY.md#alerts

  - name: a node is deposed once, and later again and again
    interval: 15s
    input_series:
      - series: tertulia_node_fenced_batches_total{job="tertulia-node", instance="n:1", process="node-1", store="1"}
        values: 0x6 30x40 33x40
    alert_rule_test:
      - {alertname: TertuliaWritesFenced, eval_time: 5m}
      - alertname: TertuliaWritesFenced
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: warning, process: node-1}
            exp_annotations:
              summary: node-1 is deposed again and again
              description: Its stores refused its commits 2 times within 15 minutes, because others had its slots. No message is lost.
              runbook: docs/RECOVERY.md#alerts

  - name: a node that was deposed is started again, and later deposed twice
    interval: 15s
    input_series:
      - series: tertulia_node_fenced_batches_total{job="tertulia-node", instance="n:1", process="node-1", store="1"}
        values: 0x6 30x10 0x90 4x10 9x20
    alert_rule_test:
      - {alertname: TertuliaWritesFenced, eval_time: 6m}
      - {alertname: TertuliaWritesFenced, eval_time: 28m}
      - alertname: TertuliaWritesFenced
        eval_time: 32m
        exp_alerts:
          - exp_labels: {severity: warning, process: node-1}
            exp_annotations:
              summary: node-1 is deposed again and again
              description: Its stores refused its commits 2 times within 15 minutes, because others had its slots. No message is lost.
              runbook: docs/RECOVERY.md#alerts

  - name: the first gap in a mailbox counts; a node that does not answer for a moment and still has it makes no new one
    interval: 15s
    input_series:
      - series: tertulia_node_inbox_gaps_total{job="tertulia-node", instance="n:1", process="node-1"}
        values: 0x19 1x79 stale stale 1x60
    alert_rule_test:
      - {alertname: TertuliaInboxGaps, eval_time: 4m}
      - alertname: TertuliaInboxGaps
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Mailboxes miss events that were committed
              description: A store has lost something, as after a failover to a standby that was behind.
              runbook: docs/RECOVERY.md#alerts
      - {alertname: TertuliaInboxGaps, eval_time: 20m}
      - {alertname: TertuliaInboxGaps, eval_time: 27m}

  - name: a pool is all in use for a moment, and later nearly all the time
    interval: 15s
    input_series:
      - series: tertulia_node_pool_connections{instance="n:1", process="node-1", store="1", pool="reads", state="max"}
        values: 4x80
      - series: tertulia_node_pool_connections{instance="n:1", process="node-1", store="1", pool="reads", state="busy"}
        values: 1x10 4x4 1x23 4x40
    alert_rule_test:
      - {alertname: TertuliaPoolBusy, eval_time: 4m}
      - {alertname: TertuliaPoolBusy, eval_time: 8m}
      - alertname: TertuliaPoolBusy
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "n:1", process: node-1, store: "1", pool: reads}
            exp_annotations:
              summary: node-1 runs out of connections to store 1
              description: 100% of its pool `reads` are busy; 80 % are the target.
              runbook: docs/RECOVERY.md#alerts

  - name: a move is aborted and made again, and later only aborted
    interval: 15s
    input_series:
      - series: tertulia_node_moves_aborted_total{job="tertulia-node", instance="n:1", process="node-1", reason="stalled"}
        values: 0x6 1x60 2x60
      - series: tertulia_node_slots_moved_total{job="tertulia-node", instance="n:1", process="node-1"}
        values: 0x8 8x120
    alert_rule_test:
      - {alertname: TertuliaMovesAborted, eval_time: 5m}
      - alertname: TertuliaMovesAborted
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: Slots do not get to their new store
              description: Moves were aborted within the last 10 minutes, and none came to its end.
              runbook: docs/RECOVERY.md#alerts

  - name: sends fail at times, and later 2 % of them all the time; what users may not do is no failure
    interval: 15s
    input_series:
      - series: messages_sent_total{job="tertulia-router", instance="r:1", process="router-1", status="ok"}
        values: 0+980x60
      - series: messages_sent_total{job="tertulia-router", instance="r:1", process="router-1", status="blocked"}
        values: 0+200x60
      - series: messages_sent_total{job="tertulia-router", instance="r:1", process="router-1", status="unavailable"}
        values: 5x20 5+24x40
    alert_rule_test:
      - {alertname: TertuliaSendsFail, eval_time: 5m}
      - alertname: TertuliaSendsFail
        eval_time: 14m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: 1.993% of all sends fail
              description: Clients are answered `unavailable`, `overloaded` or `internal`, and try again.
              runbook: docs/RECOVERY.md#alerts

  - name: reads fail at times, and later 10 % of them all the time, where nobody sends; requests that are refused have not failed
    interval: 15s
    input_series:
      - series: tertulia_router_commands_total{job="tertulia-router", instance="r:1", process="router-1", type="history", status="ok"}
        values: 0+900x60
      - series: tertulia_router_commands_total{job="tertulia-router", instance="r:1", process="router-1", type="history", status="unavailable"}
        values: 5x20 5+100x40
      - series: tertulia_router_commands_total{job="tertulia-router", instance="r:1", process="router-1", type="ping", status="ok"}
        values: 0+9000x60
      - series: tertulia_router_rest_requests_total{job="tertulia-router", instance="r:1", process="router-1", method="GET", path="/v1/sync", status="200"}
        values: 0+10x60
      - series: tertulia_router_rest_requests_total{job="tertulia-router", instance="r:1", process="router-1", method="GET", path="/v1/sync", status="401"}
        values: 0+10x60
    alert_rule_test:
      - {alertname: TertuliaApiFails, eval_time: 5m}
      - alertname: TertuliaApiFails
        eval_time: 14m
        exp_alerts:
          - exp_labels: {severity: critical, api: commands}
            exp_annotations:
              summary: 10% of what clients ask fails (commands)
              description: Reads, sign-ins and changes count alike. Clients are answered `unavailable`, `overloaded` or `internal`.
              runbook: docs/RECOVERY.md#alerts

  - name: requests about files fail, which are no commands
    interval: 15s
    input_series:
      - series: tertulia_router_commands_total{job="tertulia-router", instance="r:1", process="router-1", type="history", status="ok"}
        values: 0+900x60
      - series: tertulia_router_rest_requests_total{job="tertulia-router", instance="r:1", process="router-1", method="GET", path="/v1/sync", status="200"}
        values: 0+60x60
      - series: tertulia_router_rest_requests_total{job="tertulia-router", instance="r:1", process="router-1", method="POST", path="/v1/attachments", status="503"}
        values: 0x20 0+20x40
    alert_rule_test:
      - {alertname: TertuliaApiFails, eval_time: 5m}
      - alertname: TertuliaApiFails
        eval_time: 14m
        exp_alerts:
          - exp_labels: {severity: critical, api: REST}
            exp_annotations:
              summary: 25% of what clients ask fails (REST)
              description: Reads, sign-ins and changes count alike. Clients are answered `unavailable`, `overloaded` or `internal`.
              runbook: docs/RECOVERY.md#alerts

  - name: many tokens are too old at first, and later no router takes any; nobody who is inside notices
    interval: 15s
    input_series:
      - series: tertulia_router_commands_total{job="tertulia-router", instance="r:1", process="router-1", type="hello", status="ok"}
        values: 0+30x40 1200x40
      - series: tertulia_router_commands_total{job="tertulia-router", instance="r:1", process="router-1", type="hello", status="token_expired"}
        values: 0+60x40 2400x40
      - series: tertulia_router_commands_total{job="tertulia-router", instance="r:1", process="router-1", type="hello", status="unauthorized"}
        values: 0+3x40 120+90x40
      - series: messages_sent_total{job="tertulia-router", instance="r:1", process="router-1", status="ok"}
        values: 0+980x80
    alert_rule_test:
      - {alertname: TertuliaSignInsFail, eval_time: 9m}
      - {alertname: TertuliaSendsFail, eval_time: 18m}
      - alertname: TertuliaSignInsFail
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Clients cannot sign in
              description: More than half of all `hello` are refused, 6 a second, and not because a token or an app is too old.
              runbook: docs/RECOVERY.md#alerts

  - name: nobody signs in but a client whose token is refused, and disabled users
    interval: 15s
    input_series:
      - series: tertulia_router_commands_total{job="tertulia-router", instance="r:1", process="router-1", type="hello", status="unauthorized"}
        values: 0+6x40
      - series: tertulia_router_commands_total{job="tertulia-router", instance="r:1", process="router-1", type="hello", status="forbidden"}
        values: 0+90x40
    alert_rule_test:
      - {alertname: TertuliaSignInsFail, eval_time: 9m}

  - name: a rush of clients is refused for a moment, and later a full router refuses for good; bad handshakes are no refusals
    interval: 15s
    input_series:
      - series: tertulia_router_handshakes_total{job="tertulia-router", instance="r:1", process="router-1", outcome="pace"}
        values: 0x2 900x80
      - series: tertulia_router_handshakes_total{job="tertulia-router", instance="r:1", process="router-1", outcome="no_key"}
        values: 0+50x80
      - series: tertulia_router_connections_refused_total{job="tertulia-router", instance="r:1", process="router-1", reason="full"}
        values: 0x38 0+30x40
    alert_rule_test:
      - {alertname: TertuliaConnectionsRefused, eval_time: 2m}
      - {alertname: TertuliaConnectionsRefused, eval_time: 5m}
      - alertname: TertuliaConnectionsRefused
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical, process: router-1}
            exp_annotations:
              summary: router-1 refuses clients
              description: It is full, or too many come at once or from one address, or it has no more files to open.
              runbook: docs/RECOVERY.md#alerts

  - name: one client in a thousand is slow, and later one in twenty
    interval: 15s
    input_series:
      - series: tertulia_router_pushes_total{job="tertulia-router", instance="r:1", process="router-1"}
        values: 0+3000x80
      - series: tertulia_router_pushes_dropped_total{job="tertulia-router", instance="r:1", process="router-1"}
        values: 0+3x39 120+150x40
    alert_rule_test:
      - {alertname: TertuliaPushesDropped, eval_time: 9m}
      - alertname: TertuliaPushesDropped
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: Clients do not keep up with their messages
              description: More than 1 % of all pushes are dropped, 10 a second; those clients have to sync again.
              runbook: docs/RECOVERY.md#alerts

  - name: Redis restarts, and later stays away
    interval: 15s
    input_series:
      - series: tertulia_node_presence_failures_total{job="tertulia-node", instance="n:1", process="node-1"}
        values: 0x2 2x36 2+1x40
    alert_rule_test:
      - {alertname: TertuliaRedisUnreachable, eval_time: 1m30s}
      - {alertname: TertuliaRedisUnreachable, eval_time: 5m}
      - alertname: TertuliaRedisUnreachable
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: Redis is away, or full
              description: Notifications and webhooks wait until it is back. Messages go on.
              runbook: docs/RECOVERY.md#alerts

  - name: one worker is cut off from Redis, and later both
    interval: 15s
    input_series:
      - series: tertulia_worker_queue_up{job="tertulia-worker", instance="w:1", process="worker-1", queue="push"}
        values: 1x3 0x80
      - series: tertulia_worker_queue_up{job="tertulia-worker", instance="w:2", process="worker-2", queue="push"}
        values: 1x39 0x40
    alert_rule_test:
      - {alertname: TertuliaRedisUnreachable, eval_time: 9m}
      - alertname: TertuliaRedisUnreachable
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: Redis is away, or full
              description: Notifications and webhooks wait until it is back. Messages go on.
              runbook: docs/RECOVERY.md#alerts

  - name: of two workers one is away, and later both
    interval: 15s
    input_series:
      - series: up{job="tertulia-worker", instance="w:1", process="worker-1"}
        values: 1x3 0x40
      - series: up{job="tertulia-worker", instance="w:2", process="worker-2"}
        values: 1x19 0x24
    alert_rule_test:
      - {alertname: TertuliaNoWorker, eval_time: 4m}
      - alertname: TertuliaNoWorker
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: No worker answers
              description: Notifications and webhooks wait until one does.
              runbook: docs/RECOVERY.md#alerts

  - name: a cluster without workers misses none
    interval: 15s
    input_series:
      - series: up{job="tertulia-node", instance="n:1", process="node-1"}
        values: 1x20
    alert_rule_test:
      - {alertname: TertuliaNoWorker, eval_time: 4m}

  - name: a job is tried twice, and later one waits for long
    interval: 15s
    input_series:
      - series: tertulia_queue_oldest_seconds{job="tertulia-worker", instance="w:1", process="worker-1", queue="push"}
        values: 0+15x3 0x10 0+15x30
      - series: tertulia_queue_oldest_seconds{job="tertulia-worker", instance="w:2", process="worker-2", queue="push"}
        values: 0+15x3 0x10 0+15x30
    alert_rule_test:
      - {alertname: TertuliaJobsLate, eval_time: 3m}
      - alertname: TertuliaJobsLate
        eval_time: 8m45s
        exp_alerts:
          - exp_labels: {severity: warning, queue: push}
            exp_annotations:
              summary: Jobs of the queue push are late
              description: The oldest has been to be done for 5m 0s.
              runbook: docs/RECOVERY.md#alerts

  - name: jobs are tried again, and later two are dead letters
    interval: 15s
    input_series:
      - series: tertulia_queue_depth{job="tertulia-worker", instance="w:1", process="worker-1", queue="webhook", state="retrying"}
        values: 9x40
      - series: tertulia_queue_depth{job="tertulia-worker", instance="w:1", process="worker-1", queue="webhook", state="dead"}
        values: 0x19 2x20
    alert_rule_test:
      - {alertname: TertuliaDeadLetters, eval_time: 4m}
      - alertname: TertuliaDeadLetters
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, queue: webhook}
            exp_annotations:
              summary: The queue webhook has 2 dead letters
              description: Workers have given these jobs up. Have them tried again, or drop them.
              runbook: docs/RECOVERY.md#alerts

  # In the cases below 4 % are slow at first, then 10 %.
  - name: deliveries
    interval: 15s
    input_series:
      - series: message_delivery_latency_seconds_bucket{job="tertulia-router", process="router-1", le="0.2"}
        values: 0+96x39 3840+90x40
      - series: message_delivery_latency_seconds_bucket{job="tertulia-router", process="router-1", le="0.5"}
        values: 0+100x80
      - series: message_delivery_latency_seconds_bucket{job="tertulia-router", process="router-1", le="+Inf"}
        values: 0+100x80
    alert_rule_test:
      - {alertname: TertuliaDeliverySlow, eval_time: 9m}
      - alertname: TertuliaDeliverySlow
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: Messages arrive late
              description: One in 20 needs more than 350ms from its commit to the recipient's session; 200 ms are the target.
              runbook: docs/RECOVERY.md#alerts

  - name: mailboxes change hands, and later one takes nothing; nothing is delivered, so nothing is slow
    interval: 15s
    input_series:
      - series: tertulia_node_delivery_lag_seconds{job="tertulia-node", instance="n:1", process="node-1"}
        values: 0x10 20 35 50 0x20 0+15x40
      - series: message_delivery_latency_seconds_bucket{job="tertulia-router", process="router-1", le="0.2"}
        values: 100x80
      - series: message_delivery_latency_seconds_bucket{job="tertulia-router", process="router-1", le="+Inf"}
        values: 100x80
    alert_rule_test:
      - {alertname: TertuliaDeliveryStands, eval_time: 3m15s}
      - {alertname: TertuliaDeliveryStands, eval_time: 4m30s}
      - {alertname: TertuliaDeliverySlow, eval_time: 14m}
      - alertname: TertuliaDeliveryStands
        eval_time: 14m
        exp_alerts:
          - exp_labels: {severity: critical, process: node-1}
            exp_annotations:
              summary: Messages do not arrive
              description: node-1 has one that a mailbox does not take, for 5m 15s now.
              runbook: docs/RECOVERY.md#alerts

  - name: answers
    interval: 15s
    input_series:
      - series: tertulia_router_rest_latency_seconds_bucket{job="tertulia-router", process="router-1", le="0.5"}
        values: 0+96x39 3840+90x40
      - series: tertulia_router_rest_latency_seconds_bucket{job="tertulia-router", process="router-1", le="1"}
        values: 0+100x80
      - series: tertulia_router_rest_latency_seconds_bucket{job="tertulia-router", process="router-1", le="+Inf"}
        values: 0+100x80
      - series: tertulia_router_command_latency_seconds_bucket{job="tertulia-router", process="router-1", type="dm:send", le="0.5"}
        values: 0+100x80
      - series: tertulia_router_command_latency_seconds_bucket{job="tertulia-router", process="router-1", type="dm:send", le="+Inf"}
        values: 0+100x80
    alert_rule_test:
      - {alertname: TertuliaApiSlow, eval_time: 9m}
      - alertname: TertuliaApiSlow
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: warning, api: REST}
            exp_annotations:
              summary: Clients wait for answers (REST)
              description: One in 20 is answered after more than 750ms; 500 ms are the target.
              runbook: docs/RECOVERY.md#alerts

  - name: commits
    interval: 15s
    input_series:
      - series: tertulia_node_commit_seconds_bucket{job="tertulia-node", process="node-1", le="0.05"}
        values: 0+96x39 3840+90x40
      - series: tertulia_node_commit_seconds_bucket{job="tertulia-node", process="node-1", le="0.1"}
        values: 0+100x80
      - series: tertulia_node_commit_seconds_bucket{job="tertulia-node", process="node-1", le="+Inf"}
        values: 0+100x80
    alert_rule_test:
      - {alertname: TertuliaQueriesSlow, eval_time: 9m}
      - alertname: TertuliaQueriesSlow
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: warning, query: commit}
            exp_annotations:
              summary: The stores are slow (commit)
              description: One query in 20 takes more than 75ms; 50 ms are the target.
              runbook: docs/RECOVERY.md#alerts

  - name: notifications; webhooks are not meant
    interval: 15s
    input_series:
      - series: tertulia_worker_job_age_seconds_bucket{job="tertulia-worker", process="worker-1", queue="push", le="5"}
        values: 0+96x39 3840+90x40
      - series: tertulia_worker_job_age_seconds_bucket{job="tertulia-worker", process="worker-1", queue="push", le="10"}
        values: 0+100x80
      - series: tertulia_worker_job_age_seconds_bucket{job="tertulia-worker", process="worker-1", queue="push", le="+Inf"}
        values: 0+100x80
      - series: tertulia_worker_job_age_seconds_bucket{job="tertulia-worker", process="worker-1", queue="webhook", le="10"}
        values: 0x80
      - series: tertulia_worker_job_age_seconds_bucket{job="tertulia-worker", process="worker-1", queue="webhook", le="+Inf"}
        values: 0+100x80
    alert_rule_test:
      - {alertname: TertuliaPushSlow, eval_time: 9m}
      - alertname: TertuliaPushSlow
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: Devices are notified late
              description: One notification in 20 takes more than 7.5s after it was decided on; 5 s are the target.
              runbook: docs/RECOVERY.md#alerts
