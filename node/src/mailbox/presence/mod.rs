//! Presence: tracks who is online, and publishes it to other users through routers and to the app's services through
//! Redis.
//!
//! A user is online while a session is attached and for a short grace period, so that a reconnect or a router restart
//! causes no flicker. Visibility is looked up for each new watch, and again when something that it depends on
//! changes. [`board`] decides and [`driver`] does the IO. Nothing is stored. An update that a busy router cannot take
//! is sent a little later.

mod board;
mod driver;
mod loads;
mod redis;

use std::sync::Arc;

use tertulia_runtime::rpc::{Connection, ConnectionId, Responder};
use tertulia_shard_map::{Epoch, Slot, StoreId, UserId};
use tertulia_wire::cluster::{Refusal, UnwatchPresence};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};

use super::RETRY_AFTER_MS;
use crate::store::WatchPair;

pub(super) use self::{
    board::WatchRequest,
    driver::{PresenceParts, run},
    redis::{RedisHandle, run as run_redis},
};

/// The most queued watch requests. Further ones are refused as `Overloaded`.
const WATCHES_WAITING: usize = 4096;

/// A change that can affect presence.
enum Fact {
    Open {
        slot: Slot,
        epoch: Epoch,
        store: StoreId,
    },
    Close(Slot),
    Attached {
        slot: Slot,
        user: UserId,
    },
    /// The last session ended.
    Left {
        slot: Slot,
        user: UserId,
    },
    /// A commit has changed whether the watcher may see the user, for example their first message or a block.
    VisibilityChanged(Slot, WatchPair),
    /// A commit has changed the user's `shares_presence` setting.
    UserChanged(Slot, UserId),
}

enum Request {
    Watch {
        watch: WatchRequest,
        connection: Connection,
        reply: Responder,
        _waits: OwnedSemaphorePermit,
    },
    /// Never refused, because routers do not retry it.
    Unwatch {
        unwatch: UnwatchPresence,
        connection: ConnectionId,
    },
    ConnectionClosed(ConnectionId),
    /// Asks which of the users are online. The node's limit on concurrent reads bounds these requests.
    Online {
        users: Vec<UserId>,
        reply: oneshot::Sender<Vec<UserId>>,
    },
}

/// Reports changes of users. It never waits: attachments and commits bound the reports, and they are consumed at once.
#[derive(Clone)]
pub struct PresenceHandle {
    facts: mpsc::UnboundedSender<Fact>,
    requests: mpsc::UnboundedSender<Request>,
    may_wait: Arc<Semaphore>,
}

/// The other end of a [`PresenceHandle`].
pub(super) struct PresenceInputs {
    facts: mpsc::UnboundedReceiver<Fact>,
    requests: mpsc::UnboundedReceiver<Request>,
}

impl PresenceHandle {
    pub(super) fn new() -> (Self, PresenceInputs) {
        let (facts, facts_rx) = mpsc::unbounded_channel();
        let (requests, asked) = mpsc::unbounded_channel();
        let may_wait = Arc::new(Semaphore::new(WATCHES_WAITING));
        (Self { facts, requests, may_wait }, PresenceInputs { facts: facts_rx, requests: asked })
    }

    pub(super) fn open(&self, slot: Slot, epoch: Epoch, store: StoreId) {
        self.send_fact(Fact::Open { slot, epoch, store });
    }

    pub(super) fn close(&self, slot: Slot) {
        self.send_fact(Fact::Close(slot));
    }

    pub(super) fn attached(&self, slot: Slot, user: UserId) {
        self.send_fact(Fact::Attached { slot, user });
    }

    pub(super) fn left(&self, slot: Slot, user: UserId) {
        self.send_fact(Fact::Left { slot, user });
    }

    pub(super) fn visibility_changed(&self, slot: Slot, watch_pair: WatchPair) {
        self.send_fact(Fact::VisibilityChanged(slot, watch_pair));
    }

    pub(super) fn user_changed(&self, slot: Slot, user: UserId) {
        self.send_fact(Fact::UserChanged(slot, user));
    }

    fn send_fact(&self, fact: Fact) {
        // The receiver is gone only during shutdown.
        let _ = self.facts.send(fact);
    }

    pub(super) fn watch(&self, watch: WatchRequest, connection: Connection, reply: Responder) {
        let Ok(waits) = self.may_wait.clone().try_acquire_owned() else {
            return reply.refuse(Refusal::Overloaded { retry_after_ms: RETRY_AFTER_MS });
        };
        if let Err(error) = self.requests.send(Request::Watch { watch, connection, reply, _waits: waits })
            && let Request::Watch { reply, .. } = error.0
        {
            reply.refuse(Refusal::NotServing);
        }
    }

    pub(super) async fn online(&self, users: Vec<UserId>) -> Vec<UserId> {
        let (reply, online) = oneshot::channel();
        // This fails only during shutdown. Everybody then counts as offline.
        let _ = self.requests.send(Request::Online { users, reply });
        online.await.unwrap_or_default()
    }

    /// Ends watches. It uses the same queue as watch requests, so it cannot overtake them.
    pub(super) fn unwatch(&self, unwatch: UnwatchPresence, connection: ConnectionId) {
        // The receiver is gone only during shutdown.
        let _ = self.requests.send(Request::Unwatch { unwatch, connection });
    }

    pub(super) fn connection_closed(&self, connection: ConnectionId) {
        let _ = self.requests.send(Request::ConnectionClosed(connection));
    }
}
