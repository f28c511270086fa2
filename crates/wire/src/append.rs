//! A request to add an event to a conversation. Routers send it; scheduled and held messages store it.

mod action;
mod open_direct;
mod people;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, Level, MessageNo, Seq, SessionId, UserId};

pub use self::action::{Action, AnswerResponse, HandOver};
pub use self::open_direct::{OPENED, OpenDirect};
pub use self::people::Person;
use crate::{
    Open,
    settings::{HistoryAccess, SettingsChange},
};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Append {
    pub conversation: ConversationId,
    /// Set if the client addressed a user. The owner checks that the conversation id matches the pair, and creates the
    /// conversation.
    pub direct_peer: Option<UserId>,
    pub sender: UserId,
    pub authority: Authority,
    /// The sending session, which gets no push of its own event.
    pub origin: Option<SessionId>,
    pub temp_id: String,
    pub action: Action,
    #[serde(rename = "terms", default, skip_serializing_if = "Open::is_empty")]
    pub facts: Open<AppendFacts>,
}

/// The `temp_id` of an event that the server creates. It cannot collide with a client's, which has no control
/// characters.
pub fn server_temp_id(name: impl std::fmt::Display) -> String {
    format!("\u{2}{name}")
}

/// The `temp_id` of the event by which an erasure undoes this one.
pub fn erasure_temp_id(event: EventId) -> String {
    server_temp_id(format_args!("erased:{event}"))
}

impl Append {
    pub fn thread(&self) -> Option<EventId> {
        self.facts.get()?.thread
    }

    /// The initial settings, if this append creates a group.
    pub fn first_settings(&self) -> Option<&SettingsChange> {
        self.facts.get()?.settings.get()
    }

    pub fn mentions_all(&self) -> bool {
        self.facts.get().is_some_and(|facts| facts.mentions_all)
    }

    pub fn is_silent(&self) -> bool {
        self.facts.get().is_some_and(|facts| facts.silent)
    }

    /// How far the sender has seen the conversation. `None` if the client did not say, or the sender is not present.
    pub fn seen_seq(&self) -> Option<Seq> {
        self.facts.get().filter(|facts| !facts.on_behalf && self.authority == Authority::Member)?.seen_seq
    }

    /// The lowest cluster level that accepts it.
    pub fn level(&self) -> Level {
        let of_settings = self.first_settings().map_or(Level::ZERO, SettingsChange::level);
        self.action.level().max(of_settings).max(self.facts.get().map_or(Level::ZERO, |facts| facts.level))
    }

    /// Records moderation's decision.
    pub fn moderate(&mut self, treatment: Treatment) {
        self.facts.change(|facts| facts.treatment = Some(treatment));
    }

    pub fn withdrawal(&self) -> Option<Withdrawal> {
        self.facts.get()?.withdrawal
    }

    /// The admin or app that has asked to remove another user's reaction, if this append does that.
    pub fn moderator(&self) -> Option<UserId> {
        if let Withdrawal::Moderator(user) = self.withdrawal()? { Some(user) } else { None }
    }

    /// Whether this user is the sender, or was merged into the sender.
    pub fn is_by(&self, user: UserId) -> bool {
        self.sender == user || self.facts.get().is_some_and(|facts| facts.former_ids.contains(&user))
    }

    pub fn is(&self, treatment: Treatment) -> bool {
        self.facts.get().is_some_and(|facts| facts.treatment == Some(treatment))
    }

    /// Replaces the body of a message or an edit. Retries are still recognised by what the sender wrote.
    pub fn mask(&mut self, masked: Bytes) {
        if let Action::Message { body } | Action::Edit { body, .. } = &mut self.action {
            let written = std::mem::replace(body, masked);
            self.facts.change(|facts| {
                facts.written.get_or_insert(written);
            });
        }
    }

    /// The sender's original body, if moderation has masked words in it.
    pub fn written(&self) -> Option<&Bytes> {
        self.facts.get()?.written.as_ref()
    }
}

/// Facts that a router has established about an append, so that the owner need not decode its body or ask other owners.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct AppendFacts {
    /// The [level](crate::MessageBody::level) of a message's body.
    pub level: Level,
    /// The first message of the thread that this one replies in.
    pub thread: Option<EventId>,
    pub mentions_all: bool,
    /// Users who do not allow the sender to add them, or are strangers to the sender. The list may differ between
    /// attempts, so it is ignored when a retry is compared with the original.
    pub unwilling: Vec<UserId>,
    /// Moderation's decision. Like `written`, it may differ between attempts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub treatment: Option<Treatment>,
    /// The body as the sender wrote it, if the action has a masked one. It is hashed, and not stored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub written: Option<Bytes>,
    /// For an edit, a deletion, a reaction or joining: the accounts that were merged into the sender's.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub former_ids: Vec<UserId>,
    /// For joining: the creator of the invitation is disabled or under a sanction.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub inviter_is_barred: bool,
    /// For a held message that a moderator has released: when its sender wrote it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub held_at_ms: Option<i64>,
    /// The server acts in the sender's name. The owner sets it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub on_behalf: bool,
    /// The message gets no `message_no`, and so never counts as unread.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub silent: bool,
    /// Makes the send conditional: it is committed only if the conversation's latest message has this number. Ignored
    /// when a retry is compared with the original.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub if_last_message_no: Option<MessageNo>,
    /// The settings that a group begins with.
    #[serde(skip_serializing_if = "Open::is_empty")]
    pub settings: Open<SettingsChange>,
    /// The last event that the sender has seen. Ignored when a retry is compared with the original.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub seen_seq: Option<Seq>,
    /// The profiles of [`Append::named_users`], where they exist, and of all users that the owner has asked for. `None`
    /// if they were not looked up. Ignored when a retry is compared with the original.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub people: Option<Vec<Person>>,
    /// For a ban: only the back end can lift it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub locks_ban: bool,
    /// For removing a reaction: the user who added it, if that is not the sender.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reaction_of: Option<UserId>,
    /// For removing a reaction: the reason, if the user who added it did not ask for the removal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub withdrawal: Option<Withdrawal>,
    /// For opening a direct conversation: the user who was named first. The pair is in the order of their ids.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_user: Option<UserId>,
    /// For opening a direct conversation: the two are not yet each other's contacts, so one that a user has begun is opened too.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub introduces: bool,
    /// For a ban: whether the router then starts to remove the banned user's messages.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub removes_messages: bool,
    /// The configured default for how much history a new group shows to members who join. The slot's owner sets it.
    #[serde(skip)]
    pub default_history: HistoryAccess,
    /// The timer that an imported message came with.
    #[serde(skip)]
    pub imported_timer: Option<crate::timer::Timer>,
    /// Whether an imported event came with `keeps_unread`.
    #[serde(skip)]
    pub imported_keeps_unread: bool,
}

/// Why a reaction is removed in its user's name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Withdrawal {
    /// An admin or the app has asked for the removal.
    Moderator(UserId),
    /// The user is being erased. This removes even a vote in a closed poll.
    Erasure,
    /// The user was merged into the given account. The reaction is removed only if it is a vote in a poll in which that
    /// account has voted too.
    Merge(UserId),
}

/// What moderation has decided about an append.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Treatment {
    /// The append is not committed, and gets `Refusal::Withheld`. A retry of a committed append still gets its first
    /// answer, and one that the sender has no right to make gets its usual refusal.
    Withheld,
    /// The append is committed, but only its sender sees the content.
    Shadowed,
}

/// Whose rights an action uses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Authority {
    /// The sender's rights. The sender must be a member with a sufficient role.
    Member,
    /// The rights of the app's back end. The sender's membership, role and blocks are not checked.
    App,
}
