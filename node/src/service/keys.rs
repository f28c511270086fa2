//! Handles routers' calls about keys, device queues and backups.

use std::sync::Arc;

use tertulia_shard_map::{ShardMap, Slot};
use tertulia_wire::{
    cluster::{CallReply, InvalidKeys, KeyDeviceRecord, KeysFound, KeysRead, Refusal},
    limits::{BACKUP_PAGE_MAX, DEVICE_QUEUE_PAGE_MAX},
};

use super::{NodeService, Shared};
use crate::{
    cluster::slots::Serving,
    store::{ServedUser, Store, StoreError},
};

impl NodeService {
    pub(super) fn keys_slot(&self, of: impl FnOnce(&ShardMap) -> Option<Slot>) -> Result<(Slot, Serving), Refusal> {
        let slot = {
            let map = self.shared.map.borrow();
            of(map.as_ref().ok_or(Refusal::NotInitialised)?)
        };
        let slot =
            slot.ok_or_else(|| Refusal::Invalid("all users in one call must belong to the same slot".to_owned()))?;
        self.slot(|_| slot)
    }
}

pub(super) fn invalid(keys: InvalidKeys) -> Refusal {
    Refusal::Invalid(keys.to_string())
}

pub(super) async fn devices(
    _: Arc<Shared>,
    store: Arc<Store>,
    users: Vec<ServedUser>,
) -> Result<Vec<KeyDeviceRecord>, StoreError> {
    store.key_devices(&users).await
}

pub(super) async fn find(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    read: KeysRead,
) -> Result<CallReply, Refusal> {
    let store = shared.stores.get(&serving.store).ok_or(Refusal::Internal)?;
    let epoch = serving.epoch;
    let found = match read {
        // This read is handled by `read_users`, and never gets here.
        KeysRead::Devices { .. } => return Err(Refusal::Internal),
        KeysRead::Messages { to, after, limit } => {
            let page = store.key_messages(slot, epoch, to, after, limit.min(DEVICE_QUEUE_PAGE_MAX)).await;
            let page = page.map_err(|error| shared.refusal(&error))?;
            let (messages, has_more) = page.ok_or(Refusal::NotFound)?;
            Ok(KeysFound::Messages { messages, has_more })
        }
        KeysRead::BackupHeader { user } => {
            store.key_backup_header(slot, epoch, user).await.map(KeysFound::BackupHeader)
        }
        KeysRead::BackupEntries { user, after, limit } => {
            let page = store.key_backup_entries(slot, epoch, user, after.as_deref(), limit.min(BACKUP_PAGE_MAX)).await;
            page.map(|(entries, has_more)| KeysFound::BackupEntries { entries, has_more })
        }
    };
    found.map(CallReply::ReadKeys).map_err(|error| shared.refusal(&error))
}
