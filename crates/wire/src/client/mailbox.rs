//! The conversation list, delta sync, history, watermarks and blocks.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, MessageNo, Rev, Seq, UserId};

use super::{ConversationKind, ConversationPreview, Event, Kept};

/// `sync`: returns the conversations that changed after `rev`. With 0 it returns all.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct SyncQuery {
    /// The `rev` of the last page that the client has stored, or 0 for all conversations.
    pub rev: Rev,
    /// 1 to 200 rows; the default is 100.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
    /// Adds each row's `preview`, and `badge`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub previews: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SyncPage {
    /// Changed rows, least recently changed first. The last page ends with the rows of all large groups, changed or not.
    pub conversations: Vec<ConversationRow>,
    /// The value for the next `sync`. Store it after the rows.
    pub rev: Rev,
    /// Whether to request the next page now.
    pub has_more: bool,
    /// The mailbox no longer knows the requested `rev`, for example after a restore from backup. Drop all rows and sync
    /// from 0. Stored events may be gone or replaced.
    #[serde(default)]
    pub reset: bool,
    /// The sum of `unread_visible` over all conversations. It is an estimate except on the last page.
    pub unread_total: u64,
    /// With `previews`, on the last page: the number for the app's icon, as from `badge:get`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub badge: Option<u64>,
}

/// One row of the conversation list.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ConversationRow {
    pub conversation_id: ConversationId,
    pub kind: ConversationKind,
    /// The other user of a direct conversation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub peer_id: Option<UserId>,
    /// The group's name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The first event that the user may read. After rejoining, the new `joined` event, or its `first_seq`. A merge of
    /// accounts can lower it.
    pub joined_seq: Seq,
    /// The event that ended the user's membership. Absent while the user is a member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub left_seq: Option<Seq>,
    /// The event that deleted the conversation. Drop all events up to it, and the conversation while it equals
    /// `left_seq`. It stays if the two users start the conversation again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deleted_seq: Option<Seq>,
    /// The `seq` of the newest event.
    pub last_seq: Seq,
    /// The `id` of the newest event.
    pub last_event_id: EventId,
    /// The time of the newest event.
    pub last_at_ms: i64,
    /// The `message_no` of the newest event.
    pub last_message_no: MessageNo,
    /// Events up to here count as read. After joining it starts at the `joined` event.
    pub read_seq: Seq,
    /// Other users' messages after `read_seq`, including deleted ones; 0 after leaving.
    pub unread: u64,
    /// The highest `delivered_seq` in the other members' receipts to this user; 0 in a large group.
    pub others_delivered_seq: Seq,
    /// The highest `read_seq` in those receipts.
    pub others_read_seq: Seq,
    /// The `seq` of the conversation's settings, if it has any. If the client's copy is older, call `conversation:get`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settings_seq: Option<Seq>,
    /// The user's own state of the conversation. Absent until it is first changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kept: Option<Kept>,
    /// With `previews`. Absent if the user has left, the conversation's owner did not answer, or the page is full.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preview: Option<Box<ConversationPreview>>,
    /// The user follows this room, and is no member. With `left_seq` that has ended: do not list it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub follows: bool,
}

impl ConversationRow {
    /// Whether it is of a room that the user no longer follows, which no list shows.
    pub const fn is_unfollowed(&self) -> bool {
        if self.follows {
            return self.left_seq.is_some();
        }
        false
    }
}

/// `history`: returns a conversation's events in `seq` order. Give at most one of `after_seq` and `before_seq`. With
/// neither, it returns the newest page.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct HistoryQuery {
    pub conversation_id: ConversationId,
    /// Pages forward: the oldest events above this `seq`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after_seq: Option<Seq>,
    /// Pages backward: the newest events below this `seq`. Not with `after_seq`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before_seq: Option<Seq>,
    /// 1 to 200 events; the default is 50.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct HistoryPage {
    pub conversation_id: ConversationId,
    /// Ascending by `seq`, without gaps. A page also ends at about 512 KiB of content.
    pub events: Vec<Event>,
    /// Whether there are later events (with `after_seq`) or earlier ones (otherwise).
    pub has_more: bool,
    /// The conversation's newest `seq`. The messages include all changes up to it.
    pub last_seq: Seq,
}

/// `history:batch`: returns the new events of many conversations. It is fastest if all are in the same slot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct HistoryBatch {
    /// 1 to 100 conversations.
    pub conversations: Vec<HistoryFrom>,
    /// 1 to 200 events per conversation; the default is 50.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct HistoryFrom {
    pub conversation_id: ConversationId,
    /// Return the events after this one. If omitted, the newest events are returned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after_seq: Option<Seq>,
}

/// One page for each conversation that fitted in the reply and whose owner answered. Request the others with `history`,
/// which returns the error if one cannot be read.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct HistoryPages {
    pub pages: Vec<HistoryPage>,
}

/// `dm:delivered` and `dm:read`: mark all events up to `seq`. A lower `seq` than before has no effect.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct Mark {
    pub conversation_id: ConversationId,
    /// Watermarks only grow: a lower value changes nothing, and the highest covers all before it.
    pub seq: Seq,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Marked {
    pub conversation_id: ConversationId,
    pub delivered_seq: Seq,
    pub read_seq: Seq,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Receipt {
    pub conversation_id: ConversationId,
    pub user_id: UserId,
    pub delivered_seq: Seq,
    pub read_seq: Seq,
    /// The `message_no` at `read_seq`, from which `unread` is counted.
    pub read_message_no: MessageNo,
}

/// `block` and `unblock`: block or unblock a user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct BlockQuery {
    pub user_id: UserId,
}

/// `block:list`: lists the blocked users, ordered by id.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListBlocks {
    /// Return only user ids above this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<UserId>,
    /// 1 to 500 users; the default is 100.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct BlockList {
    pub user_ids: Vec<UserId>,
    pub has_more: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct BlockChanged {
    pub user_id: UserId,
    pub blocked: bool,
}
