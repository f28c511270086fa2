//! Output for programs: one JSON object per line, with the field names of `docs/reference/commands.md` and a few local ones
//! (`status`, `sender_name`, `excerpt`, …).

use serde::Serialize;
use tertulia_client::{
    ClientEventKind, ConversationId, ConversationKind, ConversationSummary, Custom, DecryptState, DeviceState, EventId,
    FileAttachment, ForwardedFrom, KeyDeviceId, KnownDevice, Message, MessageNo, MessageStatus, ReactionChange,
    Reactions, Replies, Seq, UserId, Verification,
};
use tertulia_wire::client::MemberRole;

/// An event of a conversation, or an unsent message, which has no `id` and no `seq`.
#[derive(Debug, Serialize)]
pub struct EventLine<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<EventId>,
    conversation_id: ConversationId,
    #[serde(skip_serializing_if = "Option::is_none")]
    seq: Option<Seq>,
    kind: ClientEventKind,
    sender_id: UserId,
    #[serde(skip_serializing_if = "Option::is_none")]
    sender_name: Option<String>,
    created_at_ms: i64,
    temp_id: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    status: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    content: Option<&'a str>,
    /// Present only for an encrypted message.
    #[serde(skip_serializing_if = "Option::is_none")]
    decrypt_state: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reply_to: Option<EventId>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    attachments: &'a [FileAttachment],
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    mentions: &'a [UserId],
    #[serde(skip_serializing_if = "Option::is_none")]
    edited_at_ms: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    deleted_at_ms: Option<i64>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    reactions: &'a [Reactions],
    #[serde(skip_serializing_if = "Option::is_none")]
    message_id: Option<EventId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    emoji: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    change: Option<ReactionChange>,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<&'a str>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    members: &'a [MemberRole],
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    mentions_all: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    forwarded_from: Option<ForwardedFrom>,
    #[serde(skip_serializing_if = "Option::is_none")]
    custom: Option<&'a Custom>,
    #[serde(skip_serializing_if = "Option::is_none")]
    thread: Option<EventId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    replies: Option<Replies>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    changed: &'a [String],
    #[serde(skip_serializing_if = "Option::is_none")]
    message_no: Option<MessageNo>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    from_app: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    silent: bool,
    /// Why it was refused, or why it is not sent yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<&'a str>,
    /// In search results: the match, marked with `[` and `]`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub excerpt: Option<&'a str>,
}

impl<'a> EventLine<'a> {
    pub fn of(message: &'a Message, me: UserId, sender_name: Option<String>) -> Self {
        let is_own = message.sender == me && message.kind == ClientEventKind::Message;
        Self {
            id: message.event_id,
            conversation_id: message.conversation,
            seq: message.seq,
            kind: message.kind,
            sender_id: message.sender,
            sender_name,
            created_at_ms: message.created_at_ms,
            temp_id: &message.temp_id,
            status: is_own.then(|| status(message.status)),
            content: message.content.text.as_deref(),
            decrypt_state: decrypt_state(message.decrypt_state),
            reply_to: message.content.reply_to,
            attachments: &message.content.attachments,
            mentions: &message.content.mentions,
            edited_at_ms: message.edited_at_ms,
            deleted_at_ms: message.deleted_at_ms,
            reactions: &message.reactions,
            message_id: message.target_id,
            emoji: message.emoji.as_deref(),
            change: message.change,
            name: message.name.as_deref(),
            members: &message.members,
            mentions_all: message.content.mentions_all,
            forwarded_from: message.content.forwarded_from,
            custom: message.content.custom.as_ref(),
            thread: message.thread,
            replies: message.replies,
            changed: &message.changed,
            message_no: message.seq.map(|_| message.message_no),
            from_app: message.from_app,
            silent: message.silent,
            error: message.error.as_deref(),
            excerpt: None,
        }
    }
}

const fn status(status: MessageStatus) -> &'static str {
    match status {
        MessageStatus::Pending => "pending",
        MessageStatus::Sent => "sent",
        MessageStatus::Delivered => "delivered",
        MessageStatus::Read => "read",
        MessageStatus::Failed => "failed",
    }
}

const fn decrypt_state(state: DecryptState) -> Option<&'static str> {
    match state {
        DecryptState::NotEncrypted => None,
        DecryptState::Waiting => Some("waiting"),
        DecryptState::Decrypted => Some("decrypted"),
        DecryptState::KeyMissing => Some("key_missing"),
        DecryptState::Failed => Some("failed"),
    }
}

/// A row of the conversation list.
#[derive(Debug, Serialize)]
pub struct ConversationLine<'a> {
    conversation_id: ConversationId,
    kind: ConversationKind,
    #[serde(skip_serializing_if = "Option::is_none")]
    peer_id: Option<UserId>,
    /// The group's name, or the other user's in a direct conversation.
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<&'a str>,
    is_member: bool,
    encrypts: bool,
    unread: u64,
    unread_visible: u64,
    unread_mentions: u64,
    #[serde(skip_serializing_if = "str::is_empty")]
    r#type: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<&'a str>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    closed: bool,
    joined_seq: Seq,
    last_seq: Seq,
    /// This device has all events from `first_seq` to `held_seq`.
    first_seq: Seq,
    held_seq: Seq,
    last_at_ms: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_message: Option<EventLine<'a>>,
}

impl<'a> ConversationLine<'a> {
    pub fn of(item: &'a ConversationSummary, me: UserId, name_of: impl Fn(UserId) -> Option<String>) -> Self {
        Self {
            conversation_id: item.id,
            kind: item.kind,
            peer_id: item.peer,
            name: item.title.as_deref(),
            is_member: item.is_member,
            encrypts: item.encrypts,
            unread: item.unread,
            unread_visible: item.unread_visible,
            unread_mentions: item.unread_mentions,
            r#type: &item.settings.r#type,
            key: item.settings.key.as_deref(),
            closed: item.settings.closed,
            joined_seq: item.joined_seq,
            last_seq: item.last_seq,
            first_seq: item.first_seq,
            held_seq: item.held_seq,
            last_at_ms: item.last_at_ms,
            last_message: item.newest.as_ref().map(|newest| EventLine::of(newest, me, name_of(newest.sender))),
        }
    }
}

/// The output of `tertulia sync`.
#[derive(Debug, Serialize)]
pub struct SyncLine<'a> {
    /// Everything was sent and fetched.
    pub settled: bool,
    pub unread_total: u64,
    pub badge: u64,
    /// The number of unsent commands.
    pub waiting: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
    pub conversations: Vec<ConversationLine<'a>>,
}

/// The output of `tertulia keys show`.
#[derive(Debug, Serialize)]
pub struct IdentityLine<'a> {
    user_id: UserId,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    /// In groups of five digits. Absent for the local user, and for one without a trusted device.
    #[serde(skip_serializing_if = "Option::is_none")]
    safety_number: Option<&'a str>,
    verification: &'static str,
    devices: Vec<DeviceLine<'a>>,
}

#[derive(Debug, Serialize)]
struct DeviceLine<'a> {
    device_id: KeyDeviceId,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<&'a str>,
    state: &'static str,
    seen_at_ms: i64,
    verified: bool,
}

impl<'a> IdentityLine<'a> {
    pub fn of(
        user_id: UserId,
        name: Option<String>,
        safety_number: Option<&'a str>,
        state: Verification,
        devices: &'a [KnownDevice],
        verified: &[KeyDeviceId],
    ) -> Self {
        let devices = devices.iter().map(|device| DeviceLine {
            device_id: device.address.device,
            name: device.name.as_deref(),
            state: device_state(device.state),
            seen_at_ms: device.seen_at_ms,
            verified: verified.contains(&device.address.device),
        });
        let verification = verification(state);
        Self { user_id, name, safety_number, verification, devices: devices.collect() }
    }
}

pub const fn verification(verification: Verification) -> &'static str {
    match verification {
        Verification::Unverified => "unverified",
        Verification::Verified => "verified",
        Verification::Changed => "changed",
    }
}

pub const fn device_state(state: DeviceState) -> &'static str {
    match state {
        DeviceState::Known => "known",
        DeviceState::Gone => "gone",
        DeviceState::Refused => "refused",
    }
}

/// The output of `tertulia keys backup`.
#[derive(Debug, Serialize)]
pub struct BackupLine<'a> {
    pub recovery_key: &'a str,
}

/// The output of `tertulia keys restore`: the number of keys that were new to this device.
#[derive(Debug, Serialize)]
pub struct RestoredLine {
    pub keys: u64,
}
