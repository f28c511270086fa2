//! The calls that share a variant of [`Call`] with the others of their feature.

use std::collections::{BTreeMap, BTreeSet};

use tertulia_shard_map::{
    ConversationId, DeviceId, Level, NodeId, QueuePosition, ReportId, RouterId, Seq, ShardMap, Slot, StoreId,
    StoreLocation, UserId,
};

use super::{ANY, Answers, Request, UnexpectedAnswer, callers::*, rate::Rate};
use crate::{
    EventRecord, Open,
    audit::{AuditAnswer, AuditPage, AuditRead, Stamped},
    client::{BanPage, ReactionPage},
    cluster::{external_ids::mapped, *},
    reports::{Removal, ReportRecord, ReportSummary},
};

pub mod audit {
    use super::*;

    family_answers!(Answer::Audit(AuditAnswer));

    calls! {
        /// A node also checks that the caller may report each act's actor.
        pub enum AuditCall in Call::Audit {
            /// To the owner of [`SLOT`](crate::audit::SLOT), as the next two. Answered once committed.
            Append(acts: Vec<Stamped> as Append) -> AuditAnswer::Done
                => { from: EVERYBODY, level: SAFETY, rate: None, users: [] }
            Read(read: AuditRead) -> AuditAnswer::Page(AuditPage)
                => { from: ROUTERS | OPERATORS, level: SAFETY, rate: None, users: [] }
            /// Records the act and deletes a portion of the lines below `before`. Repeat it until the answer is `Done`.
            Trim { by: Stamped, before: u64 } -> AuditAnswer
                => { from: OPERATORS, level: SAFETY, rate: None, users: [] }
            /// To any node, which appends it as soon as it can: operators also act while the log's store is down.
            Note(act: Stamped as Note) -> AuditAnswer::Done
                => { from: OPERATORS, level: SAFETY, rate: None, users: [] }
        }
    }
}

pub mod feed {
    use super::*;

    family_answers!(Answer::Feed(Box<FeedAnswer>));

    calls! {
        /// To the owners of slots.
        pub enum FeedCall in Call::Feed {
            /// Which of these slots may have something new. Answered from memory, once there is one or after `wait_ms`.
            Changed { slots: Vec<(Slot, FeedPosition)>, wait_ms: u32 } -> FeedAnswer::Changed(Vec<Slot>)
                => { from: ROUTERS, level: APP_RULES, rate: None, users: [] }
            /// Answered by `Page` or `Reset`.
            Read(read: FeedRead) -> FeedAnswer
                => { from: ROUTERS, level: APP_RULES, rate: None, users: [] }
        }
    }
}

/// The REST handlers count these against their rate limit, once for all owners of a request.
pub mod keys {
    use super::*;

    family_answers!(Answer::ReadKeys(KeysFound));
    family_answers!(Answer::WriteKeys(KeysWritten));

    calls! {
        /// A read of key data. All its users are in one slot.
        pub enum KeysRead in Call::ReadKeys {
            /// The active devices of these users.
            Devices { slot: Slot, users: Vec<UserId> } -> KeysFound::Devices(Vec<KeyDeviceRecord>)
                => { from: ROUTERS, level: ANY, rate: None, users: [] }
            /// A device's queued messages after a position, in order.
            Messages { to: DeviceAddress, after: QueuePosition, limit: u32 }
                -> KeysFound::Messages { messages: Vec<DeviceMessageRecord>, has_more: bool }
                => { from: ROUTERS, level: ANY, rate: None, users: [] }
            BackupHeader { user: UserId } -> KeysFound::BackupHeader(Option<String>)
                => { from: ROUTERS, level: ANY, rate: None, users: [] }
            /// In order of the ids, those above `after`.
            BackupEntries { user: UserId, after: Option<String>, limit: u32 }
                -> KeysFound::BackupEntries { entries: Vec<BackupEntry>, has_more: bool }
                => { from: ROUTERS, level: ANY, rate: None, users: [] }
        }
    }

    calls! {
        /// A write of key data. All its users, except senders, are in one slot.
        pub enum KeysWrite in Call::WriteKeys {
            PutDevice(put: PutKeyDevice) -> KeysWritten::PutDevice { one_time_keys: u32 }
                => { from: ROUTERS, level: ANY, rate: None, users: [] }
            RemoveDevice(device: DeviceAddress as RemoveDevice) -> KeysWritten::RemoveDevice
                => { from: ROUTERS, level: ANY, rate: None, users: [] }
            /// A key of each device. Repeating it takes another of each.
            Claim { slot: Slot, devices: Vec<DeviceAddress> } -> KeysWritten::Claim(Vec<ClaimedKey>)
                => { from: ROUTERS, level: ANY, rate: None, users: [] }
            Send { slot: Slot, sender: UserId, messages: Vec<NewDeviceMessage> } -> KeysWritten::Send(Vec<SentToDevice>)
                => { from: ROUTERS, level: ANY, rate: None, users: [] }
            /// The device has everything up to there.
            Acknowledge { to: DeviceAddress, up_to: QueuePosition } -> KeysWritten::Acknowledge
                => { from: ROUTERS, level: ANY, rate: None, users: [] }
            PutBackupHeader { user: UserId, body: String } -> KeysWritten::PutBackupHeader
                => { from: ROUTERS, level: ANY, rate: None, users: [] }
            PutBackupEntries { user: UserId, entries: Vec<BackupEntry> } -> KeysWritten::PutBackupEntries
                => { from: ROUTERS, level: ANY, rate: None, users: [] }
            /// The header, and some of the entries above `after`.
            EmptyBackup { user: UserId, after: Option<String> } -> KeysWritten::EmptyBackup { next: Option<String> }
                => { from: ROUTERS, level: ANY, rate: None, users: [] }
            /// As `Claim`, for a user who may not take all one-time keys of a device. Below level 1 routers send `Claim`.
            ClaimFor {
                slot: Slot,
                claimer: UserId,
                devices: Vec<DeviceAddress>,
                /// The devices that give their fallback key. The owner decides this.
                #[serde(default)]
                spared: Vec<DeviceAddress>,
            } -> KeysWritten::Claim(Vec<ClaimedKey>)
                => { from: ROUTERS, level: ANY, rate: None, users: [] }
        }
    }
}

/// A router counts the command that makes these as one read.
pub mod list {
    use super::*;

    family_answers!(Answer::List(Box<ListAnswer>));

    calls! {
        /// `Previews`, `Counts` and `Online` may span slots. Their answers leave out those that the node cannot read now.
        pub enum ListCall in Call::List {
            /// To the owner of the user's slot: the conversations that count for the badge.
            Unread { user: UserId } -> ListAnswer::Unread { spans: Vec<UnreadSpan>, further: u64 }
                => { from: ROUTERS, level: APP_RULES, rate: None, users: [] }
            Previews { user: UserId, spans: Vec<UnreadSpan> } -> ListAnswer::Previews(Vec<PreviewRecord>)
                => { from: ROUTERS, level: APP_RULES, rate: None, users: [] }
            /// Previews with `unread_visible` only.
            Counts { user: UserId, spans: Vec<UnreadSpan> } -> ListAnswer::Previews(Vec<PreviewRecord>)
                => { from: ROUTERS, level: APP_RULES, rate: None, users: [] }
            Reactions(read: ReactionsRead) -> ListAnswer::Reactions(ReactionPage)
                => { from: ROUTERS, level: APP_RULES, rate: None, users: [] }
            Online { reader: Reader, users: Vec<UserId> } -> ListAnswer::Online(Vec<UserId>)
                => { from: ROUTERS, level: APP_RULES, rate: None, users: [] }
            /// To the owner of the conversation's slot.
            Bans { read: MembersRead } -> ListAnswer::Bans(BanPage)
                => { from: ROUTERS, level: BANS, rate: None, users: [] }
            /// To the owner of the position's slot, which reads all stores. So does the next.
            Users { from: DirectoryPosition, limit: u32 } -> ListAnswer::Users(DirectoryPage<ProfileRecord>)
                => { from: ROUTERS, level: DIRECTORY, rate: None, users: [] }
            Conversations { from: DirectoryPosition, limit: u32, of_type: Option<String> }
                -> ListAnswer::Conversations(DirectoryPage<ListedConversation>)
                => { from: ROUTERS, level: DIRECTORY, rate: None, users: [] }
        }
    }
}

pub mod notify {
    use super::*;

    family_answers!(Answer::Notify(Box<NotifyAnswer>));

    calls! {
        /// To the owner of the user's slot, unless it says otherwise.
        pub enum NotifyCall in Call::Notify {
            /// To the owner of the conversation's slot.
            Heading { user: UserId, conversation: ConversationId } -> NotifyAnswer::Heading(ConversationHeading)
                => { from: WORKERS, level: MOBILE, rate: None, users: [] }
            /// As the `ListCall` of this name, and so is the next.
            Unread { user: UserId } -> ListAnswer::Unread { spans: Vec<UnreadSpan>, further: u64 }
                => { from: WORKERS, level: MOBILE, rate: None, users: [] }
            Counts { user: UserId, spans: Vec<UnreadSpan> } -> ListAnswer::Previews(Vec<PreviewRecord>)
                => { from: WORKERS, level: MOBILE, rate: None, users: [] }
            /// The devices for a withdrawal or a test.
            Targets { user: UserId } -> NotifyAnswer::Targets { devices: Vec<NotificationDevice>, connected: Vec<DeviceId> }
                => { from: WORKERS, level: MOBILE, rate: None, users: [] }
            /// Answered before it is committed, and dropped under load.
            Record { user: UserId, attempts: Vec<PushAttempt> } -> NotifyAnswer::Recorded
                => { from: WORKERS, level: MOBILE, rate: None, users: [] }
            /// For an export.
            Attempts { user: UserId } -> NotifyAnswer::Attempts(Vec<PushAttempt>)
                => { from: ROUTERS, level: MOBILE, rate: None, users: [] }
            Explain { user: UserId } -> NotifyAnswer::Explained(PushExplanation)
                => { from: OPERATORS, level: MOBILE, rate: None, users: [] }
            /// The first message of the conversation whose notification is still to be sent.
            FirstPending { user: UserId, conversation: ConversationId } -> NotifyAnswer::FirstPending(Option<Seq>)
                => { from: ROUTERS, level: IDLE_SESSIONS, rate: None, users: [] }
        }
    }
}

pub mod personal {
    use super::*;

    family_answers!(Answer::Personal(PersonalAnswer));

    calls! {
        /// Exports, erasures and merges. Operators start and watch jobs; only routers do their work. Each may be repeated.
        pub enum PersonalCall in Call::Personal {
            /// To any node: the slots that it serves and that have a job to claim.
            Due -> PersonalAnswer::Due(Vec<Slot>)
                => { from: ROUTERS, level: SAFETY, rate: None, users: [] }
            /// To any node: the users whose ids' texts it has erased lately.
            Erased -> PersonalAnswer::Erased(Vec<ListedErasure>)
                => { from: ROUTERS | WORKERS, level: SAFETY, rate: None, users: [] }
            /// Starts a job, unless one of this kind is running. Answers the job.
            Start { user: UserId, kind: PersonalJobKind } -> PersonalAnswer::Jobs(Vec<PersonalJob>)
                => { from: ROUTERS | OPERATORS, level: SAFETY, rate: None, users: [] }
            Job { user: UserId, kind: PersonalJobKind } -> PersonalAnswer::Jobs(Vec<PersonalJob>) => {
                from: ROUTERS | OPERATORS,
                level: if *kind == PersonalJobKind::Merge { MERGES } else { SAFETY },
                rate: None,
                users: [],
            }
            /// A page of the slot's erasures, by user.
            Erasures { slot: Slot, after: Option<UserId> } -> PersonalAnswer::Jobs(Vec<PersonalJob>)
                => { from: ROUTERS | OPERATORS, level: SAFETY, rate: None, users: [] }
            /// Leases a job that is due. `lease` is a random number.
            Claim { slot: Slot, lease: i64 } -> PersonalAnswer::Jobs(Vec<PersonalJob>)
                => { from: ROUTERS, level: SAFETY, rate: None, users: [] }
            /// Answers the job; none if the lease is another's.
            Save { user: UserId, kind: PersonalJobKind, lease: i64, progress: Open<JobProgress>, next: AfterSave }
                -> PersonalAnswer::Jobs(Vec<PersonalJob>)
                => { from: ROUTERS, level: SAFETY, rate: None, users: [] }
            /// Starts again those erasures that the stores have lost, wholly or perhaps in part.
            Repeat { slot: Slot, erasures: Vec<ListedErasure>, lost_at_ms: i64 } -> PersonalAnswer::Jobs(Vec<PersonalJob>)
                => { from: ROUTERS, level: SAFETY, rate: None, users: [] }
            /// Looks through a page of the slot's conversations for those that concern the user.
            Conversations { slot: Slot, user: UserId, after: Option<ConversationId> }
                -> PersonalAnswer::Conversations { found: Vec<Involvement>, next: Option<ConversationId> }
                => { from: ROUTERS, level: SAFETY, rate: None, users: [] }
            /// Looks through a stretch of the log for the user's own events.
            Events { conversation: ConversationId, user: UserId, after: Seq }
                -> PersonalAnswer::Events { events: Vec<EventRecord>, up_to: Seq, has_more: bool }
                => { from: ROUTERS, level: SAFETY, rate: None, users: [] }
            /// Some of the user's reports and held messages, by id. None are left if the answer is empty.
            Reports { user: UserId, after: Option<ReportId> } -> PersonalAnswer::Reports(Vec<ReportRecord>)
                => { from: ROUTERS, level: SAFETY, rate: None, users: [] }
            /// Replaces the profile by an empty and disabled one, which ends the user's sessions.
            EraseProfile { user: UserId } -> Answer::SetProfile(ProfileRecord)
                => { from: ROUTERS, level: SAFETY, rate: None, users: [] }
            EraseRows { user: UserId, rows: ErasedRows } -> PersonalAnswer::Removed(BTreeMap<String, u64>) => {
                from: ROUTERS,
                level: if matches!(rows, ErasedRows::Setting { .. }) { ON_BEHALF } else { SAFETY },
                rate: None,
                users: [],
            }
            /// Starts a merge, unless it is running. Answers the job.
            StartMerge { user: UserId, into: UserId } -> PersonalAnswer::Jobs(Vec<PersonalJob>)
                => { from: ROUTERS | OPERATORS, level: MERGES, rate: None, users: [] }
            MergeProfile { user: UserId, change: MergedProfile } -> Answer::SetProfile(ProfileRecord)
                => { from: ROUTERS, level: MERGES, rate: None, users: [] }
            /// The present members of a direct conversation, even if it has only a block.
            Parties { conversation: ConversationId } -> PersonalAnswer::Parties(Vec<Party>)
                => { from: ROUTERS, level: MERGES, rate: None, users: [] }
            /// Like `Events`, for everybody's updates of the settings.
            Updates { conversation: ConversationId, after: Seq }
                -> PersonalAnswer::Events { events: Vec<EventRecord>, up_to: Seq, has_more: bool }
                => { from: ROUTERS, level: ON_BEHALF, rate: None, users: [] }
        }
    }
}

pub mod processes {
    use super::*;

    family_answers!(Answer::Processes(Box<ProcessAnswer>));

    calls! {
        /// To any node, whatever it owns. Since level 11, which the callers check.
        pub enum ProcessCall in Call::Processes {
            /// To every node: on each connection, and once a minute.
            Report(report: ProcessReport) -> ProcessAnswer::Report
                => { from: ROUTERS | NODES | WORKERS, level: ANY, rate: None, users: [] }
            /// In response to `Notice::Check`.
            Findings(checks: Vec<Check> as Findings) -> ProcessAnswer::Report
                => { from: ROUTERS | WORKERS, level: ANY, rate: None, users: [] }
            /// Where the other routers are.
            Routers -> ProcessAnswer::Routers(Vec<(RouterId, String)>)
                => { from: ROUTERS, level: ANY, rate: None, users: [] }
            Check(scope: CheckScope) -> ProcessAnswer::Checks(Vec<Check>)
                => { from: OPERATORS, level: ANY, rate: None, users: [] }
            /// Checks a store that is about to be added or to get another address.
            CheckLocation { store: StoreId, location: StoreLocation } -> ProcessAnswer::Checks(Vec<Check>)
                => { from: OPERATORS, level: ANY, rate: None, users: [] }
            /// In response to `Notice::Describe`. Since level 12, as the rest.
            Facts(facts: ProcessFacts) -> ProcessAnswer::Report
                => { from: ROUTERS | WORKERS, level: ANY, rate: None, users: [] }
            /// The node itself, and if asked the routers and workers that are connected to it.
            Describe { with_others: bool } -> ProcessAnswer::Processes(Vec<ProcessEntry>)
                => { from: OPERATORS, level: ANY, rate: None, users: [] }
            /// The map with which these nodes can continue without the others. Changes nothing.
            PlanRecovery { survivors: BTreeSet<NodeId> } -> ProcessAnswer::Map(Box<ShardMap>)
                => { from: OPERATORS, level: ANY, rate: None, users: [] }
            /// Replaces the node's Raft state. It is harmless to repeat.
            Recover(state: Box<RecoveredState>) -> ProcessAnswer::Report
                => { from: OPERATORS, level: ANY, rate: None, users: [] }
        }
    }
}

pub mod reports {
    use super::*;

    family_answers!(Answer::Reports(Box<ReportAnswer>));

    calls! {
        /// Each goes to the owner of its [`slot`](Self::slot), and is harmless to repeat.
        pub enum ReportCall in Call::Reports {
            /// Keeps a message or an edit for review instead of committing it; `rule` names what held it. The report that
            /// answers a retry may be resolved already.
            ///
            /// Refused with `NotFound` for a sender who is no member, `Conflict` for another payload under the same
            /// `temp_id`, and `LimitReached` while too many of the sender's messages wait.
            Hold { append: Append, rule: String } -> ReportAnswer::Summary(ReportSummary)
                => { from: ROUTERS, level: SAFETY, rate: None, users: append.mapped_users(None) }
            List(read: ReportsRead) -> ReportAnswer::Page { reports: Vec<ReportSummary>, has_more: bool }
                => { from: ROUTERS, level: SAFETY, rate: None, users: [] }
            Get(report: ReportId as Get) -> ReportAnswer::Report(ReportRecord)
                => { from: ROUTERS, level: SAFETY, rate: None, users: [] }
            /// Refused with `NoChange` if the report has another outcome already.
            Resolve(resolve: Resolve) -> ReportAnswer::Summary(ReportSummary)
                => { from: ROUTERS, level: SAFETY, rate: None, users: [] }
            /// Answered once it is certain to be carried out.
            Remove(remove: Remove) -> ReportAnswer::Removal(Removal)
                => { from: ROUTERS, level: SAFETY, rate: None, users: [remove.user] }
            /// A user's newest removals.
            Removals(user: UserId as Removals) -> ReportAnswer::Removals(Vec<Removal>)
                => { from: ROUTERS, level: SAFETY, rate: None, users: [] }
            /// From the node that carries a removal out.
            Written(read: WrittenRead) -> ReportAnswer::Written(WrittenPage)
                => { from: NODES, level: SAFETY, rate: None, users: [] }
        }
    }
}

pub mod retention {
    use super::*;

    family_answers!(Answer::Retention(RetentionAnswer));

    calls! {
        /// To a node, about all slots that it serves.
        pub enum RetentionCall in Call::Retention {
            /// Answered by `ReleasedFiles` or `StillLooking`.
            ReleasedFiles -> RetentionAnswer
                => { from: ROUTERS, level: SAFETY, rate: None, users: [] }
            /// The node may forget these: they are removed from the bucket, or in use.
            SettleFiles(files: Vec<ReleasedFile> as SettleFiles) -> RetentionAnswer::SettleFiles
                => { from: ROUTERS, level: SAFETY, rate: None, users: [] }
        }
    }
}
