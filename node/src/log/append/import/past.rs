//! Looks up which of an import's entries, and of the messages that they refer to, are already stored.

use std::collections::{HashMap, HashSet};

use tertulia_shard_map::{ConversationId, Seq, UserId};
use tertulia_wire::{
    EventKind, ReactionBody, ReactionChange,
    cluster::{Action, Import, ImportAction, ImportEntry, ImportKey, Imported, MessageName},
    encode_reaction,
};

use crate::store::{FoundEvent, SoughtEvent, SoughtReaction, Store, StoreError};

/// The stored state that an import depends on. Loaded for one batch, and updated while the batch is decided.
#[derive(Debug, Default)]
pub struct Past {
    events: HashMap<ConversationId, HashMap<ImportKey, FoundEvent>>,
    /// When a user last joined or left.
    memberships: HashMap<(ConversationId, UserId), i64>,
    /// The indexes of the import's reactions that a later reaction has superseded.
    undone: HashSet<usize>,
    /// The conversations that have already started, so an export's entries for their initial state are skipped.
    pub(super) started: HashSet<ConversationId>,
    /// If the first entry is an account merge in a group: the later `joined_seq` of the two users, which becomes the
    /// remaining user's read mark.
    pub(super) merge_read: Option<Seq>,
}

impl Past {
    pub async fn look_up(store: &Store, import: &Import) -> Result<Self, StoreError> {
        let mut past = Self::default();
        let sought = sought(import);
        for (sought, found) in sought.iter().zip(store.find_imported(import.slot, &sought).await?) {
            if let Some(found) = found {
                past.add(sought.conversation, sought.key.clone(), found);
            }
        }
        let (mut members, mut reactions, mut times) = (Vec::new(), Vec::new(), Vec::new());
        for (index, &ImportEntry { conversation, user, ref what, .. }) in import.entries.iter().enumerate() {
            match what {
                Imported::Event { key, .. } if past.event(conversation, key).is_some() => {}
                Imported::Event {
                    action: ImportAction::Group(Action::Add { users } | Action::Remove { users }),
                    ..
                } => {
                    members.extend(users.iter().map(|user| (conversation, *user)));
                }
                Imported::Event { action: ImportAction::React { message, emoji, change }, at_ms, .. } => {
                    let Some(message) = past.message(conversation, message) else { continue };
                    let body = encode_reaction(&ReactionBody { emoji: emoji.clone(), change: opposite(*change) });
                    reactions.push(SoughtReaction { conversation, message: message.seq, user, body });
                    times.push((index, *at_ms));
                }
                Imported::Event { action: ImportAction::Group(Action::HandOver(it)), .. }
                    if index == 0 && !conversation.is_direct() =>
                {
                    past.merge_read = store.last_joined(import.slot, conversation, &[it.from, it.into]).await?;
                }
                _ => {}
            }
        }
        let changed = store.memberships_changed(import.slot, &members).await?;
        past.memberships = members.into_iter().zip(changed).filter_map(|(key, at_ms)| Some((key, at_ms?))).collect();
        let opposites = times.into_iter().zip(store.reactions_changed(import.slot, &reactions).await?);
        past.undone = opposites.filter(|((_, at_ms), undone_ms)| *undone_ms > Some(*at_ms)).map(|it| it.0.0).collect();
        let mut starting =
            Vec::from_iter(import.entries.iter().filter(|it| it.is_of_start()).map(|it| it.conversation));
        starting.dedup();
        past.started = store.past_their_start(import.slot, &starting).await?.into_iter().collect();
        Ok(past)
    }

    pub(super) fn add(&mut self, conversation: ConversationId, key: ImportKey, event: FoundEvent) {
        self.events.entry(conversation).or_default().insert(key, event);
    }

    pub(super) fn event(&self, conversation: ConversationId, key: &ImportKey) -> Option<FoundEvent> {
        self.events.get(&conversation)?.get(key).copied()
    }

    pub(super) fn message(&self, conversation: ConversationId, name: &MessageName) -> Option<FoundEvent> {
        self.event(conversation, &name.key).filter(|event| event.kind == EventKind::Message)
    }

    /// Whether the user joined or left after `at_ms`. An entry that changed nothing left no event, so a repeated import
    /// decides it again, and must not undo later changes.
    pub(super) fn has_later_membership(&self, conversation: ConversationId, user: UserId, at_ms: i64) -> bool {
        self.memberships.get(&(conversation, user)).is_some_and(|changed_ms| *changed_ms > at_ms)
    }

    /// Whether the reaction at this index of the import was superseded by a later one.
    pub(super) fn has_later_reaction(&self, index: usize) -> bool {
        self.undone.contains(&index)
    }
}

const fn opposite(change: ReactionChange) -> ReactionChange {
    match change {
        ReactionChange::Add => ReactionChange::Remove,
        ReactionChange::Remove => ReactionChange::Add,
    }
}

/// The distinct events to look up: the import's own, and those that it refers to.
fn sought(import: &Import) -> Vec<SoughtEvent<'_>> {
    let (mut sought, mut seen) = (Vec::with_capacity(import.entries.len()), HashSet::new());
    for entry in &import.entries {
        let own = match &entry.what {
            Imported::Event { key, .. } => Some((key, Some(entry.user))),
            Imported::Mark { .. } | Imported::Block { .. } => None,
        };
        for (key, sender) in entry.names().map(|name| (&name.key, name.sender)).chain(own) {
            let event = SoughtEvent { conversation: entry.conversation, key, sender };
            if seen.insert(event) {
                sought.push(event);
            }
        }
    }
    sought
}
