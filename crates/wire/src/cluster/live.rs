//! Signals and streamed messages between processes. Since level 8.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, MessageNo, SessionId, UserId};

use crate::{
    Custom,
    append::Authority,
    client::{Signal, StreamDelta},
};

/// A signal or a stream operation, sent by a router to the owner of the conversation's slot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LiveCall {
    pub conversation: ConversationId,
    pub user: UserId,
    pub authority: Authority,
    /// The sending session, which gets no push.
    pub origin: Option<SessionId>,
    /// Moderation lets only the user's own sessions see it.
    pub is_private: bool,
    pub action: LiveAction,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum LiveAction {
    Signal { name: String, data: Option<Custom>, users: Option<Vec<UserId>> },
    Append(StreamPart),
    Cancel { temp_id: String },
    List,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StreamPart {
    pub temp_id: String,
    /// In Unicode code points.
    pub offset: u32,
    pub text: String,
    pub thread: Option<EventId>,
    pub if_last_message_no: Option<MessageNo>,
}

/// Forwards a signal or a stream's delta from the conversation's owner to the owners of the recipients' slots.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeliverLive {
    pub push: LivePush,
    pub origin: Option<SessionId>,
    pub recipients: Vec<UserId>,
    /// The room whose viewers get it too, from the conversation's owner.
    #[serde(skip)]
    pub room: Option<ConversationId>,
}

/// Frames are positional, so only the last field of these types may be omitted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum LivePush {
    Signal(Signal),
    Delta(StreamDelta),
}

impl LiveAction {
    /// The users to whom a signal is addressed.
    pub fn users(&self) -> &[UserId] {
        if let Self::Signal { users: Some(users), .. } = self { users } else { &[] }
    }

    pub fn content_bytes(&self) -> usize {
        match self {
            Self::Signal { data, .. } => data.as_ref().map_or(0, |data| data.as_json().len()),
            Self::Append(part) => part.text.len(),
            Self::Cancel { .. } | Self::List => 0,
        }
    }
}

impl LivePush {
    pub fn content_bytes(&self) -> usize {
        match self {
            Self::Signal(signal) => signal.data.as_ref().map_or(0, |data| data.as_json().len()),
            Self::Delta(delta) => delta.text.len(),
        }
    }
}
