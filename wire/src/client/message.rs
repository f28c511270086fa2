//! The commands that write in a conversation, and how their events come back.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, UserId};

use super::Event;
use crate::{Attachment, Custom, MessageBody, ReactionChange};

/// `dm:send`. Exactly one of `conversation_id` and `to`; exactly one of `content` and the five encryption fields, or
/// neither where there are attachments.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct SendMessage {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub conversation_id: Option<ConversationId>,
    /// The other user of a direct conversation, which the first message creates.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<UserId>,
    /// Chosen by the client, once per message and kept over retries: makes a retry harmless, for ever.
    pub temp_id: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub content: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ciphertext: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nonce: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tag: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_version: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub algorithm: Option<String>,
    /// Id of an earlier event of the same conversation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reply_to: Option<EventId>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub attachments: Vec<FileAttachment>,
    /// Users whom the sender wants to be told.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub mentions: Vec<UserId>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub mentions_all: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub forwarded_from: Option<ForwardedFrom>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub custom: Option<Custom>,
    /// The message under which this one belongs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub thread: Option<EventId>,
}

/// The content alone.
impl From<MessageBody> for SendMessage {
    fn from(body: MessageBody) -> Self {
        let MessageBody { content, encrypted, reply_to, attachments, mentions, mentions_all, forwarded_from, custom } =
            body;
        let attachments = attachments.into_iter().map(FileAttachment::from).collect();
        let open =
            Self { content, reply_to, attachments, mentions, mentions_all, forwarded_from, custom, ..Self::default() };
        let Some(it) = encrypted else { return open };
        let [ciphertext, nonce, tag, key_version, algorithm] =
            [it.ciphertext, it.nonce, it.tag, it.key_version, it.algorithm].map(Some);
        Self { ciphertext, nonce, tag, key_version, algorithm, ..open }
    }
}

/// `dm:edit`: new content for an own message, in place of all of the old. Fields as in `dm:send`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct EditMessage {
    pub conversation_id: ConversationId,
    pub message_id: EventId,
    pub temp_id: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub content: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ciphertext: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nonce: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tag: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_version: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub algorithm: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reply_to: Option<EventId>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub attachments: Vec<FileAttachment>,
    /// Users whom the sender wants to be told.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub mentions: Vec<UserId>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub mentions_all: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub forwarded_from: Option<ForwardedFrom>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub custom: Option<Custom>,
    /// Ignored: a message stays in its thread.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub thread: Option<EventId>,
}

impl EditMessage {
    /// A message that is nothing but this text from now on.
    pub fn plain(conversation_id: ConversationId, message_id: EventId, temp_id: String, content: String) -> Self {
        Self::to(conversation_id, message_id, SendMessage { temp_id, content: Some(content), ..SendMessage::default() })
    }

    /// A message that has the content of `new` from now on.
    pub fn to(conversation_id: ConversationId, message_id: EventId, new: SendMessage) -> Self {
        let SendMessage {
            conversation_id: _,
            to: _,
            temp_id,
            content,
            ciphertext,
            nonce,
            tag,
            key_version,
            algorithm,
            reply_to,
            attachments,
            mentions,
            mentions_all,
            forwarded_from,
            custom,
            thread,
        } = new;
        Self {
            conversation_id,
            message_id,
            temp_id,
            content,
            ciphertext,
            nonce,
            tag,
            key_version,
            algorithm,
            reply_to,
            attachments,
            mentions,
            mentions_all,
            forwarded_from,
            custom,
            thread,
        }
    }

    /// The message as it would be sent.
    pub fn into_message(self) -> SendMessage {
        let Self {
            conversation_id,
            message_id: _,
            temp_id,
            content,
            ciphertext,
            nonce,
            tag,
            key_version,
            algorithm,
            reply_to,
            attachments,
            mentions,
            mentions_all,
            forwarded_from,
            custom,
            thread,
        } = self;
        SendMessage {
            conversation_id: Some(conversation_id),
            to: None,
            temp_id,
            content,
            ciphertext,
            nonce,
            tag,
            key_version,
            algorithm,
            reply_to,
            attachments,
            mentions,
            mentions_all,
            forwarded_from,
            custom,
            thread,
        }
    }
}

/// Who wrote a forwarded message first, and when, as the user who forwards it says.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ForwardedFrom {
    pub sender_id: UserId,
    pub created_at_ms: i64,
}

/// `dm:delete`: an own message, or another's for an admin of the group, loses its content, for everybody and for good.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DeleteMessage {
    pub conversation_id: ConversationId,
    pub message_id: EventId,
    pub temp_id: String,
}

/// `dm:react`: adds a reaction to a message, or takes one's own back.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReactToMessage {
    pub conversation_id: ConversationId,
    pub message_id: EventId,
    pub temp_id: String,
    pub emoji: String,
    /// `add` if left out.
    #[serde(default = "add", skip_serializing_if = "is_add")]
    pub change: ReactionChange,
}

const fn add() -> ReactionChange {
    ReactionChange::Add
}

fn is_add(change: &ReactionChange) -> bool {
    *change == ReactionChange::Add
}

/// What a message says of a file. The bytes are elsewhere.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct FileAttachment {
    /// Where the app finds the file.
    pub key: String,
    /// The file's name, as people know it.
    pub name: String,
    /// A media type: `image/jpeg`.
    pub content_type: String,
    pub size_bytes: u64,
    /// Of an image or a video, in pixels.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub width: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub height: Option<u32>,
    /// Of a video or a recording.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub duration_ms: Option<u64>,
    /// Shows that the sender has uploaded the file, who says it again in an edit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub receipt: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Ack {
    pub temp_id: String,
    /// The committed event: a message, or any other.
    pub message: Event,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewMessage {
    pub message: Event,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EventPush {
    pub event: Event,
}

impl From<Attachment> for FileAttachment {
    fn from(it: Attachment) -> Self {
        let Attachment { key, name, content_type, size_bytes, width, height, duration_ms, receipt } = it;
        Self { key, name, content_type, size_bytes, width, height, duration_ms, receipt }
    }
}

impl From<FileAttachment> for Attachment {
    /// The receipt has done its part by then.
    fn from(it: FileAttachment) -> Self {
        let FileAttachment { key, name, content_type, size_bytes, width, height, duration_ms, receipt: _ } = it;
        Self { key, name, content_type, size_bytes, width, height, duration_ms, receipt: None }
    }
}
