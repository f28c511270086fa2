//! Calls about reports, held messages and removals. Users file reports with a relayed command instead.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, ReportId, Slot, SlotCount, UserId};

use super::ReportCall;
use crate::reports::{Removal, ReportOutcome, ReportRecord, ReportState, ReportSummary};

impl ReportCall {
    pub fn slot(&self, slots: SlotCount) -> Slot {
        match self {
            Self::Hold { append, .. } => slots.of_user(append.sender),
            // The list spans all slots and any node can read it, so the slot is arbitrary.
            Self::List(_) => Slot::new(0),
            Self::Get(report) | Self::Resolve(Resolve { report, .. }) => slots.of_report(*report),
            Self::Remove(Remove { user, .. }) | Self::Removals(user) => slots.of_user(*user),
            Self::Written(read) => slots.of_conversation(read.conversation),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReportReply {
    Summary(ReportSummary),
    Report(ReportRecord),
    Page { reports: Vec<ReportSummary>, has_more: bool },
    Removal(Removal),
    Removals(Vec<Removal>),
    Written(WrittenPage),
}

/// A page of the reports of all slots.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportsRead {
    pub state: ReportState,
    /// Only reports about this user.
    pub user: Option<UserId>,
    pub order: ReportOrder,
    /// The last report of the page before.
    pub after: Option<ReportPosition>,
    pub limit: u32,
}

/// By the time at which reports were filed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum ReportOrder {
    #[default]
    Oldest,
    Newest,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ReportPosition {
    pub created_at_ms: i64,
    pub report: ReportId,
}

impl From<&ReportSummary> for ReportPosition {
    fn from(summary: &ReportSummary) -> Self {
        Self { created_at_ms: summary.created_at_ms, report: summary.report_id }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Resolve {
    pub report: ReportId,
    pub outcome: ReportOutcome,
    pub note: Option<String>,
    pub by: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Remove {
    pub user: UserId,
    pub temp_id: String,
    pub conversation: Option<ConversationId>,
    pub since_ms: i64,
    /// The group admin with whose rights the removal runs. Without it, the app's rights apply.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<UserId>,
}

/// The messages and reactions that a user sent to a conversation between two times, in the order of their `temp_id`s.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WrittenRead {
    pub conversation: ConversationId,
    pub user: UserId,
    pub since_ms: i64,
    pub until_ms: i64,
    /// Empty for the first page.
    pub after: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WrittenPage {
    /// May be empty although more follows.
    pub messages: Vec<EventId>,
    /// `after` of the next page.
    pub next: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reactions: Vec<AddedReaction>,
}

/// An event that added a reaction.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddedReaction {
    pub event: EventId,
    pub message: EventId,
    pub emoji: String,
}
