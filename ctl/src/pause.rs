//! Pauses writes in all stores at once, for a few milliseconds.
//!
//! Stores are written independently. Whatever one store has during the pause, the others already have or will be sent, so
//! copies of that moment fit together.

use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use futures_util::future::try_join_all;
use tertulia_connect::Dsn;
use tertulia_runtime::config::{Config, StoreConfig, Unusable};
use tertulia_shard_map::StoreId;
use tokio::time::{sleep, timeout};
use tokio_postgres::{Client, config::TargetSessionAttrs, error::SqlState};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// Writers may be blocked for this long. Writes in flight usually take a few milliseconds.
const LOCK_TIMEOUT: Duration = Duration::from_millis(1_000);
/// Postgres disconnects a frozen command after this time, which releases its locks. It exceeds `LOCK_TIMEOUT`, because
/// one store idles while the command waits for another's lock.
const IDLE_TIMEOUT: Duration = LOCK_TIMEOUT.saturating_mul(3);
const TRIES: u32 = 10;
const RETRY_INTERVAL: Duration = Duration::from_millis(500);
/// This blocks all writes, because each first locks a row of `lane`.
const STOP_WRITES: &str = "BEGIN; LOCK TABLE lane IN EXCLUSIVE MODE";

pub struct Paused<T> {
    pub result: T,
    pub lasted: Duration,
    /// The connections, which stay open after the pause.
    pub stores: Vec<(StoreId, Client)>,
}

/// Does `work` once, while nothing is written. It gets the connections that hold the locks.
pub async fn pause<T>(
    config: &Config,
    work: impl AsyncFnOnce(&[(StoreId, Client)]) -> anyhow::Result<T>,
) -> anyhow::Result<Paused<T>> {
    let (lock_ms, idle_ms) = (LOCK_TIMEOUT.as_millis(), IDLE_TIMEOUT.as_millis());
    let options =
        format!("-c lock_timeout={lock_ms} -c statement_timeout=5000 -c idle_in_transaction_session_timeout={idle_ms}");
    for _ in 0..TRIES {
        // Reconnect for each attempt, because a store may have closed the previous connection.
        let stores = connect_all(config, &options).await?;
        let since = Instant::now();
        let execute_on_all = |sql| try_join_all(stores.iter().map(move |(_, client)| client.batch_execute(sql)));
        match execute_on_all(STOP_WRITES).await {
            Ok(_) => {
                let result = work(&stores).await;
                execute_on_all("ROLLBACK").await.context("a store timed out and may have resumed writes: try again")?;
                return Ok(Paused { result: result?, lasted: since.elapsed(), stores });
            }
            Err(error) if error.code() == Some(&SqlState::LOCK_NOT_AVAILABLE) => {
                // Closing the connections would end the pause too, but later.
                let _ended = execute_on_all("ROLLBACK").await;
                sleep(RETRY_INTERVAL).await;
            }
            Err(error) => return Err(error).context("failed to pause writes"),
        }
    }
    bail!("timed out waiting to pause writes to a store: try again")
}

pub fn primary_of(id: StoreId, store: &StoreConfig) -> Result<Dsn, Unusable> {
    let mut dsn = Dsn::parse(store.dsn.expose()).map_err(|error| Unusable::value(format!("stores.{id}.dsn"), error))?;
    dsn.connect_timeout(CONNECT_TIMEOUT)
        .target_session_attrs(TargetSessionAttrs::ReadWrite)
        .application_name("tertuliactl");
    Ok(dsn)
}

pub async fn connect_all(config: &Config, options: &str) -> anyhow::Result<Vec<(StoreId, Client)>> {
    let connect = async |(&id, store): (&StoreId, &StoreConfig)| {
        let mut dsn = primary_of(id, store)?;
        let connected = timeout(2 * CONNECT_TIMEOUT, dsn.own_options(options).connect()).await;
        let connected = connected.with_context(|| format!("timed out connecting to store {id}"))?;
        Ok((id, connected.with_context(|| format!("store {id} cannot be reached"))?))
    };
    try_join_all(config.stores.iter().map(connect)).await
}
