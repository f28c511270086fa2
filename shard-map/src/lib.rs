//! The pure core of the cluster: how keys hash to slots, where each slot is and should be, and which changes are
//! allowed.
//!
//! Nothing here knows of a clock, a socket, a task or a database: every function is a function of its arguments, so the
//! same change applied to the same map gives the same map on every node, in every test and in the simulation. The one
//! exception is the memo of user ids' texts, which only affects how an id is written for people.
//!
//! Deliberately absent: who proposes a change and how it is agreed (Raft, in `node`), and how data moves.

mod balance;
mod change;
mod description;
mod dev_user;
mod device;
mod direct;
mod external_id;
#[cfg(test)]
mod fixtures;
mod generations;
mod group;
mod ids;
mod map;
mod moves;
#[cfg(feature = "openapi")]
mod openapi;
mod outages;
mod plan;
mod rebalance;
mod recovery;
mod report;
mod ring;
mod slot;
mod topology;
mod voters;
mod weight;

pub use change::{Change, ChangeRefused, HeldSlot, Inherited, NewNode, NewStore, OwnerChange, apply};
pub use description::ChangeDescription;
pub use dev_user::{DevName, InvalidDevName};
pub use device::device_id;
pub use direct::DirectPair;
pub use external_id::{Blinding, EXTERNAL_ID_BYTES, InvalidExternalId, NamedTexts, with_missing_texts};
pub use generations::Generations;
pub use group::{derived_group_id, is_reserved_group_id, own_group_id, reserved_group_id};
pub use ids::{
    AttachmentId, ClusterId, ConversationId, DeviceId, DeviceMessageId, Epoch, EventId, Incarnation, InstallationId,
    InvalidId, JoinTokenId, KeyDeviceId, Level, MapVersion, MessageNo, MoveId, NodeId, QueuePosition, ReportId, Rev,
    RouterId, SanctionId, Seq, SessionId, SignInId, StoreId, UserId, WorkerId,
};
pub use map::{
    MAX_ADDRESS_BYTES, MAX_NAME_BYTES, MAX_NODES, MAX_RETIRED_IDS, MAX_STORES, NodeEntry, NodeState, Owner, ShardMap,
    SlotEntry, StoreEntry, StoreState, UnsoundMap,
};
pub use moves::{AbortReason, MAX_MOVES, MAX_SLOTS_PER_MOVE, MoveEntry, MoveStep, MovingSlot, NewMove};
pub use outages::Outages;
pub use plan::{
    MoveReason, OwnerReason, Plan, PlannedOwnerChange, STORE_SLACK_PERCENT, StoreMove, plan, plan_around, take_over,
};
pub use rebalance::{Pace, Rebalance, RebalanceEnd, STALLS_MAX};
pub use recovery::{Fence, RecoveryRefused, StoresEvidence, TopologyCopy, last_token_after_loss};
pub use slot::{InvalidSlotCount, Slot, SlotCount};
pub use topology::{
    JoinToken, JoinedNode, MAX_DSN_BYTES, MAX_JOIN_TOKENS, ProcessRole, SecretHash, StoreLocation, Topology,
    TopologyChange, UnknownRole, is_label,
};
pub use voters::{MAX_VOTERS, MemberStep, RaftMembers, next_member_step};
pub use weight::{InvalidWeight, Weight};
