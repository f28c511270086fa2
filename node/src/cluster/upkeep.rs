//! On the Raft leader: brings Raft's members in line with the map, and begins the moves of a running plan.
//!
//! `shard-map` decides each step. All state is in the map and in Raft, so a new leader simply goes on.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use tertulia_shard_map::{Change, MemberStep, NodeId, RaftMembers, ShardMap, next_member_step};
use tertulia_wire::cluster::OLDEST;
use tokio::{
    sync::watch,
    time::{Instant, timeout},
};

use crate::{
    cluster::raft::{Leadership, ProposeError, Raft},
    errors,
};

const LOOK_EVERY: Duration = Duration::from_millis(500);
/// A voter that is absent for this long, more than a restart takes, is replaced by another node.
const LOST_AFTER: Duration = Duration::from_secs(60);

pub async fn run(raft: Raft, absent: watch::Receiver<BTreeSet<NodeId>>) -> anyhow::Result<()> {
    let (mut maps, mut leadership) = (raft.map(), raft.leadership());
    let mut absent_since: BTreeMap<NodeId, Instant> = BTreeMap::new();
    loop {
        if !matches!(*leadership.borrow_and_update(), Leadership::Leading { .. }) {
            absent_since.clear();
            leadership.changed().await?;
            continue;
        }
        let (map, absent) = (maps.borrow_and_update().clone(), absent.borrow().clone());
        absent_since =
            absent.iter().map(|node| (*node, absent_since.remove(node).unwrap_or_else(Instant::now))).collect();
        if let Some(map) = map {
            for outcome in [change_members(&raft, &map, &absent_since).await, rebalance(&raft, &map).await] {
                // The next iteration retries.
                if let Err(error) = outcome {
                    tracing::debug!(error = %errors::chain(&error), "a step of the leader failed");
                }
            }
        }
        let _changed_or_due = timeout(LOOK_EVERY, maps.changed()).await;
    }
}

async fn change_members(
    raft: &Raft,
    map: &ShardMap,
    absent_since: &BTreeMap<NodeId, Instant>,
) -> Result<(), ProposeError> {
    let step = |map: &ShardMap| {
        let (mut members, is_halfway): (RaftMembers, bool) = raft.members()?;
        members.ready.retain(|node| !absent_since.contains_key(node));
        members.lost = absent_since.iter().filter(|(_, at)| at.elapsed() > LOST_AFTER).map(|(node, _)| *node).collect();
        // A former leader has left a change of voters unfinished.
        next_member_step(map, &members).or_else(|| is_halfway.then_some(MemberStep::SetVoters(members.voters)))
    };
    if step(map).is_none() {
        return Ok(());
    }
    let _turn = raft.turn_to_change_members().await;
    let Some(map) = raft.read_linearizable().await? else { return Ok(()) };
    let Some(step) = step(&map) else { return Ok(()) };
    tracing::info!(?step, "changing the members");
    match step {
        MemberStep::AddLearner(node) => {
            raft.add_learner(node, map.node(node).map(|entry| entry.address.clone()).unwrap_or_default()).await
        }
        MemberStep::SetVoters(voters) => raft.set_voters(&voters).await,
        MemberStep::RemoveLearner(node) => raft.remove_learner(node).await,
        MemberStep::RemoveFromMap(node) => raft.propose(Change::RemoveNode { node }).await.map(drop),
    }
}

async fn rebalance(raft: &Raft, map: &ShardMap) -> Result<(), ProposeError> {
    if map.level() < OLDEST || map.next_rebalance_step().is_none() {
        return Ok(());
    }
    // Read the latest map, because the plan may have been cancelled.
    match raft.read_linearizable().await?.and_then(|map| map.next_rebalance_step()) {
        Some(step) => raft.propose(step).await.map(drop),
        None => Ok(()),
    }
}
