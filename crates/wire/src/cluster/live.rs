//! Signals and streamed messages between processes.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, MessageNo, SessionId, UserId};

use super::AnswerWrite;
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
    /// Whether moderation limits it to the sender's own sessions.
    pub is_private: bool,
    pub action: LiveAction,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum LiveAction {
    Signal { name: String, data: Option<Custom>, users: Option<Vec<UserId>> },
    Append(StreamPart),
    Cancel { temp_id: String },
    List,
    Answer(AnswerWrite),
    Stop { question: EventId, sender: Option<UserId> },
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StreamPart {
    pub temp_id: String,
    /// In Unicode code points.
    pub offset: u32,
    pub text: String,
    pub thread: Option<EventId>,
    pub if_last_message_no: Option<MessageNo>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub markdown: bool,
}

/// Forwards a signal or a stream's delta from the conversation's owner to the owners of the recipients' slots.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeliverLive {
    pub push: LivePush,
    pub origin: Option<SessionId>,
    pub recipients: Vec<UserId>,
    /// Set in a room whose viewers get the push too. The conversation's owner sends it to them itself.
    #[serde(skip)]
    pub room: Option<ConversationId>,
}

/// Frames are positional, so only the last field of these types may be omitted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum LivePush {
    Signal(Signal),
    Delta(StreamDelta),
    /// A delta with `markdown` or `answer`, whose fields are named.
    NamedDelta(#[serde(with = "crate::open::named")] StreamDelta),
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
            Self::Answer(write) => write.text.len() + write.parts.len(),
            Self::Cancel { .. } | Self::List | Self::Stop { .. } => 0,
        }
    }
}

impl LivePush {
    pub fn content_bytes(&self) -> usize {
        match self {
            Self::Signal(signal) => signal.data.as_ref().map_or(0, |data| data.as_json().len()),
            Self::NamedDelta(StreamDelta { text, answer: Some(answer), .. }) => text.len() + answer.parts.len(),
            Self::Delta(delta) | Self::NamedDelta(delta) => delta.text.len(),
        }
    }
}
