//! The calls with which `tertuliactl import` sends history to the owners of slots.
//!
//! An imported event is stored under an [`ImportKey`] in the place of a `temp_id`. The key makes a repetition harmless,
//! lets later entries name a message, and marks the event as imported for as long as it is stored.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use tertulia_shard_map::{ConversationId, EventId, Level, Slot, UserId};

use super::{Action, Append, SetProfile};
use crate::{
    EventKind, EventRecord, Open, ReactionChange,
    client::{ConversationChange, ProfileFields, Timer},
    decode_message,
    limits::TEMP_ID_BYTES,
    sanctions::{Sanction, SanctionStep},
};

/// The most entries in one call. They are committed together, which delays other senders on the same lane.
pub const IMPORT_ENTRIES_MAX: usize = 500;

/// An export replaces a conversation's expired first events with synthetic lines, whose ids have this prefix. Import
/// skips them if the conversation has other events.
pub const START_ID_PREFIX: &str = "tertulia:start:";

/// Begins every key. No client can send it: a `temp_id` has no control characters.
const MARKER: char = '\u{1}';
/// The longest id that fits in a key, after the marker and the kind.
const ID_BYTES: usize = TEMP_ID_BYTES - 2;

/// An imported event's `temp_id`: the marker, a letter for its kind, and its id in the file. Different kinds may share
/// an id, because they often come from different tables.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ImportKey(String);

impl ImportKey {
    /// An id that is too long or has control characters is replaced by its [digest](Self::digest).
    pub fn new(kind: EventKind, id: &str) -> Self {
        let letter = char::from(b'`'.wrapping_add(u8::from(kind)));
        if id.len() <= ID_BYTES && !id.contains(char::is_control) {
            Self([MARKER, letter].into_iter().chain(id.chars()).collect())
        } else {
            Self(format!("{MARKER}{letter}{}", Self::digest(id.as_bytes())))
        }
    }

    /// Replaces a missing or unusable id: `#` and the first 16 bytes of SHA-256, in hex.
    pub fn digest(bytes: &[u8]) -> String {
        let mut first = [0; 16];
        first.copy_from_slice(&Sha256::digest(bytes)[..16]);
        format!("#{:032x}", u128::from_be_bytes(first))
    }

    /// The file's id of the event that is stored under this `temp_id`. `None` if it was not imported.
    pub fn id_in(temp_id: &str) -> Option<&str> {
        temp_id.strip_prefix(MARKER)?.get(1..)
    }

    pub fn as_temp_id(&self) -> &str {
        &self.0
    }

    /// The event id in this key, if any. An export uses the event id as the line's id, unless the event was itself
    /// imported. If one event needs a second line, that line's id is `ID:word`.
    pub fn event_id(&self) -> Option<EventId> {
        Self::id_in(&self.0)?.split(':').next()?.parse().ok()
    }

    /// Whether a `temp_id` is a key whose id has the [`START_ID_PREFIX`].
    pub fn is_of_start(temp_id: &str) -> bool {
        Self::id_in(temp_id).is_some_and(|id| id.starts_with(START_ID_PREFIX))
    }
}

impl EventRecord {
    /// Whether the event was imported. Such an event causes no push, notification or webhook.
    pub fn is_imported(&self) -> bool {
        ImportKey::id_in(&self.temp_id).is_some()
    }
}

impl Append {
    /// Whether the append comes from an import. An imported name, role or setting creates an event even if it changes
    /// nothing. Otherwise a repeated import would apply the line again, and undo later changes.
    pub fn is_imported(&self) -> bool {
        ImportKey::id_in(&self.temp_id).is_some()
    }
}

/// Entries for the conversations of one slot, carried out in order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Import {
    pub slot: Slot,
    pub entries: Vec<ImportEntry>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportEntry {
    pub conversation: ConversationId,
    /// The sender of an event; the user who has read, or who blocks.
    pub user: UserId,
    pub what: Imported,
    #[serde(default, skip_serializing_if = "Open::is_empty")]
    pub fields: Open<ImportedEventFields>,
}

/// Fields that the owner sets for a live event, but that the file supplies for an imported one.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ImportedEventFields {
    pub timer: Option<Timer>,
    pub on_behalf: bool,
    /// The message takes no `message_no`, and is never unread.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub silent: bool,
    /// For a read mark: the user has also cleared the history up to it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub clears: bool,
    /// The event does not move its sender's read mark.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub keeps_unread: bool,
    /// `team`, `teamless` and `app_owned`, which count if the conversation begins with this event.
    #[serde(skip_serializing_if = "Open::is_empty")]
    pub first_settings: Open<crate::settings::SettingsChange>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Imported {
    Event { key: ImportKey, at_ms: i64, action: ImportAction },
    Mark { delivered: Option<MessageName>, read: Option<MessageName> },
    Block { peer: UserId },
}

/// An [`Action`] that names messages by their keys.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ImportAction {
    /// A new message. `direct_peer` has the same meaning as in [`Append`].
    Message {
        content: ImportContent,
        direct_peer: Option<UserId>,
        thread: Option<MessageName>,
    },
    Edit {
        message: MessageName,
        content: ImportContent,
    },
    Delete {
        message: MessageName,
    },
    React {
        message: MessageName,
        emoji: String,
        change: ReactionChange,
    },
    /// A change of settings. Pins are given separately, because they name messages by key.
    Update {
        change: Open<ConversationChange>,
        pin: Option<MessageName>,
        unpin: Option<MessageName>,
    },
    /// An action that names no message: a group's creation, name, members or roles. Also a merge, in any
    /// conversation.
    Group(Action),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportContent {
    /// The output of [`crate::encode_message`], without `reply_to`.
    pub body: Bytes,
    pub reply_to: Option<MessageName>,
    pub mentions_all: bool,
}

/// A reference to another imported message of the same conversation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageName {
    pub key: ImportKey,
    /// The message's sender, if known. Otherwise the owner tries the key with every sender in the conversation.
    pub sender: Option<UserId>,
}

impl ImportEntry {
    pub fn new(conversation: ConversationId, user: UserId, what: Imported) -> Self {
        Self { conversation, user, what, fields: Open::default() }
    }

    /// The lowest cluster level that accepts this import.
    pub fn level(&self) -> Level {
        let of_action = match &self.what {
            Imported::Event { action, .. } => match action {
                ImportAction::Message { content, .. } | ImportAction::Edit { content, .. } => {
                    decode_message(&content.body).map_or(Level::ZERO, |body| body.level())
                }
                ImportAction::Update { change, .. } => Action::Update(change.clone()).level(),
                ImportAction::Group(action) => action.level(),
                ImportAction::Delete { .. } | ImportAction::React { .. } => Level::ZERO,
            },
            Imported::Mark { .. } | Imported::Block { .. } => Level::ZERO,
        };
        of_action.max(self.fields.value().first_settings.value().level())
    }

    /// Whether this entry is a synthetic event that an export wrote in place of expired history (see
    /// [`START_ID_PREFIX`]), or a read receipt that points at such an event.
    pub fn is_of_start(&self) -> bool {
        match &self.what {
            Imported::Event { key, .. } | Imported::Mark { read: Some(MessageName { key, .. }), .. } => {
                ImportKey::is_of_start(key.as_temp_id())
            }
            Imported::Mark { .. } | Imported::Block { .. } => false,
        }
    }

    /// The messages that this entry refers to.
    pub fn names(&self) -> impl Iterator<Item = &MessageName> {
        let names = match &self.what {
            Imported::Event { action, .. } => match action {
                ImportAction::Message { content, thread, .. } => [content.reply_to.as_ref(), thread.as_ref()],
                ImportAction::Edit { message, content } => [Some(message), content.reply_to.as_ref()],
                ImportAction::Delete { message } | ImportAction::React { message, .. } => [Some(message), None],
                ImportAction::Update { pin, unpin, .. } => [pin.as_ref(), unpin.as_ref()],
                ImportAction::Group(_) => [None, None],
            },
            Imported::Mark { delivered, read } => [delivered.as_ref(), read.as_ref()],
            Imported::Block { .. } => [None, None],
        };
        names.into_iter().flatten()
    }

    /// The approximate size in memory and in a store, in bytes.
    pub fn weight(&self) -> usize {
        const ROW_BYTES: usize = 256;
        let Imported::Event { action, .. } = &self.what else { return ROW_BYTES };
        ROW_BYTES
            + match action {
                ImportAction::Message { content, .. } | ImportAction::Edit { content, .. } => content.body.len(),
                ImportAction::Update { change, .. } => change.len(),
                ImportAction::Group(action) => ROW_BYTES * action.users().len(),
                ImportAction::Delete { .. } | ImportAction::React { .. } => 0,
            }
    }
}

/// The result of one entry. The answer to an [`Import`] covers one or more of its first entries; the caller resends the
/// rest.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ImportOutcome {
    Taken,
    /// Imported without its `reply_to` or its thread, because there is no such message.
    TakenUnlinked,
    /// The entry was imported before, or changes nothing.
    Known,
    /// The entry would undo a later change of the same membership or reaction.
    Superseded,
    Refused(String),
}

/// Sets a profile, and calls no webhook for a new user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportProfile {
    pub change: SetProfile,
    /// The name came from a sign-in token. It does not replace a name that the user chose, and the next token replaces
    /// it.
    pub name_from_token: bool,
    #[serde(default, skip_serializing_if = "Open::is_empty")]
    pub fields: Open<ImportedProfileFields>,
}

impl ImportProfile {
    /// The lowest cluster level that accepts this import.
    pub fn level(&self) -> Level {
        self.change.fields.value().level()
    }
}

/// The fields of a profile that moderators and merges set.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ImportedProfileFields {
    pub sanctions: Vec<Sanction>,
    pub merged_into: Option<UserId>,
    pub former_ids: Vec<UserId>,
}

impl ImportedProfileFields {
    /// Adds to what the profile has. A sanction that either side has lifted is lifted.
    pub fn apply(&self, fields: &mut ProfileFields) {
        for sanction in &self.sanctions {
            fields.sanctions.apply(&SanctionStep::Impose(sanction.clone()));
            if let Some(at_ms) = sanction.lifted_at_ms {
                fields.sanctions.apply(&SanctionStep::Lift { id: sanction.sanction_id, at_ms });
            }
        }
        fields.merged_into = fields.merged_into.or(self.merged_into);
        fields.former_ids.extend(&self.former_ids);
        fields.former_ids.sort_unstable();
        fields.former_ids.dedup();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::DeleteMessage;

    #[test]
    fn import_keys_match_their_golden_temp_ids() {
        let stored = |kind, id: &str| ImportKey::new(kind, id).as_temp_id().to_owned();
        assert_eq!(stored(EventKind::Message, "m1"), "\u{1}am1");
        assert_eq!(stored(EventKind::Reaction, "m1"), "\u{1}dm1");
        assert_eq!(stored(EventKind::Message, &"x".repeat(62)).len(), TEMP_ID_BYTES);
        assert_eq!(stored(EventKind::Message, &"x".repeat(63)), "\u{1}a#75220b47218278e656f2013bb8f0c455");
        assert_eq!(stored(EventKind::Message, "\0"), "\u{1}a#6e340b9cffb37a989ca544e6bb780a2c");
        assert_eq!([ImportKey::id_in("\u{1}am1"), ImportKey::id_in("am1")], [Some("m1"), None]);
    }

    #[test]
    fn an_import_call_and_its_outcome_match_their_golden_bytes() {
        let message = MessageName { key: ImportKey::new(EventKind::Message, "m"), sender: None };
        let (key, action) = (ImportKey::new(EventKind::Delete, "d"), ImportAction::Delete { message });
        let (conversation, user) = (ConversationId::from_bytes([b'c'; 16]), UserId::from_bytes([b'u'; 16]));
        let entries = vec![ImportEntry::new(conversation, user, Imported::Event { key, at_ms: 7, action })];
        let sent = (Import { slot: Slot::new(3), entries }, ImportOutcome::Known);
        let golden = b"\x92\x92\x03\x91\x93\xc4\x10cccccccccccccccc\xc4\x10uuuuuuuuuuuuuuuu\
            \x81\xa5Event\x93\xa3\x01cd\x07\x81\xa6Delete\x91\x92\xa3\x01am\xc0\xa5Known";
        assert_eq!(rmp_serde::to_vec(&sent).unwrap().escape_ascii().to_string(), golden.escape_ascii().to_string());
        assert_eq!(rmp_serde::from_slice::<(Import, ImportOutcome)>(golden).unwrap(), sent);
    }

    #[test]
    fn an_import_key_is_rejected_as_a_client_temp_id() {
        let temp_id = ImportKey::new(EventKind::Delete, "1").as_temp_id().to_owned();
        let (conversation_id, message_id) = (ConversationId::from_u128(1), EventId::from_u128(1));
        assert!(DeleteMessage::new(conversation_id, message_id, temp_id).validate().is_err());
    }
}
