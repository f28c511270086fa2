//! The nodes that currently cannot serve some or all stores. This is not part of the map: the controller supplies it,
//! and the planner avoids those nodes.

use std::collections::BTreeSet;

use crate::{NodeId, SlotEntry, StoreId};

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Outages {
    /// Nodes that are silent or stopping.
    pub absent: BTreeSet<NodeId>,
    /// Live nodes that cannot reach a store that others reach.
    pub cut_off: BTreeSet<(NodeId, StoreId)>,
}

impl Outages {
    pub fn can_serve(&self, node: NodeId, store: StoreId) -> bool {
        !self.absent.contains(&node) && !self.cut_off.contains(&(node, store))
    }

    pub(crate) fn concern(&self, slot: &SlotEntry) -> bool {
        slot.owner.is_some_and(|owner| !self.can_serve(owner, slot.store))
    }
}
