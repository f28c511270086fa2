//! What the client's thread shares with the app and does not store: signals, streams and the cluster's permissions.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use tertulia_client_engine::{Permissions, StreamedMessage};
use tertulia_shard_map::ConversationId;
use tertulia_wire::client::Signal;
use tokio::sync::broadcast::{self, error::RecvError};

use crate::changes::{Closed, block_on};

/// A subscriber that lags by more signals than this loses the oldest.
const BEHIND_MAX: usize = 256;

#[derive(Debug)]
pub struct LiveState {
    /// `None` once the client is closed.
    pub signals: Option<broadcast::Sender<Signal>>,
    pub streams: HashMap<ConversationId, Vec<StreamedMessage>>,
    pub permissions: Option<Permissions>,
}

#[derive(Debug, Clone)]
pub struct Live(Arc<Mutex<LiveState>>);

impl Live {
    pub fn new() -> Self {
        let signals = Some(broadcast::Sender::new(BEHIND_MAX));
        Self(Arc::new(Mutex::new(LiveState { signals, streams: HashMap::new(), permissions: None })))
    }

    pub fn state(&self) -> MutexGuard<'_, LiveState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn signal(&self, signal: Signal) {
        if let Some(subscribers) = &self.state().signals {
            // Sending fails only if there are no subscribers.
            let _ = subscribers.send(signal);
        }
    }

    pub fn subscribe(&self) -> Signals {
        let closed = || broadcast::Sender::new(1).subscribe();
        Signals(self.state().signals.as_ref().map_or_else(closed, broadcast::Sender::subscribe))
    }

    pub fn set_streams(&self, conversation: ConversationId, streams: Vec<StreamedMessage>) {
        if streams.is_empty() {
            self.state().streams.remove(&conversation);
        } else {
            self.state().streams.insert(conversation, streams);
        }
    }

    pub fn close(&self) {
        let mut state = self.state();
        state.signals = None;
        state.streams.clear();
    }
}

/// A subscription to the signals of all conversations.
#[derive(Debug)]
pub struct Signals(broadcast::Receiver<Signal>);

impl Signals {
    /// Returns the next signal, or `None` once the client is closed.
    pub async fn next(&mut self) -> Option<Signal> {
        loop {
            match self.0.recv().await {
                Err(RecvError::Lagged(_)) => {}
                received => return received.ok(),
            }
        }
    }

    /// Blocks until the next signal, for at most `limit`. Returns `Ok(None)` on timeout.
    ///
    /// # Errors
    /// If the client is closed.
    pub fn next_within(&mut self, limit: Duration) -> Result<Option<Signal>, Closed> {
        block_on(self.next(), limit)
    }
}
