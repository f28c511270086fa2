//! The commands that write messages, and their acknowledgements and pushes.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, MessageNo, UserId};

use super::{Event, placeholders};
use crate::{Attachment, Custom, MessageBody, ReactionChange, event::ForwardedFrom};

/// `dm:send`: sends a message. Give exactly one of `conversation_id` and `to`. Give either `content` or the five
/// encryption fields; a message with attachments may have neither.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct SendMessage {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub conversation_id: Option<ConversationId>,
    /// The other user of a direct conversation, which the first message creates.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<UserId>,
    /// The idempotency key. The client chooses it once per message and keeps it across retries. It holds as long as
    /// the message is kept, and at least for the cluster's retry window.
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
    /// A base64 ThumbHash or null for each attachment, to show while it loads.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub placeholders: Vec<Option<String>>,
    /// The users that the message mentions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub mentions: Vec<UserId>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub mentions_all: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub forwarded_from: Option<ForwardedFrom>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub custom: Option<Custom>,
    /// The first message of the thread that this message replies in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub thread: Option<EventId>,
    /// Send only if this is still the conversation's newest `message_no`. Otherwise the error is `conflict`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub if_last_message_no: Option<MessageNo>,
    /// For the back end: the message causes no notification, and takes no `message_no`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub silent: bool,
}

/// Copies only the content.
impl From<MessageBody> for SendMessage {
    fn from(body: MessageBody) -> Self {
        let placeholders = placeholders::listed(&body);
        let MessageBody { content, encrypted, reply_to, attachments, mentions, mentions_all, forwarded_from, custom } =
            body;
        let attachments = attachments.into_iter().map(FileAttachment::from).collect();
        let open = Self {
            content,
            reply_to,
            attachments,
            placeholders,
            mentions,
            mentions_all,
            forwarded_from,
            custom,
            ..Self::default()
        };
        let Some(it) = encrypted else { return open };
        let [ciphertext, nonce, tag, key_version, algorithm] =
            [it.ciphertext, it.nonce, it.tag, it.key_version, it.algorithm].map(Some);
        Self { ciphertext, nonce, tag, key_version, algorithm, ..open }
    }
}

/// `dm:edit`: replaces the whole content of one of the user's own messages. The fields are those of `dm:send`.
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
    /// A base64 ThumbHash or null for each attachment, to show while it loads.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub placeholders: Vec<Option<String>>,
    /// The users that the message mentions.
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
    /// An edit that replaces the message's content with plain text.
    pub fn plain(conversation_id: ConversationId, message_id: EventId, temp_id: String, content: String) -> Self {
        Self::to(conversation_id, message_id, SendMessage { temp_id, content: Some(content), ..SendMessage::default() })
    }

    /// An edit that replaces the message's content with that of `new`.
    pub fn to(conversation_id: ConversationId, message_id: EventId, new: SendMessage) -> Self {
        let SendMessage {
            conversation_id: _,
            to: _,
            if_last_message_no: _,
            silent: _,
            temp_id,
            content,
            ciphertext,
            nonce,
            tag,
            key_version,
            algorithm,
            reply_to,
            attachments,
            placeholders,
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
            placeholders,
            mentions,
            mentions_all,
            forwarded_from,
            custom,
            thread,
        }
    }

    /// Converts the edit to a send with the same content.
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
            placeholders,
            mentions,
            mentions_all,
            forwarded_from,
            custom,
            thread,
        } = self;
        SendMessage {
            conversation_id: Some(conversation_id),
            to: None,
            if_last_message_no: None,
            silent: false,
            temp_id,
            content,
            ciphertext,
            nonce,
            tag,
            key_version,
            algorithm,
            reply_to,
            attachments,
            placeholders,
            mentions,
            mentions_all,
            forwarded_from,
            custom,
            thread,
        }
    }
}

/// `dm:delete`: permanently removes a message's content for everyone. Users can delete their own messages; group admins
/// can delete anyone's.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DeleteMessage {
    pub conversation_id: ConversationId,
    pub message_id: EventId,
    pub temp_id: String,
}

/// `dm:react`: adds a reaction to a message, or removes the user's own.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReactToMessage {
    pub conversation_id: ConversationId,
    pub message_id: EventId,
    pub temp_id: String,
    pub emoji: String,
    /// Defaults to `add`.
    #[serde(default = "add", skip_serializing_if = "is_add")]
    pub change: ReactionChange,
}

const fn add() -> ReactionChange {
    ReactionChange::Add
}

fn is_add(change: &ReactionChange) -> bool {
    *change == ReactionChange::Add
}

/// The description of a file attached to a message. The file itself is stored elsewhere.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct FileAttachment {
    /// The key under which the file is stored.
    pub key: String,
    /// The file name to show to users.
    pub name: String,
    /// The media type, such as `image/jpeg`.
    pub content_type: String,
    pub size_bytes: u64,
    /// The width of an image or a video, in pixels.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub width: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub height: Option<u32>,
    /// The length of a video or a recording.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub duration_ms: Option<u64>,
    /// Proof that the sender uploaded the file. Include it again in an edit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub receipt: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Ack {
    pub temp_id: String,
    /// The committed event, which may be of any kind.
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
        let Attachment { key, name, content_type, size_bytes, width, height, duration_ms, receipt, placeholder: _ } =
            it;
        Self { key, name, content_type, size_bytes, width, height, duration_ms, receipt }
    }
}

impl From<FileAttachment> for Attachment {
    /// Drops the receipt, which has been checked by this point.
    fn from(it: FileAttachment) -> Self {
        let FileAttachment { key, name, content_type, size_bytes, width, height, duration_ms, receipt: _ } = it;
        Self { key, name, content_type, size_bytes, width, height, duration_ms, receipt: None, placeholder: None }
    }
}
