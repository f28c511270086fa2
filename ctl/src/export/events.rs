//! The lines of a slot's events.

use anyhow::{Context as _, bail};
use serde_json::Value;
use tertulia_shard_map::{ConversationId, EventId, UserId};
use tertulia_wire::{
    EventKind, GroupBody, MessageBody, ReactionChange, Role,
    client::{SendMessage, SettingsChange},
    decode_group, decode_message, decode_reaction,
};
use tokio_postgres::Row;

use super::names::{Names, event_name};
use crate::{
    import::APP,
    lines::{
        ConversationKind, ConversationLine, DeleteLine, Forwarded, Id, Line, MemberChange, MemberLine, MessageLine,
        ReactionLine, RenameLine, UpdateLine, time::Time,
    },
    verify::store::{conversation, event, user},
};

/// By the leaf's (conversation_id, seq). The first event of a direct conversation comes with its users. So does the first
/// that a group has left after retention, with its name and an owner. What is about an expired message is left out.
pub const EVENTS: &str = "SELECT e.conversation_id, e.id, e.temp_id, e.kind, e.sender_id, e.created_at_ms, \
        CASE WHEN e.target_seq > c.floor_seq THEN e.target_id END, e.body, \
        CASE WHEN e.seq <> c.floor_seq + 1 THEN NULL WHEN c.kind = 1 THEN ARRAY[c.direct_lo, c.direct_hi] \
             WHEN e.seq > 1 THEN ARRAY(SELECT m.user_id FROM member_s{slot} m WHERE m.slot = {slot} AND m.conversation_id = c.id \
                 AND m.joined_seq < e.seq AND e.seq <= coalesce(m.left_seq, e.seq) ORDER BY m.role DESC, m.user_id) END, c.name \
     FROM event_s{slot} e JOIN (SELECT c.id, c.kind, c.direct_lo, c.direct_hi, c.name, coalesce(r.floor_seq, 0) AS floor_seq \
                                FROM conversation_s{slot} c LEFT JOIN {retention} r USING (id)) c ON c.id = e.conversation_id \
     WHERE e.seq > c.floor_seq ORDER BY e.conversation_id, e.seq";

/// The pins after a conversation's last update. An update has all pins, and its line only the change.
#[derive(Debug, Clone, Default)]
pub struct PinsBefore(Option<(ConversationId, Vec<EventId>)>);

/// What every event has.
struct Event<'a> {
    of: ConversationId,
    conversation: Id,
    id: Option<Id>,
    sender: Id,
    at: Time,
    body: &'a [u8],
}

/// The line of the conversation that begins with the event, the event's own, and the role that a merge has given with it.
pub fn lines(row: &Row, names: &mut Names, pins: &mut PinsBefore) -> anyhow::Result<[Option<Line>; 3]> {
    let (of, id, sender) = (conversation(row, 0)?, event(row, 1)?.context("an event has no id")?, user(row, 4)?);
    let it = Event {
        of,
        conversation: Id(of.to_string()),
        id: Some(event_name(id, row.try_get(2)?)),
        sender: names.user(sender),
        at: Time::of_ms(row.try_get(5)?),
        body: row.try_get(7)?,
    };
    let name: Option<String> = row.try_get(9)?;
    let beginning = row.try_get::<_, Option<Vec<uuid::Uuid>>>(8)?.map(|users| {
        let members = names.users(users.into_iter().map(|user| UserId::from_bytes(user.into_bytes())));
        let (id, at) = (it.conversation.clone(), Some(it.at.clone()));
        let kind = if of.is_direct() { ConversationKind::Direct } else { ConversationKind::Group };
        let creator = members.first().filter(|_| !of.is_direct()).cloned();
        Line::Conversation(ConversationLine { id, kind, members, at, name, creator })
    });
    let target = names.message(of, event(row, 6)?);
    let kind = EventKind::from(u8::try_from(row.try_get::<_, i16>(3)?)?);
    let role = if kind == EventKind::Joined { inherited_role(&it, names)? } else { None };
    let line = line(kind, it, target, names, pins).with_context(|| format!("event {id} of conversation {of}"))?;
    Ok([beginning, line, role])
}

fn line(
    kind: EventKind,
    event: Event<'_>,
    target: Option<Id>,
    names: &mut Names,
    pins: &mut PinsBefore,
) -> anyhow::Result<Option<Line>> {
    Ok(Some(match kind {
        EventKind::Edit | EventKind::Delete | EventKind::Reaction if target.is_none() => return Ok(None),
        EventKind::Reaction if event.body.is_empty() => return Ok(None),
        EventKind::Message => Line::Message(MessageLine { thread: target, ..message(event, names)? }),
        EventKind::Edit => Line::Edit(MessageLine { message: target, ..message(event, names)? }),
        EventKind::Delete => {
            let Event { conversation, id, sender, at, .. } = event;
            Line::Delete(DeleteLine { conversation, at, sender, message: target.unwrap_or_default(), id })
        }
        EventKind::Reaction => {
            let Event { conversation, id, sender, at, body, .. } = event;
            let body = decode_reaction(body)?;
            let (message, change) =
                (target.unwrap_or_default(), Some(body.change).filter(|it| *it != ReactionChange::Add));
            Line::Reaction(ReactionLine { conversation, at, sender, message, emoji: body.emoji, id, change })
        }
        EventKind::Created => {
            let GroupBody { name, members, .. } = decode_group(event.body)?;
            let members = names.users(members.iter().map(|member| member.user));
            let creator = Some(event.sender).filter(|sender| *sender != names.user(APP));
            let (id, kind, at) = (event.conversation, ConversationKind::Group, Some(event.at));
            Line::Conversation(ConversationLine { id, kind, members, name, creator, at })
        }
        EventKind::Renamed => {
            let Event { conversation, id, sender, at, body, .. } = event;
            let name = decode_group(body)?.name.unwrap_or_default();
            Line::Rename(RenameLine { conversation, at, name, id, sender: Some(sender) })
        }
        EventKind::Joined => member(MemberChange::Join, event, names)?,
        EventKind::Left => member(MemberChange::Leave, event, names)?,
        EventKind::RoleChanged => member(MemberChange::Role, event, names)?,
        EventKind::Updated => return update(event, names, pins),
        // An import would show it to everybody.
        EventKind::Later(_) if kind.behind_shadow().is_some() => return Ok(None),
        EventKind::Later(_) => bail!("written by a newer release: export with that release"),
    }))
}

/// A message's row has its newest content, and none after its deletion.
fn message(event: Event<'_>, names: &mut Names) -> anyhow::Result<MessageLine> {
    let body = if event.body.is_empty() { MessageBody::default() } else { decode_message(event.body)? };
    let erased = (body == MessageBody::default()).then_some(true);
    let SendMessage {
        conversation_id: _,
        to: _,
        temp_id: _,
        thread: _,
        content,
        ciphertext,
        nonce,
        tag,
        key_version,
        algorithm,
        reply_to,
        attachments,
        mentions,
        mentions_all,
        forwarded_from,
        custom,
    } = body.into();
    Ok(MessageLine {
        conversation: event.conversation,
        at: event.at,
        sender: event.sender,
        id: event.id,
        message: None,
        content,
        ciphertext,
        nonce,
        tag,
        key_version,
        algorithm,
        reply_to: names.message(event.of, reply_to),
        thread: None,
        attachments: Some(attachments).filter(|files| !files.is_empty()),
        mentions: Some(names.users(mentions)).filter(|users| !users.is_empty()),
        mentions_all: mentions_all.then_some(true),
        forwarded_from: forwarded_from
            .map(|from| Forwarded { sender: names.user(from.sender_id), at: Time::of_ms(from.created_at_ms) }),
        custom,
        erased,
    })
}

fn member(change: MemberChange, event: Event<'_>, names: &mut Names) -> anyhow::Result<Line> {
    let mut members = decode_group(event.body)?.members;
    // The successor of a last owner stays, and follows from the members again.
    members.retain(|member| change != MemberChange::Leave || member.role == Role::Member);
    Ok(Line::Member(MemberLine {
        conversation: event.conversation,
        at: event.at,
        id: event.id,
        sender: Some(event.sender),
        change: Some(change),
        user: None,
        users: Some(names.users(members.iter().map(|member| member.user))),
        role: members.first().filter(|_| change == MemberChange::Role).map(|member| member.role.into()),
    }))
}

fn inherited_role(event: &Event<'_>, names: &mut Names) -> anyhow::Result<Option<Line>> {
    let GroupBody { members, succession, .. } = decode_group(event.body)?;
    if succession.is_none() || members.iter().all(|member| member.role == Role::Member) {
        return Ok(None);
    }
    let id = event.id.as_ref().map(|Id(id)| Id(format!("{id}:role")));
    let (conversation, sender, at) = (event.conversation.clone(), event.sender.clone(), event.at.clone());
    member(MemberChange::Role, Event { id, conversation, sender, at, ..*event }, names).map(Some)
}

/// Pins have fields of their own, and the codes of invitations are not stored. An import would apply a retention rule that was lifted
/// later, and remove history for good. It knows no merges.
const LEFT_OUT: [&str; 5] = ["pinned", "invitations", "continued_in", "retention_days", "retention_messages"];

/// `None` for one that changes only what is left out.
fn update(event: Event<'_>, names: &mut Names, pins: &mut PinsBefore) -> anyhow::Result<Option<Line>> {
    let GroupBody { name, settings, changed, .. } = decode_group(event.body)?;
    let settings = settings.value();
    let now: Vec<EventId> = settings.pinned.iter().map(|pin| pin.message_id).collect();
    let before =
        pins.0.replace((event.of, now.clone())).filter(|(of, _)| *of == event.of).map(|it| it.1).unwrap_or_default();
    let only_in = |these: &[EventId], others: &[EventId]| these.iter().copied().find(|id| !others.contains(id));
    let (pin, unpin) = match (only_in(&now, &before), only_in(&before, &now)) {
        // Unpinned and pinned at once, which makes it the last.
        (None, None) if now != before => (now.last().copied(), now.last().copied()),
        change => change,
    };
    let Value::Object(mut fields) = serde_json::to_value(&settings)? else {
        bail!("the settings are not a JSON object")
    };
    fields.retain(|field, _| changed.contains(field) && !LEFT_OUT.contains(&field.as_str()));
    let mut change: SettingsChange = serde_json::from_value(Value::Object(fields))?;
    // As it was written, with its keys in their order.
    change.custom = change.custom.map(|_| settings.custom);
    let is_nothing = name.is_none() && change.is_empty() && pin.or(unpin).is_none();
    let line = UpdateLine {
        conversation: event.conversation,
        at: event.at,
        id: event.id,
        sender: Some(event.sender),
        name,
        settings: Some(change).filter(|change| !change.is_empty()),
        pin: names.message(event.of, pin),
        unpin: names.message(event.of, unpin),
    };
    Ok((!is_nothing).then_some(Line::Update(line)))
}
