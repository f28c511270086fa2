//! What a session gets while it watches a room.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, Seq};

use super::{ConversationSettings, Event, Profile, Signal, StreamDelta};
use crate::poll::PollState;

/// `room:watch`: watches a room.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct RoomQuery {
    pub conversation_id: ConversationId,
    /// Get `totals` in place of other users' votes, and `own_votes` after each page. Without it, a burst of votes brings a new page.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub totals: bool,
}

impl RoomQuery {
    pub const fn new(conversation_id: ConversationId, totals: bool) -> Self {
        Self { conversation_id, totals }
    }
}

/// A room's newest messages. They replace all that the client has of the room.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct RoomPage {
    pub conversation_id: ConversationId,
    pub name: String,
    pub settings: ConversationSettings,
    /// At most 50 messages from the last 5,000 events, without deleted ones. They are as in `history`, but no reaction has
    /// `mine`.
    pub events: Vec<Event>,
    /// Whether there may be earlier messages.
    pub has_more: bool,
    pub last_seq: Seq,
    /// The pinned messages that are not among `events`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pinned: Option<PinnedMessages>,
    /// The senders' names and pictures.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub users: Vec<Profile>,
    /// Those of `users` who are the room's hosts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<tertulia_shard_map::UserId>,
    /// Links to the events' files, if the room has `visitors`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<RoomFile>,
    /// The number of sessions that watch the room.
    pub viewers: u64,
}

impl RoomPage {
    pub fn new(conversation_id: ConversationId, name: String, settings: ConversationSettings, last_seq: Seq) -> Self {
        let (events, users, files) = (Vec::new(), Vec::new(), Vec::new());
        Self {
            conversation_id,
            name,
            settings,
            events,
            has_more: false,
            last_seq,
            pinned: None,
            users,
            hosts: Vec::new(),
            files,
            viewers: 0,
        }
    }
}

/// What has happened in a room since its last push.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct RoomUpdate {
    pub conversation_id: ConversationId,
    /// In order, the user's own too. Skip those up to the page's `last_seq`. There is no gap, except for the votes in `totals`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub events: Vec<Event>,
    /// If `room:watch` asked for them: what the last vote for each option has left. Apply them among `events`, in order of `seq`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub totals: Vec<VoteTotal>,
    /// If `room:watch` asked for `totals`: the user's votes in the polls of the page before.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub own_votes: Vec<OwnVote>,
    /// The messages that `events` have pinned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pinned: Option<PinnedMessages>,
    /// The senders' names and pictures.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub users: Vec<Profile>,
    /// Those of `users` who are the room's hosts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<tertulia_shard_map::UserId>,
    /// Links to the events' files, if the room has `visitors`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<RoomFile>,
    /// The back end's signals.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub signals: Vec<Signal>,
    /// More of the messages that the back end is writing. Apply them before `events`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub deltas: Vec<StreamDelta>,
    /// The number of sessions that watch the room.
    pub viewers: u64,
    /// The number of new hearts.
    pub hearts: u64,
}

impl RoomUpdate {
    pub fn new(conversation_id: ConversationId, viewers: u64, hearts: u64) -> Self {
        let (events, totals, own_votes, pinned, users, hosts, files, signals, deltas) = Default::default();
        Self {
            conversation_id,
            events,
            totals,
            own_votes,
            pinned,
            users,
            hosts,
            files,
            signals,
            deltas,
            viewers,
            hearts,
        }
    }
}

/// Pinned messages of a room: those pinned last, up to 24 KiB.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct PinnedMessages {
    pub events: Vec<Event>,
    /// They include the events up to this one.
    pub last_seq: Seq,
}

impl PinnedMessages {
    pub const fn new(events: Vec<Event>, last_seq: Seq) -> Self {
        Self { events, last_seq }
    }
}

/// The count of a poll's option, and the poll's state, after the vote at `seq`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct VoteTotal {
    pub seq: Seq,
    pub message_id: EventId,
    pub emoji: String,
    pub count: u32,
    pub poll: PollState,
}

impl VoteTotal {
    pub const fn new(seq: Seq, message_id: EventId, emoji: String, count: u32, poll: PollState) -> Self {
        Self { seq, message_id, emoji, count, poll }
    }
}

/// A vote of the session's user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct OwnVote {
    pub message_id: EventId,
    pub emoji: String,
}

impl OwnVote {
    pub const fn new(message_id: EventId, emoji: String) -> Self {
        Self { message_id, emoji }
    }
}

/// A link to download a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct RoomFile {
    /// The attachment's `key`.
    pub key: String,
    pub url: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires_at_ms: Option<i64>,
}

impl RoomFile {
    pub const fn new(key: String, url: String, expires_at_ms: Option<i64>) -> Self {
        Self { key, url, expires_at_ms }
    }
}

/// The session has lost its access to a room, and no longer watches it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct RoomEnded {
    pub conversation_id: ConversationId,
}

impl RoomEnded {
    pub const fn new(conversation_id: ConversationId) -> Self {
        Self { conversation_id }
    }
}
