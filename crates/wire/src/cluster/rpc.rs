//! Frames, answers and notices between processes. The calls are in [`call`](super::call).

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use tertulia_shard_map::{
    ClusterId, DeviceId, Level, MapVersion, NewStore, NodeId, ShardMap, Slot, SlotCount, StoreId, Topology, UserId,
};

use super::*;
use crate::{Open, Trace, audit::AuditReply, client::Kept};

/// One frame of a stream.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Frame {
    Call { id: u64, trace: Option<Trace>, call: Call },
    Answer { id: u64, answer: CallReply },
    Notice(Notice),
}

/// The `id` of a call whose answer nobody reads. It is not answered.
pub const ONE_WAY: u64 = u64::MAX;

/// How long a node's subscription to a large group lasts, in milliseconds.
pub const INTEREST_MS: u64 = 10_000;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum CallReply {
    Raft(Bytes),
    WatchMap(Option<Box<ShardMap>>),
    Propose {
        version: MapVersion,
    },
    ChangeMembership,
    Initialise {
        cluster: ClusterId,
    },
    Status(Box<NodeStatus>),
    Load(Box<NodeLoad>),
    Moves(Vec<MoveProgress>),
    Append(Appended),
    Mark(Marked),
    Block,
    Conversation(ConversationRecord),
    Members(MembersPage),
    Typing,
    History(HistoryEvents),
    HistoryBatch(Vec<HistoryOf>),
    Attach(Attached),
    Detach,
    Sync(SyncRows),
    Inbox(InboxRows),
    Blocks(BlocksPage),
    Profiles(Vec<ProfileRecord>),
    SetProfile(ProfileRecord),
    WatchPresence(Vec<Presence>),
    UnwatchPresence,
    Devices(Vec<DeviceRecord>),
    ChangeDevice(DeviceId),
    NotificationSettings(NotificationSettings),
    SetNotifications,
    Notification(Notification),
    ReadKeys(KeysFound),
    WriteKeys(KeysWritten),
    Deliver(Vec<StreamResult>),
    DeliverTyping,
    /// In the order of the call; `None` where this node does not serve the slot, or there is no such conversation.
    Interest(Vec<Option<Head>>),
    Announce,
    /// As for `Interest`.
    Heads(Vec<Option<Head>>),
    Heartbeat,
    Refused(Refusal),
    Introduce,
    Thread(HistoryEvents),
    Threads(Vec<ThreadRecord>),
    HasWritten(bool),
    Keep(Open<Kept>),
    WhoAdds(Vec<WhoAdds>),
    ChangeSchedule,
    Schedule(Vec<ScheduledAppend>),
    Relay(FramedReply),
    StoreUserTexts,
    UserTexts(Vec<String>),
    Import(Vec<ImportOutcome>),
    Audit(AuditReply),
    Reports(Box<ReportReply>),
    Retention(RetentionReply),
    Personal(PersonalReply),
    CheckUnread(StillUnread),
    Strangers(Vec<UserId>),
    Feed(Box<FeedReply>),
    List(Box<ListReply>),
    Live,
    Streams(Vec<crate::client::StreamDelta>),
    Notify(Box<NotifyReply>),
    Processes(Box<ProcessReply>),
    Rooms(Box<RoomReply>),
    Writer(super::WriterState),
    /// Like `Streams`, with named fields.
    NamedStreams(#[serde(with = "crate::open::named")] Vec<crate::client::StreamDelta>),
}

/// The first state of a cluster whose processes join by address.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Founding {
    pub slots: SlotCount,
    pub stores: Vec<NewStore>,
    /// The topology, without nodes. A store that has no location here must be in the node's configuration.
    pub topology: Topology,
    /// Whether the stores hold the data of a former cluster.
    pub adopts: bool,
}

/// A node that takes part in Raft.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RaftMember {
    pub node: NodeId,
    /// `host:port`
    pub address: String,
    /// A non-voter only replicates the log.
    pub is_voter: bool,
}

/// A change of who takes part in Raft; one at a time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum MembershipChange {
    /// Adds the node as a learner, and promotes it once it has caught up, unless there are five voters already.
    Add {
        node: NodeId,
        address: String,
    },
    Remove {
        node: NodeId,
    },
    /// Makes the leader write a snapshot now.
    Snapshot,
}

/// A one-way message without acknowledgement. It may be lost with the connection, so receivers resynchronise after
/// reconnecting.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Notice {
    /// A new shard map, from a node to its subscribers.
    Map(Box<ShardMap>),
    /// From a mailbox's owner to the router that holds the sessions.
    Push(PushBatch),
    /// From a node to a router or a worker, which then sends `ProcessCall::Findings`.
    Check,
    /// Asks a router or a worker to send `ProcessCall::Facts`.
    Describe,
    /// Pushes of a crowded room. The router gives them a lower priority than its other work.
    Crowd(CrowdBatch),
    /// An event, or the back end's signal or delta, from a room's owner to a subscribed router.
    Room(tertulia_shard_map::ConversationId, Box<PushItem>),
    /// Asks a router to send `RetentionCall::ListedFiles`, with the bucket's page that begins here.
    ListFiles(Option<String>),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeStatus {
    pub node: NodeId,
    pub cluster: Option<ClusterId>,
    pub raft_leader: Option<NodeId>,
    pub raft_term: u64,
    /// Index of the last entry of the Raft log that the map reflects.
    pub raft_applied: u64,
    pub raft_members: Vec<RaftMember>,
    pub map_version: MapVersion,
    pub slots_owned: u32,
    pub slots_serving: u32,
    pub sessions: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub levels: Option<Levels>,
    /// The stores in its configuration and in the map. Since version 3, and only together with `levels`, because fields
    /// are positional.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stores: Vec<StoreSeen>,
}

impl NodeStatus {
    /// Stores that do not answer the node.
    pub fn stores_away(&self) -> impl Iterator<Item = StoreId> {
        self.stores.iter().filter(|seen| seen.copies.is_none()).map(|seen| seen.store)
    }
}

/// A store, as a node sees it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoreSeen {
    pub store: StoreId,
    /// How many machines store a commit before it is confirmed; `None` if the node cannot reach the store.
    pub copies: Option<u32>,
}

/// The levels of the cluster and its processes, as one node sees them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Levels {
    /// The cluster's level.
    pub level: Level,
    /// The node itself, and those that are connected to it.
    pub processes: Vec<ProcessLevel>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProcessLevel {
    /// `node-1`, `router-2`, `worker-1`
    pub name: String,
    pub version: String,
    pub level: Level,
}

/// A node's load over the last five to ten seconds.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NodeLoad {
    /// The slots that it serves, in order.
    pub slots: Vec<SlotLoad>,
    /// All stores in its configuration.
    pub stores: Vec<StoreLoad>,
    /// Age of the oldest event of its slots that a mailbox has not acknowledged; `None` if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub delivery_lag_ms: Option<u64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct SlotLoad {
    pub slot: Slot,
    /// Appended by this node.
    pub events_per_s: f64,
}

/// The rate and duration of a node's commits to one store.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct StoreLoad {
    pub store: StoreId,
    pub commits_per_s: f64,
    /// The mean duration of a commit; `None` if there were no commits.
    pub commit_ms: Option<f64>,
    /// The size of the appends that are queued or being committed.
    pub queued_bytes: u64,
}
