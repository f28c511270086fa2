//! What the sender of a committed event gets back.

use tertulia_wire::{
    EventKind, EventRecord,
    cluster::{Action, Append, Appended, Reader, Refusal},
};

use crate::{log::append::hash::payload_hash, store::StoredEvent};

/// The answer to a command whose key is already in the store.
pub fn answer_duplicate(append: &Append, stored: &StoredEvent) -> Result<Appended, Refusal> {
    if stored.payload_hash != payload_hash(append) {
        return Err(Refusal::Conflict);
    }
    let record = &stored.record;
    let was_masked = match &append.action {
        Action::Message { body } => record.is_as_sent() && record.body != *append.written().unwrap_or(body),
        _ => false,
    };
    Ok(if was_masked { appended_whole(record) } else { appended(record) })
}

/// Builds the answer to an append. It includes the committed event, except for a plain message, whose sender already
/// has all of it.
pub fn appended(record: &EventRecord) -> Appended {
    Appended {
        id: record.id,
        seq: record.seq,
        message_no: record.message_no,
        created_at_ms: record.created_at_ms,
        record: (record.kind != EventKind::Message
            || record.target.is_some()
            || record.timer().is_some()
            || record.is_silent()
            || !record.is_reading())
        .then(|| as_its_sender_sees_it(record)),
    }
}

/// The answer for a message that moderation has masked. It includes the stored body, which the sender lacks.
pub(super) fn appended_whole(record: &EventRecord) -> Appended {
    Appended { record: Some(as_its_sender_sees_it(record)), ..appended(record) }
}

fn as_its_sender_sees_it(record: &EventRecord) -> Box<EventRecord> {
    let mut own = Box::new(record.clone());
    own.reveal(Reader::Member(record.sender));
    own
}
