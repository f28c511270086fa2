//! Decides messages, edits and deletions, and what they have in common with [`reactions`].

use bytes::Bytes;
use tertulia_shard_map::EventId;
use tertulia_wire::{
    EventKind, ReactionChange, Target,
    cluster::{Action, AnswerResponse, Append, Authority, Refusal, Treatment},
};

use super::{
    app_data, bans,
    commit::{DeliverTo, NewEvent, commit},
    context::{CommandContext, Decision},
    deletion,
    direct::has_begun,
    followers, reactions, responses,
    rights::Act,
    rooms,
    target::TargetMessage,
    teams,
};

pub fn decide(context: &mut CommandContext<'_, '_>, append: &Append, payload_hash: i64) -> Result<Decision, Refusal> {
    if reaches_others(append) {
        context.conversation.require_unblocked(append.sender, append.authority)?;
        bans::require_unbanned(context, append.sender, append.authority)?;
    }
    // The store applies a batch's edits before its reactions.
    if append.action.kind() == EventKind::Edit
        && let Some(message) = append.action.message().and_then(|id| context.details.target(context.id, id))
        && (message.has_result || message.poll.is_some())
        && context.draft.has_reactions(context.id, message.seq)
    {
        return Ok(Decision::Later);
    }
    let audience_pace = rooms::pace(context, append)?;
    let is_shadowed = is_shadowed(context, append);
    let mut new = match &append.action {
        Action::Message { body } => {
            context.conversation.require_open()?;
            allow_mentions(context, append)?;
            context.allow_body(append, append.sender, body)?;
            super::answers::require_question(context, append)?;
            check_condition(context, append)?;
            match wait_ms(context, append) {
                None => return Ok(Decision::Later),
                Some(0) => {}
                Some(retry_after_ms) => return Err(Refusal::SlowMode { retry_after_ms }),
            }
            let target = append.thread().map(|first| thread(context, append, first)).transpose()?;
            let audience = if append.mentions_all() && !is_shadowed { DeliverTo::Everybody } else { DeliverTo::Usual };
            if audience == DeliverTo::Everybody && !context.knows_everybody() {
                return Ok(Decision::Later);
            }
            NewEvent { kind: EventKind::Message, body: body.clone(), target, changing: Vec::new(), audience }
        }
        // An imported edit is stored with its original body.
        Action::Edit { message, body } if append.is_imported() => edit(context, append, *message, body.clone())?,
        Action::Edit { message, body } => {
            let author = context.details.target(context.id, *message).map_or(append.sender, |it| it.sender);
            context.allow_body(append, author, body)?;
            let new = edit(context, append, *message, body.clone())?;
            NewEvent { body: app_data::edited(context.details.body(context.id, *message), append, body)?, ..new }
        }
        Action::SetAppData { message, app_data } => {
            let sender = target(context, append, *message)?.sender;
            let body = app_data::replaced(context.details.body(context.id, *message), sender, app_data)?;
            edit(context, append, *message, body)?
        }
        Action::Respond { message, response } => {
            context.conversation.require_open()?;
            if *response == AnswerResponse::Retry {
                context.conversation.allow(append, Act::Write)?;
            }
            let author = target(context, append, *message)?.sender;
            if responses::lacks_sequel(context, append) {
                return Ok(Decision::Later);
            }
            let body = responses::apply(context, context.details.body(context.id, *message), author, append, response)?;
            about(EventKind::Edit, body, *message, target(context, append, *message)?)
        }
        Action::Delete { message } => {
            let is_restricted = append.authority == Authority::Member && append.is(Treatment::Shadowed);
            let may_delete_others = context.conversation.allows(append, Act::Moderate) && !is_restricted;
            let unlocked = app_data::require_unlocked(context.details.body(context.id, *message), append);
            let target = found(context, append, *message)?;
            if target.deleted {
                return Err(Refusal::NoChange("the message is already deleted".into()));
            }
            if !append.is_by(target.sender) && !may_delete_others {
                return Err(Refusal::NotAllowed("the message was sent by another user".into()));
            }
            unlocked?;
            target.deleted = true;
            about(EventKind::Delete, Bytes::new(), *message, target)
        }
        Action::React { message, emoji, change } => {
            reactions::decide(context, append, (*message, emoji, *change), is_shadowed)?
        }
        _ => return Err(Refusal::Internal),
    };
    if new.kind == EventKind::Edit {
        reactions::allow_edit(context, append, &new)?;
    }
    if append.is(Treatment::Withheld) {
        return Err(Refusal::Withheld);
    }
    if new.kind == EventKind::Message {
        followers::before_message(context, append, !is_shadowed && !append.is_silent())?;
    }
    context.conversation.audience_pace = audience_pace;
    let starts_wait = new.kind == EventKind::Message && !append.is_imported() && !append.is_silent();
    if context.conversation.last_messages.is_some() && starts_wait {
        context.conversation.note_message(append.sender, context.at_ms);
    }
    if let Action::Edit { message, .. } | Action::SetAppData { message, .. } | Action::Respond { message, .. } =
        append.action
    {
        let at_ms = context.at_ms;
        let edited = target(context, append, message)?;
        if !is_shadowed {
            edited.edited_at_ms = Some(at_ms);
        }
        // As in the store, a shadowed edit changes only a shadowed message.
        if !is_shadowed || edited.kind != EventKind::Message {
            edited.edit(&new.body);
            context.details.set_body(context.id, message, new.body.clone());
        }
    }
    if is_shadowed {
        new.kind = new.kind.shadowed();
    }
    if !has_begun(context.conversation) {
        teams::assign(context, append);
    }
    deletion::reopen(context, append.sender);
    Ok(commit(context, append, payload_hash, new))
}

/// Whether blocks and bans apply. They stop no deletion, no import, and nothing that the app removes or annotates.
fn reaches_others(append: &Append) -> bool {
    match append.action {
        Action::Delete { .. } | Action::SetAppData { .. } => false,
        Action::React { change: ReactionChange::Remove, .. } => append.authority == Authority::Member,
        _ => !append.is_imported(),
    }
}

/// Whether the event is hidden from all but its sender. Events that refer to a shadowed message are. Deleting a message
/// or reaction that others have seen never is.
fn is_shadowed(context: &mut CommandContext<'_, '_>, append: &Append) -> bool {
    let by_sanction = append.is(Treatment::Shadowed);
    let target = append.action.message().or(append.thread()).and_then(|id| context.details.target(context.id, id));
    match (&append.action, target) {
        (_, Some(target)) if target.kind != EventKind::Message => true,
        (Action::Delete { .. }, _) => false,
        (Action::React { emoji, change: ReactionChange::Remove, .. }, Some(target)) => {
            by_sanction && !target.has_reaction(append.sender, emoji)
        }
        _ => by_sanction,
    }
}

fn allow_mentions(context: &CommandContext<'_, '_>, append: &Append) -> Result<(), Refusal> {
    if append.mentions_all() { context.conversation.allow(append, Act::MentionAll) } else { Ok(()) }
}

fn check_condition(context: &CommandContext<'_, '_>, append: &Append) -> Result<(), Refusal> {
    let message_no = context.conversation.message_no;
    match append.facts.get().and_then(|facts| facts.if_last_message_no) {
        Some(expected) if expected != message_no => Err(Refusal::ConditionFailed { message_no }),
        _ => Ok(()),
    }
}

/// How long slow mode still blocks the sender. The back end and messages released by a moderator are exempt.
fn wait_ms(context: &CommandContext<'_, '_>, append: &Append) -> Option<u64> {
    if context.conversation.settings.is_empty()
        || append.authority == Authority::App
        || append.facts.get().is_some_and(|facts| facts.held_at_ms.is_some())
    {
        return Some(0);
    }
    context.conversation.slow_mode_left_ms(append.sender, context.moment.now_ms)
}

/// An edit that was held for moderation keeps the time at which it was written, and does not replace one that was
/// written later.
fn edit(
    context: &mut CommandContext<'_, '_>,
    append: &Append,
    message: EventId,
    body: Bytes,
) -> Result<NewEvent, Refusal> {
    allow_mentions(context, append)?;
    let may_edit_others = context.conversation.allows(append, Act::EditOthers);
    let held_at_ms = append.facts.get().and_then(|facts| facts.held_at_ms);
    context.at_ms = held_at_ms.unwrap_or(context.at_ms);
    let target = target(context, append, message)?;
    if !may_edit_others && !append.is_by(target.sender) {
        return Err(Refusal::NotAllowed("the message was sent by another user".into()));
    }
    if held_at_ms.is_some() && target.edited_at_ms >= held_at_ms {
        return Err(Refusal::Conflict);
    }
    Ok(about(EventKind::Edit, body, message, target))
}

/// Finds a thread's first message. An existing thread accepts replies even if that message is deleted, expired, or
/// older than the sender's membership.
fn thread(context: &mut CommandContext<'_, '_>, append: &Append, id: EventId) -> Result<Target, Refusal> {
    if let Some(first) = context
        .details
        .target(context.id, id)
        .filter(|first| first.has_replies && first.seq > context.conversation.deleted_seq)
    {
        return Ok(Target { id, seq: first.seq });
    }
    let first = found(context, append, id)?;
    if first.is_reply {
        return Err(Refusal::Invalid("`thread`: expected the first message of a thread, got a reply".into()));
    }
    Ok(Target { id, seq: first.seq })
}

fn about(kind: EventKind, body: Bytes, id: EventId, message: &TargetMessage) -> NewEvent {
    let target = Some(Target { id, seq: message.seq });
    NewEvent { kind, body, target, changing: Vec::new(), audience: DeliverTo::Usual }
}

/// A message of this conversation that the sender may read and that is not deleted.
pub fn target<'a>(
    context: &'a mut CommandContext<'_, '_>,
    append: &Append,
    message: EventId,
) -> Result<&'a mut TargetMessage, Refusal> {
    let found = found(context, append, message)?;
    if found.deleted { Err(Refusal::NotFound) } else { Ok(found) }
}

fn found<'a>(
    context: &'a mut CommandContext<'_, '_>,
    append: &Append,
    message: EventId,
) -> Result<&'a mut TargetMessage, Refusal> {
    let history = context.conversation.history_of(append.sender, append.authority);
    let deleted_seq = context.conversation.deleted_seq;
    let found =
        context.details.target(context.id, message).filter(|it| it.seq > deleted_seq).ok_or(Refusal::NotFound)?;
    // Users can delete their own messages even after clearing their history, or if shadowed under a former user id.
    let deletes_own = matches!(append.action, Action::Delete { .. }) && append.is_by(found.sender);
    let is_visible = history.is_some_and(|it| found.seq >= if deletes_own { it.granted_seq } else { it.first_seq });
    let sees_shadow = append.authority == Authority::App || found.sender == append.sender || deletes_own;
    let kind = found.kind.behind_shadow().filter(|_| sees_shadow).unwrap_or(found.kind);
    if is_visible && kind == EventKind::Message { Ok(found) } else { Err(Refusal::NotFound) }
}
