//! Work queues on Redis Streams: nodes offer jobs, any number of workers take them.
//!
//! A job is a hash under its id. The stream, the waiting retries (a sorted set by due time) and the dead letters (a
//! stream) hold only ids. Every step is one script, so a job is always in exactly one of the three, or final. A second
//! sorted set lists all unfinished jobs by offer time, for monitoring.
//!
//! Invariants:
//! - Offering a known job again changes nothing and returns its state. The producer is the source of truth and offers a
//!   job until it is final, so a Redis that is flushed, restarted or down only causes delay.
//! - Another worker may claim an unfinished job after [`Rules::claim`]. That counts as an attempt.
//! - A full Redis refuses new jobs, but existing ones can finish.
//! - Dead letters are bounded ([`Rules::dead_max`]); the oldest are dropped.
//!
//! Deliberately absent: `MAXLEN`, which would trim what is pending; order among jobs.

mod backoff;
mod consumer;
mod link;
mod operator;
mod probe;
mod producer;
mod scripts;
mod webhooks;

use std::{fmt, str::FromStr, time::Duration};

use tertulia_runtime::config::Config;

pub use backoff::backoff;
pub use consumer::{Consumer, Failed, Taken};
pub use operator::{Depth, JobState, KnownJob, Operator};
pub use probe::Prober;
pub use producer::{Job, JobStage, JobStatus, Producer};
pub use webhooks::{BestEffort, WebhookQueues};

/// Longest id of a job, in bytes.
pub const JOB_ID_BYTES_MAX: usize = 128;
/// Longest payload, in bytes.
pub const PAYLOAD_BYTES_MAX: usize = 64 * 1024;
/// Jobs in one offer.
pub const OFFER_MAX: usize = 200;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum QueueName {
    Push,
    /// The queue of the receiver at `webhooks.url`.
    Webhook,
    /// The queue of a named receiver: `webhook-NAME`.
    Receiver(&'static str),
}

impl QueueName {
    /// Leaks the name, so call it only at start-up.
    pub fn of_receiver(name: Option<&str>) -> Self {
        name.map_or(Self::Webhook, |name| Self::Receiver(format!("webhook-{name}").leak()))
    }

    /// All configured queues. It leaks their names, so call it only at start-up.
    pub fn all(config: &Config) -> Vec<Self> {
        let named = config.webhooks.receivers.keys().map(|name| Self::of_receiver(Some(name)));
        [Self::Push, Self::Webhook].into_iter().chain(named).collect()
    }

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Push => "push",
            Self::Webhook => "webhook",
            Self::Receiver(name) => name,
        }
    }

    /// The queue's name is a hash tag, so that all its keys are on one node of a Redis Cluster.
    fn key(self, what: &str) -> String {
        format!("tertulia:queue:{{{}}}:{what}", self.as_str())
    }

    fn stream(self) -> String {
        self.key("stream")
    }

    fn later(self) -> String {
        self.key("later")
    }

    fn dead(self) -> String {
        self.key("dead")
    }

    fn open(self) -> String {
        self.key("open")
    }

    /// The prefix of jobs' Redis keys.
    fn jobs(self) -> String {
        self.key("job:")
    }

    /// The prefix of the Redis keys that record finished jobs.
    fn finals(self) -> String {
        self.key("final:")
    }
}

impl fmt::Display for QueueName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("unknown queue {0:?}: expected push or webhook, or webhook-NAME for a named receiver")]
pub struct UnknownQueue(String);

impl FromStr for QueueName {
    type Err = UnknownQueue;

    fn from_str(name: &str) -> Result<Self, UnknownQueue> {
        match (name, name.strip_prefix("webhook-")) {
            ("push", _) => Ok(Self::Push),
            ("webhook", _) => Ok(Self::Webhook),
            (_, Some(receiver)) if !receiver.is_empty() => Ok(Self::of_receiver(Some(receiver))),
            _ => Err(UnknownQueue(name.to_owned())),
        }
    }
}

/// What all workers of a queue must agree on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rules {
    /// Attempts before a job is a dead letter.
    pub attempts_max: u32,
    /// The longest delay after the first failed attempt. Later delays grow from it.
    pub first_retry: Duration,
    /// After this time, another worker may take an unfinished job. It must exceed the longest attempt.
    pub claim: Duration,
    /// Dead letters that are kept.
    pub dead_max: u32,
}

/// How long a final job is remembered after its end or its last offer. Far above the time between two offers.
const FINAL_KEPT: Duration = Duration::from_secs(600);
/// A job expires if it is neither offered nor taken for this long.
const JOB_KEPT: Duration = Duration::from_secs(24 * 3600);

#[derive(Debug, thiserror::Error)]
pub enum QueueError {
    #[error("Redis is unavailable")]
    Away(#[source] redis::RedisError),
    #[error("Redis is out of memory")]
    Full,
    #[error("no such job")]
    NoSuchJob,
}
