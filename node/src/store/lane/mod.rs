//! A lane's fenced connection, which writes one batch at a time. Each batch is one autocommit statement in one round
//! trip, so a frozen process holds no lock.

mod append;
mod audit;
mod external_ids;
mod fold;
mod journal;
mod keys;
mod notices;
mod past;
mod personal;
mod recovery;
mod reports;
mod retention;
mod schedule;
mod webhooks;

use std::{collections::HashMap, time::Instant};

use tertulia_backoff::Backoff;
use tertulia_runtime::telemetry::{Recurring, Trouble};
use tertulia_shard_map::{Epoch, Slot, StoreId};
use tokio_postgres::{Row, Statement, ToStatement, types::ToSql};

use super::{
    PLANNING, REPLY_TIMEOUT, Store, StoreError, column, connections::idle::LaneClient, slot_column, slot_from_column,
};
use crate::errors;
pub use append::{
    AppendBatch, DIRECT, GROUP, NewEvent, WrittenConversation, WrittenKind, WrittenMember, WrittenPoll,
    WrittenReaction, WrittenStanding,
};
pub use fold::FoldBatch;
pub use journal::{JOURNAL_ROW_MARKS, JournalStep};
pub use keys::{KeyWriteRefused, KeysKept};
pub use notices::NoticeBatch;
pub use past::{MemberPast, PastChange, WrittenPast};
pub use recovery::{Recovery, Superseded};
pub use reports::{Claimed, Filed, Filing, Milestones, NewReport, Settled, WorkEnd};
pub use retention::{ExpiryStep, RetentionRules, WrittenExpiry};
pub use webhooks::{EndingJob, JobWebhooks};

/// Creates the lane's row in its own transaction, so that a node that takes over sees every lane that could have a
/// batch in flight.
const MAKE: &str = "INSERT INTO lane (node, lane, incarnation, token) VALUES ($1, $2, 0, 0) ON CONFLICT DO NOTHING";
const OPEN: &str = "SELECT open_lane($1, $2, $3, $4)";
/// Those of the slots `$3` that are not this owner's at the epochs `$4`. Unlike `check_fence` it locks nothing, so it needs
/// no write to the WAL.
const FENCED: &str = "SELECT want.slot FROM unnest($3::int[], $4::bigint[]) AS want (slot, epoch) \
     WHERE NOT EXISTS (SELECT FROM slot_fence f WHERE f.slot = want.slot AND f.epoch = want.epoch AND f.node = $1 \
                       AND f.incarnation = $2 AND NOT f.sealed OFFSET 0)";

/// The settings that make Postgres plan each statement once. By default it would replan most of them for every batch,
/// which takes several times as long as the write, and would scan all slots' fences.
fn plan_once() -> String {
    PLANNING.map(|(name, value)| format!("SET {name} = {value};")).concat()
}

/// Identifies one of a node's lanes in a store.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct LaneId(i16);

impl LaneId {
    /// Lanes that append events; slots are spread over them.
    pub const fn append(index: u8) -> Self {
        Self(index as i16)
    }

    /// The lane that folds mailboxes.
    pub const FOLD: Self = Self(1000);

    /// The lane that keeps devices and notices.
    pub const NOTICES: Self = Self(1001);

    /// The lane that keeps devices' keys, their queues, and backups.
    pub const KEYS: Self = Self(1002);

    /// The lane that empties and deletes what has expired.
    pub const RETENTION: Self = Self(1008);

    /// The backfill of older slots.
    pub const BACKFILL: Self = Self(1010);

    /// The lane that keeps scheduled messages.
    pub const SCHEDULE: Self = Self(1003);

    /// The lane that keeps exports and erasures, and erases rows.
    pub const PERSONAL: Self = Self(1009);
    /// The lane that stores users' external ids.
    pub const EXTERNAL_IDS: Self = Self(1004);

    /// The lane that appends to the audit log.
    pub const AUDIT: Self = Self(1005);

    /// The lane that keeps reports and removals.
    pub const REPORTS: Self = Self(1006);

    /// The webhooks of exports, erasures and merges.
    pub const PERSONAL_WEBHOOKS: Self = Self(1007);
}

/// A lane's connection to its store. Each reconnect uses a higher token, which fences off the previous connection.
pub struct LaneConnection {
    store: Store,
    id: LaneId,
    token: i64,
    open: Option<Open>,
    unreached: Recurring,
    /// The delay between attempts to reconnect.
    backoff: Backoff,
}

struct Open {
    client: LaneClient,
    append: Statement,
    messages: Statement,
    fold: Statement,
    notices: Statement,
    /// Statements that are prepared on first use, because most lanes never need them.
    others: HashMap<&'static str, Statement>,
}

impl LaneConnection {
    pub fn new(store: Store, id: LaneId) -> Self {
        Self { store, id, token: 0, open: None, unreached: Recurring::default(), backoff: recovery::BACKOFF }
    }

    pub fn store(&self) -> &Store {
        &self.store
    }

    pub fn store_id(&self) -> StoreId {
        self.store.id
    }

    /// Whether it has never been opened.
    pub const fn is_new(&self) -> bool {
        self.token == 0
    }

    /// A number that changes whenever it connects.
    pub const fn connection(&self) -> i64 {
        self.token
    }

    /// Whether it has no connection, as after a restart or a fail-over of the store.
    pub fn is_closed(&self) -> bool {
        !self.open.as_ref().is_some_and(|open| open.client.get().is_ok_and(|client| !client.is_closed()))
    }

    /// Drops the connection. Writes fail until [`reopen`](Self::reopen).
    pub fn close(&mut self) {
        self.open = None;
    }

    /// Connects with a new token. This waits for the old connection's running statement, and prevents any later commit
    /// from it.
    pub async fn reopen(&mut self) -> Result<(), StoreError> {
        let opened = self.open_connection().await;
        let store = self.store.id;
        match &opened {
            Ok(()) => {
                if let Some(Trouble { failures, seconds }) = self.unreached.worked(Instant::now()) {
                    tracing::info!(%store, failures, seconds, "the store is reachable again");
                }
            }
            Err(StoreError::LaneFenced) => {}
            Err(error) => {
                self.store.meter.could_not_reach();
                if let Some(Trouble { failures, .. }) = self.unreached.failed(Instant::now()) {
                    tracing::warn!(%store, error = %errors::chain(error), failures, "the store cannot be reached");
                }
            }
        }
        opened
    }

    async fn open_connection(&mut self) -> Result<(), StoreError> {
        self.open = None;
        self.token += 1;
        let client = self.store.connect(&format!("lane {}", self.id.0)).await?;
        let (node, incarnation) = self.store.writer_columns();
        let opening = async {
            client.batch_execute(&plan_once()).await?;
            client.execute(MAKE, &[&node, &self.id.0]).await?;
            let row = client.query_one(OPEN, &[&node, &self.id.0, &incarnation, &self.token]).await?;
            if !row.try_get::<_, bool>(0)? {
                return Err(StoreError::LaneFenced);
            }
            Ok((
                client.prepare(append::STATEMENT).await?,
                client.prepare(append::MESSAGES).await?,
                client.prepare(fold::STATEMENT).await?,
                client.prepare(notices::STATEMENT).await?,
            ))
        };
        let (append, messages, fold, notices) =
            tokio::time::timeout(REPLY_TIMEOUT, opening).await.map_err(|_| StoreError::Unavailable(None))??;
        let client = self.store.lane_clients.add(client);
        self.open = Some(Open { client, append, messages, fold, notices, others: HashMap::new() });
        Ok(())
    }

    /// Takes the place of a commit that would write nothing. If it succeeds, no other owner had written to these slots when
    /// it began, so what the caller remembers of them was current then.
    async fn confirm(&mut self, slots: &[(Slot, Epoch)]) -> Result<(), StoreError> {
        let ((slots, epochs), (node, incarnation)) = (fence_columns(slots), self.store.writer_columns());
        let rows = self.ask(FENCED, &[&node, &incarnation, &slots, &epochs]).await?;
        let fenced = rows.iter().map(|row| slot_from_column(row.try_get(0)?)).collect::<Result<Vec<_>, _>>()?;
        if fenced.is_empty() { Ok(()) } else { Err(StoreError::SlotsFenced(fenced)) }
    }

    async fn run(
        &self,
        kind: &'static str,
        statement: &Statement,
        params: &[&(dyn ToSql + Sync)],
    ) -> Result<(), StoreError> {
        let outcome = self.execute(statement, params).await.map(drop);
        self.store.note_commit(kind, &outcome);
        outcome
    }

    /// Returns the number of rows that the statement changed.
    async fn execute(
        &self,
        statement: &(impl ToStatement + Sync + ?Sized),
        params: &[&(dyn ToSql + Sync)],
    ) -> Result<u64, StoreError> {
        let open = self.open.as_ref().ok_or(StoreError::Unavailable(None))?;
        let client = open.client.get()?;
        let query = client.execute(statement, params);
        let outcome = tokio::time::timeout(REPLY_TIMEOUT, query).await.map_err(|_| StoreError::Unavailable(None))?;
        Ok(outcome.inspect_err(|error| self.store.note_refusal(error))?)
    }

    /// Runs a statement and returns its rows.
    async fn ask(&mut self, sql: &'static str, params: &[&(dyn ToSql + Sync)]) -> Result<Vec<Row>, StoreError> {
        let open = self.open.as_mut().ok_or(StoreError::Unavailable(None))?;
        let client = open.client.get()?;
        let asking = async {
            let statement = match open.others.get(sql) {
                Some(known) => known.clone(),
                None => {
                    let statement = client.prepare(sql).await?;
                    open.others.insert(sql, statement.clone());
                    statement
                }
            };
            client.query(&statement, params).await
        };
        let outcome = tokio::time::timeout(REPLY_TIMEOUT, asking).await.map_err(|_| StoreError::Unavailable(None))?;
        Ok(outcome.inspect_err(|error| self.store.note_refusal(error))?)
    }
}

fn fence_columns(slots: &[(Slot, Epoch)]) -> (Vec<i32>, Vec<i64>) {
    slots.iter().map(|&(slot, epoch)| (slot_column(slot), column(epoch.get()))).unzip()
}

fn collect<'a, T, C: 'a>(items: &'a [T], part: impl Fn(&'a T) -> C) -> Vec<C> {
    items.iter().map(part).collect()
}
