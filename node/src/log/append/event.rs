//! Decides messages, edits, deletions and reactions.

use std::collections::BTreeSet;

use bytes::Bytes;
use tertulia_shard_map::{EventId, UserId};
use tertulia_wire::{
    EventKind, ReactionBody, ReactionChange, Role, Target,
    cluster::{Action, Append, Authority, Refusal, Treatment},
    encode_reaction,
    limits::{REACTIONS_PER_MESSAGE_MAX, REACTIONS_PER_USER_MAX},
};

use super::{
    app_data,
    commit::{Audience, NewEvent, commit},
    deletion,
    details::TargetMessage,
    log::{Decision, Scene},
    rights::Right,
};
use crate::store::WrittenReaction;

pub(super) fn decide(scene: &mut Scene<'_, '_>, append: &Append, payload_hash: i64) -> Result<Decision, Refusal> {
    let deletes = matches!(append.action, Action::Delete { .. });
    // One's own words may be taken back from somebody who is blocked.
    if !deletes && append.authority == Authority::Member && scene.conversation.is_blocked() {
        scene.conversation.require_open()?;
        return Err(Refusal::Blocked);
    }
    let is_shadowed = is_shadowed(scene, append);
    let mut new = match &append.action {
        Action::Message { body } => {
            scene.conversation.require_open()?;
            allow_writing(scene, append)?;
            scene.conversation.allow_body(append, append.sender, body)?;
            check_condition(scene, append)?;
            match wait_ms(scene, append) {
                None => return Ok(Decision::Later),
                Some(0) => {}
                Some(retry_after_ms) => return Err(Refusal::SlowMode { retry_after_ms }),
            }
            let target = append.thread().map(|first| thread(scene, append, first)).transpose()?;
            let audience = if append.mentions_all() && !is_shadowed { Audience::Everybody } else { Audience::Usual };
            if audience == Audience::Everybody
                && !scene.conversation.is_complete()
                && scene.details.everybody(scene.id).is_none()
            {
                return Ok(Decision::Later);
            }
            NewEvent { kind: EventKind::Message, body: body.clone(), target, changing: Vec::new(), audience }
        }
        // An imported edit says what it said then.
        Action::Edit { message, body } if append.is_imported() => edit(scene, append, *message, body.clone())?,
        Action::Edit { message, body } => {
            let author = scene.details.target(scene.id, *message).map_or(append.sender, |it| it.sender);
            scene.conversation.allow_body(append, author, body)?;
            let body = app_data::kept(scene.details.body(scene.id, *message), body);
            edit(scene, append, *message, body)?
        }
        Action::SetAppData { message, app_data } => {
            let sender = target(scene, append, *message)?.sender;
            let body = app_data::replaced(scene.details.body(scene.id, *message), sender, app_data)?;
            edit(scene, append, *message, body)?
        }
        Action::Delete { message } => {
            let is_admin = role(scene, append.sender) >= Role::Admin && !append.is(Treatment::Shadowed);
            let may_delete_others = append.authority == Authority::App || is_admin;
            let target = found(scene, append, *message)?;
            if target.deleted {
                return Err(Refusal::NoChange("the message is already deleted".into()));
            }
            if !append.is_by(target.sender) && !may_delete_others {
                return Err(Refusal::NotAllowed("the message was sent by another user".into()));
            }
            target.deleted = true;
            target.reactions.clear();
            target.emojis.clear();
            let (seq, new) = (target.seq, about(EventKind::Delete, Bytes::new(), *message, target));
            scene.draft.forget_reactions(scene.id, seq);
            new
        }
        // It is not counted among the message's reactions.
        Action::React { message, emoji, change } if is_shadowed => {
            let body = encode_reaction(&ReactionBody { emoji: emoji.clone(), change: *change });
            about(EventKind::Reaction, body, *message, target(scene, append, *message)?)
        }
        Action::React { message, emoji, change } => react(scene, append, *message, emoji, *change)?,
        _ => return Err(Refusal::Internal),
    };
    if append.is(Treatment::Withheld) {
        return Err(Refusal::Withheld);
    }
    let starts_wait = new.kind == EventKind::Message && !append.is_imported() && !append.is_silent();
    if scene.conversation.last_messages.is_some() && starts_wait {
        scene.conversation.note_message(append.sender, scene.at_ms);
    }
    if let Action::Edit { message, .. } | Action::SetAppData { message, .. } = append.action {
        let at_ms = scene.at_ms;
        let edited = target(scene, append, message)?;
        if !is_shadowed {
            edited.edited_at_ms = Some(at_ms);
        }
        // As in the store, a shadowed edit changes only a shadowed message.
        if !is_shadowed || edited.kind != EventKind::Message {
            scene.details.set_body(scene.id, message, new.body.clone());
        }
    }
    if is_shadowed {
        new.kind = new.kind.shadowed();
    }
    deletion::reopen(scene, append.sender);
    Ok(commit(scene, append, payload_hash, new))
}

/// Whatever refers to a shadowed message is shadowed too. What takes back something that others have seen never is.
fn is_shadowed(scene: &mut Scene<'_, '_>, append: &Append) -> bool {
    let by_sanction = append.is(Treatment::Shadowed);
    let target = append.action.message().or(append.thread()).and_then(|id| scene.details.target(scene.id, id));
    match (&append.action, target) {
        (_, Some(target)) if target.kind != EventKind::Message => true,
        (Action::Delete { .. }, _) => false,
        (Action::React { emoji, change: ReactionChange::Remove, .. }, Some(target)) => {
            by_sanction && !target.reactions.get(&append.sender).is_some_and(|own| own.contains(emoji))
        }
        _ => by_sanction,
    }
}

fn allow_writing(scene: &Scene<'_, '_>, append: &Append) -> Result<(), Refusal> {
    scene.conversation.allow(append, Right::Write)?;
    if append.mentions_all() { scene.conversation.allow(append, Right::MentionAll) } else { Ok(()) }
}

fn check_condition(scene: &Scene<'_, '_>, append: &Append) -> Result<(), Refusal> {
    let message_no = scene.conversation.message_no;
    match append.terms.get().and_then(|terms| terms.if_last_message_no) {
        Some(expected) if expected != message_no => Err(Refusal::ConditionFailed { message_no }),
        _ => Ok(()),
    }
}

/// Slow mode holds up neither the back end nor what a moderator has released.
fn wait_ms(scene: &Scene<'_, '_>, append: &Append) -> Option<u64> {
    if scene.conversation.settings.is_empty()
        || append.authority == Authority::App
        || append.terms.get().is_some_and(|terms| terms.held_at_ms.is_some())
    {
        return Some(0);
    }
    scene.conversation.slow_mode_left_ms(append.sender, scene.moment.now_ms)
}

/// An edit that was held keeps the time at which it was written, and does not replace one that was written later.
fn edit(scene: &mut Scene<'_, '_>, append: &Append, message: EventId, body: Bytes) -> Result<NewEvent, Refusal> {
    allow_writing(scene, append)?;
    let held_at_ms = append.terms.get().and_then(|terms| terms.held_at_ms);
    scene.at_ms = held_at_ms.unwrap_or(scene.at_ms);
    let target = target(scene, append, message)?;
    if append.authority == Authority::Member && !append.is_by(target.sender) {
        return Err(Refusal::NotAllowed("the message was sent by another user".into()));
    }
    if held_at_ms.is_some() && target.edited_at_ms >= held_at_ms {
        return Err(Refusal::Conflict);
    }
    Ok(about(EventKind::Edit, body, message, target))
}

/// A thread goes on without its first message, which may be deleted, expired, or from before the sender joined.
fn thread(scene: &mut Scene<'_, '_>, append: &Append, id: EventId) -> Result<Target, Refusal> {
    if let Some(first) = scene
        .details
        .target(scene.id, id)
        .filter(|first| first.has_replies && first.seq > scene.conversation.deleted_seq)
    {
        return Ok(Target { id, seq: first.seq });
    }
    let first = found(scene, append, id)?;
    if first.is_reply {
        return Err(Refusal::Invalid("`thread`: expected the first message of a thread, got a reply".into()));
    }
    Ok(Target { id, seq: first.seq })
}

fn react(
    scene: &mut Scene<'_, '_>,
    append: &Append,
    message: EventId,
    emoji: &str,
    change: ReactionChange,
) -> Result<NewEvent, Refusal> {
    let target = target(scene, append, message)?;
    let own = target.reactions.entry(append.sender).or_default();
    let emoji = &as_there(emoji, [&*own, &target.emojis]);
    match change {
        ReactionChange::Add if own.contains(emoji) => {
            return Err(Refusal::NoChange("you have already added this reaction".into()));
        }
        ReactionChange::Remove if !own.contains(emoji) => {
            return Err(Refusal::NoChange("you have not added this reaction".into()));
        }
        ReactionChange::Add if own.len() >= REACTIONS_PER_USER_MAX as usize => {
            return Err(Refusal::LimitReached(format!(
                "a user can add at most {REACTIONS_PER_USER_MAX} reactions to a message"
            )));
        }
        ReactionChange::Add
            if !target.emojis.contains(emoji) && target.emojis.len() >= REACTIONS_PER_MESSAGE_MAX as usize =>
        {
            return Err(Refusal::LimitReached(format!(
                "a message can have at most {REACTIONS_PER_MESSAGE_MAX} different reactions"
            )));
        }
        ReactionChange::Add => {
            own.insert(emoji.to_owned());
            target.emojis.insert(emoji.to_owned());
        }
        ReactionChange::Remove => drop(own.remove(emoji)),
    }
    let body = encode_reaction(&ReactionBody { emoji: emoji.to_owned(), change });
    let (message_seq, new) = (target.seq, about(EventKind::Reaction, body, message, target));
    scene.draft.reaction(WrittenReaction {
        slot: scene.slot,
        conversation: scene.id,
        message_seq,
        user: append.sender,
        emoji: emoji.to_owned(),
        change,
    });
    Ok(new)
}

/// The emoji as it is in the first of these that has it: with and without U+FE0F, which asks for its picture, it is one.
fn as_there(emoji: &str, among: [&BTreeSet<String>; 2]) -> String {
    fn shape(emoji: &str) -> impl Iterator<Item = char> {
        emoji.chars().filter(|letter| *letter != '\u{fe0f}')
    }
    let is_it = |it: &&String| shape(it).eq(shape(emoji));
    let there = among.into_iter().find_map(|emojis| emojis.get(emoji).or_else(|| emojis.iter().find(is_it)));
    there.map_or(emoji, String::as_str).to_owned()
}

fn about(kind: EventKind, body: Bytes, id: EventId, message: &TargetMessage) -> NewEvent {
    let target = Some(Target { id, seq: message.seq });
    NewEvent { kind, body, target, changing: Vec::new(), audience: Audience::Usual }
}

fn role(scene: &Scene<'_, '_>, user: UserId) -> Role {
    scene.conversation.member(user).map_or(Role::Member, |member| member.role)
}

/// A message of this conversation that the sender may read and that is not deleted.
pub(super) fn target<'a>(
    scene: &'a mut Scene<'_, '_>,
    append: &Append,
    message: EventId,
) -> Result<&'a mut TargetMessage, Refusal> {
    let found = found(scene, append, message)?;
    if found.deleted { Err(Refusal::NotFound) } else { Ok(found) }
}

fn found<'a>(
    scene: &'a mut Scene<'_, '_>,
    append: &Append,
    message: EventId,
) -> Result<&'a mut TargetMessage, Refusal> {
    let member = scene.conversation.member(append.sender).map(|member| (member.first_seq(), member.granted_seq()));
    let deleted_seq = scene.conversation.deleted_seq;
    let found = scene.details.target(scene.id, message).filter(|it| it.seq > deleted_seq).ok_or(Refusal::NotFound)?;
    // One's own words can be deleted also after clearing them, and if they were shadowed under a former id.
    let deletes_own = matches!(append.action, Action::Delete { .. }) && append.is_by(found.sender);
    let first = member.map(|(first, granted)| if deletes_own { granted } else { first });
    let is_visible = append.authority == Authority::App || first.is_some_and(|first| first <= found.seq);
    let sees_shadow = append.authority == Authority::App || found.sender == append.sender || deletes_own;
    let kind = found.kind.behind_shadow().filter(|_| sees_shadow).unwrap_or(found.kind);
    if is_visible && kind == EventKind::Message { Ok(found) } else { Err(Refusal::NotFound) }
}
