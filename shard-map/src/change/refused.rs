//! Why a change of the map was refused.

use serde::{Deserialize, Serialize};

use crate::{
    ClusterId, Epoch, Incarnation, JoinTokenId, MAX_DSN_BYTES, MAX_JOIN_TOKENS, MAX_MOVES, MAX_NAME_BYTES, MAX_NODES,
    MAX_RETIRED_IDS, MAX_SLOTS_PER_MOVE, MAX_STORES, MoveId, MoveStep, NodeId, Slot, StoreId,
};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum ChangeRefused {
    #[error("the cluster is not initialised")]
    NotInitialised,
    #[error("the cluster is already initialised, as {0}")]
    AlreadyInitialised(ClusterId),
    #[error("a cluster needs at least one store")]
    NoStores,
    #[error("a cluster needs at least one node")]
    NoNodes,
    #[error("a cluster can have at most {MAX_STORES} stores")]
    TooManyStores,
    #[error("a cluster can have at most {MAX_NODES} nodes")]
    TooManyNodes,
    #[error("at most {MAX_RETIRED_IDS} stores and {MAX_RETIRED_IDS} nodes can ever be removed from a cluster")]
    TooManyRetired,
    #[error("store {0} already exists")]
    StoreExists(StoreId),
    #[error("store {0} does not exist")]
    UnknownStore(StoreId),
    #[error("store {0} was removed and its id cannot be reused; choose a new id")]
    StoreRetired(StoreId),
    #[error("invalid name for store {0}: expected 1 to {MAX_NAME_BYTES} bytes of a-z, 0-9, _ and -")]
    BadStoreName(StoreId),
    #[error("store {0} already uses that name")]
    StoreNameTaken(StoreId),
    #[error("store {store} holds {slots} slots; drain it first")]
    StoreHoldsSlots { store: StoreId, slots: u32 },
    #[error("store {store} is the home store of node {node}; change the node's home store first")]
    StoreIsHome { store: StoreId, node: NodeId },
    #[error("node {0} already exists")]
    NodeExists(NodeId),
    #[error("node {0} does not exist")]
    UnknownNode(NodeId),
    #[error("node {0} was removed and its id cannot be reused; choose a new id")]
    NodeRetired(NodeId),
    #[error("invalid address for node {0}: expected host:port")]
    BadAddress(NodeId),
    #[error("node {0} already uses that address")]
    AddressTaken(NodeId),
    #[error("node {node} owns {slots} slots; drain it first")]
    NodeOwnsSlots { node: NodeId, slots: u32 },
    #[error("node {0} is the last node and cannot be removed")]
    LastNode(NodeId),
    #[error("node {node} has already started as incarnation {known}: expected a higher incarnation")]
    StaleIncarnation { node: NodeId, known: Incarnation },
    #[error("incarnation {0} is out of range")]
    IncarnationOutOfRange(Incarnation),
    #[error("slot {0} does not exist in this cluster")]
    UnknownSlot(Slot),
    #[error("slot {0} is listed twice")]
    SlotTwice(Slot),
    #[error("epoch mismatch: slot {slot} is at epoch {current}")]
    EpochMismatch { slot: Slot, current: Epoch },
    #[error("slot {slot} is already owned by node {node}")]
    AlreadyOwner { slot: Slot, node: NodeId },
    #[error("node {0} is draining")]
    NodeDraining(NodeId),
    #[error("store {0} is draining")]
    StoreDraining(StoreId),
    #[error("store {store} is involved in move {id}; wait for the move to end")]
    StoreInMove { store: StoreId, id: MoveId },
    #[error("store {0} cannot be both the source and the target of a move")]
    MoveToItself(StoreId),
    #[error("a move can have at most {MAX_SLOTS_PER_MOVE} slots")]
    TooManySlots,
    #[error("at most {MAX_MOVES} moves can be in progress; wait for one to end")]
    TooManyMoves,
    #[error("slot {slot} is in store {store}, not in the source store")]
    SlotElsewhere { slot: Slot, store: StoreId },
    #[error("slot {slot} is already part of move {id}")]
    SlotInMove { slot: Slot, id: MoveId },
    #[error("move {0} not found: it has ended or never started")]
    UnknownMove(MoveId),
    #[error("move {id} is {step}")]
    MoveIsAt { id: MoveId, step: MoveStep },
    #[error("no change: the shard map is already in that state")]
    Unchanged,
    #[error("invalid zone for node {0}: expected 1 to {MAX_NAME_BYTES} letters, digits, '.', '_' and '-'")]
    BadZone(NodeId),
    #[error(
        "invalid location for store {0}: expected a DSN of 1 to {MAX_DSN_BYTES} bytes, and a secret's file name without a folder"
    )]
    BadLocation(StoreId),
    #[error("the topology names a node or store that does not exist")]
    BadTopology,
    #[error("join token {0} does not exist, or was revoked")]
    UnknownToken(JoinTokenId),
    #[error("a cluster can have at most {MAX_JOIN_TOKENS} join tokens; revoke one that no process uses")]
    TooManyTokens,
    #[error("node {node} has joined with token {token}: remove the node first, or only let the token expire")]
    TokenInUse { token: JoinTokenId, node: NodeId },
}
