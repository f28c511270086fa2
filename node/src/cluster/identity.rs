//! Keeps a node's id from being used twice, or without the votes that were cast under it.
//!
//! | a folder that | is noticed |
//! |---|---|
//! | has lost its Raft file | at the start |
//! | is a copy, while the original runs at another address | at the start |
//! | is empty, under an id that has started before | before the node answers Raft for the first time |
//! | is an old copy, or whose copy has taken its place | when another node's map shows a later start |
//!
//! The node then exits, and marks the folder: restarting it until its incarnation has caught up must not help.

use std::{fs, io, net::SocketAddr, path::Path, sync::Arc, time::Duration};

use anyhow::Context as _;
use futures_util::{StreamExt, stream::FuturesUnordered};
use rand::seq::IteratorRandom;
use tertulia_runtime::{
    config::Unusable,
    join::{Contact, resolve},
    rpc::Endpoint,
    setup::Setup,
    telemetry::Recurring,
};
use tertulia_shard_map::{Incarnation, NodeId};
use tertulia_wire::cluster::join::{JoinReply, Members, Request};
use tokio::{
    sync::{Notify, watch},
    time::{sleep, timeout},
};

use crate::{
    cluster::raft::{self, Raft},
    store::Writer,
};

/// The file with the address at which the node last started.
const ADDRESS_FILE: &str = "address";
/// The file that marks the folder as unusable, and gives the reason.
const REFUSED_FILE: &str = "refused";
const LOOK_EVERY: Duration = Duration::from_secs(3);
/// How long a Raft request waits for the [`RaftGate`]. Longer than it takes to ask the other nodes.
const ADMISSION_TIMEOUT: Duration = Duration::from_secs(3);

/// Checks the folder, and counts this start in it.
pub async fn claim(setup: &Setup, node: NodeId, address: &str) -> anyhow::Result<Incarnation> {
    let folder = &setup.folder;
    if let Some(reason) = read(folder, REFUSED_FILE)? {
        return Err(unusable(setup, &reason));
    }
    if !raft::has_file(folder) {
        if raft::last_incarnation(folder)? > Incarnation::ZERO {
            return Err(unusable(setup, &format!("node-{node} has lost its Raft log, and with it its votes")));
        }
        raft::touch_file(folder, node)?;
    }
    let former = read(folder, ADDRESS_FILE)?;
    if former.as_deref() != Some(address) {
        for former in resolve(former).await {
            if Contact::as_member(former, setup.identity()).await.is_ok_and(|it| it.node() == Some(node)) {
                // This fails if the running node uses this very folder, which must not be marked as a copy.
                raft::touch_file(folder, node)?;
                return Err(refuse(setup, &format!("it is a copy: node-{node} is running at {former}")));
            }
        }
        let file = folder.join(ADDRESS_FILE);
        fs::write(&file, address).with_context(|| format!("cannot write {}", file.display()))?;
    }
    raft::next_incarnation(folder)
}

fn read(folder: &Path, name: &str) -> anyhow::Result<Option<String>> {
    match fs::read_to_string(folder.join(name)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        read => read.map(Some).with_context(|| format!("cannot read {}", folder.join(name).display())),
    }
}

fn refuse(setup: &Setup, reason: &str) -> anyhow::Error {
    if let Err(error) = fs::write(setup.folder.join(REFUSED_FILE), reason) {
        tracing::warn!(%error, "cannot mark the node's folder as refused");
    }
    unusable(setup, reason)
}

fn unusable(setup: &Setup, reason: &str) -> anyhow::Error {
    let advice = match setup.secret {
        Some(_) => "Delete this folder, and the node joins under a new id",
        None => "Delete this folder, and add the node under a new id",
    };
    Unusable::file("the node's folder", &setup.folder, format!("{reason}. {advice}")).into()
}

/// Holds Raft's requests back from a node with an empty log, until the other nodes have shown that its id is new. Cheap to clone.
#[derive(Clone, Default)]
pub struct RaftGate {
    is_open: watch::Sender<bool>,
    wanted: Arc<Notify>,
}

impl RaftGate {
    pub fn is_open(&self) -> bool {
        *self.is_open.borrow()
    }

    /// Waits up to [`ADMISSION_TIMEOUT`] for the gate to open, and returns whether it did.
    pub async fn opens(&self) -> bool {
        self.wanted.notify_one();
        timeout(ADMISSION_TIMEOUT, self.is_open.subscribe().wait_for(|is_open| *is_open)).await.is_ok()
    }
}

/// Compares this node with what the others know of its id.
pub struct IdentityWatch {
    pub setup: Setup,
    pub writer: Writer,
    pub address: String,
    pub endpoint: Endpoint,
    pub raft: Raft,
    pub gate: RaftGate,
}

impl IdentityWatch {
    /// Returns only with the reason why the node must stop.
    pub async fn run(self) -> anyhow::Result<()> {
        let reason = tokio::select! {
            Some(reason) = self.guard_empty_log() => reason,
            reason = self.until_superseded() => reason,
        };
        Err(refuse(&self.setup, &reason))
    }

    async fn guard_empty_log(&self) -> Option<String> {
        let node = self.writer.node;
        while self.raft.is_empty() {
            self.gate.wanted.notified().await;
            let addresses = resolve(self.setup.known_nodes()).await;
            let mut answers: FuturesUnordered<_> = addresses.into_iter().map(|address| self.ask(address)).collect();
            // Configured nodes may all start empty, and then none answers as a member.
            let mut may_open = self.setup.secret.is_none();
            while let Some(answer) = answers.next().await {
                let Some(members) = answer else { continue };
                // Announcing a start needs a map. This process has none, so the recorded start was an earlier one.
                if self.start_in(&members) > Incarnation::ZERO && self.raft.is_empty() {
                    return Some(format!("it is empty, but node-{node} has run before, and its votes are lost"));
                }
                may_open = true;
                if members.slots.is_some() {
                    break;
                }
            }
            if may_open {
                break;
            }
        }
        self.gate.is_open.send_replace(true);
        None
    }

    async fn until_superseded(&self) -> String {
        let (Writer { node, incarnation }, unreached) = (self.writer, Recurring::default());
        loop {
            sleep(LOOK_EVERY).await;
            let map = self.raft.map().borrow().clone();
            let is_announced =
                map.as_ref().and_then(|map| map.node(node)).is_some_and(|it| it.incarnation == incarnation);
            // A voter that still has a leader cannot have been replaced. Non-voters would not notice, so they keep
            // asking.
            if is_announced && self.raft.votes() && self.raft.is_led() {
                continue;
            }
            let in_map = map.iter().flat_map(|map| map.nodes()).map(|(_, entry)| entry.address.clone());
            let others = in_map.chain(self.setup.known_nodes()).filter(|address| *address != self.address);
            let other = others.choose(&mut rand::rng());
            let Some(address) = resolve(other).await.pop_first() else { continue };
            // Ignore other clusters: a node of the one whose stores were adopted may be started by mistake.
            let is_of_ours = |members: &Members| map.as_ref().is_none_or(|map| members.cluster == Some(map.cluster()));
            let Some(members) = self.ask(address).await.filter(is_of_ours) else { continue };
            let Some((_, at)) = members.nodes.iter().find(|(id, _)| *id == node) else { continue };
            let known = self.start_in(&members);
            if known > incarnation || known == incarnation && *at != self.address {
                return format!("it is outdated: node-{node} has since been started from a copy of it, at {at}");
            }
            if self.raft.is_empty() && unreached.failed(std::time::Instant::now()).is_some() {
                tracing::warn!(
                    address = at,
                    "this node is a member, but no leader has reached it: check its address and the firewall"
                );
            }
        }
    }

    /// `None` if no other member answers there.
    async fn ask(&self, address: SocketAddr) -> Option<Members> {
        let contact = Contact::as_member(address, &self.endpoint.identity()).await.ok()?;
        contact.node().filter(|other| *other != self.writer.node)?;
        Some(match contact.ask(&Request::Members).await.ok()? {
            JoinReply::Members(members) => members,
            _ => Members::default(),
        })
    }

    fn start_in(&self, members: &Members) -> Incarnation {
        members.incarnations.iter().find(|(id, _)| *id == self.writer.node).map_or(Incarnation::ZERO, |(_, it)| *it)
    }
}
