//! Calls that export and erase a person's data; and that merge two accounts.
//!
//! A *job* is a row in its user's slot. A router leases it, does the work by these calls, and saves its progress.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, Seq, Slot, UserId};

use super::{Party, WrittenSetting};
use crate::{EventRecord, Open, reports::ReportRecord};

/// The most users in one `PersonalCall::Repeat`, and in one page of `PersonalCall::Erasures`.
pub const ERASURES_PAGE_MAX: usize = 1000;

/// The keys in an erasure's report for data that routers remove. The other keys are names of tables.
pub mod removed {
    pub const PROFILE: &str = "profile";
    pub const CONVERSATIONS: &str = "conversations";
    pub const MESSAGES: &str = "messages";
    pub const REACTIONS: &str = "reactions";
    pub const MEMBERSHIPS: &str = "memberships";
    pub const SETTINGS: &str = "settings";
    pub const BLOCKS: &str = "blocks";
    pub const KEPT: &str = "kept_states";
    pub const FILES: &str = "files";
    pub const EXPORT_PARTS: &str = "export_parts";
    pub const REDIS_KEYS: &str = "redis_keys";
    pub const DEAD_LETTERS: &str = "dead_letters";
}

/// The discriminants are stored, so they must not change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum PersonalJobKind {
    Erasure = 1,
    Export = 2,
    /// The job belongs to the user who is merged into another.
    Merge = 3,
}

impl PersonalJobKind {
    pub const ALL: [Self; 3] = [Self::Erasure, Self::Export, Self::Merge];

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Erasure => "erasure",
            Self::Export => "export",
            Self::Merge => "merge",
        }
    }
}

/// A user's latest job of one kind.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PersonalJob {
    pub user: UserId,
    pub kind: PersonalJobKind,
    pub started_at_ms: i64,
    /// `None` while it runs.
    pub ended_at_ms: Option<i64>,
    pub progress: Open<JobProgress>,
}

impl PersonalJob {
    pub fn state(&self, now_ms: i64) -> PersonalJobState {
        match (self.ended_at_ms, self.progress.get()) {
            (None, _) => PersonalJobState::Running,
            (_, Some(JobProgress { problem: Some(_), .. })) => PersonalJobState::Failed,
            (_, Some(JobProgress { expires_at_ms: Some(at_ms), .. })) if *at_ms <= now_ms => PersonalJobState::Expired,
            _ => PersonalJobState::Done,
        }
    }
}

/// Only exports expire. An erasure is retried until it is done, and so is a merge once it is committed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum PersonalJobState {
    Running,
    Done,
    Failed,
    Expired,
}

/// How far a job has come; once it has ended, its result.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct JobProgress {
    pub percent: u8,
    /// Why the last attempt ended early.
    pub problem: Option<String>,
    /// For an erasure: the number of removed items, by table or other location.
    pub removed: BTreeMap<String, u64>,
    /// Whether the erasure is in the bucket's list, from which it is repeated after a restore.
    pub survives_restore: bool,
    pub parts: Vec<ExportPart>,
    pub expires_at_ms: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub merge: Option<MergeProgress>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MergeProgress {
    pub into: UserId,
    /// Saving this is the commit point. Until then nothing has changed; from then on the job cannot fail.
    pub is_committed: bool,
    /// How many things were handed over, by kind.
    pub moved: BTreeMap<String, u64>,
}

/// One download of an export.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExportPart {
    /// A file name, without folders.
    pub name: String,
    pub key: String,
    pub size_bytes: u64,
    /// Valid until the export expires. For `tertuliactl`, which has no credentials for the bucket.
    pub url: String,
}

/// Omits the URL, which grants access to the data.
impl std::fmt::Debug for ExportPart {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ExportPart").field("size_bytes", &self.size_bytes).finish_non_exhaustive()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum AfterSave {
    /// Any router may claim the job after this time, unless it is saved again.
    DueInMs(u32),
    Ended,
}

/// An entry in the bucket's list of erasures, which survives a restore of the stores.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedErasure {
    pub user: UserId,
    pub started_at_ms: i64,
}

/// A group of rows for an erasure to delete or blank. No process caches these rows, so the erasure can change them
/// directly in the store.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ErasedRows {
    /// The user's own data, in their slot: devices, keys, scheduled messages, the export, and the original text of
    /// their external id.
    Own,
    /// Data about the user in other users' rows of this slot.
    OfOthers(Slot),
    /// The data that remains of the user's deleted events, for `seq` above `after` and up to `up_to`.
    Derived { conversation: ConversationId, after: Seq, up_to: Seq },
    /// The value that the user gave a setting, in the update event at `seq`.
    Setting { conversation: ConversationId, seq: Seq, setting: WrittenSetting },
    /// The evidence that this slot's reports have copied from conversations that belong to the user.
    Evidence { slot: Slot, conversations: Vec<ConversationId> },
    /// The copies of these messages in this slot's reports.
    Copies { slot: Slot, messages: Vec<EventId> },
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum PersonalReply {
    Due(Vec<Slot>),
    Erased(Vec<ListedErasure>),
    /// For all calls that start, read, claim or save jobs.
    Jobs(Vec<PersonalJob>),
    /// `next` is the `after` of the following page, if there is one.
    Conversations {
        found: Vec<Involvement>,
        next: Option<ConversationId>,
    },
    /// The events found in the scanned range, which ends at `up_to`.
    Events {
        events: Vec<EventRecord>,
        up_to: Seq,
        has_more: bool,
    },
    Reports(Vec<ReportRecord>),
    /// The number of removed rows, by table.
    Removed(BTreeMap<String, u64>),
    Parties(Vec<Party>),
}

/// A user's relation to a conversation. Even a non-member may have events there, written by the app or an import. A
/// conversation whose `belongs_to` names the user is listed even if the user has no other relation to it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Involvement {
    pub conversation: ConversationId,
    pub has_events: bool,
    /// `None` unless the user is a member or follower now.
    pub joined_seq: Option<Seq>,
    /// The other user of a direct conversation, if this user has blocked them.
    pub blocks: Option<UserId>,
    /// Since when the user is banned from the group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub banned_at_ms: Option<i64>,
}
