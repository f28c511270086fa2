//! Read connections to a store, and the snapshot of one slot.
//!
//! The slot's log (`event_s17`) is locked before the snapshot is taken. A move's clean-up begins with the log, so it cannot
//! remove anything in between; it waits briefly and retries. The other tables are locked against a conversion.

use std::{
    collections::BTreeMap,
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use anyhow::{Context as _, bail, ensure};
use tertulia_connect::Dsn;
use tertulia_runtime::config::{Config, Unusable};
use tertulia_shard_map::{
    ClusterId, ConversationId, Epoch, EventId, Incarnation, Seq, ShardMap, Slot, StoreId, UserId,
};
use tertulia_wire::EventKind;
use tokio::time::{Instant, sleep};
use tokio_postgres::{Client, Row, RowStream, config::TargetSessionAttrs, error::SqlState, types::ToSql};
use uuid::Uuid;

use super::fence::StoredFence;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// The TCP keep-alive interval. A dead host is detected after three intervals.
const KEEPALIVE: Duration = Duration::from_secs(10);
/// The wait for a slot's table locks before a retry. A longer wait means that a move is dropping or filling the tables.
const LOCK_TIMEOUT: Duration = Duration::from_secs(1);
/// Makes the session read-only and single-core. Custom plans let Postgres read only the requested slot's partition.
const SESSION: &str = "SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY; SET jit = off; \
     SET max_parallel_workers_per_gather = 0; SET plan_cache_mode = force_custom_plan";
const IDENTITY: &str = "SELECT cluster_id, store_id, slots FROM store_identity";
/// Uses the primary key.
const FENCE: &str = "SELECT epoch, node, incarnation, sealed FROM slot_fence WHERE slot = $1";

/// The primary's WAL position. Every acknowledged write is before it.
const WRITTEN: &str = "SELECT pg_current_wal_flush_lsn()::text";
const HAS_PLAYED_BACK: &str = "SELECT coalesce(pg_last_wal_replay_lsn() >= $1::text::pg_lsn, false)";
/// A standby that takes longer to catch up is not used.
const CATCHES_UP_WITHIN: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// How a store is reached.
pub struct StoreAccess {
    pub primary: Dsn,
    /// `None` if the DSN has only one host, or `standby_reads` is off.
    standby: Option<Dsn>,
}

/// The connection settings of all configured stores.
pub fn accesses(config: &Config, statement_timeout: Duration) -> Result<BTreeMap<StoreId, StoreAccess>, Unusable> {
    let parse = |(&id, store): (&StoreId, &tertulia_runtime::config::StoreConfig)| {
        let mut dsn =
            Dsn::parse(store.dsn.expose()).map_err(|error| Unusable::value(format!("stores.{id}.dsn"), error))?;
        dsn.connect_timeout(CONNECT_TIMEOUT)
            .keepalives_idle(KEEPALIVE)
            .keepalives_interval(KEEPALIVE)
            .keepalives_retries(2)
            .target_session_attrs(TargetSessionAttrs::ReadWrite)
            .application_name("tertuliactl verify");
        dsn.own_options(&format!(
            "-c statement_timeout={} -c lock_timeout={}",
            statement_timeout.as_millis(),
            LOCK_TIMEOUT.as_millis()
        ));
        let standby = dsn.standby().filter(|_| store.standby_reads);
        Ok((id, StoreAccess { primary: dsn, standby }))
    };
    config.stores.iter().map(parse).collect()
}

/// Connections to a store whose identity matches the shard map.
pub struct Store {
    /// The connection that holds a slot's snapshot.
    reader: Client,
    /// Used instead of `reader` where possible, to spare the primary.
    standby: Option<Client>,
    /// Set once the standby has failed to catch up, so that later slots do not wait for it.
    standby_is_behind: AtomicBool,
    /// A second connection, for looking up individual rows while `reader` streams a whole slot.
    lookup: Client,
}

impl Store {
    pub async fn connect(access: &StoreAccess, id: StoreId, map: &ShardMap) -> anyhow::Result<Self> {
        let (reader, lookup) = (connect(&access.primary).await?, connect(&access.primary).await?);
        let standby = match &access.standby {
            Some(dsn) => connect(dsn).await.ok(),
            None => None,
        };
        match lookup.query_opt(IDENTITY, &[]).await {
            Ok(Some(row)) => {
                let cluster = ClusterId::from_bytes(row.try_get::<_, Uuid>(0)?.into_bytes());
                let (store, slots): (i64, i32) = (row.try_get(1)?, row.try_get(2)?);
                let fits = (cluster, store, slots) == (map.cluster(), id.get().into(), map.slot_count().get().into());
                ensure!(fits, "the database belongs to cluster {cluster}, store {store}, {slots} slots");
            }
            // No node has initialised this store yet.
            Ok(None) => {}
            Err(error) if is_missing(&error) => {}
            Err(error) => return Err(error.into()),
        }
        Ok(Self { reader, standby, standby_is_behind: AtomicBool::new(false), lookup })
    }

    pub fn is_closed(&self) -> bool {
        self.reader.is_closed() || self.lookup.is_closed()
    }

    pub fn lookup(&self) -> &Client {
        &self.lookup
    }

    /// Opens a snapshot on the primary, for scanning the whole slot.
    pub async fn snapshot(&self, slot: Slot) -> anyhow::Result<Option<Snapshot<'_>>> {
        Snapshot::begin(&self.reader, slot).await
    }

    /// Opens a snapshot on a standby that has caught up with the primary. `None` if there is none, or it lacks the
    /// slot.
    pub async fn snapshot_of_standby(&self, slot: Slot) -> Option<Snapshot<'_>> {
        let standby = self.standby.as_ref()?;
        // Aurora has no WAL positions, so there the question itself fails.
        if !self.has_caught_up(standby).await.unwrap_or(false) {
            self.standby_is_behind.store(true, Ordering::Relaxed);
            return None;
        }
        Snapshot::begin(standby, slot).await.ok()?
    }

    /// Waits briefly for the standby to replay all that the primary has written so far.
    async fn has_caught_up(&self, standby: &Client) -> anyhow::Result<bool> {
        if self.standby_is_behind.load(Ordering::Relaxed) {
            return Ok(false);
        }
        let written: String = self.lookup.query_one(WRITTEN, &[]).await?.try_get(0)?;
        let deadline = Instant::now() + CATCHES_UP_WITHIN;
        while Instant::now() < deadline {
            if standby.query_one(HAS_PLAYED_BACK, &[&written]).await?.try_get(0)? {
                return Ok(true);
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(false)
    }

    /// Opens a snapshot on the `lookup` connection, so that individual rows can be queried while the `reader`
    /// connection is busy with a scan.
    pub async fn lookup_snapshot(&self, slot: Slot) -> anyhow::Result<Option<Snapshot<'_>>> {
        Snapshot::begin(&self.lookup, slot).await
    }
}

async fn connect(dsn: &Dsn) -> anyhow::Result<Client> {
    let connecting = tokio::time::timeout(2 * CONNECT_TIMEOUT, dsn.connect()).await;
    let client = connecting.context("connection timed out")?.context("failed to connect")?;
    client.batch_execute(SESSION).await?;
    Ok(client)
}

/// A slot's tables in a store, as of one moment, until [`end`](Self::end).
pub struct Snapshot<'a> {
    pub client: &'a Client,
    pub slot: Slot,
    pub fence: StoredFence,
}

impl<'a> Snapshot<'a> {
    /// Returns `None` if the slot is not in this store, or is being removed from it.
    async fn begin(client: &'a Client, slot: Slot) -> anyhow::Result<Option<Self>> {
        let begin = format!(
            "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; LOCK TABLE event_s{slot}, ONLY {} IN ACCESS SHARE MODE",
            CHECKED.join(", ONLY ")
        );
        let fence = match client.batch_execute(&begin).await {
            Ok(()) => fence(client, slot).await,
            Err(error) if is_missing(&error) || error.code() == Some(&SqlState::LOCK_NOT_AVAILABLE) => Ok(None),
            Err(error) => Err(error.into()),
        };
        if let Ok(Some(fence)) = fence {
            return Ok(Some(Self { client, slot, fence }));
        }
        client.batch_execute("ROLLBACK").await?;
        fence.map(|_| None)
    }

    /// Streams the result, so that its size does not matter.
    pub async fn rows(&self, statement: &str) -> anyhow::Result<RowStream> {
        let none: [&(dyn ToSql + Sync); 0] = [];
        Ok(self.client.query_raw(&of_slot(statement, self.slot), none).await?)
    }

    pub async fn end(self) -> anyhow::Result<()> {
        Ok(self.client.batch_execute("COMMIT").await?)
    }
}

async fn fence(client: &Client, slot: Slot) -> anyhow::Result<Option<StoredFence>> {
    let Some(row) = client.query_opt(FENCE, &[&i32::from(slot.get())]).await? else { return Ok(None) };
    Ok(Some(StoredFence {
        epoch: Epoch::new(number(&row, 0)?),
        node: number(&row, 1)?,
        incarnation: Incarnation::new(number(&row, 2)?),
        sealed: row.try_get(3)?,
    }))
}

/// The tables that the checks of a snapshot read, beside the log.
const CHECKED: [&str; 6] = ["conversation", "member", "reaction", "inbox", "block", "profile"];

const BEING_EMPTIED: &str = "(SELECT conversation_id, seq FROM expiry WHERE slot = {slot} AND kind = @being_emptied)";
const MARKS_OF_M: &str = "LEFT JOIN (SELECT conversation_id, user_id, max(delivered_seq) AS delivered_seq, max(read_seq) AS read_seq \
            FROM journaled_marks({slot}) j GROUP BY 1, 2) ahead ON ahead.conversation_id = m.conversation_id AND ahead.user_id = m.user_id \
     CROSS JOIN LATERAL (SELECT greatest(m.delivered_seq, ahead.delivered_seq) AS delivered_seq, \
            greatest(m.read_seq, ahead.read_seq) AS read_seq) mark";

const RETENTION: &str = "(SELECT id, floor_seq, removed_seq, nullif(deleted_seq, 0) AS deleted_seq, purged_seq \
     FROM {conversation} c WHERE emptyings > 0)";

const WITHOUT_FOLLOWERS: &str = "(SELECT * FROM {member} x WHERE follows_until_ms IS NULL)";

pub fn leaf(parent: &str, slot: Slot) -> String {
    format!("{parent}_s{slot}")
}

/// Fills in a statement's placeholders. `{slot}` is the slot's number; `{kinds}` and `{kinds of groups}` are numbers of
/// event kinds; `{member}` and the like are the slot's rows of that table; `{retention}` is each conversation's
/// retention state; `{being emptied}` are the deleted messages whose edits and reactions are not emptied yet; and
/// `{marks of m}` is a join that provides the marks of the member `m` as `mark`, with those that are still in the journal.
pub fn of_slot(statement: &str, slot: Slot) -> String {
    let numbers = |is_wanted: fn(&EventKind) -> bool| {
        EventKind::ALL
            .into_iter()
            .filter(is_wanted)
            .map(|kind| u8::from(kind).to_string())
            .collect::<Vec<_>>()
            .join(", ")
    };
    let rows_of = |statement: String, table: &str| {
        statement.replace(&format!("{{{table}}}"), &format!("(SELECT * FROM {table} WHERE slot = {slot})"))
    };
    CHECKED
        .into_iter()
        .fold(
            tertulia_connect::sql_names::expand(&statement.replace("{being emptied}", BEING_EMPTIED))
                .replace("{retention}", RETENTION)
                .replace("{marks of m}", MARKS_OF_M)
                .replace("{member without followers}", WITHOUT_FOLLOWERS),
            rows_of,
        )
        .replace("{slot}", &slot.to_string())
        .replace("{kinds}", &numbers(|_| true))
        .replace("{kinds of groups}", &numbers(|kind| kind.is_of_groups()))
}

/// Whether a table that was asked for is not there.
pub fn is_missing(error: &tokio_postgres::Error) -> bool {
    error.code() == Some(&SqlState::UNDEFINED_TABLE)
}

pub fn conversation(row: &Row, column: usize) -> anyhow::Result<ConversationId> {
    Ok(ConversationId::from_bytes(row.try_get::<_, Uuid>(column)?.into_bytes()))
}

pub fn user(row: &Row, column: usize) -> anyhow::Result<UserId> {
    Ok(UserId::from_bytes(row.try_get::<_, Uuid>(column)?.into_bytes()))
}

pub fn event(row: &Row, column: usize) -> anyhow::Result<Option<EventId>> {
    Ok(row.try_get::<_, Option<Uuid>>(column)?.map(|id| EventId::from_bytes(id.into_bytes())))
}

pub fn number(row: &Row, column: usize) -> anyhow::Result<u64> {
    match u64::try_from(row.try_get::<_, i64>(column)?) {
        Ok(number) => Ok(number),
        Err(_) => bail!("unexpected negative number in column {column}"),
    }
}

pub fn seq(row: &Row, column: usize) -> anyhow::Result<Seq> {
    number(row, column).map(Seq::new)
}

pub fn uuid(bytes: [u8; 16]) -> Uuid {
    Uuid::from_bytes(bytes)
}
