//! Reads threads. A reply is a message whose target is the thread's first message, so all thread data comes from the
//! log.

use tertulia_connect::sql;
use tertulia_shard_map::{Epoch, Slot};
use tertulia_wire::{
    client::ThreadMark,
    cluster::{HistoryEvents, HistoryRange, Reader, ThreadRead, ThreadRecord, ThreadsRead},
    limits::{HISTORY_PAGE_BYTES, THREADS_EVENTS_MAX, THREADS_MAX},
};

use crate::store::{
    MemberKey, Store, StoreError, column,
    connections::meter::Query,
    conversation::history::{
        READER_VIEW_COLUMNS, events_among, found_history, history, owned, owner, page_bytes, view, view_of,
    },
    conversation::record::record_columns,
    conversation::responses::{page, response_columns, shown},
    counter, event_column,
};

/// Message `$10` by the partition's index on (id), and a page of its replies by the index of targets. If retention has deleted
/// the message's row, its `seq` is at most `removed_seq`. Shadowed messages are for their sender and the app.
macro_rules! thread {
    ($range:literal) => {
        concat!(
            "(SELECT * FROM (SELECT * FROM event f WHERE f.slot = $1 AND f.id = $10 \
              UNION ALL (SELECT * FROM event y WHERE y.slot = $1 AND y.conversation_id = $5 AND target_role(y.kind, y.body) = 1 \
                  AND y.target_seq = (SELECT f.seq FROM event f WHERE f.slot = $1 AND f.id = $10 AND (f.conversation_id = $5) IS true) \
                  AND (y.kind = @message OR y.sender_id = $6 OR $7 = @as_app) AND y.seq + 0 BETWEEN head.first_seq AND head.last_seq AND ",
            $range,
            " LIMIT $9) \
              UNION ALL SELECT * FROM event y WHERE y.slot = $1 AND y.conversation_id = $5 AND y.target_id = $10 \
                  AND y.target_seq BETWEEN 1 AND (SELECT c.removed_seq FROM conversation c WHERE c.slot = $1 AND c.id = $5) OFFSET 0) t \
          WHERE t.kind = @message OR t.kind = @shadowed_message AND (t.sender_id = $6 OR $7 = @as_app))"
        )
    };
}
const THREAD_AFTER: &str = sql!(history!(
    "e.seq",
    "true",
    events_among!(thread!("y.seq + 0 > $8 ORDER BY y.seq + 0"), "e.seq > $8 ORDER BY e.seq")
));
pub(in crate::store) const THREAD_BEFORE: &str = sql!(history!(
    "e.seq DESC",
    "true",
    events_among!(thread!("y.seq + 0 < $8 ORDER BY y.seq + 0 DESC"), "e.seq < $8 ORDER BY e.seq DESC")
));

/// The newest `$11` events and the first messages by the partition's index on (conversation_id, seq), replies by its
/// index of targets. `$8` and `$9` are the reader's read marks per thread, and `$10` is the default. A
/// deleted message without a sender stands in for a first message that the reader may not read. An imported reply
/// counts as read by the conversation's read mark, because an import has no marks for threads. `$13` is that mark if
/// `member` lacks it.
pub(in crate::store) const THREADS: &str = sql!(concat!(
    "SELECT head.owner, head.first_seq, head.last_seq, head.log_seq, head.log_id, head.emptyings, ",
    record_columns!(of_message),
    response_columns!("$5"),
    ", (SELECT count(*) FROM unnest(e.of_others) AS reply \
        WHERE reply > greatest(e.read, ($9::bigint[])[array_position($8::bigint[], e.seq)], $10)) AS unread FROM ",
    view!("$5"),
    page!(
        "$5",
        "true",
        "SELECT f.*, lately.newest, replies.* \
         FROM (SELECT x.target_seq, x.target_id, max(x.seq) AS newest FROM event x WHERE x.slot = $1 AND x.conversation_id = $5 \
                   AND x.seq > greatest(head.last_seq - $11, head.first_seq - 1) AND x.kind = @message AND x.target_id IS NOT NULL GROUP BY 1, 2) lately \
         CROSS JOIN LATERAL (SELECT ",
        record_columns!(of_message),
        ", e.reply_count, e.reaction_emojis, e.reaction_counts, e.voter_count, e.poll_closed, e.poll_round \
             FROM event e WHERE e.slot = $1 AND e.conversation_id = $5 AND e.seq = lately.target_seq AND lately.target_seq >= head.first_seq \
             UNION ALL SELECT lately.target_id, $5, lately.target_seq, 0, 1::smallint, '00000000-0000-0000-0000-000000000000', \
                 committed_at_ms(lately.target_id), '', '', NULL, NULL, NULL, committed_at_ms(lately.target_id), NULL, false, false, false, \
                 NULL, NULL, NULL, NULL, NULL, NULL \
             WHERE lately.target_seq < head.first_seq LIMIT 1) f \
         CROSS JOIN LATERAL (SELECT array_agg(y.seq) FILTER (WHERE y.sender_id <> $6 AND NOT y.silent AND NOT (ascii(y.temp_id) = 1 AND y.seq <= \
                                        (SELECT greatest(m.read_seq, $13) FROM @readers_ever m WHERE m.slot = $1 AND m.conversation_id = $5 AND m.user_id = $6))) AS of_others, \
                                    bool_or(y.sender_id = $6) AS has_own, \
                                    max(y.seq) FILTER (WHERE y.sender_id = $6 AND NOT y.on_behalf AND NOT y.keeps_unread) AS read FROM ( \
                             SELECT * FROM event y WHERE y.slot = $1 AND y.conversation_id = $5 AND y.target_seq = f.seq AND y.kind = @message \
                               AND target_role(y.kind, y.body) = 1 \
                               AND y.seq + 0 >= head.first_seq ORDER BY y.seq + 0) y) replies \
         WHERE f.sender_id = $6 OR replies.has_own ORDER BY lately.newest DESC LIMIT $12"
    ),
    " ORDER BY e.newest DESC"
));

impl Store {
    /// As [`history`](Self::history), of one message and its replies.
    pub async fn thread(
        &self,
        slot: Slot,
        epoch: Epoch,
        read: &ThreadRead,
    ) -> Result<Option<HistoryEvents>, StoreError> {
        let ThreadRead { history, message } = read;
        let (sql, bound) = match history.range {
            HistoryRange::After(seq) => (THREAD_AFTER, seq.get()),
            HistoryRange::Before(seq) => (THREAD_BEFORE, seq.get()),
            HistoryRange::Latest => (THREAD_BEFORE, u64::MAX),
        };
        let bound = i64::try_from(bound).unwrap_or(i64::MAX);
        let (query, limit, message) = ((Query::Threads, sql), i64::from(history.limit) + 1, event_column(*message));
        let rows = self
            .read_as(query, (slot, epoch), history.conversation, history.reader, &[&bound, &limit, &message])
            .await?;
        Ok(found_history(&rows, history)?.map(|found| found.page))
    }

    /// `None` if the user is not a member.
    pub async fn threads(
        &self,
        slot: Slot,
        epoch: Epoch,
        read: &ThreadsRead,
    ) -> Result<Option<Vec<ThreadRecord>>, StoreError> {
        let columns = |mark: &ThreadMark| (column(mark.thread_seq.get()), column(mark.read_seq.get()));
        let (firsts, marks): (Vec<i64>, Vec<i64>) = read.marks.iter().map(columns).unzip();
        let floor = column(ThreadMark::floor(&read.marks).get());
        let (events, limit) = (i64::from(THREADS_EVENTS_MAX), THREADS_MAX as i64);
        let (query, reader) = ((Query::Threads, THREADS), Reader::Member(read.user));
        let ahead = self.unwritten_marks.get(MemberKey { slot, conversation: read.conversation, user: read.user });
        let ahead = ahead.map_or(0, |(_, it)| column(it.standing.read_seq.get()));
        let rows = self
            .read_as(
                query,
                (slot, epoch),
                read.conversation,
                reader,
                &[&firsts, &marks, &floor, &events, &limit, &ahead],
            )
            .await?;
        if view_of(owned(&rows)?)?.is_none() {
            return Ok(None);
        }
        let (mut threads, mut bytes) = (Vec::new(), 0);
        for row in &rows {
            if bytes > HISTORY_PAGE_BYTES || row.try_get::<_, Option<i64>>("seq")?.is_none() {
                break;
            }
            let first = shown(row, READER_VIEW_COLUMNS)?;
            bytes += page_bytes(&first);
            threads.push(ThreadRecord { first, unread: counter(row.try_get("unread")?) });
        }
        Ok(Some(threads))
    }
}
