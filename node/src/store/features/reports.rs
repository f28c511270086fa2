//! Reads reports and removals. `lane::reports` writes them.

use tertulia_connect::sql;
use tertulia_shard_map::{ConversationId, Epoch, ReportId, Slot, UserId};
use tertulia_wire::{
    Open, ReactionBody, ReactionChange,
    client::{ErrorCode, ReportReason},
    cluster::AddedReaction,
    cluster::{ReportOrder, ReportsRead, WrittenPage, WrittenRead},
    decode_reaction,
    reports::{
        Evidence, Removal, ReportKind, ReportOutcome, ReportRecord, ReportState, ReportSummary, Resolution,
        decode_evidence,
    },
};
use tokio::time::timeout;
use tokio_postgres::{Row, types::ToSql};
use uuid::Uuid;

use crate::store::{
    REPLY_TIMEOUT, Store, StoreError,
    connections::meter::Query,
    conversation::history::{owned, owner},
    conversation_column, conversation_from, counter, event_from, slot_column, user_column, user_from,
};

/// The `kind` and the `state` of a removal.
pub(in crate::store) const REMOVAL: &str = "removal";
/// The most removals that are listed for a user.
const REMOVALS_LISTED: i64 = 50;
/// Events that one page of [`Store::written`] looks at.
const WRITTEN_PAGE: i64 = 100;
/// By how much the clocks of two nodes may differ.
const SKEW_MS: i64 = 60_000;

/// Uses the primary key.
const BY_ID: &str =
    concat!("SELECT ", owner!(), ", r.* FROM (VALUES (1)) one LEFT JOIN report r ON r.slot = $1 AND r.id = $5");
/// Reads by (subject_id, state, created_at_ms, id).
const REMOVALS: &str = concat!(
    "SELECT ",
    owner!(),
    ", r.* FROM (VALUES (1)) one LEFT JOIN LATERAL (SELECT * FROM report x WHERE x.slot = $1 AND x.subject_id = $5 \
         AND x.state = 'removal' ORDER BY x.created_at_ms DESC, x.id DESC LIMIT $6) r ON true"
);
/// Reads by (state, created_at_ms, id).
const OPEN: &str = "SELECT count(*), min(created_at_ms) FROM report WHERE state = 'open' AND created_at_ms < $1 AND slot_is_here(slot)";
const LIST: &str = "SELECT * FROM list_reports($1, $2, $3, $4, $5, $6, $7)";
/// Uses the partition's index on (conversation_id, sender_id, temp_id). A message that was deleted since the removal
/// began is listed: an earlier attempt may have deleted it without counting it.
const WRITTEN: &str = sql!(concat!(
    "SELECT ",
    owner!(),
    ", e.id, e.temp_id, e.kind IN (@message, @shadowed_message) AND e.created_at_ms BETWEEN $8 AND $9 AND coalesce(e.deleted_at_ms >= $10, true) AS is_wanted, \
       e.target_id, CASE WHEN e.kind = @reaction AND e.created_at_ms BETWEEN $8 AND $9 THEN e.body END AS reaction \
     FROM (VALUES (1)) one LEFT JOIN LATERAL (SELECT * FROM event x WHERE x.slot = $1 AND x.conversation_id = $5 AND x.sender_id = $6 \
         AND x.temp_id > $7 ORDER BY x.temp_id LIMIT $11) e ON true ORDER BY e.temp_id"
));
/// Uses the primary key.
const NEXT_CONVERSATION: &str = concat!(
    "SELECT ",
    owner!(),
    ", (SELECT i.conversation_id FROM inbox i WHERE i.slot = $1 AND i.user_id = $5 AND i.conversation_id > $6 \
        ORDER BY i.conversation_id LIMIT 1)"
);

/// A row of `report`. A removal that an admin has asked for is `by` them, and has their id as its `reason`.
#[derive(Debug, Clone)]
pub enum Case {
    Report(Box<ReportRecord>),
    Removal { removal: Removal, cursor: RemovalCursor, by: Option<UserId> },
}

/// The progress of a bulk removal of a user's messages.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RemovalCursor {
    /// The conversation being processed. `None` before the first one.
    pub conversation: Option<ConversationId>,
    /// The last `temp_id` processed in that conversation. `None` once it is done.
    pub after: Option<String>,
}

/// Reports and held messages that wait for a moderator.
pub struct OpenReports {
    pub count: u64,
    pub oldest_at_ms: i64,
}

impl Store {
    /// Those that were filed before this time, if there are any.
    pub async fn open_reports(&self, before_ms: i64) -> Result<Option<OpenReports>, StoreError> {
        let client = self.reader().await?;
        let row = timeout(REPLY_TIMEOUT, client.query_one(OPEN, &[&before_ms])).await;
        let row = row.map_err(|_| StoreError::Unavailable(None))??;
        let count = counter(row.try_get(0)?);
        Ok(row.try_get::<_, Option<i64>>(1)?.map(|oldest_at_ms| OpenReports { count, oldest_at_ms }))
    }

    /// Returns a row, and the hash of the payload that it was filed with.
    pub async fn case(&self, slot: Slot, epoch: Epoch, id: ReportId) -> Result<Option<(Case, i64)>, StoreError> {
        let rows = self.ask(Query::Reports, BY_ID, &self.claim(slot, epoch).and(&[&report_column(id)])).await?;
        let row = owned(&rows)?;
        row.try_get::<_, Option<i64>>("payload_hash")?.map(|hash| Ok((case(row)?, hash))).transpose()
    }

    /// The bulk removals of a user's messages, newest first.
    pub async fn removals(&self, slot: Slot, epoch: Epoch, user: UserId) -> Result<Vec<Removal>, StoreError> {
        let (claim, user) = (self.claim(slot, epoch), user_column(user));
        let rows = self.ask(Query::Reports, REMOVALS, &claim.and(&[&user, &REMOVALS_LISTED])).await?;
        match owned(&rows)?.try_get::<_, Option<Uuid>>("id")? {
            Some(_) => rows.iter().map(removal).collect(),
            None => Ok(Vec::new()),
        }
    }

    /// Lists a page of reports in these slots, including slots that other nodes own. Fails with `SlotsFenced` while one
    /// of the slots moves to another store.
    pub async fn list_reports(&self, slots: &[Slot], read: &ReportsRead) -> Result<Vec<ReportSummary>, StoreError> {
        let slots: Vec<i32> = slots.iter().copied().map(slot_column).collect();
        let params: [&(dyn ToSql + Sync); 7] = [
            &slots,
            &read.state.as_str(),
            &read.user.map(user_column),
            &(read.order == ReportOrder::Newest),
            &read.after.map(|it| it.created_at_ms),
            &read.after.map(|it| report_column(it.report)),
            &i64::from(read.limit),
        ];
        let _turn = self.turn(None).await?;
        let client = self.reader().await?;
        let Ok(rows) = timeout(REPLY_TIMEOUT, client.query(LIST, &params)).await else {
            // The query is still running, so remove the connection from the pool.
            drop(deadpool_postgres::Object::take(client));
            return Err(StoreError::Unavailable(None));
        };
        rows?.iter().map(summary).collect()
    }

    pub async fn written(&self, slot: Slot, epoch: Epoch, read: &WrittenRead) -> Result<WrittenPage, StoreError> {
        let (claim, deleted_from) = (self.claim(slot, epoch), read.until_ms.saturating_sub(SKEW_MS));
        let (conversation, user) = (conversation_column(read.conversation), user_column(read.user));
        let rest: [&(dyn ToSql + Sync); 7] =
            [&conversation, &user, &read.after, &read.since_ms, &read.until_ms, &deleted_from, &WRITTEN_PAGE];
        let rows = self.ask(Query::Reports, WRITTEN, &claim.and(&rest)).await?;
        owned(&rows)?;
        let (mut messages, mut reactions) = (Vec::new(), Vec::new());
        for row in &rows {
            if row.try_get::<_, Option<bool>>("is_wanted")? == Some(true) {
                messages.push(event_from(row.try_get("id")?));
            }
            let reaction = row.try_get::<_, Option<&[u8]>>("reaction")?.and_then(|body| decode_reaction(body).ok());
            if let Some(ReactionBody { emoji, change: ReactionChange::Add }) = reaction {
                let (event, message) = (event_from(row.try_get("id")?), event_from(row.try_get("target_id")?));
                reactions.push(AddedReaction { event, message, emoji });
            }
        }
        let next = rows.get(WRITTEN_PAGE as usize - 1).map(|last| last.try_get("temp_id")).transpose()?;
        Ok(WrittenPage { messages, next, reactions })
    }

    /// The user's conversation with the next higher id. Those that the user has left count too.
    pub async fn next_conversation(
        &self,
        slot: Slot,
        epoch: Epoch,
        user: UserId,
        after: Option<ConversationId>,
    ) -> Result<Option<ConversationId>, StoreError> {
        let (user, after) = (user_column(user), after.map_or(Uuid::nil(), conversation_column));
        let rows = self.ask(Query::Reports, NEXT_CONVERSATION, &self.claim(slot, epoch).and(&[&user, &after])).await?;
        Ok(owned(&rows)?.try_get::<_, Option<Uuid>>(1)?.map(conversation_from))
    }

    /// When each of these slots has work next.
    pub async fn next_reports_due(&self, slots: &[(Slot, Epoch)]) -> Result<Vec<Option<i64>>, StoreError> {
        let slots: Vec<i32> = slots.iter().map(|(slot, _)| slot_column(*slot)).collect();
        let client = self.loader().await?;
        let rows = timeout(REPLY_TIMEOUT, client.query("SELECT next_reports_due($1)", &[&slots])).await;
        rows.map_err(|_| StoreError::Unavailable(None))??.iter().map(|row| Ok(row.try_get(0)?)).collect()
    }
}

pub(in crate::store) fn report_column(id: ReportId) -> Uuid {
    Uuid::from_bytes(id.to_bytes())
}

pub(in crate::store) fn report_id(row: &Row) -> Result<ReportId, StoreError> {
    Ok(ReportId::from_bytes(row.try_get::<_, Uuid>("id")?.into_bytes()))
}

fn id<T>(row: &Row, column: &str, from: fn(Uuid) -> T) -> Result<Option<T>, StoreError> {
    Ok(row.try_get::<_, Option<Uuid>>(column)?.map(from))
}

/// Parses a text column as one of the values in `all`.
fn named<T: Copy>(
    row: &Row,
    column: &'static str,
    all: &[T],
    name: fn(T) -> &'static str,
) -> Result<Option<T>, StoreError> {
    let find = |text: &str| all.iter().copied().find(|it| name(*it) == text).ok_or(StoreError::Unreadable(column));
    row.try_get::<_, Option<&str>>(column)?.map(find).transpose()
}

pub(in crate::store) fn case(row: &Row) -> Result<Case, StoreError> {
    if row.try_get::<_, &str>("kind")? == REMOVAL {
        let conversation = id(row, "at_conversation", conversation_from)?;
        let cursor = RemovalCursor { conversation, after: row.try_get("at_temp_id")? };
        let by = row.try_get::<_, Option<&str>>("reason")?.map(Uuid::parse_str).transpose();
        let by = by.map_err(|_| StoreError::Unreadable("a removal's admin"))?.map(user_from);
        return Ok(Case::Removal { removal: removal(row)?, cursor, by });
    }
    let evidence = |messages: Vec<&[u8]>| -> Result<Evidence, StoreError> {
        let unreadable = |_| StoreError::Unreadable("evidence");
        let messages = messages.into_iter().map(decode_evidence).collect::<Result<_, _>>().map_err(unreadable)?;
        Ok(Evidence { messages, particulars: Open::from_bytes(row.try_get("particulars")?).map_err(unreadable)? })
    };
    Ok(Case::Report(Box::new(ReportRecord {
        summary: summary(row)?,
        comment: row.try_get("comment")?,
        note: row.try_get("note")?,
        evidence: row.try_get::<_, Option<Vec<&[u8]>>>("messages")?.map(evidence).transpose()?,
    })))
}

fn summary(row: &Row) -> Result<ReportSummary, StoreError> {
    let kind = named(row, "kind", &ReportKind::ALL, ReportKind::as_str)?.ok_or(StoreError::Unreadable("kind"))?;
    let resolution = |outcome| -> Result<Resolution, StoreError> {
        Ok(Resolution {
            outcome,
            resolved_by: row.try_get("resolved_by")?,
            resolved_at_ms: row.try_get("ended_at_ms")?,
            evidence_until_ms: row.try_get("evidence_until_ms")?,
            failed: named(row, "failure", &ErrorCode::ALL, ErrorCode::as_str)?,
        })
    };
    let resolution = named(row, "outcome", &ReportOutcome::ALL, ReportOutcome::as_str)?.map(resolution).transpose()?;
    let (reporter_id, reason, rule) = match kind {
        ReportKind::Held => (None, None, row.try_get("reason")?),
        _ => (id(row, "user_id", user_from)?, named(row, "reason", &ReportReason::ALL, ReportReason::as_str)?, None),
    };
    Ok(ReportSummary {
        report_id: report_id(row)?,
        kind,
        state: if resolution.is_some() { ReportState::Resolved } else { ReportState::Open },
        reporter_id,
        user_id: id(row, "subject_id", user_from)?,
        conversation_id: id(row, "conversation_id", conversation_from)?,
        message_id: id(row, "message_id", event_from)?,
        reason,
        rule,
        verified: row.try_get("verified")?,
        created_at_ms: row.try_get("created_at_ms")?,
        resolution,
    })
}

fn removal(row: &Row) -> Result<Removal, StoreError> {
    Ok(Removal {
        removal_id: report_id(row)?,
        user_id: user_from(row.try_get("user_id")?),
        conversation_id: id(row, "conversation_id", conversation_from)?,
        since_ms: row.try_get("since_ms")?,
        created_at_ms: row.try_get("created_at_ms")?,
        finished_at_ms: row.try_get("ended_at_ms")?,
        removed: counter(row.try_get("removed")?),
    })
}
