//! Unread mentions and the badge. They are counted from the stored messages. If some unread messages are not on this
//! device, the count starts from the server's last preview and adds the messages after it.
//!
//! Retention sends no event, and the device keeps its copies. So that preview, the conversation's
//! `retention_messages` and the start of its history each limit the count.

use rusqlite::{Connection, OptionalExtension};
use serde::{Deserialize, Serialize};
use tertulia_shard_map::{Seq, UserId};
use tertulia_wire::client::ConversationRow;

use crate::{
    ConversationSummary, Reads, StoreError,
    message::Extra,
    query::{SUMMARY, summary},
    sql::{Count, Id, Json, count},
};

const COUNTED: &str = "SELECT read_seq, counted, told_settings_seq FROM conversations WHERE conversation_id = ?1";
/// The messages after an event that do not count or may have a mention. Blocks apply if `?4` is true.
const AFTER: &str = "SELECT deleted_at_ms IS NOT NULL, extra, message_no, seq FROM messages INDEXED BY messages_counted \
    WHERE conversation_id = ?1 AND seq > ?2 AND kind = 1 AND coalesce(deleted_at_ms, extra) IS NOT NULL \
        AND NOT silent AND sender_id <> ?3 AND NOT (?4 AND sender_id IN blocks) \
    UNION ALL SELECT true, NULL, message_no, seq FROM messages WHERE ?4 AND EXISTS (SELECT 1 FROM blocks) \
        AND conversation_id = ?1 AND seq > ?2 AND kind = 1 AND NOT silent AND +sender_id IN blocks";
/// How many messages after `?2` and up to `?3` were deleted by later events. It leaves out those known not to have counted.
const DELETED_LATER: &str = "SELECT count(*) FROM messages d \
    WHERE d.conversation_id = ?1 AND d.seq > ?3 AND d.kind = 3 AND d.target_seq > ?2 AND d.target_seq <= ?3 \
        AND NOT EXISTS (SELECT 1 FROM messages m WHERE m.conversation_id = ?1 AND m.seq = d.target_seq \
            AND (m.silent OR m.sender_id = ?4 OR ?5 AND m.sender_id IN blocks))";
const BEFORE_WINDOW: &str =
    "SELECT message_no - (kind = 1 AND NOT silent) FROM messages WHERE conversation_id = ?1 AND seq = ?2";
const UNREAD: &str = "WHERE c.listed = 1 AND c.left_seq IS NULL AND c.last_message_no > c.read_message_no";

/// Counts of the unread messages after `read_seq`, up to `last_seq`.
#[derive(Debug, Default, Serialize, Deserialize)]
struct Counted {
    read_seq: Seq,
    last_seq: Seq,
    gone: u64,
    mentions: u64,
    /// Missing after a change of the blocks, and in what an earlier release has stored.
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

/// Stores the users whom this user blocks. The groups' previews were counted with other blocks, so they limit no count.
pub fn replace_blocks(connection: &Connection, users: &[UserId]) -> rusqlite::Result<()> {
    connection.execute_batch(
        "DELETE FROM blocks; \
         UPDATE conversations SET counted = json_remove(counted, '$.limit') WHERE kind <> 1 AND counted IS NOT NULL",
    )?;
    let mut insert = connection.prepare_cached("INSERT INTO blocks VALUES (?1)")?;
    users.iter().try_for_each(|user| insert.execute([Id(*user)]).map(drop))
}

impl Reads<'_> {
    /// The sum of `unread_visible` over all conversations.
    ///
    /// # Errors
    /// If the database fails.
    pub fn unread(self) -> Result<u64, StoreError> {
        self.sum_over_unread(|it| it.unread_visible)
    }

    /// The unread messages that would notify the user, in the conversations that are neither hidden nor muted at this
    /// time of the server.
    ///
    /// # Errors
    /// If the database fails.
    pub fn badge(self, now_ms: i64) -> Result<u64, StoreError> {
        self.sum_over_unread(|it| {
            let is_quiet = it.kept.muted_until_ms > now_ms || it.kept.is_hidden_at(it.last_seq.max(it.held_seq));
            if is_quiet { 0 } else { it.notify.badge(it.unread_visible, it.unread_mentions) }
        })
    }

    fn sum_over_unread(self, part: impl Fn(&ConversationSummary) -> u64) -> Result<u64, StoreError> {
        let mut statement = self.connection.prepare_cached(&format!("{SUMMARY} {UNREAD}"))?;
        let mut sum = 0;
        for row in statement.query_map([], summary)? {
            let mut row = row?;
            self.count_unread(&mut row)?;
            sum += part(&row);
        }
        Ok(sum)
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
        let is_held = it.first_seq <= read_seq.next().max(it.joined_seq) && it.held_seq >= counted.last_seq;
        let (id, user, is_group) = (Id(it.id), Id(self.user), !it.id.is_direct());
        if is_held || counted.read_seq != read_seq {
            counted = Counted { last_seq: read_seq, ..Counted::default() };
        } else {
            let values = (id, read, count(counted.last_seq), user, is_group);
            counted.gone +=
                self.connection.prepare_cached(DELETED_LATER)?.query_row(values, |row| row.get(0)).map(|Count(n)| n)?;
        }
        let mut statement = self.connection.prepare_cached(AFTER)?;
        let mut rows = statement.query((id, read, user, is_group))?;
        let (mut gone, mut mentioning) = (Vec::new(), Vec::new());
        while let Some(row) = rows.next()? {
            let Json(extra) = row.get::<_, Json<Extra>>(1)?;
            let (Count(message_no), is_later) = (row.get(2)?, Seq::from(row.get::<_, Count>(3)?) > counted.last_seq);
            if row.get::<_, bool>(0)? {
                gone.push(message_no);
                counted.gone += u64::from(is_later);
            }
            if is_later && (extra.content.mentions_all || extra.content.mentions.contains(&self.user)) {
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
        let mut by_start = None;
        if it.first_seq > read_seq.next() && it.first_seq <= it.joined_seq {
            let mut before = self.connection.prepare_cached(BEFORE_WINDOW)?;
            let before = before.query_row((id, count(it.first_seq)), |row| row.get(0)).optional()?;
            by_start = before.map(|Count(message_no)| Limit { message_no, left: 0 });
        }
        let limits = [by_preview, by_rule, by_start]
            .into_iter()
            .flatten()
            .map(|limit| limit.left + left_after(limit.message_no));
        let not_deleted = it.unread.saturating_sub(counted.gone.max(gone.len() as u64));
        let visible = limits.fold(not_deleted, u64::min);
        if visible < not_deleted {
            mentioning.retain(|no| left_after(*no) < visible);
        }
        it.unread_visible = visible;
        it.unread_mentions = (counted.mentions + mentioning.len() as u64).min(visible);
        Ok(())
    }
}
