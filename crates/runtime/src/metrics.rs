//! Names and descriptions of the metrics that every process has.
//!
//! In a description, here and in the other crates, `{label}` names a label that the metric has. `docs/reference/metrics.md` is made of them.

use metrics::{Unit, describe_counter, describe_gauge, describe_histogram};

pub const PROCESS_RESIDENT_MEMORY_BYTES: &str = "process_resident_memory_bytes";
/// Rendered by hand, see [`telemetry`](crate::telemetry).
pub const PROCESS_CPU_SECONDS_TOTAL: &str = "process_cpu_seconds_total";
pub(crate) const CPU_DESCRIPTION: &str = "CPU time of the process, user and system";
pub const PROCESS_OPEN_FDS: &str = "process_open_fds";
pub const PROCESS_MAX_FDS: &str = "process_max_fds";
pub const PROCESS_START_TIME_SECONDS: &str = "process_start_time_seconds";
pub const CERTIFICATE_EXPIRY_SECONDS: &str = "tertulia_certificate_expiry_timestamp_seconds";
pub const CERTIFICATE_RENEWAL_PENDING: &str = "tertulia_certificate_renewal_pending";
pub const MEMORY_LIMIT_BYTES: &str = "tertulia_memory_limit_bytes";
pub const BUILD_INFO: &str = "tertulia_build_info";
pub const RPC_CALLS_TOTAL: &str = "tertulia_rpc_calls_total";
pub const RPC_CALL_SECONDS: &str = "tertulia_rpc_call_seconds";
pub const RPC_CONNECTIONS: &str = "tertulia_rpc_connections";
pub const RPC_CONNECTS_TOTAL: &str = "tertulia_rpc_connects_total";
pub const RPC_DELAYED_WRITES_TOTAL: &str = "tertulia_rpc_delayed_writes_total";
pub const RPC_PACKETS_TOTAL: &str = "tertulia_rpc_packets_total";
pub const RPC_PACKETS_LOST_TOTAL: &str = "tertulia_rpc_packets_lost_total";
pub const RPC_ROUND_TRIP_SECONDS: &str = "tertulia_rpc_round_trip_seconds";
pub const AUDIT_ACTS_TOTAL: &str = "tertulia_audit_acts_total";
pub const SPANS_TOTAL: &str = "tertulia_spans_total";

/// Upper bounds of the buckets of every histogram in seconds, unless a metric has its own. They include the latency
/// objectives of 50, 200 and 500 ms.
pub const SECONDS_BUCKETS: &[f64] =
    &[0.000_1, 0.000_25, 0.000_5, 0.001, 0.002_5, 0.005, 0.01, 0.025, 0.05, 0.1, 0.2, 0.5, 1.0, 2.5, 5.0, 10.0];
const COUNT_BUCKETS: &[f64] = &[1.0, 2.0, 3.0, 5.0, 10.0, 20.0, 50.0, 100.0, 200.0, 500.0, 1_000.0, 5_000.0];
/// The buckets for the age of work that may wait for hours. They include the objective of 5 s.
const AGE_BUCKETS: &[f64] =
    &[0.05, 0.1, 0.25, 0.5, 1.0, 2.0, 5.0, 10.0, 30.0, 60.0, 300.0, 900.0, 3_600.0, 14_400.0, 86_400.0];
/// Which histograms have buckets of their own, by how their names end.
pub const OTHER_BUCKETS: [(&str, &[f64]); 6] = [
    ("_events", COUNT_BUCKETS),
    ("_items", COUNT_BUCKETS),
    ("_marks", COUNT_BUCKETS),
    ("_rows", COUNT_BUCKETS),
    ("_attempts", COUNT_BUCKETS),
    ("_age_seconds", AGE_BUCKETS),
];

/// Gives every metric its description, for the scraper.
pub fn describe() {
    describe_gauge!(PROCESS_RESIDENT_MEMORY_BYTES, Unit::Bytes, "Resident memory of the process");
    describe_counter!(PROCESS_CPU_SECONDS_TOTAL, Unit::Seconds, CPU_DESCRIPTION);
    describe_gauge!(PROCESS_OPEN_FDS, "Open file descriptors of the process");
    describe_gauge!(PROCESS_MAX_FDS, "Maximum number of open file descriptors");
    describe_gauge!(PROCESS_START_TIME_SECONDS, Unit::Seconds, "Start time of the process, as Unix time");
    describe_gauge!(
        MEMORY_LIMIT_BYTES,
        Unit::Bytes,
        "Memory limit of the process: its cgroup limit, or the machine's total memory"
    );
    describe_gauge!(
        CERTIFICATE_EXPIRY_SECONDS,
        Unit::Seconds,
        "Earliest expiry of the cluster certificates that the process presents or trusts, as Unix time"
    );
    describe_gauge!(CERTIFICATE_RENEWAL_PENDING, "1 while a process that has joined waits for its next certificate");
    describe_gauge!(BUILD_INFO, "Always 1, labelled with the running {version}");
    describe_counter!(
        RPC_CALLS_TOTAL,
        "Calls between processes, by {side} (client, server), {kind} and {outcome}: answered, refused, or why there was no answer"
    );
    describe_histogram!(RPC_CALL_SECONDS, Unit::Seconds, "Time from a call to its answer, by {side} and {kind}");
    describe_gauge!(RPC_CONNECTIONS, "Open connections between processes, by {side} and {class}");
    describe_counter!(RPC_CONNECTS_TOTAL, "Connection attempts between processes, by {side}, {class} and {outcome}");
    describe_counter!(
        RPC_DELAYED_WRITES_TOTAL,
        "Writes to other processes in which marks or typing waited, for up to 20 ms, to share a packet"
    );
    describe_counter!(RPC_PACKETS_TOTAL, "UDP packets sent to other processes");
    describe_counter!(RPC_PACKETS_LOST_TOTAL, "Those of them that were lost, or overtaken by several others");
    describe_histogram!(
        RPC_ROUND_TRIP_SECONDS,
        Unit::Seconds,
        "Round-trip time of each connection to another process, sampled every second"
    );
    describe_counter!(
        AUDIT_ACTS_TOTAL,
        "Audit log entries, by {outcome}: stored, or dropped because the write queue was full"
    );
    describe_counter!(
        SPANS_TOTAL,
        "Trace spans, by {outcome}: sent to the collector, lost because the export failed, or dropped because the queue was full"
    );
}
