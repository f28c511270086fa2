//! Keeps the members' choices by which a large group finds its *listeners*: those who are notified of all messages (ADR 77).
//!
//! Only a group with more members than [`GROUP_LISTENERS_MAX`] can have too many, so no other looks them up.

use tertulia_shard_map::{Seq, UserId};
use tertulia_wire::{
    EventKind, GroupBody,
    client::Notify,
    cluster::{
        Refusal,
        call::{Request as _, notify::Choose},
    },
    limits::GROUP_LISTENERS_MAX,
};

use super::{
    context::{CommandContext, Decision, Due},
    conversation::Conversation,
    past,
};
use crate::store::PastChange;

impl Conversation {
    /// Whether [`may_listen`](Self::may_listen) must be looked up before somebody becomes a listener.
    pub fn lacks_listeners(&self) -> bool {
        self.member_count > GROUP_LISTENERS_MAX && self.may_listen.is_none()
    }

    fn default_notify(&self) -> Notify {
        self.settings.get().map_or(Notify::Unset, |it| it.notify)
    }

    /// The listeners under this default, if they were looked up.
    fn listeners(&self, default: Notify) -> impl Iterator<Item = UserId> {
        let listens =
            move |(user, has_chosen): (&UserId, &bool)| (*has_chosen || default == Notify::All).then_some(*user);
        self.may_listen.iter().flat_map(|all| all.iter()).filter_map(listens)
    }
}

pub fn choose(context: &mut CommandContext<'_, '_>, user: UserId, notify: Notify) -> Result<Decision, Refusal> {
    let conversation = &*context.conversation;
    let joined_seq = conversation.member(user).ok_or(Refusal::NotFound)?.joined_seq;
    let default = conversation.default_notify();
    if notify.or(default) == Notify::All {
        if conversation.lacks_listeners() {
            return Ok(Decision::Later);
        }
        if conversation.listeners(default).filter(|other| *other != user).count() as u64 >= GROUP_LISTENERS_MAX {
            return Err(too_many());
        }
    }
    write(context, user, joined_seq, (!notify.is_unset()).then_some(notify == Notify::All));
    Ok(Decision::Commit(Due::Answer(Choose::answer(()))))
}

pub fn skip_unread(context: &mut CommandContext<'_, '_>, user: UserId, up_to: Seq) -> Result<Decision, Refusal> {
    context.conversation.reader(user).ok_or(Refusal::NotFound)?;
    past::write(context, PastChange::Skipped { user, up_to });
    Ok(Decision::Commit(Due::Answer(Choose::answer(()))))
}

/// Checks a new default. False if the listeners have to be looked up first.
pub fn allow_default(conversation: &Conversation, default: Notify) -> Result<bool, Refusal> {
    if conversation.listeners(default).count() as u64 > GROUP_LISTENERS_MAX && default == Notify::All {
        return Err(too_many());
    }
    Ok(default != Notify::All || !conversation.lacks_listeners())
}

fn too_many() -> Refusal {
    Refusal::LimitReached(format!("at most {GROUP_LISTENERS_MAX} members of a group can be notified of all messages"))
}

/// Completes the event that adds `body.members`, who are already counted. Those beyond the limit start with mentions.
pub fn join(context: &mut CommandContext<'_, '_>, kind: EventKind, body: &mut GroupBody) {
    let (seq, conversation) = (context.conversation.last_seq.next(), &mut *context.conversation);
    if body.became_large && keep_notifying(conversation, seq) {
        match kind {
            EventKind::Created => body.settings = conversation.settings.clone(),
            _ => body.settings_seq = Some(seq),
        }
    }
    body.notify = of_newcomers(conversation);
    let over_limit = conversation.member_count.saturating_sub(GROUP_LISTENERS_MAX) as usize;
    let within = body.members.len().saturating_sub(over_limit);
    if within > 0 {
        conversation.may_listen = None;
    }
    body.over_limit_from = (over_limit > 0).then_some(within);
    body.members[within..].iter().for_each(|member| write(context, member.user, seq, Some(false)));
}

/// The default as an event that adds members carries it.
pub fn of_newcomers(conversation: &Conversation) -> Option<Notify> {
    Some(conversation.default_notify()).filter(|default| !default.is_unset())
}

/// A group that becomes large at `seq` gets the default `All`, unless it has one. Returns whether that has changed the settings.
pub fn keep_notifying(conversation: &mut Conversation, seq: Seq) -> bool {
    let is_unset = conversation.default_notify().is_unset();
    if is_unset {
        conversation.settings.change(|it| (it.notify, it.seq) = (Notify::All, seq));
    }
    is_unset
}

/// Changes the cache and the batch.
fn write(context: &mut CommandContext<'_, '_>, user: UserId, joined_seq: Seq, listens: Option<bool>) {
    if let Some(may_listen) = &mut context.conversation.may_listen {
        match listens {
            Some(false) => may_listen.remove(&user),
            _ => may_listen.insert(user, listens.is_some()),
        };
    }
    past::write(context, PastChange::Chosen { user, joined_seq, listens });
}
