//! Recovery after a failed write, shared by all writers.
//!
//! If the outcome is unknown, nothing else may commit until it is resolved. The lane is reopened, which fences off the
//! old connection, and the same write is retried.

use tertulia_backoff::Backoff;
use tertulia_shard_map::Slot;
use tokio::time::{Sleep, sleep};

use super::{LaneConnection, StoreError};

pub(super) const BACKOFF: Backoff = Backoff::from_millis(50, 2_000);

/// What a writer must do after a failed write.
#[derive(Debug)]
pub enum Recovery {
    /// The write may be committed or not, and the lane is open again: repeat it.
    Repeat,
    /// The outcome is unknown and the store does not answer. Retry after a [`pause`](LaneConnection::pause).
    Unreachable,
    /// Nothing was written, because these slots belong to another owner or epoch.
    Deposed(Vec<Slot>),
    /// Nothing was written.
    Refused(StoreError),
}

/// A newer incarnation of this node has opened the lane, so this process must exit.
#[derive(Debug, thiserror::Error)]
#[error("a newer incarnation of this node is running")]
pub struct Superseded;

impl LaneConnection {
    pub async fn recover(&mut self, failure: StoreError) -> Result<Recovery, Superseded> {
        match failure {
            StoreError::SlotsFenced(slots) if !slots.is_empty() => Ok(Recovery::Deposed(slots)),
            StoreError::Unavailable(_) | StoreError::LaneFenced => match self.reopen().await {
                Ok(()) => {
                    self.backoff.reset();
                    Ok(Recovery::Repeat)
                }
                Err(StoreError::LaneFenced) => Err(Superseded),
                Err(_) => Ok(Recovery::Unreachable),
            },
            refusal => Ok(Recovery::Refused(refusal)),
        }
    }

    /// Sleeps before the next attempt. The delay doubles until the store is reachable again.
    pub fn pause(&mut self) -> Sleep {
        sleep(self.backoff.next_delay())
    }
}
