//! Explains, for each node, why it owns as many slots as it does.
//!
//! The numbers are the map's. The reasons follow the planner's rule: a store's slots go to the nodes that have it as their home
//! store, by weight, and to all nodes if none of those can serve. The number that a node is heading for comes from the planner.

use std::collections::{BTreeMap, BTreeSet};

use tertulia_shard_map::{NodeEntry, NodeId, NodeState, Outages, Plan, ShardMap, StoreId, Weight, plan_around};

use super::words::{list, node_list};
use crate::cluster::map_event::{slots_text, store_name};

pub struct Shares<'a> {
    map: &'a ShardMap,
    outages: &'a Outages,
    plan: Plan,
    held: BTreeMap<StoreId, usize>,
    owned: BTreeMap<NodeId, BTreeMap<StoreId, usize>>,
}

impl<'a> Shares<'a> {
    pub fn new(map: &'a ShardMap, outages: &'a Outages) -> Self {
        let mut held: BTreeMap<StoreId, usize> = BTreeMap::new();
        let mut owned: BTreeMap<NodeId, BTreeMap<StoreId, usize>> = BTreeMap::new();
        for (_, entry) in map.slots() {
            *held.entry(entry.store).or_default() += 1;
            if let Some(owner) = entry.owner {
                *owned.entry(owner).or_default().entry(entry.store).or_default() += 1;
            }
        }
        Self { map, outages, plan: plan_around(map, outages), held, owned }
    }

    /// One sentence, and a second one if a rebalance would change the number.
    pub fn explain(&self, node: NodeId, entry: &NodeEntry) -> String {
        let total: usize = self.owned.get(&node).map_or(0, |stores| stores.values().sum());
        if let Some(obstacle) = self.obstacle(node, entry) {
            return match total {
                0 => format!("Owns no slots because it {obstacle}."),
                _ => format!("Still owns {}, although it {obstacle}.", slots_text(total)),
            };
        }
        let home = entry.home_store;
        let others = self.owned.get(&node).into_iter().flat_map(BTreeMap::keys).filter(|store| **store != home);
        let parts: Vec<String> =
            std::iter::once(self.of_home(node, entry)).chain(others.map(|store| self.of_other(node, *store))).collect();
        format!("Owns {}.{}", parts.join("; and "), self.outlook(node, total))
    }

    /// Why a node gets no slots at all.
    fn obstacle(&self, node: NodeId, entry: &NodeEntry) -> Option<&'static str> {
        if entry.state == NodeState::Draining {
            Some("is draining")
        } else if entry.incarnation.get() == 0 {
            Some("has never started")
        } else {
            self.outages.absent.contains(&node).then_some("does not answer")
        }
    }

    /// The nodes with this home store: those that can serve it with their weights, and what keeps each of the others from it.
    fn at_home(&self, store: StoreId) -> (BTreeMap<NodeId, Weight>, Vec<String>) {
        let (mut able, mut unable) = (BTreeMap::new(), Vec::new());
        for (node, entry) in self.map.nodes().filter(|(_, entry)| entry.home_store == store) {
            let is_cut_off = self.outages.cut_off.contains(&(node, store));
            match self.obstacle(node, entry).or(is_cut_off.then_some("cannot reach that store")) {
                Some(obstacle) => unable.push(format!("node-{node} {obstacle}")),
                None => drop(able.insert(node, entry.weight)),
            }
        }
        (able, unable)
    }

    fn of_home(&self, node: NodeId, entry: &NodeEntry) -> String {
        let store = entry.home_store;
        let portion = format!("{} of its home store {}", self.portion(node, store), self.store(store));
        if !self.held.contains_key(&store) {
            return format!("{portion}, which holds none");
        }
        let (able, unable) = self.at_home(store);
        if !able.contains_key(&node) {
            return format!("{portion}, which it cannot reach");
        }
        let mates: Vec<&NodeId> = able.keys().filter(|other| **other != node).collect();
        let rule = if mates.is_empty() {
            String::new()
        } else if able.values().all(|weight| *weight == entry.weight) {
            format!(", shared with {} at equal weights", node_list(mates))
        } else {
            let sum = f64::from(able.values().map(|weight| weight.thousandths()).sum::<u32>()) / 1_000.0;
            format!(", shared with {} by weight ({} out of {sum})", node_list(mates), entry.weight)
        };
        match (rule.is_empty(), unable.is_empty()) {
            (true, true) => format!("{portion}, because no other node has that home store"),
            (true, false) => format!("{portion}, because {}", list(unable)),
            (false, true) => format!("{portion}{rule}"),
            (false, false) => format!("{portion}{rule}, while {}", list(unable)),
        }
    }

    fn of_other(&self, node: NodeId, store: StoreId) -> String {
        let portion = format!("{} of store {}", self.portion(node, store), self.store(store));
        match self.at_home(store) {
            (able, _) if !able.is_empty() => {
                format!("{portion}, which is the home store of {}", node_list(able.keys()))
            }
            (_, unable) if unable.is_empty() => format!("{portion}, because no node has that home store"),
            (_, unable) => format!("{portion}, because {}", list(unable)),
        }
    }

    fn portion(&self, node: NodeId, store: StoreId) -> String {
        let owned = self.owned.get(&node).and_then(|stores| stores.get(&store)).copied().unwrap_or(0);
        match (owned, self.held.get(&store).copied().unwrap_or(0)) {
            (0, _) => "no slots".to_owned(),
            (_, 1) => "the only slot".to_owned(),
            (owned, held) if owned == held => format!("all {held} slots"),
            (owned, held) => format!("{owned} of the {held} slots"),
        }
    }

    /// The store's name, with its weight if the stores' weights differ.
    fn store(&self, store: StoreId) -> String {
        let name = store_name(self.map, store);
        let weights: BTreeSet<u32> = self.map.stores().map(|(_, entry)| entry.weight.thousandths()).collect();
        match self.map.store(store) {
            Some(entry) if weights.len() > 1 => format!("{name} (store weight {})", entry.weight),
            _ => name,
        }
    }

    fn outlook(&self, node: NodeId, total: usize) -> String {
        let changes = || self.plan.owner_changes.iter();
        let gained = changes().filter(|planned| planned.change.to == node).count();
        let goal = (total + gained).saturating_sub(changes().filter(|planned| planned.from == Some(node)).count());
        if goal != total && self.outages.absent.is_empty() {
            format!(" Rebalancing will bring it to {}.", slots_text(goal))
        } else if goal != total {
            " Rebalancing waits until every node answers.".to_owned()
        } else if !self.plan.store_moves.is_empty() {
            // The planner leaves a slot with its owner while it wants the slot in another store.
            let is_planned = self.map.topology().rebalance.is_some_and(|plan| plan.end.is_none());
            let until = if is_planned { "the running plan is done" } else { "you run tertuliactl rebalance" };
            format!(" The stores are out of balance, so shares may be uneven until {until}.")
        } else {
            String::new()
        }
    }
}

#[cfg(test)]
mod tests;
