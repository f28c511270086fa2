//! Calls, answers and notices between processes.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use tertulia_shard_map::{
    Change, ClusterId, ConversationId, DeviceId, Level, MapVersion, NewStore, NodeId, SessionId, ShardMap, Slot,
    SlotCount, StoreId, Topology, UserId,
};

use super::*;
use crate::{
    Open, Trace,
    audit::{AuditAnswer, AuditCall},
    client::Kept,
};

/// One frame of a stream.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Frame {
    Call { id: u64, trace: Option<Trace>, call: Call },
    Answer { id: u64, answer: Answer },
    Notice(Notice),
}

/// A request. Each is answered once, by the [`Answer`] variant of the same name or by `Refused`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Call {
    /// Proves that the peer accepted our certificate; the first call to a peer before version 3.
    Ping,
    /// An openraft RPC, opaque here.
    Raft(Bytes),
    /// Sends the current map, and from then on a `Notice::Map` at each change, on this connection.
    WatchMap {
        have: MapVersion,
    },
    /// Asks the Raft leader to apply a change. From a node or an operator.
    Propose(Box<Change>),
    /// Asks the Raft leader to change who takes part in Raft. From an operator.
    ChangeMembership(MembershipChange),
    /// Makes a new cluster of the configured nodes and stores. From an operator, once.
    Initialise,
    /// Initialises a cluster from the stores of one that lost its nodes. Since level 1.
    Adopt,
    Status,
    /// How busy the node is. From an operator, or from a node that shows it to one.
    Load,
    /// The progress of moves. To the Raft leader, which drives them, from anyone who may ask for the load.
    Moves,

    // To the owner of the conversation's slot, from routers.
    Append(Box<Append>),
    Mark(Mark),
    Block(Block),
    Conversation(ConversationRead),
    Members(MembersRead),
    /// Ephemeral: answered at once, promises nothing.
    Typing(Typing),
    /// To the owner of the conversation's slot, from routers, and from mailboxes that have missed something.
    History(HistoryRead),
    /// To the owner of the conversations' slot, from routers.
    HistoryBatch(HistoryBatchRead),

    // To the owner of the user's slot, from routers.
    Attach(Attach),
    Detach {
        user: UserId,
        session: SessionId,
    },
    Sync(SyncRead),
    /// The conversation list in order of the newest event.
    Inbox(InboxRead),
    Blocks(BlocksRead),
    /// All of one slot.
    Profiles {
        slot: Slot,
        users: Vec<UserId>,
    },
    SetProfile(SetProfile),
    WatchPresence(WatchPresence),
    UnwatchPresence(UnwatchPresence),
    /// The devices of a user that are pushed to.
    Devices {
        user: UserId,
    },
    /// To the owner of the user's slot, from routers, and from workers that find a device gone.
    ChangeDevice(DeviceChange),
    NotificationSettings {
        user: UserId,
    },
    SetNotifications(SetNotifications),
    /// To the owner of the user's slot, from workers.
    Notification(NotificationRead),
    /// Reads devices with keys, their queues or the key backup. From routers to the owner of the users' slot.
    ReadKeys(KeysRead),
    WriteKeys(Box<KeysWrite>),

    // Between nodes.
    /// From a conversation slot's owner to the owners of its members' slots.
    Deliver(Deliver),
    /// Typing, from a conversation slot's owner to the owners of its members' slots. Promises nothing.
    DeliverTyping(DeliverTyping),
    /// Requests announcements of new events for the next [`INTEREST_MS`]. From nodes with attached members to the owner
    /// of large conversations, all of which must be in that owner's slots.
    Interest(Vec<ConversationId>),
    /// New events of large conversations, to nodes with an interest in them. Promises nothing: who misses one notices by
    /// `seq`, at the latest with the next interest.
    Announce(Vec<Announcement>),
    /// Where these conversations are now. All are of slots of the called node.
    Heads(Vec<ConversationId>),
    /// From every node to all voters, on the connection of Raft: it is alive, and perhaps about to stop.
    Heartbeat {
        is_stopping: bool,
        /// Stores of the map that it does not reach; `None` while it does not know. Since version 3.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        stores_away: Option<Vec<StoreId>>,
    },

    /// The first call on every connection. Who is too old for the cluster is cut off instead of answered.
    Introduce(Introduction),

    // Since level 2, from routers.
    /// To the owner of the conversation's slot, as the next two.
    Thread(ThreadRead),
    Threads(ThreadsRead),
    /// Whether the user has made any event there.
    HasWritten {
        conversation: ConversationId,
        user: UserId,
    },
    /// To the owner of the user's slot, as all that follow.
    Keep(Box<Keep>),
    WhoAdds(WhoAddsRead),
    ChangeSchedule(Box<ScheduleChange>),
    Schedule {
        user: UserId,
        conversation: Option<ConversationId>,
    },
    /// Since level 3.
    Relay {
        user: UserId,
        command: FramedCommand,
        /// Only with commands of level 4 and above.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        origin: Option<Box<RelayOrigin>>,
    },

    // Since level 4, to the owner of the users' slot.
    /// Stores ids that are no ULIDs as the app wrote them: at most [`EXTERNAL_IDS_MAX`], all of one slot.
    StoreUserTexts {
        slot: Slot,
        texts: Vec<String>,
    },
    /// The stored texts of these users, in any order.
    UserTexts {
        slot: Slot,
        users: Vec<UserId>,
    },
    /// From an operator to the owner of the slot. Since level 4, as the next.
    Import(Box<Import>),
    /// From an operator to the owner of the user's slot. Answered like `SetProfile`.
    ImportProfile(Box<ImportProfile>),

    // Since level 5.
    Audit(Box<AuditCall>),
    Reports(Box<ReportCall>),
    Retention(RetentionCall),
    /// Exports and erasures. Since level 5.
    Personal(Box<PersonalCall>),
    /// From a router to the owner of the user's slot. Answered like `SetProfile`. Since level 5.
    Sanction(Box<crate::sanctions::SanctionChange>),
    /// From a worker to the owner of the user's slot. Since level 8.
    CheckUnread(UnreadCheck),
    /// From a router to the owner of the user's slot. Since level 8.
    Strangers(StrangersRead),
    /// Since level 8.
    List(Box<ListCall>),
    /// A signal or a stream, from a router to the owner of the conversation's slot. Answered by `Live`, or by `Streams`
    /// for a list. Since level 8, as the next.
    Live(Box<LiveCall>),
    /// Between nodes, like `DeliverTyping`. Answered by `Live`.
    DeliverLive(Box<DeliverLive>),
    /// Since level 8.
    Feed(Box<FeedCall>),
    /// Since level 9.
    Notify(Box<NotifyCall>),
    /// Since level 11, as the next.
    Processes(Box<ProcessCall>),
    /// Makes a new cluster of the called node alone, which others then join. From an operator; answered like `Initialise`.
    Found(Box<Founding>),
}

/// How long an interest in a large conversation holds, in milliseconds.
pub const INTEREST_MS: u64 = 10_000;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Answer {
    Ping,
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
    Audit(AuditAnswer),
    Reports(Box<ReportAnswer>),
    Retention(RetentionAnswer),
    Personal(PersonalAnswer),
    CheckUnread(StillUnread),
    Strangers(Vec<UserId>),
    Feed(Box<FeedAnswer>),
    List(Box<ListAnswer>),
    Live,
    Streams(Vec<crate::client::StreamDelta>),
    Notify(Box<NotifyAnswer>),
    Processes(Box<ProcessAnswer>),
}

/// The first state of a cluster whose processes join by address.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Founding {
    pub slots: SlotCount,
    pub stores: Vec<NewStore>,
    /// It names no node. A store without a location in it must be in the node's configuration.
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
    /// Others only receive the log.
    pub is_voter: bool,
}

/// A change of who takes part in Raft; one at a time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum MembershipChange {
    /// Sends it the log, and gives it a vote once it has that, unless five nodes vote already.
    Add {
        node: NodeId,
        address: String,
    },
    Remove {
        node: NodeId,
    },
    /// Has the leader write a snapshot, which it would do by itself after some changes.
    Snapshot,
}

/// One-way, unacknowledged; lost with the connection, after which its receiver starts anew.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Notice {
    /// From a node, to those that watch the map.
    Map(Box<ShardMap>),
    /// From a mailbox's owner to the router that holds the sessions.
    Push(PushBatch),
    /// From a node to a router or a worker, which then sends `ProcessCall::Findings`. Since level 11.
    Check,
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
    /// Since version 3.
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
    /// How many machines have a commit before it is confirmed; `None` if the node cannot reach the store.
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
    /// `None` if the process does not report it.
    pub version: Option<String>,
    pub level: Level,
}

/// A node's load over the last five to ten seconds.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NodeLoad {
    /// The slots that it serves, in order.
    pub slots: Vec<SlotLoad>,
    /// All stores in its configuration.
    pub stores: Vec<StoreLoad>,
    /// Age of the oldest event of its slots that a mailbox has not acknowledged; `None` where there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub delivery_lag_ms: Option<u64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct SlotLoad {
    pub slot: Slot,
    /// Appended by this node.
    pub events_per_s: f64,
}

/// What a node's appends to a store cost.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct StoreLoad {
    pub store: StoreId,
    pub commits_per_s: f64,
    /// Mean time of a commit; `None` where there was none.
    pub commit_ms: Option<f64>,
    /// What waits in the lanes now, or is being committed.
    pub queued_bytes: u64,
}
