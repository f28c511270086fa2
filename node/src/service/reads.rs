//! Runs calls that read a store, and bounds how many do so at once.

use std::{sync::Arc, time::Instant};

use tertulia_runtime::{PeerName, rpc::Responder, telemetry::Trouble};
use tertulia_wire::{
    Trace,
    cluster::{Answer, Refusal},
};
use tokio::sync::Semaphore;

use super::{NodeService, RETRY_AFTER_MS, Shared};
use crate::cluster::slots::Serving;

/// Reads of one store under way; the next is refused as `Overloaded`. A store that hangs takes no room from the others.
const READS_MAX: usize = 1024;
/// The limit for reads by other nodes, which may be part of clients' reads. They call no further node, so waits form no
/// cycle.
const NODE_READS_MAX: usize = 1024;

/// Room for reads of one store.
pub(super) struct Reads {
    of_routers: Arc<Semaphore>,
    of_nodes: Arc<Semaphore>,
}

impl Default for Reads {
    fn default() -> Self {
        Self { of_routers: Arc::new(Semaphore::new(READS_MAX)), of_nodes: Arc::new(Semaphore::new(NODE_READS_MAX)) }
    }
}

impl NodeService {
    /// A read of a router's under way, or a refusal at once.
    pub(super) fn read<F>(
        &self,
        serving: Serving,
        trace: Option<Trace>,
        reply: Responder,
        read: impl FnOnce(Arc<Shared>) -> F,
    ) where
        F: Future<Output = Result<Answer, Refusal>> + Send + 'static,
    {
        match self.shared.reads.get(&serving.store) {
            Some(reads) => self.read_within(&reads.of_routers, trace, reply, read),
            None => reply.refuse(Refusal::Internal),
        }
    }

    /// The same, for a caller that may be another node.
    pub(super) fn read_for<F>(
        &self,
        peer: PeerName,
        serving: Serving,
        trace: Option<Trace>,
        reply: Responder,
        read: impl FnOnce(Arc<Shared>) -> F,
    ) where
        F: Future<Output = Result<Answer, Refusal>> + Send + 'static,
    {
        match self.shared.reads.get(&serving.store) {
            Some(reads) if matches!(peer, PeerName::Node(_)) => self.read_within(&reads.of_nodes, trace, reply, read),
            _ => self.read(serving, trace, reply, read),
        }
    }

    pub(super) fn read_within<F>(
        &self,
        room: &Arc<Semaphore>,
        trace: Option<Trace>,
        reply: Responder,
        read: impl FnOnce(Arc<Shared>) -> F,
    ) where
        F: Future<Output = Result<Answer, Refusal>> + Send + 'static,
    {
        let Ok(permit) = room.clone().try_acquire_owned() else {
            return reply.refuse(Refusal::Overloaded { retry_after_ms: RETRY_AFTER_MS });
        };
        let (shared, reading) = (self.shared.clone(), read(self.shared.clone()));
        self.spawn(trace, async move {
            let read = reading.await;
            if read.is_ok()
                && let Some(Trouble { failures, seconds }) = shared.failed_reads.worked(Instant::now())
            {
                tracing::info!(failures, seconds, "store reads have recovered");
            }
            reply.send(read.unwrap_or_else(Answer::Refused));
            drop(permit);
        });
    }
}
