//! Recovery when the database fails or contradicts the server: the engine is discarded and reloaded from committed
//! state.

use tertulia_client_engine::{AskFailure, Connection, Effect, Engine};
use tertulia_client_store::StoreError;
use tokio::time::Instant;

use super::{Driver, explain, settings};
use crate::changes::ClientEvent;

impl Driver {
    /// Recovers as after a crash: drops uncommitted state, and reloads the committed state after a delay.
    pub(super) fn begin_again(&mut self, error: &StoreError) {
        if matches!(error, StoreError::Contradicted) {
            tracing::warn!("the server was restored to an earlier state: resyncing the conversation list");
        } else {
            tracing::error!(error = explain(error), "the database cannot be written");
            self.announcer.tell(ClientEvent::StorageFailed { reason: explain(error) });
        }
        self.start_over();
    }

    /// Discards the engine and its work in flight.
    pub(super) fn start_over(&mut self) {
        self.hang_up();
        self.encrypter.begin_again();
        (self.uploads, self.registrar) = Default::default();
        let streams = std::mem::take(&mut self.setup.live.state().streams);
        self.touched.conversations.extend(streams.into_keys());
        for (_, waiting) in self.asked.drain() {
            let _ = waiting.send(Err(AskFailure::Offline));
        }
        if self.connection != Connection::Offline {
            self.connection = Connection::Offline;
            self.announcer.tell(ClientEvent::Connection(Connection::Offline));
        }
        let now = Instant::now();
        self.loads_at = Some(now + self.patience.failed(now));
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
                let wishes = self.wishes.again(Instant::now());
                wishes.into_iter().for_each(|wish| self.step(wish, effects));
            }
            Err(error) => self.begin_again(&error),
        }
    }
}
