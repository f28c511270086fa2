//! Fuzz targets for what Raft stores and sends. A map that is accepted, or results from an entry, must be sound.

use std::sync::Arc;

use openraft::{EntryPayload, raft::AppendEntriesRequest};
use tertulia_shard_map::{Change, Incarnation, Level, NodeId, NodeState, ShardMap, Weight, apply};

use super::{
    codec::{decode, encode},
    disk::StoredSnapshot,
    fixtures::genesis,
    rpc::Request,
    types::{Entry, SnapshotMeta, State, Vote, log_id},
};

fn changes() -> Vec<Change> {
    let node = NodeId::new(1);
    vec![
        genesis(7),
        Change::NodeStarted { node, incarnation: Incarnation::new(1), address: "127.0.0.1:7101".into() },
        Change::SetNodeWeight { node, weight: Weight::ONE },
        Change::SetNodeState { node, state: NodeState::Draining },
        Change::RaiseLevel { to: Level::new(1) },
        Change::RemoveNode { node },
    ]
}

/// Applies what can be applied, as the state machine does.
fn applied<'a>(changes: impl IntoIterator<Item = &'a Change>) -> Option<ShardMap> {
    changes.into_iter().fold(None, |map, change| {
        apply(map.as_ref(), change).inspect(|changed| changed.check().expect("a sound map")).ok().or(map)
    })
}

#[test]
fn fuzz_raft_entries() {
    let entry = |change| Entry { log_id: log_id(1, 1, 1), payload: EntryPayload::Normal(change) };
    let entries = changes().into_iter().map(entry).collect();
    let append = AppendEntriesRequest { vote: Vote::new(1, 1), prev_log_id: None, entries, leader_commit: None };
    tertulia_test_fuzz::run("raft_entries", encode(&Request::AppendEntries(append)), |bytes| {
        let Ok(Request::AppendEntries(append)) = decode(bytes) else { return false };
        let changes = append.entries.iter().filter_map(|entry| match &entry.payload {
            EntryPayload::Normal(change) => Some(change),
            EntryPayload::Blank | EntryPayload::Membership(_) => None,
        });
        applied(changes).is_some()
    });
}

#[test]
fn fuzz_raft_snapshots() {
    let snapshot =
        StoredSnapshot { meta: SnapshotMeta::default(), state: State { map: applied(&changes()).map(Arc::new) } };
    tertulia_test_fuzz::run("raft_snapshots", encode(&snapshot), |bytes| {
        let Ok(StoredSnapshot { state: State { map: Some(map) }, .. }) = decode(bytes) else { return false };
        map.check().expect("a sound map");
        for changed in changes().iter().filter_map(|change| apply(Some(&map), change).ok()) {
            changed.check().expect("a sound map after a change");
        }
        true
    });
}
