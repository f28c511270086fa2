//! Decides who may join, adds nodes to the map, and issues certificates. `docs/concepts/security.md` has the threat model.

use std::{sync::Arc, time::Duration};

use tertulia_runtime::{Holder, PeerName, clock, config::Config, issuer::Issuer};
use tertulia_shard_map::{JoinTokenId, JoinedNode, NodeId, ProcessRole, SecretHash, ShardMap, TopologyChange};
use tertulia_wire::cluster::join::{
    Applicant, CHOSEN_IDS, CertificateRequest, JoinRefusal, JoinReply, Members, NodeApplicant, Request,
};
use tokio::time::timeout;

use super::{Shared, inspect_store};
use crate::cluster::raft::ProposeError;

const PROPOSE_TIMEOUT: Duration = Duration::from_secs(5);
const APPLY_TIMEOUT: Duration = Duration::from_secs(2);
const PUBLIC_KEY_BYTES: usize = 65;

#[derive(Debug, PartialEq, Eq)]
enum Admitted<'a> {
    Process(PeerName, Option<JoinTokenId>),
    NewNode(&'a NodeApplicant, Option<JoinTokenId>),
}

pub async fn answer(shared: &Shared, from: Option<Holder>, request: Request) -> Result<JoinReply, JoinRefusal> {
    let is_operator = matches!(from, Some(Holder::Process { name: PeerName::Operator, .. }));
    let is_node = matches!(from, Some(Holder::Process { name: PeerName::Node(_), .. }));
    match request {
        Request::Members if is_operator || is_node => Ok(JoinReply::Members(members(shared))),
        Request::InspectStore { store, location } if is_operator => {
            Ok(inspect_store(Config::clone(&shared.config), store, location).await)
        }
        Request::Certificate(request) => certify(shared, from, &request).await,
        _ => Err(JoinRefusal::Never("this node does not take that request from this peer".to_owned())),
    }
}

fn members(shared: &Shared) -> Members {
    let map = shared.map.borrow().clone();
    let nodes = || map.iter().flat_map(|map| map.nodes());
    Members {
        own: Some(shared.node),
        slots: map.as_ref().map(|map| map.slot_count()),
        nodes: nodes().map(|(id, node)| (id, node.address.clone())).collect(),
        cluster: map.as_ref().map(|map| map.cluster()),
        incarnations: nodes().map(|(id, node)| (id, node.incarnation)).collect(),
    }
}

/// Identifies a router or worker whose certificate has expired, by its join token and its still open connection.
fn connected_holder(shared: &Shared, map: &ShardMap, request: &CertificateRequest) -> Option<Holder> {
    let name = match request.applicant {
        Applicant::Router(id) => PeerName::Router(id),
        Applicant::Worker(id) => PeerName::Worker(id),
        Applicant::Node(_) => return None,
    };
    let (token, _) = map.topology().token_with(SecretHash::of(&request.token?.0))?;
    shared.peer_versions.is_connected(name, token).then_some(Holder::Process { name, token: Some(token) })
}

async fn certify(
    shared: &Shared,
    from: Option<Holder>,
    request: &CertificateRequest,
) -> Result<JoinReply, JoinRefusal> {
    let not_now = |reason: &str| JoinRefusal::NotNow(reason.to_owned());
    let map = shared.map.borrow().clone().ok_or_else(|| not_now("the cluster is not initialised"))?;
    let from = from.or_else(|| connected_holder(shared, &map, request));
    let admitted = admit(&map, shared.node, from, request, clock::unix_ms()).map_err(|refused| match refused {
        // Without a Raft leader this node's map may be stale, so the refusal is not final.
        JoinRefusal::Never(reason) if !shared.raft.is_led() => JoinRefusal::NotNow(reason),
        refused => refused,
    })?;
    // Do not send the error to the applicant: it has local paths. `tertuliactl doctor` reports it.
    let Some(issuer) = Issuer::load(&shared.config.tls).ok().flatten() else {
        return match admitted {
            // A node that brings its own issuer is admitted anyway: it may replace the only node that had one.
            Admitted::NewNode(node, None) if request.has_issuer => {
                Ok(JoinReply::Admitted { id: add_node(shared, &map, node, None).await?, members: members(shared) })
            }
            _ => Err(not_now("this node has no usable issuer")),
        };
    };
    let (name, token) = match admitted {
        Admitted::Process(name, token) => (name, token),
        Admitted::NewNode(node, token) => (PeerName::Node(add_node(shared, &map, node, token).await?), token),
    };
    let chain =
        issuer.issue(Holder::Process { name, token }, &request.public_key).map_err(|it| not_now(&it.to_string()))?;
    tracing::debug!(%name, ?token, "issued a certificate");
    Ok(JoinReply::Certificate {
        chain: chain.into_iter().map(|it| it.to_vec().into()).collect(),
        members: members(shared),
    })
}

fn admit<'a>(
    map: &ShardMap,
    this_node: NodeId,
    from: Option<Holder>,
    request: &'a CertificateRequest,
    now_ms: i64,
) -> Result<Admitted<'a>, JoinRefusal> {
    // A new node replays the Raft log from its start. A map from before its join may list only nodes that are gone, so
    // the applicant would never connect. It may also accept a token that was revoked since.
    if map.node(this_node).is_none() {
        return Err(JoinRefusal::NotNow(format!("node-{this_node} does not have the current shard map")));
    }
    if request.public_key.len() != PUBLIC_KEY_BYTES {
        return Err(JoinRefusal::Never("expected a public key of P-256".to_owned()));
    }
    let (name, id, role) = match &request.applicant {
        Applicant::Router(id) => (PeerName::Router(*id), id.get(), ProcessRole::Router),
        Applicant::Worker(id) => (PeerName::Worker(*id), id.get(), ProcessRole::Worker),
        Applicant::Node(node) => {
            return match (map.topology().node_with(SecretHash::of(&node.secret.0)), node.id) {
                (Some((id, joined)), _) => Ok(Admitted::Process(PeerName::Node(id), joined.token)),
                (None, Some(id)) => {
                    Err(JoinRefusal::Never(format!("node-{id} is no member; delete its folder to join anew")))
                }
                (None, None) => {
                    Ok(Admitted::NewNode(node, entitlement(map, ProcessRole::Node, from, request, now_ms)?))
                }
            };
        }
    };
    if !CHOSEN_IDS.contains(&id) {
        return Err(JoinRefusal::Never(format!("{name} is the name of a configured process")));
    }
    match from {
        // A renewal, which an expired token still allows.
        Some(Holder::Process { name: shown, token: Some(token) })
            if shown == name && map.topology().tokens.contains_key(&token) =>
        {
            Ok(Admitted::Process(name, Some(token)))
        }
        _ => Ok(Admitted::Process(name, entitlement(map, role, from, request, now_ms)?)),
    }
}

/// The token that admits a new process of this role, or `None` if the role's certificate does.
fn entitlement(
    map: &ShardMap,
    role: ProcessRole,
    from: Option<Holder>,
    request: &CertificateRequest,
    now_ms: i64,
) -> Result<Option<JoinTokenId>, JoinRefusal> {
    if from == Some(Holder::Role(role)) {
        return Ok(None);
    }
    // A refused renewal is not final: the issuer may come back, or another node may renew the certificate.
    let unless_running =
        |reason| if request.is_renewal { JoinRefusal::NotNow(reason) } else { JoinRefusal::Never(reason) };
    let secret = request
        .token
        .ok_or_else(|| unless_running(format!("a {role} needs a join token, or the certificate of its role")))?;
    Err(JoinRefusal::Never(match map.topology().token_with(SecretHash::of(&secret.0)) {
        None => "the join token is unknown, or was revoked".to_owned(),
        Some((id, token)) if token.role != role => format!("join token {id} is for {}s, not for {role}s", token.role),
        Some((id, token)) if token.expires_at_ms.is_some_and(|end| end <= now_ms) => {
            return Err(unless_running(format!("join token {id} has expired")));
        }
        Some((id, _)) => return Ok(Some(id)),
    }))
}

async fn add_node(
    shared: &Shared,
    map: &ShardMap,
    node: &NodeApplicant,
    token: Option<JoinTokenId>,
) -> Result<NodeId, JoinRefusal> {
    let NodeApplicant { address, home_store, weight, .. } = node.clone();
    // A new node replaces any node with the same address, so that one must not be running.
    let running = shared.peer_versions.processes();
    let is_running =
        |id: NodeId| id == shared.node || running.iter().any(|it| it.name == PeerName::Node(id).to_string());
    if let Some((id, _)) = map.nodes().find(|(id, entry)| entry.address == address && is_running(*id)) {
        return Err(JoinRefusal::NotNow(format!(
            "node-{id} is running at {address}; give this node its own with --advertise"
        )));
    }
    let secret = SecretHash::of(&node.secret.0);
    let change = TopologyChange::JoinNode { address, home_store, weight, joined: JoinedNode { secret, token } };
    let proposed = shared.raft.propose_anywhere(change.into(), PROPOSE_TIMEOUT).await;
    // Check the map even after a refusal: a retried proposal is refused if its first attempt was applied.
    let id_in = |map: &Option<Arc<ShardMap>>| Some(map.as_ref()?.topology().node_with(secret)?.0);
    let mut maps = shared.map.clone();
    let _applied_or_not = timeout(APPLY_TIMEOUT, maps.wait_for(|map| id_in(map).is_some())).await.map(drop);
    let id = id_in(&maps.borrow());
    id.ok_or_else(|| match proposed {
        Err(ProposeError::Refused(reason)) => JoinRefusal::Never(reason.to_string()),
        Err(ProposeError::RefusedByLeader(reason)) => JoinRefusal::Never(reason),
        _ => JoinRefusal::NotNow("no majority of the nodes has answered".to_owned()),
    })
}

#[cfg(test)]
mod tests;
