//! Commits the steps of retention, one slot at a time, and the timers and deadlines of appended events.

use std::sync::LazyLock;

use tertulia_shard_map::{ConversationId, Epoch, Seq, Slot};
use tertulia_wire::{client::Timer, cluster::ReleasedFile};
use tokio_postgres::types::ToSql;

use super::{AppendBatch, LaneConnection, append, collect};
use crate::store::{
    Consumer, StoreError, column, conversation_column, conversation_from, counter, features::retention::timer_column,
    slot_column,
};

const EXPIRE: &str = "SELECT disappeared, expired, removed, next_ms, rooms_with_expired_grants($5, $7), gone.conversations, gone.seqs \
     FROM expire_slot($1,$2,$3,$4,$5,$6, $7,$8,$9,$10,$11,$12,$13,$14) step \
     LEFT JOIN LATERAL (SELECT * FROM expired_at($5, $7) WHERE step.disappeared + step.expired > 0 OFFSET 0) gone ON true";
const SETTLE: &str = "SELECT settle_files($1,$2,$3,$4,$5,$6, $7,$8,$9,$10)";
const RELEASE: &str = "SELECT release_uploads($1,$2,$3,$4,$5,$6, $7,$8,$9,$10)";

/// The append statement followed by `commit_expiry`. Postgres calls the functions from left to right.
static APPEND: LazyLock<String> =
    LazyLock::new(|| format!("{}, commit_expiry($65,$66,$67,$68,$69, $70,$71,$72,$73,$74,$75)", append::STATEMENT));

/// Roughly how many events one step expires. During a step, the slot's edits, reactions and disappearing messages wait.
const STEP_EVENTS: i32 = 500;

/// A batch's retention update for a conversation that has its own retention rules.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WrittenExpiry {
    pub slot: Slot,
    pub conversation: ConversationId,
    pub keep_ms: Option<i64>,
    pub keep_messages: Option<i64>,
    /// The latest time for the next sweep. `None` leaves the stored deadline and rules unchanged.
    pub due_at_ms: Option<i64>,
    /// The time from which timers that wait for messages to be read may start.
    pub read_at_ms: Option<i64>,
}

/// The retention rules from the configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RetentionRules {
    /// The limits for direct conversations, groups and large groups, in that order, as in `keep_messages`.
    pub keep_ms: [Option<i64>; 3],
    pub keep_messages: [Option<i64>; 3],
    pub retry_window_ms: i64,
    pub interval_ms: i64,
    /// An event does not expire before these have read it.
    pub consumers: Vec<Consumer>,
}

impl RetentionRules {
    /// Whether any limit is set.
    pub fn are_on(&self) -> bool {
        self.keep_ms.iter().chain(&self.keep_messages).any(Option::is_some)
    }

    /// The name of the log cursor for these rules. It includes the limits, so changing them rescans the log from its
    /// start.
    fn cursor(&self) -> Option<String> {
        let numbers = self.keep_ms.iter().chain(&self.keep_messages).map(|it| format!(" {}", it.unwrap_or_default()));
        self.are_on().then(|| format!("retention{}", String::from_iter(numbers)))
    }
}

/// The result of one step of a retention sweep.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExpiryStep {
    /// The messages whose timers ran out.
    pub disappeared: u64,
    /// The events that fell below their conversation's retention floor.
    pub expired: u64,
    /// Rows that were deleted.
    pub removed: u64,
    /// When the slot's next step is due.
    pub next_ms: Option<i64>,
    /// The rooms in which a follower's grant has expired.
    pub rooms: Vec<ConversationId>,
    /// The conversations that have lost messages, each with the newest of those.
    pub newest_gone: Vec<(ConversationId, Seq)>,
}

impl LaneConnection {
    pub async fn expire(
        &mut self,
        owned: (Slot, Epoch),
        now_ms: i64,
        rules: &RetentionRules,
    ) -> Result<ExpiryStep, StoreError> {
        let params: [&(dyn ToSql + Sync); 8] = [
            &now_ms,
            &rules.cursor(),
            &&rules.keep_ms[..],
            &&rules.keep_messages[..],
            &rules.retry_window_ms,
            &rules.interval_ms,
            &collect(&rules.consumers, |it| it.as_str()),
            &STEP_EVENTS,
        ];
        let _removal = self.store.unread_counts.begin_removal(owned.0);
        let rows = self.ask_for_slot(EXPIRE, owned, &params).await?;
        let row = rows.first().ok_or(StoreError::Unreadable("the result of a retention step"))?;
        let conversations = row.try_get::<_, Option<Vec<_>>>(5)?.into_iter().flatten().map(conversation_from);
        let seqs = row.try_get::<_, Option<Vec<_>>>(6)?.into_iter().flatten().map(|seq| Seq::new(counter(seq)));
        Ok(ExpiryStep {
            newest_gone: conversations.zip(seqs).collect(),
            disappeared: counter(row.try_get(0)?),
            expired: counter(row.try_get(1)?),
            removed: counter(row.try_get(2)?),
            next_ms: row.try_get(3)?,
            rooms: row.try_get::<_, Vec<uuid::Uuid>>(4)?.into_iter().map(conversation_from).collect(),
        })
    }

    /// Forgets released files of one slot.
    pub async fn settle_files(&mut self, owned: (Slot, Epoch), files: &[ReleasedFile]) -> Result<(), StoreError> {
        self.write_files(SETTLE, owned, files).await
    }

    /// Records released files of one slot.
    pub async fn release_files(&mut self, owned: (Slot, Epoch), files: &[ReleasedFile]) -> Result<(), StoreError> {
        self.write_files(RELEASE, owned, files).await
    }

    async fn write_files(
        &mut self,
        statement: &'static str,
        owned: (Slot, Epoch),
        files: &[ReleasedFile],
    ) -> Result<(), StoreError> {
        let params: [&(dyn ToSql + Sync); 4] = [
            &collect(files, |it| conversation_column(it.conversation)),
            &collect(files, |it| column(it.seq.get())),
            &collect(files, |it| it.key.as_str()),
            &collect(files, |it| it.released_at_ms),
        ];
        self.ask_for_slot(statement, owned, &params).await.map(drop)
    }

    /// Commits a batch together with its timers and expiries. `of_batch` are the parameters of [`append::STATEMENT`].
    pub(super) async fn append_expiring(
        &mut self,
        batch: &AppendBatch,
        of_batch: &[&(dyn ToSql + Sync)],
    ) -> Result<(), StoreError> {
        let timed: Vec<_> = batch.events.iter().filter_map(|event| Some((event, event.record.timer()?))).collect();
        let expiries = &batch.expiries;
        let params: [&(dyn ToSql + Sync); 11] = [
            &collect(&timed, |(event, _)| slot_column(event.slot)),
            &collect(&timed, |(event, _)| conversation_column(event.record.conversation)),
            &collect(&timed, |(event, _)| column(event.record.seq.get())),
            &collect(&timed, |(_, timer)| timer_column(*timer)),
            &Timer::UNREAD_MS_MAX,
            &collect(expiries, |it| slot_column(it.slot)),
            &collect(expiries, |it| conversation_column(it.conversation)),
            &collect(expiries, |it| it.keep_ms),
            &collect(expiries, |it| it.keep_messages),
            &collect(expiries, |it| it.due_at_ms),
            &collect(expiries, |it| it.read_at_ms),
        ];
        let params = [of_batch, &params].concat();
        if batch.has_rare_parts() {
            return self.append_with_past(batch, &APPEND, &params).await;
        }
        self.ask(APPEND.as_str(), &params).await.map(drop)
    }

    pub(in crate::store) async fn ask_for_slot(
        &mut self,
        sql: &'static str,
        (slot, epoch): (Slot, Epoch),
        rest: &[&(dyn ToSql + Sync)],
    ) -> Result<Vec<tokio_postgres::Row>, StoreError> {
        let ((node, incarnation), lane, token) = (self.store.writer_columns(), self.id.0, self.token);
        let fence: [&(dyn ToSql + Sync); 6] =
            [&node, &lane, &incarnation, &token, &slot_column(slot), &column(epoch.get())];
        self.ask(sql, &[&fence, rest].concat()).await
    }
}
