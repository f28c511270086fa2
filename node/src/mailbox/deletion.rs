//! What the deletion of a conversation does to inbox rows and to pushes (ADR 42). Pure.

use tertulia_shard_map::{Seq, UserId};
use tertulia_wire::{
    EventRecord, GroupBody, GroupMember, Open, Role,
    client::Kept,
    cluster::{InboxRow, RowFields},
    encode_group,
};

use super::fold::{EventFacts, peer_of, size_of};

/// A deletion's body is at most this long. Longer bodies list members, and need not be decoded for each session.
pub(super) const BODY_BYTES_MAX: usize = 16;

/// The inbox row after the conversation's deletion. It depends on no earlier event, so it applies even after a gap or
/// after the user has left.
pub(super) fn tombstone(row: Option<&InboxRow>, user: UserId, event: &EventFacts) -> InboxRow {
    let is_direct = event.conversation.is_direct();
    InboxRow {
        conversation: event.conversation,
        peer: is_direct.then(|| row.and_then(|row| row.peer).or(peer_of(&event.view, user)).unwrap_or(user)),
        name: (!is_direct).then(String::new),
        size: size_of(&event.view),
        joined_seq: event.seq,
        left_seq: Some(event.seq),
        last_seq: event.seq,
        last_event_id: event.id,
        last_at_ms: row.map_or(event.created_at_ms, |row| row.last_at_ms),
        last_message_no: event.message_no,
        read_seq: event.seq,
        read_message_no: event.message_no,
        others_delivered_seq: Seq::ZERO,
        others_read_seq: Seq::ZERO,
        fields: fields_after(row, event.seq),
    }
}

/// Resets the user's own state, such as the draft. `hidden_seq` keeps the conversation off the list.
pub(super) fn fields_after(row: Option<&InboxRow>, deleted_seq: Seq) -> Open<RowFields> {
    let before = row.map(|row| row.fields.value()).unwrap_or_default();
    if before.deleted_seq == Some(deleted_seq) {
        return Open::new(before);
    }
    let kept = Kept { version: before.kept.map_or(0, |it| it.version) + 1, hidden_seq: deleted_seq, ..Kept::default() };
    Open::new(RowFields {
        kept: Some(kept),
        decides_mute: true,
        deleted_seq: Some(deleted_seq),
        ..RowFields::default()
    })
}

/// The deletion event as pushed to `user`. The stored event lists no members, because there can be too many. The
/// protocol lists a push's recipient among those who left.
pub(super) fn pushed_to(user: UserId, record: &EventRecord) -> EventRecord {
    let body =
        GroupBody { members: vec![GroupMember { user, role: Role::Member }], deleted: true, ..GroupBody::default() };
    EventRecord { body: encode_group(&body), ..record.clone() }
}
