//! `tertuliactl unused-files`: lists the files in the bucket that no message names, and has them deleted.

use std::time::Duration;

use anyhow::{bail, ensure};
use clap::Args;
use jiff::Timestamp;
use tertulia_runtime::{clock::unix_ms, config::Config};
use tertulia_shard_map::ShardMap;
use tertulia_wire::cluster::{
    FilePage, LEVEL, LISTING_SLOT, ListedFile, RetentionReply, UNSENT_FILE_DAYS,
    call::retention::{ReleaseFiles, UnusedFiles},
};
use tokio::time::sleep;

use crate::{import::APP, nodes::Nodes, output};

const DAY_MS: i64 = 24 * 60 * 60 * 1_000;
const POLL: Duration = Duration::from_secs(1);

#[derive(Debug, Args)]
pub struct UnusedFilesArgs {
    /// Leave out the files that were uploaded more recently
    #[arg(long, value_name = "DAYS", default_value_t = UNSENT_FILE_DAYS)]
    older_than_days: u16,
    /// Include the files that the back end has uploaded without as_user
    #[arg(long)]
    include_app: bool,
    /// Have the routers delete the listed files, for good
    #[arg(long)]
    pub delete: bool,
}

pub async fn run(config: &Config, args: &UnusedFilesArgs) -> anyhow::Result<()> {
    let nodes = Nodes::connect(config)?;
    let count = list(&nodes, args).await;
    nodes.close().await;
    let next = match (count?, args.delete) {
        (0, _) => "no unused files".to_owned(),
        (count, false) => format!("unused files: {count}; nothing was deleted: repeat with --delete"),
        (count, true) => {
            format!("unused files: {count}; the routers begin to delete them after retention.file_grace_ms")
        }
    };
    eprintln!("{next}");
    Ok(())
}

/// Returns how many files it has listed.
async fn list(nodes: &Nodes, args: &UnusedFilesArgs) -> anyhow::Result<usize> {
    let mut map = nodes.newest_map().await?;
    ensure!(map.level() >= LEVEL, "finish the cluster's upgrade first");
    let before_ms = unix_ms() - i64::from(args.older_than_days) * DAY_MS;
    let (mut from, mut count) = (None, 0);
    loop {
        let FilePage { mut files, next } = page(nodes, &mut map, from).await?;
        files.retain(|file| file.uploaded_at_ms <= before_ms && (args.include_app || file.uploader != APP));
        output::print(|out| files.iter().try_for_each(|file| writeln!(out, "{}  {}", day_of(file), file.key)))?;
        if args.delete {
            release(nodes, &mut map, &files).await?;
        }
        count += files.len();
        from = next;
        if from.is_none() {
            return Ok(count);
        }
    }
}

async fn page(nodes: &Nodes, map: &mut ShardMap, from: Option<String>) -> anyhow::Result<FilePage> {
    loop {
        match nodes.ask_owner(map, LISTING_SLOT, UnusedFiles { from: from.clone() }).await? {
            RetentionReply::UnusedFiles(page) => return Ok(page),
            RetentionReply::StillLooking => eprintln!("the nodes are still reading the messages, or a slot is moving"),
            other => bail!("unexpected answer: {other:?}"),
        }
        sleep(POLL).await;
    }
}

/// The nodes check each file again before a router deletes it.
async fn release(nodes: &Nodes, map: &mut ShardMap, files: &[ListedFile]) -> anyhow::Result<()> {
    for files in files.chunk_by(|a, b| a.uploader == b.uploader) {
        let (uploader, keys) = (files[0].uploader, files.iter().map(|file| file.key.clone()).collect());
        let slot = map.slot_of_user(uploader);
        nodes.ask_owner(map, slot, ReleaseFiles { uploader, keys, at_ms: unix_ms() }).await?;
    }
    Ok(())
}

fn day_of(file: &ListedFile) -> String {
    Timestamp::from_millisecond(file.uploaded_at_ms).unwrap_or_default().strftime("%F").to_string()
}
