//! Maps for tests.

use tertulia_shard_map::{
    Change, ClusterId, Incarnation, NewNode, NewStore, NodeId, ShardMap, SlotCount, StoreId, Weight, apply,
};

/// 8 slots in two stores, of three nodes: 1 and 3 are at home in store 1, 2 in store 2. Nobody has started.
pub fn two_stores() -> ShardMap {
    let store = |id: u32| NewStore { id: StoreId::new(id), name: format!("store-{id}"), weight: Weight::ONE };
    let node = |id: u32| NewNode {
        id: NodeId::new(id),
        address: format!("10.0.0.{id}:7100"),
        home_store: StoreId::new(2 - id % 2),
        weight: Weight::ONE,
    };
    let genesis = Change::Genesis {
        cluster: ClusterId::from_u128(7),
        slots: SlotCount::try_from(8).unwrap(),
        stores: vec![store(1), store(2)],
        nodes: vec![node(1), node(2), node(3)],
        inherited: None,
    };
    apply(None, &genesis).unwrap()
}

/// [`two_stores`] after all nodes have started.
pub fn started() -> ShardMap {
    (1..=3).fold(two_stores(), |map, id| {
        let (node, address) = (NodeId::new(id), format!("10.0.0.{id}:7100"));
        after(&map, &Change::NodeStarted { node, incarnation: Incarnation::new(1), address })
    })
}

pub fn after(map: &ShardMap, change: &Change) -> ShardMap {
    apply(Some(map), change).unwrap()
}
