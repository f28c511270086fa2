//! Reads and writes a container's lease. It uses one connection, whose lock shows other containers that the holder
//! runs.

use tertulia_shard_map::{ClusterId, Epoch, Incarnation, Level, Rev, SlotCount};
use tokio::time::timeout;
use tokio_postgres::{
    Client, Row,
    types::{Oid, ToSql},
};
use uuid::Uuid;

use crate::store::{REPLY_TIMEOUT, Store, StoreError, column, counter, ownership::fence::END_BACKENDS, writer_pattern};

/// A frozen holder loses its session, and with it its lock.
const END_IF_IDLE: &str = "SET idle_session_timeout = '10s'";
const IS_MADE: &str = "SELECT to_regclass('store_identity') IS NOT NULL";
/// Reads the lease's columns through JSON, because a store that is not migrated yet lacks them. Also reads the newest
/// incarnation in the fences, which can be newer than the lease's holder: a fail-over may lose a container's lease, and
/// that container still takes its slots.
const READ: &str = "SELECT i.tableoid, i.cluster_id, i.slots, (j ->> 'lease_cluster' = j ->> 'cluster_id') IS true, \
       coalesce((j ->> 'level')::bigint, 0), (j ->> 'has_teams')::boolean IS true, \
       coalesce((j ->> 'lease_holder')::bigint, 0), (j ->> 'lease_revs_from')::bigint, \
       ((j ->> 'lease_level_due')::timestamptz <= now()) IS true, (SELECT coalesce(max(f.incarnation), 0) FROM slot_fence f) \
     FROM store_identity i, to_jsonb(i) j";
/// Checks that the unique indexes exist. They are missing during a `pg_restore`, which loads all rows first.
const IS_WHOLE: &str = "SELECT EXISTS (SELECT FROM pg_index WHERE indrelid = 'slot_fence'::regclass) AND NOT EXISTS ( \
     SELECT FROM slot_fence f \
     WHERE (SELECT count(*) FROM pg_index i WHERE i.indrelid = to_regclass('event_s' || f.slot) AND i.indisunique) < 3)";
/// The holder's connections count as free, because it gives them up.
const CONNECTIONS: &str = "SELECT least(nullif(r.rolconnlimit, -1), nullif(d.datconnlimit, -1), \
       current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int \
         - (SELECT count(*) FROM pg_stat_activity a WHERE a.usesysid IS NOT NULL AND a.datid IS NOT NULL \
              AND NOT (a.datid = d.oid AND a.application_name LIKE 'tertulia %'))) \
     FROM pg_roles r, pg_database d WHERE r.rolname = current_user AND d.datname = current_database()";
const TAKE: &str = "SELECT * FROM take_lease($1, $2, $3, $4, $5)";
const SHOW_RUNNING: &str = "SELECT pg_advisory_lock_shared($1)";
const IS_RUNNING: &str = "SELECT NOT pg_try_advisory_xact_lock($1)";
const CONFIRM: &str = "UPDATE store_identity SET lease_revs_from = $2 WHERE lease_predecessor = $1 AND tableoid = $3";
const RAISE_LEVEL: &str = "UPDATE store_identity SET level = $2 WHERE lease_holder = $1 AND level <= $2";
const MAKE_LEVEL_DUE: &str =
    "UPDATE store_identity SET lease_level_due = now() WHERE lease_cluster = cluster_id RETURNING lease_level";

/// What a store records of its cluster and its lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StoredLease {
    /// Changes when a dump is restored in place, which closes no connection.
    pub table: Oid,
    pub cluster: ClusterId,
    pub slots: i32,
    pub is_of_containers: bool,
    pub level: Level,
    pub has_teams: bool,
    pub holder: Incarnation,
    /// Set once the holder's predecessor has confirmed its commits.
    pub revs_from: Option<Rev>,
    pub is_level_due: bool,
    /// The newest incarnation that has taken a slot.
    pub newest_owner: Incarnation,
}

/// The store as a start expects to find it, and the highest level that the start supports.
#[derive(Debug, Clone, Copy)]
pub struct LeaseRequest {
    pub cluster: ClusterId,
    pub slots: SlotCount,
    pub level: Level,
    /// Zero for a store without a cluster.
    pub holder: Incarnation,
    pub supported: Level,
}

pub struct LeaseSession(Client);

impl Store {
    pub async fn lease_session(&self) -> Result<LeaseSession, StoreError> {
        let session = LeaseSession(self.connect("lease").await?);
        session.ask(END_IF_IDLE, &[]).await?;
        Ok(session)
    }
}

impl LeaseSession {
    /// `None` for a store without a cluster.
    pub async fn read(&self) -> Result<Option<StoredLease>, StoreError> {
        if self.is(IS_MADE, &[]).await? { self.read_again().await } else { Ok(None) }
    }

    /// Like [`read`](Self::read), but fails if the table is gone.
    pub async fn read_again(&self) -> Result<Option<StoredLease>, StoreError> {
        let Some(row) = self.ask(READ, &[]).await?.pop() else { return Ok(None) };
        Ok(Some(StoredLease {
            table: row.try_get(0)?,
            cluster: ClusterId::from_bytes(row.try_get::<_, Uuid>(1)?.into_bytes()),
            slots: row.try_get(2)?,
            is_of_containers: row.try_get(3)?,
            level: Level::new(counter(row.try_get(4)?)),
            has_teams: row.try_get(5)?,
            holder: Incarnation::new(counter(row.try_get(6)?)),
            revs_from: row.try_get::<_, Option<i64>>(7)?.map(|rev| Rev::new(counter(rev))),
            is_level_due: row.try_get(8)?,
            newest_owner: Incarnation::new(counter(row.try_get(9)?)),
        }))
    }

    /// Whether the logs have the indexes that refuse duplicates.
    pub async fn is_whole(&self) -> Result<bool, StoreError> {
        self.is(IS_WHOLE, &[]).await
    }

    /// How many connections a new holder could open.
    pub async fn connections_available(&self) -> Result<i64, StoreError> {
        Ok(self.ask(CONNECTIONS, &[]).await?.first().ok_or(StoreError::Unreadable("connections"))?.try_get(0)?)
    }

    /// Returns the new holder's incarnation and its slots' epoch, or `None` if the caller must read again and retry.
    pub async fn take(&self, request: LeaseRequest) -> Result<Option<(Incarnation, Epoch)>, StoreError> {
        let (cluster, slots) = (Uuid::from_bytes(request.cluster.to_bytes()), i32::from(request.slots.get()));
        let [level, holder, supported] =
            [request.level.get(), request.holder.get(), request.supported.get()].map(column);
        match self.ask(TAKE, &[&cluster, &slots, &level, &holder, &supported]).await {
            // The holder is frozen in a transaction, so terminate its connections before the caller retries.
            Err(error) if error.is_lock_timeout() => self.ask(END_BACKENDS, &[&writer_pattern(1)]).await.map(|_| None),
            rows => {
                let Some(row) = rows?.pop() else { return Ok(None) };
                Ok(Some((Incarnation::new(counter(row.try_get(0)?)), Epoch::new(counter(row.try_get(1)?)))))
            }
        }
    }

    /// Marks this holder as running for as long as the session lasts. [`take`](Self::take) does that too.
    pub async fn show_running(&self, holder: Incarnation) -> Result<(), StoreError> {
        self.ask(SHOW_RUNNING, &[&column(holder.get())]).await.map(drop)
    }

    pub async fn is_running(&self, holder: Incarnation) -> Result<bool, StoreError> {
        self.is(IS_RUNNING, &[&column(holder.get())]).await
    }

    /// Has no effect unless `own` is the holder's predecessor.
    pub async fn confirm(&self, own: Incarnation, revs_from: Rev, table: Oid) -> Result<(), StoreError> {
        self.ask(CONFIRM, &[&column(own.get()), &column(revs_from.get()), &table]).await.map(drop)
    }

    /// Has no effect unless `own` is the holder.
    pub async fn raise_level(&self, own: Incarnation, to: Level) -> Result<(), StoreError> {
        self.ask(RAISE_LEVEL, &[&column(own.get()), &column(to.get())]).await.map(drop)
    }

    /// Returns the level to which the holder will raise the cluster's, or `None` if the store is no container's.
    pub async fn make_level_due(&self) -> Result<Option<Level>, StoreError> {
        let row = self.ask(MAKE_LEVEL_DUE, &[]).await?.pop();
        row.map(|row| Ok(Level::new(counter(row.try_get(0)?)))).transpose()
    }

    async fn is(&self, statement: &str, parameters: &[&(dyn ToSql + Sync)]) -> Result<bool, StoreError> {
        Ok(self.ask(statement, parameters).await?.first().ok_or(StoreError::Unreadable("lease"))?.try_get(0)?)
    }

    async fn ask(&self, statement: &str, parameters: &[&(dyn ToSql + Sync)]) -> Result<Vec<Row>, StoreError> {
        let rows = timeout(REPLY_TIMEOUT, self.0.query(statement, parameters)).await;
        Ok(rows.map_err(|_| StoreError::Unavailable(None))??)
    }
}
