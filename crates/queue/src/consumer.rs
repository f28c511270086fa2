//! Takes jobs and finishes them.

use std::{collections::HashSet, time::Duration};

use tertulia_connect::RedisClient;
use tertulia_runtime::clock::unix_time;
use tokio::sync::Mutex;

use crate::{
    FINAL_KEPT, JOB_KEPT, QueueError, QueueName, Rules,
    backoff::{backoff, postponement},
    link::Link,
    scripts::{FAIL, FINISH, PART_IS_DONE, TAKE},
};

pub(crate) const GROUP: &str = "workers";
/// The prefix of the hash fields that mark a job's finished parts.
const PART: &str = "done:";
const ERROR_CHARACTERS_MAX: usize = 300;
/// The initial cursor of `XAUTOCLAIM`.
const START: &str = "0-0";
/// The longest that [`Consumer::wait`] takes.
const WAIT_MS: u64 = 500;

/// A job that this worker holds until it finishes it, or until [`Rules::claim`] expires.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Taken {
    entry: String,
    pub id: String,
    /// The number of attempts, including this one.
    pub attempts: u32,
    /// When it was first offered, as Unix time in milliseconds by Redis's clock.
    pub first_ms: i64,
    /// Whether it is a dead letter that an operator has retried. Its producer believes that it is final.
    pub is_revived: bool,
    pub payload: Vec<u8>,
}

/// A job as the Lua script returns it: entry, id, attempts, time of the first offer, whether it was revived, payload.
type TakenColumns = (String, String, u32, i64, bool, Vec<u8>);

/// The ids and fields of a stream's entries.
type Entries = Vec<(String, Vec<Vec<u8>>)>;

/// What became of a job that failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Failed {
    Retry {
        after: Duration,
    },
    Dead {
        /// The number of older dead letters that were dropped to make room.
        forgotten: u32,
    },
    /// Another worker has claimed the job.
    NotMine,
}

/// A worker's connection to a queue. Calls may run concurrently.
pub struct Consumer {
    link: Link,
    queue: QueueName,
    name: String,
    rules: Rules,
    cursor: Mutex<String>,
    /// The connection for blocking reads, and the id of the newest entry that they have seen.
    watch: Mutex<(Link, String)>,
}

impl Consumer {
    /// `name` must be unique among the workers.
    pub fn new(client: impl Into<RedisClient>, queue: QueueName, name: String, rules: Rules) -> Self {
        let client = client.into();
        let watch = Mutex::new((Link::new(client.clone()), START.to_owned()));
        Self { link: Link::new(client), queue, name, rules, cursor: Mutex::new(START.to_owned()), watch }
    }

    /// Returns when a job was added since the last call, or when it is time to look for due retries and abandoned jobs.
    pub async fn wait(&self) -> Result<(), QueueError> {
        let (link, seen) = &mut *self.watch.lock().await;
        let mut read = redis::cmd("XREAD");
        read.arg(("COUNT", 1024, "BLOCK", WAIT_MS, "STREAMS", self.queue.stream(), &*seen));
        if let Some(((_, mut entries),)) = link.command::<Option<((String, Entries),)>>(&read).await?
            && let Some((newest, _)) = entries.pop()
        {
            *seen = newest;
        }
        Ok(())
    }

    /// Takes up to `count` jobs without waiting. Due retries and abandoned jobs come first.
    pub async fn take(&self, count: usize) -> Result<Vec<Taken>, QueueError> {
        // Hold the lock during the call: concurrent calls with the same cursor would scan the same entries.
        let mut cursor = self.cursor.lock().await;
        let keys = [self.queue.stream(), self.queue.later(), self.queue.open()];
        let jobs = self.queue.jobs();
        let answer: (String, Vec<TakenColumns>) = self
            .link
            .script(TAKE, &keys, |call| {
                call.arg(GROUP)
                    .arg(&self.name)
                    .arg(count)
                    .arg(self.rules.claim.as_millis() as u64)
                    .arg(&*cursor)
                    .arg(&jobs)
                    .arg(JOB_KEPT.as_millis() as u64);
            })
            .await?;
        *cursor = answer.0;
        let taken = |(entry, id, attempts, first_ms, is_revived, payload): TakenColumns| Taken {
            entry,
            id,
            attempts,
            first_ms,
            is_revived,
            payload,
        };
        Ok(answer.1.into_iter().map(taken).collect())
    }

    /// Whether the job used up its attempts before this one, because its workers died without reporting.
    pub fn is_spent(&self, job: &Taken) -> bool {
        job.attempts > self.rules.attempts_max
    }

    /// Whether the job becomes a dead letter if this attempt fails.
    pub fn is_last(&self, job: &Taken) -> bool {
        job.attempts >= self.rules.attempts_max
    }

    /// Finishes a job that is done or unneeded. Returns how long it was pending, if known.
    pub async fn finish(&self, job: &Taken) -> Result<Option<Duration>, QueueError> {
        let queue = self.queue;
        let of_final = format!("{}{}", queue.finals(), job.id);
        let keys = [queue.stream(), queue.open(), queue.dead(), self.job_key(job), of_final];
        let age_ms: i64 = self
            .link
            .script(FINISH, &keys, |call| {
                call.arg(GROUP).arg(&job.entry).arg(&job.id).arg(FINAL_KEPT.as_millis() as u64);
            })
            .await?;
        Ok(u64::try_from(age_ms).ok().map(Duration::from_millis))
    }

    /// Which parts of the job an earlier attempt has done already.
    pub async fn parts_done(&self, job: &Taken) -> Result<HashSet<String>, QueueError> {
        let fields: Vec<String> = self.link.command(redis::cmd("HKEYS").arg(self.job_key(job))).await?;
        Ok(fields.iter().filter_map(|field| field.strip_prefix(PART)).map(str::to_owned).collect())
    }

    /// Records a finished part, so that later attempts skip it.
    pub async fn part_is_done(&self, job: &Taken, part: &str) -> Result<(), QueueError> {
        self.link
            .script(PART_IS_DONE, &[self.job_key(job)], |call| {
                call.arg(format!("{PART}{part}")).arg(JOB_KEPT.as_millis() as u64);
            })
            .await
    }

    /// Records a failed attempt. The job is retried no sooner than `not_before`, or becomes a dead letter after its
    /// last attempt.
    pub async fn fail(&self, job: &Taken, error: &str, not_before: Duration) -> Result<Failed, QueueError> {
        if self.is_last(job) {
            return self.give_up(job, error).await;
        }
        // Add jitter on top of `not_before`, because a failing service asks all jobs to wait for the same time.
        let after = not_before + backoff(self.rules.first_retry, job.attempts, rand::random());
        Ok(match self.end(job, error, Some(after), 0).await? {
            0 => Failed::NotMine,
            _ => Failed::Retry { after },
        })
    }

    /// Turns a job that can never succeed into a dead letter.
    pub async fn give_up(&self, job: &Taken, error: &str) -> Result<Failed, QueueError> {
        Ok(match self.end(job, error, None, 0).await? {
            0 => Failed::NotMine,
            letters => Failed::Dead { forgotten: letters - 1 },
        })
    }

    /// Returns a job because this worker is stopping. Another may take it at once, and no attempt is counted.
    pub async fn give_back(&self, job: &Taken) -> Result<(), QueueError> {
        self.end(job, "the worker stopped", Some(Duration::ZERO), -1).await.map(drop)
    }

    /// Postpones a job for lack of capacity. No attempt is counted.
    pub async fn postpone(&self, job: &Taken, why: &str) -> Result<(), QueueError> {
        let now = unix_time();
        let age = now.saturating_sub(Duration::from_millis(job.first_ms.unsigned_abs()));
        self.end(job, why, Some(postponement(age, rand::random())), -1).await.map(drop)
    }

    /// Ends an attempt that did not finish the job, and returns the Lua script's result code.
    async fn end(&self, job: &Taken, error: &str, wait: Option<Duration>, count: i32) -> Result<u32, QueueError> {
        let queue = self.queue;
        let keys = [queue.stream(), queue.later(), queue.dead(), queue.open(), self.job_key(job)];
        let error: String = error.chars().take(ERROR_CHARACTERS_MAX).collect();
        let wait = wait.map_or(-1, |wait| i64::try_from(wait.as_millis()).unwrap_or(i64::MAX));
        self.link
            .script(FAIL, &keys, |call| {
                call.arg(GROUP)
                    .arg(&job.entry)
                    .arg(&job.id)
                    .arg(job.attempts)
                    .arg(&error)
                    .arg(wait)
                    .arg(JOB_KEPT.as_millis() as u64)
                    .arg(count)
                    .arg(self.rules.dead_max)
                    .arg(queue.jobs())
                    .arg(queue.finals())
                    .arg(FINAL_KEPT.as_millis() as u64);
            })
            .await
    }

    fn job_key(&self, job: &Taken) -> String {
        format!("{}{}", self.queue.jobs(), job.id)
    }
}
