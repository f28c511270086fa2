//! Work queues on Redis Streams: nodes offer jobs, any number of workers take them.
//!
//! A job is a hash, under its id. The stream, the retries that wait (a sorted set, by the time at which they are due) and the
//! dead letters (a stream) hold ids only. Every step is one script, so that a job is always in exactly one of the three, or final.
//! A second sorted set has all that is to be done, by the time at which it was offered: for whoever looks.
//!
//! Invariants:
//! - Offering a job again changes nothing while it is known, and says where it stands. So whoever offers keeps the truth of what is to
//!   be done, offers until it hears that a job is final, and a Redis that is flushed, restarted or away costs lateness only.
//! - A job that a worker has taken and not ended is another's after [`Rules::claim`]; it counts as an attempt.
//! - A full Redis refuses what would add, and lets end what is there.
//! - Dead letters are bounded ([`Rules::dead_max`]): the oldest make room for new ones.
//!
//! Deliberately absent: `MAXLEN`, which would trim what is pending; order among jobs; what a payload means.

mod backoff;
mod consumer;
mod link;
mod operator;
mod producer;
mod scripts;

use std::{fmt, str::FromStr, time::Duration};

pub use backoff::backoff;
pub use consumer::{Consumer, Failed, Taken};
pub use operator::{Depth, JobState, KnownJob, Operator};
pub use producer::{Job, JobStatus, Producer};

/// Longest id of a job, in bytes.
pub const JOB_ID_BYTES_MAX: usize = 128;
/// Longest payload, in bytes.
pub const PAYLOAD_BYTES_MAX: usize = 64 * 1024;
/// Jobs in one offer.
pub const OFFER_MAX: usize = 200;

/// Which queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum QueueName {
    Push,
    Webhook,
}

impl QueueName {
    pub const ALL: [Self; 2] = [Self::Push, Self::Webhook];

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Push => "push",
            Self::Webhook => "webhook",
        }
    }

    /// In braces, so that all keys of a queue are on one node of a Redis Cluster.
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

    /// What the keys of jobs begin with.
    fn jobs(self) -> String {
        self.key("job:")
    }

    /// What the keys of final jobs begin with.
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
#[error("{0:?} is no queue: want push or webhook")]
pub struct UnknownQueue(String);

impl FromStr for QueueName {
    type Err = UnknownQueue;

    fn from_str(name: &str) -> Result<Self, UnknownQueue> {
        Self::ALL.into_iter().find(|queue| queue.as_str() == name).ok_or_else(|| UnknownQueue(name.to_owned()))
    }
}

/// What all workers of a queue must agree on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rules {
    /// Attempts before a job is a dead letter.
    pub attempts_max: u32,
    /// A job that was taken so long ago and not ended is taken by another. Longer than any attempt may take.
    pub claim: Duration,
    /// Dead letters that are kept.
    pub dead_max: u32,
}

/// How long a final job is remembered, for whoever offers it again. Far above the time between two offers.
const FINAL_KEPT: Duration = Duration::from_secs(600);
/// A job that nobody has offered or taken for so long is forgotten.
const JOB_KEPT: Duration = Duration::from_secs(24 * 3600);

#[derive(Debug, thiserror::Error)]
pub enum QueueError {
    #[error("Redis is away")]
    Away(#[source] redis::RedisError),
    #[error("Redis does not answer")]
    Silent,
    #[error("Redis is full")]
    Full,
    #[error("no such job")]
    NoSuchJob,
}
