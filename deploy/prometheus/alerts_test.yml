# promtool test rules alerts_test.yml
#
# Each alert has a case that fires and one that does not, usually because the same fault is brief or small. The burn-rate
# alerts are in objectives_test.yml.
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
  - name: a process restarts, and later stays down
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
              summary: worker-1 is not responding
              description: Scrapes of w:1 have failed for a minute. Other processes with the same role, if any, have taken over its work. Restart it.
              runbook: docs/operate/recovery.md#alerts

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
              description: It expires in 13d 23h 55m 0s. Connections between this process and its peers will then fail.
              runbook: docs/operate/recovery.md#alerts

  - name: a renewal takes five minutes, and a later one fails
    interval: 1m
    input_series:
      - series: tertulia_certificate_renewal_pending{job="tertulia-router", instance="r:1", process="router-1"}
        values: 1x4 0x4 1x20
    alert_rule_test:
      - {alertname: TertuliaCertificateNotRenewed, eval_time: 15m}
      - alertname: TertuliaCertificateNotRenewed
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: critical, process: router-1}
            exp_annotations:
              summary: router-1 cannot renew its certificate
              description: No node has issued one for ten minutes. Once the old one expires, the process can open no connection.
              runbook: docs/operate/recovery.md#alerts

  - name: a standby is down for half a minute, and later stays down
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
              description: Messages are acknowledged with too few copies (1 missing).
              runbook: docs/operate/recovery.md#alerts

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
              summary: node-1 keeps restarting
              description: It started 3 times in 15 minutes. The log lines before each start give the reason.
              runbook: docs/operate/recovery.md#alerts

  - name: one of three nodes is down, then two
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
              summary: "No majority of nodes: only 1 responding"
              description: The slots of failed nodes cannot fail over until more than half of all nodes are running.
              runbook: docs/operate/recovery.md#alerts

  - name: a node restarts, and later stays down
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
              summary: A node has lost contact with 1 of its peers
              description: A node is down, stopping, or cut off from the others.
              runbook: docs/operate/recovery.md#alerts

  - name: slots change owner, and later are not served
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
              summary: 20 slots are not served
              description: Commands for their conversations are held, then fail with `unavailable`.
              runbook: docs/operate/recovery.md#alerts

  - name: a new node is not scraped yet, and later another node dies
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
              summary: 170 slots are not served
              description: Commands for their conversations are held, then fail with `unavailable`.
              runbook: docs/operate/recovery.md#alerts

  - name: a node is no longer a target, and its slots stay without an owner
    interval: 15s
    input_series:
      - series: up{job="tertulia-node", process="node-1"}
        values: 1x20
      - series: tertulia_node_slots{job="tertulia-node", process="node-1"}
        values: 16x20
      - series: tertulia_node_slots_owned{job="tertulia-node", process="node-1"}
        values: 8x20
      - series: tertulia_node_slots_serving{job="tertulia-node", process="node-1"}
        values: 8x20
      - series: tertulia_node_nodes_absent{job="tertulia-node", process="node-1"}
        values: 0x9 1x10
    alert_rule_test:
      - {alertname: TertuliaSlotsNotServed, eval_time: 2m}
      - alertname: TertuliaSlotsNotServed
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: 8 slots are not served
              description: Commands for their conversations are held, then fail with `unavailable`.
              runbook: docs/operate/recovery.md#alerts

  - name: one of two routers dies, and later the other loses all nodes
    interval: 15s
    input_series:
      - series: tertulia_routing_links_up{job="tertulia-router", process="router-1"}
        values: 3x3 stale
      - series: tertulia_routing_links_up{job="tertulia-router", process="router-2"}
        values: 3x15 0x10
      - series: tertulia_routing_links_up{job="tertulia-worker", process="worker-1"}
        values: 3x25
    alert_rule_test:
      - {alertname: TertuliaNoRouter, eval_time: 3m30s}
      - alertname: TertuliaNoRouter
        eval_time: 5m30s
        exp_alerts:
          - exp_labels: {severity: critical, part: routers}
            exp_annotations:
              summary: No router can serve clients
              description: No router is both responding and connected to a node. Nobody can chat.
              runbook: docs/operate/recovery.md#alerts

  - name: a router loses a node briefly, and later for good
    interval: 15s
    input_series:
      - series: tertulia_node_slots_serving{job="tertulia-node", process="node-1"}
        values: 8x40
      - series: tertulia_node_slots_serving{job="tertulia-node", process="node-2"}
        values: 8x40
      - series: tertulia_routing_links_up{job="tertulia-router", process="router-1"}
        values: 2x3 1x3 2x7 1x20
    alert_rule_test:
      - {alertname: TertuliaNodeUnreachable, eval_time: 3m30s}
      - alertname: TertuliaNodeUnreachable
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, process: router-1}
            exp_annotations:
              summary: router-1 cannot reach every node
              description: It is connected to 1 of the nodes, and more than that serve slots. Its requests to the others fail.
              runbook: docs/operate/recovery.md#alerts

  - name: a router never reaches a node; one that is down is left to another alert
    interval: 15s
    input_series:
      - series: tertulia_node_slots_serving{job="tertulia-node", process="node-1"}
        values: 8x40
      - series: tertulia_node_slots_serving{job="tertulia-node", process="node-2"}
        values: 8x40
      - series: up{job="tertulia-router", process="router-1"}
        values: 1x20
      - series: up{job="tertulia-router", process="router-2"}
        values: 0x20
    alert_rule_test:
      - alertname: TertuliaNodeUnreachable
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, process: router-1}
            exp_annotations:
              summary: router-1 cannot reach every node
              description: It is connected to 0 of the nodes, and more than that serve slots. Its requests to the others fail.
              runbook: docs/operate/recovery.md#alerts

  - name: a store restarts, and later stays down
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
              description: Slots in that store accept no messages. The node's log has the error.
              runbook: docs/operate/recovery.md#alerts

  - name: a store is idle, then busy, and later a commit hangs
    interval: 15s
    input_series:
      - series: tertulia_node_commit_seconds_bucket{job="tertulia-node", process="node-1", store="1", le="2.5"}
        values: 0x12 100+100x12 1300x20
      - series: tertulia_node_commit_seconds_count{job="tertulia-node", process="node-1", store="1"}
        values: 0x12 100+100x12 1300x20
      - series: tertulia_node_lane_queued_bytes{job="tertulia-node", process="node-1", store="1"}
        values: 0x12 500x33
    alert_rule_test:
      - {alertname: TertuliaStoreStalled, eval_time: 3m}
      - {alertname: TertuliaStoreStalled, eval_time: 6m}
      - alertname: TertuliaStoreStalled
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, process: node-1, store: "1"}
            exp_annotations:
              summary: Commits of node-1 to store 1 hang
              description: They take more than 2.5 s or do not end. Sends to the slots in that store fail.
              runbook: docs/operate/recovery.md#alerts

  - name: one commit times out, and later all do
    interval: 15s
    input_series:
      - series: tertulia_node_commit_seconds_bucket{job="tertulia-node", process="node-1", store="1", le="2.5"}
        values: 100x40
      - series: tertulia_node_commit_seconds_count{job="tertulia-node", process="node-1", store="1"}
        values: 100x3 101x12 102+1x23
      - series: tertulia_node_lane_queued_bytes{job="tertulia-node", process="node-1", store="1"}
        values: 0x40
    alert_rule_test:
      - {alertname: TertuliaStoreStalled, eval_time: 2m30s}
      - alertname: TertuliaStoreStalled
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, process: node-1, store: "1"}
            exp_annotations:
              summary: Commits of node-1 to store 1 hang
              description: They take more than 2.5 s or do not end. Sends to the slots in that store fail.
              runbook: docs/operate/recovery.md#alerts

  - name: a node is deposed once, and later repeatedly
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
              summary: node-1 keeps losing its slots
              description: Stores refused its commits 2 times in 15 minutes because other nodes had taken over its slots. No message is lost.
              runbook: docs/operate/recovery.md#alerts

  - name: a deposed node is restarted, and later deposed twice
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
              summary: node-1 keeps losing its slots
              description: Stores refused its commits 2 times in 15 minutes because other nodes had taken over its slots. No message is lost.
              runbook: docs/operate/recovery.md#alerts

  - name: the first mailbox gap fires; a missed scrape does not count the same gap again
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
              summary: Mailboxes are missing committed events
              description: A store has lost data, for example in a failover to a lagging standby.
              runbook: docs/operate/recovery.md#alerts
      - {alertname: TertuliaInboxGaps, eval_time: 20m}
      - {alertname: TertuliaInboxGaps, eval_time: 27m}

  - name: a pool is fully used briefly, and later almost constantly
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
              summary: node-1 is running out of connections to store 1
              description: 100% of the connections in its pool `reads` are busy. The target is at most 80%.
              runbook: docs/operate/recovery.md#alerts

  - name: one node loses packets, one has long round trips, and an idle one loses a stray packet
    interval: 15s
    input_series:
      - series: tertulia_rpc_packets_total{process="node-1"}
        values: 0+1000x60
      - series: tertulia_rpc_packets_lost_total{process="node-1"}
        values: 0+50x60
      - series: tertulia_rpc_round_trip_seconds_sum{process="node-2"}
        values: 0+3x60
      - series: tertulia_rpc_round_trip_seconds_count{process="node-2"}
        values: 0+15x60
      - series: tertulia_rpc_packets_total{process="node-3"}
        values: 0+20x60
      - series: tertulia_rpc_packets_lost_total{process="node-3"}
        values: 0+1x60
    alert_rule_test:
      - {alertname: TertuliaNetworkPoor, eval_time: 30s}
      - alertname: TertuliaNetworkPoor
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, process: node-1}
            exp_annotations:
              summary: The network of node-1 is poor
              description: It loses over 2% of its packets to other processes, or round trips take over 100 ms on average.
              runbook: docs/operate/recovery.md#alerts
          - exp_labels: {severity: warning, process: node-2}
            exp_annotations:
              summary: The network of node-2 is poor
              description: It loses over 2% of its packets to other processes, or round trips take over 100 ms on average.
              runbook: docs/operate/recovery.md#alerts

  - name: one node's disk is slow, one is nearly full, and one is well
    interval: 15s
    input_series:
      - series: tertulia_node_raft_sync_seconds_sum{process="node-1"}
        values: 0+1x60
      - series: tertulia_node_raft_sync_seconds_count{process="node-1"}
        values: 0+2x60
      - series: tertulia_node_disk_free_bytes{process="node-2"}
        values: 1000000x60
      - series: tertulia_node_raft_sync_seconds_sum{process="node-3"}
        values: 0+0.01x60
      - series: tertulia_node_raft_sync_seconds_count{process="node-3"}
        values: 0+2x60
      - series: tertulia_node_disk_free_bytes{process="node-3"}
        values: 1000000000x60
    alert_rule_test:
      - {alertname: TertuliaNodeDiskPoor, eval_time: 30s}
      - alertname: TertuliaNodeDiskPoor
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, process: node-1}
            exp_annotations:
              summary: The disk of node-1 is slow or nearly full
              description: Syncs of its Raft log take over 250 ms, which delays fail-overs, or less than 100 MiB are free. A node exits when its disk is full.
              runbook: docs/operate/recovery.md#alerts
          - exp_labels: {severity: warning, process: node-2}
            exp_annotations:
              summary: The disk of node-2 is slow or nearly full
              description: Syncs of its Raft log take over 250 ms, which delays fail-overs, or less than 100 MiB are free. A node exits when its disk is full.
              runbook: docs/operate/recovery.md#alerts

  - name: a finding that all nodes report is one alert, as severe as the finding
    interval: 15s
    input_series:
      - series: tertulia_node_findings{process="node-1",subject="bucket",kind="problem"}
        values: 0 1 0
      - series: tertulia_node_findings{process="node-2",subject="bucket",kind="problem"}
        values: 0 1 0
      - series: tertulia_node_findings{process="node-1",subject="backups",kind="warning"}
        values: 0 1 0
    alert_rule_test:
      - alertname: TertuliaFinding
        eval_time: 15s
        exp_alerts:
          - exp_labels: {severity: critical, subject: bucket, kind: problem}
            exp_annotations:
              summary: "The cluster reports a problem: bucket"
              description: The console and tertuliactl doctor have its cause and its fix.
              runbook: docs/operate/recovery.md#alerts
          - exp_labels: {severity: warning, subject: backups, kind: warning}
            exp_annotations:
              summary: "The cluster reports a warning: backups"
              description: The console and tertuliactl doctor have its cause and its fix.
              runbook: docs/operate/recovery.md#alerts
      - {alertname: TertuliaFinding, eval_time: 30s}

  - name: a move is aborted and retried successfully, and later only aborted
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
              summary: Slot moves between stores are failing
              description: Moves were aborted in the last 10 minutes, and none completed.
              runbook: docs/operate/recovery.md#alerts

  - name: sends fail occasionally, and later 2 % fail constantly; forbidden sends are not failures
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
              description: Clients receive `unavailable`, `overloaded` or `internal`, and retry.
              runbook: docs/operate/recovery.md#alerts

  - name: with no sends, reads fail occasionally, and later 10 % fail constantly; refused requests are not failures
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
              summary: 10% of client requests fail (commands)
              description: This counts reads, sign-ins and writes. Clients receive `unavailable`, `overloaded` or `internal`.
              runbook: docs/operate/recovery.md#alerts

  - name: file requests fail, which are not commands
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
              summary: 25% of client requests fail (REST)
              description: This counts reads, sign-ins and writes. Clients receive `unavailable`, `overloaded` or `internal`.
              runbook: docs/operate/recovery.md#alerts

  - name: many tokens have expired, and later routers reject all tokens; signed-in clients are unaffected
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
              description: More than half of all `hello` commands fail (6 a second), not counting expired tokens, outdated apps and disabled users.
              runbook: docs/operate/recovery.md#alerts

  - name: the only sign-ins come from one client with a rejected token and from disabled users
    interval: 15s
    input_series:
      - series: tertulia_router_commands_total{job="tertulia-router", instance="r:1", process="router-1", type="hello", status="unauthorized"}
        values: 0+6x40
      - series: tertulia_router_commands_total{job="tertulia-router", instance="r:1", process="router-1", type="hello", status="forbidden"}
        values: 0+90x40
    alert_rule_test:
      - {alertname: TertuliaSignInsFail, eval_time: 9m}

  - name: an issuer's keys cannot be fetched once, and later never
    interval: 15s
    input_series:
      - series: tertulia_router_jwks_fetches_total{job="tertulia-router", process="router-1", issuer="app", outcome="failed"}
        values: 1x3 2x20 3+1x20
    alert_rule_test:
      - {alertname: TertuliaKeysNotFetched, eval_time: 4m30s}
      - alertname: TertuliaKeysNotFetched
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, process: router-1, issuer: app}
            exp_annotations:
              summary: router-1 cannot fetch the keys of the issuer app
              description: Only tokens signed with a key that it has cached are accepted. After a restart, none are.
              runbook: docs/operate/recovery.md#alerts

  - name: a burst of clients is refused briefly, and later a router stays full; invalid handshakes do not count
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
              summary: router-1 is refusing clients
              description: The router is full, has reached its open-file limit, or is getting too many connections at once or from one address.
              runbook: docs/operate/recovery.md#alerts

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
              summary: Clients are not keeping up with their messages
              description: More than 1% of pushes are dropped (10 a second). The affected clients must resync.
              runbook: docs/operate/recovery.md#alerts

  - name: Redis restarts, and later stays down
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
              summary: Redis is unreachable or full
              description: Notifications and webhooks wait until it recovers. Messages are still delivered.
              runbook: docs/operate/recovery.md#alerts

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
              summary: Redis is unreachable or full
              description: Notifications and webhooks wait until it recovers. Messages are still delivered.
              runbook: docs/operate/recovery.md#alerts

  - name: the Redis shard of one queue is down
    interval: 15s
    input_series:
      - series: tertulia_worker_queue_up{job="tertulia-worker", process="worker-1", queue="push"}
        values: 1x20
      - series: tertulia_worker_queue_up{job="tertulia-worker", process="worker-1", queue="webhook"}
        values: 0x20
    alert_rule_test:
      - alertname: TertuliaRedisUnreachable
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: Redis is unreachable or full
              description: Notifications and webhooks wait until it recovers. Messages are still delivered.
              runbook: docs/operate/recovery.md#alerts

  - name: one of two workers is down, and later both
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
              summary: No worker is responding
              description: Notifications and webhooks wait until a worker is running.
              runbook: docs/operate/recovery.md#alerts

  - name: a cluster configured without workers raises no alert
    interval: 15s
    input_series:
      - series: up{job="tertulia-node", instance="n:1", process="node-1"}
        values: 1x20
      - series: tertulia_node_webhooks_waiting{job="tertulia-node", instance="n:1", process="node-1"}
        values: 0x20
    alert_rule_test:
      - {alertname: TertuliaNoWorker, eval_time: 4m}

  - name: webhooks wait while a worker runs, and later no worker is a target
    interval: 15s
    input_series:
      - series: tertulia_node_webhooks_waiting{job="tertulia-node", process="node-1"}
        values: 5x30
      - series: tertulia_node_notifications_waiting{job="tertulia-node", process="node-1"}
        values: 0x30
      - series: up{job="tertulia-worker", process="worker-1"}
        values: 1x15 stale
    alert_rule_test:
      - {alertname: TertuliaNoWorker, eval_time: 3m}
      - alertname: TertuliaNoWorker
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: No worker is responding
              description: Notifications and webhooks wait until a worker is running.
              runbook: docs/operate/recovery.md#alerts

  - name: webhooks are sent, then wait for a retry, and later no worker sees them
    interval: 15s
    input_series:
      - series: tertulia_node_webhooks_offered_total{job="tertulia-node", process="node-1"}
        values: 0+5x110
      - series: tertulia_worker_jobs_total{job="tertulia-worker", process="worker-1", queue="webhook", outcome="sent"}
        values: 0+5x31 155x80
      - series: tertulia_queue_depth{job="tertulia-worker", process="worker-1", queue="webhook", state="retrying"}
        values: 0x31 3x39 0x40
    alert_rule_test:
      - {alertname: TertuliaQueueStalled, eval_time: 7m}
      - {alertname: TertuliaQueueStalled, eval_time: 17m}
      - alertname: TertuliaQueueStalled
        eval_time: 24m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Jobs are queued, but no worker takes them
              description: Notifications or webhooks wait. The workers may use another Redis than the nodes, or lack the settings for these jobs.
              runbook: docs/operate/recovery.md#alerts

  - name: a worker sends webhooks, but no notifications
    interval: 15s
    input_series:
      - series: tertulia_node_notifications_offered_total{job="tertulia-node", process="node-1"}
        values: 0+5x30
      - series: tertulia_worker_jobs_total{job="tertulia-worker", process="worker-1", queue="webhook", outcome="sent"}
        values: 0+5x30
    alert_rule_test:
      - alertname: TertuliaQueueStalled
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Jobs are queued, but no worker takes them
              description: Notifications or webhooks wait. The workers may use another Redis than the nodes, or lack the settings for these jobs.
              runbook: docs/operate/recovery.md#alerts

  - name: a job is retried once, and later a job waits a long time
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
              summary: Jobs in the queue push are late
              description: The oldest job has been pending for 5m 0s.
              runbook: docs/operate/recovery.md#alerts

  - name: jobs are retried, and later two are dead letters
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
              description: Workers have given up on these jobs. Retry or drop them.
              runbook: docs/operate/recovery.md#alerts

  # In the cases below, 4 % of the samples are slow at first, then 10 %.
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
              description: The 95th percentile from the sender's router to the recipient's socket is 350ms. The target is 200 ms.
              runbook: docs/operate/recovery.md#alerts

  - name: mailboxes change owner, and later one accepts nothing; without deliveries, latency shows nothing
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
              summary: Message delivery is stalled
              description: node-1 has a message that a mailbox has not accepted for 5m 15s.
              runbook: docs/operate/recovery.md#alerts

  - name: responses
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
              summary: Responses to clients are slow (REST)
              description: The 95th percentile of response time is 750ms. The target is 500 ms.
              runbook: docs/operate/recovery.md#alerts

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
              description: The 95th percentile of query time is 75ms. The target is 50 ms.
              runbook: docs/operate/recovery.md#alerts

  - name: a few refused notifications, then half
    interval: 15s
    input_series:
      - series: tertulia_worker_push_results_total{job="tertulia-worker", provider="expo", push_app="default", outcome="sent"}
        values: 0+10x80
      - series: tertulia_worker_push_results_total{job="tertulia-worker", provider="expo", push_app="default", outcome="refused"}
        values: 0+1x39 40+10x40
    alert_rule_test:
      - {alertname: TertuliaPushRefused, eval_time: 9m}
      - alertname: TertuliaPushRefused
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: warning, provider: expo, push_app: default}
            exp_annotations:
              summary: expo refuses notifications of the app default
              description: More than a quarter are refused, and are not retried. Check the app's credentials.
              runbook: docs/operate/recovery.md#alerts

  - name: notifications; webhooks do not count
    interval: 15s
    input_series:
      - series: tertulia_worker_push_latency_seconds_bucket{job="tertulia-worker", process="worker-1", le="5"}
        values: 0+96x39 3840+90x40
      - series: tertulia_worker_push_latency_seconds_bucket{job="tertulia-worker", process="worker-1", le="10"}
        values: 0+100x80
      - series: tertulia_worker_push_latency_seconds_bucket{job="tertulia-worker", process="worker-1", le="+Inf"}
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
              description: The 95th percentile from the commit to the push service's answer is 7.5s. The target is 5 s.
              runbook: docs/operate/recovery.md#alerts
