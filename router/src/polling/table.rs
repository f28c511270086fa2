//! This router's polling sessions by id. Each has a task that holds its admission permit and removes it at its end.

use std::{collections::HashMap, sync::Arc, time::Duration};

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::{
    sync::{Mutex as Turn, watch},
    time::{Instant, sleep, sleep_until},
};

use super::{Dialect, Lifetime, sid::Sid};
use crate::{
    admission::{ConnectionPermit, Permit},
    metrics::POLLING_SESSIONS,
    pipe::Pipe,
};

/// How long the last messages of a session that has ended wait for a poll.
const LINGER: Duration = Duration::from_secs(5);

/// Cheap to clone; all clones are one table. Admission bounds its size.
#[derive(Clone)]
pub(super) struct Table {
    entries: watch::Sender<HashMap<Sid, Arc<Entry>>>,
    silence_max: Duration,
    lifetime: Lifetime,
}

pub(super) struct Entry {
    pub(super) dialect: Dialect,
    pub(super) pipe: Pipe,
    /// Held by the poll that waits for messages.
    pub(super) fetching: Turn<Sent>,
    /// Locked by the request that posts messages. In the native protocol, holds the number of the last such request.
    pub(super) sending: Turn<u64>,
    polled_at: Mutex<Instant>,
    /// The admission permit of the WebSocket that the session upgrades to.
    socket_permit: Mutex<Option<ConnectionPermit>>,
}

/// The last response with messages, in the native protocol.
#[derive(Default)]
pub(super) struct Sent {
    pub(super) number: u64,
    /// Kept for a repeated poll, until the client acknowledges it.
    pub(super) body: Option<Bytes>,
}

impl Table {
    pub(super) fn new(silence_max: Duration, lifetime: Lifetime) -> Self {
        Self { entries: watch::Sender::default(), silence_max, lifetime }
    }

    pub(super) fn get(&self, sid: Sid) -> Option<Arc<Entry>> {
        self.entries.borrow().get(&sid).cloned()
    }

    pub(super) async fn emptied(&self) {
        // It cannot fail, because `self` is a sender.
        let _ = self.entries.subscribe().wait_for(HashMap::is_empty).await;
    }

    /// Lists a session until it ends or is upgraded.
    pub(super) fn insert(&self, sid: Sid, dialect: Dialect, pipe: Pipe, session_permit: Permit) {
        let entry = Arc::new(Entry {
            dialect,
            pipe,
            fetching: Turn::default(),
            sending: Turn::default(),
            polled_at: Mutex::new(Instant::now()),
            socket_permit: Mutex::default(),
        });
        self.entries.send_modify(|entries| drop(entries.insert(sid, entry.clone())));
        metrics::gauge!(POLLING_SESSIONS).increment(1.0);
        self.lifetime.tasks.spawn(self.clone().keep(sid, entry, session_permit));
    }

    async fn keep(self, sid: Sid, entry: Arc<Entry>, session_permit: Permit) {
        // Boxed to keep this task small, because it lives long after an upgrade.
        Box::pin(self.polling_ends(&entry)).await;
        entry.pipe.hang_up();
        self.entries.send_modify(|entries| drop(entries.remove(&sid)));
        metrics::gauge!(POLLING_SESSIONS).decrement(1.0);
        let pipe = entry.pipe.clone();
        let socket_permit = entry.socket_permit.lock().take();
        drop(entry);
        // An upgraded session is counted by its socket's permit. A socket from another router does not count against
        // the client's address, so keep that part of the polling permit.
        let _counts = match socket_permit {
            _ if !pipe.is_upgraded() => (None, Some(session_permit)),
            Some(permit) if permit.is_of_router() => (Some(permit), session_permit.into_address()),
            permit => {
                drop(session_permit);
                (permit, None)
            }
        };
        pipe.over().await;
    }

    async fn polling_ends(&self, entry: &Entry) {
        let falls_silent = async {
            while entry.polled_at().elapsed() < self.silence_max {
                sleep_until(entry.polled_at() + self.silence_max).await;
            }
        };
        let lingers = async {
            entry.pipe.over().await;
            sleep(LINGER).await;
        };
        tokio::select! {
            () = entry.pipe.left() => {}
            () = falls_silent => {}
            () = lingers => {}
            () = self.lifetime.closed.cancelled() => {}
        }
    }
}

impl Entry {
    /// Records that a poll has arrived.
    pub(super) fn polled(&self) {
        *self.polled_at.lock() = Instant::now();
    }

    /// Keeps the admission permit of the socket that the session is about to move to.
    pub(super) fn count_socket(&self, permit: Option<ConnectionPermit>) {
        *self.socket_permit.lock() = permit;
    }

    fn polled_at(&self) -> Instant {
        *self.polled_at.lock()
    }
}
