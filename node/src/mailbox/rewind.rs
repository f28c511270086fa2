//! Rewinds an inbox row whose conversation's store has lost commits (ADR 17). Pure.

use tertulia_shard_map::{MessageNo, Seq};
use tertulia_wire::{
    EventRecord,
    cluster::{GroupSize, InboxRow},
};

use super::fold::EventFacts;

/// Detects that the log's store has lost its end. Ids grow with seqs, so if only one of them has grown, the row refers
/// to events that no longer exist.
pub(super) fn has_gone_back(row: &InboxRow, event: &EventFacts) -> bool {
    event.seq <= row.last_seq && event.id > row.last_event_id
}

/// Rewinds the row to just before `event`.
pub(super) fn before(row: &InboxRow, event: &EventFacts) -> InboxRow {
    let (end, messages) = (Seq::new(event.seq.get().saturating_sub(1)), event.message_no.get());
    rewound(row, end, MessageNo::new(messages.saturating_sub(u64::from(event.counts_as_message))))
}

/// What a user still has of a conversation whose store has lost commits.
pub struct Remains {
    /// The newest event that the user may see.
    pub newest: EventRecord,
    /// `None` if the user is no longer a member.
    pub joined_seq: Option<Seq>,
}

/// The row at the present end of its log. If nothing remains, it [is empty](is_empty).
pub fn after_loss(row: &InboxRow, remains: Option<&Remains>) -> InboxRow {
    match remains {
        Some(Remains { newest, joined_seq }) => InboxRow {
            joined_seq: row.joined_seq.min(joined_seq.unwrap_or(newest.seq)),
            left_seq: joined_seq.is_none().then_some(newest.seq),
            last_event_id: newest.id,
            last_at_ms: newest.created_at_ms.min(row.last_at_ms),
            ..rewound(row, newest.seq, newest.message_no)
        },
        None => InboxRow {
            // A direct conversation begins again with any message, and a group only when the user joins it.
            left_seq: (!row.conversation.is_direct()).then_some(Seq::ZERO),
            size: GroupSize::Small,
            last_at_ms: 0,
            ..rewound(row, Seq::ZERO, MessageNo::ZERO)
        },
    }
}

/// Whether a store has lost all events of the row. Lists leave it out.
pub fn is_empty(row: &InboxRow) -> bool {
    row.last_seq == Seq::ZERO
}

/// The row at an earlier end of its log, as far as that state can be reconstructed.
fn rewound(row: &InboxRow, end: Seq, message_no: MessageNo) -> InboxRow {
    let mut fields = row.fields.clone();
    fields.change(|it| {
        it.deleted_seq = it.deleted_seq.filter(|deleted| *deleted <= end);
        it.sent_on_behalf.retain(|sent| *sent <= end);
        // The message that accepted the conversation may be lost. While this is unknown, the log is asked.
        (it.accepts, it.accepted) = (None, None);
        if let Some(kept) = it.kept.as_mut().filter(|kept| kept.cleared_seq.max(kept.hidden_seq) > end) {
            (kept.cleared_seq, kept.hidden_seq) = (kept.cleared_seq.min(end), kept.hidden_seq.min(end));
            kept.version += 1;
        }
    });
    InboxRow {
        fields,
        joined_seq: row.joined_seq.min(end.next()),
        left_seq: row.left_seq.filter(|left| *left <= end),
        last_seq: end,
        last_message_no: message_no,
        read_seq: row.read_seq.min(end),
        read_message_no: row.read_message_no.min(message_no),
        others_delivered_seq: row.others_delivered_seq.min(end),
        others_read_seq: row.others_read_seq.min(end),
        ..row.clone()
    }
}
