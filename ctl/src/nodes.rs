//! Calls the nodes as the operator.

use std::{sync::Arc, time::Duration};

use anyhow::{Context as _, bail};
use futures_util::{StreamExt, future::join_all, stream::FuturesUnordered};
pub use tertulia_runtime::diagnosis::{Statuses, answering, names, reachable};
use tertulia_runtime::{
    PeerName,
    config::Config,
    rpc::{CallError, CallOptions, Class, Client, Endpoint, EndpointConfig, NoInbox, PeerAddress},
    tasks::Supervisor,
    tls::Identity,
};
use tertulia_shard_map::{Change, ChangeRefused, MapVersion, MoveStep, NodeId, ShardMap, Slot, TopologyChange};
use tertulia_wire::cluster::{
    Call, CallReply, Check, MembershipChange, MoveProgress, NodeLoad, NodeStatus, Refusal,
    call::{self, Request},
};
use tokio::time::{Instant, sleep, timeout};

/// Nodes answer from memory, so one that takes longer is considered down.
const CALL_TIMEOUT: Duration = Duration::from_secs(2);
const PROPOSE_TIMEOUT: Duration = Duration::from_secs(3);
/// A node that joins has to receive the whole map first.
const MEMBERSHIP_TIMEOUT: Duration = Duration::from_secs(45);
/// Longer than an election.
const LEADER_TIMEOUT: Duration = Duration::from_secs(5);
const LEADER_POLL: Duration = Duration::from_millis(100);
/// Longer than a restart of the nodes.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(30);
/// For a call that reads or writes a store.
const OWNER_CALL_TIMEOUT: Duration = Duration::from_secs(10);
/// For how long a slot may be without an owner.
const OWNER_TIMEOUT: Duration = Duration::from_secs(60);
const OWNER_POLL: Duration = Duration::from_millis(500);
/// Longer than a node waits for the checks of other processes.
const CHECK_TIMEOUT: Duration = Duration::from_secs(20);

pub fn operator(config: &Config) -> anyhow::Result<Identity> {
    Identity::load(PeerName::Operator, &config.tls)
        .context("cannot load the operator's certificate (name the cluster with --config or TERTULIA_DATA; for a new one, run tertuliactl pki)")
}

/// Clients of all nodes.
pub struct Nodes {
    clients: Vec<(NodeId, Client)>,
    // Owns the connections' tasks.
    _supervisor: Supervisor,
    endpoint: Endpoint,
}

impl Nodes {
    pub fn connect(config: &Config) -> anyhow::Result<Self> {
        let (identity, supervisor) = (operator(config)?, Supervisor::new());
        let endpoint = Endpoint::bind(EndpointConfig::client(Arc::new(identity)), &supervisor)?;
        let clients = config
            .nodes
            .iter()
            .map(|(&id, node)| {
                let address = PeerAddress { name: PeerName::Node(id), address: node.cluster_address.to_string() };
                (id, endpoint.peer(address, Class::Data, Arc::new(NoInbox)))
            })
            .collect();
        Ok(Self { clients, _supervisor: supervisor, endpoint })
    }

    pub async fn ask<R: Request>(&self, node: NodeId, request: R, limit: Duration) -> Result<R::Reply, CallError> {
        Ok(R::read_answer(self.call(node, request.into_call(), limit).await?)?)
    }

    pub async fn call(&self, node: NodeId, call: Call, limit: Duration) -> Result<CallReply, CallError> {
        let client = self.clients.iter().find(|(id, _)| *id == node).map(|(_, client)| client);
        match client {
            Some(client) => client.call(call, CallOptions::within(limit)).await,
            None => Err(CallError::Unreachable),
        }
    }

    /// Calls the slot's owner. After a change of owner it updates `map` and retries.
    pub async fn ask_owner<R: Request>(&self, map: &mut ShardMap, slot: Slot, request: R) -> anyhow::Result<R::Reply> {
        Ok(R::read_answer(self.call_owner(map, slot, request.into_call()).await?)?)
    }

    async fn call_owner(&self, map: &mut ShardMap, slot: Slot, call: Call) -> anyhow::Result<CallReply> {
        let deadline = Instant::now() + OWNER_TIMEOUT;
        loop {
            let answer = match map.owner(slot) {
                Some(owner) => self.call(owner.node, call.clone(), OWNER_CALL_TIMEOUT).await,
                None => Err(CallError::Unreachable),
            };
            match answer {
                Ok(answer) => return Ok(answer),
                Err(CallError::Refused(refusal)) if !refusal.is_transient() => return Err(refusal.into()),
                Err(error) if Instant::now() > deadline => return Err(error).with_context(|| format!("slot {slot}")),
                Err(_) => sleep(OWNER_POLL).await,
            }
            if let Ok(newest) = self.newest_map().await {
                *map = *newest;
            }
        }
    }

    /// Each node's status, in id order.
    pub async fn statuses(&self) -> Vec<(NodeId, Result<NodeStatus, CallError>)> {
        self.ask_all(call::Status).await
    }

    /// Each node's load, in id order.
    pub async fn loads(&self) -> Vec<(NodeId, NodeLoad)> {
        self.ask_all(call::Load).await.into_iter().filter_map(|(id, load)| Some((id, load.ok()?))).collect()
    }

    /// Calls all nodes concurrently, so that their timeouts overlap. The results are in id order.
    async fn ask_all<R: Request + Clone>(&self, request: R) -> Vec<(NodeId, Result<R::Reply, CallError>)> {
        let asked: Vec<_> = self.ids().map(|id| self.ask(id, request.clone(), CALL_TIMEOUT)).collect();
        let answers = join_all(asked).await;
        self.ids().zip(answers).collect()
    }

    /// The newest map that any node has.
    pub async fn newest_map(&self) -> anyhow::Result<Box<ShardMap>> {
        let mut newest: Option<Box<ShardMap>> = None;
        let mut problem = None;
        for (id, answer) in self.ask_all(call::WatchMap { have: MapVersion::ZERO }).await {
            match answer {
                Ok(Some(map)) => {
                    if newest.as_ref().is_none_or(|best| best.version() < map.version()) {
                        newest = Some(map);
                    }
                }
                Ok(None) => problem = Some(format!("node-{id} has no map: is the cluster initialised?")),
                Err(error) => problem = Some(format!("node-{id}: {error}")),
            }
        }
        match (newest, problem) {
            (Some(map), _) => Ok(map),
            (None, problem) => bail!(problem.unwrap_or_else(|| "the configuration has no nodes".to_owned())),
        }
    }

    /// The newest map of those that come no later than `others_within` after the first.
    pub async fn prompt_map(&self, others_within: Duration) -> Option<Box<ShardMap>> {
        let ask = |id| self.ask(id, call::WatchMap { have: MapVersion::ZERO }, CALL_TIMEOUT);
        let answers: FuturesUnordered<_> = self.ids().map(ask).collect();
        let mut maps = answers.filter_map(|answer| std::future::ready(answer.ok()));
        let mut newest = maps.next().await?;
        let _all_or_late = timeout(others_within, async {
            while let Some(map) = maps.next().await {
                newest = newest.take().into_iter().chain(map).max_by_key(|map| map.version());
            }
        })
        .await;
        newest
    }

    /// The nodes that answer.
    pub async fn reachable(&self) -> Vec<NodeId> {
        reachable(&self.statuses().await)
    }

    pub async fn check(&self, node: NodeId, request: impl Request<Reply = Vec<Check>>) -> anyhow::Result<Vec<Check>> {
        self.ask(node, request, CHECK_TIMEOUT).await.with_context(|| format!("node-{node}"))
    }

    /// The newest map, for a command that watches work in progress. The work survives a stall or restart of the nodes,
    /// so the command waits for them.
    pub async fn next_map(&self) -> anyhow::Result<Box<ShardMap>> {
        let deadline = Instant::now() + SILENCE_TIMEOUT;
        loop {
            match self.newest_map().await {
                Err(_) if Instant::now() < deadline => sleep(LEADER_POLL).await,
                outcome => return outcome,
            }
        }
    }

    /// Has the leader apply the change. It is no error if the change is already in force, as after a lost answer.
    pub async fn propose(&self, change: Change) -> anyhow::Result<()> {
        match self.ask_the_leader(change.clone(), PROPOSE_TIMEOUT).await {
            Err(CallError::Refused(Refusal::Invalid(reason))) => {
                let is_unchanged = reason == ChangeRefused::Unchanged.to_string();
                if is_unchanged || is_in_force(&change, &*self.newest_map().await?) {
                    return Ok(());
                }
                Err(CallError::Refused(Refusal::Invalid(reason)).into())
            }
            Err(error) => Err(error.into()),
            Ok(_) => Ok(()),
        }
    }

    /// Has the leader change Raft's membership.
    pub async fn change_membership(&self, change: MembershipChange) -> anyhow::Result<()> {
        self.ask_the_leader(change, MEMBERSHIP_TIMEOUT).await?;
        Ok(())
    }

    /// Fetches the moves' progress from the node that drives them.
    pub async fn moves(&self) -> anyhow::Result<Vec<MoveProgress>> {
        Ok(self.ask_the_leader(call::Moves, CALL_TIMEOUT).await?)
    }

    /// Calls the leader, waiting a few seconds for one if necessary.
    async fn ask_the_leader<R: Request>(&self, request: R, limit: Duration) -> Result<R::Reply, CallError> {
        Ok(R::read_answer(self.call_the_leader(request.into_call(), limit).await?)?)
    }

    async fn call_the_leader(&self, call: Call, limit: Duration) -> Result<CallReply, CallError> {
        let deadline = Instant::now() + LEADER_TIMEOUT;
        loop {
            let mut refusal = CallError::Unreachable;
            for id in self.ids() {
                match self.call(id, call.clone(), limit).await {
                    Ok(answer) => return Ok(answer),
                    Err(error @ CallError::Refused(Refusal::Invalid(_) | Refusal::Forbidden)) => return Err(error),
                    // This node is unreachable or not the leader, so try the next.
                    Err(error) => refusal = error,
                }
            }
            if Instant::now() > deadline {
                return Err(refusal);
            }
            sleep(LEADER_POLL).await;
        }
    }

    pub fn ids(&self) -> impl Iterator<Item = NodeId> {
        self.clients.iter().map(|(id, _)| *id)
    }

    /// Closes the connections, so that the nodes need not wait for a timeout.
    pub async fn close(self) {
        self.endpoint.close().await;
    }
}

/// Whether the map already reflects a change that would be refused if repeated. Ids are never reused, so a missing
/// member was removed.
fn is_in_force(change: &Change, map: &ShardMap) -> bool {
    match change {
        Change::AddNode(new) => map.node(new.id).is_some_and(|it| it.home_store == new.home_store),
        Change::AddStore(new) => map.store(new.id).is_some_and(|it| it.name == new.name),
        Change::RemoveNode { node } => map.node(*node).is_none(),
        Change::RemoveStore { store } => map.store(*store).is_none(),
        Change::AbortMove { id, .. } => map.move_entry(*id).is_some_and(|it| matches!(it.step, MoveStep::Aborted(_))),
        Change::Topology(change) => match &**change {
            TopologyChange::AddStore { store, location } => map.topology().locations.get(&store.id) == Some(location),
            TopologyChange::RetireNode { node } => map.was_node_removed(*node),
            TopologyChange::RevokeToken { id } => map.topology().is_revoked(*id),
            _ => false,
        },
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use tertulia_shard_map::{ClusterId, NewNode, NewStore, SlotCount, StoreId, Weight, apply};

    use super::*;

    #[test]
    fn a_repeated_map_change_is_rejected_but_recognized_as_applied() {
        let weight = Weight::default();
        let store = |id: u32| NewStore { id: StoreId::new(id), name: format!("store-{id}"), weight };
        let node = |id: u32| NewNode {
            id: NodeId::new(id),
            address: format!("node-{id}:7400"),
            home_store: StoreId::new(1),
            weight,
        };
        let genesis = Change::Genesis {
            cluster: ClusterId::from_u128(1),
            slots: SlotCount::try_from(8).expect("a power of two"),
            stores: vec![store(1)],
            nodes: vec![node(1)],
            inherited: None,
        };
        let mut map = apply(None, &genesis).expect("a cluster");
        let (store_2, node_2) = (StoreId::new(2), NodeId::new(2));
        let changes = [
            Change::AddStore(store(2)),
            Change::AddNode(node(2)),
            Change::RemoveNode { node: node_2 },
            Change::RemoveStore { store: store_2 },
        ];
        for change in changes {
            assert!(!is_in_force(&change, &map), "{change:?}");
            map = apply(Some(&map), &change).expect("it can be done");
            assert!(is_in_force(&change, &map), "{change:?}");
            assert!(apply(Some(&map), &change).is_err(), "and is refused");
        }
        let other_name = NewStore { name: "another".into(), ..store(1) };
        assert!(!is_in_force(&Change::AddStore(other_name), &map));
    }
}
