//! Commands that may be carried out in any order, apart from [reads](super::reads): watermarks, typing, presence, the own profile,
//! and those that are relayed.

use tertulia_cluster_client::Key;
use tertulia_shard_map::Seq;
use tertulia_wire::{
    Open,
    client::{self, ErrorReply, PresenceQuery, ProfileChange, Relayed, SetTyping},
    cluster::{Call, FramedCommand, Mark, SetProfile, Typing},
};

use super::{Caller, Planned, Query, ReplyContext, Routed, Work, plan::not_expected};

pub(super) fn delivered(caller: &Caller, command: &client::Mark) -> Result<Planned, ErrorReply> {
    mark(caller, command, command.seq, Seq::ZERO)
}

pub(super) fn read(caller: &Caller, command: &client::Mark) -> Result<Planned, ErrorReply> {
    // The owner raises the delivered watermark along with the read one.
    mark(caller, command, Seq::ZERO, command.seq)
}

fn mark(caller: &Caller, command: &client::Mark, delivered: Seq, read: Seq) -> Result<Planned, ErrorReply> {
    command.validate()?;
    let conversation = command.conversation_id;
    Ok(Planned::Mark(Mark {
        conversation,
        user: caller.user,
        origin: caller.session,
        delivered,
        read,
        cleared: Seq::ZERO,
    }))
}

pub(super) fn typing(caller: &Caller, command: &SetTyping) -> Planned {
    let SetTyping { conversation_id: conversation, typing } = *command;
    Planned::Typing(Typing { conversation, user: caller.user, origin: caller.session, typing })
}

pub(super) fn set_profile(caller: &Caller, command: ProfileChange) -> Result<Planned, ErrorReply> {
    command.validate()?;
    let fields = Open::new(command.fields());
    let ProfileChange { name, avatar_url, shares_presence, .. } = command;
    let (user, origin) = (caller.user, caller.session);
    let change = SetProfile { user, origin, name, avatar_url, shares_presence, disabled: None, fields };
    Ok(call(Key::User(user), Call::SetProfile(change), ReplyContext::OwnProfile))
}

pub(super) fn relay(caller: &Caller, command: Relayed) -> Result<Planned, ErrorReply> {
    command.validate()?;
    let origin = Some(Box::new(caller.origin));
    let asked = if matches!(command, Relayed::SignOut(_)) { ReplyContext::SignOut } else { ReplyContext::Relayed };
    let (user, command) = (caller.user, FramedCommand(Box::new(command)));
    Ok(call(Key::User(user), Call::Relay { user, command, origin }, asked))
}

pub(super) fn subscribe(caller: &Caller, command: PresenceQuery) -> Result<Planned, ErrorReply> {
    command.validate()?;
    in_session(caller)?;
    Ok(Planned::Watch(command.user_ids))
}

pub(super) fn unsubscribe(caller: &Caller, command: PresenceQuery) -> Result<Planned, ErrorReply> {
    command.validate()?;
    in_session(caller)?;
    Ok(Planned::Unwatch(command.user_ids))
}

fn in_session(caller: &Caller) -> Result<(), ErrorReply> {
    caller.session.map(drop).ok_or_else(|| not_expected("subscriptions require a session; connect first"))
}

pub(super) fn call(key: Key, call: Call, asked: ReplyContext) -> Planned {
    Planned::Query(Query { work: Work::Call(Routed { key, call }), asked })
}
