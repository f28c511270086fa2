//! The conversation list, delta sync, history, watermarks and blocks.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, MessageNo, Rev, Seq, UserId};

use super::{ConversationKind, ConversationPreview, Event, Kept};

/// `sync`: returns the conversations that changed after `rev`. With 0 it returns all.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct SyncQuery {
    pub rev: Rev,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
    /// Whether to add each row's `preview`, and `badge`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub previews: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SyncPage {
    /// Changed rows, least recently changed first. The last page ends with the rows of all large groups, changed or not.
    pub conversations: Vec<ConversationRow>,
    /// The `rev` for the next request. Save it after storing the page.
    pub rev: Rev,
    pub has_more: bool,
    /// Whether the requested `rev` is unknown to this cluster, as after a restore. If so, discard all rows and sync
    /// from 0.
    #[serde(default)]
    pub reset: bool,
    /// The user's unread messages in all conversations, as of this page.
    pub unread_total: u64,
    /// With `previews`, on the last page: the number for the app's icon.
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
    /// The first event that this user may read.
    pub joined_seq: Seq,
    /// The event that ended the user's membership. Absent while the user is a member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub left_seq: Option<Seq>,
    /// The event that deleted the conversation. Drop all events up to it, and the conversation while it equals `left_seq`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deleted_seq: Option<Seq>,
    pub last_seq: Seq,
    pub last_event_id: EventId,
    pub last_at_ms: i64,
    /// `message_no` at `last_seq`.
    pub last_message_no: MessageNo,
    /// Events up to here count as read by this user.
    pub read_seq: Seq,
    /// The number of messages after `read_seq`: `last_message_no` minus the `message_no` at `read_seq`.
    pub unread: u64,
    /// The highest watermark among the other members. In a direct conversation it is the other user's.
    pub others_delivered_seq: Seq,
    pub others_read_seq: Seq,
    /// The `seq` of the conversation's settings, if it has any. A client with older settings fetches the conversation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settings_seq: Option<Seq>,
    /// The user's own state of the conversation. Absent until it is first changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kept: Option<Kept>,
    /// With `previews`. Absent if the user has left, the conversation's owner did not answer, or the page is full.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preview: Option<Box<ConversationPreview>>,
}

/// `history`: returns a conversation's events in `seq` order. Give at most one of `after_seq` and `before_seq`. With
/// neither, it returns the newest page.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct HistoryQuery {
    pub conversation_id: ConversationId,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after_seq: Option<Seq>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before_seq: Option<Seq>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct HistoryPage {
    pub conversation_id: ConversationId,
    /// The events in ascending `seq` order, without gaps.
    pub events: Vec<Event>,
    /// Whether there are more events in the requested direction: later ones with `after_seq`, earlier ones otherwise.
    pub has_more: bool,
    /// The conversation's newest `seq` at the time of the read.
    pub last_seq: Seq,
}

/// `history:batch`: returns the new events of many conversations. It is fastest if all are in the same slot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct HistoryBatch {
    pub conversations: Vec<HistoryFrom>,
    /// The maximum number of events per conversation.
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
    /// Return only ids above this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<UserId>,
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
