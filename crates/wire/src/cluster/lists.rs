//! Reads for previews, the badge, who reacted and who is online. Since level 8, from routers.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, Seq, UserId};

use super::{InboxRow, Reader};
use crate::{EventRecord, client::ReactionPage};

/// The most conversations or users in one call, and the most conversations that a badge looks into.
pub const LIST_ITEMS_MAX: usize = 1000;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ListAnswer {
    /// The newest conversations, and the unread messages of all further ones.
    Unread {
        spans: Vec<UnreadSpan>,
        further: u64,
    },
    Previews(Vec<PreviewRecord>),
    Reactions(ReactionPage),
    Online(Vec<UserId>),
}

/// The part of a conversation's log that an inbox row counts as unread.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnreadSpan {
    pub conversation: ConversationId,
    pub read_seq: Seq,
    /// `None`: the end of the log, which the stored row of a large group does not know.
    pub last_seq: Option<Seq>,
    /// As the row counts it.
    pub unread: u64,
}

impl UnreadSpan {
    pub fn of(row: &InboxRow) -> Self {
        Self {
            conversation: row.conversation,
            read_seq: row.read_seq,
            last_seq: Some(row.last_seq),
            unread: row.unread(),
        }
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
