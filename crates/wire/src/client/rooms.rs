//! What a session gets while it watches a room.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, Seq};

use super::{ConversationSettings, Event, Profile, Signal, StreamDelta};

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
    /// The senders' names and pictures.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub users: Vec<Profile>,
    /// Links to the events' files, if the room has `visitors`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<RoomFile>,
    /// The number of sessions that watch the room.
    pub viewers: u64,
}

impl RoomPage {
    pub fn new(conversation_id: ConversationId, name: String, settings: ConversationSettings, last_seq: Seq) -> Self {
        let (events, users, files) = (Vec::new(), Vec::new(), Vec::new());
        Self { conversation_id, name, settings, events, has_more: false, last_seq, users, files, viewers: 0 }
    }
}

/// What has happened in a room since its last push.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct RoomUpdate {
    pub conversation_id: ConversationId,
    /// In order and without a gap, the user's own too. Skip those up to the page's `last_seq`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub events: Vec<Event>,
    /// The senders' names and pictures.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub users: Vec<Profile>,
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
        let (events, users, files, signals, deltas) = Default::default();
        Self { conversation_id, events, users, files, signals, deltas, viewers, hearts }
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
