//! The lines of a slot's events.

use anyhow::{Context as _, bail};
use tertulia_shard_map::{ConversationId, EventId};
use tertulia_wire::{
    EventKind, GroupBody, GroupMember, MessageBody, ReactionChange, Role,
    client::{HistoryAccess, SendMessage, SettingsChange, Timer, TimerStart},
    cluster::OPENED,
    decode_group, decode_message, decode_reaction,
};
use tokio_postgres::Row;

use super::{
    ExportState,
    names::Names,
    pictures::HIDDEN,
    settings::Written,
    start::{Start, Starts},
};
use crate::{
    import::APP,
    lines::{
        ConversationKind, ConversationLine, DeleteLine, Forwarded, Id, Line, MemberChange, MemberLine, MergeLine,
        MessageLine, ReactionLine, RenameLine, UpdateLine, time::Time, without_open_approvals,
    },
    verify::store::{conversation, event, seq, user},
};

/// Uses the partition's index on (conversation_id, seq). A store may still have the edits and reactions of a deleted message.
pub const EVENTS: &str = "SELECT e.conversation_id, e.id, e.temp_id, e.kind, e.sender_id, e.created_at_ms, e.target_id, \
        CASE WHEN e.kind IN (@edit, @reaction) AND (SELECT t.deleted_at_ms IS NOT NULL FROM event_s{slot} t WHERE t.id = e.target_id) THEN '' ELSE e.body END, \
        e.seq, {is_exported}, e.timer_s, e.on_behalf, e.silent, e.keeps_unread \
     FROM event_s{slot} e JOIN {conversation} c ON c.id = e.conversation_id \
     WHERE e.seq > c.floor_seq ORDER BY e.conversation_id, e.seq";

/// The fields common to all kinds of exported event.
#[derive(Clone)]
struct Event<'a> {
    of: ConversationId,
    conversation: Id,
    event_id: EventId,
    id: Option<Id>,
    sender: Id,
    at: Time,
    on_behalf: Option<bool>,
    keeps_unread: Option<bool>,
    body: &'a [u8],
}

/// The event's lines, after those that begin its conversation if it is the first.
pub fn lines(row: &Row, starts: &Starts, names: &mut Names, so_far: &mut ExportState) -> anyhow::Result<Vec<Line>> {
    let (of, id, sender) = (conversation(row, 0)?, event(row, 1)?.context("an event has no id")?, user(row, 4)?);
    let is_leaving = row.try_get::<_, i16>(3)? == i16::from(u8::from(EventKind::Left));
    if is_leaving && decode_group(row.try_get(7)?)?.deleted {
        so_far.left_out.add("deletions of conversations", 1);
        return Ok(Vec::new());
    }
    let (start, mut lines) = (starts.of(of)?, Vec::new());
    if so_far.written.conversation != Some(of) {
        so_far.written = Written::at(start);
        so_far.left_out.add("invitations", start.settings_now.invitations.len() as u64);
        so_far.left_out.add(HIDDEN, start.has_hidden_picture.into());
        lines = start.lines(names);
    }
    if seq(row, 8)? > start.seq {
        let it = Event {
            of,
            conversation: Id(of.to_string()),
            event_id: id,
            id: Some(names.event(id, row.try_get(2)?)),
            sender: names.user(sender),
            at: Time::of_ms(row.try_get(5)?),
            // The column is also set with `keeps_unread` (ADR 40).
            on_behalf: (row.try_get::<_, bool>(11)? && !row.try_get::<_, bool>(13)?).then_some(true),
            keeps_unread: row.try_get::<_, bool>(13)?.then_some(true),
            body: row.try_get(7)?,
        };
        lines.extend(own(row, it, start, names, so_far).with_context(|| format!("event {id} of conversation {of}"))?);
    }
    // Request the names even if they go unused: the first pass over a page must request every name that the second may
    // need.
    let pair = names.users(start.pair.iter().copied().filter(|_| !so_far.written.has_lines));
    if let Some(first) = lines.first().filter(|_| !pair.is_empty()) {
        so_far.written.has_lines = true;
        lines = [start.open_direct(&pair, first), lines].concat();
    }
    lines.iter().flat_map(Line::nested_users).for_each(|user| names.learn(user));
    Ok(lines)
}

fn own(
    row: &Row,
    it: Event<'_>,
    start: &Start,
    names: &mut Names,
    so_far: &mut ExportState,
) -> anyhow::Result<Vec<Line>> {
    let (kind, target_id) = (EventKind::from(u8::try_from(row.try_get::<_, i16>(3)?)?), event(row, 6)?);
    let target = names.message(it.of, target_id);
    let line = match kind {
        EventKind::Message if !row.try_get::<_, bool>(9)? => {
            so_far.left_out.add("messages that have disappeared", 1);
            None
        }
        EventKind::Message => {
            let thread = target.or_else(|| start.thread(target_id?));
            let timer = row.try_get::<_, Option<i32>>(10)?.map(|seconds| Timer {
                after_s: seconds.unsigned_abs(),
                from: if seconds < 0 { TimerStart::Reading } else { TimerStart::Sending },
            });
            let silent = row.try_get::<_, bool>(12)?.then_some(true);
            Some(Line::Message(MessageLine { thread, timer, silent, ..message(it, names)? }))
        }
        EventKind::Edit => {
            let line = MessageLine { message: target, ..message(it, names)? };
            line.message.is_some().then_some(Line::Edit(line))
        }
        EventKind::Delete => {
            let Event { conversation, id, sender, at, on_behalf, keeps_unread, .. } = it;
            target.map(|message| {
                Line::Delete(DeleteLine { conversation, at, sender, message, id, on_behalf, keeps_unread })
            })
        }
        EventKind::Reaction if it.body.is_empty() => None,
        EventKind::Reaction => {
            let Event { conversation, id, sender, at, body, on_behalf, keeps_unread, .. } = it;
            let body = decode_reaction(body)?;
            let (emoji, change) = (body.emoji, Some(body.change).filter(|it| *it != ReactionChange::Add));
            target.map(|message| {
                Line::Reaction(ReactionLine {
                    conversation,
                    at,
                    sender,
                    message,
                    emoji,
                    id,
                    change,
                    on_behalf,
                    keeps_unread,
                })
            })
        }
        EventKind::Created
        | EventKind::Renamed
        | EventKind::Joined
        | EventKind::Left
        | EventKind::RoleChanged
        | EventKind::Updated => {
            return change(kind, it, start, names, so_far);
        }
        EventKind::Later(_) if kind.behind_shadow().is_some() => {
            so_far.left_out.add("shadowed events", 1);
            None
        }
        EventKind::Later(_) => bail!("written by a newer release: export with that release"),
    };
    Ok(Vec::from_iter(line))
}

/// A change of the conversation itself.
fn change(
    kind: EventKind,
    it: Event<'_>,
    start: &Start,
    names: &mut Names,
    ExportState { written, pictures, .. }: &mut ExportState,
) -> anyhow::Result<Vec<Line>> {
    let GroupBody { name, members, mut settings, changed, replacement, first_seq, .. } = decode_group(it.body)?;
    settings.change(|it| _ = pictures.hide_in(it));
    let Event { conversation, id, sender, at, on_behalf, keeps_unread, .. } = it.clone();
    let new_name = written.rename(name.clone());
    let first_settings = match kind {
        EventKind::Created => {
            // Skip `app_owned`, which is exported in the conversation's own line.
            let others = Vec::from_iter(changed.iter().filter(|it| *it != "app_owned").cloned());
            written.set(&settings.value(), &others, &start.settings_now)?
        }
        _ => None,
    };
    let following = first_settings.map(|settings| settings_of(&it, settings));
    let line = match (kind, replacement) {
        // A merge is a `Joined` and then a `Left` event. Only the `Left` is exported.
        (EventKind::Joined, Some(_)) => return Ok(Vec::new()),
        (_, Some(merge)) => {
            Line::Merge(MergeLine { conversation, at, from: names.user(merge.from), into: names.user(merge.into), id })
        }
        (EventKind::Created, _) => {
            let members = names.users(members.iter().map(|member| member.user));
            let creator = Some(sender).filter(|sender| *sender != names.user(APP));
            let (id, kind, at) = (conversation, ConversationKind::Group, Some(at));
            let (team, app_owned) = (start.team(), settings.value().app_owned.then_some(true));
            Line::Conversation(ConversationLine {
                id,
                kind,
                key: None,
                members,
                name,
                creator,
                at,
                team,
                app_owned,
                teamless: start.teamless(),
            })
        }
        (EventKind::Renamed, _) => Line::Rename(RenameLine {
            conversation,
            at,
            name: name.unwrap_or_default(),
            id,
            sender: Some(sender),
            on_behalf,
            keeps_unread,
        }),
        (EventKind::Joined, _) => {
            let history = if first_seq.is_some() { HistoryAccess::All } else { HistoryAccess::Joined };
            let before = written.admit_with(history).map(|settings| settings_of(&it, settings));
            return Ok(before.into_iter().chain([member(MemberChange::Join, it, &members, names)]).collect());
        }
        (EventKind::RoleChanged, _) => member(MemberChange::Role, it, &members, names),
        (EventKind::Left, _) => {
            let (gone, successor): (Vec<_>, Vec<_>) = members.into_iter().partition(|it| it.role == Role::Member);
            // Import picks the last owner's successor by seniority, which is lost if the first events have expired, and
            // does not know of guests. So promote the successor explicitly.
            let promotion = ((start.is_rebuilt() || start.team().is_some()) && !successor.is_empty()).then(|| {
                let id = Some(Id(format!("{}:owner", it.event_id)));
                member(MemberChange::Role, Event { id, ..it.clone() }, &successor, names)
            });
            return Ok(promotion.into_iter().chain([member(MemberChange::Leave, it, &gone, names)]).collect());
        }
        _ => {
            let after = settings.value();
            let pins = after.pinned.iter().filter_map(|pin| names.message(it.of, Some(pin.message_id))).collect();
            let ([pin, unpin], settings) = (written.pin(pins), written.set(&after, &changed, &start.settings_now)?);
            let opens = changed.iter().any(|it| it == OPENED).then_some(true);
            if opens.is_none() && new_name.is_none() && settings.is_none() && pin.is_none() && unpin.is_none() {
                return Ok(Vec::new());
            }
            Line::Update(UpdateLine {
                conversation,
                at,
                id,
                sender: Some(sender),
                name: new_name,
                settings,
                pin,
                unpin,
                opens,
                on_behalf,
                keeps_unread,
            })
        }
    };
    Ok([line].into_iter().chain(following).collect())
}

/// An additional `update` line with an event's settings.
fn settings_of(event: &Event<'_>, settings: SettingsChange) -> Line {
    let Event { conversation, at, sender, on_behalf, keeps_unread, event_id, .. } = event.clone();
    let (id, sender, settings) = (Some(Id(format!("{event_id}:settings"))), Some(sender), Some(settings));
    Line::Update(UpdateLine {
        conversation,
        at,
        id,
        sender,
        settings,
        on_behalf,
        keeps_unread,
        ..UpdateLine::default()
    })
}

/// A message's row has its newest content, and none after its deletion.
fn message(event: Event<'_>, names: &mut Names) -> anyhow::Result<MessageLine> {
    let body = if event.body.is_empty() { MessageBody::default() } else { decode_message(event.body)? };
    let erased = (body == MessageBody::default()).then_some(true);
    let SendMessage {
        if_last_message_no: _,
        silent: _,
        seen_seq: _,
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
        placeholders,
        mentions,
        mentions_all,
        forwarded_from,
        custom,
        app_data,
        media,
        link,
        locked,
        markdown,
        parts,
        answer,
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
        placeholders: Some(placeholders).filter(|it| !it.is_empty()),
        mentions: Some(names.users(mentions)).filter(|users| !users.is_empty()),
        mentions_all: mentions_all.then_some(true),
        forwarded_from: forwarded_from
            .map(|from| Forwarded { sender: names.user(from.sender_id), at: Time::of_ms(from.created_at_ms) }),
        custom,
        app_data,
        media: Some(media).filter(|it| !it.is_empty()),
        link,
        locked: locked.then_some(true),
        markdown: markdown.then_some(true),
        parts,
        answer: answer.map(without_open_approvals),
        erased,
        timer: None,
        silent: None,
        keeps_unread: event.keeps_unread,
        on_behalf: event.on_behalf,
    })
}

fn member(change: MemberChange, event: Event<'_>, members: &[GroupMember], names: &mut Names) -> Line {
    Line::Member(MemberLine {
        conversation: event.conversation,
        at: event.at,
        id: event.id,
        sender: Some(event.sender),
        change: Some(change),
        user: None,
        users: Some(names.users(members.iter().map(|member| member.user))),
        role: members.first().filter(|_| change == MemberChange::Role).map(|member| member.role.into()),
        on_behalf: event.on_behalf,
        keeps_unread: event.keeps_unread,
    })
}
