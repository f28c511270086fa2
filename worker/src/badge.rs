//! A user's unread messages, as `badge:get` counts them.

use std::{collections::BTreeMap, time::Duration};

use futures_util::future::join_all;
use tertulia_cluster_client::{Key, Routes, Unanswered};
use tertulia_shard_map::{ConversationId, NodeId, UserId};
use tertulia_wire::{
    Trace,
    cluster::{UnreadSpan, call},
};
use tokio::time::Instant;

use crate::ask::ask;

/// If a conversation's owner takes longer than this, the unread count of its inbox row is used.
const OWNERS_TIMEOUT: Duration = Duration::from_millis(2500);

pub struct Badge {
    counts: BTreeMap<ConversationId, u64>,
    /// Unread messages in conversations that are not counted individually.
    further: u64,
}

impl Badge {
    pub fn total(&self) -> u64 {
        self.further + self.counts.values().sum::<u64>()
    }

    /// `None` if the conversation has nothing that counts for the badge.
    pub fn of(&self, conversation: ConversationId) -> Option<u64> {
        self.counts.get(&conversation).copied()
    }

    /// With `only`, no other conversation is counted.
    pub async fn count(
        routes: &Routes,
        user: UserId,
        only: Option<ConversationId>,
        trace: Option<Trace>,
    ) -> Result<Self, Unanswered> {
        let (spans, further) = ask(routes, trace, Key::User(user), call::notify::Unread { user }).await?;
        let mut counts: BTreeMap<ConversationId, u64> = BTreeMap::new();
        let mut by_node: BTreeMap<NodeId, Vec<UnreadSpan>> = BTreeMap::new();
        for span in spans.into_iter().filter(|span| only.is_none_or(|id| id == span.conversation)) {
            counts.insert(span.conversation, span.unread);
            if let Ok(target) = routes.target(Key::Conversation(span.conversation)) {
                by_node.entry(target.attachment.node).or_default().push(span);
            }
        }
        let (deadline, mut calls) = (Instant::now() + OWNERS_TIMEOUT, Vec::new());
        for spans in by_node.into_values() {
            let key = Key::Conversation(spans[0].conversation);
            calls.push(routes.ask_once(key, call::notify::Counts { user, spans }, deadline, trace));
        }
        for found in join_all(calls).await.into_iter().flatten() {
            counts.extend(found.into_iter().map(|it| (it.conversation, it.unread_visible)));
        }
        Ok(Self { counts, further })
    }
}
