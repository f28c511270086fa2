//! Lists a user's scheduled messages.

use std::sync::Arc;

use tertulia_shard_map::Slot;
use tertulia_wire::cluster::{Refusal, ScheduledAppend, call};

use super::Shared;
use crate::cluster::slots::Serving;

pub(super) async fn list(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    read: call::Schedule,
) -> Result<Vec<ScheduledAppend>, Refusal> {
    let found = shared.store(serving)?.schedule(slot, serving.epoch, read.user, read.conversation).await;
    found.map_err(|error| shared.refusal(&error))
}
