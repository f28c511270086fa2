//! Reads for end-to-end encryption: devices with keys, their queued messages, and backups. `lane::keys` writes them.

use std::collections::{BTreeMap, BTreeSet};

use aws_lc_rs::digest::{SHA256, digest};
use tertulia_shard_map::{DeviceMessageId, Epoch, KeyDeviceId, QueuePosition, Slot, UserId};
use tertulia_wire::{
    Open, SignIn,
    cluster::{BackupEntry, DeviceAddress, DeviceMessageRecord, KeyDeviceDetails, KeyDeviceRecord},
};
use tokio_postgres::{Row, types::ToSql};
use uuid::Uuid;

use crate::store::{
    Store, StoreError, column,
    connections::meter::Query,
    connections::of_users::{ServedUser, USER_COLUMNS, of_users},
    conversation::record::open,
    counter, user_column, user_from,
};

/// Reads a user's active devices and former recovery devices, by the primary key's (slot, user_id). The last column is
/// whether one is active.
pub(in crate::store) const DEVICES: &str = of_users!(
    "d.device_id, d.name, d.identity_key, d.signing_key, d.signature, cardinality(d.one_time_ids), d.sign_in, d.state = 1 \
     FROM (VALUES (1)) one LEFT JOIN key_device d ON d.slot = $1 AND d.user_id = $5 \
         AND (d.state = 1 OR is_recovery_device(d.device_id))"
);
/// Checks the fence, and reads whether a device exists and a page of its queue. By primary keys; a device's queue has
/// at most a thousand rows.
pub(in crate::store) const MESSAGES: &str = "SELECT EXISTS (SELECT 1 FROM slot_fence f WHERE f.slot = $1 AND f.epoch = $2 AND f.node = $3 \
                               AND f.incarnation = $4) AS owner, \
            d.newest_position, m.position, m.message_id, m.sender_id, m.sender_device_id, m.body, m.created_at_ms \
     FROM (VALUES (1)) one \
     LEFT JOIN key_device d ON d.slot = $1 AND d.user_id = $5 AND d.device_id = $6 AND d.state <> 2 \
     LEFT JOIN key_message m ON m.slot = $1 AND m.user_id = $5 AND m.device_id = $6 \
         AND m.position > greatest(d.acknowledged, $7) \
         AND m.position <= least(d.newest_position, greatest(d.acknowledged, $7) + $8) \
     ORDER BY m.position";
/// Checks the fence, and reads the backup's header by primary key.
pub(in crate::store) const BACKUP_HEADER: &str = "SELECT EXISTS (SELECT 1 FROM slot_fence f WHERE f.slot = $1 AND f.epoch = $2 AND f.node = $3 \
                                    AND f.incarnation = $4) AS owner, b.body \
     FROM (VALUES (1)) one LEFT JOIN key_backup b ON b.slot = $1 AND b.user_id = $5 AND b.entry_id = ''";
/// Checks the fence, and reads the backup's entries in primary key order.
pub(in crate::store) const BACKUP_ENTRIES: &str = "SELECT EXISTS (SELECT 1 FROM slot_fence f WHERE f.slot = $1 AND f.epoch = $2 AND f.node = $3 \
                                     AND f.incarnation = $4) AS owner, b.entry_id, b.body \
     FROM (VALUES (1)) one LEFT JOIN LATERAL \
         (SELECT x.entry_id, x.body FROM key_backup x WHERE x.slot = $1 AND x.user_id = $5 AND x.entry_id > $6 \
          AND x.body <> '' ORDER BY x.entry_id LIMIT $7) b ON true ORDER BY b.entry_id";

impl Store {
    /// The active devices of these users.
    pub async fn key_devices(&self, users: &[ServedUser]) -> Result<Vec<KeyDeviceRecord>, StoreError> {
        let rows = self.rows_of_users((Query::Keys, DEVICES), users, None).await?;
        let (mut active, mut closed) = (Vec::new(), BTreeMap::<_, BTreeSet<_>>::new());
        for (user, row) in &rows {
            // The outer join returns an all-NULL row for a user without devices.
            let Some(id) = row.try_get::<_, Option<Uuid>>(USER_COLUMNS)? else { continue };
            let address = DeviceAddress { user: *user, device: KeyDeviceId::from_bytes(id.into_bytes()) };
            if row.try_get(USER_COLUMNS + 7)? {
                active.push((address, row));
            } else {
                closed.entry(*user).or_default().insert(address.device);
            }
        }
        let closed = BTreeMap::from_iter(closed.into_iter().map(|(user, devices)| (user, id_of_all(&devices))));
        active.into_iter().map(|(address, row)| device(address, closed.get(&address.user).copied(), row)).collect()
    }

    /// The messages queued for the device after a position, in order, and whether there is more than `limit`. `None` if
    /// there is no such device.
    pub async fn key_messages(
        &self,
        slot: Slot,
        epoch: Epoch,
        to: DeviceAddress,
        after: QueuePosition,
        limit: u32,
    ) -> Result<Option<(Vec<DeviceMessageRecord>, bool)>, StoreError> {
        let (user, device) = (user_column(to.user), key_device_column(to.device));
        let (after, limit) = (position_column(after), i64::from(limit));
        let rows = self.read_keys(MESSAGES, slot, epoch, &[&user, &device, &after, &limit]).await?;
        let first = rows.first().ok_or(StoreError::Unreadable("queue"))?;
        let Some(newest) = first.try_get::<_, Option<i64>>(1)? else { return Ok(None) };
        let messages: Vec<DeviceMessageRecord> =
            rows.iter().filter_map(|row| message(row).transpose()).collect::<Result<_, _>>()?;
        let has_more = messages.last().is_some_and(|last| column(last.position.get()) < newest);
        Ok(Some((messages, has_more)))
    }

    /// `None` if the user has no key backup.
    pub async fn key_backup_header(
        &self,
        slot: Slot,
        epoch: Epoch,
        user: UserId,
    ) -> Result<Option<String>, StoreError> {
        let rows = self.read_keys(BACKUP_HEADER, slot, epoch, &[&user_column(user)]).await?;
        let row = rows.first().ok_or(StoreError::Unreadable("backup"))?;
        Ok(row.try_get::<_, Option<String>>(1)?.filter(|body| !body.is_empty()))
    }

    /// The entries with ids above `after`, in order, and whether there are more than `limit`.
    pub async fn key_backup_entries(
        &self,
        slot: Slot,
        epoch: Epoch,
        user: UserId,
        after: Option<&str>,
        limit: u32,
    ) -> Result<(Vec<BackupEntry>, bool), StoreError> {
        let (after, one_more) = (after.unwrap_or_default(), i64::from(limit) + 1);
        let rows = self.read_keys(BACKUP_ENTRIES, slot, epoch, &[&user_column(user), &after, &one_more]).await?;
        let mut entries = Vec::with_capacity(rows.len());
        for row in &rows {
            if let Some(id) = row.try_get::<_, Option<String>>(1)? {
                entries.push(BackupEntry { id, body: row.try_get(2)? });
            }
        }
        let has_more = entries.len() > limit as usize;
        entries.truncate(limit as usize);
        Ok((entries, has_more))
    }

    /// Runs a fence-checking query. Fails unless this node owns the slot, and otherwise returns at least one row.
    async fn read_keys(
        &self,
        sql: &str,
        slot: Slot,
        epoch: Epoch,
        what: &[&(dyn ToSql + Sync)],
    ) -> Result<Vec<Row>, StoreError> {
        let rows = self.ask(Query::Keys, sql, &self.claim(slot, epoch).and(what)).await?;
        match rows.first().ok_or(StoreError::Unreadable("keys"))?.try_get(0)? {
            true => Ok(rows),
            false => Err(StoreError::NotOwner),
        }
    }
}

pub(in crate::store) fn key_device_column(device: KeyDeviceId) -> Uuid {
    Uuid::from_bytes(device.to_bytes())
}

pub(in crate::store) fn device_message_column(id: DeviceMessageId) -> Uuid {
    Uuid::from_bytes(id.to_bytes())
}

/// Clamps a position supplied by a client, so that additions in SQL cannot overflow.
pub(in crate::store) fn position_column(position: QueuePosition) -> i64 {
    i64::try_from(position.get()).unwrap_or(i64::MAX).min(i64::MAX / 2)
}

/// One id for all of a user's former recovery devices. Their rows are never deleted, so it never has an earlier value.
fn id_of_all(devices: &BTreeSet<KeyDeviceId>) -> KeyDeviceId {
    let bytes = Vec::from_iter(devices.iter().flat_map(|it| it.to_bytes()));
    KeyDeviceId::of_recovery(digest(&SHA256, &bytes).as_ref())
}

fn device(
    address: DeviceAddress,
    closed_recovery: Option<KeyDeviceId>,
    row: &Row,
) -> Result<KeyDeviceRecord, StoreError> {
    let sign_in: Open<Option<SignIn>> = open(row, USER_COLUMNS + 6)?;
    Ok(KeyDeviceRecord {
        address,
        name: row.try_get(USER_COLUMNS + 1)?,
        identity_key: row.try_get(USER_COLUMNS + 2)?,
        signing_key: row.try_get(USER_COLUMNS + 3)?,
        signature: row.try_get(USER_COLUMNS + 4)?,
        one_time_keys: u32::try_from(row.try_get::<_, i32>(USER_COLUMNS + 5)?).unwrap_or(0),
        details: Open::new(KeyDeviceDetails { sign_in: sign_in.value(), closed_recovery }),
    })
}

/// Decodes a row of a device's queue.
fn message(row: &Row) -> Result<Option<DeviceMessageRecord>, StoreError> {
    let Some(position) = row.try_get::<_, Option<i64>>(2)? else { return Ok(None) };
    Ok(Some(DeviceMessageRecord {
        position: QueuePosition::new(counter(position)),
        id: DeviceMessageId::from_bytes(row.try_get::<_, Uuid>(3)?.into_bytes()),
        sender: user_from(row.try_get(4)?),
        sender_device: KeyDeviceId::from_bytes(row.try_get::<_, Uuid>(5)?.into_bytes()),
        body: row.try_get(6)?,
        created_at_ms: row.try_get(7)?,
    }))
}
