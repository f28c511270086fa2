//! Applies a receiver's `conversation_types`.
//!
//! A webhook is left out only if its conversation is known to have another type. Nothing is cached: a type can change,
//! and an old one would lose webhooks.

use std::time::Duration;

use tertulia_cluster_client::{Routes, Unanswered};
use tertulia_wire::{Trace, WebhookEvent, WebhookJob};
use tokio::time::Instant;

use super::teams::subjects;

const TIMEOUT: Duration = Duration::from_secs(5);

/// After an error the job must be retried.
pub(super) async fn is_wanted(
    routes: &Routes,
    types: &[String],
    job: &WebhookJob,
    trace: Option<Trace>,
) -> Result<bool, Unanswered> {
    // A deletion clears the type, and a direct conversation may have begun again with another.
    let is_filtered = !types.is_empty() && job.event() != WebhookEvent::ConversationDeleted;
    let Some(conversation) = subjects(job).0.filter(|_| is_filtered) else { return Ok(true) };
    let label = routes.label(conversation, Instant::now() + TIMEOUT, trace).await?;
    Ok(label.is_none_or(|it| it.is_deleted || types.contains(&it.r#type)))
}
