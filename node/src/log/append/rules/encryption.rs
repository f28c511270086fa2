//! Enforces the policy for encryption (ADR 62). Routers check drafts and schedules, which the conversation's owner never
//! sees.

use tertulia_shard_map::UserId;
use tertulia_wire::{
    client::{ConversationSettings, EncryptionPolicy, SettingsChange},
    cluster::{Action, Append, Authority, Refusal},
    decode_message, has_ciphertext,
    limits::ENCRYPTED_MEMBERS_MAX,
};

use super::{context::CommandContext, rights::APP};

impl CommandContext<'_, '_> {
    /// The conversation's policy, or else the cluster's.
    fn encryption_policy(&self) -> EncryptionPolicy {
        let own = self.conversation.settings.get().map(ConversationSettings::encryption_policy);
        own.unwrap_or_default().or(self.config.encryption).or(EncryptionPolicy::Never)
    }

    pub fn requires_encryption(&self) -> bool {
        self.encryption_policy() == EncryptionPolicy::Required
    }

    /// Whether the members' devices must encrypt.
    pub fn is_encrypted(&self) -> bool {
        let settings = self.conversation.settings.get();
        settings.map_or_else(|| self.requires_encryption(), |it| it.needs_ciphertext(self.config.encryption))
    }

    /// The app has no keys, so it may write plain text. Where encryption is required, it may only in its own name.
    pub fn allow_plain_text(&self, author: UserId, authority: Authority) -> Result<(), Refusal> {
        let is_refused = match authority {
            Authority::Member => self.is_encrypted(),
            Authority::App => author != APP && self.requires_encryption(),
        };
        if is_refused { Err(Refusal::not_encrypted()) } else { Ok(()) }
    }

    /// Refuses a message or an edit that the policy does not allow. `author` is the sender of the message. Imports are
    /// exempt: they may predate the policy.
    pub fn allow_body(&self, append: &Append, author: UserId, body: &[u8]) -> Result<(), Refusal> {
        match self.encryption_policy() {
            _ if append.is_imported() => Ok(()),
            EncryptionPolicy::Never if has_ciphertext(body) => Err(Refusal::never_encrypted()),
            EncryptionPolicy::Allowed if self.awaits_turning_on() && has_ciphertext(body) => Err(Refusal::NotAllowed(
                "encryption is not turned on in this conversation: it needs the setting `encryption_on`".into(),
            )),
            _ if self.is_encrypted() && !decode_message(body).is_ok_and(|body| body.is_fully_encrypted()) => {
                [author, append.sender].into_iter().try_for_each(|user| self.allow_plain_text(user, append.authority))
            }
            _ => Ok(()),
        }
    }

    /// Whether ciphertext must wait until `encryption_on` is set. In an unlocked direct conversation it need not,
    /// because either user could turn encryption on anyway.
    fn awaits_turning_on(&self) -> bool {
        let settings = self.conversation.settings.get();
        let (is_on, is_locked) = settings.map_or((false, false), |it| (it.encryption_on, it.locked));
        !is_on && (is_locked || !self.id.is_direct())
    }
}

/// Checks what a change of the settings does to encryption. Returns it with `encrypted`, if its policy implies that.
pub fn checked(
    context: &CommandContext<'_, '_>,
    append: &Append,
    change: &SettingsChange,
    member_count: u64,
) -> Result<SettingsChange, Refusal> {
    let (before, mut change) = (context.conversation.settings.value(), change.clone());
    if change.encryption == Some(EncryptionPolicy::Required) {
        change.encrypted = Some(true);
    }
    let own = change.encryption.unwrap_or(before.encryption);
    let relaxes = own != before.encryption && matches!(own, EncryptionPolicy::Never | EncryptionPolicy::Allowed);
    if before.encrypted && (relaxes || change.encrypted == Some(false)) {
        return Err(Refusal::NotAllowed("`encrypted` cannot be turned off".into()));
    }
    if before.encryption_on && change.encryption_on == Some(false) && append.authority == Authority::Member {
        return Err(Refusal::NotAllowed("only the app's back end turns `encryption_on` off".into()));
    }
    let policy = own.or(context.config.encryption).or(EncryptionPolicy::Never);
    let turns_on = change.encrypted == Some(true) || change.encryption_on == Some(true);
    if turns_on && policy == EncryptionPolicy::Never && !before.encrypted && !copies_settings(append) {
        return Err(Refusal::never_encrypted());
    }
    if turns_on || policy == EncryptionPolicy::Required && matches!(append.action, Action::Create { .. }) {
        allow_members(member_count)?;
    }
    Ok(change)
}

/// Whether an import or a merge of accounts repeats settings, which may predate the policy.
fn copies_settings(append: &Append) -> bool {
    append.is_imported() || matches!(&append.action, Action::OpenDirect(it) if it.only_if_new)
}

/// Refuses an encrypted group with more members than clients can encrypt for.
pub fn allow_members(count: u64) -> Result<(), Refusal> {
    if count > ENCRYPTED_MEMBERS_MAX {
        return Err(Refusal::LimitReached(format!(
            "an encrypted group can have at most {ENCRYPTED_MEMBERS_MAX} members"
        )));
    }
    Ok(())
}
