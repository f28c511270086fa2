//! The settings of conversations that decide when and how the outbox sends: slow mode and required encryption.

use std::collections::BTreeMap;

use tertulia_shard_map::{ConversationId, Seq};
use tertulia_wire::client::{ClientEventKind, ConversationSettings, EncryptionPolicy};

use crate::{Change, LoadedConversation, WindowEnd, engine::Engine};

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SendingRules {
    pub has_slow_mode: bool,
    /// The conversation's own policy.
    pub encryption: EncryptionPolicy,
    pub encryption_on: bool,
}

impl SendingRules {
    const fn of(settings: &ConversationSettings) -> Self {
        Self {
            has_slow_mode: settings.slow_mode_s > 0,
            encryption: settings.encryption_policy(),
            encryption_on: settings.encryption_on,
        }
    }
}

/// Each conversation's rules, with the version of the settings that they are from.
#[derive(Debug, Clone, Default)]
pub struct KnownRules(BTreeMap<ConversationId, (Seq, SendingRules)>);

impl KnownRules {
    pub fn load(conversations: &[LoadedConversation]) -> Self {
        Self(conversations.iter().map(|it| (it.conversation, (it.settings, it.rules))).collect())
    }

    pub fn of(&self, conversation: ConversationId) -> SendingRules {
        self.0.get(&conversation).map(|(_, rules)| *rules).unwrap_or_default()
    }

    /// Stores the rules from these settings if they are newer than the known ones.
    fn learn(&mut self, conversation: ConversationId, settings: &ConversationSettings) {
        let known = self.0.entry(conversation).or_default();
        if known.0 < settings.seq {
            *known = (settings.seq, SendingRules::of(settings));
        }
    }
}

impl Engine {
    /// Updates the sending rules from the changes that are about to be stored, whether those carry fetched settings or
    /// events.
    pub(crate) fn learn_rules(&mut self, changes: &[Change]) {
        for change in changes {
            match change {
                Change::Settings { conversation, settings } => self.rules.learn(*conversation, settings),
                Change::Take(taken) if taken.place == WindowEnd::After => {
                    for event in &taken.events {
                        if let Some(settings) = &event.settings {
                            self.rules.learn(taken.conversation, settings);
                        }
                        // After these events slow mode may no longer apply to the user, so stop waiting. If it still
                        // does, the server refuses the message again.
                        if matches!(
                            event.kind,
                            ClientEventKind::Updated | ClientEventKind::RoleChanged | ClientEventKind::Left
                        ) {
                            self.outbox.end_delay(taken.conversation);
                        }
                    }
                }
                Change::ForgetRows => self.rules = KnownRules::default(),
                _ => {}
            }
        }
    }

    /// Whether the server refuses plain text.
    pub(crate) fn requires_encryption(&self, conversation: ConversationId) -> bool {
        let rules = self.rules.of(conversation);
        let policy = rules.encryption.or(self.encryption);
        policy == EncryptionPolicy::Required || (rules.encryption_on && policy != EncryptionPolicy::Never)
    }

    /// Whether a `rate_limited` for a message may come from slow mode, rather than from the user's own limit.
    pub(crate) fn may_be_slow(&self, conversation: ConversationId) -> bool {
        let is_known = self.windows.get(&conversation).is_some_and(|window| window.has_begun())
            && !self.refresh.is_stale(conversation);
        !conversation.is_direct() && (!is_known || self.rules.of(conversation).has_slow_mode)
    }
}
