//! Decodes an event's row, and the extensible (`Open`) fields of any row.

use bytes::Bytes;
use serde::de::DeserializeOwned;
use tertulia_shard_map::{MessageNo, Seq};
use tertulia_wire::{EventRecord, Open, Since, Target};
use tokio_postgres::Row;
use uuid::Uuid;

use crate::store::{
    StoreError, conversation::conversations::event_kind, conversation_from, counter, event_from,
    features::retention::timer_from, user_from,
};

/// The columns that [`record`] reads, of a row named `e` in slot `$1`. Edits and reactions of a deleted message are
/// returned without content, even before the sweeper has emptied them. The variant `of_message` skips that check, for
/// rows that cannot be edits or reactions.
macro_rules! record_columns {
    () => {
        record_columns!(
            @body "CASE WHEN e.kind IN (@edit, @reaction, @shadowed_edit, @shadowed_reaction) AND EXISTS (SELECT 1 FROM expiry pending WHERE pending.slot = $1 \
                 AND pending.conversation_id = e.conversation_id AND pending.kind = @being_emptied AND pending.seq = e.target_seq OFFSET 0) \
             THEN '' ELSE e.body END AS body"
        )
    };
    (of_message) => {
        record_columns!(@body "e.body")
    };
    (@body $body:literal) => {
        concat!(
            "e.id, e.conversation_id, e.seq, e.message_no, e.kind, e.sender_id, e.created_at_ms, e.temp_id, ",
            $body,
            ", e.target_seq, e.target_id, e.edited_at_ms, e.deleted_at_ms, e.timer_s, e.on_behalf, e.silent, e.keeps_unread"
        )
    };
}
pub(in crate::store) use record_columns;

/// The number of columns in [`record_columns`].
pub(in crate::store) const RECORD_COLUMNS: usize = 17;

/// Reads [`record_columns`] from column `first` on. Without reactions.
pub(in crate::store) fn record(row: &Row, first: usize) -> Result<EventRecord, StoreError> {
    let target_seq: Option<i64> = row.try_get(first + 9)?;
    let target_id: Option<Uuid> = row.try_get(first + 10)?;
    let edited_at_ms: Option<i64> = row.try_get(first + 11)?;
    let deleted_at_ms: Option<i64> = row.try_get(first + 12)?;
    let timer = row.try_get::<_, Option<i32>>(first + 13)?.map(timer_from);
    let (on_behalf, silent): (bool, bool) = (row.try_get(first + 14)?, row.try_get(first + 15)?);
    let keeps_unread: bool = row.try_get(first + 16)?;
    // Stored rows have this column set with `keeps_unread` too (ADR 40).
    let on_behalf = on_behalf && !keeps_unread;
    let is_flagged = on_behalf || silent || keeps_unread;
    let changed = edited_at_ms.is_some() || deleted_at_ms.is_some() || timer.is_some() || is_flagged;
    Ok(EventRecord {
        id: event_from(row.try_get(first)?),
        conversation: conversation_from(row.try_get(first + 1)?),
        seq: Seq::new(counter(row.try_get(first + 2)?)),
        message_no: MessageNo::new(counter(row.try_get(first + 3)?)),
        kind: event_kind(row.try_get(first + 4)?)?,
        sender: user_from(row.try_get(first + 5)?),
        created_at_ms: row.try_get(first + 6)?,
        temp_id: row.try_get(first + 7)?,
        body: Bytes::copy_from_slice(row.try_get(first + 8)?),
        target: target_id.zip(target_seq).map(|(id, seq)| Target { id: event_from(id), seq: Seq::new(counter(seq)) }),
        since: changed.then(|| {
            Box::new(Since { edited_at_ms, deleted_at_ms, timer, on_behalf, silent, keeps_unread, ..Since::default() })
        }),
    })
}

pub(in crate::store) fn open<T: DeserializeOwned>(row: &Row, column: usize) -> Result<Open<T>, StoreError> {
    Open::from_bytes(row.try_get(column)?).map_err(|_| StoreError::Unreadable("open fields"))
}
