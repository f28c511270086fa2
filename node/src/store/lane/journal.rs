//! What a batch does to the journal of marks (ADR 59).

use tertulia_shard_map::EventId;

use super::WrittenStanding;

/// The marks in one row of `mark_journal`, as `commit_journal` divides them.
pub const JOURNAL_ROW_MARKS: usize = 100;

/// Where a batch's standings go, and which earlier ones go to `member` with it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct JournalStep {
    /// To `member`, in place of the batch's own.
    pub written: Vec<WrittenStanding>,
    /// To the journal, in the order of their ids.
    pub added: Vec<WrittenStanding>,
    /// One for each [`JOURNAL_ROW_MARKS`] of `added`.
    pub keys: Vec<EventId>,
    /// The rows whose marks are all in `member` after this step.
    pub trimmed: Vec<EventId>,
    /// The store itself applies and deletes all earlier rows of the lane.
    pub applies_all: bool,
}
