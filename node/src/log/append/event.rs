//! Decides messages, edits, deletions and reactions, and adds events of any kind to a batch.

use std::collections::BTreeSet;

use bytes::Bytes;
use tertulia_shard_map::{EventId, UserId};
use tertulia_wire::{
    EventKind, EventRecord, ReactionBody, ReactionChange, Role, Since, Target,
    cluster::{Action, Append, Authority, DeliverEntry, DeliverEvent, Membership, Recipient, Refusal, Treatment},
    encode_reaction,
    limits::{REACTIONS_PER_MESSAGE_MAX, REACTIONS_PER_USER_MAX},
};

use super::{
    conversation::Existence,
    details::TargetMessage,
    expiry::{self, Cause},
    log::{Decision, Due, Scene},
    rights::Right,
};
use crate::store::{
    StoredPosition, WrittenMember, WrittenReaction,
    entry::{LogEntry, Reach, mentions},
};

/// What is particular to an event.
pub(super) struct NewEvent {
    pub kind: EventKind,
    pub body: Bytes,
    pub target: Option<Target>,
    /// Those whose membership it changes.
    pub changing: Vec<Recipient>,
    /// Whether every member is a recipient, or only those concerned.
    pub audience: Audience,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Audience {
    /// As the group's size says.
    Usual,
    /// All of them, although the group is large: it has only just become so, or all are mentioned.
    Everybody,
}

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
        Action::Edit { message, body } => {
            allow_writing(scene, append)?;
            let target = target(scene, append, *message)?;
            if append.authority == Authority::Member && !append.is_by(target.sender) {
                return Err(Refusal::NotAllowed("the message was sent by another user".into()));
            }
            about(EventKind::Edit, body.clone(), *message, target)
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
    if is_shadowed {
        new.kind = new.kind.shadowed();
    }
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

/// A thread goes on when its first message is deleted.
fn thread(scene: &mut Scene<'_, '_>, append: &Append, id: EventId) -> Result<Target, Refusal> {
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
    let joined = scene.conversation.member(append.sender).map(|member| member.joined_seq);
    let found = scene.details.target(scene.id, message).ok_or(Refusal::NotFound)?;
    let is_visible = append.authority == Authority::App || joined.is_some_and(|joined| joined <= found.seq);
    let sees_shadow = append.authority == Authority::App || found.sender == append.sender;
    let kind = found.kind.behind_shadow().filter(|_| sees_shadow).unwrap_or(found.kind);
    if is_visible && kind == EventKind::Message { Ok(found) } else { Err(Refusal::NotFound) }
}

/// Takes the next seq for an event, and drafts it.
pub(super) fn commit(scene: &mut Scene<'_, '_>, append: &Append, payload_hash: i64, new: NewEvent) -> Decision {
    let id = scene.next_id();
    if scene.id.is_direct() && scene.conversation.last_seq.get() == 0 {
        (scene.conversation.created_by, scene.conversation.created_at_ms) = (append.sender, scene.at_ms);
        if scene.conversation.existence == Existence::Stored || scene.draft.creates(scene.id) {
            scene.draft.conversation(scene.conversation.written(scene.id));
        }
    }
    begin(scene);
    let NewEvent { kind, body, target, changing, audience } = new;
    let conversation = &mut *scene.conversation;
    let seq = conversation.last_seq.next();
    let message_no = if kind.counts_as_message() { conversation.message_no.next() } else { conversation.message_no };
    conversation.appended(StoredPosition { seq, message_no, kind, sender: append.sender });
    let timer = match (kind.behind_shadow().unwrap_or(kind), target) {
        // Counted from its own time, today's timer would remove old history at once.
        (EventKind::Message, _) if append.is_imported() => None,
        (EventKind::Message, _) => conversation.timer(),
        (EventKind::Edit, Some(target)) => scene.details.target(scene.id, target.id).and_then(|message| message.timer),
        _ => None,
    };
    let record = EventRecord {
        id,
        conversation: scene.id,
        seq,
        message_no,
        kind,
        sender: append.sender,
        created_at_ms: scene.at_ms,
        temp_id: append.temp_id.clone(),
        body,
        target,
        since: timer.map(|timer| Box::new(Since { timer: Some(timer), ..Since::default() })),
    };
    let large = conversation.is_large();
    let recipients = if changing.is_empty() && !large {
        conversation.everybody()
    } else {
        let stays: Vec<UserId> = if !large || audience == Audience::Everybody {
            // What is remembered is newer than what was looked up.
            let stored = scene.details.everybody(scene.id).unwrap_or_default().iter().copied();
            conversation
                .present()
                .map(|(user, _)| user)
                .chain(stored.filter(|user| !conversation.knows(*user)))
                .collect()
        } else {
            // Whom it mentions is to be notified of it.
            let mentioned = mentions(kind, &record.body).users.into_iter().filter(|user| *user != append.sender);
            let concerned = std::iter::once(append.sender).chain(mentioned);
            concerned.filter(|user| conversation.member(*user).is_some()).collect()
        };
        let stays = stays.into_iter().filter(|user| !changing.iter().any(|it| it.user == *user));
        let stays = stays.map(|user| Recipient { user, membership: Membership::Stays });
        stays.chain(changing.iter().copied()).collect()
    };
    let event = DeliverEvent { record: record.clone(), view: conversation.view(), origin: append.origin, trace: None };
    let reach = if large { Reach::Interested } else { Reach::Recipients };
    let entry = LogEntry { entry: DeliverEntry::Event(event), recipients, reach };
    scene.draft.event(scene.slot, record, payload_hash, entry);
    expiry::note(scene, Cause::Event { timer });
    Decision::Commit(Due::Event(scene.draft.batch.events.len() - 1))
}

/// Has a direct conversation that exists only in memory created with the batch. That one was there before its first event,
/// because of a block, leaves no trace.
pub(super) fn begin(scene: &mut Scene<'_, '_>) {
    if scene.conversation.existence == Existence::Stored || !scene.id.is_direct() || scene.draft.creates(scene.id) {
        return;
    }
    scene.draft.conversation(scene.conversation.written(scene.id));
    for (user, member) in scene.conversation.present() {
        scene.draft.member(WrittenMember {
            slot: scene.slot,
            conversation: scene.id,
            user,
            role: member.role,
            joined_seq: member.joined_seq,
            left_seq: None,
        });
    }
}
