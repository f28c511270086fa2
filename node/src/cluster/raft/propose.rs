//! Proposes changes to the log, and reads the resulting map.

use std::{sync::Arc, time::Duration};

use openraft::{
    ReadPolicy,
    errors::{ChangeMembershipError, ClientWriteError, ForwardReason, LinearizableReadError, RaftError},
    raft::ClientWriteResponse,
    rt::WatchReceiver,
};
use tertulia_runtime::rpc::{CallError, CallOptions};
use tertulia_shard_map::{Change, ChangeRefused, MapVersion, NodeId, ShardMap};
use tertulia_wire::cluster::Refusal;
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::{
    Leadership, Raft,
    types::{EntryOutcome, RaftNodeId, Types, node_id},
};

/// How long a leader waits for a quorum before it says that the outcome is unknown.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(2);
/// Pause before asking for a leader again.
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

type Written = Result<ClientWriteResponse<Types>, RaftError<Types, ClientWriteError<Types>>>;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ProposeError {
    #[error("this node is not the Raft leader")]
    NotLeader { leader: Option<NodeId> },
    /// The change is invalid for the current map. A retry on the same map fails too.
    #[error("the change was refused")]
    Refused(#[source] ChangeRefused),
    /// Like [`ProposeError::Refused`], but from a remote leader, which sends the reason only as text.
    #[error("the leader refused the change: {0}")]
    RefusedByLeader(String),
    /// The change of Raft's membership is invalid, or not possible now.
    #[error("cannot change the Raft membership: {0}")]
    Membership(String),
    /// No leader with a quorum answered in time. The change may be applied later, or never.
    #[error("no quorum answered in time: the outcome is unknown")]
    Timeout,
    #[error("this node is not part of a cluster yet")]
    NotInitialised,
    #[error("this node is not among the members of the new cluster")]
    NotAMember,
    #[error("raft has stopped")]
    Stopped,
}

impl From<ProposeError> for Refusal {
    fn from(error: ProposeError) -> Self {
        match error {
            ProposeError::NotLeader { leader } => Self::NotLeader { leader },
            ProposeError::Refused(refused) => Self::Invalid(refused.to_string()),
            ProposeError::RefusedByLeader(reason) => Self::Invalid(reason),
            ProposeError::NotInitialised => Self::NotInitialised,
            ProposeError::NotAMember | ProposeError::Membership(_) => Self::Invalid(error.to_string()),
            ProposeError::Timeout => Self::NotServing,
            ProposeError::Stopped => Self::Internal,
        }
    }
}

impl Raft {
    /// Applies a change, if this node leads. Returns the map's new version; [`Raft::map`] shows it.
    ///
    /// After [`ProposeError::Timeout`], and after [`ProposeError::NotLeader`] where the leadership was lost meanwhile,
    /// the change may still be applied. Proposing it again is safe: a change names what it expects.
    pub async fn propose(&self, change: Change) -> Result<MapVersion, ProposeError> {
        match self.write(COMMIT_TIMEOUT, || self.inner.raft.client_write(change.clone())).await? {
            EntryOutcome::Applied(version) => Ok(version),
            EntryOutcome::Refused(refused) => Err(ProposeError::Refused(refused)),
            EntryOutcome::NoChange => unreachable!("an entry that carries a change has another outcome"),
        }
    }

    /// Makes a write to the log. A leader takes none until a majority has answered it lately, and no change of members
    /// until it has committed an entry of its own term. Then the attempt is repeated, for up to `within`.
    pub(super) async fn write<F: Future<Output = Written>>(
        &self,
        within: Duration,
        attempt: impl Fn() -> F,
    ) -> Result<EntryOutcome, ProposeError> {
        let attempts = async {
            loop {
                match attempt().await {
                    Ok(response) => return Ok(response.data),
                    Err(RaftError::Fatal(_)) => return Err(ProposeError::Stopped),
                    Err(RaftError::APIError(error)) => match self.final_error(error) {
                        Some(error) => return Err(error),
                        None => sleep(RETRY_INTERVAL).await,
                    },
                }
            }
        };
        timeout(within, attempts).await.map_err(|_| ProposeError::Timeout)?
    }

    /// `None` if nothing was written and this node may take the write soon.
    fn final_error(&self, error: ClientWriteError<Types>) -> Option<ProposeError> {
        match error {
            ClientWriteError::ForwardToLeader(forward) if forward.reason == ForwardReason::LeaseExpired => None,
            ClientWriteError::ChangeMembershipError(ChangeMembershipError::UncommittedLeaderLog(_)) => None,
            ClientWriteError::ForwardToLeader(forward) | ClientWriteError::LogEntryDiscarded(forward) => {
                Some(self.not_leader(forward.leader_id))
            }
            // Only a change of members has preconditions.
            ClientWriteError::ChangeMembershipError(_) | ClientWriteError::PreconditionFailed(_) => {
                Some(ProposeError::Membership(error.to_string()))
            }
        }
    }

    /// Applies a change through the current leader, retrying for up to `within`. A refusal can mean that an earlier
    /// attempt was applied and its answer lost, so callers should check the map.
    pub async fn propose_anywhere(&self, change: Change, within: Duration) -> Result<MapVersion, ProposeError> {
        let deadline = Instant::now() + within;
        let mut leadership = self.leadership();
        loop {
            let known = *leadership.borrow_and_update();
            let attempt = async {
                match known {
                    Leadership::Leading { .. } => self.propose(change.clone()).await,
                    Leadership::Following { leader, .. } => self.propose_to(leader, change.clone()).await,
                    Leadership::Unknown => Err(self.not_leader(None)),
                }
            };
            let tried = tokio::select! {
                biased;
                tried = timeout_at(deadline, attempt) => tried,
                // The leader has changed, and the old one may never answer.
                Ok(_) = leadership.wait_for(|now| *now != known) => continue,
            };
            let error = match tried {
                Ok(Ok(version)) => return Ok(version),
                Ok(Err(error)) => error,
                Err(_) => return Err(ProposeError::Timeout),
            };
            if !matches!(error, ProposeError::NotLeader { .. } | ProposeError::Timeout | ProposeError::NotInitialised) {
                return Err(error);
            }
            if Instant::now() + RETRY_INTERVAL >= deadline {
                return Err(error);
            }
            // Retry after a pause, or at once if the leader changes.
            let _ = timeout(RETRY_INTERVAL, leadership.changed()).await;
        }
    }

    /// The map after every change that was acknowledged before this call. Works only on the leader.
    pub async fn read_linearizable(&self) -> Result<Option<Arc<ShardMap>>, ProposeError> {
        let deadline = Instant::now() + COMMIT_TIMEOUT;
        loop {
            let confirmed = timeout_at(deadline, self.inner.raft.ensure_linearizable(ReadPolicy::ReadIndex)).await;
            match confirmed.map_err(|_| ProposeError::Timeout)? {
                Ok(_) => return Ok(self.inner.map.borrow().clone()),
                Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(forward))) => {
                    return Err(self.not_leader(forward.leader_id));
                }
                // Retry, because followers that have just restarted will soon answer again.
                Err(RaftError::APIError(LinearizableReadError::QuorumNotEnough(_))) => sleep(RETRY_INTERVAL).await,
                Err(RaftError::Fatal(_)) => return Err(ProposeError::Stopped),
            }
        }
    }

    async fn propose_to(&self, leader: NodeId, change: Change) -> Result<MapVersion, ProposeError> {
        let Some(member) = self.status().members.remove(&leader) else {
            return Err(ProposeError::NotLeader { leader: None });
        };
        let client = self.inner.peers.client(leader, &member.address);
        let options = CallOptions::within(COMMIT_TIMEOUT);
        match client.ask(change, options).await {
            Ok(version) => Ok(version),
            Err(CallError::Refused(Refusal::NotLeader { leader })) => Err(ProposeError::NotLeader { leader }),
            Err(CallError::Refused(Refusal::Invalid(reason))) => Err(ProposeError::RefusedByLeader(reason)),
            Err(error) => {
                tracing::debug!(%error, %leader, "a proposal did not reach the leader, or its answer was lost");
                Err(ProposeError::Timeout)
            }
        }
    }

    fn not_leader(&self, leader: Option<RaftNodeId>) -> ProposeError {
        let is_member =
            self.inner.raft.metrics().borrow_watched().membership_config.membership().nodes().next().is_some();
        // A new member can hear its leader's heartbeat before it has the log.
        if is_member || leader.is_some() {
            ProposeError::NotLeader { leader: leader.map(node_id) }
        } else {
            ProposeError::NotInitialised
        }
    }
}
