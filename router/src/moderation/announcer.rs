//! Offers moderation's webhooks to the workers' queue. Nothing waits for it. What Redis has not taken is lost with the router.

use std::time::Duration;

use tertulia_connect::RedisClient;
use tertulia_queue::{Job, OFFER_MAX, Producer, QueueName};
use tertulia_runtime::{
    config::Config,
    tasks::{Supervisor, TaskSpec},
};
use tertulia_wire::{WebhookEvent, WebhookJob, encode_job};
use tokio::{sync::mpsc, time::sleep};

use crate::metrics::MODERATION_WEBHOOKS_DROPPED;

/// Further ones are dropped.
const WAITING_MAX: usize = 4096;
/// After an offer that was not taken.
const PAUSE: Duration = Duration::from_secs(1);
const EVENTS: [WebhookEvent; 4] = [
    WebhookEvent::SanctionImposed,
    WebhookEvent::SanctionLifted,
    WebhookEvent::MessageRefused,
    WebhookEvent::MessageMasked,
];

/// The default sends nothing.
#[derive(Default)]
pub(super) struct Announcer {
    enabled: Vec<WebhookEvent>,
    waiting: Option<mpsc::Sender<Job>>,
}

impl Announcer {
    pub fn start(config: &Config, redis: RedisClient, supervisor: &Supervisor) -> Self {
        let enabled: Vec<WebhookEvent> = EVENTS.into_iter().filter(|event| config.tells_of(*event)).collect();
        if enabled.is_empty() {
            return Self::default();
        }
        let (waiting, mut jobs) = mpsc::channel(WAITING_MAX);
        let producer = Producer::new(redis, QueueName::Webhook);
        supervisor.spawn(TaskSpec::log_and_end("moderation webhooks").abort_last(), async move {
            let mut some = Vec::new();
            while jobs.recv_many(&mut some, OFFER_MAX).await > 0 {
                while let Err(error) = producer.offer(&some).await {
                    tracing::debug!(%error, "failed to enqueue moderation webhooks; retrying");
                    sleep(PAUSE).await;
                }
                some.clear();
            }
            Ok(())
        });
        Self { enabled, waiting: Some(waiting) }
    }

    pub fn announce(&self, job: &WebhookJob) {
        if let Some(waiting) = self.waiting.as_ref().filter(|_| self.enabled.contains(&job.event()))
            && waiting.try_send(Job { id: job.id(), payload: encode_job(job) }).is_err()
        {
            metrics::counter!(MODERATION_WEBHOOKS_DROPPED).increment(1);
        }
    }
}
