//! Builds one delivery call for one node and store. An entry that several streams carry is sent once.

use std::collections::HashMap;

use tertulia_shard_map::EventId;
use tertulia_wire::cluster::{Deliver, DeliverStream, Delivery, Few};

use super::{
    addressed::{Addressed, RECIPIENT_BYTES},
    tail::{Priority, SendId},
};

/// The estimated bytes that each log entry adds to a delivery call, excluding its body.
const ENTRY_BYTES: usize = 256;

pub struct Outgoing {
    pub sends: Vec<SendId>,
    pub deliver: Deliver,
    pub bytes: usize,
    indexes: HashMap<EventId, u32>,
}

impl Default for Outgoing {
    fn default() -> Self {
        let deliver = Deliver { entries: Vec::new(), streams: Vec::new(), may_wait: true };
        Self { sends: Vec::new(), deliver, bytes: 0, indexes: HashMap::new() }
    }
}

impl Outgoing {
    pub fn add(&mut self, id: SendId, previous: Option<EventId>, items: Few<Addressed>, priority: Priority) {
        self.deliver.may_wait &= priority == Priority::MayWait;
        let mut deliveries = Few::with_capacity(items.len());
        for Addressed { entry, recipients } in items {
            let (entries, bytes) = (&mut self.deliver.entries, &mut self.bytes);
            let index = *self.indexes.entry(entry.id()).or_insert_with(|| {
                *bytes += ENTRY_BYTES + entry.body_bytes();
                entries.push(entry.entry.clone());
                (entries.len() - 1) as u32
            });
            self.bytes += RECIPIENT_BYTES * recipients.len();
            deliveries.push(Delivery { entry: index, recipients });
        }
        self.sends.push(id);
        self.deliver.streams.push(DeliverStream { from: id.from, to: id.to, previous, deliveries });
    }
}
