//! Validation that types cannot express: limits, and fields that exclude or require each other.
//!
//! Every refusal is a `bad_request` that names the field.

use tertulia_shard_map::{ConversationId, EventId, Rev, Seq, UserId};

use super::{
    CreateConversation, DeleteMessage, EditMessage, ErrorReply, FileAttachment, Hello, HistoryBatch, HistoryQuery,
    LeaveConversation, ListBlocks, Mark, MembersChange, MembersQuery, PresenceQuery, ProfileChange, ProfileQuery,
    ReactToMessage, RenameConversation, RoleChange, SendMessage, SyncQuery, placeholders,
};
use crate::{
    Attachment, Custom, Encrypted, MessageBody,
    checks::{
        bad, check_bytes, check_custom, check_limit, check_name, check_shown, check_temp_id, check_text, check_url,
    },
    content::{HasContent, MessageContent, check_answer, check_media},
    limits::{
        ATTACHMENT_KEY_BYTES, ATTACHMENT_NAME_BYTES, ATTACHMENT_RECEIPT_BYTES, ATTACHMENTS_MAX, BLOCKS_PAGE_DEFAULT,
        BLOCKS_PAGE_MAX, CIPHERTEXT_BYTES, CLIENT_INFO_BYTES, CONTENT_BYTES, CONTENT_TYPE_BYTES, CRYPTO_FIELD_BYTES,
        GROUP_CHANGE_USERS_MAX, HISTORY_BATCH_MAX, HISTORY_PAGE_DEFAULT, HISTORY_PAGE_MAX, MEMBERS_PAGE_DEFAULT,
        MEMBERS_PAGE_MAX, PRESENCE_USERS_MAX, PROFILES_MAX, SYNC_PAGE_DEFAULT, SYNC_PAGE_MAX, TOKEN_BYTES,
    },
    sanctions::REASON_BYTES,
};

/// A validated `dm:send`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ValidSend {
    pub target: SendTarget,
    pub temp_id: String,
    pub body: MessageBody,
    pub thread: Option<EventId>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SendTarget {
    Conversation(ConversationId),
    /// The direct conversation with this user, which the first message creates.
    User(UserId),
}

/// A validated `history`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ValidHistory {
    pub conversation_id: ConversationId,
    pub position: HistoryPosition,
    pub limit: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HistoryPosition {
    Latest,
    After(Seq),
    Before(Seq),
}

/// A validated `sync`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ValidSync {
    pub rev: Rev,
    pub limit: u32,
}

impl SendMessage {
    pub fn validate(mut self) -> Result<ValidSend, ErrorReply> {
        let target = match (self.conversation_id, self.to) {
            (Some(conversation), None) => SendTarget::Conversation(conversation),
            (None, Some(user)) => SendTarget::User(user),
            _ => return Err(bad("`data`: expected exactly one of `conversation_id` and `to`")),
        };
        check_temp_id(&self.temp_id)?;
        let body = message_body(self.take_content())?;
        Ok(ValidSend { target, temp_id: self.temp_id, body, thread: self.thread })
    }
}

impl EditMessage {
    /// Validates the edit and returns the new content.
    pub fn validate(self) -> Result<MessageBody, ErrorReply> {
        self.into_message().validate().map(|valid| valid.body)
    }
}

impl DeleteMessage {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_temp_id(&self.temp_id)
    }
}

impl ReactToMessage {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_temp_id(&self.temp_id)?;
        if self.user_id.is_some() && self.change == crate::ReactionChange::Add {
            return Err(bad("`data.user_id`: only with `change: remove`"));
        }
        crate::checks::check_reaction("emoji", &self.emoji)
    }
}

impl CreateConversation {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_temp_id(&self.temp_id)?;
        check_name("name", &self.name)?;
        if let Some(settings) = &self.settings {
            settings.validate().map_err(|error| bad(error.message.replace("`data.change.", "`data.")))?;
        }
        if self.conversation_id.is_some_and(ConversationId::is_direct) {
            return Err(bad(
                "`data.conversation_id`: this id is reserved for direct conversations; choose another for a group",
            ));
        }
        if self.user_ids.is_empty() { Ok(()) } else { check_users(&self.user_ids, GROUP_CHANGE_USERS_MAX) }
    }
}

impl RenameConversation {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_temp_id(&self.temp_id)?;
        check_name("name", &self.name)
    }
}

impl MembersChange {
    /// A ban takes its `remove_messages` out before this.
    pub fn validate(&self) -> Result<(), ErrorReply> {
        if self.remove_messages {
            return Err(bad("`data.remove_messages`: only for a ban of one user"));
        }
        check_temp_id(&self.temp_id)?;
        check_users(&self.user_ids, GROUP_CHANGE_USERS_MAX)
    }
}

impl RoleChange {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_temp_id(&self.temp_id)
    }
}

impl LeaveConversation {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_temp_id(&self.temp_id)
    }
}

/// Ids above `after`, at most `limit` of them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Page {
    pub after: Option<UserId>,
    pub limit: u32,
}

impl MembersQuery {
    pub fn validate(&self) -> Result<Page, ErrorReply> {
        let limit = check_limit(self.limit, MEMBERS_PAGE_DEFAULT, MEMBERS_PAGE_MAX)?;
        Ok(Page { after: self.after, limit })
    }
}

impl ListBlocks {
    pub fn validate(&self) -> Result<Page, ErrorReply> {
        let limit = check_limit(self.limit, BLOCKS_PAGE_DEFAULT, BLOCKS_PAGE_MAX)?;
        Ok(Page { after: self.after, limit })
    }
}

impl Mark {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        in_range("seq", self.seq).map(drop)
    }
}

impl PresenceQuery {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_users(&self.user_ids, PRESENCE_USERS_MAX)
    }
}

impl ProfileChange {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        self.name.as_ref().map_or(Ok(()), |name| check_name("name", name))?;
        self.avatar_url.iter().try_for_each(|url| check_url("avatar_url", url))?;
        self.fields().validate()
    }
}

fn check_users(users: &[UserId], max: usize) -> Result<(), ErrorReply> {
    match users.len() {
        0 => Err(bad("`data.user_ids`: must not be empty")),
        count if count > max => Err(bad(format!("`data.user_ids`: {count} users, at most {max} are allowed"))),
        _ => Ok(()),
    }
}

fn message_body(mut given: MessageContent) -> Result<MessageBody, ErrorReply> {
    let mut stored = MessageBody::default();
    stored.swap_stored(&mut given);
    let MessageContent { content, reply_to, attachments, placeholders, .. } = given;
    let encrypted = encrypted(given.ciphertext, given.nonce, given.tag, given.key_version, given.algorithm)?;
    if let Some(content) = &content {
        check_bytes("content", content, CONTENT_BYTES)?;
        check_shown("content", content)?;
    }
    match (content.is_some(), encrypted.is_some()) {
        (true, true) => {
            return Err(bad("`data`: expected either `content` or the five fields of an encrypted message, not both"));
        }
        (false, false) if attachments.is_empty() && stored.answer.is_none() => {
            return Err(bad("`data`: expected `content`, the five fields of an encrypted message, or `attachments`"));
        }
        _ => {}
    }
    if attachments.len() > ATTACHMENTS_MAX {
        return Err(bad(format!(
            "`data.attachments`: {} attachments, at most {ATTACHMENTS_MAX} are allowed",
            attachments.len()
        )));
    }
    attachments.iter().try_for_each(check_attachment)?;
    stored.check_stored()?;
    let attachments = attachments.into_iter().map(Attachment::from).collect();
    let mut body = MessageBody { content, encrypted, reply_to, attachments, ..stored };
    placeholders::assign(&mut body, placeholders)?;
    check_media(&mut body)?;
    check_answer(&body)?;
    Ok(body)
}

fn check_attachment(attachment: &FileAttachment) -> Result<(), ErrorReply> {
    check_text("attachments.key", &attachment.key, ATTACHMENT_KEY_BYTES)?;
    check_text("attachments.name", &attachment.name, ATTACHMENT_NAME_BYTES)?;
    check_shown("attachments.name", &attachment.name)?;
    check_text("attachments.content_type", &attachment.content_type, CONTENT_TYPE_BYTES)?;
    if let Some(receipt) = &attachment.receipt {
        check_text("attachments.receipt", receipt, ATTACHMENT_RECEIPT_BYTES)?;
    }
    if attachment.size_bytes > COUNTER_MAX || attachment.duration_ms.is_some_and(|ms| ms > COUNTER_MAX) {
        return Err(bad(format!("`data.attachments`: `size_bytes` and `duration_ms` must be at most {COUNTER_MAX}")));
    }
    Ok(())
}

fn encrypted(
    ciphertext: Option<String>,
    nonce: Option<String>,
    tag: Option<String>,
    key_version: Option<String>,
    algorithm: Option<String>,
) -> Result<Option<Encrypted>, ErrorReply> {
    let encrypted = match (ciphertext, nonce, tag, key_version, algorithm) {
        (None, None, None, None, None) => return Ok(None),
        (Some(ciphertext), Some(nonce), Some(tag), Some(key_version), Some(algorithm)) => {
            Encrypted { ciphertext, nonce, tag, key_version, algorithm }
        }
        _ => {
            return Err(bad(
                "`data`: `ciphertext`, `nonce`, `tag`, `key_version` and `algorithm` must be given together",
            ));
        }
    };
    check_bytes("ciphertext", &encrypted.ciphertext, CIPHERTEXT_BYTES)?;
    check_bytes("nonce", &encrypted.nonce, CRYPTO_FIELD_BYTES)?;
    check_bytes("tag", &encrypted.tag, CRYPTO_FIELD_BYTES)?;
    check_bytes("key_version", &encrypted.key_version, CRYPTO_FIELD_BYTES)?;
    check_bytes("algorithm", &encrypted.algorithm, CRYPTO_FIELD_BYTES)?;
    Ok(Some(encrypted))
}

impl Hello {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_bytes("client.platform", &self.client.platform, CLIENT_INFO_BYTES)?;
        check_bytes("client.version", &self.client.version, CLIENT_INFO_BYTES)?;
        self.token.as_ref().map_or(Ok(()), |token| check_bytes("token", token, TOKEN_BYTES))
    }
}

impl HistoryQuery {
    pub fn validate(&self) -> Result<ValidHistory, ErrorReply> {
        let position = match (self.after_seq, self.before_seq) {
            (None, None) => HistoryPosition::Latest,
            (Some(seq), None) => HistoryPosition::After(in_range("after_seq", seq)?),
            (None, Some(seq)) => HistoryPosition::Before(in_range("before_seq", seq)?),
            (Some(_), Some(_)) => return Err(bad("`data`: expected at most one of `after_seq` and `before_seq`")),
        };
        let limit = check_limit(self.limit, HISTORY_PAGE_DEFAULT, HISTORY_PAGE_MAX)?;
        Ok(ValidHistory { conversation_id: self.conversation_id, position, limit })
    }
}

impl HistoryBatch {
    /// Validates the batch and returns the event limit per conversation.
    pub fn validate(&self) -> Result<u32, ErrorReply> {
        if !(1..=HISTORY_BATCH_MAX).contains(&self.conversations.len()) {
            return Err(bad(format!(
                "`data.conversations`: expected 1 to {HISTORY_BATCH_MAX} items, got {}",
                self.conversations.len()
            )));
        }
        for seq in self.conversations.iter().filter_map(|it| it.after_seq) {
            in_range("after_seq", seq)?;
        }
        check_limit(self.limit, HISTORY_PAGE_DEFAULT, HISTORY_PAGE_MAX)
    }
}

impl SyncQuery {
    pub fn validate(&self) -> Result<ValidSync, ErrorReply> {
        if self.rev.get() > COUNTER_MAX {
            return Err(bad(format!("`data.rev`: expected at most {COUNTER_MAX}, got {}", self.rev.get())));
        }
        let limit = check_limit(self.limit, SYNC_PAGE_DEFAULT, SYNC_PAGE_MAX)?;
        Ok(ValidSync { rev: self.rev, limit })
    }
}

/// Stores keep counters as signed 64-bit integers.
const COUNTER_MAX: u64 = i64::MAX as u64;

pub(super) fn in_range(field: &str, seq: Seq) -> Result<Seq, ErrorReply> {
    if seq.get() > COUNTER_MAX {
        Err(bad(format!("`data.{field}`: expected at most {COUNTER_MAX}, got {}", seq.get())))
    } else {
        Ok(seq)
    }
}

impl ProfileQuery {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        match self.user_ids.len() {
            0 => Err(bad("`data.user_ids`: must not be empty")),
            users if users > PROFILES_MAX => {
                Err(bad(format!("`data.user_ids`: {users} users, at most {PROFILES_MAX} are allowed")))
            }
            _ => Ok(()),
        }
    }
}

/// Checks a moderation reason that is shown to a user.
pub fn check_told_reason(reason: &str) -> Result<(), ErrorReply> {
    check_text("reason", reason, REASON_BYTES)
}

pub fn check_sanction_texts(temp_id: &str, reason: &str) -> Result<(), ErrorReply> {
    check_temp_id(temp_id)?;
    check_told_reason(reason)
}

pub fn check_app_data(temp_id: &str, app_data: &Custom) -> Result<(), ErrorReply> {
    check_temp_id(temp_id)?;
    check_custom("app_data", app_data)
}
