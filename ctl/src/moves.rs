//! `tertuliactl move`, `moves` and `abort`: move slots between stores. The command starts a few moves at a time and shows
//! their progress. The nodes finish started moves even if the command exits.

mod rebalance;
mod watch;

use std::{collections::BTreeSet, process::ExitCode};

use anyhow::{bail, ensure};
use clap::Args;
use serde::Serialize;
use tertulia_runtime::config::Config;
use tertulia_shard_map::{
    AbortReason, Change, MoveEntry, MoveId, MovingSlot, NewMove, STALLS_MAX, ShardMap, Slot, StoreId, plan,
};
use tertulia_wire::cluster::{Check, CheckScope, MoveProgress};

pub use self::rebalance::{RebalanceArgs, rebalance, rebalance_with};
use self::watch::{Ending, Watch, status_line};
use crate::{OutputArgs, doctor, membership::with_nodes, nodes::Nodes, output};

#[derive(Debug, Args)]
pub struct Pace {
    /// The maximum number of concurrent moves
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..=16))]
    at_most: u16,
    /// The slots per move; their writes pause together, for some tens of milliseconds
    #[arg(long, value_name = "N", default_value_t = 16, value_parser = clap::value_parser!(u16).range(1..=1024))]
    slots_per_move: u16,
    /// How long to watch; moves that have started continue afterwards
    #[arg(long, value_name = "SECONDS", default_value_t = 86_400)]
    wait: u64,
}

#[derive(Debug, Args)]
pub struct MoveArgs {
    /// The slots, such as 3,17,40-47
    slots: String,
    /// The number of the target store
    #[arg(long, value_name = "STORE")]
    to: u32,
    #[command(flatten)]
    pace: Pace,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Debug, Args)]
pub struct AbortArgs {
    /// The move's number, as shown by tertuliactl moves
    id: u64,
}

/// Exit code 1 if a move was aborted.
pub async fn move_slots(config: &Config, args: &MoveArgs) -> anyhow::Result<ExitCode> {
    let (wanted, target) = (parse_slots(&args.slots)?, StoreId::new(args.to));
    with_nodes(config, async |nodes| {
        let map = nodes.newest_map().await?;
        ensure!(map.store(target).is_some(), "the cluster has no store {target}");
        if let Some(slot) = wanted.iter().find(|slot| map.get(**slot).is_none()) {
            bail!("the cluster has no slot {slot}: expected 0 to {}", map.slots().len() - 1);
        }
        let mut left = wanted.clone();
        carry_out(nodes, &args.pace, &args.output, |map, slots_max| {
            left.retain(|slot| map.slot(*slot).store != target);
            // Slots that are already moving are skipped.
            next_move(map, &left, target, slots_max)
        })
        .await
    })
    .await
}

/// Builds a move from the first wanted slots that share a store and are not moving already.
fn next_move(map: &ShardMap, wanted: &BTreeSet<Slot>, target: StoreId, slots_max: usize) -> Option<NewMove> {
    let mut free = wanted.iter().filter(|slot| map.move_of(**slot).is_none()).peekable();
    let source = map.slot(**free.peek()?).store;
    let slots = free
        .filter(|slot| map.slot(**slot).store == source)
        .take(slots_max)
        .map(|&slot| MovingSlot { slot, expected_epoch: map.slot(slot).epoch })
        .collect();
    Some(NewMove { source, target, slots })
}

/// Starts the moves that `next` returns, until it returns none or a move is aborted, and waits for all to end. A
/// stalled move is started again with fewer slots.
async fn carry_out(
    nodes: &Nodes,
    pace: &Pace,
    output: &OutputArgs,
    mut next: impl FnMut(&ShardMap, usize) -> Option<NewMove>,
) -> anyhow::Result<ExitCode> {
    let mut watch = Watch::new(pace);
    let (mut slots_max, mut stalls) = (usize::from(pace.slots_per_move), 0);
    let mut checked: BTreeSet<(StoreId, StoreId)> = BTreeSet::new();
    loop {
        let map = if watch.is_idle() { nodes.newest_map().await? } else { nodes.next_map().await? };
        for end in watch.follow(&map)? {
            match end {
                Ending::Stalled => (slots_max, stalls) = (slots_max.div_ceil(2), stalls + 1),
                Ending::Moved | Ending::Aborted => stalls = 0,
            }
        }
        let has_failed = stalls >= STALLS_MAX || watch.aborted() > 0;
        if watch.under_way() < usize::from(pace.at_most)
            && !has_failed
            && let Some(new) = next(&map, slots_max)
        {
            if checked.insert((new.source, new.target)) {
                check_stores(nodes, &map, [(new.source, new.target)]).await?;
            }
            if let Some((id, entry)) = begin(nodes, new).await? {
                watch.add(id, &entry);
            }
            continue;
        }
        if watch.is_idle() {
            // Stalled moves were retried, so a stall counts as a failure only if the retries ran out.
            let (slots, failed) = (watch.slots_moved(), watch.aborted() + usize::from(stalls > 0));
            return watch.finish(output, slots, failed);
        }
        watch.show_and_pause(nodes).await?;
    }
}

/// Fails with everything that the nodes and these pairs of source and target lack for a move.
pub async fn check_stores(
    nodes: &Nodes,
    map: &ShardMap,
    pairs: impl IntoIterator<Item = (StoreId, StoreId)>,
) -> anyhow::Result<()> {
    let (checkers, mut checks) = (nodes.reachable().await, Vec::new());
    for (source, target) in pairs {
        checks.extend(nodes_without_store(nodes, map, target).await);
        checks.extend(
            doctor::findings(nodes, &checkers[..checkers.len().min(1)], CheckScope::Move { source, target }).await,
        );
    }
    doctor::refuse(checks)
}

/// Every node that owns slots must be connected to the target, because it may have to serve them there. An unreachable
/// node without slots checks its stores when it returns.
pub async fn nodes_without_store(nodes: &Nodes, map: &ShardMap, store: StoreId) -> Vec<Check> {
    let loads = nodes.loads().await;
    let check = |(node, _)| match loads.iter().find(|(id, _)| *id == node) {
        Some((_, load)) if load.stores.iter().any(|it| it.store == store) => None,
        Some(_) => Some(Check::problem(
            "nodes",
            format!("node-{node} has not opened store {store}"),
            format!("give it the section [stores.{store}], or the file with the password"),
        )),
        None => map.owned_by(node).next().map(|_| {
            let text = format!("node-{node} owns slots and is not responding");
            Check::problem("nodes", text, "start it, or wait until others have taken its slots")
        }),
    };
    map.nodes().filter_map(check).collect()
}

/// Starts a move. Returns `None` if the map has changed and the move must be planned again.
async fn begin(nodes: &Nodes, new: NewMove) -> anyhow::Result<Option<(MoveId, MoveEntry)>> {
    let slots = new.slots.clone();
    let proposed = nodes.propose(Change::BeginMove(new)).await;
    let map = nodes.next_map().await?;
    let begun = slots.first().and_then(|it| map.move_of(it.slot)).map(|(id, entry)| (id, entry.clone()));
    let has_changed = slots.iter().any(|it| map.slot(it.slot).epoch != it.expected_epoch);
    match (proposed, begun) {
        // The map has the move, so it has begun even if the answer was lost.
        (_, Some(begun)) => Ok(Some(begun)),
        (Ok(()), None) => Ok(None),
        // One of the slots has changed its owner, so plan again.
        (Err(_), None) if has_changed => Ok(None),
        (Err(error), None) => Err(error),
    }
}

#[derive(Debug, Serialize)]
struct MoveLine {
    #[serde(rename = "move")]
    id: MoveId,
    source: StoreId,
    target: StoreId,
    slots: usize,
    step: String,
    /// Absent if the leader does not report it.
    #[serde(skip_serializing_if = "Option::is_none")]
    progress: Option<MoveProgress>,
}

/// The moves that are under way.
pub async fn list(config: &Config, args: &OutputArgs) -> anyhow::Result<()> {
    let (map, progress) =
        with_nodes(config, async |nodes| Ok((nodes.newest_map().await?, nodes.moves().await.unwrap_or_default())))
            .await?;
    let of_move = |id: MoveId| progress.iter().find(|it| it.id == id);
    if args.json {
        let lines: Vec<MoveLine> = map
            .moves()
            .map(|(id, entry)| MoveLine {
                id,
                source: entry.source,
                target: entry.target,
                slots: entry.slots.len(),
                step: entry.step.to_string(),
                progress: of_move(id).cloned(),
            })
            .collect();
        let json = serde_json::to_string_pretty(&lines)?;
        return output::print(|out| writeln!(out, "{json}"));
    }
    output::print(|out| {
        if let Some(running) = map.running_rebalance() {
            let left = plan(&map).store_moves.len();
            writeln!(out, "rebalancing: {} slots have moved, {left} have yet to begin", running.slots_moved)?;
        }
        if map.moves().len() == 0 {
            return writeln!(out, "no slots are moving");
        }
        map.moves().try_for_each(|(id, entry)| writeln!(out, "{}", status_line(id, entry, of_move(id))))
    })
}

pub async fn abort(config: &Config, args: &AbortArgs) -> anyhow::Result<()> {
    let id = MoveId::new(args.id);
    with_nodes(config, async |nodes| {
        nodes.propose(Change::AbortMove { id, reason: AbortReason::Operator }).await?;
        output::print(|out| writeln!(out, "move {id} is aborted: its partial copy in the target store will be removed"))
    })
    .await
}

/// Parses text such as `3,17,40-47`
pub fn parse_slots(text: &str) -> anyhow::Result<BTreeSet<Slot>> {
    let number = |text: &str| -> anyhow::Result<u16> {
        text.trim().parse().map_err(|_| anyhow::anyhow!("invalid slot {text:?}: expected a list such as 3,17,40-47"))
    };
    let mut slots = BTreeSet::new();
    for part in text.split(',') {
        let (first, last) = match part.split_once('-') {
            Some((first, last)) => (number(first)?, number(last)?),
            None => (number(part)?, number(part)?),
        };
        ensure!(first <= last, "invalid slot range {part:?}: expected a range such as 40-47");
        slots.extend((first..=last).map(Slot::new));
    }
    Ok(slots)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slot_argument_accepts_lists_and_ranges() {
        let numbers =
            |text: &str| parse_slots(text).map(|slots| slots.iter().map(|slot| slot.get()).collect::<Vec<_>>());
        assert_eq!(numbers("3, 17,40-42,41").unwrap(), [3, 17, 40, 41, 42]);
        for bad in ["", "a", "3,", "5-3", "1-", "70000"] {
            assert!(numbers(bad).is_err(), "{bad:?}");
        }
    }
}
