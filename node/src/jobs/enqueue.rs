//! Offers due jobs to a queue, one request at a time. A Redis that is down or slow blocks only this task.

use std::time::Duration;

use tertulia_connect::RedisClient;
use tertulia_queue::{Job, JobStatus, OFFER_MAX, Producer, QueueError, QueueName};
use tertulia_runtime::tasks::{Supervisor, TaskSpec};
use tokio::{sync::mpsc, time::sleep};

use crate::errors;

pub const AT_ONCE: usize = OFFER_MAX;

/// Describes a kind of job: its queue, how to build it, and its metrics.
pub struct Offered<T> {
    pub name: &'static str,
    pub queue: QueueName,
    /// The shortest time between two offers that are not full. Jobs that are offered together share their reads.
    pub interval_ms: i64,
    /// If set, an offer waits until fewer jobs than this wait for a worker, so that other producers' jobs go first.
    pub untaken_max: Option<u64>,
    pub job: fn(&T) -> Job,
    pub offered_total: &'static str,
    pub failures_total: &'static str,
}

/// The queue's response to a batch of offered jobs.
pub struct OfferOutcome<T> {
    pub offered: Vec<T>,
    /// The jobs' statuses in order, or `None` if the queue did not accept them.
    pub statuses: Option<Vec<JobStatus>>,
}

/// The result of offering jobs to the queue.
pub enum Ended<T> {
    /// The queue accepted the jobs, and reports each one's status.
    Queued(Vec<(T, JobStatus)>),
    /// The offer failed. Retry all jobs at `again_ms` or later.
    NotTaken { offered: Vec<T>, again_ms: i64 },
}

/// The retry delay after a failed offer.
const PAUSE_MS: i64 = 1_000;
/// How often an offer that waits for the workers looks at the queue.
const LOOK_EVERY: Duration = Duration::from_millis(50);

/// The handle of the task that offers jobs to a queue.
pub struct Enqueuer<T> {
    due: mpsc::Sender<Vec<T>>,
    is_offering: bool,
    /// The earliest time for the next offer.
    from_ms: i64,
    interval_ms: i64,
}

impl<T: Send + Sync + 'static> Enqueuer<T> {
    pub fn start(
        what: Offered<T>,
        redis: RedisClient,
        supervisor: &Supervisor,
    ) -> (Self, mpsc::Receiver<OfferOutcome<T>>) {
        let (sender, mut due) = mpsc::channel::<Vec<T>>(1);
        let (outcomes, outcomes_rx) = mpsc::channel(1);
        let (producer, stop) = (Producer::new(redis, what.queue), supervisor.token());
        supervisor.spawn(TaskSpec::fatal(format!("enqueueing {}", what.name)), async move {
            loop {
                let offered = tokio::select! {
                    () = stop.cancelled() => return Ok(()),
                    Some(due) = due.recv() => due,
                };
                let jobs: Vec<Job> = offered.iter().map(what.job).collect();
                let offer = async {
                    while let Some(most) = what.untaken_max
                        && producer.untaken().await? >= most
                    {
                        sleep(LOOK_EVERY).await;
                    }
                    producer.offer(&jobs).await
                };
                // An offer can be abandoned at shutdown: the slots' next owner rebuilds their jobs.
                let outcome = tokio::select! {
                    () = stop.cancelled() => return Ok(()),
                    outcome = offer => outcome,
                };
                let statuses = match outcome {
                    Ok(statuses) => {
                        metrics::counter!(what.offered_total).increment(jobs.len() as u64);
                        Some(statuses)
                    }
                    Err(error) => {
                        metrics::counter!(what.failures_total).increment(1);
                        match error {
                            QueueError::Full => tracing::warn!("failed to enqueue {}: Redis is full; will retry", what.name),
                            error => tracing::debug!(error = %errors::chain(&error), "failed to enqueue {}; will retry", what.name),
                        }
                        None
                    }
                };
                if outcomes.send(OfferOutcome { offered, statuses }).await.is_err() {
                    return Ok(());
                }
            }
        });
        (Self { due: sender, is_offering: false, from_ms: 0, interval_ms: what.interval_ms }, outcomes_rx)
    }

    /// Offers the jobs that `due` returns, unless an offer is in flight, or it is too early for the next.
    pub fn offer(&mut self, now_ms: i64, due: impl FnOnce() -> Vec<T>) {
        if self.is_offering || now_ms < self.from_ms {
            return;
        }
        let due = due();
        if (1..AT_ONCE).contains(&due.len()) {
            self.from_ms = now_ms + self.interval_ms;
        }
        // The channel has room, because no offer is in flight.
        self.is_offering = !due.is_empty() && self.due.try_send(due).is_ok();
    }

    /// How long the next offer has to wait, if it has to.
    pub fn wait(&self, now_ms: i64) -> Option<Duration> {
        u64::try_from(self.from_ms - now_ms).ok().filter(|ms| *ms > 0).map(Duration::from_millis)
    }

    /// Handles the outcome of the offer in flight.
    pub fn ended(&mut self, outcome: OfferOutcome<T>, now_ms: i64) -> Ended<T> {
        self.is_offering = false;
        let OfferOutcome { offered, statuses } = outcome;
        match statuses {
            Some(statuses) => Ended::Queued(offered.into_iter().zip(statuses).collect()),
            None => {
                self.from_ms = now_ms + PAUSE_MS;
                Ended::NotTaken { offered, again_ms: self.from_ms }
            }
        }
    }
}
