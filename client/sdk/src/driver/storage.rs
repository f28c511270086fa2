//! Recovery when the database fails or contradicts the server: the engine is discarded and reloaded from committed
//! state.

use tertulia_client_engine::{Connection, Effect, Engine, RequestFailure};
use tertulia_client_store::StoreError;
use tokio::time::Instant;

use super::{Driver, explain, settings};
use crate::changes::ClientEvent;

impl Driver {
    /// Recovers as after a crash: drops uncommitted state, and reloads the committed state after a delay.
    pub(super) fn recover(&mut self, error: &StoreError) {
        if matches!(error, StoreError::Contradicted) {
            tracing::warn!("the server was restored to an earlier state: resyncing the conversation list");
        } else {
            tracing::error!(error = explain(error), "the database cannot be written");
            self.announcer.notify(ClientEvent::StorageFailed { reason: explain(error) });
        }
        self.start_over();
    }

    /// Discards the engine and its work in flight.
    pub(super) fn start_over(&mut self) {
        self.disconnect();
        self.encrypter.recover();
        (self.uploads, self.registrar) = Default::default();
        let streams = std::mem::take(&mut self.setup.live.state().streams);
        self.touched.conversations.extend(streams.into_keys());
        for (_, waiting) in self.in_flight.drain() {
            let _ = waiting.send(Err(RequestFailure::Offline));
        }
        if self.connection != Connection::Offline {
            self.connection = Connection::Offline;
            self.announcer.notify(ClientEvent::Connection(Connection::Offline));
        }
        let now = Instant::now();
        self.loads_at = Some(now + self.backoff.failed(now));
    }

    /// Ends the wait after a disk failure, if there is one.
    pub(super) fn load_soon(&mut self) {
        self.loads_at = self.loads_at.map(|_| Instant::now());
    }

    pub(super) fn load_again(&mut self, effects: &mut Vec<Effect>) {
        match self.store.reads().load() {
            Ok(loaded) => {
                self.starts += 1;
                self.engine = Engine::new(settings(&self.setup, self.starts), loaded);
                (self.loads_at, self.keys_underway) = (None, false);
                let app_state = self.app_state.replay(Instant::now());
                app_state.into_iter().for_each(|input| self.step(input, effects));
            }
            Err(error) => self.recover(&error),
        }
    }
}
