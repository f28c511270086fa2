//! Decides what the setting `encrypted` allows. Routers check drafts and schedules, which the conversation's owner never sees.

use tertulia_shard_map::UserId;
use tertulia_wire::{
    cluster::{Append, Refusal},
    decode_message,
    limits::ENCRYPTED_MEMBERS_MAX,
};

use super::{conversation::Conversation, rights::APP};

impl Conversation {
    pub fn requires_encryption(&self) -> bool {
        self.settings.get().is_some_and(|settings| settings.encrypted)
    }

    /// The app has no keys, so it may write plain text, but only in its own name.
    pub fn allow_plain_text(&self, author: UserId) -> Result<(), Refusal> {
        if author != APP && self.requires_encryption() { Err(Refusal::not_encrypted()) } else { Ok(()) }
    }

    /// Refuses a plain-text message or edit if encryption is required. Imports are exempt: they may predate the
    /// setting.
    pub fn allow_body(&self, append: &Append, author: UserId, body: &[u8]) -> Result<(), Refusal> {
        self.allow_plain_text(author).or_else(|refusal| {
            let is_encrypted = decode_message(body).is_ok_and(|body| body.is_fully_encrypted());
            if is_encrypted || append.is_imported() { Ok(()) } else { Err(refusal) }
        })
    }
}

/// Refuses an encrypted group with more members than clients can encrypt for.
pub(super) fn allow_members(count: u64) -> Result<(), Refusal> {
    if count > ENCRYPTED_MEMBERS_MAX {
        return Err(Refusal::LimitReached(format!(
            "an encrypted group can have at most {ENCRYPTED_MEMBERS_MAX} members"
        )));
    }
    Ok(())
}
