//! Unread mentions and the badge. They are counted from the stored messages. If some unread messages are not on this
//! device, the count starts from the server's last preview and adds the messages after it.
//!
//! Retention sends no event, and the device keeps its copies. So that preview and the conversation's
//! `retention_messages` each limit the count.

use rusqlite::Connection;
use serde::{Deserialize, Serialize};
use tertulia_shard_map::Seq;
use tertulia_wire::client::ConversationRow;

use crate::{
    ConversationSummary, Reads, StoreError,
    message::Extra,
    query::{SUMMARY, summary},
    sql::{Count, Id, Json, count},
};

const COUNTED: &str = "SELECT read_seq, counted, told_settings_seq FROM conversations WHERE conversation_id = ?1";
const AFTER: &str = "SELECT deleted_at_ms IS NOT NULL, extra, message_no FROM messages INDEXED BY messages_counted \
    WHERE conversation_id = ?1 AND seq > ?2 AND kind = 1 AND coalesce(deleted_at_ms, extra) IS NOT NULL \
        AND NOT silent AND sender_id <> ?3";
const UNREAD: &str = "WHERE c.listed = 1 AND c.left_seq IS NULL AND c.last_message_no > c.read_message_no";

/// Counts of the unread messages after `read_seq`, up to `last_seq`.
#[derive(Debug, Default, Serialize, Deserialize)]
struct Counted {
    read_seq: Seq,
    last_seq: Seq,
    gone: u64,
    mentions: u64,
    /// Missing in what an earlier release has stored.
    limit: Option<Limit>,
}

/// At most `left` of the unread messages up to `message_no` still exist.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
struct Limit {
    message_no: u64,
    left: u64,
}

pub fn keep_preview(connection: &Connection, row: &ConversationRow) -> rusqlite::Result<()> {
    let Some(preview) = row.preview.as_ref().filter(|_| row.unread > 0) else { return Ok(()) };
    let (gone, mentions) = (row.unread.saturating_sub(preview.unread_visible), preview.unread_mentions);
    let limit = Some(Limit { message_no: row.last_message_no.get(), left: preview.unread_visible });
    let counted = Counted { read_seq: row.read_seq, last_seq: row.last_seq, gone, mentions, limit };
    let keep = "UPDATE conversations SET counted = ?2 WHERE conversation_id = ?1";
    connection.prepare_cached(keep)?.execute((Id(row.conversation_id), Json(counted))).map(drop)
}

impl Reads<'_> {
    /// The unread messages that still exist, in the conversations that are neither hidden nor muted at this time of
    /// the server.
    ///
    /// # Errors
    /// If the database fails.
    pub fn badge(self, now_ms: i64) -> Result<u64, StoreError> {
        let mut statement = self.connection.prepare_cached(&format!("{SUMMARY} {UNREAD}"))?;
        let mut badge = 0;
        for row in statement.query_map([], summary)? {
            let mut row = row?;
            if row.kept.muted_until_ms <= now_ms && !row.kept.is_hidden_at(row.last_seq.max(row.held_seq)) {
                self.count_unread(&mut row)?;
                badge += row.unread_visible;
            }
        }
        Ok(badge)
    }

    pub(crate) fn count_unread(self, it: &mut ConversationSummary) -> Result<(), StoreError> {
        if it.unread == 0 {
            return Ok(());
        }
        let (read, Json(mut counted), told_settings): (Count, Json<Counted>, Count) = self
            .connection
            .prepare_cached(COUNTED)?
            .query_row([Id(it.id)], |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?)))?;
        let read_seq = Seq::from(read);
        let by_preview = counted.limit;
        let is_held = it.first_seq <= read_seq.next() && it.held_seq >= counted.last_seq;
        if is_held || counted.read_seq != read_seq {
            counted = Counted { last_seq: read_seq, ..Counted::default() };
        }
        let mut statement = self.connection.prepare_cached(AFTER)?;
        let mut rows = statement.query((Id(it.id), count(counted.last_seq), Id(self.user)))?;
        let (mut gone, mut mentioning) = (Vec::new(), Vec::new());
        while let Some(row) = rows.next()? {
            let Json(extra) = row.get::<_, Json<Extra>>(1)?;
            let Count(message_no) = row.get::<_, Count>(2)?;
            if row.get::<_, bool>(0)? {
                gone.push(message_no);
            }
            if extra.content.mentions_all || extra.content.mentions.contains(&self.user) {
                mentioning.push(message_no);
            }
        }

        let newest_no = it.last_message_no.get();
        let left_after = |no: u64| {
            newest_no.saturating_sub(no).saturating_sub(gone.iter().filter(|gone| **gone > no).count() as u64)
        };
        let keeps = u64::from(it.settings.retention_messages);
        let has_rule = keeps > 0 && it.settings.seq >= Seq::from(told_settings);
        let by_rule = has_rule.then(|| Limit { message_no: newest_no.saturating_sub(keeps), left: 0 });
        let limits = [by_preview, by_rule].into_iter().flatten().map(|limit| limit.left + left_after(limit.message_no));
        let not_deleted = it.unread.saturating_sub(counted.gone + gone.len() as u64);
        let visible = limits.fold(not_deleted, u64::min);
        if visible < not_deleted {
            mentioning.retain(|no| left_after(*no) < visible);
        }
        it.unread_visible = visible;
        it.unread_mentions = (counted.mentions + mentioning.len() as u64).min(visible);
        Ok(())
    }
}
