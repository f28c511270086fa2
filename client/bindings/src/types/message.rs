//! Stored messages, and drafts to send.

use tertulia_client::{ClientEventKind, Content, DecryptState, FileAttachment, MessageNo, ReactionChange, SendMessage};

use super::{MemberRole, Replies};
use crate::{
    client::{Fallible, custom, id, ids},
    content::{LinkCard, Media},
};

/// The kind of an event. Edits, deletions and reactions are already applied to their messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq, uniffi::Enum)]
pub enum MessageKind {
    Message,
    Edit,
    Delete,
    Reaction,
    Created,
    Renamed,
    Joined,
    Left,
    RoleChanged,
    /// From a newer server. Do not show it.
    Unknown,
    /// Pins or settings were changed.
    Updated,
}

impl From<ClientEventKind> for MessageKind {
    fn from(kind: ClientEventKind) -> Self {
        match kind {
            ClientEventKind::Message => Self::Message,
            ClientEventKind::Edit => Self::Edit,
            ClientEventKind::Delete => Self::Delete,
            ClientEventKind::Reaction => Self::Reaction,
            ClientEventKind::Created => Self::Created,
            ClientEventKind::Renamed => Self::Renamed,
            ClientEventKind::Joined => Self::Joined,
            ClientEventKind::Left => Self::Left,
            ClientEventKind::RoleChanged => Self::RoleChanged,
            ClientEventKind::Unknown => Self::Unknown,
            ClientEventKind::Updated => Self::Updated,
        }
    }
}

/// The progress of one of the user's messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq, uniffi::Enum)]
pub enum MessageStatus {
    /// Stored on this device, not acknowledged yet.
    Pending,
    /// Committed by the cluster.
    Sent,
    /// It has reached a device of another member.
    Delivered,
    /// Another member has read it.
    Read,
    /// Rejected permanently. Call `retry` or `withdraw`.
    Failed,
}

impl From<tertulia_client::MessageStatus> for MessageStatus {
    fn from(status: tertulia_client::MessageStatus) -> Self {
        match status {
            tertulia_client::MessageStatus::Pending => Self::Pending,
            tertulia_client::MessageStatus::Sent => Self::Sent,
            tertulia_client::MessageStatus::Delivered => Self::Delivered,
            tertulia_client::MessageStatus::Read => Self::Read,
            tertulia_client::MessageStatus::Failed => Self::Failed,
        }
    }
}

/// The reactions to a message with one emoji.
#[derive(Debug, Clone, uniffi::Record)]
pub struct ReactionCount {
    pub emoji: String,
    pub count: u32,
    /// The user is among those who reacted.
    pub mine: bool,
}

/// An uploaded file, as returned by `POST /v1/attachments/{attachment_id}/complete`.
#[derive(Debug, Clone, uniffi::Record)]
pub struct Attachment {
    pub key: String,
    pub name: String,
    pub content_type: String,
    pub size_bytes: u64,
    #[uniffi(default = None)]
    pub width: Option<u32>,
    #[uniffi(default = None)]
    pub height: Option<u32>,
    #[uniffi(default = None)]
    pub duration_ms: Option<u64>,
    #[uniffi(default = None)]
    pub receipt: Option<String>,
}

impl From<FileAttachment> for Attachment {
    fn from(it: FileAttachment) -> Self {
        let FileAttachment { key, name, content_type, size_bytes, width, height, duration_ms, receipt } = it;
        Self { key, name, content_type, size_bytes, width, height, duration_ms, receipt }
    }
}

impl From<Attachment> for FileAttachment {
    fn from(it: Attachment) -> Self {
        let Attachment { key, name, content_type, size_bytes, width, height, duration_ms, receipt } = it;
        Self { key, name, content_type, size_bytes, width, height, duration_ms, receipt }
    }
}

/// A message to send. It needs `text` or `attachments`.
#[derive(Debug, Clone, uniffi::Record)]
pub struct MessageDraft {
    #[uniffi(default = None)]
    pub text: Option<String>,
    /// The `event_id` of the quoted message.
    #[uniffi(default = None)]
    pub reply_to: Option<String>,
    #[uniffi(default = [])]
    pub attachments: Vec<Attachment>,
    /// Users to notify, even if they have muted the conversation.
    #[uniffi(default = [])]
    pub mentions: Vec<String>,
    /// Mentions every member.
    #[uniffi(default = false)]
    pub mentions_all: bool,
    /// The `event_id` of the thread's first message.
    #[uniffi(default = None)]
    pub thread: Option<String>,
    /// The app's own JSON object, as text. Never encrypted.
    #[uniffi(default = None)]
    pub custom: Option<String>,
    /// Send only if this is still the newest `message_no`. Otherwise the message fails with `conflict`.
    #[uniffi(default = None)]
    pub if_last_message_no: Option<u64>,
    /// One entry per attachment, and then per file. Dropped from an encrypted message, like `link`.
    #[uniffi(default = [])]
    pub media: Vec<Media>,
    #[uniffi(default = None)]
    pub link: Option<LinkCard>,
}

impl MessageDraft {
    pub(crate) fn read(self) -> Fallible<SendMessage> {
        Ok(SendMessage {
            content: self.text,
            reply_to: self.reply_to.as_deref().map(id).transpose()?,
            attachments: self.attachments.into_iter().map(FileAttachment::from).collect(),
            mentions: ids(&self.mentions)?,
            mentions_all: self.mentions_all,
            thread: self.thread.as_deref().map(id).transpose()?,
            custom: custom(self.custom)?,
            if_last_message_no: self.if_last_message_no.map(MessageNo::new),
            media: self.media.into_iter().map(|it| Some(it.into())).collect(),
            link: self.link.map(|it| Box::new(it.into())),
            ..SendMessage::default()
        })
    }
}

/// An event of a conversation in its current state, or an unsent message.
#[derive(Debug, Clone, uniffi::Record)]
pub struct Message {
    /// The local id, valid only on this device.
    pub id: i64,
    pub conversation_id: String,
    /// The position in the conversation. None while pending or failed.
    pub seq: Option<u64>,
    /// The server's id. None while pending or failed.
    pub event_id: Option<String>,
    pub kind: MessageKind,
    pub sender_id: String,
    pub temp_id: String,
    pub created_at_ms: i64,
    pub status: MessageStatus,
    pub text: Option<String>,
    /// It is encrypted and cannot be decrypted, or not yet.
    pub is_unreadable: bool,
    pub is_encrypted: bool,
    /// The `event_id` of the quoted message.
    pub reply_to: Option<String>,
    pub attachments: Vec<Attachment>,
    pub mentions: Vec<String>,
    pub edited_at_ms: Option<i64>,
    pub deleted_at_ms: Option<i64>,
    pub reactions: Vec<ReactionCount>,
    /// For group events: the users affected.
    pub member_ids: Vec<String>,
    /// Why it failed or is still pending, if the server gave a reason.
    pub error: Option<String>,
    /// It shows an edit, deletion or reaction that the server has not confirmed yet.
    #[uniffi(default = false)]
    pub is_changing: bool,
    /// It is unreadable, but the key may still arrive.
    #[uniffi(default = false)]
    pub is_waiting_for_key: bool,
    /// For edits, deletions and reactions: the `event_id` of the message.
    #[uniffi(default = None)]
    pub target_id: Option<String>,
    /// For reactions.
    #[uniffi(default = None)]
    pub emoji: Option<String>,
    #[uniffi(default = false)]
    pub is_reaction_removed: bool,
    /// For `Created` and `Renamed`: the group's name.
    #[uniffi(default = None)]
    pub name: Option<String>,
    /// The roles of `member_ids`, in the same order.
    #[uniffi(default = [])]
    pub member_roles: Vec<MemberRole>,
    #[uniffi(default = false)]
    pub mentions_all: bool,
    /// The `event_id` of the thread's first message.
    #[uniffi(default = None)]
    pub thread: Option<String>,
    /// The app's own JSON object, as text. Never encrypted.
    #[uniffi(default = None)]
    pub custom: Option<String>,
    /// Set on the first message of a thread.
    #[uniffi(default = None)]
    pub replies: Option<Replies>,
    /// Set for forwarded messages: who has forwarded it. The original author is not revealed.
    #[uniffi(default = None)]
    pub first_sender_id: Option<String>,
    /// For forwarded messages: the original time.
    #[uniffi(default = None)]
    pub first_created_at_ms: Option<i64>,
    /// For `Updated`: the names of the changed fields.
    #[uniffi(default = [])]
    pub changed: Vec<String>,
    /// For a disappearing message: its timer. Do not show it once it has `deleted_at_ms`.
    #[uniffi(default = None)]
    pub disappears_after_s: Option<u32>,
    /// When it disappears from this device. None while its timer waits for the user to read it.
    #[uniffi(default = None)]
    pub disappears_at_ms: Option<i64>,
    /// The number of messages up to this event. 0 while pending or failed.
    #[uniffi(default = 0)]
    pub message_no: u64,
    /// The app's back end sent it in its own name. No user can forge this.
    #[uniffi(default = false)]
    pub from_app: bool,
    /// It causes no notification, and is never unread.
    #[uniffi(default = false)]
    pub silent: bool,
    /// It is from before the user joined. If it is encrypted, no other member shares its key.
    #[uniffi(default = false)]
    pub before_joining: bool,
}

impl From<tertulia_client::Message> for Message {
    /// Destructures without `..`, here and below, so that a new field fails to compile until it is exported.
    fn from(it: tertulia_client::Message) -> Self {
        let tertulia_client::Message {
            id,
            conversation,
            seq,
            event_id,
            kind,
            sender,
            temp_id,
            created_at_ms,
            status,
            content: Content { text, reply_to, attachments, mentions, mentions_all, forwarded_from, custom },
            thread,
            replies,
            changed,
            decrypt_state,
            edited_at_ms,
            deleted_at_ms,
            reactions,
            target_id,
            emoji,
            change,
            name,
            members,
            is_changing,
            error,
            timer,
            message_no,
            from_app,
            silent,
            before_joining,
            disappears_at_ms,
        } = it;
        let is_waiting_for_key = matches!(decrypt_state, DecryptState::Waiting | DecryptState::KeyMissing);
        let reactions = reactions.into_iter();
        let reactions = reactions.map(|it| ReactionCount { emoji: it.emoji, count: it.count, mine: it.mine });
        Self {
            id: id.0,
            conversation_id: conversation.to_string(),
            seq: seq.map(|seq| seq.get()),
            event_id: event_id.map(|id| id.to_string()),
            kind: kind.into(),
            sender_id: sender.text(),
            temp_id,
            created_at_ms,
            status: status.into(),
            text,
            is_unreadable: is_waiting_for_key || decrypt_state == DecryptState::Failed,
            is_encrypted: decrypt_state != DecryptState::NotEncrypted,
            reply_to: reply_to.map(|id| id.to_string()),
            attachments: attachments.into_iter().map(Attachment::from).collect(),
            mentions: mentions.iter().map(|id| id.text()).collect(),
            edited_at_ms,
            deleted_at_ms,
            reactions: reactions.collect(),
            member_ids: members.iter().map(|member| member.user_id.text()).collect(),
            error,
            is_changing,
            is_waiting_for_key: is_waiting_for_key && !before_joining,
            target_id: target_id.map(|id| id.to_string()),
            emoji,
            is_reaction_removed: change == Some(ReactionChange::Remove),
            name,
            member_roles: members.iter().map(|member| member.role.into()).collect(),
            mentions_all,
            thread: thread.map(|id| id.to_string()),
            custom: custom.map(|custom| custom.as_json().to_owned()),
            replies: replies.map(Replies::from),
            first_sender_id: forwarded_from.map(|from| from.sender_id.text()),
            first_created_at_ms: forwarded_from.map(|from| from.created_at_ms),
            changed,
            disappears_after_s: timer.map(|timer| timer.after_s),
            message_no: message_no.get(),
            from_app,
            silent,
            before_joining,
            disappears_at_ms,
        }
    }
}
