//! Tests a queue with a job that a worker takes and finishes without doing anything.

use std::time::{Duration, Instant};

use redis::cmd;
use tertulia_connect::RedisClient;
use tokio::time::sleep;

use crate::{Job, JobStatus, Producer, QueueError, QueueName, Taken, consumer::GROUP, link::Link, scripts::WITHDRAW};

/// The prefix of probes' ids. No real job's id starts with it.
const PREFIX: &str = "!probe:";
const POLL_INTERVAL: Duration = Duration::from_millis(100);

impl Taken {
    pub fn is_probe(&self) -> bool {
        self.id.starts_with(PREFIX) && self.payload.is_empty()
    }
}

pub struct Prober {
    producer: Producer,
    link: Link,
    queue: QueueName,
}

impl Prober {
    pub fn new(client: impl Into<RedisClient>, queue: QueueName) -> Self {
        let client = client.into();
        Self { producer: Producer::new(client.clone(), queue), link: Link::new(client), queue }
    }

    /// The number of jobs that wait or run. Writes nothing.
    pub async fn waiting(&self) -> Result<u64, QueueError> {
        self.link.command(cmd("XLEN").arg(self.queue.stream())).await
    }

    /// Whether a worker finishes a probe in time. Either way, nothing of it stays in the queue.
    pub async fn probe(&self, within: Duration) -> Result<bool, QueueError> {
        let (id, began) = (format!("{PREFIX}{:016x}", rand::random::<u64>()), Instant::now());
        let jobs = [Job { id: id.clone(), payload: Vec::new() }];
        let outcome = loop {
            match self.producer.offer(&jobs).await {
                Ok(status) if status == [JobStatus::ToDo] && began.elapsed() < within => sleep(POLL_INTERVAL).await,
                outcome => break outcome.map(|status| status == [JobStatus::Final]),
            }
        };
        let queue = self.queue;
        let keys = [queue.stream(), queue.open(), format!("{}{id}", queue.jobs()), format!("{}{id}", queue.finals())];
        let withdrawn = self.link.script::<()>(WITHDRAW, &keys, |call| _ = call.arg(GROUP).arg(&id)).await;
        outcome.and_then(|is_finished| withdrawn.map(|()| is_finished))
    }
}
