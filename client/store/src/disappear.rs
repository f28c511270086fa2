//! Disappearing messages. Their timers run on this device, with or without a network.
//!
//! A message that has disappeared keeps its row, without content and with `deleted_at_ms`, so that the held range has no
//! gap.

use rusqlite::{OptionalExtension, Transaction, TransactionBehavior, named_params};
use tertulia_shard_map::ConversationId;
use tertulia_wire::client::{Event, Timer, TimerStart};

use crate::{
    Reads, Store, StoreError, Touched,
    sql::{Id, count},
};

/// The delay before disappeared texts are purged from the search index. A purge rewrites the whole index, so it is
/// batched.
const SCRUB_AFTER_MS: i64 = 60_000;
/// The purge delay for edited and deleted texts. It is longer, because those occur in every conversation.
const SCRUB_CHANGED_AFTER_MS: i64 = 3_600_000;

/// Sets a message's timer, unless it has one. A timer that starts on reading starts on sending instead for the user's
/// own message, and for one that arrives already read: the time of reading is unknown, and a new device must not extend
/// it.
const SET: &str = "WITH it (waits) AS (SELECT :from_reading AND :sender <> (SELECT user_id FROM sync_state) \
        AND :seq > coalesce((SELECT read_seq FROM conversations WHERE conversation_id = :id), 0)) \
    UPDATE messages SET timer_s = :timer_s, \
        disappears_at_ms = coalesce(disappears_at_ms, created_at_ms + :after_ms + (SELECT waits FROM it) * :unread_ms), \
        timer_state = coalesce(timer_state, CASE WHEN disappears_at_ms IS NULL AND (SELECT waits FROM it) THEN 1 ELSE 2 END) \
    WHERE conversation_id = :id AND seq = :seq";

macro_rules! newly_read {
    () => {
        "timer_state = 1 AND seq <= (SELECT c.read_seq FROM conversations c WHERE c.conversation_id = messages.conversation_id)"
    };
}
/// The time of the next expiry or purge, or 0 if a newly read message's timer must start.
const NEXT: &str = concat!(
    "SELECT min(at_ms) FROM (SELECT min(disappears_at_ms) AS at_ms FROM messages WHERE timer_state = 1 \
        UNION ALL SELECT min(disappears_at_ms) FROM messages WHERE timer_state = 2 UNION ALL SELECT scrub_at_ms FROM sync_state \
        UNION ALL SELECT 0 WHERE EXISTS (SELECT 1 FROM messages WHERE ",
    newly_read!(),
    "))"
);
/// Starts the timers of newly read messages. If another device read a message while this one was out of sync, the time
/// of reading is unknown, so the timer counts from when this device was last in sync.
const START: &str = concat!(
    "UPDATE messages SET timer_state = 2, disappears_at_ms = min(disappears_at_ms, abs(timer_s) * 1000 + coalesce(( \
        SELECT max(s.behind_since_ms, messages.created_at_ms) FROM sync_state s, conversations c \
        WHERE c.conversation_id = messages.conversation_id AND c.seen_seq < messages.seq), ?1)) WHERE ",
    newly_read!(),
    " RETURNING conversation_id"
);
/// Erases the content of expired messages, and of their edits and reactions. A thread outlives its first message. The
/// user's own message keeps its session and index, which show who could not read it.
const EMPTY: &str = "WITH due AS (SELECT message_id, conversation_id, seq FROM messages WHERE timer_state IN (1, 2) AND disappears_at_ms <= ?1) \
    UPDATE messages SET content = NULL, ciphertext = NULL, tag = NULL, algorithm = NULL, \
        (nonce, key_version) = (SELECT nonce, key_version FROM sync_state WHERE user_id = sender_id AND kind = 1), \
        decrypt_state = 0, reply_to = NULL, timer_state = NULL, kind = CASE kind WHEN 4 THEN 10 ELSE kind END, \
        deleted_at_ms = CASE WHEN kind = 1 THEN coalesce(deleted_at_ms, disappears_at_ms) END, \
        extra = nullif(json_patch('{}', json_object('thread', extra -> 'thread', 'replies', extra -> 'replies')), '{}') \
    WHERE message_id IN (SELECT message_id FROM due UNION ALL SELECT e.message_id FROM due \
        JOIN messages e ON e.conversation_id = due.conversation_id AND e.target_seq = due.seq AND e.kind IN (2, 4)) \
    RETURNING conversation_id";

/// Gives the row of an event its timer, if it has one.
pub fn set_timer(transaction: &Transaction<'_>, event: &Event) -> Result<(), StoreError> {
    let Some(timer) = event.timer else { return Ok(()) };
    let from_reading = timer.from == TimerStart::Reading;
    transaction.prepare_cached(SET)?.execute(named_params! {
        ":id": Id(event.conversation_id), ":seq": count(event.seq), ":sender": Id(event.sender_id),
        ":from_reading": from_reading,
        ":timer_s": i64::from(timer.after_s) * if from_reading { -1 } else { 1 },
        ":after_ms": timer.after_ms(), ":unread_ms": Timer::UNREAD_MS_MAX,
    })?;
    Ok(())
}

pub fn timer_of(column: i64) -> Timer {
    let from = if column < 0 { TimerStart::Reading } else { TimerStart::Sending };
    Timer { after_s: u32::try_from(column.unsigned_abs()).unwrap_or(u32::MAX), from }
}

/// What a device knows of the server's time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StoredClock {
    /// The server's time minus the device's.
    pub offset_ms: i64,
    /// A lower bound for the server's current time.
    pub at_ms: i64,
}

impl Reads<'_> {
    /// `None` until a server has sent its time.
    ///
    /// # Errors
    /// If the database fails.
    pub fn clock(self) -> Result<Option<StoredClock>, StoreError> {
        let sql = "SELECT clock_offset_ms, clock_at_ms FROM sync_state WHERE clock_at_ms IS NOT NULL";
        let read = |row: &rusqlite::Row<'_>| Ok(StoredClock { offset_ms: row.get(0)?, at_ms: row.get(1)? });
        Ok(self.connection.query_row(sql, [], read).optional()?)
    }
}

impl Store {
    /// # Errors
    /// If the disk is full or fails.
    pub fn set_clock(&mut self, clock: StoredClock) -> Result<(), StoreError> {
        let sql = "UPDATE sync_state SET clock_offset_ms = ?1, clock_at_ms = ?2";
        Ok(self.connection.execute(sql, (clock.offset_ms, clock.at_ms)).map(drop)?)
    }

    /// Records whether the device has all of the server's changes. If not, it counts as out of sync since the time of
    /// the stored clock.
    ///
    /// # Errors
    /// If the disk is full or fails.
    pub fn set_synced(&mut self, is_synced: bool) -> Result<(), StoreError> {
        let sql = "UPDATE sync_state SET behind_since_ms = iif(?1, NULL, clock_at_ms) WHERE ?1 = (behind_since_ms IS NOT NULL)";
        Ok(self.connection.execute(sql, [is_synced]).map(drop)?)
    }

    /// When [`disappear`](Self::disappear) has something to do next, in milliseconds since 1970.
    ///
    /// # Errors
    /// If the database fails.
    pub fn next_disappearance(&self) -> Result<Option<i64>, StoreError> {
        Ok(self.connection.prepare_cached(NEXT)?.query_row([], |row| row.get(0))?)
    }

    /// Starts the timers of newly read messages, and erases the content of expired ones.
    ///
    /// # Errors
    /// If the disk is full or fails.
    pub fn disappear(&mut self, now_ms: i64) -> Result<Touched, StoreError> {
        let transaction = self.connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
        let mut touched = Touched::default();
        for sql in [START, EMPTY] {
            let mut statement = transaction.prepare_cached(sql)?;
            let changed = statement.query_map([now_ms], |row| row.get::<_, Id<ConversationId>>(0))?;
            let changed = changed.collect::<Result<Vec<_>, _>>()?;
            if sql == EMPTY && !changed.is_empty() {
                let later = "UPDATE sync_state SET scrub_at_ms = min(coalesce(nullif(scrub_at_ms, 0), ?1), ?1)";
                transaction.execute(later, [now_ms + SCRUB_AFTER_MS])?;
            }
            changed.into_iter().for_each(|Id(id)| touched.conversation(id));
        }
        let requested = "UPDATE sync_state SET scrub_at_ms = ?1 WHERE scrub_at_ms = 0";
        transaction.execute(requested, [now_ms + SCRUB_CHANGED_AFTER_MS])?;
        let scrubs =
            transaction.execute("UPDATE sync_state SET scrub_at_ms = NULL WHERE scrub_at_ms <= ?1", [now_ms])? > 0;
        if scrubs {
            // The index keeps deleted words until its segments are merged.
            transaction.execute("INSERT INTO message_text (message_text) VALUES ('optimize')", [])?;
        }
        transaction.commit()?;
        if scrubs {
            self.connection.query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |_| Ok(()))?;
        }
        Ok(touched)
    }
}
