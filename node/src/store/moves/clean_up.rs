//! Removes a move's replication objects and leftover data.

use tertulia_shard_map::{ClusterId, MoveId, Slot};
use tokio_postgres::{Row, types::ToSql};

use super::{MoveEnd, cluster_prefix};
use crate::store::{Store, StoreError, slot_column, slot_from_column};

const SUBSCRIPTIONS: &str = "SELECT s.subname::text FROM pg_subscription s \
     JOIN pg_database d ON d.oid = s.subdbid AND d.datname = current_database() WHERE starts_with(s.subname, $1)";
const PUBLICATIONS: &str = "SELECT pubname::text FROM pg_publication WHERE starts_with(pubname, $1)";
const REPLICATION_SLOTS: &str = "SELECT slot_name::text, active_pid FROM pg_replication_slots \
     WHERE database = current_database() AND starts_with(slot_name, $1)";
/// The replication slots for table synchronisation, which remain if a subscription is dropped while its source is
/// unreachable. Postgres names them `pg_SUBSCRIPTION_sync_TABLE_SYSTEM`.
const SYNC_SLOTS: &str = "SELECT slot_name::text, active_pid, NOT EXISTS (SELECT FROM pg_publication) \
     FROM pg_replication_slots WHERE database = current_database() AND slot_name ~ '^pg_[0-9]+_sync_[0-9]+_[0-9]+$'";
/// Whether this server made the sync slot, for a subscription that is gone.
const IS_ORPHANED: &str = "SELECT split_part($1, '_', 5) = system_identifier::text \
     AND NOT EXISTS (SELECT FROM pg_subscription WHERE oid::text = split_part($1, '_', 2)) FROM pg_control_system()";
/// Finds interrupted partition detaches, which block all other detaches from the same parent.
const HALF_DETACHED: &str = "SELECT p.relname::text, c.relname::text FROM pg_inherits i \
     JOIN pg_class p ON p.oid = i.inhparent JOIN pg_class c ON c.oid = i.inhrelid \
     WHERE i.inhdetachpending AND pg_table_is_visible(p.oid)";
const ATTACHED: &str = "SELECT p.relname::text FROM pg_inherits i \
     JOIN pg_class p ON p.oid = i.inhparent WHERE i.inhrelid = to_regclass($1)";
const FORGET_CHANGES: &str = "DELETE FROM changed_unit WHERE ctid = ANY (ARRAY( \
     SELECT c.ctid FROM slot_fence f JOIN changed_unit c USING (slot) WHERE f.publications = '{}' LIMIT 50000))";
const IS_GIVEN_UP: &str = "SELECT 1 FROM slot_move WHERE slot = $1 AND move_id = $2 AND NOT filling";
/// Finds leftover objects of any kind. Only their names identify them.
const LEFT_BEHIND: &str = "SELECT DISTINCT split_part(name, '_', 4) FROM (\
         SELECT slot_name::text AS name FROM pg_replication_slots WHERE database = current_database() \
         UNION ALL SELECT pubname::text FROM pg_publication \
         UNION ALL SELECT s.subname::text FROM pg_subscription s \
             JOIN pg_database d ON d.oid = s.subdbid AND d.datname = current_database()) o WHERE starts_with(name, $1)";
/// Clean-up is not urgent, so it gives up on a lock rather than block live queries behind it.
const SET_LOCK_TIMEOUT: &str = "SET lock_timeout = '2s'";

impl Store {
    /// The moves that have replication objects here.
    pub async fn moves_with_objects(&self, cluster: ClusterId) -> Result<Vec<MoveId>, StoreError> {
        let client = self.connect("sweep").await?;
        let rows = client.query(LEFT_BEHIND, &[&cluster_prefix(cluster)]).await?;
        let id = |row: &Row| {
            let number: String = row.try_get(0)?;
            number.parse().map(MoveId::new).map_err(|_| StoreError::Unreadable("the name of a replication object"))
        };
        rows.iter().map(id).collect()
    }
}

impl MoveEnd {
    /// Restores the short statement timeout. A slow clean-up statement is stuck, so it should fail visibly and be
    /// retried.
    pub async fn for_clean_up(self) -> Result<Self, StoreError> {
        self.client.batch_execute("RESET statement_timeout").await?;
        Ok(self)
    }

    /// In the target: ends all replication of this move, also where the source does not answer.
    pub async fn unsubscribe(&self) -> Result<(), StoreError> {
        for row in self.client.query(SUBSCRIPTIONS, &[&self.prefix]).await? {
            let name: String = row.try_get(0)?;
            self.client.batch_execute(&format!("ALTER SUBSCRIPTION {name} DISABLE")).await?;
            self.client.batch_execute(&format!("ALTER SUBSCRIPTION {name} SET (slot_name = NONE)")).await?;
            self.client.batch_execute(&format!("DROP SUBSCRIPTION {name}")).await?;
        }
        Ok(())
    }

    /// In the source: stops retaining data for the target.
    pub async fn unpublish(&self) -> Result<(), StoreError> {
        for row in self.client.query(REPLICATION_SLOTS, &[&self.prefix]).await? {
            self.drop_replication_slot(&row).await?;
        }
        for row in self.client.query(PUBLICATIONS, &[&self.prefix]).await? {
            let name: String = row.try_get(0)?;
            self.client.execute("SELECT unpublish_move($1)", &[&name]).await?;
        }
        while self.client.execute(FORGET_CHANGES, &[]).await? > 0 {}
        self.drop_sync_slots(None).await
    }

    /// In the source: drops the sync slots that nobody will read. Without the target, that is known only if nothing is published.
    pub async fn drop_sync_slots(&self, target: Option<&Self>) -> Result<(), StoreError> {
        for row in self.client.query(SYNC_SLOTS, &[]).await? {
            let (name, mut is_orphaned): (&str, bool) = (row.try_get(0)?, row.try_get(2)?);
            if let Some(target) = target.filter(|_| !is_orphaned) {
                is_orphaned = target.client.query_one(IS_ORPHANED, &[&name]).await?.try_get(0)?;
            }
            if is_orphaned {
                self.drop_replication_slot(&row).await?;
            }
        }
        Ok(())
    }

    /// `row` starts with the replication slot's name and the pid of its reader.
    async fn drop_replication_slot(&self, row: &Row) -> Result<(), StoreError> {
        let (name, reader): (&str, Option<i32>) = (row.try_get(0)?, row.try_get(1)?);
        if let Some(reader) = reader {
            self.client.execute("SELECT pg_terminate_backend($1, 2000)", &[&reader]).await?;
        }
        self.client.execute("SELECT pg_drop_replication_slot($1)", &[&name]).await?;
        Ok(())
    }

    /// In the store that does not hold the slots: removes their owner, and stops any driver from refilling them.
    /// Returns the slots whose partitions must be dropped.
    pub async fn give_up(&self) -> Result<Vec<Slot>, StoreError> {
        let params: [&(dyn ToSql + Sync); 2] = [&self.id_column(), &self.slot_columns()];
        let rows = self.client.query("SELECT slot FROM give_up_slots($1, $2)", &params).await?;
        rows.iter().map(|row| slot_from_column(row.try_get(0)?)).collect()
    }

    /// Forgets the move's marker.
    pub async fn forget_marker(&self) -> Result<(), StoreError> {
        self.client.execute("DELETE FROM move_marker WHERE move_id = $1", &[&self.id_column()]).await?;
        Ok(())
    }

    /// Drops the partition of a slot that was given up. It is first detached concurrently, because dropping an
    /// attached partition locks the parent and blocks all other slots.
    pub async fn drop_partition(&self, slot: Slot) -> Result<(), StoreError> {
        self.store.lock_schema(&self.client).await?;
        let dropped = self.drop_locked(slot).await;
        self.store.unlock_schema(&self.client).await?;
        dropped
    }

    /// Deletes an abandoned slot's rows from the shared tables, in short transactions.
    pub async fn delete_rows(&self, slot: Slot) -> Result<(), StoreError> {
        let params: [&(dyn ToSql + Sync); 2] = [&self.id_column(), &slot_column(slot)];
        while self.client.query_one("SELECT clear_slot($1, $2)", &params).await?.try_get(0)? {}
        Ok(())
    }

    async fn drop_locked(&self, slot: Slot) -> Result<(), StoreError> {
        // Check again under the schema lock: a newer move may be filling this slot by now.
        if self.client.query_opt(IS_GIVEN_UP, &[&slot_column(slot), &self.id_column()]).await?.is_none() {
            return Ok(());
        }
        self.client.batch_execute(SET_LOCK_TIMEOUT).await?;
        for row in self.client.query(HALF_DETACHED, &[]).await? {
            let (parent, leaf): (String, String) = (row.try_get(0)?, row.try_get(1)?);
            self.client.batch_execute(&format!("ALTER TABLE {parent} DETACH PARTITION {leaf} FINALIZE")).await?;
        }
        let leaf = format!("event_s{slot}");
        if let Some(row) = self.client.query_opt(ATTACHED, &[&leaf]).await? {
            let parent: String = row.try_get(0)?;
            self.client.batch_execute(&format!("ALTER TABLE {parent} DETACH PARTITION {leaf} CONCURRENTLY")).await?;
        }
        self.client.batch_execute(&format!("DROP TABLE IF EXISTS {leaf}")).await?;
        Ok(())
    }
}
