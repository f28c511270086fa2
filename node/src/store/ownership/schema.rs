//! Applies migrations and SQL functions, and records which cluster a store belongs to.

use std::sync::atomic::Ordering;

use refinery_core::{Migration, Runner};
use tertulia_connect::sql_names;
use tertulia_runtime::config::Teams;
use tokio_postgres::{Client, types::Oid};
use uuid::Uuid;
use xxhash_rust::xxh3::xxh3_64;

use crate::known_faults::{FENCE_BY_JOIN, KnownFault};
use crate::store::{Stamp, Store, StoreError, column, ownership::layout};

macro_rules! migrations {
    ($($name:literal)+) => {
        [$(($name, include_str!(concat!("../../../../migrations/", $name, ".sql")))),+]
    };
}
/// All of `migrations/` but [`FUNCTIONS`].
const MIGRATIONS: &[(&str, &str)] = &migrations!(
    "V1__core" "V2__moves" "V3__notifications" "V4__keys" "V5__claims" "V6__accepted_damage" "V7__groups_of_slots"
    "V8__open_fields" "V9__schedule" "V10__search" "V11__user_texts" "V12__sign_ins"
    "V13__audit"
    "V14__reports"
    "V15__retention"
    "V16__personal_jobs"
    "V17__merges"
    "V18__level_7"
    "V19__app_rules"
    "V20__mobile"
    "V21__shared_tables"
    "V22__topology"
    "V23__level_13"
    "V24__mark_journal"
    "V25__key_device_use"
    "V26__keeps_unread"
    "V27__teams"
    "V28__followers"
    "V29__answers"
    "V30__backup_time"
    "V31__fewer_plans"
    "V32__marks_need_a_device"
    "V33__counts"
    "V34__key_device_sign_in"
    "V35__named_rows"
    "V36__copies_of_answers"
    "V37__lease"
    "V38__closed_recovery"
    "V39__bans_as_rows"
    "V40__safe_defaults"
    "V41__listeners"
);

macro_rules! functions {
    ($($name:literal)+) => {
        concat!(
            include_str!("../../../../migrations/functions/preamble.sql"),
            $("\n", include_str!(concat!("../../../../migrations/functions/", $name, ".sql"))),+
        )
    };
}
/// The files of `migrations/functions/` as one script. A function in the language `sql` must follow those that it calls.
const FUNCTIONS: &str = functions!(
    "partitions" "fences" "log" "commits" "moves" "comparison" "keys" "external_ids" "personal"
    "audit" "schedule" "reports" "webhooks" "emptying" "past" "retention" "feed" "search" "involvements" "layout"
    "bans" "directory" "journal" "followers" "responses" "backfill" "lease" "access" "listeners"
);

/// The store's newest migration, and the hash of the script that its functions are from.
const APPLIED: &str =
    "SELECT max(version), obj_description('slot_parents'::regproc, 'pg_proc') FROM tertulia_schema_history";

/// The last migration that refinery's default history table lists. Stores have the later ones in [`LATER`].
const LAST_IN_FIRST_TABLE: i32 = 4;
const LATER: &str = "tertulia_schema_history";

/// Serialises migrations and the making of partitions among all nodes: "tertulia" in ASCII.
pub(in crate::store) const SCHEMA_LOCK: i64 = 0x7465_7274_756c_6961;

/// A longer timeout, because the statement may wait for other nodes' schema changes.
pub(in crate::store) const SET_LONG_TIMEOUT: &str = "SET statement_timeout = '60s'";
const LOCK: &str = "SELECT pg_advisory_lock($1)";
const STAMP: &str =
    "INSERT INTO store_identity (cluster_id, store_id, slots) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING";
/// Creates the first schema of `search_path` if none of them exists.
const CREATE_SCHEMA: &str = "DO $$ BEGIN IF current_schema() IS NULL THEN EXECUTE format('CREATE SCHEMA %I', \
     replace((parse_ident(current_setting('search_path'), false))[1], '$user', current_user)); END IF; END $$";
const UNLOCK: &str = "SELECT pg_advisory_unlock($1)";
const READ_STAMP: &str = "SELECT cluster_id, store_id, slots FROM store_identity";
/// The tables and functions of the schema, which an application may share.
const OBJECTS: &str = "SELECT ARRAY(SELECT oid FROM pg_class WHERE relnamespace = schema AND relkind IN ('r', 'p') \
     UNION ALL SELECT oid FROM pg_proc WHERE pronamespace = schema) FROM to_regnamespace(quote_ident(current_schema())) schema";
/// For the tables, and the functions of the script `$2`, that are not among `$1`. In a new store it is for all tables,
/// because an interrupted run may have created some.
const REVOKE_DEFAULT_GRANTS: &str = "SELECT revoke_default_grants(ARRAY( \
         (SELECT unnest(store_tables()) UNION SELECT oid FROM pg_proc \
          WHERE pronamespace = quote_ident(current_schema())::regnamespace AND strpos($2, 'FUNCTION ' || proname || '(') > 0) \
         EXCEPT SELECT unnest($1::oid[]) UNION SELECT unnest(store_tables()) WHERE is_new), is_new) \
     FROM (SELECT NOT EXISTS (SELECT FROM store_identity)) store (is_new)";

/// Applies missing migrations and the SQL functions. A store that a newer release has migrated keeps its functions,
/// which stay compatible with the previous release.
pub(in crate::store) async fn migrate(client: &mut Client) -> Result<(), StoreError> {
    client.batch_execute(CREATE_SCHEMA).await?;
    let before: Vec<Oid> = client.query_one(OBJECTS, &[]).await?.try_get(0)?;
    let newest = apply_migrations(client).await?;
    let applied = client.query_one(APPLIED, &[]).await?;
    let is_ahead = applied.try_get::<_, Option<i32>>(0)? > newest;
    let functions = sql_names::expand(FUNCTIONS);
    let hash = format!("{:016x}", xxh3_64(functions.as_bytes()));
    if !is_ahead && applied.try_get::<_, Option<&str>>(1)? != Some(&hash) {
        let transaction = client.transaction().await?;
        // A node that freezes here holds the schema's lock.
        transaction.batch_execute("SET LOCAL idle_in_transaction_session_timeout = '15s'").await?;
        transaction.batch_execute(&format!("{functions} COMMENT ON FUNCTION slot_parents IS '{hash}'")).await?;
        let scripts: String = MIGRATIONS.iter().map(|(_, sql)| *sql).chain([FUNCTIONS]).collect();
        transaction.execute(REVOKE_DEFAULT_GRANTS, &[&before, &scripts]).await?;
        transaction.commit().await?;
    }
    Ok(())
}

/// Returns the newest version that this build knows.
async fn apply_migrations(client: &mut Client) -> Result<Option<i32>, refinery_core::Error> {
    let all = MIGRATIONS.iter().map(|(name, sql)| Migration::unapplied(name, sql)).collect::<Result<Vec<_>, _>>()?;
    let (first, later): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|migration| migration.version() <= LAST_IN_FIRST_TABLE);
    Runner::new(&first).run_async(client).await?;
    let mut runner = Runner::new(&later).set_abort_missing(false);
    runner.set_migration_table_name(LATER).run_async(client).await?;
    Ok(later.iter().map(Migration::version).max())
}

impl Store {
    /// Brings the schema up to date, whichever cluster the store belongs to. The returned connection holds the schema's lock.
    ///
    /// Fails for a store [in the old layout](Self::has_old_layout).
    pub async fn migrated(&self) -> Result<Client, StoreError> {
        let mut client = self.connect("schema").await?;
        client.batch_execute(SET_LONG_TIMEOUT).await?;
        self.require_keys(&client).await?;
        if layout::is_old(&client).await? {
            return Err(StoreError::OldLayout);
        }
        self.lock_schema(&client).await?;
        migrate(&mut client).await?;
        // The migrations leave a new store in the old layout. It is empty, so this is quick.
        client.batch_execute(layout::CONVERT).await?;
        self.is_migrated.store(true, Ordering::Relaxed);
        Ok(client)
    }

    /// Brings the schema up to date, unless this process has done so.
    pub(in crate::store) async fn migrate_once(&self) -> Result<(), StoreError> {
        if self.is_migrated.load(Ordering::Relaxed) { Ok(()) } else { self.migrated().await.map(drop) }
    }

    /// Brings the schema up to date, and stamps the store for this cluster or refuses it as foreign.
    pub async fn prepare(&self, stamp: Stamp) -> Result<(), StoreError> {
        let client = self.migrated().await?;
        if KnownFault::FenceByJoin.is_on() {
            client.batch_execute(FENCE_BY_JOIN).await?;
        }

        let cluster = Uuid::from_bytes(stamp.cluster.to_bytes());
        let (store, slots) = (i64::from(self.id.get()), i32::from(stamp.slots.get()));
        client.execute(STAMP, &[&cluster, &store, &slots]).await?;
        let row = client.query_one(READ_STAMP, &[]).await?;
        let found: (Uuid, i64, i32) = (row.try_get(0)?, row.try_get(1)?, row.try_get(2)?);
        if found != (cluster, store, slots) {
            let cluster = tertulia_shard_map::ClusterId::from_bytes(found.0.into_bytes());
            return Err(StoreError::Foreign(format!("cluster {cluster}, store {}, {} slots", found.1, found.2)));
        }
        Ok(())
    }

    /// Records whether teams are on. Fails if they were, and the key is now missing: that would open all teams to each other.
    pub async fn check_teams(&self, teams: Teams) -> Result<(), StoreError> {
        let client = self.reader().await?;
        if teams != Teams::Unset {
            client
                .execute("UPDATE store_identity SET has_teams = $1 WHERE has_teams <> $1", &[&teams.are_on()])
                .await?;
        } else if client.query_opt("SELECT FROM store_identity WHERE has_teams", &[]).await?.is_some() {
            return Err(StoreError::HasTeams);
        }
        Ok(())
    }

    /// Keeps all others from making, attaching, detaching or dropping partitions. Held by the connection, until it ends or unlocks.
    pub(in crate::store) async fn lock_schema(&self, client: &Client) -> Result<(), StoreError> {
        // Set the timeout first, so that a node that freezes with the lock blocks the others for at most this long.
        client.batch_execute("SET idle_session_timeout = '15s'").await?;
        client.execute(LOCK, &[&SCHEMA_LOCK]).await?;
        Ok(())
    }

    pub(in crate::store) async fn unlock_schema(&self, client: &Client) -> Result<(), StoreError> {
        client.execute(UNLOCK, &[&SCHEMA_LOCK]).await?;
        client.batch_execute("SET idle_session_timeout = 0").await?;
        Ok(())
    }

    /// Whether the store answers at all.
    pub async fn ping(&self) -> Result<(), StoreError> {
        self.reader().await?.execute("SELECT 1", &[]).await?;
        Ok(())
    }

    pub(in crate::store) fn writer_columns(&self) -> (i64, i64) {
        (i64::from(self.writer.node.get()), column(self.writer.incarnation.get()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_file_of_the_folder_is_a_migration() {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../migrations");
        let mut files: Vec<String> = std::fs::read_dir(folder)
            .unwrap()
            .map(|file| file.unwrap().file_name().into_string().unwrap().trim_end_matches(".sql").to_owned())
            .filter(|name| name != "functions")
            .collect();
        files.sort_by_key(|name| (name.find('_'), name.clone()));
        assert!(files.iter().eq(MIGRATIONS.iter().map(|(name, _)| name)), "{files:?}");
    }

    #[test]
    fn every_file_of_functions_is_applied() {
        for file in std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../migrations/functions")).unwrap() {
            let path = file.unwrap().path();
            assert!(FUNCTIONS.contains(&std::fs::read_to_string(&path).unwrap()), "{}", path.display());
        }
    }

    /// Changed functions need a new migration. Otherwise an older node would replace them with its own.
    #[test]
    fn changing_the_sql_functions_requires_a_new_migration() {
        let hash = format!("{:016x}", xxh3_64(sql_names::expand(FUNCTIONS).as_bytes()));
        assert_eq!((MIGRATIONS.len(), &*hash), (41, "46c012a7f2f04a20"), "the hash may change only with the number");
    }
}
