//! Every metric of the worker, by name.

use metrics::{Unit, describe_counter, describe_gauge, describe_histogram};

pub const JOBS: &str = "tertulia_worker_jobs_total";
pub const JOB_SECONDS: &str = "tertulia_worker_job_seconds";
pub const JOBS_UNDER_WAY: &str = "tertulia_worker_jobs_under_way";
pub const ATTEMPTS: &str = "tertulia_worker_job_attempts";
pub const PUSH_LATENCY_SECONDS: &str = "tertulia_worker_push_latency_seconds";
pub const AGE_SECONDS: &str = "tertulia_worker_job_age_seconds";
pub const DEAD_FORGOTTEN: &str = "tertulia_worker_dead_letters_forgotten_total";
pub const QUEUE_FAILURES: &str = "tertulia_worker_queue_failures_total";
pub const PUSHES: &str = "tertulia_worker_pushes_total";
pub const PUSH_RESULTS: &str = "tertulia_worker_push_results_total";
pub const PUSH_SECONDS: &str = "tertulia_worker_push_seconds";
pub const WEBHOOK_SECONDS: &str = "tertulia_worker_webhook_seconds";
pub const QUEUE_UP: &str = "tertulia_worker_queue_up";
pub const QUEUE_DEPTH: &str = "tertulia_queue_depth";
pub const QUEUE_OLDEST_SECONDS: &str = "tertulia_queue_oldest_seconds";

/// Gives every metric its description, for the scraper.
pub fn describe() {
    tertulia_cluster_client::metrics::describe();
    describe_counter!(
        JOBS,
        "Finished job attempts, by {queue} and {outcome}: sent, refused, again, busy, dead, given_back, or the reason \
         for skipping the job"
    );
    describe_histogram!(JOB_SECONDS, Unit::Seconds, "Duration of job attempts, by {queue}");
    describe_gauge!(JOBS_UNDER_WAY, "Jobs in progress on this worker, by {queue}");
    describe_histogram!(ATTEMPTS, "Attempts per completed job, by {queue}");
    describe_histogram!(
        PUSH_LATENCY_SECONDS,
        Unit::Seconds,
        "Time from a message's commit until a push service has accepted its notification for a device"
    );
    describe_histogram!(AGE_SECONDS, Unit::Seconds, "Time from first enqueueing a job to finishing it, by {queue}");
    describe_counter!(DEAD_FORGOTTEN, "Dead letters evicted to make room for newer ones, by {queue}");
    describe_counter!(QUEUE_FAILURES, "Failed Redis queue operations, by {queue}");
    describe_counter!(PUSHES, "Requests to push services, by {platform} and {outcome}");
    describe_counter!(
        PUSH_RESULTS,
        "Results of pushes, by {provider}, {push_app} and {outcome}. Expo counts a ticket, and later its receipt"
    );
    describe_histogram!(PUSH_SECONDS, Unit::Seconds, "Duration of push service requests, by {platform}");
    describe_histogram!(WEBHOOK_SECONDS, Unit::Seconds, "Duration of webhook requests");
    describe_gauge!(QUEUE_UP, "1 if this worker can reach the {queue} in Redis, otherwise 0");
    describe_gauge!(
        QUEUE_DEPTH,
        "Jobs by {queue} and {state}: waiting, retrying or dead. Same on every worker; NaN while Redis is unavailable"
    );
    describe_gauge!(
        QUEUE_OLDEST_SECONDS,
        Unit::Seconds,
        "Age of the oldest pending job, by {queue}. Same on every worker; NaN while Redis is unavailable"
    );
}
