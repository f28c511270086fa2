//! The timeline: changes of the shard map and this node's own observations, as entries for people.
//!
//! The steps of a move make one entry, and so do the batches of a drain or a rebalance.

mod observed;

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use tertulia_shard_map::{AbortReason, MoveId};

pub use self::observed::{Observations, View};
use super::words::{list, node_list};
use crate::cluster::{
    map_event::{Handover, HandoverCause, MapEvent, MovePhase, slots_text},
    raft::AppliedChange,
};

const ENTRIES_MAX: usize = 200;
/// Batches follow each other after 250 ms. After a longer pause than this, another entry begins.
const BATCH_GAP_MS: i64 = 5_000;

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct TimelineEntry {
    /// Stays the same while the entry grows.
    id: String,
    kind: EntryKind,
    /// `None` if it happened before this node started.
    at_ms: Option<i64>,
    /// The end of something that took a while.
    until_ms: Option<i64>,
    is_running: bool,
    text: String,
    detail: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum EntryKind {
    FailOver,
    /// A process or a store was lost, or data.
    Outage,
    Move,
    Rebalance,
    /// Something started, stopped, came back, or became the leader.
    Process,
    Setting,
}

/// A change, with the later ones that continue it.
struct Run {
    version: u64,
    at_ms: Option<i64>,
    until_ms: Option<i64>,
    event: MapEvent,
}

/// `changes` and the result have the newest first.
pub fn timeline(changes: &[AppliedChange], observed: impl Iterator<Item = TimelineEntry>) -> Vec<TimelineEntry> {
    let mut entries: Vec<TimelineEntry> = runs(changes).into_iter().map(TimelineEntry::of).chain(observed).collect();
    // Stable, so entries without a time keep the order of the map.
    entries.sort_by_key(|entry| entry.at_ms);
    entries.reverse();
    entries.truncate(ENTRIES_MAX);
    entries
}

/// The oldest first.
fn runs(changes: &[AppliedChange]) -> Vec<Run> {
    let mut runs: Vec<Run> = Vec::new();
    let mut moves: BTreeMap<MoveId, usize> = BTreeMap::new();
    let mut stopping = BTreeSet::new();
    for change in changes.iter().rev() {
        let Some(mut event) = change.event.clone() else { continue };
        match &mut event {
            MapEvent::NodeStopping(node) => _ = stopping.insert(*node),
            MapEvent::NodeStarted { node, .. } => _ = stopping.remove(node),
            MapEvent::Handover(it) if it.cause == HandoverCause::FailOver && it.from.is_subset(&stopping) => {
                it.cause = HandoverCause::Stop;
            }
            _ => {}
        }
        let is_merged = match &event {
            MapEvent::Move { id, .. } => {
                let index = *moves.entry(*id).or_insert(runs.len());
                runs.get_mut(index).map(|run| (run.until_ms, run.event) = (change.at_ms, event.clone())).is_some()
            }
            MapEvent::Handover(batch) => runs.last_mut().is_some_and(|run| run.absorb(batch, change.at_ms)),
            _ => false,
        };
        if !is_merged {
            runs.push(Run { version: change.version.get(), at_ms: change.at_ms, until_ms: None, event });
        }
    }
    runs
}

impl Run {
    /// Adds the batch if it continues this run.
    fn absorb(&mut self, batch: &Handover, at_ms: Option<i64>) -> bool {
        let MapEvent::Handover(sum) = &mut self.event else { return false };
        let is_soon = match (self.until_ms.or(self.at_ms), at_ms) {
            (Some(last), Some(now)) => now - last <= BATCH_GAP_MS,
            (last, now) => last == now,
        };
        if !is_soon || sum.cause != batch.cause || batch.cause == HandoverCause::FailOver {
            return false;
        }
        sum.from.extend(&batch.from);
        for (node, slots) in &batch.to {
            *sum.to.entry(*node).or_default() += slots;
        }
        self.until_ms = at_ms;
        true
    }
}

impl TimelineEntry {
    fn of(run: Run) -> Self {
        let Run { version, at_ms, until_ms, event } = run;
        let is_running = matches!(event, MapEvent::Move { phase: MovePhase::Running, .. });
        let (kind, text, detail) = match event {
            MapEvent::Handover(handover) => describe(&handover),
            MapEvent::Move { id, route, phase } => {
                (EntryKind::Move, format!("Move {id}: {route}"), Some(outcome(phase)))
            }
            MapEvent::NodeStarted { node, is_first } => {
                (EntryKind::Process, format!("node-{node} {}", if is_first { "started" } else { "restarted" }), None)
            }
            MapEvent::NodeStopping(node) => (EntryKind::Process, format!("node-{node} was told to stop"), None),
            MapEvent::DataLoss => {
                let detail = "Nodes reloaded all slots, and clients sync from the start.";
                (EntryKind::Outage, "A store lost its last commits".to_owned(), Some(detail.to_owned()))
            }
            MapEvent::Plan(text) => (EntryKind::Rebalance, text, None),
            MapEvent::Setting(text) => (EntryKind::Setting, text, None),
        };
        Self { id: format!("map-{version}"), kind, at_ms, until_ms, is_running, text, detail }
    }
}

fn describe(handover: &Handover) -> (EntryKind, String, Option<String>) {
    let (slots, from) = (slots_text(handover.to.values().sum()), node_list(&handover.from));
    let to = list(handover.to.iter().map(|(node, slots)| format!("node-{node} ({slots})")));
    let (kind, verb, why) = match handover.cause {
        HandoverCause::FailOver => {
            (EntryKind::FailOver, "failed over", " The previous owner crashed, went silent or lost its store.")
        }
        HandoverCause::Stop => (EntryKind::Rebalance, "handed over", ""),
        HandoverCause::Drain => (EntryKind::Rebalance, "drained", ""),
        HandoverCause::Balance => (EntryKind::Rebalance, "rebalanced", ""),
    };
    let text = if from.is_empty() { format!("{slots} assigned") } else { format!("{slots} {verb} from {from}") };
    (kind, text, Some(format!("Now with {to}.{why}")))
}

fn outcome(phase: MovePhase) -> String {
    let text = match phase {
        MovePhase::Running => "In progress.",
        MovePhase::Done => "Completed.",
        MovePhase::Aborted(AbortReason::Operator) => "Aborted by an operator.",
        MovePhase::Aborted(AbortReason::TimelineChanged) => "Aborted: a store failed over.",
        MovePhase::Aborted(AbortReason::Stalled) => "Aborted: it took too long.",
        MovePhase::Aborted(AbortReason::VerificationFailed) => "Aborted: the copy differed from the source.",
        MovePhase::Aborted(AbortReason::StoreUnavailable) => "Aborted: a store kept returning errors.",
    };
    text.to_owned()
}

#[cfg(test)]
mod tests;
