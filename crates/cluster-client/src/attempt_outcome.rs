//! Classifies the result of an attempt, and chooses the delay before a retry. Pure.

use std::time::Duration;

use tertulia_backoff::Backoff;
use tertulia_runtime::rpc::CallError;
use tertulia_shard_map::{Epoch, MapVersion};
use tertulia_wire::cluster::{CallReply, Refusal};

const BACKOFF: Backoff = Backoff::from_millis(5, 250);
/// The retry delay that a client gets when the send queue to a node is full.
const LINK_FULL_RETRY_AFTER_MS: u64 = 200;

/// Why a command is held for a retry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum HoldReason {
    NoMap,
    NoOwner,
    Unreachable,
    /// The connection was lost under way: the outcome is unknown.
    ConnectionLost,
    /// No answer in time: the outcome is unknown.
    NoAnswer,
    /// The slot's owner changed before it answered: the outcome is unknown.
    Moved,
    NotOwner,
    /// The owner answered with another epoch than the map's: it is deposed, or the map is stale.
    OtherEpoch,
    NotServing,
    StoreUnavailable,
    /// An earlier send to the same conversation is held.
    Behind,
    /// The cluster has not reached the level that the call needs.
    Level,
}

impl HoldReason {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::NoMap => "no_map",
            Self::NoOwner => "no_owner",
            Self::Unreachable => "unreachable",
            Self::ConnectionLost => "connection_lost",
            Self::NoAnswer => "no_answer",
            Self::Moved => "moved",
            Self::NotOwner => "not_owner",
            Self::OtherEpoch => "other_epoch",
            Self::NotServing => "not_serving",
            Self::StoreUnavailable => "store_unavailable",
            Self::Behind => "behind",
            Self::Level => "level",
        }
    }
}

/// What to do after an attempt.
#[derive(Debug, PartialEq)]
pub enum AttemptOutcome {
    Answered(CallReply),
    /// Try again. `newer` is a map version that is known to exist.
    Hold {
        reason: HoldReason,
        newer: Option<MapVersion>,
    },
    /// A refusal to pass on to the client.
    Refused(Refusal),
}

/// Classifies an attempt. `epoch` is that of the owner that was called.
pub fn judge(outcome: Result<CallReply, CallError>, epoch: Epoch) -> AttemptOutcome {
    let hold = |reason| AttemptOutcome::Hold { reason, newer: None };
    match outcome {
        // A deposed owner receives no deliveries, so a session attached to it would get no pushes.
        Ok(CallReply::Attach(attached)) if attached.epoch != epoch => hold(HoldReason::OtherEpoch),
        Ok(answer) => AttemptOutcome::Answered(answer),
        Err(CallError::Unreachable) => hold(HoldReason::Unreachable),
        Err(CallError::Closed) => hold(HoldReason::ConnectionLost),
        Err(CallError::Deadline) => hold(HoldReason::NoAnswer),
        Err(CallError::TooManyInFlight) => {
            AttemptOutcome::Refused(Refusal::Overloaded { retry_after_ms: LINK_FULL_RETRY_AFTER_MS })
        }
        Err(CallError::TooLarge) => AttemptOutcome::Refused(Refusal::Invalid("the request is too large".into())),
        Err(CallError::Unexpected(_)) => AttemptOutcome::Refused(Refusal::Internal),
        Err(CallError::Refused(refusal)) => match refusal {
            Refusal::NotOwner { version } => {
                AttemptOutcome::Hold { reason: HoldReason::NotOwner, newer: Some(version) }
            }
            Refusal::NotServing | Refusal::NotInitialised => hold(HoldReason::NotServing),
            Refusal::StoreUnavailable => hold(HoldReason::StoreUnavailable),
            // Report overload to the client at once: retrying here would only add load.
            Refusal::Overloaded { .. }
            | Refusal::NotFound
            | Refusal::Conflict
            | Refusal::Blocked
            | Refusal::Withheld
            | Refusal::SlowMode { .. }
            | Refusal::ConditionFailed { .. }
            | Refusal::StreamGap
            | Refusal::NeedsPeople
            | Refusal::NeedsMembers(_)
            | Refusal::AlreadyDecided
            | Refusal::NotAllowed(_)
            | Refusal::NoChange(_)
            | Refusal::LimitReached(_)
            | Refusal::Invalid(_)
            | Refusal::NotLeader { .. }
            | Refusal::Forbidden
            | Refusal::Internal => AttemptOutcome::Refused(refusal),
        },
    }
}

/// The wait before the attempt after `failures` failed ones (1 or more). `random` is from 0 to 1.
pub fn backoff(failures: u32, random: f64) -> Duration {
    BACKOFF.delay(failures.saturating_sub(1)).mul_f64(0.5 + random.clamp(0.0, 1.0) / 2.0)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use tertulia_shard_map::{Rev, UserId};
    use tertulia_wire::cluster::{Attached, ProfileRecord};

    use super::*;

    const EPOCH: Epoch = Epoch::new(4);

    #[test]
    fn calls_are_held_for_retry_on_outages_but_not_on_overload_or_rejection() {
        let reason = |error| match judge(Err(error), EPOCH) {
            AttemptOutcome::Hold { reason, .. } => Some(reason),
            _ => None,
        };
        let refused = |refusal| reason(CallError::Refused(refusal));
        assert_eq!(reason(CallError::Closed), Some(HoldReason::ConnectionLost));
        assert_eq!(reason(CallError::Unreachable), Some(HoldReason::Unreachable));
        assert_eq!(refused(Refusal::NotServing), Some(HoldReason::NotServing));
        assert_eq!(refused(Refusal::StoreUnavailable), Some(HoldReason::StoreUnavailable));
        assert_eq!(refused(Refusal::Overloaded { retry_after_ms: 5 }), None);
        assert_eq!(refused(Refusal::NotFound), None);
        assert_eq!(refused(Refusal::Conflict), None);
        assert_eq!(refused(Refusal::Blocked), None);
        assert_eq!(refused(Refusal::NoChange("so already".into())), None);
        assert_eq!(reason(CallError::TooManyInFlight), None);
    }

    #[test]
    fn a_not_owner_refusal_holds_the_call_and_reports_the_newer_map_version() {
        let version = MapVersion::new(7);
        let attempt_outcome = judge(Err(CallError::Refused(Refusal::NotOwner { version })), EPOCH);
        assert_eq!(attempt_outcome, AttemptOutcome::Hold { reason: HoldReason::NotOwner, newer: Some(version) });
    }

    #[test]
    fn an_attach_reply_from_another_epoch_is_held_for_retry() {
        let attached = |epoch| {
            let user = UserId::from_u128(1);
            let profile = ProfileRecord {
                user,
                name: None,
                avatar_url: None,
                shares_presence: true,
                disabled: false,
                fields: Default::default(),
            };
            let (rev, in_large_group) = (Rev::ZERO, false);
            judge(Ok(CallReply::Attach(Attached { rev, in_large_group, profile, epoch })), EPOCH)
        };
        assert_matches!(attached(EPOCH), AttemptOutcome::Answered(CallReply::Attach(_)));
        for other in [3, 5] {
            let attempt_outcome = attached(Epoch::new(other));
            assert_eq!(attempt_outcome, AttemptOutcome::Hold { reason: HoldReason::OtherEpoch, newer: None });
        }
    }

    #[test]
    fn backoff_grows_to_its_maximum_with_jitter() {
        assert_eq!(backoff(1, 1.0), Duration::from_millis(5));
        assert_eq!(backoff(2, 1.0), Duration::from_millis(10));
        assert_eq!(backoff(2, 0.0), Duration::from_millis(5));
        assert_eq!(backoff(u32::MAX, 1.0), BACKOFF.max());
    }
}
