//! Finds the team that a webhook is about.

use std::{collections::HashMap, time::Duration};

use parking_lot::Mutex;
use tertulia_cluster_client::{Routes, Unanswered};
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::WebhookJob;
use tokio::time::Instant;

/// At this size the cache is cleared.
const CACHED_MAX: usize = 100_000;
const TIMEOUT: Duration = Duration::from_secs(5);

/// Caches conversations' teams, which never change once they are set.
#[derive(Default)]
pub(super) struct TeamFinder(Mutex<HashMap<ConversationId, String>>);

impl TeamFinder {
    /// The team of the job's conversation, or else of its user.
    pub async fn team(&self, routes: &Routes, job: &WebhookJob) -> Result<Option<String>, Unanswered> {
        let deadline = Instant::now() + TIMEOUT;
        let (conversation, user) = subjects(job);
        if let Some(id) = conversation {
            if let Some(team) = self.0.lock().get(&id) {
                return Ok(Some(team.clone()));
            }
            if let Some(label) = routes.label(id, deadline, None).await?.filter(|it| !it.team.is_empty()) {
                let mut cached = self.0.lock();
                if cached.len() >= CACHED_MAX {
                    cached.clear();
                }
                cached.insert(id, label.team.clone());
                return Ok(Some(label.team));
            }
        }
        let Some(user) = user else { return Ok(None) };
        Ok(routes.profile(user, deadline, None).await?.map(|it| it.fields.value().team).filter(|it| !it.is_empty()))
    }
}

/// The conversation and the user that a job is about.
pub(super) fn subjects(job: &WebhookJob) -> (Option<ConversationId>, Option<UserId>) {
    use WebhookJob::*;
    match job {
        MessageCreated { conversation, .. }
        | Event { conversation, .. }
        | MessageUnread { conversation, .. }
        | DeliveryFailed { conversation, .. } => (Some(*conversation), None),
        UserFirstSeen { user }
        | UserUpdated { user, .. }
        | UserExported { user, .. }
        | UserErased { user, .. }
        | UserMerged { user, .. }
        | SanctionImposed { user, .. }
        | SanctionLifted { user, .. } => (None, Some(*user)),
        MessageRefused(it) | MessageMasked(it) => (Some(it.conversation), Some(it.user)),
        // A reporter can name any user, also of another team.
        ReportFiled(it) | ReportResolved(it) => (it.conversation_id, it.reporter_id.or(it.user_id)),
        MessagesRemoved(it) => (it.conversation_id, Some(it.user_id)),
    }
}
