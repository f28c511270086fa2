//! The calls that share a variant of [`Call`] with the others of their feature.

use std::collections::{BTreeMap, BTreeSet};

use tertulia_shard_map::{
    ConversationId, DeviceId, Level, NodeId, QueuePosition, ReportId, RouterId, Seq, ShardMap, Slot, StoreId,
    StoreLocation, UserId,
};

use super::{ReplyFamily, Request, UnexpectedReply, callers::*, rate::Rate};
use crate::{
    EventRecord, Open,
    audit::{AuditPage, AuditRead, AuditReply, Stamped},
    client::{BanPage, Notify, ReactionPage},
    cluster::{external_ids::mapped, *},
    reports::{Removal, ReportRecord, ReportSummary},
};

pub mod audit {
    use super::*;

    family_answers!(CallReply::Audit(AuditReply));

    calls! {
        /// A node also checks that the caller may report each act's actor.
        pub enum AuditCall in Call::Audit {
            /// Answered after the commit. Like `Read` and `Trim`, it goes to the owner of [`SLOT`](crate::audit::SLOT).
            Append(acts: Vec<Stamped> as Append) -> AuditReply::Done
                => { from: EVERYBODY, rate: None, users: [] }
            Read(read: AuditRead) -> AuditReply::Page(AuditPage)
                => { from: ROUTERS | OPERATORS, rate: None, users: [] }
            /// Records the act and deletes one batch of the lines below `before`. Repeat it until the answer is `Done`.
            Trim { by: Stamped, before: u64 } -> AuditReply
                => { from: OPERATORS, rate: None, users: [] }
            /// Queues an entry on any node, which appends it when it can. Operators also act while the log's store is
            /// down.
            Note(act: Stamped as Note) -> AuditReply::Done
                => { from: OPERATORS, rate: None, users: [] }
        }
    }
}

pub mod feed {
    use super::*;

    family_answers!(CallReply::Feed(Box<FeedReply>));

    calls! {
        /// Reads of the event feed, sent to the owners of slots.
        pub enum FeedCall in Call::Feed {
            /// Which of these slots may have something new. Answered from memory, once there is one or after `wait_ms`.
            Changed { slots: Vec<(Slot, FeedPosition)>, wait_ms: u32 } -> FeedReply::Changed(Vec<Slot>)
                => { from: ROUTERS, rate: None, users: [] }
            /// Answered by `Page` or `Reset`.
            Read(read: FeedRead) -> FeedReply
                => { from: ROUTERS, rate: None, users: [] }
        }
    }
}

/// The REST handlers count these against their rate limit, once for all owners of a request.
pub mod keys {
    use super::*;

    family_answers!(CallReply::ReadKeys(KeysFound));
    family_answers!(CallReply::WriteKeys(KeysWritten));

    calls! {
        /// A read of key data. All its users are in one slot.
        pub enum KeysRead in Call::ReadKeys {
            /// The active devices of these users.
            Devices { slot: Slot, users: Vec<UserId> } -> KeysFound::Devices(Vec<KeyDeviceRecord>)
                => { from: ROUTERS, rate: None, users: [] }
            /// A device's queued messages after a position, in order.
            Messages { to: DeviceAddress, after: QueuePosition, limit: u32 }
                -> KeysFound::Messages { messages: Vec<DeviceMessageRecord>, has_more: bool }
                => { from: ROUTERS, rate: None, users: [] }
            BackupHeader { user: UserId } -> KeysFound::BackupHeader(Option<String>)
                => { from: ROUTERS, rate: None, users: [] }
            /// A page of backup entries with ids above `after`, in id order.
            BackupEntries { user: UserId, after: Option<String>, limit: u32 }
                -> KeysFound::BackupEntries { entries: Vec<BackupEntry>, has_more: bool }
                => { from: ROUTERS, rate: None, users: [] }
        }
    }

    calls! {
        /// A write of key data. All its users, except senders, are in one slot.
        pub enum KeysWrite in Call::WriteKeys {
            PutDevice(put: PutKeyDevice) -> KeysWritten::PutDevice { one_time_keys: u32 }
                => { from: ROUTERS, rate: None, users: [] }
            RemoveDevice(device: DeviceAddress as RemoveDevice) -> KeysWritten::RemoveDevice
                => { from: ROUTERS, rate: None, users: [] }
            Send { slot: Slot, sender: UserId, messages: Vec<NewDeviceMessage> } -> KeysWritten::Send(Vec<SentToDevice>)
                => { from: ROUTERS, rate: None, users: [] }
            /// Acknowledges a device's queued messages up to a position.
            Acknowledge { to: DeviceAddress, up_to: QueuePosition } -> KeysWritten::Acknowledge
                => { from: ROUTERS, rate: None, users: [] }
            PutBackupHeader { user: UserId, body: String } -> KeysWritten::PutBackupHeader
                => { from: ROUTERS, rate: None, users: [] }
            PutBackupEntries { user: UserId, entries: Vec<BackupEntry> } -> KeysWritten::PutBackupEntries
                => { from: ROUTERS, rate: None, users: [] }
            /// Clears the backup's header, and one batch of the entries above `after`.
            EmptyBackup { user: UserId, after: Option<String> } -> KeysWritten::EmptyBackup { next: Option<String> }
                => { from: ROUTERS, rate: None, users: [] }
            /// Claims one key of each device, and limits how many one-time keys `claimer` can take from one. It is not
            /// idempotent: a retry claims further keys.
            ClaimFor {
                slot: Slot,
                claimer: UserId,
                devices: Vec<DeviceAddress>,
                /// The devices for which the claimer has reached the limit, and gets the fallback key. The owner fills
                /// this in.
                #[serde(default)]
                spared: Vec<DeviceAddress>,
            } -> KeysWritten::Claim(Vec<ClaimedKey>)
                => { from: ROUTERS, rate: None, users: [] }
            /// Stores a header or entries, provided that the backup's header is `if_header`. An empty `if_header` means
            /// that there must be no backup.
            UpdateBackup {
                user: UserId,
                if_header: String,
                header: Option<String>,
                entries: Vec<BackupEntry>,
                /// Whether the replaced header's recovery device is closed instead of removed. Set only from the level
                /// `READING` on.
                #[serde(default)]
                keeps_queue: bool,
            } -> KeysWritten::UpdateBackup
                => { from: ROUTERS, rate: None, users: [] }
        }
    }
}

/// These calls have no rate limit of their own: a router counts the client's command as one read.
pub mod list {
    use super::*;

    family_answers!(CallReply::List(Box<ListReply>));

    calls! {
        /// `Previews`, `Counts` and `Online` may span slots. Their answers leave out those that the node cannot read now.
        pub enum ListCall in Call::List {
            /// To the owner of the user's slot: the conversations that count for the badge.
            Unread {
                user: UserId,
                /// Also those that do not.
                #[serde(default, skip_serializing_if = "std::ops::Not::not")]
                with_rest: bool,
            } -> ListReply::Unread(UnreadSpans)
                => { from: ROUTERS, rate: None, users: [] }
            Previews {
                user: UserId,
                spans: Vec<UnreadSpan>,
                /// As in [`UnreadSpans`].
                #[serde(default, skip_serializing_if = "Vec::is_empty")]
                blocked: Vec<UserId>,
            } -> ListReply::Previews(Vec<PreviewRecord>)
                => { from: ROUTERS, rate: None, users: [] }
            /// Previews with only the counts that the badge needs.
            Counts {
                user: UserId,
                spans: Vec<UnreadSpan>,
                #[serde(default, skip_serializing_if = "Vec::is_empty")]
                blocked: Vec<UserId>,
            } -> ListReply::Previews(Vec<PreviewRecord>)
                => { from: ROUTERS, rate: None, users: [] }
            Reactions(read: ReactionsRead) -> ListReply::Reactions(ReactionPage)
                => { from: ROUTERS, rate: None, users: [] }
            Online { reader: Reader, users: Vec<UserId> } -> ListReply::Online(Vec<UserId>)
                => { from: ROUTERS, rate: None, users: [] }
            /// A page of a group's bans, from the owner of the conversation's slot.
            Bans { read: MembersRead } -> ListReply::Bans(BanPage)
                => { from: ROUTERS, rate: None, users: [] }
            /// A page of all users. Like the list of conversations, it goes to the owner of the position's slot, which
            /// reads all stores.
            Users { from: DirectoryPosition, limit: u32 } -> ListReply::Users(DirectoryPage<ProfileRecord>)
                => { from: ROUTERS, rate: None, users: [] }
            Conversations { from: DirectoryPosition, limit: u32, of_type: Option<String> }
                -> ListReply::Conversations(DirectoryPage<ListedConversation>)
                => { from: ROUTERS, rate: None, users: [] }
            TeamUsers { from: DirectoryPosition, limit: u32, team: String } -> ListReply::Users(DirectoryPage<ProfileRecord>)
                => { from: ROUTERS, rate: None, users: [] }
            TeamConversations { from: DirectoryPosition, limit: u32, of_type: Option<String>, team: String }
                -> ListReply::Conversations(DirectoryPage<ListedConversation>)
                => { from: ROUTERS, rate: None, users: [] }
            /// The labels of these conversations of one slot. Conversations that never existed are left out.
            Labels { slot: Slot, conversations: Vec<ConversationId> } -> ListReply::Labels(Vec<ConversationLabel>)
                => { from: ROUTERS | WORKERS, rate: None, users: [] }
            /// The user's inbox rows for these conversations, in order and without missing ones. Sent to the owner of
            /// the user's slot.
            Rows { user: UserId, conversations: Vec<ConversationId> } -> ListReply::Rows(Vec<InboxRow>)
                => { from: ROUTERS, rate: None, users: [] }
        }
    }
}

pub mod notify {
    use super::*;

    family_answers!(CallReply::Notify(Box<NotifyReply>));

    calls! {
        /// Calls about push notifications. They go to the owner of the user's slot, unless noted.
        pub enum NotifyCall in Call::Notify {
            /// The conversation's details for a notification's text. Sent to the owner of the conversation's slot.
            Heading { user: UserId, conversation: ConversationId } -> NotifyReply::Heading(ConversationHeading)
                => { from: WORKERS, rate: None, users: [] }
            /// The same as `ListCall::Unread`.
            Unread { user: UserId } -> ListReply::Unread(UnreadSpans)
                => { from: WORKERS, rate: None, users: [] }
            Counts {
                user: UserId,
                spans: Vec<UnreadSpan>,
                #[serde(default, skip_serializing_if = "Vec::is_empty")]
                blocked: Vec<UserId>,
            } -> ListReply::Previews(Vec<PreviewRecord>)
                => { from: WORKERS, rate: None, users: [] }
            /// The devices for a withdrawal or a test.
            Targets { user: UserId } -> NotifyReply::Targets { devices: Vec<NotificationDevice>, connected: Vec<DeviceId> }
                => { from: WORKERS, rate: None, users: [] }
            /// Records push attempts. It is answered before the commit, and dropped under load.
            Record { user: UserId, attempts: Vec<PushAttempt> } -> NotifyReply::Recorded
                => { from: WORKERS, rate: None, users: [] }
            /// The user's recorded push attempts, for an export of their data.
            Attempts { user: UserId } -> NotifyReply::Attempts(Vec<PushAttempt>)
                => { from: ROUTERS | WORKERS, rate: None, users: [] }
            Explain { user: UserId } -> NotifyReply::Explained(PushExplanation)
                => { from: OPERATORS, rate: None, users: [] }
            /// The first message of the conversation whose notification is still to be sent.
            FirstPending { user: UserId, conversation: ConversationId } -> NotifyReply::FirstPending(Option<Seq>)
                => { from: ROUTERS, rate: None, users: [] }
            /// Gives the owner of a group's slot a member's choice, by which it finds the listeners.
            Choose { conversation: ConversationId, user: UserId, notify: Notify } -> NotifyReply::Recorded
                => { from: ROUTERS, level: LEVEL, rate: None, users: [] }
            /// To the owner of the conversation's slot: the user's next run for `message.unread` begins after `up_to`.
            SkipUnread { conversation: ConversationId, user: UserId, up_to: Seq } -> NotifyReply::Recorded
                => { from: WORKERS, level: LEVEL, rate: None, users: [] }
            /// Answers those of the mailboxes' slots that have taken it. It is harmless to repeat.
            Bulletin { slots: Vec<Slot>, news: News } -> NotifyReply::Taken(Vec<Slot>)
                => { from: NODES, level: LEVEL, rate: None, users: [] }
        }
    }
}

pub mod personal {
    use super::*;

    family_answers!(CallReply::Personal(PersonalReply));

    calls! {
        /// Exports, erasures and merges. Operators start and watch jobs; only routers do their work. Each may be repeated.
        pub enum PersonalCall in Call::Personal {
            /// To any node: the slots that it serves and that have a job to claim.
            Due -> PersonalReply::Due(Vec<Slot>)
                => { from: ROUTERS, rate: None, users: [] }
            /// Asks any node for the users whose external ids it has erased recently.
            Erased -> PersonalReply::Erased(Vec<ListedErasure>)
                => { from: ROUTERS | WORKERS, rate: None, users: [] }
            /// Starts a job, unless one of this kind is running. Answers the job.
            Start { user: UserId, kind: PersonalJobKind } -> PersonalReply::Jobs(Vec<PersonalJob>)
                => { from: ROUTERS | OPERATORS, rate: None, users: [] }
            Job { user: UserId, kind: PersonalJobKind } -> PersonalReply::Jobs(Vec<PersonalJob>)
                => { from: ROUTERS | OPERATORS, rate: None, users: [] }
            /// A page of the slot's erasures, by user.
            Erasures { slot: Slot, after: Option<UserId> } -> PersonalReply::Jobs(Vec<PersonalJob>)
                => { from: ROUTERS | OPERATORS, rate: None, users: [] }
            /// Leases a job that is due. `lease` is a random number.
            Claim { slot: Slot, lease: i64 } -> PersonalReply::Jobs(Vec<PersonalJob>)
                => { from: ROUTERS, rate: None, users: [] }
            /// Saves a job's progress and returns the job, or nothing if another router holds the lease.
            Save { user: UserId, kind: PersonalJobKind, lease: i64, progress: Open<JobProgress>, next: AfterSave }
                -> PersonalReply::Jobs(Vec<PersonalJob>)
                => { from: ROUTERS, rate: None, users: [] }
            /// Restarts the erasures that the stores may have lost, wholly or in part.
            Repeat { slot: Slot, erasures: Vec<ListedErasure>, lost_at_ms: i64 } -> PersonalReply::Jobs(Vec<PersonalJob>)
                => { from: ROUTERS, rate: None, users: [] }
            /// Looks through a page of the slot's conversations for those that concern the user.
            Conversations { slot: Slot, user: UserId, after: Option<ConversationId> }
                -> PersonalReply::Conversations { found: Vec<Involvement>, next: Option<ConversationId> }
                => { from: ROUTERS | NODES, rate: None, users: [] }
            /// Looks through a stretch of the log for the user's own events.
            Events { conversation: ConversationId, user: UserId, after: Seq }
                -> PersonalReply::Events { events: Vec<EventRecord>, up_to: Seq, has_more: bool }
                => { from: ROUTERS, rate: None, users: [] }
            /// Some of the user's reports and held messages, by id. None are left if the answer is empty.
            Reports { user: UserId, after: Option<ReportId> } -> PersonalReply::Reports(Vec<ReportRecord>)
                => { from: ROUTERS, rate: None, users: [] }
            /// Replaces the profile by an empty and disabled one, which ends the user's sessions.
            EraseProfile { user: UserId } -> CallReply::SetProfile(ProfileRecord)
                => { from: ROUTERS, rate: None, users: [] }
            EraseRows { user: UserId, rows: ErasedRows } -> PersonalReply::Removed(BTreeMap<String, u64>)
                => { from: ROUTERS, rate: None, users: [] }
            /// Starts a merge, unless it is running. Answers the job.
            StartMerge { user: UserId, into: UserId } -> PersonalReply::Jobs(Vec<PersonalJob>)
                => { from: ROUTERS | OPERATORS, rate: None, users: [] }
            MergeProfile { user: UserId, change: MergedProfile } -> CallReply::SetProfile(ProfileRecord)
                => { from: ROUTERS, rate: None, users: [] }
            /// The present members of a direct conversation, even if it has only a block.
            Parties { conversation: ConversationId } -> PersonalReply::Parties(Vec<Party>)
                => { from: ROUTERS, rate: None, users: [] }
            /// Like `Events`, but finds the updates of the settings, by any user.
            Updates { conversation: ConversationId, after: Seq }
                -> PersonalReply::Events { events: Vec<EventRecord>, up_to: Seq, has_more: bool }
                => { from: ROUTERS, rate: None, users: [] }
            /// Like `Events`, but finds the events that may carry an agent's answer.
            AnswerEvents { conversation: ConversationId, after: Seq }
                -> PersonalReply::Events { events: Vec<EventRecord>, up_to: Seq, has_more: bool }
                => { from: ROUTERS, rate: None, users: [] }
        }
    }
}

pub mod processes {
    use super::*;

    family_answers!(CallReply::Processes(Box<ProcessReply>));

    calls! {
        /// Calls about processes, which any node answers.
        pub enum ProcessCall in Call::Processes {
            /// A process reports itself to every node, when it connects and once a minute.
            Report(report: ProcessReport) -> ProcessReply::Report
                => { from: ROUTERS | NODES | WORKERS, rate: None, users: [] }
            /// In response to `Notice::Check`.
            Findings(checks: Vec<Check> as Findings) -> ProcessReply::Report
                => { from: ROUTERS | WORKERS, rate: None, users: [] }
            /// Where the other routers are.
            Routers -> ProcessReply::Routers(Vec<(RouterId, String)>)
                => { from: ROUTERS, rate: None, users: [] }
            Check(scope: CheckScope) -> ProcessReply::Checks(Vec<Check>)
                => { from: OPERATORS | NODES, rate: None, users: [] }
            /// Checks a store that is about to be added or to get another address.
            CheckLocation { store: StoreId, location: StoreLocation } -> ProcessReply::Checks(Vec<Check>)
                => { from: OPERATORS, rate: None, users: [] }
            /// In response to `Notice::Describe`.
            Facts(facts: ProcessFacts) -> ProcessReply::Report
                => { from: ROUTERS | WORKERS, rate: None, users: [] }
            /// Describes the node itself, and if asked the routers and workers that are connected to it.
            Describe { with_others: bool } -> ProcessReply::Processes(Vec<ProcessEntry>)
                => { from: OPERATORS | NODES, rate: None, users: [] }
            /// The map with which these nodes can continue without the others. Changes nothing.
            PlanRecovery { survivors: BTreeSet<NodeId> } -> ProcessReply::Map(Box<ShardMap>)
                => { from: OPERATORS, rate: None, users: [] }
            /// Replaces the node's Raft state. It is harmless to repeat.
            Recover(state: Box<RecoveredState>) -> ProcessReply::Report
                => { from: OPERATORS, rate: None, users: [] }
            /// The findings of the routine checks.
            Monitor -> ProcessReply::Monitor(crate::cluster::MonitorState)
                => { from: NODES, rate: None, users: [] }
        }
    }
}

pub mod reports {
    use super::*;

    family_answers!(CallReply::Reports(Box<ReportReply>));

    calls! {
        /// Each goes to the owner of its [`slot`](Self::slot), and is harmless to repeat.
        pub enum ReportCall in Call::Reports {
            /// Keeps a message or an edit for review instead of committing it; `rule` names what held it. The report that
            /// answers a retry may be resolved already.
            ///
            /// Refused with `NotFound` for a sender who is no member, `Conflict` for another payload under the same
            /// `temp_id`, and `LimitReached` while too many of the sender's messages wait.
            Hold { append: Append, rule: String } -> ReportReply::Summary(ReportSummary)
                => { from: ROUTERS, rate: None, users: append.mapped_users(None) }
            List(read: ReportsRead) -> ReportReply::Page { reports: Vec<ReportSummary>, has_more: bool }
                => { from: ROUTERS, rate: None, users: [] }
            Get(report: ReportId as Get) -> ReportReply::Report(ReportRecord)
                => { from: ROUTERS, rate: None, users: [] }
            /// Refused with `NoChange` if the report has another outcome already.
            Resolve(resolve: Resolve) -> ReportReply::Summary(ReportSummary)
                => { from: ROUTERS, rate: None, users: [] }
            /// Starts deleting a user's messages in bulk. The answer comes once the removal is certain to be carried
            /// out, not when it has finished.
            Remove(remove: Remove) -> ReportReply::Removal(Removal)
                => { from: ROUTERS, rate: None, users: [remove.user] }
            /// A user's newest removals.
            Removals(user: UserId as Removals) -> ReportReply::Removals(Vec<Removal>)
                => { from: ROUTERS, rate: None, users: [] }
            /// Lists a user's messages in a conversation, for the node that carries out a removal.
            Written(read: WrittenRead) -> ReportReply::Written(WrittenPage)
                => { from: NODES, rate: None, users: [] }
        }
    }
}

pub mod retention {
    use super::*;

    family_answers!(CallReply::Retention(RetentionReply));

    calls! {
        /// Calls about files that may have no message.
        pub enum RetentionCall in Call::Retention {
            /// Covers all slots that the called node serves. Answered by `ReleasedFiles` or `StillLooking`.
            ReleasedFiles -> RetentionReply
                => { from: ROUTERS, rate: None, users: [] }
            /// Lets the node stop tracking these files: each was deleted from the bucket, or is still in use.
            SettleFiles(files: Vec<ReleasedFile> as SettleFiles) -> RetentionReply::Done
                => { from: ROUTERS, rate: None, users: [] }
            /// Has these files deleted after `at_ms`, unless a message names them then. It goes to the owner of the
            /// uploader's slot.
            ReleaseFiles { uploader: UserId, keys: Vec<String>, at_ms: i64 } -> RetentionReply::Done
                => { from: ROUTERS | OPERATORS, level: LEVEL, rate: None, users: [] }
            /// Those files in a page of the bucket that no message names. It goes to the owner of [`LISTING_SLOT`].
            /// Answered by `UnusedFiles` or `StillLooking`.
            UnusedFiles { from: Option<String> } -> RetentionReply
                => { from: OPERATORS, level: LEVEL, rate: None, users: [] }
            /// In response to `Notice::ListFiles`: the page, or why the router has none.
            ListedFiles { from: Option<String>, page: Result<FilePage, String> } -> RetentionReply::Done
                => { from: ROUTERS, level: LEVEL, rate: None, users: [] }
        }
    }
}

pub mod rooms {
    use super::*;

    family_answers!(CallReply::Rooms(Box<RoomReply>));

    calls! {
        /// Calls to the owner of a room's slot. A group without an audience is not found.
        pub enum RoomCall in Call::Rooms {
            Rules { room: ConversationId } -> RoomReply::Rules(RoomRules)
                => { from: ROUTERS | NODES, rate: None, users: [] }
            /// The newest messages, and rules that are no older than those.
            Page { room: ConversationId } -> RoomReply::Page { rules: RoomRules, page: HistoryEvents }
                => { from: ROUTERS, rate: None, users: [] }
            /// Asks for [`Notice::Room`]. It is answered from memory.
            Subscribe { rooms: Vec<RoomSubscription> } -> RoomReply::Subscribed(Vec<Option<RoomTotals>>)
                => { from: ROUTERS, rate: None, users: [] }
            Follow(change: FollowChange) -> RoomReply::LeftOut(Vec<UserId>) => {
                from: ROUTERS | NODES, rate: None,
                users: change.people.iter().filter(|_| change.action == FollowAction::Add).map(|it| it.id)
            }
            /// In order of their ids.
            Followers { room: ConversationId, after: Option<UserId>, limit: u32 } -> RoomReply::Followers(Vec<UserId>)
                => { from: ROUTERS, rate: None, users: [] }
            /// The room's rules. Its list of bans is limited to these ids.
            RulesFor { room: ConversationId, ids: Vec<UserId> } -> RoomReply::Rules(RoomRules)
                => { from: ROUTERS | NODES, rate: None, users: [] }
            /// The messages at these positions, except deleted ones. If not all fit in a room's page, the last position
            /// has priority.
            Messages { room: ConversationId, seqs: Vec<Seq> } -> RoomReply::Messages(HistoryEvents)
                => { from: ROUTERS, rate: None, users: [] }
            Votes { room: ConversationId, polls: Vec<Seq>, users: Vec<UserId> } -> RoomReply::Votes(Vec<Vote>)
                => { from: ROUTERS, rate: None, users: [] }
        }
    }
}
