//! The user's read mark. The unread count is `last_message_no - read_message_no`.
//!
//! The user's own message with `on_behalf` or `keeps_unread` moves no mark and is not unread: it adds 1 to
//! `read_message_no`.

use rusqlite::Connection;
use tertulia_shard_map::{ConversationId, MessageNo, Seq, UserId};
use tertulia_wire::client::{ClientEventKind, Event};

use crate::sql::{Count, Id, count};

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
