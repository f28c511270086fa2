//! Runs the jobs of one queue concurrently, and always finishes them. A job that panics or times out has failed. A job
//! still running at shutdown is returned to the queue.

use std::{
    future::Future,
    panic::AssertUnwindSafe,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use futures_util::FutureExt;
use tertulia_queue::{Consumer, Depth, Failed, Operator, QueueError, QueueName, Taken, WebhookQueues};
use tertulia_runtime::telemetry::traces::{Step, Traces};
use tertulia_wire::{Trace, WebhookJob};
use tokio::{
    task::JoinSet,
    time::{sleep, timeout},
};
use tokio_util::sync::CancellationToken;

use crate::metrics as names;

/// The pause after emptying the queue, while jobs are running. An idle worker blocks in Redis instead.
const IDLE_PAUSE: Duration = Duration::from_millis(50);
/// The pause after Redis failed to answer.
const REDIS_RETRY_PAUSE: Duration = Duration::from_secs(1);
/// How long to retry recording a job's outcome in Redis. After that, another worker will repeat the job.
const QUEUE_UPDATE_TIMEOUT: Duration = Duration::from_secs(20);
const DEPTH_INTERVAL: Duration = Duration::from_secs(5);

/// How an attempt ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum JobOutcome {
    /// The job is done or unneeded. The text says which, for metrics.
    Finished(&'static str),
    /// The attempt failed. Retry after at least `not_before`.
    Again { why: String, not_before: Duration },
    /// There is no capacity now, for the given reason. The job is postponed, and this does not count as an attempt.
    Busy(&'static str),
    /// It can never succeed.
    Never { why: String },
}

impl JobOutcome {
    /// For logs and traces.
    pub const fn as_str(&self) -> &'static str {
        match self {
            Self::Finished(outcome) => outcome,
            Self::Again { .. } => "again",
            Self::Busy(_) => "busy",
            Self::Never { .. } => "never",
        }
    }

    pub fn again(why: impl Into<String>) -> Self {
        Self::Again { why: why.into(), not_before: Duration::ZERO }
    }
}

/// Whether the queue can be reached. Cheap to clone.
#[derive(Clone, Default)]
pub struct Health(Arc<AtomicBool>);

impl Health {
    pub fn is_up(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

#[derive(Debug, Clone, Copy)]
pub struct JobSettings {
    pub at_once: usize,
    /// The timeout of one attempt.
    pub timeout: Duration,
    /// How long running jobs may take at shutdown.
    pub drain: Duration,
}

/// Where jobs come from. Cheap to clone.
#[derive(Clone)]
pub struct Source {
    pub queue: QueueName,
    pub consumer: Arc<Consumer>,
    pub dead_letter_hook: Option<Arc<DeadLetterHook>>,
    pub traces: Traces,
    /// The name of an attempt in traces.
    pub step: &'static str,
    /// Extracts a job's trace.
    pub trace: fn(&Taken) -> Option<Trace>,
}

/// A follow-up webhook, offered when a job is about to become a dead letter. If the worker dies between
/// the two steps, both are repeated.
pub struct DeadLetterHook {
    pub queues: WebhookQueues,
    /// Builds the follow-up from the job and its error.
    pub job: fn(&Taken, &str) -> Option<WebhookJob>,
}

/// Runs jobs until `stop`. `job` performs one, within the trace that it is given.
pub async fn run<F, M>(
    source: Source,
    settings: JobSettings,
    health: Health,
    job: M,
    stop: CancellationToken,
) -> anyhow::Result<()>
where
    M: Fn(Arc<Taken>, Option<Trace>) -> F + Clone + Send + Sync + 'static,
    F: Future<Output = JobOutcome> + Send,
{
    let queue = source.queue;
    let mut under_way: JoinSet<()> = JoinSet::new();
    let cut = CancellationToken::new();
    let mut pause = Duration::ZERO;
    loop {
        metrics::gauge!(names::JOBS_UNDER_WAY, "queue" => queue.as_str()).set(under_way.len() as f64);
        let room = settings.at_once.saturating_sub(under_way.len());
        let is_idle = pause == IDLE_PAUSE && under_way.is_empty();
        let idle_pause = async {
            if !is_idle || source.consumer.wait().await.is_err() {
                sleep(pause).await;
            }
        };
        tokio::select! {
            biased;
            () = stop.cancelled() => break,
            Some(_) = under_way.join_next() => continue,
            () = idle_pause, if room > 0 => {}
        }
        // Never cancel this call, even at shutdown: jobs that Redis has already handed out would be stranded.
        match source.consumer.take(room).await {
            Ok(taken) => {
                if !health.0.swap(true, Ordering::Relaxed) {
                    tracing::info!(%queue, "connected to the queue");
                }
                pause = if taken.len() < room { IDLE_PAUSE } else { Duration::ZERO };
                for taken in taken {
                    let attempt = Attempt { source: source.clone(), job: Arc::new(taken) };
                    let (work, cut) = (job.clone(), cut.clone());
                    under_way.spawn(async move { attempt.run(work, settings.timeout, cut).await });
                }
            }
            Err(error) => {
                if health.0.swap(false, Ordering::Relaxed) {
                    tracing::warn!(%queue, %error, "the queue cannot be reached");
                }
                pause = REDIS_RETRY_PAUSE;
            }
        }
    }
    let all = async { while under_way.join_next().await.is_some() {} };
    if timeout(settings.drain, all).await.is_err() {
        cut.cancel();
        let given_back = async { while under_way.join_next().await.is_some() {} };
        // Jobs that cannot be returned in time are claimed by other workers later.
        let _late = timeout(REDIS_RETRY_PAUSE, given_back).await;
    }
    Ok(())
}

struct Attempt {
    source: Source,
    job: Arc<Taken>,
}

impl Attempt {
    async fn run<F, M>(self, work: M, limit: Duration, cut: CancellationToken)
    where
        M: Fn(Arc<Taken>, Option<Trace>) -> F,
        F: Future<Output = JobOutcome>,
    {
        if self.job.is_probe() {
            self.update_queue(|| self.source.consumer.finish(&self.job)).await;
            return;
        }
        let started = Instant::now();
        let mut step = self.source.traces.step(self.source.step, (self.source.trace)(&self.job));
        let done = if self.source.consumer.is_spent(&self.job) {
            JobOutcome::Never { why: "no attempts left: the worker stopped before finishing the job".to_owned() }
        } else {
            // Unwind safety: a panic can leave only this job's own state inconsistent.
            let attempt = AssertUnwindSafe(timeout(limit, work(self.job.clone(), step.trace()))).catch_unwind();
            tokio::select! {
                () = cut.cancelled() => {
                    step.fail("returned to the queue");
                    self.update_queue(|| self.source.consumer.give_back(&self.job)).await;
                    return self.count("given_back");
                }
                ended = attempt => match ended {
                    Ok(Ok(done)) => done,
                    Ok(Err(_)) => JobOutcome::again("the job timed out"),
                    Err(_) => JobOutcome::again("the job panicked"),
                },
            }
        };
        metrics::histogram!(names::JOB_SECONDS, "queue" => self.source.queue.as_str())
            .record(started.elapsed().as_secs_f64());
        let trace = step.trace();
        self.end(step, &done);
        match &done {
            JobOutcome::Finished(outcome) => {
                let age = self.update_queue(|| self.source.consumer.finish(&self.job)).await.flatten();
                if let Some(age) = age {
                    metrics::histogram!(names::AGE_SECONDS, "queue" => self.source.queue.as_str())
                        .record(age.as_secs_f64());
                }
                metrics::histogram!(names::ATTEMPTS, "queue" => self.source.queue.as_str())
                    .record(f64::from(self.job.attempts));
                self.count(outcome);
            }
            JobOutcome::Again { why, not_before } => {
                let failed = self
                    .update_queue(async || {
                        if self.source.consumer.is_last(&self.job) {
                            self.offer_follow_up(why).await?;
                        }
                        self.source.consumer.fail(&self.job, why, *not_before).await
                    })
                    .await;
                self.count(if matches!(failed, Some(Failed::Dead { .. })) { "dead" } else { "again" });
                if let Some(Failed::Dead { forgotten }) = failed {
                    self.is_dead(trace, why, forgotten);
                }
            }
            JobOutcome::Busy(why) => {
                self.update_queue(|| self.source.consumer.postpone(&self.job, why)).await;
                self.count("busy");
            }
            JobOutcome::Never { why } => {
                let failed = self
                    .update_queue(async || {
                        self.offer_follow_up(why).await?;
                        self.source.consumer.give_up(&self.job, why).await
                    })
                    .await;
                self.count("dead");
                let forgotten = if let Some(Failed::Dead { forgotten }) = failed { forgotten } else { 0 };
                self.is_dead(trace, why, forgotten);
            }
        }
    }

    /// Records the attempt's outcome in the log and the trace.
    fn end(&self, mut step: Step, done: &JobOutcome) {
        let Taken { id, attempts, .. } = &*self.job;
        let (queue, outcome) = (self.source.queue, done.as_str());
        let why = match done {
            JobOutcome::Finished(_) => None,
            JobOutcome::Busy(why) => Some(*why),
            JobOutcome::Again { why, .. } | JobOutcome::Never { why } => Some(why.as_str()),
        };
        step.note("outcome", outcome);
        step.count("attempt", (*attempts).into());
        if let Some(why) = why {
            step.fail(why);
        }
        tracing::debug!(trace_id = step.id(), %queue, job = id, attempts, outcome, why, "job attempt finished");
    }

    async fn offer_follow_up(&self, why: &str) -> Result<(), QueueError> {
        let Some(dead_letter_hook) = &self.source.dead_letter_hook else { return Ok(()) };
        match (dead_letter_hook.job)(&self.job, why) {
            Some(job) => dead_letter_hook.queues.offer(&[job]).await.map(drop),
            None => Ok(()),
        }
    }

    /// Retries a queue operation until it succeeds, but only while no other worker can have claimed the job.
    async fn update_queue<T, F: Future<Output = Result<T, QueueError>>>(&self, step: impl Fn() -> F) -> Option<T> {
        let until = Instant::now() + QUEUE_UPDATE_TIMEOUT;
        loop {
            match step().await {
                Ok(value) => return Some(value),
                Err(error) => {
                    metrics::counter!(names::QUEUE_FAILURES, "queue" => self.source.queue.as_str()).increment(1);
                    tracing::debug!(queue = %self.source.queue, job = self.job.id, %error, "failed to record a job's result");
                    if Instant::now() >= until {
                        return None;
                    }
                    sleep(REDIS_RETRY_PAUSE).await;
                }
            }
        }
    }

    fn count(&self, outcome: &'static str) {
        metrics::counter!(names::JOBS, "queue" => self.source.queue.as_str(), "outcome" => outcome).increment(1);
    }

    fn is_dead(&self, trace: Option<Trace>, why: &str, forgotten: u32) {
        if forgotten > 0 {
            metrics::counter!(names::DEAD_FORGOTTEN, "queue" => self.source.queue.as_str()).increment(forgotten.into());
        }
        let (queue, job, attempts) = (self.source.queue, &self.job.id, self.job.attempts);
        let trace_id = trace.map(|trace| tracing::field::display(trace.id));
        tracing::warn!(trace_id, %queue, job, attempts, why, "job moved to the dead-letter queue");
    }
}

/// Measures the queue until `stop`.
pub async fn measure(operator: Operator, queue: QueueName, stop: CancellationToken) -> anyhow::Result<()> {
    loop {
        show(queue, operator.depth().await.ok().as_ref());
        tokio::select! {
            () = stop.cancelled() => return Ok(()),
            () = sleep(DEPTH_INTERVAL) => {}
        }
    }
}

/// Sets the queue's gauges. Without an answer from Redis they are NaN, because stale values would look like an idle
/// queue.
fn show(queue: QueueName, depth: Option<&Depth>) {
    let queue = queue.as_str();
    let shown = |value: fn(&Depth) -> f64| depth.map_or(f64::NAN, value);
    metrics::gauge!(names::QUEUE_UP, "queue" => queue).set(f64::from(u8::from(depth.is_some())));
    for (state, count) in [
        ("waiting", shown(|depth| depth.waiting as f64)),
        ("retrying", shown(|depth| depth.retrying as f64)),
        ("dead", shown(|depth| depth.dead as f64)),
    ] {
        metrics::gauge!(names::QUEUE_DEPTH, "queue" => queue, "state" => state).set(count);
    }
    let oldest = shown(|depth| depth.oldest.unwrap_or_default().as_secs_f64());
    metrics::gauge!(names::QUEUE_OLDEST_SECONDS, "queue" => queue).set(oldest);
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tertulia_queue::backoff;
    use tertulia_runtime::config::QueueConfig;

    /// Retry delays have full jitter, so this bounds the probability that all retries fall within the outage. The sum
    /// of n delays, each uniform from 0 to its maximum, is below t with a probability of at most tⁿ / (n! · the product
    /// of the maxima).
    #[test]
    fn retries_almost_always_outlast_a_two_minute_push_service_outage() {
        const OUTAGE_S: f64 = 120.0;
        let QueueConfig { attempts_max, first_retry_ms, .. } = QueueConfig::default();
        let longest_s = |wait| backoff(Duration::from_millis(first_retry_ms), wait, 1.0).as_secs_f64();
        let dead: f64 = (1..attempts_max).map(|wait| OUTAGE_S / (f64::from(wait) * longest_s(wait))).product();
        assert!(dead < 1e-5, "{dead} of all jobs have used up their attempts by then");
    }
}
