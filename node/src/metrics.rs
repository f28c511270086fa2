//! Names and descriptions of the node's metrics.

use metrics::{Unit, counter, describe_counter, describe_gauge, describe_histogram};
use tertulia_shard_map::AbortReason;

pub const COMMIT_SECONDS: &str = "tertulia_node_commit_seconds";
pub const COMMIT_EVENTS: &str = "tertulia_node_commit_events";
pub const FENCED_BATCHES_TOTAL: &str = "tertulia_node_fenced_batches_total";
pub const DUPLICATE_BATCHES_TOTAL: &str = "tertulia_node_duplicate_batches_total";
pub const LANE_REOPEN_FAILURES_TOTAL: &str = "tertulia_node_lane_reopen_failures_total";
pub const STORE_COPIES_MISSING: &str = "tertulia_node_store_copies_missing";
pub const STORE_SIZE_BYTES: &str = "tertulia_node_store_size_bytes";
pub const FINDINGS: &str = "tertulia_node_findings";
pub const RESTORABLE_SECONDS: &str = "tertulia_node_restorable_timestamp_seconds";
pub const DATA_BYTES: &str = "tertulia_node_data_bytes";
pub const RAFT_SYNC_SECONDS: &str = "tertulia_node_raft_sync_seconds";
pub const DISK_FREE_BYTES: &str = "tertulia_node_disk_free_bytes";
pub const DISK_SIZE_BYTES: &str = "tertulia_node_disk_size_bytes";
pub const LANE_QUEUED_BYTES: &str = "tertulia_node_lane_queued_bytes";
pub const QUERY_SECONDS: &str = "tertulia_node_query_seconds";
pub const QUERY_FAILURES_TOTAL: &str = "tertulia_node_query_failures_total";
pub const SEARCH_SECONDS: &str = "tertulia_node_search_seconds";
pub const STANDBY_READS_TOTAL: &str = "tertulia_node_standby_reads_total";
pub const POOL_CONNECTIONS: &str = "tertulia_node_pool_connections";
pub const FOLD_SECONDS: &str = "tertulia_node_fold_seconds";
pub const COMMIT_MARKS: &str = "tertulia_node_commit_marks";
pub const MARK_ROWS_TOTAL: &str = "tertulia_node_mark_rows_total";
pub const FOLD_ITEMS: &str = "tertulia_node_fold_items";
pub const FOLD_ROWS: &str = "tertulia_node_fold_rows";
pub const INBOX_GAPS_TOTAL: &str = "tertulia_node_inbox_gaps_total";
pub const REPORTS_FILED_TOTAL: &str = "tertulia_node_reports_filed_total";
pub const MESSAGES_REMOVED_TOTAL: &str = "tertulia_node_messages_removed_total";
pub const RETENTION_EVENTS_TOTAL: &str = "tertulia_node_retention_events_total";
pub const RETENTION_LAG_SECONDS: &str = "tertulia_node_retention_lag_seconds";
pub const SCHEDULED_TOTAL: &str = "tertulia_node_scheduled_total";
pub const PUSHES_TOTAL: &str = "tertulia_node_pushes_total";
pub const EPHEMERAL_DROPPED_TOTAL: &str = "tertulia_node_ephemeral_dropped_total";
pub const ATTACHED_SESSIONS: &str = "tertulia_node_attached_sessions";
pub const PRESENCE_FAILURES_TOTAL: &str = "tertulia_node_presence_failures_total";
pub const PRESENCE_WATCHES: &str = "tertulia_node_presence_watches";
pub const PRESENCE_WATCHES_REFUSED_TOTAL: &str = "tertulia_node_presence_watches_refused_total";
pub const SLOTS: &str = "tertulia_node_slots";
pub const SLOT_EVENTS_PER_SECOND: &str = "tertulia_node_slot_events_per_second";
pub const LEADING: &str = "tertulia_node_leading";
pub const SLOTS_OWNED: &str = "tertulia_node_slots_owned";
pub const DELIVERY_LAG_SECONDS: &str = "tertulia_node_delivery_lag_seconds";
pub const STREAMS_BEHIND: &str = "tertulia_node_streams_behind";
pub const SLOTS_SERVING: &str = "tertulia_node_slots_serving";
pub const NODES_ABSENT: &str = "tertulia_node_nodes_absent";
pub const SLOTS_REASSIGNED_TOTAL: &str = "tertulia_node_slots_reassigned_total";
pub const SLOTS_MOVED_TOTAL: &str = "tertulia_node_slots_moved_total";
pub const MOVES_ABORTED_TOTAL: &str = "tertulia_node_moves_aborted_total";
pub const NOTIFICATIONS_WAITING: &str = "tertulia_node_notifications_waiting";
pub const NOTIFICATIONS_OFFERED_TOTAL: &str = "tertulia_node_notifications_offered_total";
pub const NOTIFICATION_OFFER_FAILURES_TOTAL: &str = "tertulia_node_notification_offer_failures_total";
pub const WEBHOOKS_WAITING: &str = "tertulia_node_webhooks_waiting";
pub const WEBHOOKS_OFFERED_TOTAL: &str = "tertulia_node_webhooks_offered_total";
pub const WEBHOOK_OFFER_FAILURES_TOTAL: &str = "tertulia_node_webhook_offer_failures_total";
pub const WEBHOOK_USERS_FORGOTTEN_TOTAL: &str = "tertulia_node_webhook_users_forgotten_total";
pub const MOVE_SEALED_SECONDS: &str = "tertulia_node_move_sealed_seconds";
pub const CACHE_REQUESTS_TOTAL: &str = "tertulia_node_cache_requests_total";
pub const CACHE_FAILURES_TOTAL: &str = "tertulia_node_cache_failures_total";

/// The unlabelled counters that alerts use. They are registered at start, so that the first error shows as an increase
/// from 0.
const ALERTING: [&str; 6] = [
    INBOX_GAPS_TOTAL,
    PRESENCE_FAILURES_TOTAL,
    PRESENCE_WATCHES_REFUSED_TOTAL,
    SLOTS_MOVED_TOTAL,
    NOTIFICATION_OFFER_FAILURES_TOTAL,
    WEBHOOK_OFFER_FAILURES_TOTAL,
];
/// The reasons for which a node itself aborts a move. Aborts by operators are not counted here.
const ABORTED_FOR: [AbortReason; 4] = [
    AbortReason::TimelineChanged,
    AbortReason::Stalled,
    AbortReason::VerificationFailed,
    AbortReason::StoreUnavailable,
];

/// The value of the metric label for an abort reason.
pub const fn abort_reason(reason: AbortReason) -> &'static str {
    match reason {
        AbortReason::Operator => "operator",
        AbortReason::TimelineChanged => "timeline_changed",
        AbortReason::Stalled => "stalled",
        AbortReason::VerificationFailed => "verification_failed",
        AbortReason::StoreUnavailable => "store_unavailable",
    }
}

/// Gives every metric its description, for the scraper. Once, after the recorder is installed.
pub fn describe() {
    describe_stores();
    describe_mailboxes();
    describe_slots();
    describe_disks();
    describe_gauge!(
        FINDINGS,
        Unit::Count,
        "Open findings of the cluster's routine checks, by {subject} and {kind}: problem or warning. All nodes have the same"
    );
    for name in ALERTING {
        counter!(name).increment(0);
    }
    for reason in ABORTED_FOR {
        counter!(MOVES_ABORTED_TOTAL, "reason" => abort_reason(reason)).increment(0);
    }
}

fn describe_stores() {
    describe_histogram!(
        COMMIT_SECONDS,
        Unit::Seconds,
        "Time from sending a group of events to the store until it is committed, by {store}"
    );
    describe_histogram!(COMMIT_EVENTS, Unit::Count, "Events in one group commit, by {store}");
    describe_counter!(
        FENCED_BATCHES_TOTAL,
        Unit::Count,
        "Group commits rejected by the fence because this node no longer owns a slot, by {store}"
    );
    describe_counter!(
        DUPLICATE_BATCHES_TOTAL,
        Unit::Count,
        "Group commits rejected because they contained a client's retry of a committed event, by {store}. Their other \
         events are committed immediately afterwards. Each logs a harmless `a duplicate or a stale seq` line in \
         Postgres"
    );
    describe_counter!(
        LANE_REOPEN_FAILURES_TOTAL,
        Unit::Count,
        "Failed attempts to reach a store for writing, by {store}"
    );
    describe_gauge!(
        STORE_COPIES_MISSING,
        Unit::Count,
        "Copies required before a commit is acknowledged (stores.N.copies) that are missing, by {store}"
    );
    describe_gauge!(LANE_QUEUED_BYTES, Unit::Bytes, "Size of the commands waiting to be committed, by {store}");
    describe_histogram!(
        QUERY_SECONDS,
        Unit::Seconds,
        "Latency of client reads, including the wait for a connection, by {store} and {query}"
    );
    describe_histogram!(
        SEARCH_SECONDS,
        Unit::Seconds,
        "Duration of search index operations, by {store} and {step}: find, index, tidy"
    );
    describe_counter!(
        QUERY_FAILURES_TOTAL,
        Unit::Count,
        "Failed client reads, by {store} and {query}: no connection was free, or the store returned an error or timed \
         out"
    );
    describe_counter!(
        STANDBY_READS_TOTAL,
        Unit::Count,
        "Reads eligible for a standby, by {store} and {outcome}: answered (served by a standby), behind (served by \
         the primary because the standby lagged), away (served by the primary because no standby responded in time)"
    );
    describe_gauge!(
        POOL_CONNECTIONS,
        Unit::Count,
        "Connections to a {store}, by {pool} (reads: client reads; loads: state that owners load before writing) and \
         {state}: max, busy, waiting (requests waiting for a connection)"
    );
    describe_histogram!(
        FOLD_SECONDS,
        Unit::Seconds,
        "Time from sending a batch of inbox rows to the store until it is committed, by {store}"
    );
    describe_histogram!(
        FOLD_ITEMS,
        Unit::Count,
        "Events and marks in one round of inbox updates, counted for each recipient, by {store}"
    );
    describe_histogram!(
        FOLD_ROWS,
        Unit::Count,
        "Inbox rows in one commit, by {store}. Items within `node.write_behind_ms` share a row's write"
    );
    describe_histogram!(COMMIT_MARKS, Unit::Count, "Read and delivery marks in one commit, by {store}");
    describe_counter!(
        MARK_ROWS_TOTAL,
        Unit::Count,
        "Members' rows written for marks, by {store}. Marks within `node.write_behind_ms` share a write"
    );
    describe_counter!(
        CACHE_REQUESTS_TOTAL,
        Unit::Count,
        "Cache lookups, by {kind} (always page) and {outcome}: hit, shared (joined another reader's load), miss, \
         stale (changed since it was cached), invalid (corrupt, or another owner's entry), skipped (Redis was bypassed or did \
         not respond)"
    );
    describe_counter!(
        CACHE_FAILURES_TOTAL,
        Unit::Count,
        "Failed Redis cache operations, by {operation}: read, write, dropped (too many pending writes), full \
         (cache.bytes_max was reached)"
    );
}

fn describe_mailboxes() {
    describe_counter!(REPORTS_FILED_TOTAL, Unit::Count, "Reports filed, by {kind}: message, user, conversation, held");
    describe_counter!(MESSAGES_REMOVED_TOTAL, Unit::Count, "Messages deleted by bulk removals");
    describe_counter!(
        RETENTION_EVENTS_TOTAL,
        Unit::Count,
        "Events processed by retention, by {what}: disappeared (a timer ran out), expired (no longer readable), \
         removed (the row was deleted)"
    );
    describe_gauge!(
        RETENTION_LAG_SECONDS,
        Unit::Seconds,
        "Longest time that any slot has been waiting for a retention step, by {store}"
    );
    describe_counter!(
        SCHEDULED_TOTAL,
        Unit::Count,
        "Attempts to send a scheduled message, by {outcome}: sent, refused, delayed"
    );
    describe_counter!(
        INBOX_GAPS_TOTAL,
        Unit::Count,
        "Deliveries that found events missing from a mailbox, which means that a store lost data"
    );
    describe_counter!(PUSHES_TOTAL, Unit::Count, "Events pushed to sessions through their routers");
    describe_counter!(
        EPHEMERAL_DROPPED_TOTAL,
        Unit::Count,
        "Typing, presence, signals and deltas dropped under load: a sign of overload"
    );
    describe_gauge!(ATTACHED_SESSIONS, Unit::Count, "Sessions attached to mailboxes of this node");
    describe_gauge!(
        PRESENCE_WATCHES,
        Unit::Count,
        "Pairs of a session and a user of this node whose presence it watches"
    );
    describe_counter!(
        PRESENCE_WATCHES_REFUSED_TOTAL,
        Unit::Count,
        "Watches of presence that node.presence_watches_max left no room for"
    );
    describe_counter!(PRESENCE_FAILURES_TOTAL, Unit::Count, "Failed presence writes to Redis");
    describe_gauge!(
        NOTIFICATIONS_WAITING,
        Unit::Count,
        "Unacknowledged messages with a pending push notification for users who have devices"
    );
    describe_counter!(
        NOTIFICATIONS_OFFERED_TOTAL,
        Unit::Count,
        "Notifications submitted to the queue, including retries"
    );
    describe_counter!(
        NOTIFICATION_OFFER_FAILURES_TOTAL,
        Unit::Count,
        "Failed attempts to enqueue notifications in Redis; they are retried"
    );
    describe_gauge!(
        WEBHOOKS_WAITING,
        Unit::Count,
        "Pending webhooks of conversations' events, for all receivers, counting only those held in memory"
    );
    describe_counter!(WEBHOOKS_OFFERED_TOTAL, Unit::Count, "Webhooks submitted to the queue, including retries");
    describe_counter!(
        WEBHOOK_OFFER_FAILURES_TOTAL,
        Unit::Count,
        "Failed attempts to enqueue webhooks in Redis; they are retried"
    );
    describe_counter!(
        WEBHOOK_USERS_FORGOTTEN_TOTAL,
        Unit::Count,
        "New-user webhooks dropped because too many were pending"
    );
}

fn describe_disks() {
    describe_gauge!(
        STORE_SIZE_BYTES,
        Unit::Bytes,
        "Size of a {store} on disk, without its write-ahead log. The Raft leader measures it; NaN on other nodes"
    );
    describe_gauge!(
        RESTORABLE_SECONDS,
        Unit::Seconds,
        "Up to when a restore from the bucket of `tertulia-setup --backups` would have every message, as Unix time. 0 if that is unknown, and NaN without such a bucket"
    );
    describe_gauge!(DATA_BYTES, Unit::Bytes, "Size of the files in this node's data folder");
    describe_histogram!(
        RAFT_SYNC_SECONDS,
        Unit::Seconds,
        "Time to write entries to the Raft log and sync them to disk"
    );
    describe_gauge!(DISK_FREE_BYTES, Unit::Bytes, "Free space on the file system of this node's data folder");
    describe_gauge!(DISK_SIZE_BYTES, Unit::Bytes, "Size of the file system of this node's data folder");
}

fn describe_slots() {
    describe_gauge!(SLOTS, Unit::Count, "Slots in the cluster");
    describe_gauge!(SLOTS_OWNED, Unit::Count, "Slots that the shard map assigns to this incarnation of the node");
    describe_gauge!(SLOTS_SERVING, Unit::Count, "Slots that this node has taken over in their store and is serving");
    describe_gauge!(
        SLOT_EVENTS_PER_SECOND,
        Unit::CountPerSecond,
        "Events appended per second to a slot of this node, by {rank}: max (the busiest slot), mean"
    );
    describe_gauge!(
        DELIVERY_LAG_SECONDS,
        Unit::Seconds,
        "Age of the oldest event in this node's slots that a mailbox has not acknowledged, less the time that its inbox row may wait; 0 if there is none"
    );
    describe_gauge!(
        STREAMS_BEHIND,
        Unit::Count,
        "Slot-to-slot delivery streams that read from the log because the receiving mailboxes are unreachable or slow"
    );
    describe_gauge!(LEADING, "1 if this node is the Raft leader, otherwise 0");
    describe_gauge!(NODES_ABSENT, Unit::Count, "Nodes that this node has not heard from for node.node_timeout_ms");
    describe_counter!(
        SLOTS_REASSIGNED_TOTAL,
        Unit::Count,
        "Slots that this node reassigned as leader, by {why}: take-over or balance"
    );
    describe_counter!(SLOTS_MOVED_TOTAL, Unit::Count, "Slots that this node moved to another store as leader");
    describe_counter!(MOVES_ABORTED_TOTAL, Unit::Count, "Moves that this node aborted as leader, by {reason}");
    describe_histogram!(MOVE_SEALED_SECONDS, Unit::Seconds, "Time during which a move blocked writes to its slots");
}
