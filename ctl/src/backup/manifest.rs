//! `cluster.json`: what a backup knows besides the stores' data. It is written last, so a folder that has it is complete.

use std::{
    collections::BTreeMap,
    fs,
    io::{self, BufRead as _, BufReader},
    path::{Path, PathBuf},
};

use anyhow::{Context as _, ensure};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use tertulia_runtime::config::{read_text, read_text_from};
use tertulia_shard_map::{
    JoinToken, JoinTokenId, NewStore, Pace, ShardMap, SlotCount, StoreId, StoreLocation, Topology, Weight,
};
use tertulia_wire::cluster::Founding;

const FILE: &str = "cluster.json";
/// In place of a folder: standard output or input, for a container that has nowhere to write.
pub const STREAM: &str = "-";
const FORMAT: u32 = 1;
const READ_BYTES: usize = 1 << 20;

/// The manifest lists no nodes, because they join the restored cluster under new ids.
#[derive(Debug, Serialize, Deserialize)]
pub struct Manifest {
    format: u32,
    pub slots: SlotCount,
    pub stores: BTreeMap<StoreId, SavedStore>,
    tokens: BTreeMap<JoinTokenId, JoinToken>,
    last_token: JoinTokenId,
    auto_rebalance: Option<Pace>,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct SavedStore {
    pub name: String,
    weight: Weight,
    /// `None` for a store that only the configuration has.
    pub location: Option<StoreLocation>,
    /// The Postgres schema in its dump. `None` without a dump.
    pub schema: Option<String>,
    /// The hash of the store's dump, in hex. Backups of 0.3.0 have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sha256: Option<String>,
}

#[derive(Deserialize)]
struct Versioned {
    format: u32,
}

impl Manifest {
    pub fn of(map: &ShardMap) -> Self {
        let Topology { locations, tokens, last_token, auto_rebalance, .. } = map.topology().clone();
        let stores = map.stores().map(|(id, store)| {
            (
                id,
                SavedStore {
                    name: store.name.clone(),
                    weight: store.weight,
                    location: locations.get(&id).cloned(),
                    schema: None,
                    sha256: None,
                },
            )
        });
        Self { format: FORMAT, slots: map.slot_count(), stores: stores.collect(), tokens, last_token, auto_rebalance }
    }

    pub fn founding(&self) -> Founding {
        let stores =
            self.stores.iter().map(|(&id, store)| NewStore { id, name: store.name.clone(), weight: store.weight });
        let locations = self.stores.iter().filter_map(|(id, store)| Some((*id, store.location.clone()?))).collect();
        let (tokens, last_token, auto_rebalance) = (self.tokens.clone(), self.last_token, self.auto_rebalance);
        let topology = Topology { locations, tokens, last_token, auto_rebalance, ..Topology::default() };
        Founding { slots: self.slots, stores: stores.collect(), topology, adopts: true }
    }

    /// Fails unless the store's dump is the one that was saved.
    pub fn check_dump(&self, folder: &Path, store: StoreId) -> anyhow::Result<()> {
        let (file, Some(saved)) = (dump_of(folder, store), &self.stores[&store].sha256) else { return Ok(()) };
        ensure!(
            *saved == sha256_of(&file)?,
            "the dump for store {store} is damaged, or is not of this backup: {}",
            file.display()
        );
        Ok(())
    }

    pub fn write(&self, folder: &Path) -> anyhow::Result<()> {
        let (file, partial) = (folder.join(FILE), folder.join(format!("{FILE}.partial")));
        let write = || {
            fs::write(&partial, serde_json::to_string_pretty(self)? + "\n")?;
            fs::File::open(&partial)?.sync_all()?;
            fs::rename(&partial, &file)?;
            fs::File::open(folder)?.sync_all()
        };
        write().with_context(|| format!("failed to write {}", file.display()))
    }

    pub fn read(folder: &Path) -> anyhow::Result<Self> {
        let (source, text) = if folder == Path::new(STREAM) {
            ("standard input".to_owned(), read_text_from(io::stdin()))
        } else {
            let file = folder.join(FILE);
            (file.display().to_string(), read_text(&file))
        };
        let text = text.with_context(|| format!("not a complete backup: failed to read {source}"))?;
        let damaged = || format!("{source} is damaged");
        let Versioned { format } = serde_json::from_str(&text).with_context(damaged)?;
        ensure!(format == FORMAT, "the backup has format {format}, and this release reads format {FORMAT}");
        serde_json::from_str(&text).with_context(damaged)
    }
}

pub fn dump_of(folder: &Path, store: StoreId) -> PathBuf {
    folder.join(format!("store-{store}.dump"))
}

pub fn sha256_of(file: &Path) -> anyhow::Result<String> {
    let hash = || {
        let (mut reader, mut hash) = (BufReader::with_capacity(READ_BYTES, fs::File::open(file)?), Sha256::new());
        while let chunk @ [_, ..] = reader.fill_buf()? {
            hash.update(chunk);
            let length = chunk.len();
            reader.consume(length);
        }
        io::Result::Ok(hash.finalize().iter().map(|byte| format!("{byte:02x}")).collect())
    };
    hash().with_context(|| format!("failed to read {}", file.display()))
}
