//! The number for the app's icon, as `badge:get` counts it.

use std::{collections::BTreeMap, time::Duration};

use futures_util::future::join_all;
use tertulia_cluster_client::{Key, Verdict};
use tertulia_shard_map::{ConversationId, NodeId, UserId};
use tertulia_wire::{
    Trace,
    cluster::{Answer, ListAnswer, NotifyCall, UnreadSpan},
};
use tokio::time::Instant;

use super::{Ended, Notifier, unexpected};

/// A conversation whose owner takes longer counts as its inbox row has it.
const OWNERS_WITHIN: Duration = Duration::from_millis(2500);

impl Notifier {
    pub(super) async fn badge(&self, user: UserId, trace: Option<Trace>) -> Result<u64, Ended> {
        let answer = self.ask(trace, Key::User(user), |_| NotifyCall::Unread { user }.into()).await?;
        let Answer::List(answer) = answer else { return Err(unexpected()) };
        let ListAnswer::Unread { spans, further } = *answer else { return Err(unexpected()) };
        let mut counts: BTreeMap<ConversationId, u64> = BTreeMap::new();
        let mut by_node: BTreeMap<NodeId, Vec<UnreadSpan>> = BTreeMap::new();
        for span in spans {
            counts.insert(span.conversation, span.unread);
            if let Ok(target) = self.routes.target(Key::Conversation(span.conversation)) {
                by_node.entry(target.attachment.node).or_default().push(span);
            }
        }
        let (deadline, mut calls) = (Instant::now() + OWNERS_WITHIN, Vec::new());
        for spans in by_node.into_values() {
            let key = Key::Conversation(spans[0].conversation);
            calls.push(self.routes.attempt(key, move |_| NotifyCall::Counts { user, spans }.into(), deadline, trace));
        }
        for (verdict, _) in join_all(calls).await {
            if let Verdict::Answered(Answer::List(answer)) = verdict
                && let ListAnswer::Previews(found) = *answer
            {
                counts.extend(found.into_iter().map(|it| (it.conversation, it.unread_visible)));
            }
        }
        Ok(further + counts.values().sum::<u64>())
    }
}
