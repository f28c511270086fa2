//! Removes cleared history and deleted conversations.
//!
//! A deleted conversation keeps a hidden row with its positions, its key and whether it encrypts, so that late events
//! are not stored and a deletion cannot turn encryption off.

use rusqlite::{Connection, Result};
use tertulia_shard_map::{ConversationId, Seq};

use crate::{
    kept,
    outbox::SAID_AT,
    sql::{Count, Id, count},
    unread,
};

const FLOOR: &str = "UPDATE conversations SET cleared_seq = max(cleared_seq, ?2), said_read_seq = max(said_read_seq, ?2), \
        first_seq = iif(held_seq <= ?2, 0, max(first_seq, ?2 + 1)), held_seq = iif(held_seq <= ?2, 0, held_seq), \
        read_message_no = iif(last_seq <= ?2, max(read_message_no, last_message_no), read_message_no) \
    WHERE conversation_id = ?1";
const EVENTS: &str = "DELETE FROM messages WHERE conversation_id = ?1 \
    AND seq <= (SELECT cleared_seq FROM conversations WHERE conversation_id = ?1)";
const LATER_EDITS: &str = "UPDATE messages SET content = NULL, ciphertext = NULL, nonce = NULL, tag = NULL, key_version = NULL, \
        algorithm = NULL, decrypt_state = 0, reply_to = NULL, extra = NULL \
    WHERE conversation_id = ?1 AND target_seq <= ?2 AND kind = 2";
/// Sets the purge time to the past, so that the next `Store::disappear` rewrites the search index and SQLite's WAL.
const SCRUB: &str = "UPDATE sync_state SET scrub_at_ms = 1";

/// Resets a deleted conversation's row, unless the conversation has been reopened since.
const EMPTY: &str = "UPDATE conversations SET name = NULL, peer_id = NULL, kept = NULL, own_draft = NULL, counted = NULL, \
        left_seq = NULL, last_seq = ?2, told_settings_seq = 0, newest_at_ms = 0, \
        listed = EXISTS (SELECT 1 FROM messages WHERE conversation_id = ?1) \
    WHERE conversation_id = ?1 AND last_seq <= ?2";
const DELETED: &str = "UPDATE conversations SET deleted_seq = ?2, settings = iif(settings ->> 'seq' > ?2, settings, NULL) \
    WHERE conversation_id = ?1";
const NEWEST: &str = "SELECT max(coalesce((SELECT max(last_seq, held_seq) FROM conversations WHERE conversation_id = ?1), 0), \
    coalesce((SELECT max(seq) FROM messages WHERE conversation_id = ?1 AND seq IS NOT NULL), 0))";

/// The newest known event, which may be one of the user's own above a gap.
pub fn newest(connection: &Connection, id: ConversationId) -> Result<Seq> {
    connection.query_row(NEWEST, [Id(id)], |row| row.get::<_, Count>(0)).map(Seq::from)
}

pub fn clear(connection: &Connection, id: ConversationId, seq: Seq) -> Result<()> {
    kept::ensure_conversation(connection, id)?;
    unread::read_to_stored(connection, id, seq)?;
    for sql in [FLOOR, LATER_EDITS] {
        connection.execute(sql, (Id(id), count(seq)))?;
    }
    drop_cleared(connection, id)
}

/// Deletes the events up to the conversation's `cleared_seq`.
pub fn drop_cleared(connection: &Connection, id: ConversationId) -> Result<()> {
    if connection.prepare_cached(EVENTS)?.execute([Id(id)])? > 0 {
        connection.execute(SCRUB, [])?;
    }
    Ok(())
}

/// Marks a conversation as deleted. Call [`clear`] first.
pub fn delete(connection: &Connection, id: ConversationId, seq: Seq) -> Result<()> {
    [EMPTY, DELETED].into_iter().try_for_each(|sql| connection.execute(sql, (Id(id), count(seq))).map(drop))
}

pub fn drop_outbox(connection: &Connection, id: ConversationId) -> Result<()> {
    connection.execute("DELETE FROM outbox WHERE conversation_id = ?1", [Id(id)])?;
    connection.execute("DELETE FROM messages WHERE conversation_id = ?1 AND seq IS NULL", [Id(id)])?;
    connection.execute(SAID_AT, [Id(id)])?;
    connection.execute(SCRUB, []).map(drop)
}
