//! Offers the webhooks whose record is a row: those of reports, removals, exports, erasures and merges.

use std::time::Duration;

use tertulia_queue::{JobStage, WebhookQueues};
use tertulia_runtime::clock;
use tertulia_wire::{WebhookEvent, WebhookJob};

use crate::{errors, metrics as names};

/// The least time between two offers.
const PAUSE_MS: i64 = 1_000;

/// Offers webhooks to their receivers' queues. Cheap to clone.
#[derive(Clone)]
pub struct RowWebhooks {
    queues: WebhookQueues,
    offer_every_ms: i64,
}

impl RowWebhooks {
    pub fn new(queues: WebhookQueues, offer_every: Duration) -> Self {
        Self { queues, offer_every_ms: i64::try_from(offer_every.as_millis()).unwrap_or(i64::MAX) }
    }

    pub fn wants(&self, event: WebhookEvent) -> bool {
        self.queues.wants(event)
    }

    /// Queues the webhook for each receiver, and returns the stage of the slowest.
    pub async fn offer(&self, job: WebhookJob) -> JobStage {
        if !self.wants(job.event()) {
            return JobStage::Finished;
        }
        match self.queues.offer(&[job]).await {
            Ok(stages) => {
                metrics::counter!(names::WEBHOOKS_OFFERED_TOTAL).increment(1);
                stages[0]
            }
            Err(error) => {
                metrics::counter!(names::WEBHOOK_OFFER_FAILURES_TOTAL).increment(1);
                tracing::debug!(error = %errors::chain(&error), "failed to enqueue a webhook; will retry");
                JobStage::ToDo
            }
        }
    }

    /// When to offer a webhook again: the longer it has been pending, the later.
    pub fn next_offer_ms(&self, pending_since_ms: i64) -> i64 {
        let now_ms = clock::unix_ms();
        now_ms + (now_ms - pending_since_ms).min(self.offer_every_ms).max(PAUSE_MS)
    }
}
