//! The result of a piece of work.

use tertulia_cluster_client::{AttemptOutcome, HoldReason, Unanswered};
use tertulia_wire::{
    client::ErrorReply,
    cluster::{CallReply, Refusal},
};

use crate::limits::Limited;

#[derive(Debug, Clone, PartialEq)]
pub enum Outcome {
    Answered(CallReply),
    Failed(Failure),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Failure {
    /// A transient failure: of one attempt for an ordered write, and of all attempts up to the deadline for other work.
    Hold(HoldReason),
    Refused(Refusal),
    Limited(Limited),
    /// Moderation stopped the write.
    Stopped(Box<ErrorReply>),
}

impl Outcome {
    /// For logs and traces.
    pub const fn as_str(&self) -> &'static str {
        match self {
            Self::Answered(_) => "answered",
            Self::Failed(Failure::Hold(reason)) => reason.as_str(),
            Self::Failed(Failure::Refused(_)) => "refused",
            Self::Failed(Failure::Limited(_)) => "limited",
            Self::Failed(Failure::Stopped(_)) => "stopped",
        }
    }
}

impl From<Limited> for Failure {
    fn from(limited: Limited) -> Self {
        Self::Limited(limited)
    }
}

impl From<Unanswered> for Failure {
    fn from(unanswered: Unanswered) -> Self {
        match unanswered {
            Unanswered::Hold(reason) => Self::Hold(reason),
            Unanswered::Refused(refusal) => Self::Refused(refusal),
        }
    }
}

impl<E: Into<Failure>> From<Result<CallReply, E>> for Outcome {
    fn from(result: Result<CallReply, E>) -> Self {
        result.map_or_else(|failure| Self::Failed(failure.into()), Self::Answered)
    }
}

impl From<AttemptOutcome> for Outcome {
    fn from(verdict: AttemptOutcome) -> Self {
        verdict.into_answer().into()
    }
}
