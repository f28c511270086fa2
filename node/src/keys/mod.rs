//! The server side of end-to-end encryption: devices' public keys, messages queued for devices, and key backups.
//! `docs/THREAT-MODEL.md` says what the server can see.
//!
//! One [`keeper`] per store writes in its own fenced lane. It keeps no state between commits: each decision is made in
//! the store, by the statement that also applies it.
//!
//! The node never interprets the stored data.

mod claims;
mod keeper;

use std::{collections::BTreeMap, sync::Arc};

use tertulia_runtime::{
    rpc::Responder,
    tasks::{Supervisor, TaskSpec},
};
use tertulia_shard_map::{Epoch, Slot, StoreId};
use tertulia_wire::cluster::{KeysWrite, Refusal};
use tokio::sync::mpsc;

use self::keeper::Work;
use crate::{
    mailbox::MailboxHandle,
    store::{Lane, LaneId, Store},
};

/// Requests that wait for the commit of one store; beyond, clients are told `Overloaded`. Each has 64 KiB at most.
const CHANNEL: usize = 256;
const RETRY_AFTER_MS: u64 = 250;

/// Cheap to clone.
#[derive(Clone)]
pub struct KeysHandle {
    keepers: Arc<BTreeMap<StoreId, mpsc::Sender<Work>>>,
}

/// Starts the tasks.
pub fn start(stores: &BTreeMap<StoreId, Store>, mailboxes: &MailboxHandle, supervisor: &Supervisor) -> KeysHandle {
    let mut keepers = BTreeMap::new();
    for (&id, store) in stores {
        let (sender, inputs) = mpsc::channel(CHANNEL);
        let lane = Lane::new(store.clone(), LaneId::KEYS);
        let task = keeper::run(lane, inputs, mailboxes.clone(), supervisor.token());
        supervisor.spawn(TaskSpec::fatal(format!("keys of store {id}")), task);
        keepers.insert(id, sender);
    }
    KeysHandle { keepers: Arc::new(keepers) }
}

impl KeysHandle {
    /// Answered once committed. Valid, and of this slot.
    pub fn write(&self, (slot, epoch, store): (Slot, Epoch, StoreId), write: KeysWrite, reply: Responder) {
        let Some(keeper) = self.keepers.get(&store) else { return reply.refuse(Refusal::Internal) };
        if let Err(error) = keeper.try_send(Work { slot, epoch, write, reply }) {
            error.into_inner().reply.refuse(Refusal::Overloaded { retry_after_ms: RETRY_AFTER_MS });
        }
    }
}
