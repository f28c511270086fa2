//! openraft's transport: the process's one Raft-class connection to each other member.

use std::{error::Error, future::Future, iter, sync::Arc, time::Duration};

use bytes::Bytes;
use openraft::{
    BasicNode, RaftNetworkFactory, RaftNetworkV2,
    errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable},
    network::{Backoff, RPCOption, RPCTypes},
    raft::{AppendEntriesRequest, AppendResult, SnapshotResponse, VoteRequest, VoteResponse},
};
use tertulia_runtime::rpc::{CallError, CallOptions, Client};
use tertulia_shard_map::NodeId;
use tertulia_wire::cluster::call;

use super::{
    codec,
    disk::StoredSnapshot,
    peers::Peers,
    rpc::{Request, Response},
    types::{RaftNodeId, Snapshot, State, Types, Vote, node_id},
};

/// Pause before trying again a member that cannot be reached.
const UNREACHABLE_BACKOFF: Duration = Duration::from_millis(100);

/// Why a request has no response. openraft tries again at once, or for `Unreachable` after [`UNREACHABLE_BACKOFF`].
type RequestError = RPCError<Types>;

pub(super) struct Network {
    node: NodeId,
    peers: Arc<Peers>,
}

impl Network {
    pub(super) fn new(node: NodeId, peers: Arc<Peers>) -> Self {
        Self { node, peers }
    }
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Peer;

    async fn new_client(&mut self, target: RaftNodeId, member: &BasicNode) -> Peer {
        let target = node_id(target);
        Peer { node: self.node, target, client: self.peers.client(target, &member.addr) }
    }
}

/// One member, as seen from here.
pub(super) struct Peer {
    node: NodeId,
    target: NodeId,
    client: Client,
}

impl Peer {
    async fn ask(&self, action: RPCTypes, request: &Request, within: Duration) -> Result<Response, RequestError> {
        let bytes = codec::encode(request).map_err(|e| unreachable(&e))?;
        let answer = self.client.ask(call::Raft(Bytes::from(bytes)), CallOptions::within(within)).await;
        let bytes = match answer {
            Ok(bytes) => bytes,
            Err(CallError::Deadline) => {
                let (id, target) = (self.node.get().into(), self.target.get().into());
                return Err(RequestError::Timeout(Timeout { action, id, target, timeout: within }));
            }
            // The connection broke: a new one may be up at once.
            Err(error @ CallError::Closed) => return Err(RequestError::Network(NetworkError::new(&error))),
            Err(error) => return Err(unreachable(&error)),
        };
        match codec::decode(&bytes) {
            // An immediate retry would fail too, and openraft backs off only for errors of the kind `Unreachable`.
            Ok(Response::Failed(reason)) => Err(failed(reason)),
            Ok(response) => Ok(response),
            Err(error) => Err(unreachable(&error)),
        }
    }
}

fn unreachable(error: &(impl Error + 'static)) -> RequestError {
    RequestError::Unreachable(Unreachable::new(error))
}

fn failed(reason: impl ToString) -> RequestError {
    RequestError::Unreachable(Unreachable::from_string(reason))
}

fn unexpected() -> RequestError {
    failed("unexpected Raft response type for this request")
}

impl RaftNetworkV2<Types> for Peer {
    type SnapshotData = State;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Result<AppendResult<Types>, RequestError> {
        let (before, last) = (request.prev_log_id, request.last_log_id());
        let request = Request::AppendEntries(request);
        match self.ask(RPCTypes::AppendEntries, &request, option.hard_ttl()).await? {
            Response::AppendEntries(appended) => appended.into_result(before, last).ok_or_else(unexpected),
            _ => Err(unexpected()),
        }
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RequestError> {
        match self.ask(RPCTypes::Vote, &Request::Vote(request), option.hard_ttl()).await? {
            Response::Vote(response) => Ok(response),
            _ => Err(unexpected()),
        }
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let snapshot = StoredSnapshot { meta: snapshot.meta, state: snapshot.snapshot };
        let request = Request::Snapshot { vote, snapshot };
        let response = tokio::select! {
            closed = cancel => return Err(closed.into()),
            response = self.ask(RPCTypes::InstallSnapshot, &request, option.hard_ttl()) => response,
        };
        match response? {
            Response::Snapshot(response) => Ok(response),
            _ => Err(unexpected().into()),
        }
    }

    fn backoff(&self) -> Option<Backoff> {
        Some(Backoff::new(iter::repeat(UNREACHABLE_BACKOFF)))
    }
}
