//! Offers jobs.
use tertulia_connect::RedisClient;

use crate::{
    FINAL_KEPT, JOB_KEPT, OFFER_MAX, QueueError, QueueName,
    consumer::GROUP,
    link::Link,
    scripts::{OFFER, UNTAKEN},
};

/// A unit of work. Offers with the same id are one job, even from different producers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Job {
    /// At most [`JOB_ID_BYTES_MAX`](crate::JOB_ID_BYTES_MAX) bytes.
    pub id: String,
    /// At most [`PAYLOAD_BYTES_MAX`](crate::PAYLOAD_BYTES_MAX) bytes.
    pub payload: Vec<u8>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum JobStatus {
    ToDo,
    /// Done, not needed, or a dead letter.
    Final,
}

/// A [`JobStatus`] that tells dead letters apart.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum JobStage {
    ToDo,
    Dead,
    /// Done, not needed, or a dead letter that was dropped.
    Finished,
}

pub struct Producer {
    link: Link,
    queue: QueueName,
}

impl Producer {
    pub fn new(client: impl Into<RedisClient>, queue: QueueName) -> Self {
        Self { link: Link::new(client.into()), queue }
    }

    /// Offers up to [`OFFER_MAX`] jobs, and returns the status of each in order. New ones are queued. After an error,
    /// some may have been queued.
    pub async fn offer(&self, jobs: &[Job]) -> Result<Vec<JobStatus>, QueueError> {
        let stages = self.offer_for_stages(jobs).await?.into_iter();
        Ok(stages.map(|stage| if stage == JobStage::ToDo { JobStatus::ToDo } else { JobStatus::Final }).collect())
    }

    /// How many jobs are due, and wait for a worker.
    pub async fn untaken(&self) -> Result<u64, QueueError> {
        self.link.script(UNTAKEN, &[self.queue.stream()], |call| _ = call.arg(GROUP)).await
    }

    /// Like [`Producer::offer`], but distinguishes dead letters from finished jobs.
    pub async fn offer_for_stages(&self, jobs: &[Job]) -> Result<Vec<JobStage>, QueueError> {
        debug_assert!(jobs.len() <= OFFER_MAX, "an offer has at most {OFFER_MAX} jobs");
        debug_assert!(FINAL_KEPT < JOB_KEPT, "a job outlives the memory of its end");
        let (of_jobs, of_finals) = (self.queue.jobs(), self.queue.finals());
        let mut keys = vec![self.queue.stream(), self.queue.later(), self.queue.open()];
        for job in jobs {
            keys.push(format!("{of_jobs}{}", job.id));
            keys.push(format!("{of_finals}{}", job.id));
        }
        let answers: Vec<u8> = self
            .link
            .script(OFFER, &keys, |call| {
                call.arg(JOB_KEPT.as_millis() as u64);
                for job in jobs {
                    call.arg(&job.id).arg(&job.payload);
                }
                call.arg(FINAL_KEPT.as_millis() as u64);
            })
            .await?;
        let stage = |answer: u8| match answer {
            1 => JobStage::Finished,
            2 => JobStage::Dead,
            _ => JobStage::ToDo,
        };
        Ok(answers.into_iter().map(stage).collect())
    }
}
