//! The commands that write messages, and their acknowledgements and pushes.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, MessageNo, Seq, UserId};

use super::{Command, Event, placeholders};
use crate::{
    MessageBody, ReactionChange,
    content::{FileAttachment, HasContent, MessageContent, content_fields, payload},
};

content_fields!(payload! {
    /// `dm:send`: sends a message. Give exactly one of `conversation_id` and `to`. Give either `content` or the five
    /// encryption fields; a message with attachments may have neither.
    #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
    #[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
    #[serde(deny_unknown_fields)]
    pub struct SendMessage {
        /// Give exactly one of this and `to`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        conversation_id: Option<ConversationId>,
        /// The other user of a direct conversation, which the first message creates.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        to: Option<UserId>,
        /// The idempotency key. The client chooses it once per message and keeps it across retries. It holds as long as
        /// the message is kept, and at least for the cluster's retry window.
        temp_id: String,
        ..content,
        /// The first message of the thread that this message replies in. Ignored in an edit.
        thread: Option<EventId>,
        /// Send only if this is still the newest `message_no`, 0 if there is no message; otherwise `conflict`. The retry of a
        /// send that succeeded still succeeds. Not for an edit.
        if_last_message_no: Option<MessageNo>,
        /// Only for the back end: the message causes no notification, and takes no `message_no`. Ignored in an edit.
        silent: bool,
        /// The last event that the user has seen. Later messages stay unread. Without it, writing marks all earlier
        /// messages as read. A retry may have another value. Ignored for the back end and in a scheduled message.
        seen_seq: Option<Seq>,
    }
});

impl Default for SendMessage {
    fn default() -> Self {
        Self::from_parts(None, None, String::new())
    }
}

/// Copies only the content.
impl From<MessageBody> for SendMessage {
    fn from(body: MessageBody) -> Self {
        Self::default().with_content(body.into())
    }
}

impl From<MessageBody> for MessageContent {
    fn from(mut body: MessageBody) -> Self {
        let mut content = Self { placeholders: placeholders::listed(&body), ..Self::default() };
        body.swap_stored(&mut content);
        (content.content, content.reply_to) = (body.content, body.reply_to);
        content.attachments = body.attachments.into_iter().map(FileAttachment::from).collect();
        if let Some(it) = body.encrypted {
            [content.ciphertext, content.nonce, content.tag, content.key_version, content.algorithm] =
                [it.ciphertext, it.nonce, it.tag, it.key_version, it.algorithm].map(Some);
        }
        content
    }
}

content_fields!(payload! {
    /// `dm:edit`: replaces the whole content of one of the user's own messages. The fields are those of `dm:send`.
    #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
    #[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
    #[serde(deny_unknown_fields)]
    pub struct EditMessage {
        conversation_id: ConversationId,
        /// The `id` of the message's event.
        message_id: EventId,
        temp_id: String,
        ..content,
        /// Ignored: a message stays in its thread.
        thread: Option<EventId>,
        /// As in `dm:send`.
        seen_seq: Option<Seq>,
    }
});

impl EditMessage {
    /// An edit that replaces the message's content with plain text.
    pub fn plain(conversation_id: ConversationId, message_id: EventId, temp_id: String, content: String) -> Self {
        Self { content: Some(content), ..Self::from_parts(conversation_id, message_id, temp_id) }
    }

    /// An edit that replaces the message's content with that of `new`.
    pub fn to(conversation_id: ConversationId, message_id: EventId, mut new: SendMessage) -> Self {
        let content = new.take_content();
        let edit = Self {
            thread: new.thread,
            seen_seq: new.seen_seq,
            ..Self::from_parts(conversation_id, message_id, new.temp_id)
        };
        edit.with_content(content)
    }

    /// Converts the edit to a send with the same content.
    pub fn into_message(mut self) -> SendMessage {
        let content = self.take_content();
        let message = SendMessage::from_parts(Some(self.conversation_id), None, self.temp_id);
        SendMessage { thread: self.thread, ..message }.with_content(content)
    }
}

/// `dm:delete`: permanently removes a message's content for everyone. Users can delete their own messages; group admins
/// can delete anyone's.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DeleteMessage {
    pub conversation_id: ConversationId,
    /// The `id` of the message's event.
    pub message_id: EventId,
    pub temp_id: String,
    /// As in `dm:send`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen_seq: Option<Seq>,
}

impl DeleteMessage {
    pub const fn new(conversation_id: ConversationId, message_id: EventId, temp_id: String) -> Self {
        Self { conversation_id, message_id, temp_id, seen_seq: None }
    }
}

/// `dm:react`: adds a reaction to a message, or removes one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ReactToMessage {
    pub conversation_id: ConversationId,
    /// The `id` of the message's event.
    pub message_id: EventId,
    pub temp_id: String,
    /// 1 to 64 bytes of any text. Forms with and without U+FE0F are one reaction, listed under the first one used.
    pub emoji: String,
    /// Defaults to `add`.
    #[serde(default = "add", skip_serializing_if = "is_add")]
    pub change: ReactionChange,
    /// As in `dm:send`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen_seq: Option<Seq>,
    /// Whose reaction to remove, if it is another user's. Only for admins. The event is in that user's name, and has another
    /// `temp_id`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user_id: Option<UserId>,
}

impl ReactToMessage {
    pub const fn new(
        conversation_id: ConversationId,
        message_id: EventId,
        temp_id: String,
        emoji: String,
        change: ReactionChange,
    ) -> Self {
        Self { conversation_id, message_id, temp_id, emoji, change, seen_seq: None, user_id: None }
    }
}

impl Command {
    /// Sets `seen_seq`, if the command has that field.
    #[must_use]
    pub fn with_seen_seq(mut self, seq: Option<Seq>) -> Self {
        if let Some(field) = self.seen_seq_mut() {
            *field = seq;
        }
        self
    }

    /// The field `seen_seq`. A command has it if it appends an event, and its sender is a member before and after.
    pub const fn seen_seq_mut(&mut self) -> Option<&mut Option<Seq>> {
        Some(match self {
            Self::Send(it) => &mut it.seen_seq,
            Self::Edit(it) => &mut it.seen_seq,
            Self::Delete(it) => &mut it.seen_seq,
            Self::React(it) => &mut it.seen_seq,
            Self::Decide(it) => &mut it.seen_seq,
            Self::RetryAnswer(it) => &mut it.seen_seq,
            Self::Rename(it) => &mut it.seen_seq,
            Self::Update(it) => &mut it.seen_seq,
            Self::SetRole(it) => &mut it.seen_seq,
            Self::AddMembers(it) | Self::RemoveMembers(it) | Self::Ban(it) | Self::Unban(it) => &mut it.seen_seq,
            _ => return None,
        })
    }
}

const fn add() -> ReactionChange {
    ReactionChange::Add
}

fn is_add(change: &ReactionChange) -> bool {
    *change == ReactionChange::Add
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Ack {
    pub temp_id: String,
    /// The committed event, which may be of any kind.
    pub message: Event,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = NewMessagePush))]
pub struct NewMessage {
    pub message: Event,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct EventPush {
    pub event: Event,
}
