//! Events that are not in the shard map, as this node sees them: connections, the Raft leader, stores that stop answering.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use tertulia_runtime::PeerName;
use tertulia_shard_map::{NodeId, ShardMap};
use tertulia_wire::cluster::NodeStatus;

use super::{ENTRIES_MAX, EntryKind, TimelineEntry};
use crate::admin::console::look::connected;

/// For this many views after a start, one per second, new connections are expected and get no timeline entry.
const WARM_UP_VIEWS: u64 = 10;

/// What this node sees at one moment.
#[derive(Debug, Clone, Default)]
pub struct View {
    connected: BTreeSet<PeerName>,
    /// The processes that have disconnected gracefully since the last view.
    left: BTreeSet<PeerName>,
    leader: Option<NodeId>,
    /// Whether each store answers, by its name.
    stores: BTreeMap<String, bool>,
}

#[derive(Debug, Default)]
pub struct Observations {
    /// The previous view. Its `leader` is the last known one, even during an election.
    last: View,
    views: u64,
    /// The stores whose outage is in the timeline. Only these get an "answers again" entry when they return.
    stores_lost: BTreeSet<String>,
    /// The processes that disconnected during the first [`WARM_UP_VIEWS`] views. Their reconnect gets a timeline entry,
    /// although other new connections in that period get none.
    gone: BTreeSet<PeerName>,
    entries: VecDeque<TimelineEntry>,
}

impl View {
    pub fn of(status: &NodeStatus, map: &ShardMap, left: BTreeSet<PeerName>) -> Self {
        let answers = |store| !status.stores_away().any(|away| away == store);
        Self {
            connected: connected(status).map(|(name, _)| name).collect(),
            left,
            leader: status.raft_leader,
            stores: map.stores().map(|(id, entry)| (entry.name.clone(), answers(id))).collect(),
        }
    }
}

impl Observations {
    pub fn add(&mut self, at_ms: i64, view: View) {
        self.views += 1;
        let is_warm = self.views > WARM_UP_VIEWS;
        let mut found = Vec::new();
        for name in self.last.connected.difference(&view.connected) {
            // Check the previous view too: a process has several connections, which may close in different views.
            found.push(match view.left.contains(name) || self.last.left.contains(name) {
                true => (EntryKind::Process, format!("{name} stopped")),
                false => (EntryKind::Outage, format!("{name} disconnected")),
            });
            self.gone.extend((!is_warm).then_some(*name));
        }
        for name in view.connected.difference(&self.last.connected) {
            if self.gone.remove(name) || is_warm {
                found.push((EntryKind::Process, format!("{name} connected")));
            }
        }
        if let (Some(before), Some(leader)) = (self.last.leader, view.leader)
            && before != leader
        {
            found.push((EntryKind::Process, format!("node-{leader} became the Raft leader")));
        }
        self.stores_lost.retain(|name| view.stores.contains_key(name));
        for (name, answers) in &view.stores {
            if !answers && self.last.stores.get(name) == Some(&true) {
                self.stores_lost.insert(name.clone());
                found.push((EntryKind::Outage, format!("Store {name} stopped answering")));
            } else if *answers && self.stores_lost.remove(name) {
                found.push((EntryKind::Process, format!("Store {name} answers again")));
            }
        }
        self.last = View { leader: view.leader.or(self.last.leader), ..view };
        for (index, (kind, text)) in found.into_iter().enumerate() {
            let (id, at_ms) = (format!("seen-{at_ms}-{index}"), Some(at_ms));
            let entry = TimelineEntry { id, kind, at_ms, until_ms: None, is_running: false, text, detail: None };
            self.entries.push_back(entry);
        }
        self.entries.drain(..self.entries.len().saturating_sub(ENTRIES_MAX));
    }

    /// The oldest first.
    pub fn entries(&self) -> impl Iterator<Item = TimelineEntry> {
        self.entries.iter().cloned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(views: impl IntoIterator<Item = View>) -> Vec<String> {
        let mut observations = Observations::default();
        (0..).zip(views).for_each(|(at_ms, view)| observations.add(at_ms, view));
        observations.entries().map(|entry| entry.text).collect()
    }

    fn with(names: &[&str]) -> View {
        View { connected: names.iter().map(|name| name.parse().unwrap()).collect(), ..View::default() }
    }

    #[test]
    fn connections_during_warm_up_are_recorded_only_after_a_disconnect() {
        let early = [with(&[]), with(&["router-1"]), with(&[])];
        let calm = std::iter::repeat_n(with(&["router-1"]), WARM_UP_VIEWS as usize);
        let views = early.into_iter().chain(calm).chain([with(&["router-1", "worker-1"])]);
        assert_eq!(texts(views), ["router-1 disconnected", "router-1 connected", "worker-1 connected"]);
    }

    #[test]
    fn a_process_that_closes_its_connections_has_stopped_and_is_no_outage() {
        let left = with(&["router-1"]).connected;
        assert_eq!(
            texts([with(&["router-1", "router-2"]), View { left, ..with(&[]) }]),
            ["router-1 stopped", "router-2 disconnected"]
        );
    }

    #[test]
    fn an_election_is_recorded_only_if_the_leader_changes() {
        let leaders = [None, Some(1), None, Some(1), None, Some(2)];
        let views = leaders.map(|leader| View { leader: leader.map(NodeId::new), ..View::default() });
        assert_eq!(texts(views), ["node-2 became the Raft leader"]);
    }

    #[test]
    fn a_store_has_no_outage_before_its_first_response() {
        let view = |answers| View { stores: [("a".to_owned(), answers)].into(), ..View::default() };
        let views = [false, true, false, false, true].map(view);
        assert_eq!(texts(views), ["Store a stopped answering", "Store a answers again"]);
    }

    #[test]
    fn a_process_that_keeps_restarting_does_not_fill_the_memory() {
        let views = (0..3 * ENTRIES_MAX).map(|turn| if turn % 2 == 0 { with(&["router-1"]) } else { with(&[]) });
        assert_eq!(texts(views).len(), ENTRIES_MAX);
    }
}
