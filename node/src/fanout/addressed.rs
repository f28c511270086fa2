//! Divides log entries among the slots of their recipients' mailboxes.

use std::{collections::BTreeMap, sync::Arc};

use tertulia_shard_map::{Slot, SlotCount};
use tertulia_wire::cluster::{DeliverEntry, Few, Recipient};

use crate::store::entry::LogEntry;

/// The estimated bytes that each recipient adds to a delivery call.
pub const RECIPIENT_BYTES: usize = 32;

/// An entry and those of its recipients whose mailboxes are in one slot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Addressed {
    pub entry: Arc<LogEntry>,
    pub recipients: Few<Recipient>,
}

impl Addressed {
    pub fn bytes(&self) -> usize {
        self.entry.body_bytes() + RECIPIENT_BYTES * self.recipients.len()
    }

    pub fn is_imported(&self) -> bool {
        matches!(&self.entry.entry, DeliverEntry::Event(event) if event.record.is_imported())
    }
}

pub fn by_mailbox_slot(entries: Vec<LogEntry>, slots: SlotCount) -> BTreeMap<Slot, Few<Addressed>> {
    let mut grouped: BTreeMap<Slot, Few<Addressed>> = BTreeMap::new();
    for entry in entries {
        let entry = Arc::new(entry);
        for recipient in entry.recipients.iter().copied() {
            let of_slot = grouped.entry(slots.of_user(recipient.user)).or_default();
            match of_slot.last_mut() {
                Some(last) if Arc::ptr_eq(&last.entry, &entry) => last.recipients.push(recipient),
                _ => of_slot.push(Addressed { entry: entry.clone(), recipients: [recipient].into() }),
            }
        }
    }
    grouped
}
