//! Reads a conversation's events. Each statement checks slot ownership and the reader's access in
//! the same snapshot as the read.

use tertulia_connect::sql;
use tertulia_shard_map::{ConversationId, Epoch, EventId, Seq, Slot};
use tertulia_wire::{
    EventRecord,
    cluster::{GroupSize, HistoryBatchRead, HistoryEvents, HistoryFrom, HistoryOf, HistoryRange, HistoryRead, Reader},
    limits::{HISTORY_PAGE_BYTES, HISTORY_PAGE_MAX},
};
use tokio_postgres::{Row, types::ToSql};
use uuid::Uuid;

use crate::store::{
    Store, StoreError, column,
    connections::keys::{Key, Value},
    connections::meter::Query,
    conversation::record::record_columns,
    conversation::responses::{page, response_columns, shown},
    conversation_column, conversation_from, counter, event_from, user_column,
};

/// Whether this node owns slot `$1` at epoch `$2`. By primary key.
macro_rules! owner {
    () => {
        "EXISTS (SELECT 1 FROM slot_fence f WHERE f.slot = $1 AND f.epoch = $2 AND f.node = $3 AND f.incarnation = $4)"
    };
}

/// The first seq that the reader may read, from the conversation `c` and the reader's membership `m`. NULL if there is
/// none. `$7`: see [`reader_columns`].
macro_rules! first_seq {
    () => {
        "CASE WHEN $7 >= @as_app THEN coalesce(c.floor_seq, 0) + 1 \
              WHEN m.joined_seq IS NOT NULL AND ($7 = @as_mailbox OR @m_may_read) \
              THEN greatest(@m_granted_seq, c.floor_seq + 1, CASE WHEN $7 = @as_member THEN m.cleared_seq + 1 END) END"
    };
}

/// Whether this node owns the slot, which seqs the reader may read, and the conversation's newest event. `readable_slot` is
/// NULL unless there is something to read.
macro_rules! view {
    ($conversation:literal) => {
        concat!(
            "(SELECT *, CASE WHEN owner AND first_seq <= last_seq THEN $1 END AS readable_slot FROM (SELECT ",
            owner!(),
            " AS owner, ",
            $crate::store::conversation::history::first_seq!(),
            " AS first_seq, \
                    least(CASE WHEN $7 < @as_app THEN m.left_seq END, l.seq) AS last_seq, l.seq AS log_seq, l.id AS log_id, c.emptyings \
               FROM (VALUES (1)) one LEFT JOIN conversation c ON c.slot = $1 AND c.id = ",
            $conversation,
            " LEFT JOIN @readers_ever m ON m.slot = $1 AND m.user_id = $6 AND m.conversation_id = ",
            $conversation,
            " LEFT JOIN newest_events($1, ",
            $conversation,
            ", 1) l ON true OFFSET 0) found) head "
        )
    };
}

/// The [`view!`], and the events of the query `$page` in `$order`. See [`page!`] for `$may_have_replies`.
macro_rules! history {
    ($order:literal, $may_have_replies:expr, $($page:expr),+) => {
        concat!(
            "SELECT head.owner, head.first_seq, head.last_seq, head.log_seq, head.log_id, head.emptyings, ",
            record_columns!(),
            response_columns!("$5"),
            " FROM ",
            view!("$5"),
            page!("$5", $may_have_replies, $($page),+),
            " ORDER BY ",
            $order
        )
    };
}

/// A page of the events in `$events` that match `$range`, which ends with their order.
macro_rules! events_among {
    ($events:expr, $range:literal) => {
        concat!(
            "SELECT * FROM ",
            $events,
            " e WHERE e.slot = $1 AND e.conversation_id = $5 AND e.seq BETWEEN head.first_seq AND head.last_seq AND ",
            $range,
            " LIMIT $9"
        )
    };
}

/// For a page without gaps. If it reaches the end of the log, it has all replies to its messages.
macro_rules! has_or_precedes_replies {
    () => {
        "max(p.seq) < head.log_seq OR bool_or(p.kind = @message AND p.target_seq IS NOT NULL)"
    };
}
pub(in crate::store) use {events_among, first_seq, history, owner, view};

/// The first `$9` events after `$8` or, if that is NULL, the last up to `$10`. Seqs are contiguous, so both are a range.
pub(in crate::store) const HISTORY: &str = sql!(history!(
    "CASE WHEN $8 IS NULL THEN -e.seq ELSE e.seq END",
    has_or_precedes_replies!(),
    "SELECT * FROM log_range(head.readable_slot, $5, greatest(head.first_seq - 1, $8::bigint), \
         least(head.last_seq, $10::bigint, CASE WHEN $8 IS NOT NULL THEN greatest(head.first_seq - 1, $8) + $9::bigint END), $9)"
));
/// The messages among the last `$8` events that are not deleted. Shadowed ones can fill at most half of a page.
const NEWEST_MESSAGES: &str = sql!(history!(
    "e.seq DESC",
    "true",
    events_among!(
        "event",
        "e.seq > head.last_seq - $8 AND e.deleted_at_ms IS NULL \
         AND (e.kind = @message OR e.kind = @shadowed_message AND e.seq > head.last_seq - $9::bigint / 2) ORDER BY e.seq DESC"
    )
));
/// The messages `$8` that are not deleted.
const SOME_MESSAGES: &str = sql!(history!(
    "e.seq",
    "true",
    events_among!(
        "event",
        "e.seq = ANY ($8::bigint[]) AND e.kind = @message AND e.deleted_at_ms IS NULL ORDER BY e.seq"
    )
));
const NEWEST_MESSAGES_EVENTS_MAX: u64 = 5_000;
/// The number of [`view!`] columns that precede an event's own.
pub(in crate::store) const READER_VIEW_COLUMNS: usize = 6;

/// The history of many conversations in one slot. Returns the events that fit in `$10` bytes, and a row without an event for a
/// conversation that has none to read.
pub(in crate::store) const HISTORY_BATCH: &str = sql!(concat!(
    "SELECT * FROM (SELECT head.owner, head.first_seq, head.last_seq, want.id AS conversation, ",
    record_columns!(),
    response_columns!("want.id"),
    ", want.ord, \
       sum(coalesce(octet_length(e.body), 0) + 64) OVER (ORDER BY want.ord, e.seq ROWS UNBOUNDED PRECEDING) AS bytes \
     FROM unnest($5::uuid[], $8::bigint[]) WITH ORDINALITY AS want (id, after, ord) CROSS JOIN LATERAL ",
    view!("want.id"),
    page!(
        "want.id",
        has_or_precedes_replies!(),
        "SELECT x.* FROM greatest(head.first_seq - 1, least(coalesce(want.after, head.last_seq - $9), head.last_seq)) AS start, \
             log_range(head.readable_slot, want.id, start, least(head.last_seq, start + $9), $9) x"
    ),
    ") found WHERE bytes <= $10 ORDER BY ord, seq"
));
/// The number of columns of [`HISTORY_BATCH`] that precede an event's own.
const BATCH_COLUMNS: usize = 4;

/// Reads only the [`ReaderView`], without events.
const HEAD: &str = sql!(concat!(
    "SELECT head.owner, head.first_seq, head.last_seq, head.log_seq, head.log_id, head.emptyings FROM ",
    view!("$5")
));

/// Reads the [`ReaderView`], and the reader's own reactions to the messages `$8`. Uses primary keys.
pub(in crate::store) const READER_VIEW: &str = sql!(concat!(
    "SELECT head.owner, head.first_seq, head.last_seq, head.log_seq, head.log_id, head.emptyings, own.seqs, own.emojis FROM ",
    view!("$5"),
    "LEFT JOIN LATERAL (SELECT array_agg(r.message_seq) AS seqs, array_agg(r.emoji) AS emojis FROM unnest($8::bigint[]) AS message (seq) \
         CROSS JOIN LATERAL (SELECT * FROM reaction x WHERE x.slot = $1 AND x.conversation_id = $5 AND x.message_seq = message.seq \
                             AND x.user_id = $6 OFFSET 0) r \
         WHERE is_current(r.emoji, r.poll_round, (SELECT e.poll_round FROM event_at($1, $5, message.seq) e))) own ON true"
));

/// The seqs that a reader may read, and the conversation's current version, from one snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReaderView {
    pub first_seq: Seq,
    /// Less than `log_seq` if the reader has left.
    pub last_seq: Seq,
    pub log_seq: Seq,
    /// The newest event's id. Every change to the conversation, including members and reactions, changes either this or
    /// `emptyings`.
    pub log_id: EventId,
    /// How often content was removed without an event, as retention and erasure do.
    pub emptyings: u64,
}

/// A page as it is stored, and what its reader sees.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FoundHistory {
    pub page: HistoryEvents,
    pub view: ReaderView,
}

impl FoundHistory {
    /// The page, without the edits' content that its reader may not see.
    pub fn readable(mut self) -> HistoryEvents {
        self.page.events.iter_mut().for_each(|event| withhold(event, self.view.first_seq));
        self.page
    }
}

/// Empties the edit of a message that the reader may not read.
fn withhold(event: &mut EventRecord, first_seq: Seq) {
    if event.edits_before(first_seq) {
        event.body.clear();
    }
}

/// A reader's own reaction to a message.
pub type OwnReaction = (Seq, String);

/// What a reaction adds to a page beyond its emoji, in bytes.
const REACTION_BYTES: usize = 16;

/// The reader's id and access mode: 0 for a current member or follower, 1 for a mailbox, which also sees a former one's events,
/// 2 for the app, which sees everything, and 3 for a room's viewer.
fn reader_columns(reader: Reader) -> (Uuid, i32) {
    match reader {
        Reader::Member(user) => (user_column(user), 0),
        Reader::Mailbox(user) => (user_column(user), 1),
        Reader::App => (Uuid::nil(), 2),
        Reader::Viewer(user) => (user_column(user), 3),
    }
}

impl Store {
    /// A page of a conversation, in ascending order of seq. `None` if the reader may not read, or nothing is there.
    pub async fn history(
        &self,
        slot: Slot,
        epoch: Epoch,
        read: &HistoryRead,
    ) -> Result<Option<FoundHistory>, StoreError> {
        let (after, last) = match read.range {
            HistoryRange::After(seq) => (Some(seq), None),
            HistoryRange::Before(seq) => (None, Some(Seq::new(seq.get().saturating_sub(1)))),
            HistoryRange::Latest => (None, None),
        };
        let mut key = self.reader_key((slot, epoch), read.conversation, read.reader);
        key.extend([after.into(), Value::counter(Some(u64::from(read.limit) + 1)), last.into()]);
        // Only older pages go to a standby. The newest has often just changed, so a standby would lag. A single event, as for
        // a webhook, is new too.
        if read.range != HistoryRange::Latest && read.limit > 1 {
            let of_primary = async {
                let rows =
                    self.read_as((Query::Sight, HEAD), (slot, epoch), read.conversation, read.reader, &[]).await?;
                view_of(owned(&rows)?)
            };
            let same = |rows: &[Row], view: &Option<ReaderView>| {
                let found = found_history(rows, read).ok()?;
                (found.as_ref().map(|found| found.view) == *view).then_some(found)
            };
            if let Some(found) = self.by_standby((Query::History, HISTORY), &key, of_primary, same).await? {
                return Ok(found);
            }
        }
        found_history(&self.ask_page(read.reader.user(), (Query::History, HISTORY), key, read.limit).await?, read)
    }

    /// Like the latest page of [`history`](Self::history), but only with messages.
    pub async fn newest_messages(
        &self,
        at: (Slot, Epoch),
        conversation: ConversationId,
        limit: u32,
    ) -> Result<Option<HistoryEvents>, StoreError> {
        let read = HistoryRead { conversation, reader: Reader::App, range: HistoryRange::Latest, limit };
        let (events, fetch) = (column(NEWEST_MESSAGES_EVENTS_MAX), i64::from(limit) + 1);
        let rows =
            self.read_as((Query::History, NEWEST_MESSAGES), at, conversation, read.reader, &[&events, &fetch]).await?;
        Ok(found_history(&rows, &read)?.map(|FoundHistory { mut page, view }| {
            page.has_more |= view.first_seq.get() + NEWEST_MESSAGES_EVENTS_MAX <= view.last_seq.get();
            page
        }))
    }

    /// These messages, as far as they are not deleted and fit in a page.
    pub async fn messages(
        &self,
        at: (Slot, Epoch),
        conversation: ConversationId,
        seqs: &[Seq],
    ) -> Result<Option<HistoryEvents>, StoreError> {
        let (range, limit) = (HistoryRange::After(Seq::ZERO), seqs.len() as u32);
        let read = HistoryRead { conversation, reader: Reader::App, range, limit };
        let (seqs, fetch) = (Vec::from_iter(seqs.iter().map(|seq| column(seq.get()))), i64::from(limit));
        let rows =
            self.read_as((Query::History, SOME_MESSAGES), at, conversation, read.reader, &[&seqs, &fetch]).await?;
        Ok(found_history(&rows, &read)?.map(|found| found.page))
    }

    /// The events after a given seq in each of several conversations, in request order. Omits conversations that the
    /// reader may not read, or that do not fit in the page.
    pub async fn history_batch(
        &self,
        slot: Slot,
        epoch: Epoch,
        read: &HistoryBatchRead,
    ) -> Result<Vec<HistoryOf>, StoreError> {
        let (user, kind) = reader_columns(read.reader);
        let ids: Vec<Uuid> = read.conversations.iter().map(|it| conversation_column(it.conversation)).collect();
        let after = |it: &HistoryFrom| it.after.map(|seq| column(seq.get().min(i64::MAX as u64)));
        let after: Vec<Option<i64>> = read.conversations.iter().map(after).collect();
        let (limit, bytes) = (i64::from(read.limit.clamp(1, HISTORY_PAGE_MAX)), HISTORY_PAGE_BYTES as i64);
        let claim = self.claim(slot, epoch);
        let params = claim.and(&[&ids, &user, &kind, &after, &limit, &bytes]);
        let rows = self.ask_for(read.reader.user(), Query::HistoryBatch, HISTORY_BATCH, &params).await?;
        let mut found: Vec<HistoryOf> = Vec::new();
        for row in &rows {
            if !row.try_get::<_, bool>(0)? {
                return Err(StoreError::NotOwner);
            }
            let (Some(first_seq), Some(last_seq)) =
                (row.try_get::<_, Option<i64>>(1)?, row.try_get::<_, Option<i64>>(2)?)
            else {
                continue;
            };
            let (conversation, last_seq) = (conversation_from(row.try_get(3)?), Seq::new(counter(last_seq)));
            if found.last().is_none_or(|it| it.conversation != conversation) {
                let history = HistoryEvents { events: Vec::new(), has_more: false, last_seq };
                found.push(HistoryOf { conversation, history });
            }
            let Some(HistoryOf { history, .. }) = found.last_mut() else { continue };
            if row.try_get::<_, Option<Uuid>>(BATCH_COLUMNS)?.is_none() {
                continue;
            }
            let mut record = shown(row, BATCH_COLUMNS)?;
            withhold(&mut record, Seq::new(counter(first_seq)));
            // Seqs are contiguous, so a lower one means that more events follow.
            history.has_more = record.seq < last_seq;
            history.events.push(record);
        }
        Ok(found)
    }

    /// What the reader would see now, without the events, and the reader's own reactions to the messages in `reacted`.
    /// `None` as for [`history`](Self::history).
    pub async fn view(
        &self,
        slot: Slot,
        epoch: Epoch,
        read: &HistoryRead,
        reacted: &[Seq],
    ) -> Result<Option<(ReaderView, Vec<OwnReaction>)>, StoreError> {
        let reacted = Vec::from_iter(reacted.iter().map(|seq| column(seq.get())));
        let query = (Query::Sight, READER_VIEW);
        let rows = self.read_as(query, (slot, epoch), read.conversation, read.reader, &[&reacted]).await?;
        let row = owned(&rows)?;
        let Some(view) = view_of(row)? else { return Ok(None) };
        let seqs: Vec<i64> = row.try_get::<_, Option<_>>(READER_VIEW_COLUMNS)?.unwrap_or_default();
        let emojis: Vec<String> = row.try_get::<_, Option<_>>(READER_VIEW_COLUMNS + 1)?.unwrap_or_default();
        let own = seqs.into_iter().map(|seq| Seq::new(counter(seq))).zip(emojis).collect();
        Ok(Some((view, own)))
    }

    /// The first parameters of a statement for [`ask_alone`](Self::ask_alone), as for [`read_as`](Self::read_as).
    pub(in crate::store) fn reader_key(&self, at: (Slot, Epoch), conversation: ConversationId, reader: Reader) -> Key {
        let (user, kind) = reader_columns(reader);
        self.key(at, &[conversation.into(), Value::Id(user), Value::Int(kind)])
    }

    /// A statement whose first parameters are slot, epoch, owner, conversation and reader.
    pub(in crate::store) async fn read_as(
        &self,
        (query, sql): (Query, &str),
        (slot, epoch): (Slot, Epoch),
        conversation: ConversationId,
        reader: Reader,
        rest: &[&(dyn ToSql + Sync)],
    ) -> Result<Vec<Row>, StoreError> {
        let (claim, conversation) = (self.claim(slot, epoch), conversation_column(conversation));
        let (user, kind) = reader_columns(reader);
        let mut params = claim.and(&[&conversation, &user, &kind]);
        params.all.extend_from_slice(rest);
        self.ask_for(reader.user(), query, sql, &params).await
    }
}

pub(in crate::store) fn found_history(rows: &[Row], read: &HistoryRead) -> Result<Option<FoundHistory>, StoreError> {
    let Some(view) = view_of(owned(rows)?)? else { return Ok(None) };
    let mut events = Vec::with_capacity(rows.len().min(read.limit as usize));
    let (mut bytes, mut has_more) = (0, false);
    for row in rows {
        if row.try_get::<_, Option<Uuid>>(READER_VIEW_COLUMNS)?.is_none() {
            break;
        }
        let record = shown(row, READER_VIEW_COLUMNS)?;
        bytes += page_bytes(&record);
        if events.len() == read.limit as usize || (bytes > HISTORY_PAGE_BYTES && !events.is_empty()) {
            has_more = true;
            break;
        }
        events.push(record);
    }
    if !matches!(read.range, HistoryRange::After(_)) {
        events.reverse();
    }
    Ok(Some(FoundHistory { page: HistoryEvents { events, has_more, last_seq: view.last_seq }, view }))
}

/// Returns the first row, or `NotOwner` if its first column shows that this node does not own the slot.
pub(in crate::store) fn owned(rows: &[Row]) -> Result<&Row, StoreError> {
    let head = rows.first().ok_or(StoreError::Unreadable("head"))?;
    if head.try_get::<_, bool>(0)? { Ok(head) } else { Err(StoreError::NotOwner) }
}

/// `None` if the reader may not read, or nothing is there.
pub(in crate::store) fn view_of(row: &Row) -> Result<Option<ReaderView>, StoreError> {
    let seq = |index| row.try_get::<_, Option<i64>>(index).map(|seq| seq.map(|seq| Seq::new(counter(seq))));
    let (Some(first_seq), Some(last_seq), Some(log_seq)) = (seq(1)?, seq(2)?, seq(3)?) else { return Ok(None) };
    let (log_id, emptyings) = (event_from(row.try_get(4)?), row.try_get::<_, Option<i64>>(5)?.map_or(0, counter));
    Ok(Some(ReaderView { first_seq, last_seq, log_seq, log_id, emptyings }))
}

pub fn page_bytes(record: &EventRecord) -> usize {
    let reactions = record.since.iter().flat_map(|since| &since.reactions);
    record.body.len() + reactions.map(|it| it.emoji.len() + REACTION_BYTES).sum::<usize>()
}

pub(in crate::store) fn size(large: bool) -> GroupSize {
    if large { GroupSize::Large } else { GroupSize::Small }
}
