//! The messages between Raft members, carried inside the opaque `Call::Raft` and `CallReply::Raft`.

use openraft::raft::{self, AppendError, AppendResult};
use serde::{Deserialize, Serialize};

use super::{
    disk::StoredSnapshot,
    types::{LogId, RaftNodeId, Types, Vote},
};

#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Request {
    AppendEntries(raft::AppendEntriesRequest<Types>),
    Vote(raft::VoteRequest<Types>),
    /// The whole state at once: the map of the largest cluster is far smaller than a frame.
    Snapshot {
        vote: Vote,
        snapshot: StoredSnapshot,
    },
}

impl Request {
    /// The node that the request claims to come from, which is the one in its vote.
    pub(super) fn sender(&self) -> RaftNodeId {
        let vote = match self {
            Self::AppendEntries(request) => &request.vote,
            Self::Vote(request) => &request.vote,
            Self::Snapshot { vote, .. } => vote,
        };
        vote.leader_id.node_id
    }
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Response {
    AppendEntries(Appended),
    Vote(raft::VoteResponse<Types>),
    Snapshot(raft::SnapshotResponse<Types>),
    /// The member could not process the request at all; asking again at once is no use.
    Failed(String),
}

/// A follower's answer to [`Request::AppendEntries`]. openraft leaves its encoding to us.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Appended {
    /// The follower has all entries of the request.
    Success,
    /// The follower lacks the entry before them.
    Conflict,
    HigherVote(Vote),
}

impl Appended {
    pub(super) fn of(result: AppendResult<Types>) -> Self {
        match result {
            Ok(_) => Self::Success,
            Err(AppendError::Conflict { .. }) => Self::Conflict,
            Err(AppendError::HigherVote(vote)) => Self::HigherVote(vote),
        }
    }

    /// The result of a request for the entries after `before` and up to `last`. `None` for a conflict at the start of
    /// the log, which is impossible.
    pub(super) fn into_result(self, before: Option<LogId>, last: Option<LogId>) -> Option<AppendResult<Types>> {
        Some(match self {
            Self::Success => Ok(last),
            Self::Conflict => Err(AppendError::Conflict { log_id: before?, hint: None }),
            Self::HigherVote(vote) => Err(AppendError::HigherVote(vote)),
        })
    }
}
