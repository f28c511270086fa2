//! Every metric of the worker, by name.

use metrics::{Unit, describe_counter, describe_gauge, describe_histogram};

pub const JOBS: &str = "tertulia_worker_jobs_total";
pub const JOB_SECONDS: &str = "tertulia_worker_job_seconds";
pub const JOBS_UNDER_WAY: &str = "tertulia_worker_jobs_under_way";
pub const ATTEMPTS: &str = "tertulia_worker_job_attempts";
pub const AGE_SECONDS: &str = "tertulia_worker_job_age_seconds";
pub const DEAD_FORGOTTEN: &str = "tertulia_worker_dead_letters_forgotten_total";
pub const QUEUE_FAILURES: &str = "tertulia_worker_queue_failures_total";
pub const PUSHES: &str = "tertulia_worker_pushes_total";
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
        "Attempts at jobs that ended, by {queue} and {outcome}: sent, refused, why not needed, again, busy, \
         dead, given_back"
    );
    describe_histogram!(JOB_SECONDS, Unit::Seconds, "From the beginning of an attempt to its end, by {queue}");
    describe_gauge!(JOBS_UNDER_WAY, "Jobs that this worker has under way, by {queue}");
    describe_histogram!(ATTEMPTS, "How many attempts a job took that is done, by {queue}");
    describe_histogram!(AGE_SECONDS, Unit::Seconds, "From the first offer of a job to its end, by {queue}");
    describe_counter!(DEAD_FORGOTTEN, "Dead letters that were forgotten to make room for newer ones, by {queue}");
    describe_counter!(QUEUE_FAILURES, "Steps of jobs that Redis did not take, by {queue}");
    describe_counter!(PUSHES, "Requests to push services, by {platform} and {outcome}");
    describe_histogram!(PUSH_SECONDS, Unit::Seconds, "From a request to a push service to its answer, by {platform}");
    describe_histogram!(WEBHOOK_SECONDS, Unit::Seconds, "From a request to the app's receiver to its answer");
    describe_gauge!(QUEUE_UP, "1 where Redis answers this worker about a {queue}, else 0");
    describe_gauge!(
        QUEUE_DEPTH,
        "Jobs of a {queue}, by {state}: waiting, retrying or dead. Each worker shows the same; NaN while Redis is away"
    );
    describe_gauge!(
        QUEUE_OLDEST_SECONDS,
        Unit::Seconds,
        "How long ago the oldest job of a {queue} was offered that is still to be done. Each worker shows the same; NaN while \
         Redis is away"
    );
}
