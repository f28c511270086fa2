//! The user's read mark. The unread count is `last_message_no - read_message_no`.
//!
//! The user's own message with `on_behalf` or `keeps_unread` moves no mark and is not unread: it adds 1 to
//! `read_message_no`.

use rusqlite::Connection;
use tertulia_shard_map::{ConversationId, MessageNo, Seq, UserId};
use tertulia_wire::client::{ClientEventKind, Event};

use crate::{
    Reads, StoreError,
    sql::{Count, Id, count},
};

const READ: &str = "UPDATE conversations SET read_seq = ?2, read_message_no = max(read_message_no, ?3 + ( \
        SELECT count(DISTINCT message_no) FROM messages WHERE conversation_id = ?1 AND seq > ?2 AND message_no > ?3 \
        AND kind = 1 AND NOT silent AND sender_id = (SELECT user_id FROM sync_state))) \
    WHERE conversation_id = ?1 AND read_seq <= ?2";

/// Counts the user's own message as read without moving the mark, unless a synced row already includes it.
const COUNT_OWN: &str = "UPDATE conversations SET read_message_no = read_message_no + 1, last_message_no = ?2 \
    WHERE conversation_id = ?1 AND last_message_no < ?2 AND read_message_no < ?2";

/// Moves the mark forward to the event with this `seq` and `message_no`.
pub fn read_to(connection: &Connection, id: ConversationId, seq: Seq, message_no: MessageNo) -> rusqlite::Result<()> {
    connection.prepare_cached(READ)?.execute((Id(id), count(seq), count(message_no))).map(drop)
}

/// Moves the mark forward to a stored event.
pub fn read_to_stored(connection: &Connection, id: ConversationId, seq: Seq) -> rusqlite::Result<()> {
    let sql = "SELECT coalesce((SELECT message_no FROM messages WHERE conversation_id = ?1 AND seq <= ?2 \
               ORDER BY seq DESC LIMIT 1), 0)";
    let Count(message_no) = connection.prepare_cached(sql)?.query_row((Id(id), count(seq)), |row| row.get(0))?;
    read_to(connection, id, seq, MessageNo::new(message_no))
}

/// Counts the user's own events among these as read. Call it before `last_message_no` includes them.
pub fn count_own(connection: &Connection, user: UserId, events: &[Event]) -> rusqlite::Result<()> {
    let own = || events.iter().filter(|event| event.sender_id == user);
    for event in own().filter(|event| !event.is_reading() && !event.silent && event.kind == ClientEventKind::Message) {
        connection.prepare_cached(COUNT_OWN)?.execute((Id(event.conversation_id), count(event.message_no)))?;
    }
    let written = own().rfind(|event| event.is_reading());
    written.map_or(Ok(()), |event| read_to(connection, event.conversation_id, event.seq, event.message_no))
}

/// What to expect of the keys that this device lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MissingKeys {
    /// The user has a backup that this device has not opened.
    MayBeRestored,
    MayNeverCome,
}

impl Reads<'_> {
    /// How far the mark may move if the user was shown the events up to `shown`.
    ///
    /// It stops before messages that wait for the backup. It passes them for a later one that was read, unless that would
    /// start their timer. A key that may never come stops it only for such a timer, and only until a later message was read.
    ///
    /// # Errors
    /// If the database fails.
    pub fn readable_to(self, id: ConversationId, shown: Seq, keys: MissingKeys) -> Result<Seq, StoreError> {
        let unread = "SELECT seq, decrypt_state IN (1, 3), timer_state IS 1 FROM messages \
                      WHERE conversation_id = ?1 AND seq <= ?2 AND kind = 1 AND NOT silent AND sender_id <> ?3 \
                      AND seq > (SELECT read_seq FROM conversations WHERE conversation_id = ?1) ORDER BY seq";
        let mut unread = self.connection.prepare_cached(unread)?;
        let mut unread = unread.query((Id(id), count(shown), Id(self.user)))?;
        let (mut newest_read, mut is_held) = (Seq::default(), false);
        while let Some(row) = unread.next()? {
            let (lacks_key, has_timer): (bool, bool) = (row.get(1)?, row.get(2)?);
            let awaits_backup = lacks_key && keys == MissingKeys::MayBeRestored;
            is_held = awaits_backup || lacks_key && has_timer;
            if !is_held {
                newest_read = row.get::<_, Count>(0)?.into();
            } else if awaits_backup && has_timer {
                break;
            }
        }
        Ok(if is_held { newest_read } else { shown })
    }
}
