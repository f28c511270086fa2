//! Sends the stored changes of the push registration, one at a time, until each has a final answer.

use std::time::Duration;

use tertulia_client_engine::SealFailure;
use tertulia_client_store::{PushChange, StoreError};
use tokio::{
    task::JoinSet,
    time::{Instant, sleep},
};

use super::{Driver, explain};
use crate::{backoff::FailureBackoff, changes::ClientEvent, encryption::RestError};

/// The longest wait that a server can ask for.
const PAUSE_MAX: Duration = Duration::from_secs(10 * 60);

type Registered = (PushChange, Result<(), RestError>);

/// The state of push registration on the current connection.
#[derive(Default)]
pub(super) struct Registrar {
    /// A request, or the pause before a retry.
    pub task: JoinSet<Option<Registered>>,
    /// Whether the database is known to have nothing to send.
    pub is_idle: bool,
    backoff: FailureBackoff,
}

impl Registrar {
    fn pause(&mut self, at_least: Duration) {
        let pause = self.backoff.failed(Instant::now()).max(at_least.min(PAUSE_MAX));
        self.task.spawn(async move {
            sleep(pause).await;
            None
        });
    }
}

impl Driver {
    pub(super) fn advance_push(&mut self) {
        if self.registrar.is_idle || !self.registrar.task.is_empty() {
            return;
        }
        let Some(server) = self.encrypter.connected() else { return };
        match self.store.reads().next_push_change() {
            Ok(Some(change)) => {
                self.registrar.task.spawn(async move {
                    let result = match &change.registration {
                        Some(body) => server.register_device(body.to_string()).await,
                        None => server.unregister_device(change.device).await,
                    };
                    Some((change, result))
                });
            }
            Ok(None) => self.registrar.is_idle = true,
            Err(error) => self.push_not_stored(&error),
        }
    }

    pub(super) fn push_answered(&mut self, answer: Option<Registered>) {
        let Some((change, result)) = answer else { return };
        let refusal = match result.map_err(RestError::into_failure) {
            Ok(()) => None,
            Err(SealFailure::Never(error)) if change.registration.is_some() => Some(error.message),
            // A removal is never given up: the device would go on showing this user's messages.
            Err(SealFailure::Later(error) | SealFailure::Never(error)) => {
                return self.registrar.pause(Duration::from_millis(error.retry_after_ms.unwrap_or(0)));
            }
        };
        match self.store.push_answered(&change, refusal.as_deref()) {
            Ok(()) => self.touched.list = true,
            Err(error) => self.push_not_stored(&error),
        }
    }

    fn push_not_stored(&mut self, error: &StoreError) {
        self.announcer.notify(ClientEvent::StorageFailed { reason: explain(error) });
        self.registrar.pause(Duration::ZERO);
    }
}
