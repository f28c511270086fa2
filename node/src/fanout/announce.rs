//! Best-effort announcements: new events of large groups for interested nodes, typing, signals and deltas. They are
//! dropped when too many are in flight; a missed event shows as a gap in seq.

use std::{
    collections::{BTreeMap, HashMap},
    time::{Duration, Instant},
};

use futures_util::{FutureExt, future::BoxFuture};
use tertulia_runtime::rpc::CallOptions;
use tertulia_shard_map::{ConversationId, NodeId, ShardMap, UserId};
use tertulia_wire::cluster::{Announcement, Call, DeliverEntry, DeliverLive, DeliverTyping, Membership};

use super::interest::Interest;
use crate::{
    cluster::peers::Peers,
    mailbox::MailboxHandle,
    metrics::EPHEMERAL_DROPPED_TOTAL,
    store::entry::{LogEntry, Reach},
};

/// The most calls of one kind in flight to one node. Further announcements are dropped.
const CALLS_MAX: usize = 64;
/// The limit for signals is higher: they come in bursts and, unlike typing indicators, are not repeated.
const LIVE_CALLS_MAX: usize = 256;
/// The size at which announcements are split into another call.
const ANNOUNCE_BYTES_MAX: usize = 1024 * 1024;
/// The estimated overhead of each event and each listed user in an announcement.
const EVENT_BYTES: usize = 256;
const USER_BYTES: usize = 18;
const DEADLINE: Duration = Duration::from_secs(1);

pub struct Announcer {
    node: NodeId,
    mailboxes: MailboxHandle,
    peers: Peers,
    interest: Interest,
    in_flight: HashMap<AnnounceCall, usize>,
}

/// The destination and kind of a call, by which calls in flight are counted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct AnnounceCall {
    node: NodeId,
    what: AnnounceKind,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum AnnounceKind {
    Event,
    Live,
}

impl Announcer {
    pub fn new(node: NodeId, mailboxes: MailboxHandle, peers: Peers) -> Self {
        Self { node, mailboxes, peers, interest: Interest::default(), in_flight: HashMap::new() }
    }

    pub fn declare(&mut self, node: NodeId, conversations: &[ConversationId]) {
        self.interest.declare(node, conversations, Instant::now());
    }

    /// Returns the calls that announce these entries. Pass each result to [`finished`](Self::finished).
    pub fn announce<'a>(
        &mut self,
        entries: impl Iterator<Item = &'a LogEntry>,
    ) -> Vec<BoxFuture<'static, AnnounceCall>> {
        let now = Instant::now();
        let mut by_node: BTreeMap<NodeId, Vec<Announcement>> = BTreeMap::new();
        for entry in entries.filter(|entry| entry.reach == Reach::Interested) {
            let DeliverEntry::Event(event) = &entry.entry else { continue };
            for node in self.interest.of(event.record.conversation, now) {
                by_node.entry(node).or_default().push(Announcement {
                    event: event.clone(),
                    joining: entry.changing(Membership::Joins),
                    leaving: entry.changing(Membership::Leaves),
                });
            }
        }
        if let Some(own) = by_node.remove(&self.node) {
            self.mailboxes.announce(own);
        }
        let mut calls = Vec::new();
        for (node, list) in by_node {
            for part in parts(list) {
                calls.extend(self.call(node, AnnounceKind::Event, Call::Announce(part)));
            }
        }
        calls
    }

    pub fn typing(&self, typing: &DeliverTyping, map: &ShardMap) {
        for (node, recipients) in by_owner(&typing.recipients, map) {
            let part = DeliverTyping { typing: typing.typing.clone(), recipients };
            if node == self.node {
                self.mailboxes.typing(part);
            } else if let Some(client) = self.peers.data(node) {
                let _dropped = client.send_one_way(Call::DeliverTyping(part));
            }
        }
    }

    pub fn live(&mut self, live: &DeliverLive, map: &ShardMap) -> Vec<BoxFuture<'static, AnnounceCall>> {
        let mut calls = Vec::new();
        for (node, recipients) in by_owner(&live.recipients, map) {
            let part = Box::new(DeliverLive { push: live.push.clone(), origin: live.origin, recipients, room: None });
            if node == self.node {
                self.mailboxes.live(part);
            } else if let Some(call) = self.call(node, AnnounceKind::Live, Call::DeliverLive(part)) {
                calls.push(call);
            } else {
                metrics::counter!(EPHEMERAL_DROPPED_TOTAL).increment(1);
            }
        }
        calls
    }

    pub fn finished(&mut self, sent: AnnounceCall) {
        if let Some(in_flight) = self.in_flight.get_mut(&sent) {
            *in_flight = in_flight.saturating_sub(1);
        }
    }

    /// Prepares a call. `None` if the node is not connected or has too many calls in flight.
    fn call(&mut self, node: NodeId, what: AnnounceKind, call: Call) -> Option<BoxFuture<'static, AnnounceCall>> {
        let sent = AnnounceCall { node, what };
        let calls_max = if what == AnnounceKind::Live { LIVE_CALLS_MAX } else { CALLS_MAX };
        if self.in_flight.get(&sent).is_some_and(|in_flight| *in_flight >= calls_max) {
            return None;
        }
        let client = self.peers.data(node).filter(|client| client.generation().is_some())?;
        *self.in_flight.entry(sent).or_default() += 1;
        let calling = async move {
            // Announcements are best-effort, so errors are ignored.
            drop(client.call(call, CallOptions::within(DEADLINE)).await);
            sent
        };
        Some(calling.boxed())
    }
}

fn by_owner(users: &[UserId], map: &ShardMap) -> BTreeMap<NodeId, Vec<UserId>> {
    let mut by_node: BTreeMap<NodeId, Vec<UserId>> = BTreeMap::new();
    for user in users {
        if let Some(owner) = map.owner(map.slot_of_user(*user)) {
            by_node.entry(owner.node).or_default().push(*user);
        }
    }
    by_node
}

/// Splits announcements into chunks well below the frame size limit.
fn parts(list: Vec<Announcement>) -> Vec<Vec<Announcement>> {
    let mut parts = vec![Vec::new()];
    let mut bytes = 0;
    for announcement in list {
        let users = announcement.joining.len() + announcement.leaving.len();
        bytes += EVENT_BYTES + announcement.event.record.body.len() + USER_BYTES * users;
        if bytes > ANNOUNCE_BYTES_MAX {
            parts.push(Vec::new());
            bytes = 0;
        }
        if let Some(part) = parts.last_mut() {
            part.push(announcement);
        }
    }
    parts
}
