//! Writes the [audit log](tertulia_wire::audit) while this node owns its slot, and sends this node's own entries to
//! that slot's owner.

use std::time::Duration;

use tertulia_runtime::{
    audit::{Auditor, NotStored},
    rpc::CallOptions,
    tasks::Supervisor,
};
use tertulia_shard_map::{Epoch, Slot};
use tertulia_wire::{
    audit::{AuditReply, SLOT, Stamped},
    cluster::{CallReply, call},
};

use crate::{
    cluster::peers::Peers,
    jobs::batch_writer::{self, BatchWriterHandle, Writer},
    store::{LaneConnection, LaneId, StoreError, Stores},
};

const APPEND_WITHIN: Duration = Duration::from_secs(2);

pub struct AuditWrite {
    /// The entries to append, each as its id and JSON.
    pub acts: Vec<(u128, String)>,
    pub trim_before: Option<u64>,
}

pub struct Audit {
    pub log: BatchWriterHandle<AuditWrite>,
    pub auditor: Auditor,
}

/// Starts the tasks.
pub fn start(stores: &Stores, peers: &Peers, supervisor: &Supervisor) -> Audit {
    let peers = peers.clone();
    let auditor = Auditor::start(supervisor, move |acts| append(peers.clone(), acts));
    Audit { log: batch_writer::start(stores, || LogWriter), auditor }
}

async fn append(peers: Peers, acts: Vec<Stamped>) -> Result<(), NotStored> {
    let map = peers.map().borrow().clone();
    let owner = map.and_then(|map| peers.data(map.owner(SLOT)?.node)).ok_or(NotStored)?;
    owner.ask(call::audit::Append(acts), CallOptions::within(APPEND_WITHIN)).await.map_err(|_| NotStored)
}

struct LogWriter;

impl Writer for LogWriter {
    type Write = AuditWrite;
    const LANE: LaneId = LaneId::AUDIT;
    const WHAT: &str = "audit entries";

    fn go_together(a: &AuditWrite, b: &AuditWrite) -> bool {
        a.trim_before.or(b.trim_before).is_none()
    }

    async fn commit(
        &mut self,
        lane: &mut LaneConnection,
        slots: &[(Slot, Epoch)],
        writes: &[(Slot, &AuditWrite)],
    ) -> Result<Vec<CallReply>, StoreError> {
        let acts: Vec<_> = writes.iter().flat_map(|(_, write)| &write.acts).collect();
        let trim_before = writes.iter().find_map(|(_, write)| write.trim_before);
        let has_more = lane.append_audit(slots, &acts, trim_before).await?;
        Ok(vec![CallReply::Audit(if has_more { AuditReply::MoreToTrim } else { AuditReply::Done }); writes.len()])
    }
}
