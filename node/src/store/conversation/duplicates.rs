//! Looks up the event that is already committed under an idempotency key.

use tertulia_connect::sql;
use tertulia_shard_map::{ConversationId, Slot, UserId};
use tertulia_wire::EventRecord;
use tokio_postgres::Row;

use crate::store::{
    Store, StoreError,
    connections::look_up::column_of,
    conversation::record::{RECORD_COLUMNS, record, record_columns},
    conversation_column, user_column,
};

/// The last column marks an edit in a deleted conversation, which may not be emptied yet. A decision is such an edit, and
/// has another's text.
pub(in crate::store) const DUPLICATES: &str = sql!(concat!(
    "SELECT want.ord, ",
    record_columns!(),
    ", e.payload_hash, e.kind = @edit AND EXISTS (SELECT 1 FROM conversation c WHERE c.slot = $1 \
         AND c.id = e.conversation_id AND c.deleted_seq > e.seq OFFSET 0) \
     FROM unnest($2::uuid[], $3::uuid[], $4::text[]) WITH ORDINALITY AS want (conversation, sender, temp_id, ord) \
     CROSS JOIN LATERAL event_with_key($1, want.conversation, want.sender, want.temp_id) e"
));

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DuplicateKey<'a> {
    pub slot: Slot,
    pub conversation: ConversationId,
    pub sender: UserId,
    pub temp_id: &'a str,
}

/// The event that is already committed under an idempotency key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredEvent {
    pub record: EventRecord,
    pub payload_hash: i64,
}

impl Store {
    /// For each key, in order, the event that is committed under it.
    pub async fn find_duplicates(&self, keys: &[DuplicateKey<'_>]) -> Result<Vec<Option<StoredEvent>>, StoreError> {
        let columns = |keys: &[&DuplicateKey<'_>]| {
            vec![
                column_of(keys, |key| conversation_column(key.conversation)),
                column_of(keys, |key| user_column(key.sender)),
                column_of(keys, |key| key.temp_id.to_owned()),
            ]
        };
        let read = |row: &Row| {
            let mut record = record(row, 1)?;
            let is_deleted: bool = row.try_get(2 + RECORD_COLUMNS)?;
            if is_deleted {
                record.body.clear();
            }
            Ok(StoredEvent { record, payload_hash: row.try_get(1 + RECORD_COLUMNS)? })
        };
        self.look_up(DUPLICATES, keys, |key| key.slot, columns, read).await
    }
}
