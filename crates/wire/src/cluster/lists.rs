//! Reads for previews, the badge, who reacted, who is online, bans, and the lists of all conversations and users. From routers.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, Seq, Slot, UserId};

use super::{ConversationRecord, InboxRow, ProfileRecord, Reader};
use crate::{
    EventRecord, Open,
    client::{BanPage, Notify, ReactionPage},
};

/// The most conversations or users in one call, and the most conversations that are read to compute a badge.
pub const LIST_ITEMS_MAX: usize = 1000;
/// Counts leave out the messages of at most this many blocked users: those with the lowest ids.
pub const UNCOUNTED_USERS_MAX: usize = 500;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ListReply {
    Unread(UnreadSpans),
    Previews(Vec<PreviewRecord>),
    Reactions(ReactionPage),
    Online(Vec<UserId>),
    Bans(BanPage),
    Users(DirectoryPage<ProfileRecord>),
    Conversations(DirectoryPage<ListedConversation>),
    Labels(Vec<ConversationLabel>),
    Rows(Vec<InboxRow>),
}

/// What can be read of a conversation even after its deletion.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConversationLabel {
    pub conversation: ConversationId,
    pub created_by: UserId,
    pub team: String,
    pub is_deleted: bool,
    /// Whether events from before a deletion still have their content.
    pub is_being_emptied: bool,
    /// A deletion clears this and `belongs_to`.
    pub r#type: String,
    pub belongs_to: Option<UserId>,
}

/// What a user may have left unread.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnreadSpans {
    /// At most [`LIST_ITEMS_MAX`].
    pub spans: Vec<UnreadSpan>,
    /// What the other conversations add to the badge, according to their inbox rows.
    pub further: u64,
    /// The users whose messages in groups do not count.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub blocked: Vec<UserId>,
}

/// The part of a conversation's log that an inbox row counts as unread.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnreadSpan {
    pub conversation: ConversationId,
    pub read_seq: Seq,
    /// `None`: the end of the log, which the stored row of a large group does not know.
    pub last_seq: Option<Seq>,
    /// The unread count according to the inbox row.
    pub unread: u64,
    /// Which of the messages count for the badge. `Unset` stands for all.
    #[serde(default, skip_serializing_if = "Notify::is_unset")]
    pub badge: Notify,
}

impl UnreadSpan {
    pub fn of(row: &InboxRow) -> Self {
        Self {
            conversation: row.conversation,
            read_seq: row.read_seq,
            last_seq: Some(row.last_seq),
            unread: row.unread(),
            badge: Notify::Unset,
        }
    }

    /// The unread messages, and what they add to the badge. Without a count from the conversation's owner, the row's is taken.
    pub fn count(&self, counted: Option<&PreviewRecord>) -> (u64, u64) {
        let (unread, mentions) = counted.map_or((self.unread, 0), |it| (it.unread_visible, it.unread_mentions));
        (unread, self.badge.badge(unread, mentions))
    }
}

/// See [`ConversationPreview`](crate::client::ConversationPreview).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PreviewRecord {
    pub conversation: ConversationId,
    pub last_message: Option<EventRecord>,
    pub r#type: Option<String>,
    pub picture_url: Option<String>,
    pub key: Option<String>,
    pub closed: bool,
    pub unread_visible: u64,
    pub unread_mentions: u64,
    #[serde(default, skip_serializing_if = "Open::is_empty")]
    pub fields: Open<PreviewFields>,
}

impl PreviewRecord {
    /// A preview with only its count.
    pub fn of_count(conversation: ConversationId, unread_visible: u64) -> Self {
        Self {
            conversation,
            last_message: None,
            r#type: None,
            picture_url: None,
            key: None,
            closed: false,
            unread_visible,
            unread_mentions: 0,
            fields: Open::default(),
        }
    }
}

/// Further settings that a preview shows.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PreviewFields {
    pub title: Option<String>,
    pub hidden_until_message: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub picture_from_app: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub encrypted: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encryption: Option<crate::settings::EncryptionPolicy>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub encryption_on: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReactionsRead {
    pub conversation: ConversationId,
    pub reader: Reader,
    pub message: EventId,
    pub emoji: Option<String>,
    pub after: Option<UserId>,
    pub limit: u32,
}

/// A cursor in the list of all conversations or of all users. It stays valid when slots move.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct DirectoryPosition {
    pub slot: Slot,
    /// The lowest id that has not been listed.
    pub id: [u8; 16],
}

impl DirectoryPosition {
    pub const START: Self = Self::start_of(Slot::new(0));

    pub const fn start_of(slot: Slot) -> Self {
        Self { slot, id: [0; 16] }
    }

    #[must_use]
    pub const fn next(self) -> Self {
        match u128::from_be_bytes(self.id).checked_add(1) {
            Some(id) => Self { id: id.to_be_bytes(), ..self },
            None => Self::start_of(Slot::new(self.slot.get() + 1)),
        }
    }
}

/// A page may have fewer items than were asked for, or none, although more follow.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DirectoryPage<T> {
    pub items: Vec<T>,
    pub next: Option<DirectoryPosition>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedConversation {
    pub id: ConversationId,
    /// The conversation as the app's back end sees it, with only the settings `type`, `key` and `closed`.
    pub record: ConversationRecord,
    pub last_at_ms: i64,
}
