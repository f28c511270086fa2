//! `cluster.json`: what a backup knows besides the stores' data. It is written last, so a folder that has it is complete.

use std::{
    collections::BTreeMap,
    fs, io,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, ensure};
use serde::{Deserialize, Serialize};
use tertulia_runtime::config::{read_text, read_text_from};
use tertulia_shard_map::{
    JoinToken, JoinTokenId, NewStore, Pace, ShardMap, SlotCount, StoreId, StoreLocation, Topology, Weight,
};
use tertulia_wire::cluster::Founding;

const FILE: &str = "cluster.json";
/// In place of a folder: standard output or input, for a container that has nowhere to write.
pub const STREAM: &str = "-";
const FORMAT: u32 = 1;

/// Nodes are not in it: they join the new cluster under new ids.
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
