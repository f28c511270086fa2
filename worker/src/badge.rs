//! A user's unread messages, as `badge:get` counts them.

use std::{collections::BTreeMap, time::Duration};

use futures_util::future::join_all;
use tertulia_cluster_client::{Key, Routes, Unanswered};
use tertulia_shard_map::{ConversationId, NodeId, UserId};
use tertulia_wire::{
    Trace,
    cluster::{UnreadSpan, UnreadSpans, call},
};
use tokio::time::Instant;

use crate::ask::ask;

/// If a conversation's owner takes longer than this, the unread count of its inbox row is used.
const OWNERS_TIMEOUT: Duration = Duration::from_millis(2500);

pub struct Badge {
    /// Each conversation's unread messages, and what they add to the badge.
    counts: BTreeMap<ConversationId, (u64, u64)>,
    /// Unread messages in conversations that are not counted individually.
    further: u64,
}

impl Badge {
    pub fn total(&self) -> u64 {
        self.further + self.counts.values().map(|(_, in_badge)| in_badge).sum::<u64>()
    }

    /// The conversation's unread messages, and what they add to the badge. `None` if it does not count for the badge.
    pub fn of(&self, conversation: ConversationId) -> Option<(u64, u64)> {
        self.counts.get(&conversation).copied()
    }

    /// With `only`, no other conversation is counted.
    pub async fn count(
        routes: &Routes,
        user: UserId,
        only: Option<ConversationId>,
        trace: Option<Trace>,
    ) -> Result<Self, Unanswered> {
        let UnreadSpans { mut spans, further, blocked } =
            ask(routes, trace, Key::User(user), call::notify::Unread { user }).await?;
        spans.retain(|span| only.is_none_or(|id| id == span.conversation));
        let mut by_node: BTreeMap<NodeId, Vec<UnreadSpan>> = BTreeMap::new();
        for span in &spans {
            if let Ok(target) = routes.target(Key::Conversation(span.conversation)) {
                by_node.entry(target.attachment.node).or_default().push(*span);
            }
        }
        let (deadline, mut calls) = (Instant::now() + OWNERS_TIMEOUT, Vec::new());
        for spans in by_node.into_values() {
            let key = Key::Conversation(spans[0].conversation);
            calls.push(routes.ask_once(
                key,
                call::notify::Counts { user, spans, blocked: blocked.clone() },
                deadline,
                trace,
            ));
        }
        let found = join_all(calls).await.into_iter().flatten().flatten();
        let found = BTreeMap::from_iter(found.map(|it| (it.conversation, it)));
        let counts = spans.iter().map(|span| (span.conversation, span.count(found.get(&span.conversation)))).collect();
        Ok(Self { counts, further })
    }
}
