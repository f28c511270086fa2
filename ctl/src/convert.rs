//! `tertuliactl store convert`: gives a store of an earlier release the layout of new ones, in one transaction.

use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use tertulia_connect::Dsn;
use tertulia_runtime::config::{Config, Unusable};
use tertulia_shard_map::{ShardMap, StoreId};
use tertulia_wire::cluster::SHARED_TABLES;
use tokio::time::{sleep, timeout};
use tokio_postgres::{Client, config::TargetSessionAttrs, error::SqlState};
use uuid::Uuid;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(6);
const TRIES: u32 = 10;
const PAUSE: Duration = Duration::from_secs(1);
/// The connection check makes Postgres abort the conversion, and release its locks, if this command is interrupted.
const OPTIONS: &str = "-c statement_timeout=0 -c client_connection_check_interval=1000";
const PROGRESS_EVERY: Duration = Duration::from_secs(5);
const STATE: &str = "SELECT tables_are_shared(), pg_size_pretty(bytes) FROM store_identity, \
         (SELECT coalesce(sum(pg_table_size(t.relid)), 0)::int8 AS bytes \
          FROM unnest(array_remove(slot_parents(), 'event')) AS p, pg_partition_tree(p::regclass) t) size \
     WHERE cluster_id = $1 AND store_id = $2";
/// Measures progress: the new tables are invisible until the commit, but their files add to the database's size.
const DATABASE_BYTES: &str = "SELECT pg_database_size(current_database())";

/// Returns the message for the operator. `confirm` gets the consequences before anything is changed.
pub async fn run(
    config: &Config,
    map: &ShardMap,
    id: StoreId,
    confirm: impl FnOnce(&str) -> anyhow::Result<()>,
) -> anyhow::Result<String> {
    ensure!(map.store(id).is_some(), "the cluster has no store {id}");
    let level = map.level();
    ensure!(
        level >= SHARED_TABLES,
        "the cluster is at level {level}, and converting needs level {SHARED_TABLES}: finish the upgrade first"
    );
    let is_moving = map.moves().any(|(_, entry)| [entry.source, entry.target].contains(&id));
    ensure!(!is_moving, "slots are moving to or from store {id}: wait until tertuliactl moves shows none");

    let client = connect(config, id).await?;
    let state = client.query_opt(STATE, &[&Uuid::from_bytes(map.cluster().to_bytes()), &i64::from(id.get())]).await?;
    let state = state.with_context(|| format!("stores.{id}.dsn does not name store {id} of this cluster"))?;
    if state.try_get(0)? {
        return Ok(format!("store {id} has the current layout already"));
    }
    let size: &str = state.try_get(1)?;
    confirm(&format!("Reads and writes of store {id} will wait while {size} are copied."))?;
    let watcher = connect(config, id).await?;
    for _ in 0..TRIES {
        let started = Instant::now();
        let outcome = tokio::select! {
            outcome = client.batch_execute("SELECT share_tables()") => outcome,
            never = show_progress(&watcher, started, size) => match never {},
        };
        match outcome {
            Ok(()) => return Ok(format!("store {id} is converted, in {:.1} s", started.elapsed().as_secs_f64())),
            Err(error)
                if matches!(error.code(), Some(&SqlState::LOCK_NOT_AVAILABLE | &SqlState::T_R_DEADLOCK_DETECTED)) =>
            {
                sleep(PAUSE).await;
            }
            Err(error) => return Err(error).with_context(|| format!("failed to convert store {id}")),
        }
    }
    bail!("store {id} is unchanged: a long query, such as a dump or a vacuum, holds its tables. Try again later")
}

async fn show_progress(watcher: &Client, started: Instant, size: &str) -> ! {
    let database_bytes = async || watcher.query_one(DATABASE_BYTES, &[]).await.ok()?.try_get::<_, i64>(0).ok();
    let before = database_bytes().await;
    loop {
        sleep(PROGRESS_EVERY).await;
        let written_mb = database_bytes().await.zip(before).map_or(0, |(now, before)| (now - before).max(0) >> 20);
        eprintln!("{} s: {written_mb} MB are written, of {size} and their indexes", started.elapsed().as_secs());
    }
}

async fn connect(config: &Config, id: StoreId) -> anyhow::Result<Client> {
    let store = config.stores.get(&id).with_context(|| format!("the configuration has no [stores.{id}]"))?;
    let mut dsn = Dsn::parse(store.dsn.expose()).map_err(|error| Unusable::value(format!("stores.{id}.dsn"), error))?;
    dsn.target_session_attrs(TargetSessionAttrs::ReadWrite).application_name("tertuliactl store convert");
    dsn.connect_timeout(CONNECT_TIMEOUT / 2);
    dsn.own_options(OPTIONS);
    let connected = timeout(CONNECT_TIMEOUT, dsn.connect()).await;
    connected
        .with_context(|| format!("timed out connecting to store {id}"))?
        .with_context(|| format!("store {id} cannot be reached"))
}
