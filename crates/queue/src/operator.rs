//! Inspects a queue and manages its dead letters, for operators.

use std::{collections::HashMap, time::Duration};

use redis::cmd;
use tertulia_connect::RedisClient;

use crate::{
    FINAL_KEPT, JOB_KEPT, QueueError, QueueName,
    link::Link,
    scripts::{DROP, OLDEST, REVIVE},
};

/// The number of ids read in one request.
const PAGE: usize = 1_000;

/// The amount of pending work.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Depth {
    /// Jobs that are waiting or running.
    pub waiting: u64,
    /// Jobs that wait for a retry.
    pub retrying: u64,
    pub dead: u64,
    /// The age of the oldest waiting or retrying job.
    pub oldest: Option<Duration>,
}

/// The state of a job that is not final.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum JobState {
    /// Queued or running.
    Waiting,
    /// To be tried again later.
    Retrying,
    Dead,
}

/// A job that is not final.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KnownJob {
    pub id: String,
    pub state: JobState,
    pub attempts: u32,
    /// When it was first offered, as Unix time in milliseconds by Redis's clock.
    pub first_ms: i64,
    /// When and why it last failed; 0 and empty if it has not.
    pub last_ms: i64,
    pub error: String,
    pub payload: Vec<u8>,
}

pub struct Operator {
    link: Link,
    queue: QueueName,
}

impl Operator {
    pub fn new(client: impl Into<RedisClient>, queue: QueueName) -> Self {
        Self { link: Link::new(client.into()), queue }
    }

    pub async fn depth(&self) -> Result<Depth, QueueError> {
        let waiting = self.link.command(cmd("XLEN").arg(self.queue.stream())).await?;
        let retrying = self.link.command(cmd("ZCARD").arg(self.queue.later())).await?;
        let dead = self.link.command(cmd("XLEN").arg(self.queue.dead())).await?;
        let jobs = self.queue.jobs();
        let oldest_ms: i64 = self
            .link
            .script(OLDEST, &[self.queue.open()], |call| {
                call.arg(&jobs);
            })
            .await?;
        Ok(Depth { waiting, retrying, dead, oldest: u64::try_from(oldest_ms).ok().map(Duration::from_millis) })
    }

    /// The oldest waiting or retrying jobs.
    pub async fn to_do(&self, limit: usize) -> Result<Vec<KnownJob>, QueueError> {
        let Some(last) = limit.checked_sub(1) else { return Ok(Vec::new()) };
        let ids: Vec<String> = self.link.command(cmd("ZRANGE").arg(self.queue.open()).arg(0).arg(last)).await?;
        self.all(&ids).await
    }

    /// The oldest dead letters.
    pub async fn dead(&self, limit: usize) -> Result<Vec<KnownJob>, QueueError> {
        let letters = self.letters("-", limit).await?;
        self.all(&letters.into_iter().map(|(_, id)| id).collect::<Vec<_>>()).await
    }

    /// The ids of all dead letters.
    pub async fn dead_ids(&self) -> Result<Vec<String>, QueueError> {
        let (mut ids, mut from) = (Vec::new(), "-".to_owned());
        loop {
            let letters = self.letters(&from, PAGE).await?;
            let Some((last, _)) = letters.last() else { return Ok(ids) };
            // `(` makes the start of the range exclusive.
            from = format!("({last}");
            ids.extend(letters.into_iter().map(|(_, id)| id));
        }
    }

    /// Entries of the stream of dead letters, and the ids of their jobs.
    async fn letters(&self, from: &str, limit: usize) -> Result<Vec<(String, String)>, QueueError> {
        let mut range = cmd("XRANGE");
        range.arg(self.queue.dead()).arg(from).arg("+").arg("COUNT").arg(limit);
        let letters: Vec<(String, Vec<String>)> = self.link.command(&range).await?;
        Ok(letters.into_iter().filter_map(|(entry, fields)| Some((entry, fields.into_iter().nth(1)?))).collect())
    }

    async fn all(&self, ids: &[String]) -> Result<Vec<KnownJob>, QueueError> {
        let mut jobs = Vec::with_capacity(ids.len());
        for id in ids {
            match self.show(id).await {
                Ok(job) => jobs.push(job),
                // The job finished after its id was listed.
                Err(QueueError::NoSuchJob) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(jobs)
    }

    /// Reads an unfinished job or a dead letter.
    pub async fn show(&self, id: &str) -> Result<KnownJob, QueueError> {
        let fields: HashMap<String, Vec<u8>> = self.link.command(cmd("HGETALL").arg(self.job_key(id))).await?;
        if !fields.contains_key("payload") {
            return Err(QueueError::NoSuchJob);
        }
        let text = |name: &str| fields.get(name).map(|it| String::from_utf8_lossy(it).into_owned()).unwrap_or_default();
        let number = |name: &str| text(name).parse().unwrap_or(0);
        let state = match (fields.contains_key("dead"), fields.contains_key("entry")) {
            (true, _) => JobState::Dead,
            (false, true) => JobState::Waiting,
            (false, false) => JobState::Retrying,
        };
        Ok(KnownJob {
            id: id.to_owned(),
            state,
            attempts: text("attempts").parse().unwrap_or(0),
            first_ms: number("first_ms"),
            last_ms: number("last_ms"),
            error: text("error"),
            payload: fields.get("payload").cloned().unwrap_or_default(),
        })
    }

    /// Queues a dead letter again, with as many attempts as a new job.
    pub async fn retry(&self, id: &str) -> Result<(), QueueError> {
        let keys = [self.queue.stream(), self.queue.dead(), self.queue.open(), self.job_key(id)];
        let kept = JOB_KEPT.as_millis() as u64;
        self.changed(
            self.link
                .script(REVIVE, &keys, |call| {
                    call.arg(id).arg(kept);
                })
                .await?,
        )
    }

    /// Deletes a dead letter.
    pub async fn discard(&self, id: &str) -> Result<(), QueueError> {
        let keys = [self.queue.dead(), self.job_key(id), format!("{}{id}", self.queue.finals())];
        let kept = FINAL_KEPT.as_millis() as u64;
        self.changed(
            self.link
                .script(DROP, &keys, |call| {
                    call.arg(kept);
                })
                .await?,
        )
    }

    fn changed(&self, count: u8) -> Result<(), QueueError> {
        if count == 1 { Ok(()) } else { Err(QueueError::NoSuchJob) }
    }

    fn job_key(&self, id: &str) -> String {
        format!("{}{id}", self.queue.jobs())
    }
}
