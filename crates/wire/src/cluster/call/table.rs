//! Every variant of [`Call`], with its answer, its name and its rules.

use bytes::Bytes;
use tertulia_shard_map::{
    Change, ClusterId, ConversationId, DeviceId, Level, MapVersion, SessionId, ShardMap, Slot, StoreId, TopologyChange,
    UserId,
};

use super::{
    ReplyFamily, Request, UnexpectedReply,
    callers::*,
    rate::{self, Rate, account, reads, reads_of},
};
use crate::{
    Open,
    client::{Kept, Relayed},
    cluster::{self, external_ids::mapped, *},
    sanctions::SanctionChange,
};

calls! {
    /// A request. Each is answered once, as its row says or by [`CallReply::Refused`].
    pub enum Call {
        /// An openraft RPC, opaque here.
        Raft(request: Bytes as Raft) -> CallReply::Raft(Bytes) as "raft"
            => { from: NODES, rate: None, users: [] }
        /// Sends the current map, and from then on a `Notice::Map` at each change, on this connection.
        WatchMap { have: MapVersion } -> CallReply::WatchMap(Option<Box<ShardMap>>) as "watch_map"
            => { from: EVERYBODY, rate: None, users: [] }
        /// Asks the Raft leader to apply a change.
        Propose(change: Box<Change>) -> CallReply::Propose { version: MapVersion } as "propose"
            => { from: proposers(change), rate: None, users: [] }
        /// Asks the Raft leader to change who takes part in Raft.
        ChangeMembership(change: MembershipChange) -> CallReply::ChangeMembership as "change_membership"
            => { from: OPERATORS, rate: None, users: [] }
        /// Makes a new cluster of the configured nodes and stores, once.
        Initialise -> CallReply::Initialise { cluster: ClusterId } as "initialise"
            => { from: OPERATORS, rate: None, users: [] }
        /// Initialises a cluster from the stores of one that lost its nodes.
        Adopt -> CallReply::Initialise { cluster: ClusterId } as "adopt"
            => { from: OPERATORS, rate: None, users: [] }
        Status -> CallReply::Status(Box<NodeStatus>) as "status"
            => { from: EVERYBODY, rate: None, users: [] }
        /// The node's load. Other nodes request it for their consoles.
        Load -> CallReply::Load(Box<NodeLoad>) as "load"
            => { from: NODES | OPERATORS, rate: None, users: [] }
        /// The progress of moves. To the Raft leader, which drives them.
        Moves -> CallReply::Moves(Vec<MoveProgress>) as "moves"
            => { from: NODES | OPERATORS, rate: None, users: [] }

        // To the owner of the conversation's slot. Nodes append scheduled messages, and gather the evidence of reports.
        Append(append: Box<Append>) -> CallReply::Append(Appended) as "append" => {
            from: ROUTERS | NODES,
            level: append.level(),
            rate: rate::of_append(append),
            users: append.mapped_users(None),
        }
        Mark(mark: Mark) -> CallReply::Mark(Marked) as "mark"
            => { from: ROUTERS, rate: None, users: [] }
        Block(block: Block) -> CallReply::Block as "block" => {
            from: ROUTERS,
            rate: account(block.user),
            // Unblocking stores no new id, and must not fail for an unknown one.
            users: [block.user, if block.change == BlockChange::Block { block.peer } else { block.user }]
        }
        Conversation(read: ConversationRead) -> CallReply::Conversation(ConversationRecord) as "conversation"
            => { from: ROUTERS | NODES, rate: reads_of(read.reader), users: [] }
        Members(read: MembersRead) -> CallReply::Members(MembersPage) as "members"
            => { from: ROUTERS | NODES, rate: reads_of(read.reader), users: [] }
        /// Answered at once. Delivery is best effort.
        Typing(typing: Typing) -> CallReply::Typing as "typing"
            => { from: ROUTERS, rate: None, users: [] }
        /// Reads events for a client, or for a mailbox that has missed some.
        History(read: HistoryRead) -> CallReply::History(HistoryEvents) as "history"
            => { from: ROUTERS | NODES | WORKERS, rate: reads_of(read.reader), users: [] }
        /// Reads events of several conversations in one slot.
        HistoryBatch(read: HistoryBatchRead) -> CallReply::HistoryBatch(Vec<HistoryOf>) as "history_batch"
            => { from: ROUTERS, rate: None, users: [] }

        // Attaches a session to its user's mailbox, on the owner of the user's slot.
        Attach(attach: Attach) -> CallReply::Attach(Attached) as "attach"
            => { from: ROUTERS, rate: None, users: [attach.user] }
        Detach { user: UserId, session: SessionId } -> CallReply::Detach as "detach"
            => { from: ROUTERS, rate: None, users: [] }
        Sync(read: SyncRead) -> CallReply::Sync(SyncRows) as "sync"
            => { from: ROUTERS, rate: reads(read.user), users: [] }
        /// The conversation list in order of the newest event.
        Inbox(read: InboxRead) -> CallReply::Inbox(InboxRows) as "inbox"
            => { from: ROUTERS, rate: reads(read.user), users: [] }
        Blocks(read: BlocksRead) -> CallReply::Blocks(BlocksPage) as "blocks"
            => { from: ROUTERS, rate: reads(read.user), users: [] }
        /// The profiles of these users. They must all be in `slot`, or in slots of the same node and store.
        /// The same holds for the other calls that name a slot and its users.
        Profiles { slot: Slot, users: Vec<UserId> } -> CallReply::Profiles(Vec<ProfileRecord>) as "profiles"
            => { from: ROUTERS | NODES | WORKERS, rate: None, users: [] }
        SetProfile(change: SetProfile) -> CallReply::SetProfile(ProfileRecord) as "set_profile" => {
            from: ROUTERS,
            level: change.fields.get().map_or(Level::ZERO, |it| it.level()),
            rate: account(change.user),
            users: [change.user],
        }
        WatchPresence(watch: WatchPresence) -> CallReply::WatchPresence(Vec<Presence>) as "watch_presence"
            => { from: ROUTERS, rate: None, users: [] }
        UnwatchPresence(unwatch: UnwatchPresence) -> CallReply::UnwatchPresence as "unwatch_presence"
            => { from: ROUTERS, rate: None, users: [] }
        /// The devices of a user that are pushed to.
        Devices { user: UserId } -> CallReply::Devices(Vec<DeviceRecord>) as "devices"
            => { from: ROUTERS | WORKERS, rate: None, users: [] }
        /// Workers only deactivate a device that they find gone.
        ChangeDevice(change: DeviceChange) -> CallReply::ChangeDevice(DeviceId) as "change_device"
            => { from: ROUTERS | WORKERS, rate: account(change.user), users: [] }
        NotificationSettings { user: UserId }
            -> CallReply::NotificationSettings(cluster::NotificationSettings) as "notification_settings"
            => { from: ROUTERS, rate: None, users: [] }
        SetNotifications(change: SetNotifications) -> CallReply::SetNotifications as "set_notifications"
            => { from: ROUTERS, rate: account(change.user), users: [] }
        Notification(read: NotificationRead) -> CallReply::Notification(Notification) as "notification"
            => { from: WORKERS, rate: None, users: [] }
        ReadKeys(read: KeysRead) as "read_keys" => family
        WriteKeys(write: Box<KeysWrite>) as "write_keys" => family

        // Between nodes.
        /// From a conversation slot's owner to the owners of its members' slots.
        Deliver(deliver: Deliver) -> CallReply::Deliver(Vec<StreamResult>) as "deliver"
            => { from: NODES, rate: None, users: [] }
        /// Delivers a typing indicator along the same path as `Deliver`, best effort.
        DeliverTyping(typing: DeliverTyping) -> CallReply::DeliverTyping as "deliver_typing"
            => { from: NODES, rate: None, users: [] }
        /// Requests announcements of new events for the next [`INTEREST_MS`]. From nodes with attached members to the owner
        /// of large conversations, all of which must be in that owner's slots.
        Interest(ids: Vec<ConversationId> as Interest) -> CallReply::Interest(Vec<Option<Head>>) as "interest"
            => { from: NODES, rate: None, users: [] }
        /// Announces new events of large groups to subscribed nodes, best effort. A node detects a missed event by its
        /// `seq`, at the latest when it renews its `Interest`.
        Announce(events: Vec<Announcement> as Announce) -> CallReply::Announce as "announce"
            => { from: NODES, rate: None, users: [] }
        /// The newest event of each conversation. The called node must own their slots.
        Heads(ids: Vec<ConversationId> as Heads) -> CallReply::Heads(Vec<Option<Head>>) as "heads"
            => { from: NODES, rate: None, users: [] }
        /// Reports that a node is alive, and whether it is stopping. Every node sends it to all voters, on the Raft
        /// connection.
        Heartbeat {
            is_stopping: bool,
            /// The stores that the sender cannot reach; `None` until it knows.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            stores_away: Option<Vec<StoreId>>,
        } -> CallReply::Heartbeat as "heartbeat"
            => { from: NODES, rate: None, users: [] }

        /// The first call on every connection. A process that is too old for the cluster is cut off instead of answered.
        Introduce(introduction: Introduction) -> CallReply::Introduce as "introduce"
            => { from: EVERYBODY, rate: None, users: [] }

        // To the owner of the conversation's slot.
        Thread(read: ThreadRead) -> CallReply::Thread(HistoryEvents) as "thread"
            => { from: ROUTERS | NODES, rate: reads_of(read.history.reader), users: [] }
        Threads(read: ThreadsRead) -> CallReply::Threads(Vec<ThreadRecord>) as "threads"
            => { from: ROUTERS, rate: reads(read.user), users: [] }
        /// Whether the user has [accepted](Approach::Contact) the direct conversation. Asked below `LEVEL`.
        HasWritten { conversation: ConversationId, user: UserId } -> CallReply::HasWritten(bool) as "has_written"
            => { from: ROUTERS, rate: None, users: [] }

        // To the owner of the user's slot.
        /// Counts against the rate limit of reads, because drafts change about as often as pages are read.
        Keep(keep: Box<Keep>) -> CallReply::Keep(Open<Kept>) as "keep" => {
            from: ROUTERS,
            level: keep.change.get().map_or(Level::ZERO, |it| it.level()),
            rate: reads(keep.user),
            users: [],
        }
        WhoAdds(read: WhoAddsRead) -> CallReply::WhoAdds(Vec<WhoAdds>) as "who_adds"
            => { from: ROUTERS | NODES, rate: None, users: [] }
        ChangeSchedule(change: Box<ScheduleChange>) -> CallReply::ChangeSchedule as "change_schedule" => {
            from: ROUTERS,
            level: scheduled(change).map_or(Level::ZERO, Append::level),
            rate: rate::of_schedule(change),
            users: scheduled(change).map(|it| it.mapped_users(None)).unwrap_or_default(),
        }
        Schedule { user: UserId, conversation: Option<ConversationId> }
            -> CallReply::Schedule(Vec<ScheduledAppend>) as "schedule"
            => { from: ROUTERS, rate: reads(*user), users: [] }
        /// A client's command, passed on whole. A sign-out lists its user in `users`, because it creates the profile of
        /// a user who has never signed in.
        Relay {
            user: UserId,
            command: FramedCommand,
            /// The previous release omits it for searches.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            origin: Option<Box<RelayOrigin>>,
        } -> CallReply::Relay(FramedReply) as "relay" => {
            from: ROUTERS,
            level: command.0.description().level,
            rate: rate::of_relayed(*user, command, origin.as_deref()),
            users: matches!(*command.0, Relayed::SignOut(_)).then_some(*user),
        }
        /// Stores the original text of external (non-ULID) user ids: at most [`EXTERNAL_IDS_MAX`], all in one slot.
        StoreUserTexts {
            slot: Slot,
            texts: Vec<String>,
            /// Stores them under their [aliases](UserId::alias_for) for this user.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            blocker: Option<UserId>,
        } -> CallReply::StoreUserTexts as "store_user_texts" => {
            from: ROUTERS | WORKERS | OPERATORS,
            rate: None,
            users: []
        }
        /// The original text of these users' external ids, in any order.
        UserTexts { slot: Slot, users: Vec<UserId> } -> CallReply::UserTexts(Vec<String>) as "user_texts"
            => { from: ROUTERS | WORKERS | OPERATORS, rate: None, users: [] }

        /// Imports history into a slot.
        Import(import: Box<Import>) -> CallReply::Import(Vec<ImportOutcome>) as "import"
            => { from: OPERATORS, rate: None, users: [] }
        /// Imports a profile into its user's slot.
        ImportProfile(profile: Box<ImportProfile>) -> CallReply::SetProfile(ProfileRecord) as "import_profile"
            => { from: OPERATORS, rate: None, users: [] }
        Audit(call: Box<AuditCall>) as "audit" => family
        Reports(call: Box<ReportCall>) as "reports" => family
        Retention(call: RetentionCall) as "retention" => family
        Personal(call: Box<PersonalCall>) as "personal" => family
        /// Imposes or lifts a sanction, on the owner of the user's slot.
        Sanction(change: Box<SanctionChange>) -> CallReply::SetProfile(ProfileRecord) as "sanction"
            => { from: ROUTERS, rate: None, users: [change.user] }
        CheckUnread(check: UnreadCheck) -> CallReply::CheckUnread(StillUnread) as "check_unread"
            => { from: WORKERS, rate: None, users: [] }
        Strangers(read: StrangersRead) -> CallReply::Strangers(Vec<UserId>) as "strangers"
            => { from: ROUTERS | NODES, level: read.approach.level(), rate: None, users: [] }
        List(call: Box<ListCall>) as "list" => family
        /// A signal or a stream, to the owner of the conversation's slot. Answered by `Live`, `Writer`, or a list of streams.
        Live(live: Box<LiveCall>) -> CallReply as "live"
            => { from: ROUTERS, rate: rate::of_live(live), users: [live.user] }
        /// Like `DeliverTyping`.
        DeliverLive(live: Box<DeliverLive>) -> CallReply::Live as "deliver_live"
            => { from: NODES, rate: None, users: [] }
        Feed(call: Box<FeedCall>) as "feed" => family
        Notify(call: Box<NotifyCall>) as "notify" => family
        Processes(call: Box<ProcessCall>) as "processes" => family
        /// Makes a new cluster of the called node alone, which others then join.
        Found(founding: Box<Founding>) -> CallReply::Initialise { cluster: ClusterId } as "found"
            => { from: OPERATORS, rate: None, users: [] }
        Rooms(call: Box<RoomCall>) as "rooms" => family
        /// To the owner of the user's slot.
        Grant(change: Box<GrantChange>) -> CallReply::SetProfile(ProfileRecord) as "grant"
            => { from: ROUTERS, rate: None, users: [change.user] }
        /// Stores the cluster's secret for the memory of models, unless there is one. It is kept as the text of the app's
        /// own id, which has no other, so [`UserTexts`] reads it, and moves and backups have it.
        CreateMemorySecret -> CallReply::StoreUserTexts as "create_memory_secret"
            => { from: ROUTERS, level: LEVEL, rate: None, users: [] }
    }
}

/// Who may propose a change. Nodes may admit other nodes. The rest of the topology controls where passwords are sent
/// and who may join, so only the operator may change it.
fn proposers(change: &Change) -> Callers {
    use TopologyChange::{JoinNode, NodeStopping, SetZone};
    match change {
        Change::Topology(it) if matches!(**it, JoinNode { .. } | SetZone { .. } | NodeStopping { .. }) => NODES,
        Change::Topology(_) => OPERATORS,
        _ => NODES | OPERATORS,
    }
}

const fn scheduled(change: &ScheduleChange) -> Option<&Append> {
    if let ScheduleChange::Set { append, .. } = change { Some(append) } else { None }
}
