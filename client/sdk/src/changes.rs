//! Change notifications for the app. They say what changed; the app then reads the current state.

use std::{
    pin::pin,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    task::{Context, Poll, Wake, Waker},
    thread::{self, Thread},
    time::{Duration, Instant},
};

use tertulia_client_engine::Connection;
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::client::{BlockChanged, PresenceState, Profile};
use tokio::sync::broadcast::{self, error::RecvError};

/// How many events an observer may lag behind before it gets `Missed`.
const BEHIND_MAX: usize = 1024;

#[derive(Debug, Clone, PartialEq)]
pub enum ClientEvent {
    /// The conversation list changed: its order, a name or an unread count.
    List,
    /// A conversation's messages, their status or its [streams](crate::Client::streams) changed, or it was deleted.
    Conversation(ConversationId),
    Connection(Connection),
    Typing {
        conversation: ConversationId,
        user: UserId,
        is_typing: bool,
        /// How long to show the typing indicator.
        expires_ms: u64,
    },
    Presence(PresenceState),
    /// The user's own profile was changed elsewhere.
    OwnProfile(Profile),
    /// Another session of this user blocked or unblocked someone.
    Block(BlockChanged),
    /// The user has created a group or added members, and these users were not added. They may be members already.
    /// Otherwise they need an invitation.
    LeftOut {
        conversation: ConversationId,
        users: Vec<UserId>,
    },
    /// The user's devices changed, one of them was rejected, or the user now receives encrypted messages in a group.
    /// For the local user it may mean that there are too many devices: check
    /// [`Client::keys_published`](crate::Client::keys_published).
    Devices(UserId),
    /// A verified user's safety number changed, so the user is no longer verified.
    Unverified(UserId),
    /// This device was removed from its user's devices. It cannot encrypt or decrypt new messages.
    DeviceRemoved,
    /// Another device created a new key backup. This device backs up to it once it is given the new recovery key.
    BackupReplaced,
    /// The key backup is full. New keys exist only on this device.
    BackupFull,
    /// Background sending and fetching has finished or run out of time.
    Flushed {
        settled: bool,
    },
    /// The disk is full or failing, or the client hit a bug. Nothing is stored or sent until a retry succeeds.
    StorageFailed {
        reason: String,
    },
    /// The observer was too slow and missed events. Reload everything.
    Missed,
}

/// Broadcasts events. Closing the client drops the channel, which ends the observers' streams.
#[derive(Debug, Clone)]
pub(crate) struct Announcer(Arc<Mutex<Option<broadcast::Sender<ClientEvent>>>>);

impl Announcer {
    pub fn new() -> Self {
        Self(Arc::new(Mutex::new(Some(broadcast::Sender::new(BEHIND_MAX)))))
    }

    pub fn notify(&self, event: ClientEvent) {
        if let Some(observers) = &*self.channel() {
            // Sending fails only if there are no observers.
            let _ = observers.send(event);
        }
    }

    pub fn observe(&self) -> Changes {
        let closed = || broadcast::Sender::new(1).subscribe();
        Changes(self.channel().as_ref().map_or_else(closed, broadcast::Sender::subscribe))
    }

    pub fn close(&self) {
        self.channel().take();
    }

    fn channel(&self) -> MutexGuard<'_, Option<broadcast::Sender<ClientEvent>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A stream of the client's events, starting when it was created.
#[derive(Debug)]
pub struct Changes(broadcast::Receiver<ClientEvent>);

impl Changes {
    /// Returns the next event, or `None` once the client is closed.
    pub async fn next(&mut self) -> Option<ClientEvent> {
        match self.0.recv().await {
            Ok(event) => Some(event),
            Err(RecvError::Lagged(_)) => Some(ClientEvent::Missed),
            Err(RecvError::Closed) => None,
        }
    }

    /// Blocks until the next event, for at most `limit`. Returns `Ok(None)` on timeout.
    ///
    /// # Errors
    /// If the client is closed.
    pub fn next_within(&mut self, limit: Duration) -> Result<Option<ClientEvent>, Closed> {
        block_on(self.next(), limit)
    }
}

/// Waits for the next item of a subscription, which gives `None` once the client is closed.
pub fn block_on<T>(next: impl Future<Output = Option<T>>, limit: Duration) -> Result<Option<T>, Closed> {
    let until = Instant::now() + limit;
    let waker = Waker::from(Arc::new(Unpark(thread::current())));
    let mut context = Context::from_waker(&waker);
    let mut next = pin!(next);
    loop {
        if let Poll::Ready(event) = next.as_mut().poll(&mut context) {
            return event.map(Some).ok_or(Closed);
        }
        let Some(rest) = until.checked_duration_since(Instant::now()) else { return Ok(None) };
        thread::park_timeout(rest);
    }
}

/// Wakes the thread that waits.
struct Unpark(Thread);

impl Wake for Unpark {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

/// The client is closed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the client is closed")]
pub struct Closed;
