//! Permissions in a conversation, by role and settings.

use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::{
    Role,
    client::{ConversationSettings, Invitation},
    cluster::{Append, Authority, Refusal},
};

use super::conversation::{Conversation, Kind};

/// The sender id of the app's own messages.
pub const APP: UserId = UserId::from_u128(0);

/// A permission that the settings grant to a role and all higher ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Right {
    Write,
    Add,
    Change,
    MentionAll,
}

impl Conversation {
    pub fn lowest_role(&self, right: Right) -> Role {
        let of = |settings: &ConversationSettings| match right {
            Right::Write => settings.who_writes.into(),
            Right::Add => settings.who_adds.into(),
            Right::Change => settings.who_changes.into(),
            // Only admins may mention everybody in a large group, because that writes to every member's mailbox.
            Right::MentionAll if self.is_large() => Role::Admin.max(settings.who_mentions_all.into()),
            Right::MentionAll => settings.who_mentions_all.into(),
        };
        match (&self.kind, self.settings.get()) {
            (Kind::Direct(_), _) => Role::Member,
            (Kind::Group { .. }, Some(settings)) => of(settings),
            (Kind::Group { .. }, None) => of(&ConversationSettings::default()),
        }
    }

    pub fn is_app_owned(&self) -> bool {
        self.settings.get().is_some_and(|settings| settings.app_owned)
    }

    /// Checks a right of a sender who is known to be a member or the app.
    pub fn allow(&self, append: &Append, right: Right) -> Result<(), Refusal> {
        match self.lowest_role(right) {
            Role::Member => Ok(()),
            lowest => self.require(append, lowest).map(drop),
        }
    }

    /// Refuses a member's change of the name or settings if the app has locked them.
    pub fn require_unlocked(&self, append: &Append) -> Result<(), Refusal> {
        if append.authority == Authority::Member && self.settings.get().is_some_and(|settings| settings.locked) {
            return Err(Refusal::NotAllowed("the app has locked the conversation's name and settings".into()));
        }
        Ok(())
    }

    /// Returns the sender's role, or a refusal if it is below `lowest`.
    pub fn require(&self, append: &Append, lowest: Role) -> Result<Role, Refusal> {
        if append.authority == Authority::App {
            return Ok(Role::Owner);
        }
        let role = self.member(append.sender).ok_or(Refusal::NotFound)?.role;
        if role < lowest {
            let who = if lowest == Role::Owner { "an owner" } else { "an admin" };
            return Err(Refusal::NotAllowed(format!("you must be {who} to do this")));
        }
        Ok(role)
    }

    /// Finds the invitation with this code, even if it has expired.
    pub fn invitation(&self, id: ConversationId, code: Option<&str>) -> Option<&Invitation> {
        let wanted = Invitation::id_of(id, code?);
        self.settings.get()?.invitations.iter().find(|invitation| invitation.id == wanted)
    }

    /// Whether a non-member may join. An invitation is valid only while its creator may add members, so a removed user
    /// cannot return with their own invitation.
    pub fn admits(&self, append: &Append, code: Option<&str>, now_ms: i64) -> bool {
        let may_add = |user| user == APP || self.member(user).is_some_and(|it| it.role >= self.lowest_role(Right::Add));
        let code = code.filter(|_| append.terms.get().is_none_or(|terms| !terms.inviter_is_barred));
        let is_invited = self
            .invitation(append.conversation, code)
            .is_some_and(|it| it.expires_at_ms > now_ms && may_add(it.created_by));
        // Nobody may join an empty group, because it would have no owner, unless the app is that.
        (self.member_count > 0 || self.is_app_owned())
            && (is_invited || self.settings.get().is_some_and(|settings| settings.open))
    }
}
