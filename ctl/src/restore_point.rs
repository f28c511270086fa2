//! `tertuliactl restore-point`: marks one consistent moment in all stores, so that their backups can be restored to it
//! together.

use anyhow::Context as _;
use clap::Args;
use futures_util::future::try_join_all;
use tertulia_runtime::{clock::unix_time, config::Config};
use tertulia_shard_map::StoreId;
use tokio_postgres::{Client, types::ToSql};

use crate::{output, pause::pause};

const NOTE: &str = "SELECT pg_create_restore_point($1)";
/// Sends the restore point to the archive at once.
const HAND_OVER: &str = "SELECT pg_switch_wal()";
/// Postgres's own limit.
const NAME_BYTES_MAX: usize = 63;

#[derive(Debug, Args)]
pub struct RestorePointArgs {
    /// The name to use as recovery_target_name; by default one with the current time
    #[arg(value_parser = name)]
    name: Option<String>,
}

fn name(text: &str) -> Result<String, String> {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.' | b':');
    match (1..=NAME_BYTES_MAX).contains(&text.len()) && text.bytes().all(is_plain) {
        true => Ok(text.to_owned()),
        false => Err(format!("expected 1 to {NAME_BYTES_MAX} letters, digits and -_.:")),
    }
}

pub async fn run(config: &Config, args: &RestorePointArgs) -> anyhow::Result<()> {
    let seconds = unix_time().as_secs();
    let name = args.name.clone().unwrap_or_else(|| format!("tertulia-{seconds}"));
    let named: &[&(dyn ToSql + Sync)] = &[&name];
    let paused = pause(config, async |stores| ask_all(stores, NOTE, named).await).await?;
    ask_all(&paused.stores, HAND_OVER, &[]).await?;
    let (stores, waited) = (paused.stores.len(), paused.lasted.as_millis());
    output::print(|out| writeln!(out, "{name}   {stores} stores, writes paused for {waited} ms"))
}

async fn ask_all(stores: &[(StoreId, Client)], sql: &str, values: &[&(dyn ToSql + Sync)]) -> anyhow::Result<()> {
    let ask = async |(id, client): &(StoreId, Client)| {
        client.execute(sql, values).await.with_context(|| format!("store {id}: its role must be allowed to {sql}"))
    };
    try_join_all(stores.iter().map(ask)).await.map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_what_a_recovery_can_be_told() {
        for good in ["before-the-import", "2026-12-21T14:05:00", "a"] {
            assert_eq!(name(good).as_deref(), Ok(good));
        }
        for bad in ["", "it's", "two words", &"a".repeat(64)] {
            assert!(name(bad).is_err(), "{bad}");
        }
    }
}
