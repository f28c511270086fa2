//! Finds the user's messages in a group for which the server no longer pushes receipts.

use tertulia_shard_map::{ConversationId, Seq};
use tertulia_wire::limits::RECEIPT_EVENTS;

use crate::{
    Reads, StoreError,
    sql::{Count, Id},
};

/// How many of the newest stored events are searched.
const REACH: u64 = 2_000;

const NEWEST_UNREAD: &str = "SELECT max(m.seq) FROM conversations c JOIN messages m ON m.conversation_id = ?1 \
        AND m.seq > max(c.others_read_seq, c.held_seq - ?3) AND m.seq <= max(c.last_seq, c.held_seq) - ?4 \
    WHERE c.conversation_id = ?1 AND c.kind = 2 AND c.left_seq IS NULL AND m.kind = 1 AND m.sender_id = ?2";

impl Reads<'_> {
    /// Returns the user's newest message in a group that nobody is known to have read, and that is too old for a pushed
    /// receipt. A large group has none, because it shows no receipts.
    ///
    /// # Errors
    /// If the database fails.
    pub fn awaits_late_reader(self, id: ConversationId) -> Result<Option<Seq>, StoreError> {
        let values = (Id(id), Id(self.user), Count(REACH), Count(RECEIPT_EVENTS as u64));
        let seq: Option<Count> = self.connection.prepare_cached(NEWEST_UNREAD)?.query_row(values, |row| row.get(0))?;
        Ok(seq.map(Seq::from))
    }
}
