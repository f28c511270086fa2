//! Fetches a conversation's settings when its row names a newer version. The update event itself may lie before the
//! window.

use std::collections::{BTreeMap, BTreeSet};

use tertulia_shard_map::{ConversationId, Seq};
use tertulia_wire::client::{Command, ConversationQuery, ConversationRow, Reply};

use crate::{
    Change, LoadedConversation, Moment,
    engine::{Engine, InFlight, Step, retry_delay_ms},
};

/// Tracks stale settings, which are fetched one conversation at a time.
#[derive(Debug, Clone, Default)]
pub struct Refresh {
    held: BTreeMap<ConversationId, Seq>,
    wanted: BTreeSet<ConversationId>,
    in_flight: Option<ConversationId>,
    not_before: Option<Moment>,
    attempt: u32,
}

impl Refresh {
    pub fn load(conversations: &[LoadedConversation]) -> Self {
        let held = conversations.iter().filter(|it| it.settings > Seq::ZERO).map(|it| (it.conversation, it.settings));
        let wanted = conversations.iter().filter(|it| it.is_member && it.row_settings > it.settings);
        Self { held: held.collect(), wanted: wanted.map(|it| it.conversation).collect(), ..Self::default() }
    }

    pub fn consider(&mut self, row: &ConversationRow) {
        if row.left_seq.is_none() && row.settings_seq > self.held.get(&row.conversation_id).copied() {
            self.wanted.insert(row.conversation_id);
        }
    }

    /// Forgets which versions are stored, so that the next rows trigger a new fetch.
    pub fn forget(&mut self) {
        self.held.clear();
    }

    pub fn is_stale(&self, conversation: ConversationId) -> bool {
        self.wanted.contains(&conversation) || self.in_flight == Some(conversation)
    }

    pub fn is_settled(&self) -> bool {
        self.wanted.is_empty() && self.in_flight.is_none()
    }

    pub const fn due_at(&self) -> Option<Moment> {
        self.not_before
    }

    pub fn reset_in_flight(&mut self) {
        self.wanted.extend(self.in_flight.take());
    }
}

impl Engine {
    pub(crate) fn refresh_due_settings(&mut self, step: &mut Step<'_>) {
        self.refresh.not_before.take_if(|at| *at <= step.now);
        if self.refresh.in_flight.is_some() || self.refresh.not_before.is_some() || !self.has_room() {
            return;
        }
        self.refresh.in_flight = self.refresh.wanted.pop_first();
        if let Some(conversation_id) = self.refresh.in_flight {
            self.send_command(Command::Conversation(ConversationQuery { conversation_id }), InFlight::Settings, step);
        }
    }

    pub(crate) fn refreshed(&mut self, reply: Reply, step: &mut Step<'_>) {
        match reply {
            Reply::Error(error) if error.retryable => {
                self.refresh.not_before = Some(step.now + retry_delay_ms(&error, &mut self.rng, self.refresh.attempt));
                self.refresh.attempt += 1;
                return self.refresh.reset_in_flight();
            }
            Reply::Conversation(info) => {
                let (conversation, settings) = (info.conversation_id, Box::new(info.settings.unwrap_or_default()));
                self.refresh.held.insert(conversation, settings.seq);
                step.changes.push(Change::Settings { conversation, settings });
            }
            _ => {}
        }
        (self.refresh.in_flight, self.refresh.attempt) = (None, 0);
    }
}
