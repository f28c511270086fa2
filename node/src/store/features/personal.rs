//! Reads for exports, erasures and merges: their jobs, and one user's data in a slot. `lane::personal` writes.

use tertulia_connect::sql;
use tertulia_shard_map::{ConversationId, Epoch, ReportId, Seq, Slot, UserId};
use tertulia_wire::{
    EventKind, GroupBody, Open,
    client::ConversationSettings,
    cluster::{ERASURES_PAGE_MAX, Involvement, Party, PersonalJob, PersonalJobKind, PersonalReply},
    decode_group, encode_group,
    reports::{ReportKind, ReportRecord},
};
use tokio::time::timeout;
use tokio_postgres::Row;
use uuid::Uuid;

use crate::store::{
    REPLY_TIMEOUT, Store, StoreError, column,
    connections::meter::Query,
    conversation::history::{owned, owner},
    conversation::record::{open, record, record_columns},
    conversation_column, conversation_from, counter,
    features::reports::{Case, case, report_column},
    slot_column, user_column, user_from,
};

/// The most conversations that one call scans.
const CONVERSATIONS_AT_ONCE: usize = 1000;
/// The most events that one call scans, and the most that it returns. The latter fit in a frame even at maximum size.
const STRETCH: u64 = 4096;
const EVENTS_AT_ONCE: usize = 64;

/// The jobs of one kind for a range of users, by primary key.
const JOBS: &str = concat!(
    "SELECT ",
    owner!(),
    ", j.* FROM (VALUES (1)) one LEFT JOIN (SELECT j.user_id, j.kind, j.started_at_ms, j.ended_at_ms, j.progress \
         FROM personal_job j WHERE j.slot = $1 AND j.kind = $5 AND j.user_id BETWEEN $6 AND $7 \
         ORDER BY j.user_id LIMIT $8) j ON true ORDER BY j.user_id"
);
/// Uses primary keys. The order by `temp_id` selects the index on (conversation_id, sender_id, temp_id).
macro_rules! conversations {
    ($candidates:literal) => {
        concat!(
            "SELECT ",
            owner!(),
            ", c.id, (SELECT true FROM event e WHERE e.slot = $1 AND e.conversation_id = c.id AND e.sender_id = $5 \
                      ORDER BY e.temp_id LIMIT 1), m.joined_seq, \
                 CASE WHEN NOT m.blocks_peer THEN NULL WHEN c.direct_lo = m.user_id THEN c.direct_hi \
                      WHEN c.direct_hi = m.user_id THEN c.direct_lo END, \
                 (SELECT b.at_ms FROM ban b WHERE b.slot = $1 AND b.conversation_id = c.id AND b.user_id = $5), \
                 (belongs_to(c.settings) = $5) IS true, \
                 (c.floor_seq > 0 AND (EXISTS (SELECT 1 FROM @readers_ever r WHERE r.slot = $1 AND r.conversation_id = c.id AND r.user_id = $5 OFFSET 0) \
                     OR EXISTS (SELECT 1 FROM involvement i WHERE i.slot = $1 AND i.user_id = $5 AND i.conversation_id = c.id OFFSET 0))) IS true \
             FROM (VALUES (1)) one \
             LEFT JOIN (SELECT c.id, c.direct_lo, c.direct_hi, c.deleted_seq, c.settings, c.floor_seq FROM ",
            $candidates,
            " LIMIT $7) c ON true \
             LEFT JOIN @readers_ever m ON m.slot = $1 AND m.conversation_id = c.id AND m.user_id = $5 \
                 AND (m.left_seq IS NULL OR c.direct_lo IS NOT NULL AND m.left_seq = c.deleted_seq) \
             ORDER BY c.id"
        )
    };
}
const ALL_CONVERSATIONS: &str = sql!(conversations!("conversation c WHERE c.slot = $1 AND c.id >= $6 ORDER BY c.id"));
const OWN_CONVERSATIONS: &str = sql!(conversations!(
    "involvement v, LATERAL (SELECT * FROM conversation x WHERE x.slot = $1 AND x.id = v.conversation_id LIMIT 1) c \
     WHERE v.slot = $1 AND v.user_id = $5 AND v.conversation_id >= $6 ORDER BY v.conversation_id"
));
const INDEX: &str = concat!("SELECT ", owner!(), ", index_involvements($1, $5)");
/// Uses the partition's index on (conversation_id, seq).
const EVENTS: &str = sql!(concat!(
    "SELECT ",
    owner!(),
    ", (SELECT l.seq FROM event l WHERE l.slot = $1 AND l.conversation_id = $6 ORDER BY l.seq DESC LIMIT 1), \
       (SELECT c.floor_seq FROM conversation c WHERE c.slot = $1 AND c.id = $6), ",
    record_columns!(),
    " FROM (VALUES (1)) one LEFT JOIN (SELECT * FROM event e WHERE e.slot = $1 AND e.conversation_id = $6 \
         AND e.seq > $7 AND e.seq <= $8 AND coalesce(e.sender_id = $5, \
             CASE WHEN $10 THEN position('asked_at_ms'::bytea IN e.body) > 0 ELSE e.kind IN (@created, @updated) END) \
         ORDER BY e.seq LIMIT $9) e ON true ORDER BY e.seq"
));
/// Uses the primary key.
const REPORTS: &str = concat!(
    "SELECT ",
    owner!(),
    ", r.* FROM (VALUES (1)) one LEFT JOIN (SELECT * FROM report x WHERE x.slot = $1 AND x.id > $6 AND x.user_id = $5 \
         AND x.kind <> 'removal' ORDER BY x.id LIMIT 16) r ON true ORDER BY r.id"
);
/// Uses the primary key.
const PARTIES: &str = sql!(concat!(
    "SELECT ",
    owner!(),
    ", m.user_id, m.blocks_peer, (SELECT c.settings FROM conversation c WHERE c.slot = $1 AND c.id = $5) \
     FROM (VALUES (1)) one LEFT JOIN (SELECT x.user_id, x.blocks_peer FROM @readers_ever x \
         WHERE x.slot = $1 AND x.conversation_id = $5 AND (x.left_seq IS NULL \
             OR x.left_seq = (SELECT c.deleted_seq FROM conversation c WHERE c.slot = $1 AND c.id = $5)) LIMIT 2) m ON true"
));

/// The events that [`Store::stretch`] returns.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EventFilter {
    SentBy(UserId),
    /// Those that create the conversation or update it.
    Settings,
    /// Those with `answer`, and any that has the name of one of its fields in its text.
    Answers,
}

impl Store {
    /// The present members of a direct conversation, or its last ones if it is deleted.
    pub async fn parties(
        &self,
        (slot, epoch): (Slot, Epoch),
        conversation: ConversationId,
    ) -> Result<Vec<Party>, StoreError> {
        let conversation = conversation_column(conversation);
        let rows = self.ask(Query::Personal, PARTIES, &self.claim(slot, epoch).and(&[&conversation])).await?;
        if owned(&rows)?.try_get::<_, Option<Uuid>>(1)?.is_none() {
            return Ok(Vec::new());
        }
        let settings: Open<ConversationSettings> = open(owned(&rows)?, 3)?;
        let must_encrypt = settings.get().is_some_and(|it| it.encrypted);
        rows.iter()
            .map(|row| Ok(Party { user: user_from(row.try_get(1)?), blocks_peer: row.try_get(2)?, must_encrypt }))
            .collect()
    }

    /// A page of the user's own reports, without moderators' notes or other users' text.
    pub async fn own_reports(
        &self,
        (slot, epoch): (Slot, Epoch),
        user: UserId,
        after: Option<ReportId>,
    ) -> Result<Vec<ReportRecord>, StoreError> {
        let (owner, after) = (user_column(user), after.map_or(Uuid::nil(), report_column));
        let rows = self.ask(Query::Personal, REPORTS, &self.claim(slot, epoch).and(&[&owner, &after])).await?;
        if owned(&rows)?.try_get::<_, Option<Uuid>>("id")?.is_none() {
            return Ok(Vec::new());
        }
        let mut own = Vec::new();
        for row in &rows {
            if let Case::Report(mut report) = case(row)? {
                let is_held = report.summary.kind == ReportKind::Held;
                report.evidence = report.evidence.take().filter(|_| is_held);
                report.evidence.iter_mut().for_each(|evidence| evidence.messages.retain(|it| it.sender == user));
                own.push(ReportRecord { note: None, ..*report });
            }
        }
        Ok(own)
    }

    /// The jobs of the users from `first` to `last`; at most [`ERASURES_PAGE_MAX`].
    pub async fn personal_jobs(
        &self,
        (slot, epoch): (Slot, Epoch),
        kind: PersonalJobKind,
        (first, last): (UserId, UserId),
    ) -> Result<Vec<PersonalJob>, StoreError> {
        let (kind, first, last, limit) = (kind as i16, user_column(first), user_column(last), ERASURES_PAGE_MAX as i64);
        let rows =
            self.ask(Query::Personal, JOBS, &self.claim(slot, epoch).and(&[&kind, &first, &last, &limit])).await?;
        if owned(&rows)?.try_get::<_, Option<Uuid>>(1)?.is_none() {
            return Ok(Vec::new());
        }
        rows.iter().map(|row| job(row, 1)).collect()
    }

    /// When each slot has a job due next, in their order.
    pub async fn next_personal_jobs(&self, slots: &[Slot]) -> Result<Vec<Option<i64>>, StoreError> {
        let slots: Vec<i32> = slots.iter().copied().map(slot_column).collect();
        let client = self.reader().await?;
        let rows = timeout(REPLY_TIMEOUT, client.query("SELECT next_personal_jobs($1)", &[&slots])).await;
        rows.map_err(|_| StoreError::Unavailable(None))??.iter().map(|row| Ok(row.try_get(0)?)).collect()
    }

    /// A page of the slot's conversations in which the user has data. Until the slot's index is complete, each call
    /// scans a page of all conversations and indexes them.
    pub async fn involvements(
        &self,
        (slot, epoch): (Slot, Epoch),
        user: UserId,
        after: Option<ConversationId>,
    ) -> Result<PersonalReply, StoreError> {
        let first = Uuid::from_u128(after.map_or(0, |after| after.to_u128().saturating_add(1)));
        let (user, limit) = (user_column(user), CONVERSATIONS_AT_ONCE as i64);
        let claim = self.claim(slot, epoch);
        let indexed = self.ask(Query::Personal, INDEX, &claim.and(&[&(CONVERSATIONS_AT_ONCE as i32)])).await?;
        let statement = if owned(&indexed)?.try_get(1)? { OWN_CONVERSATIONS } else { ALL_CONVERSATIONS };
        let rows = self.ask(Query::Personal, statement, &claim.and(&[&user, &first, &limit])).await?;
        owned(&rows)?;
        let (mut found, mut last) = (Vec::new(), None);
        for row in &rows {
            last = row.try_get::<_, Option<Uuid>>(1)?.map(conversation_from);
            let has_events = row.try_get::<_, Option<bool>>(2)?.is_some();
            let joined_seq = row.try_get::<_, Option<i64>>(3)?.map(|seq| Seq::new(counter(seq)));
            let blocks = row.try_get::<_, Option<Uuid>>(4)?.map(user_from);
            let banned_at_ms: Option<i64> = row.try_get(5)?;
            let belongs_to_user: bool = row.try_get(6)?;
            // The user's events may have expired while an agent's answer to one of them still exists.
            let may_have_expired_events: bool = row.try_get(7)?;
            let is_involved = has_events
                || joined_seq.is_some()
                || banned_at_ms.is_some()
                || belongs_to_user
                || may_have_expired_events;
            if let Some(conversation) = last.filter(|_| is_involved) {
                found.push(Involvement { conversation, has_events, joined_seq, blocks, banned_at_ms });
            }
        }
        Ok(PersonalReply::Conversations { found, next: last.filter(|_| rows.len() == CONVERSATIONS_AT_ONCE) })
    }

    /// The user's events in a stretch of a log. Without a user: everybody's updates of the settings.
    pub async fn stretch(
        &self,
        (slot, epoch): (Slot, Epoch),
        filter: EventFilter,
        conversation: ConversationId,
        after: Seq,
    ) -> Result<PersonalReply, StoreError> {
        let end = after.get().saturating_add(STRETCH);
        let user = if let EventFilter::SentBy(user) = filter { Some(user_column(user)) } else { None };
        let (conversation, of_answers) = (conversation_column(conversation), filter == EventFilter::Answers);
        let (from, to, limit) = (column(after.get()), column(end), EVENTS_AT_ONCE as i64);
        let claim = self.claim(slot, epoch);
        let rows = self
            .ask(Query::Personal, EVENTS, &claim.and(&[&user, &conversation, &from, &to, &limit, &of_answers]))
            .await?;
        let head = owned(&rows)?;
        let last_seq = head.try_get::<_, Option<i64>>(1)?.map_or(0, counter);
        let floor_seq = head.try_get::<_, Option<i64>>(2)?.map_or(0, counter);
        let mut events = match head.try_get::<_, Option<Uuid>>(3)? {
            Some(_) => rows.iter().map(|row| record(row, 3)).collect::<Result<Vec<_>, _>>()?,
            None => Vec::new(),
        };
        // Events up to the retention floor have expired, even if the sweeper has not emptied them yet.
        for event in events.iter_mut().filter(|event| event.seq.get() <= floor_seq) {
            match event.kind {
                EventKind::Created | EventKind::Renamed | EventKind::Updated => {
                    let body = decode_group(&event.body).unwrap_or_default();
                    event.body = encode_group(&GroupBody { name: None, settings: Open::default(), ..body });
                }
                kind if kind.is_of_groups() => {}
                _ => event.body.clear(),
            }
        }
        let up_to = events.get(EVENTS_AT_ONCE - 1).map_or(Seq::new(end.min(last_seq)), |last| last.seq);
        Ok(PersonalReply::Events { events, up_to, has_more: up_to.get() < last_seq })
    }
}

/// Reads user, kind, start, end and progress from column `first` on.
pub(in crate::store) fn job(row: &Row, first: usize) -> Result<PersonalJob, StoreError> {
    let number: i16 = row.try_get(first + 1)?;
    let kind = PersonalJobKind::ALL.into_iter().find(|kind| *kind as i16 == number);
    Ok(PersonalJob {
        user: user_from(row.try_get(first)?),
        kind: kind.ok_or(StoreError::Unreadable("the kind of a job"))?,
        started_at_ms: row.try_get(first + 2)?,
        ended_at_ms: row.try_get(first + 3)?,
        progress: open(row, first + 4)?,
    })
}
