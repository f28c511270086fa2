//! What following a room does to an inbox row (ADR 65). Pure.

use tertulia_shard_map::{ConversationId, EventId, MessageNo, Seq, UserId};
use tertulia_wire::{
    Open,
    cluster::{ConversationView, DeliverStanding, Following, Head, InboxRow},
};

use super::fold::{EventFacts, size_of};

/// The change of the user's own following that a standing carries.
pub(super) fn of(user: UserId, update: &DeliverStanding) -> Option<&Following> {
    update.following.as_deref().filter(|_| update.standing.user == user)
}

/// Starts or ends the row. `None` if the standing does neither, or is older than the row.
pub(super) fn fold(row: Option<&InboxRow>, user: UserId, update: &DeliverStanding) -> Option<InboxRow> {
    let Following { has_ended, head } = of(user, update)?;
    let is_newer = |row: &InboxRow| match row.fields.get().and_then(|it| it.following) {
        Some(id) => id.max(row.last_event_id) >= update.id,
        None => row.last_seq > head.last_seq,
    };
    if row.is_some_and(is_newer) {
        return None;
    }
    let mut changed = started(row, update.id, (update.conversation, &update.view), head);
    if *has_ended {
        // Clear the name, because the room may have been renamed after the user's access ended.
        changed.name = Some(String::new());
        changed.left_seq = Some(changed.last_seq);
        hide_up_to(&mut changed, head.last_seq);
    }
    Some(changed)
}

/// A provisional row for an event that arrives before the standing that starts the user's following. The standing sets
/// the read mark when it arrives.
pub(super) fn before_standing(row: Option<&InboxRow>, event: &EventFacts) -> InboxRow {
    let head = Head {
        name: String::new(),
        last_seq: event.seq,
        last_event_id: event.id,
        last_at_ms: event.created_at_ms,
        last_message_no: event.message_no,
        settings_seq: None,
    };
    started(row, event.id, (event.conversation, &event.view), &head)
}

fn started(
    row: Option<&InboxRow>,
    entry: EventId,
    (conversation, view): (ConversationId, &ConversationView),
    head: &Head,
) -> InboxRow {
    let mut started = match row {
        Some(row) if row.left_seq.is_none() && row.last_seq > head.last_seq => row.clone(),
        _ => InboxRow {
            conversation,
            peer: None,
            name: Some(head.name.clone()),
            size: size_of(view),
            joined_seq: Seq::new(1),
            left_seq: None,
            last_seq: head.last_seq,
            last_event_id: head.last_event_id,
            last_at_ms: head.last_at_ms,
            last_message_no: head.last_message_no,
            read_seq: row.map_or(Seq::ZERO, |row| row.read_seq),
            read_message_no: row.map_or(MessageNo::ZERO, |row| row.read_message_no),
            others_delivered_seq: Seq::ZERO,
            others_read_seq: Seq::ZERO,
            fields: row.map_or_else(Open::default, |row| row.fields.clone()),
        },
    };
    started.fields.change(|it| (it.following, it.settings_seq) = (Some(entry), it.settings_seq.max(head.settings_seq)));
    if row.is_some_and(|row| row.left_seq.is_some()) {
        hide_up_to(&mut started, Seq::ZERO);
    }
    started
}

/// The Rust client would otherwise list the room as a group that the user has left.
fn hide_up_to(row: &mut InboxRow, seq: Seq) {
    row.fields.change(|fields| {
        let kept = fields.kept.get_or_insert_default();
        (kept.hidden_seq, kept.version) = (seq, kept.version + 1);
    });
}
