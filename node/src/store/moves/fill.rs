//! Copies the rows of a move's slots to the target.

use tokio_postgres::{Row, types::ToSql};

use super::MoveEnd;
use crate::store::{Store, StoreError, counter};

const FILLING: &str = "SELECT fill, bool_and(filling), min(source_timeline), min(target_timeline), count(*) FROM slot_move \
     WHERE slot = ANY ($1) AND move_id = $2 GROUP BY fill";
const TABLES: &str = "SELECT t.name, t.slot IS NOT NULL, t.bytes, t.rows, EXISTS (SELECT 1 FROM pg_publication_rel r \
         JOIN pg_publication p ON p.oid = r.prpubid WHERE p.pubname = $2 AND r.prrelid = to_regclass(t.name)) AS is_published \
     FROM move_tables($1) WITH ORDINALITY t ORDER BY is_published DESC, t.ordinality";
/// The tables to analyse. Empty ones are skipped, because their statistics would give worse plans than none.
const TO_ANALYZE: &str = "SELECT string_agg(format('%I', name), ', ') \
     FROM (SELECT slot_leaves($1) UNION SELECT unnest(slot_parents())) t (name) WHERE pg_relation_size(name::regclass) > 0";
const SYNCED: &str = "SELECT count(*) FILTER (WHERE r.srsubstate <> 'r'), bool_or(NOT s.subenabled) \
     FROM pg_subscription s JOIN pg_subscription_rel r ON r.srsubid = s.oid WHERE s.subname = $1";
/// The names of the source's replication slots for tables that are copied but still catching up. They follow
/// `ReplicationSlotNameForTablesync` in Postgres's tablesync.c.
const CATCHING_UP: &str = "SELECT format('pg_%s_sync_%s_%s', r.srsubid, r.srrelid, c.system_identifier) \
     FROM pg_subscription s JOIN pg_subscription_rel r ON r.srsubid = s.oid, pg_control_system() c \
     WHERE s.subname = $1 AND r.srsubstate = 'f'";
const THERE: &str = "SELECT slot_name::text FROM pg_replication_slots WHERE slot_name = ANY ($1)";
const IS_SUBSCRIBED: &str = "SELECT EXISTS (SELECT 1 FROM pg_subscription s JOIN pg_database d \
     ON d.oid = s.subdbid AND d.datname = current_database() WHERE s.subname = $1 AND s.subenabled)";
/// Whether the publication and its replication slot are usable.
const IS_PUBLISHED: &str = "SELECT EXISTS (SELECT 1 FROM pg_publication WHERE pubname = $1) \
     AND EXISTS (SELECT 1 FROM pg_replication_slots WHERE slot_name = $1 AND wal_status <> 'lost')";
const RECEIVED: &str = "SELECT pg_wal_lsn_diff(t.received_lsn, '0/0')::bigint FROM pg_stat_subscription t \
     WHERE t.subname = $1 AND t.relid IS NULL AND t.received_lsn IS NOT NULL";
const WRITTEN: &str = "SELECT pg_wal_lsn_diff(pg_current_wal_lsn(), '0/0')::bigint";

/// Passes the source's DSN as a parameter, so that its password appears in no statement or error. [`UNLOGGED`] turns
/// off the logging of parameters, which only a superuser can do.
const NAME_SOURCE: &str = "SELECT set_config('tertulia.source', $1, false)";
const UNLOGGED: &str =
    "SELECT set_config('log_parameter_max_length', '0', false) FROM pg_roles WHERE rolname = current_user AND rolsuper";

/// One attempt to copy a move's slots to the target.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Filling {
    number: i32,
}

/// The move's state as recorded in the target.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Mark {
    pub filling: Filling,
    pub is_closed: bool,
    pub source_timeline: i32,
    pub target_timeline: i32,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Copied {
    pub bytes: u64,
    pub rows: u64,
}

impl Copied {
    pub fn of(tables: &[MoveTable]) -> Self {
        Self { bytes: tables.iter().map(|it| it.size.bytes).sum(), rows: tables.iter().map(|it| it.size.rows).sum() }
    }
}

/// A table that a move copies: one slot's log partition, or any other table for all of its slots.
#[derive(Debug, Clone)]
pub struct MoveTable {
    name: String,
    /// Estimated by Postgres.
    size: Copied,
    pub is_log: bool,
    pub is_published: bool,
}

/// Bytes of the source's WAL that have not come to the target.
pub type ReplicationLag = u64;

/// Operations on a move's target.
impl MoveEnd {
    /// Starts a new copy attempt, which fences off the drivers of earlier ones.
    pub async fn begin_fill(&self, source_timeline: i32) -> Result<Filling, StoreError> {
        let params: [&(dyn ToSql + Sync); 3] = [&self.id_column(), &self.slot_columns(), &source_timeline];
        let row = self.client.query_one("SELECT begin_fill($1, $2, $3)", &params).await?;
        Ok(Filling { number: row.try_get(0)? })
    }

    /// `None` if the slots are not all marked for this move.
    pub async fn mark(&self) -> Result<Option<Mark>, StoreError> {
        let rows = self.client.query(FILLING, &[&self.slot_columns(), &self.id_column()]).await?;
        let [row] = rows.as_slice() else { return Ok(None) };
        if row.try_get::<_, i64>(4)? != self.slots.len() as i64 {
            return Ok(None);
        }
        Ok(Some(Mark {
            filling: Filling { number: row.try_get(0)? },
            is_closed: !row.try_get::<_, bool>(1)?,
            source_timeline: row.try_get(2)?,
            target_timeline: row.try_get(3)?,
        }))
    }

    pub async fn empty_partitions(&self, filling: Filling) -> Result<(), StoreError> {
        self.store.lock_schema(&self.client).await?;
        let emptied = async {
            for slot in self.slot_columns() {
                let params: [&(dyn ToSql + Sync); 3] = [&self.id_column(), &slot, &filling.number];
                self.client.execute("SELECT empty_slot($1, $2, $3)", &params).await?;
            }
            Ok(())
        };
        let emptied = emptied.await;
        self.store.unlock_schema(&self.client).await?;
        emptied
    }

    /// Subscribes to what `source` has published by then, as long as this filling is the newest.
    pub async fn subscribe(&self, filling: Filling, source: &Self) -> Result<(), StoreError> {
        let name = self.name(filling);
        let Store { dsn, replication_dsn, .. } = &source.store;
        let given = replication_dsn.get().as_ref().clone();
        if given.is_none() && dsn.checks_certificate() {
            tracing::warn!(store = %source.store.id, "a move does not check its source's certificate: set replication_dsn");
        }
        let dsn = match given {
            Some(given) => tertulia_connect::with_tls_if_public(given).await,
            None => dsn.conninfo().await,
        };
        self.client.execute(UNLOGGED, &[]).await?;
        self.client.execute(NAME_SOURCE, &[&dsn]).await?;
        let create = format!(
            "BEGIN; SELECT check_fill({}, ARRAY{:?}, {}); DO $$ BEGIN \
                 EXECUTE format('CREATE SUBSCRIPTION {name} CONNECTION %L PUBLICATION {name} \
                     WITH (create_slot = false, slot_name = {name}, copy_data = true, disable_on_error = true)', \
                     current_setting('tertulia.source')); \
             EXCEPTION WHEN OTHERS THEN RAISE EXCEPTION USING MESSAGE = SQLERRM, ERRCODE = SQLSTATE; END $$; COMMIT",
            self.id_column(),
            self.slot_columns(),
            filling.number,
        );
        Ok(self.client.batch_execute(&create).await?)
    }

    /// Makes Postgres copy the newly published tables.
    pub async fn copy_published(&self, filling: Filling) -> Result<(), StoreError> {
        let refresh = format!("ALTER SUBSCRIPTION {} REFRESH PUBLICATION", self.name(filling));
        Ok(self.client.batch_execute(&refresh).await?)
    }

    /// Tables that are not copied and caught up yet.
    pub async fn tables_to_copy(&self, filling: Filling) -> Result<u64, StoreError> {
        let row = self.client.query_one(SYNCED, &[&self.name(filling)]).await?;
        match row.try_get::<_, Option<bool>>(1)? {
            Some(false) => Ok(counter(row.try_get(0)?)),
            Some(true) => Err(StoreError::Unreadable("the move's subscription failed; see the Postgres log")),
            None => Err(StoreError::Unreadable("the move's subscription is missing")),
        }
    }

    /// Whether a table can never catch up. Postgres drops the table's replication slot in the source before the target
    /// has durably recorded that it caught up. If the target crashes in between, it looks for that slot forever.
    pub async fn is_stranded(&self, filling: Filling, source: &Self) -> Result<bool, StoreError> {
        let before = self.catching_up(filling).await?;
        if before.is_empty() {
            return Ok(false);
        }
        let there: Vec<String> =
            source.client.query(THERE, &[&before]).await?.iter().map(|row| row.try_get(0)).collect::<Result<_, _>>()?;
        // Read the state again: a table that has just caught up normally also has no replication slot.
        let after = self.catching_up(filling).await?;
        Ok(before.iter().any(|slot| !there.contains(slot) && after.contains(slot)))
    }

    async fn catching_up(&self, filling: Filling) -> Result<Vec<String>, StoreError> {
        let rows = self.client.query(CATCHING_UP, &[&self.name(filling)]).await?;
        rows.iter().map(|row| Ok(row.try_get(0)?)).collect()
    }

    /// Updates the planner's statistics, which do not cover the copied slots yet.
    pub async fn analyze(&self) -> Result<(), StoreError> {
        let tables: Option<String> = self.client.query_one(TO_ANALYZE, &[&self.slot_columns()]).await?.try_get(0)?;
        let Some(tables) = tables else { return Ok(()) };
        Ok(self.client.batch_execute(&format!("ANALYZE {tables}")).await?)
    }

    pub async fn close_fill(&self, filling: Filling) -> Result<(), StoreError> {
        let params: [&(dyn ToSql + Sync); 3] = [&self.id_column(), &self.slot_columns(), &filling.number];
        self.client.execute("SELECT close_fill($1, $2, $3)", &params).await?;
        Ok(())
    }

    pub async fn is_subscribed(&self, filling: Filling) -> Result<bool, StoreError> {
        Ok(self.client.query_one(IS_SUBSCRIBED, &[&self.name(filling)]).await?.try_get(0)?)
    }

    /// The replication lag in bytes. `None` if the subscription is not receiving.
    pub async fn lag(&self, filling: Filling, source: &Self) -> Result<Option<ReplicationLag>, StoreError> {
        // Read the target first, so that the lag is overestimated rather than underestimated.
        let Some(received) = self.client.query_opt(RECEIVED, &[&self.name(filling)]).await? else { return Ok(None) };
        let received: i64 = received.try_get(0)?;
        let written: i64 = source.client.query_one(WRITTEN, &[]).await?.try_get(0)?;
        Ok(Some(counter(written.saturating_sub(received).max(0))))
    }
}

/// Operations on a move's source.
impl MoveEnd {
    /// Creates the publication, at first only of the move's marker, and a replication slot that retains all later
    /// writes.
    pub async fn publish(&self, filling: Filling) -> Result<(), StoreError> {
        let (name, id) = (self.name(filling), self.id_column());
        self.client.execute("SELECT publish_move($1, $2, $3)", &[&name, &id, &self.slot_columns()]).await?;
        // This waits for the commits in flight, which may not record their changes yet.
        self.client.execute("SELECT pg_create_logical_replication_slot($1, 'pgoutput')", &[&name]).await?;
        Ok(())
    }

    /// Whether the publication and the replication slot of [`MoveEnd::publish`] both exist.
    pub async fn is_published(&self, filling: Filling) -> Result<bool, StoreError> {
        Ok(self.client.query_one(IS_PUBLISHED, &[&self.name(filling)]).await?.try_get(0)?)
    }

    /// All that the move copies, the published tables first.
    pub async fn tables(&self, filling: Filling) -> Result<Vec<MoveTable>, StoreError> {
        let rows = self.client.query(TABLES, &[&self.slot_columns(), &self.name(filling)]).await?;
        let table = |row: &Row| {
            let size = Copied { bytes: counter(row.try_get(2)?), rows: counter(row.try_get(3)?) };
            Ok(MoveTable { name: row.try_get(0)?, is_log: row.try_get(1)?, size, is_published: row.try_get(4)? })
        };
        rows.iter().map(table).collect()
    }

    pub async fn publish_tables(&self, filling: Filling, tables: &[MoveTable]) -> Result<(), StoreError> {
        let filter = format!("WHERE (slot = ANY (ARRAY{:?}))", self.slot_columns());
        let table = |it: &MoveTable| format!("TABLE {} {}", it.name, if it.is_log { "" } else { &filter });
        let tables = Vec::from_iter(tables.iter().map(table)).join(", ");
        Ok(self.client.batch_execute(&format!("ALTER PUBLICATION {} ADD {tables}", self.name(filling))).await?)
    }
}

impl MoveEnd {
    pub(super) fn name(&self, filling: Filling) -> String {
        format!("{}{}", self.prefix, filling.number)
    }
}
