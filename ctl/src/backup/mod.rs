//! `tertuliactl backup`: dumps all stores at one moment, with `pg_dump`, and saves the topology beside them.

mod manifest;
mod restore;

use std::{
    fs,
    io::ErrorKind,
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};

use anyhow::{Context as _, bail, ensure};
use clap::Args;
use futures_util::future::try_join_all;
use tertulia_runtime::config::Config;
use tertulia_shard_map::{ShardMap, StoreId};
use tokio::{
    process::Command,
    signal::unix::{SignalKind, signal},
    time::sleep,
};
use tokio_postgres::Client;

use self::manifest::{Manifest, STREAM, dump_of, sha256_of};
pub use self::restore::{RestoreArgs, restore};
use crate::{
    membership::with_nodes,
    output,
    pause::{connect_all, pause, primary_of},
};

/// Disables timeouts, because a snapshot is valid only while the transaction that exported it stays open.
const NO_TIMEOUTS: &str = "-c statement_timeout=0 -c idle_in_transaction_session_timeout=0";
const BEGIN: &str = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY";
const EXPORT: &str = "SELECT pg_export_snapshot(), current_schema()::text";
const RECORD: &str = "UPDATE store_identity SET backed_up_at = now()";
/// How long a dump may go without growing. `pg_dump` would wait for a frozen server for ever, but also writes nothing
/// for minutes while it reads the catalogue.
const STALL_TIMEOUT: Duration = Duration::from_secs(15 * 60);

#[derive(Debug, Args)]
pub struct BackupArgs {
    /// A new or empty folder; with --topology-only, - writes to standard output
    folder: PathBuf,
    /// Save no data, for stores that another tool backs up
    #[arg(long)]
    topology_only: bool,
}

struct Snapshot {
    store: StoreId,
    id: String,
    schema: String,
}

pub async fn backup(config: &Config, args: &BackupArgs) -> anyhow::Result<()> {
    let (map, folder) = (with_nodes(config, async |nodes| nodes.newest_map().await).await?, &args.folder);
    ensure!(
        args.topology_only || map.moves().len() == 0,
        "slots are moving: try again when tertuliactl moves shows none"
    );
    let mut manifest = Manifest::of(&map);
    if folder == Path::new(STREAM) {
        ensure!(args.topology_only, "only the topology can go to standard output: give a folder, or --topology-only");
        let text = serde_json::to_string_pretty(&manifest)?;
        return output::print(|out| writeln!(out, "{text}"));
    }
    create_empty(folder)?;
    if !args.topology_only {
        let mut config = config.clone();
        config.stores.retain(|id, _| map.store(*id).is_some());
        let exporters = connect_all(&config, NO_TIMEOUTS).await?;
        let snapshots = pause(&config, async |_| try_join_all(exporters.iter().map(export)).await).await?.result;
        try_join_all(snapshots.iter().map(|snapshot| dump(&config, snapshot, folder))).await?;
        for Snapshot { store, schema, .. } in snapshots {
            let sha256 = sha256_of(&dump_of(folder, store))?;
            manifest
                .stores
                .entry(store)
                .and_modify(|saved| (saved.schema, saved.sha256) = (Some(schema), Some(sha256)));
        }
    }
    manifest.write(folder)?;
    if !args.topology_only
        && let Err(error) = record_in(config, &map).await
    {
        eprintln!("warning: the backup is complete, but the cluster may report it as missing: {error:#}");
    }
    let what = if args.topology_only { "the topology" } else { "the data and the topology" };
    output::print(|out| writeln!(out, "saved {what} of {} stores in {}", manifest.stores.len(), folder.display()))
}

/// Notes that another tool has just backed up the stores.
pub async fn record(config: &Config) -> anyhow::Result<()> {
    let map = with_nodes(config, async |nodes| nodes.newest_map().await).await?;
    record_in(config, &map).await
}

async fn record_in(config: &Config, map: &ShardMap) -> anyhow::Result<()> {
    let mut config = config.clone();
    config.stores.retain(|id, _| map.held_by(*id).next().is_some());
    for (id, client) in connect_all(&config, "-c statement_timeout=10000").await? {
        client.batch_execute(RECORD).await.with_context(|| format!("store {id}"))?;
    }
    Ok(())
}

/// Reads every dump to its end.
pub async fn check(folder: &Path) -> anyhow::Result<()> {
    let manifest = Manifest::read(folder)?;
    let dumped: Vec<StoreId> =
        manifest.stores.iter().filter(|(_, it)| it.schema.is_some()).map(|(id, _)| *id).collect();
    for &store in &dumped {
        manifest.check_dump(folder, store)?;
        let mut command = Command::new("pg_restore");
        command.args(["--file", "/dev/null"]).arg(dump_of(folder, store));
        run_for(store, command).await?;
    }
    output::print(|out| {
        writeln!(
            out,
            "the backup is whole: the topology of {} stores, and the data of {}",
            manifest.stores.len(),
            dumped.len()
        )
    })
}

/// Creates a folder that only its owner can read, because a backup has every message.
fn create_empty(folder: &Path) -> anyhow::Result<()> {
    let created = fs::DirBuilder::new().recursive(true).mode(0o700).create(folder).and_then(|()| fs::read_dir(folder));
    let mut entries = created.with_context(|| format!("failed to create {}", folder.display()))?;
    ensure!(entries.next().is_none(), "{} is not empty: give a new folder", folder.display());
    Ok(())
}

async fn export((store, client): &(StoreId, Client)) -> anyhow::Result<Snapshot> {
    client.batch_execute(BEGIN).await?;
    let row = client.query_one(EXPORT, &[]).await.with_context(|| format!("store {store}"))?;
    Ok(Snapshot { store: *store, id: row.try_get(0)?, schema: row.try_get(1)? })
}

async fn dump(config: &Config, snapshot: &Snapshot, folder: &Path) -> anyhow::Result<()> {
    let (mut command, file) = (Command::new("pg_dump"), dump_of(folder, snapshot.store));
    command.args(["--format=custom", "--no-publications", "--no-subscriptions", "--snapshot", &snapshot.id]);
    command.args(["--schema", &quoted(&snapshot.schema), "--file"]).arg(&file);
    tokio::select! {
        ended = run_on(config, snapshot.store, command) => ended,
        () = stalled(&file, STALL_TIMEOUT) => bail!("store {} has sent nothing for {} minutes", snapshot.store, STALL_TIMEOUT.as_secs() / 60),
    }
}

/// Returns once the file has not grown for this long.
async fn stalled(file: &Path, limit: Duration) {
    let mut before = None;
    while before.replace(fs::metadata(file).map_or(0, |it| it.len())) != before {
        sleep(limit).await;
    }
}

/// Ends the work at SIGTERM, and with it `pg_dump` or `pg_restore`, which would otherwise go on alone.
pub async fn until_terminated(work: impl Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> {
    let mut terminate = signal(SignalKind::terminate()).context("failed to listen for signals")?;
    tokio::select! {
        ended = work => ended,
        _ = terminate.recv() => bail!("interrupted: repeat the command"),
    }
}

fn quoted(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

/// Runs a Postgres tool on a store. The connection's settings are passed in the environment, where other users cannot
/// see the password.
async fn run_on(config: &Config, store: StoreId, mut command: Command) -> anyhow::Result<()> {
    command.envs(primary_of(store, &config.stores[&store])?.libpq_environment().await).arg("--no-password");
    run_for(store, command).await
}

async fn run_for(store: StoreId, mut command: Command) -> anyhow::Result<()> {
    let program = command.as_std().get_program().display().to_string();
    match command.stdin(Stdio::null()).kill_on_drop(true).output().await {
        Ok(ended) if ended.status.success() => Ok(()),
        Ok(ended) => {
            let errors = String::from_utf8_lossy(&ended.stderr);
            let is_too_old = errors.contains("server version mismatch");
            let advice = if is_too_old { "; put the programs of the store's version first on PATH" } else { "" };
            bail!("{program} failed for store {store}: {}{advice}", errors.trim())
        }
        Err(error) if error.kind() == ErrorKind::NotFound => {
            bail!(
                "{program} is not installed: install the Postgres client programs, of the stores' version or a later one"
            )
        }
        Err(error) => Err(error).with_context(|| format!("failed to run {program}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_dump_has_stalled_only_when_a_whole_period_adds_nothing() {
        let (file, limit) =
            (std::env::temp_dir().join(format!("tertulia-stalled-{}", std::process::id())), Duration::from_millis(1));
        let mut waiting = std::pin::pin!(stalled(&file, limit));
        for size in 1..=3 {
            fs::write(&file, vec![0; size]).unwrap();
            assert!(futures_util::FutureExt::now_or_never(&mut waiting).is_none());
            sleep(3 * limit).await;
        }
        waiting.await;
        fs::remove_file(&file).unwrap();
    }
}
