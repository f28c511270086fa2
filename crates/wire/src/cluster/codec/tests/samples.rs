//! Samples of each call, answer and push.

use tertulia_shard_map::{
    ClusterId, ConversationId, DeviceId, DeviceMessageId, DirectPair, Epoch, EventId, KeyDeviceId, Level, MapVersion,
    MessageNo, NodeId, QueuePosition, Rev, Seq, SessionId, Slot, StoreId, UserId,
};

use crate::{
    EventKind, EventRecord, ReactionChange, ReactionCount, Role, Since, Target,
    cluster::{
        Action, Announcement, Append, Appended, Attach, Attached, Authority, BackupEntry, Block, BlockChange,
        BlocksPage, BlocksRead, Call, CallReply, ClaimedKey, ClaimedKind, ConversationRead, ConversationRecord,
        ConversationView, DeliverEntry, DeliverEvent, DeliverStanding, DeliverTyping, DeviceAddress, DeviceChange,
        DeviceMessageRecord, DeviceRecord, DeviceWork, GroupSize, Head, HistoryBatchRead, HistoryEvents, HistoryFrom,
        HistoryOf, HistoryRange, HistoryRead, InboxPosition, InboxRead, InboxRow, InboxRows, Introduction,
        KeyDeviceRecord, KeysFound, KeysRead, KeysWrite, KeysWritten, LEVEL, Levels, Mark, Marked, MemberRecord,
        MembersPage, MembersRead, MembershipChange, Mute, NewDevice, NewDeviceMessage, NodeLoad, NodeStatus,
        Notification, NotificationDevice, NotificationRead, NotificationSettings, Platform, Presence, ProcessLevel,
        ProfileRecord, PushItem, PutKeyDevice, QuietHours, RaftMember, Reader, Refusal, RoomCall, RoomReply,
        RoomSubscription, SentToDevice, SetNotifications, SetProfile, SignedKey, SlotLoad, Standing, StillUnread,
        StoreLoad, StoreSeen, StreamResult, SyncRead, SyncRows, Typing, Unneeded, UnreadCheck, UnwatchPresence,
        WatchPresence,
    },
};

const ANA: UserId = UserId::from_u128(1);
const BEA: UserId = UserId::from_u128(2);
const CONVERSATION: ConversationId = ConversationId::from_u128(3);
const SESSION: SessionId = SessionId::from_u128(4);
const EVENT: EventId = EventId::from_u128(5);
const DEVICE: DeviceId = DeviceId::from_u128(6);

fn record() -> EventRecord {
    EventRecord {
        id: EVENT,
        conversation: CONVERSATION,
        seq: Seq::new(9),
        message_no: MessageNo::new(8),
        kind: EventKind::Reaction,
        sender: ANA,
        created_at_ms: -1,
        temp_id: "t".into(),
        body: vec![1, 0x80].into(),
        target: Some(Target { id: EVENT, seq: Seq::new(7) }),
        since: Some(Box::new(Since {
            edited_at_ms: Some(1),
            deleted_at_ms: None,
            reactions: vec![ReactionCount { emoji: "👍".into(), count: 3, mine: true }],
            ..Since::default()
        })),
    }
}

fn standing() -> Standing {
    Standing {
        user: BEA,
        delivered_seq: Seq::new(9),
        read_seq: Seq::new(7),
        read_message_no: MessageNo::new(6),
        blocks_peer: true,
    }
}

fn typing() -> Typing {
    Typing { conversation: CONVERSATION, user: ANA, origin: Some(SESSION), typing: true }
}

fn profile() -> ProfileRecord {
    ProfileRecord {
        user: ANA,
        name: Some("Ana".into()),
        avatar_url: None,
        shares_presence: false,
        disabled: true,
        fields: Default::default(),
    }
}

fn event() -> DeliverEvent {
    let view = ConversationView::Direct { pair: DirectPair::new(ANA, BEA), blocked: true };
    DeliverEvent { record: record(), view, origin: Some(SESSION), trace: None }
}

fn new_device() -> NewDevice {
    NewDevice {
        platform: Platform::Android,
        token: "t".into(),
        app_version: "1.2".into(),
        sign_in: None,
        options: Default::default(),
    }
}

fn mute() -> Mute {
    Mute { conversation: CONVERSATION, until_ms: 5 }
}

fn quiet() -> QuietHours {
    QuietHours { from_minute: 1320, to_minute: 420, utc_offset: -300 }
}

fn address() -> DeviceAddress {
    DeviceAddress { user: ANA, device: KeyDeviceId::from_u128(7) }
}

fn signed_key() -> SignedKey {
    SignedKey { id: "k".into(), key: "a".into(), signature: "b".into() }
}

fn entry() -> BackupEntry {
    BackupEntry { id: "e".into(), body: "sealed".into() }
}

fn keys_calls() -> Vec<Call> {
    let (user, slot, to) = (ANA, Slot::new(1), address());
    let reads = [
        KeysRead::Devices { slot, users: vec![ANA, BEA] },
        KeysRead::Messages { to, after: QueuePosition::new(3), limit: 9 },
        KeysRead::BackupHeader { user },
        KeysRead::BackupEntries { user, after: Some("e".into()), limit: 9 },
    ];
    let device = PutKeyDevice {
        sign_in: Default::default(),
        address: to,
        name: Some("phone".into()),
        identity_key: "i".into(),
        signing_key: "s".into(),
        signature: "x".into(),
        one_time_keys: vec![signed_key()],
        fallback_key: None,
    };
    let id = DeviceMessageId::from_u128(8);
    let message = NewDeviceMessage { id, to, sender_device: to.device, body: "sealed".into() };
    let writes = [
        KeysWrite::PutDevice(device),
        KeysWrite::RemoveDevice(to),
        KeysWrite::Send { slot, sender: BEA, messages: vec![message] },
        KeysWrite::Acknowledge { to, up_to: QueuePosition::new(3) },
        KeysWrite::PutBackupHeader { user, body: "salt".into() },
        KeysWrite::PutBackupEntries { user, entries: vec![entry()] },
        KeysWrite::EmptyBackup { user, after: None },
        KeysWrite::ClaimFor { slot, claimer: BEA, devices: vec![to], spared: vec![] },
        KeysWrite::UpdateBackup {
            user,
            if_header: "salt".into(),
            header: None,
            entries: vec![entry()],
            keeps_queue: false,
        },
    ];
    reads.map(Call::ReadKeys).into_iter().chain(writes.map(|it| Call::WriteKeys(Box::new(it)))).collect()
}

fn keys_answers() -> Vec<CallReply> {
    let device = KeyDeviceRecord {
        details: Default::default(),
        address: address(),
        name: None,
        identity_key: "i".into(),
        signing_key: "s".into(),
        signature: "x".into(),
        one_time_keys: 3,
    };
    let message = DeviceMessageRecord {
        position: QueuePosition::new(3),
        id: DeviceMessageId::from_u128(8),
        sender: BEA,
        sender_device: KeyDeviceId::from_u128(9),
        body: "sealed".into(),
        created_at_ms: -1,
    };
    let claimed = |kind| ClaimedKey { address: address(), key: signed_key(), kind };
    let found = [
        KeysFound::Devices(vec![device]),
        KeysFound::Messages { messages: vec![message], has_more: true },
        KeysFound::BackupHeader(None),
        KeysFound::BackupEntries { entries: vec![entry()], has_more: false },
    ];
    let written = [
        KeysWritten::PutDevice { one_time_keys: 3 },
        KeysWritten::RemoveDevice,
        KeysWritten::Claim([ClaimedKind::OneTime, ClaimedKind::Fallback].map(claimed).to_vec()),
        KeysWritten::Send(vec![SentToDevice::Ok, SentToDevice::NotFound, SentToDevice::LimitReached]),
        KeysWritten::Acknowledge,
        KeysWritten::PutBackupHeader,
        KeysWritten::PutBackupEntries,
        KeysWritten::EmptyBackup { next: Some("e".into()) },
        KeysWritten::UpdateBackup,
    ];
    found.map(CallReply::ReadKeys).into_iter().chain(written.map(CallReply::WriteKeys)).collect()
}

fn actions() -> Vec<Action> {
    vec![
        Action::Message { body: vec![1].into() },
        Action::Edit { message: EVENT, body: vec![1].into() },
        Action::Delete { message: EVENT },
        Action::React { message: EVENT, emoji: "👍".into(), change: ReactionChange::Remove },
        Action::Create { name: "us".into(), users: vec![BEA] },
        Action::Rename { name: "them".into() },
        Action::Add { users: vec![BEA] },
        Action::Remove { users: vec![BEA] },
        Action::SetRole { user: BEA, role: Role::Owner },
        Action::Leave,
    ]
}

pub fn calls() -> Vec<Call> {
    let append = |action| {
        let (temp_id, authority) = ("t".to_owned(), Authority::App);
        Call::Append(Box::new(Append {
            conversation: CONVERSATION,
            direct_peer: Some(BEA),
            sender: ANA,
            authority,
            origin: None,
            temp_id,
            action,
            facts: Default::default(),
        }))
    };
    let ranges = [HistoryRange::Latest, HistoryRange::After(Seq::new(1)), HistoryRange::Before(Seq::new(2))];
    let history = ranges.into_iter().map(|range| {
        Call::History(HistoryRead { conversation: CONVERSATION, reader: Reader::Mailbox(ANA), range, limit: 3 })
    });
    let announcement = Announcement { event: event(), joining: vec![ANA], leaving: vec![BEA] };
    let mut calls = vec![
        Call::Initialise,
        Call::Adopt,
        Call::Status,
        Call::Load,
        Call::WatchMap { have: MapVersion::new(1) },
        Call::Mark(Mark {
            conversation: CONVERSATION,
            user: ANA,
            origin: Some(SESSION),
            delivered: Seq::new(2),
            read: Seq::new(1),
            cleared: Seq::ZERO,
        }),
        Call::Block(Block {
            conversation: CONVERSATION,
            user: ANA,
            peer: BEA,
            origin: None,
            change: BlockChange::Unblock,
        }),
        Call::Conversation(ConversationRead { conversation: CONVERSATION, reader: Reader::Member(ANA) }),
        Call::Members(MembersRead { conversation: CONVERSATION, reader: Reader::App, after: Some(ANA), limit: 5 }),
        Call::Typing(typing()),
        Call::Attach(Attach { user: ANA, session: SESSION, name: Some("Ana".into()), details: None }),
        Call::Detach { user: ANA, session: SESSION },
        Call::Sync(SyncRead { user: ANA, after: Rev::new(7), limit: 9 }),
        Call::Inbox(InboxRead {
            user: ANA,
            before: Some(InboxPosition { last_at_ms: 1, conversation: CONVERSATION }),
            limit: 9,
        }),
        Call::Blocks(BlocksRead { user: ANA, after: None, limit: 9 }),
        Call::SetProfile(SetProfile {
            user: ANA,
            origin: None,
            name: None,
            avatar_url: Some(String::new()),
            shares_presence: Some(true),
            disabled: None,
            fields: Default::default(),
        }),
        Call::WatchPresence(WatchPresence { slot: Slot::new(1), watcher: ANA, session: SESSION, users: vec![BEA] }),
        Call::HistoryBatch(HistoryBatchRead {
            slot: Slot::new(1),
            reader: Reader::Member(ANA),
            conversations: vec![HistoryFrom { conversation: CONVERSATION, after: Some(Seq::new(3)) }],
            limit: 50,
        }),
        Call::Devices { user: ANA },
        Call::ChangeDevice(DeviceChange { user: ANA, change: DeviceWork::Register(new_device()) }),
        Call::ChangeDevice(DeviceChange { user: ANA, change: DeviceWork::Remove(DEVICE) }),
        Call::ChangeDevice(DeviceChange { user: ANA, change: DeviceWork::Deactivate(DEVICE) }),
        Call::NotificationSettings { user: ANA },
        Call::SetNotifications(SetNotifications {
            user: ANA,
            mute: Some(mute()),
            quiet: Some(quiet()),
            preferences: Default::default(),
        }),
        Call::CheckUnread(UnreadCheck {
            mentioned: false,
            user: UserId::from_u128(1),
            conversation: ConversationId::from_u128(2),
            seq: Seq::new(3),
            sender: UserId::from_u128(4),
        }),
        Call::Notification(NotificationRead {
            user: ANA,
            conversation: CONVERSATION,
            seq: Seq::new(4),
            sender: BEA,
            mentioned: true,
            revived: true,
        }),
        Call::UnwatchPresence(UnwatchPresence { slot: Slot::new(1), session: SESSION, users: vec![BEA] }),
        Call::DeliverTyping(DeliverTyping { typing: typing(), recipients: vec![BEA] }),
        Call::Interest(vec![CONVERSATION]),
        Call::Announce(vec![announcement]),
        Call::ChangeMembership(MembershipChange::Add { node: NodeId::new(4), address: "a:1".into() }),
        Call::ChangeMembership(MembershipChange::Remove { node: NodeId::new(4) }),
        Call::ChangeMembership(MembershipChange::Snapshot),
        Call::Heartbeat { is_stopping: true, stores_away: Some(vec![StoreId::new(2)]) },
        Call::Heartbeat { is_stopping: false, stores_away: None },
        Call::Introduce(Introduction { version: "0.2.0".into(), level: LEVEL }),
        Call::Heads(vec![CONVERSATION]),
        Call::Rooms(Box::new(RoomCall::Subscribe {
            rooms: vec![RoomSubscription { room: CONVERSATION, viewers: 2, hearts: 3 }],
        })),
    ];
    calls.extend(actions().into_iter().map(append));
    calls.extend(history);
    calls.extend(keys_calls());
    calls
}

fn row() -> InboxRow {
    InboxRow {
        conversation: CONVERSATION,
        peer: None,
        name: Some("us".into()),
        size: GroupSize::Large,
        joined_seq: Seq::new(1),
        left_seq: Some(Seq::new(9)),
        last_seq: Seq::new(9),
        last_event_id: EVENT,
        last_at_ms: 1,
        last_message_no: MessageNo::new(8),
        read_seq: Seq::new(7),
        read_message_no: MessageNo::new(6),
        others_delivered_seq: Seq::new(5),
        others_read_seq: Seq::new(4),
        fields: Default::default(),
    }
}

pub fn answers() -> Vec<CallReply> {
    let head = Head {
        name: "us".into(),
        last_seq: Seq::new(9),
        last_event_id: EVENT,
        last_at_ms: 1,
        last_message_no: MessageNo::new(8),
        settings_seq: None,
    };
    let member = MemberRecord {
        user: ANA,
        role: Role::Admin,
        joined_seq: Seq::new(1),
        delivered_seq: Seq::new(3),
        read_seq: Seq::new(2),
    };
    let status = NodeStatus {
        node: NodeId::new(1),
        cluster: Some(ClusterId::from_u128(1)),
        raft_leader: None,
        raft_term: 2,
        raft_applied: 7,
        raft_members: vec![RaftMember { node: NodeId::new(1), address: "a:1".into(), is_voter: true }],
        map_version: MapVersion::new(3),
        slots_owned: 4,
        slots_serving: 5,
        sessions: 6,
        levels: Some(Levels {
            level: LEVEL,
            processes: vec![
                ProcessLevel { name: "node-1".into(), version: "0.2.0".into(), level: LEVEL },
                ProcessLevel { name: "router-1".into(), version: "0.1.0".into(), level: Level::ZERO },
            ],
        }),
        stores: vec![
            StoreSeen { store: StoreId::new(1), copies: Some(2) },
            StoreSeen { store: StoreId::new(2), copies: None },
        ],
    };
    let mut answers = vec![
        CallReply::WatchMap(None),
        CallReply::Propose { version: MapVersion::new(1) },
        CallReply::ChangeMembership,
        CallReply::Initialise { cluster: ClusterId::from_u128(1) },
        CallReply::Status(Box::new(status)),
        CallReply::Load(Box::new(NodeLoad {
            slots: vec![SlotLoad { slot: Slot::new(3), events_per_s: 0.25 }],
            stores: vec![StoreLoad { store: StoreId::new(1), commits_per_s: 0.5, commit_ms: None, queued_bytes: 7 }],
            delivery_lag_ms: None,
        })),
        CallReply::Append(Appended {
            id: EVENT,
            seq: Seq::new(1),
            message_no: MessageNo::new(1),
            created_at_ms: 2,
            record: Some(Box::new(record())),
        }),
        CallReply::Mark(Marked { delivered: Seq::new(2), read: Seq::new(1) }),
        CallReply::Block,
        CallReply::Conversation(ConversationRecord {
            is_follower: false,
            view: ConversationView::Group { name: "us".into(), size: GroupSize::Small },
            created_by: ANA,
            created_at_ms: 1,
            members: 2,
            role: Role::Owner,
            last_seq: Seq::new(3),
            settings: Default::default(),
        }),
        CallReply::Members(MembersPage { members: vec![member], has_more: true }),
        CallReply::Typing,
        CallReply::History(HistoryEvents { events: vec![record()], has_more: true, last_seq: Seq::new(9) }),
        CallReply::HistoryBatch(vec![HistoryOf {
            conversation: CONVERSATION,
            history: HistoryEvents { events: vec![record()], has_more: false, last_seq: Seq::new(9) },
        }]),
        CallReply::Attach(Attached {
            rev: Rev::new(1),
            in_large_group: true,
            profile: profile(),
            epoch: Epoch::new(2),
        }),
        CallReply::Detach,
        CallReply::Sync(SyncRows {
            rows: vec![row()],
            rev: Rev::new(1),
            has_more: false,
            reset: true,
            unread_total: 4,
        }),
        CallReply::Inbox(InboxRows { rows: vec![row()], has_more: true, unread_total: 4 }),
        CallReply::Blocks(BlocksPage { users: vec![BEA], has_more: false }),
        CallReply::Profiles(vec![profile()]),
        CallReply::SetProfile(profile()),
        CallReply::WatchPresence(vec![Presence { user: BEA, online: false, last_seen_ms: Some(1) }]),
        CallReply::UnwatchPresence,
        CallReply::Devices(vec![DeviceRecord {
            device: DEVICE,
            platform: Platform::Web,
            app_version: "1.2".into(),
            registered_at_ms: 3,
            options: Default::default(),
        }]),
        CallReply::ChangeDevice(DEVICE),
        CallReply::NotificationSettings(NotificationSettings {
            quiet: quiet(),
            mutes: vec![mute()],
            preferences: Default::default(),
        }),
        CallReply::SetNotifications,
        CallReply::Notification(Notification::Unneeded(Unneeded::QuietHours)),
        CallReply::CheckUnread(StillUnread::Yes { unread: 3 }),
        CallReply::Notification(Notification::Wanted {
            devices: vec![NotificationDevice {
                device: DEVICE,
                platform: Platform::Ios,
                token: "t".into(),
                options: Default::default(),
            }],
            badge: 3,
            hides_previews: false,
        }),
        CallReply::Deliver(vec![StreamResult::Committed, StreamResult::Retry]),
        CallReply::DeliverTyping,
        CallReply::Interest(vec![Some(head), None]),
        CallReply::Announce,
        CallReply::Heartbeat,
        CallReply::Introduce,
        CallReply::Heads(vec![None]),
        CallReply::Rooms(Box::new(RoomReply::Subscribed(vec![None]))),
    ];
    let refusals = [
        Refusal::NotOwner { version: MapVersion::new(1) },
        Refusal::NotServing,
        Refusal::Overloaded { retry_after_ms: 1 },
        Refusal::StoreUnavailable,
        Refusal::NotFound,
        Refusal::Conflict,
        Refusal::Blocked,
        Refusal::NotAllowed("x".into()),
        Refusal::NoChange("x".into()),
        Refusal::LimitReached("x".into()),
        Refusal::Invalid("x".into()),
        Refusal::NotLeader { leader: Some(NodeId::new(1)) },
        Refusal::NotInitialised,
        Refusal::Forbidden,
        Refusal::Internal,
    ];
    answers.extend(refusals.map(CallReply::Refused));
    answers.extend(keys_answers());
    answers
}

pub fn push_items() -> Vec<PushItem> {
    vec![
        PushItem::Event(record()),
        PushItem::Receipt { conversation: CONVERSATION, standing: standing() },
        PushItem::Blocked { user: BEA, change: BlockChange::Block },
        PushItem::Profile(profile()),
        PushItem::Typing(typing()),
        PushItem::Presence(Presence { user: BEA, online: true, last_seen_ms: None }),
        PushItem::KeysWaiting(address().device),
    ]
}

pub fn entries() -> Vec<DeliverEntry> {
    let standing = DeliverStanding {
        following: None,
        id: EVENT,
        conversation: CONVERSATION,
        view: event().view,
        standing: standing(),
        origin: Some(SESSION),
    };
    vec![DeliverEntry::Event(event()), DeliverEntry::Standing(standing)]
}
