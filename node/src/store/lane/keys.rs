//! Commits devices with keys, their queues, and backups. These writes are idempotent, except that a repeated claim
//! takes other keys.

use std::iter::repeat_n;

use tertulia_shard_map::{Epoch, Slot, UserId};
use tertulia_wire::{
    cluster::{
        BackupEntry, ClaimedKey, ClaimedKind, DeviceAddress, KeysWrite, KeysWritten, NewDeviceMessage, PutKeyDevice,
        SentToDevice, SignedKey,
    },
    limits::{BACKUP_ENTRIES_MAX, KEY_DEVICES_EVER_MAX, KEY_DEVICES_MAX, ONE_TIME_KEYS_MAX},
};
use tokio_postgres::{Row, types::ToSql};

use super::{LaneConnection, collect, fence_columns};
use crate::store::{
    StoreError,
    features::keys::{device_message_column, key_device_column, position_column},
    slot_column, user_column,
};

const PUT_DEVICES: &str = "SELECT * FROM publish_key_devices($1,$2,$3,$4,$5,$6, \
     $7,$8,$9,$10,$11,$12,$13,$14,$15,$16, $17,$18,$19,$20, $21,$22,$23, $24)";
const REMOVE_DEVICES: &str = "SELECT * FROM remove_key_devices($1,$2,$3,$4,$5,$6, $7,$8,$9)";
const CLAIM: &str = "SELECT * FROM claim_keys_for($1,$2,$3,$4,$5,$6, $7,$8,$9,$10,$11,$12)";
const SEND: &str = "SELECT * FROM send_key_messages($1,$2,$3,$4,$5,$6, $7,$8,$9,$10,$11,$12,$13,$14)";
const ACKNOWLEDGE: &str = "SELECT * FROM acknowledge_key_messages($1,$2,$3,$4,$5,$6, $7,$8,$9,$10)";
const PUT_BACKUPS: &str = "SELECT * FROM put_key_backups($1,$2,$3,$4,$5,$6, $7,$8,$9, $10,$11,$12,$13,$14,$15)";
const UPDATE_BACKUPS: &str = "SELECT * FROM change_key_backups($1,$2,$3,$4,$5,$6, $7,$8,$9,$10, $11,$12,$13,$14, $15)";
const EMPTY_BACKUPS: &str = "SELECT * FROM empty_key_backups($1,$2,$3,$4,$5,$6, $7,$8,$9,$10)";

/// The most backup entries that one commit empties.
const EMPTIED_AT_ONCE: i64 = 2_000;

/// The result of one write.
#[derive(Debug, PartialEq, Eq)]
pub struct KeysKept {
    pub outcome: Result<KeysWritten, KeyWriteRefused>,
    /// Devices for which a message waits now.
    pub waiting: Vec<DeviceAddress>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum KeyWriteRefused {
    #[error("the id belongs to another device or to a removed one, or the backup has another header")]
    Conflict,
    #[error("no such device")]
    NotFound,
    #[error("limit reached: {0}")]
    LimitReached(KeyLimit),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum KeyLimit {
    #[error(
        "too many devices: remove one first (a user can have at most {KEY_DEVICES_MAX}, \
         or {KEY_DEVICES_EVER_MAX} including removed ones)"
    )]
    Devices,
    #[error("a device can have at most {ONE_TIME_KEYS_MAX} unclaimed one-time keys")]
    OneTimeKeys,
    #[error("a backup can have at most {BACKUP_ENTRIES_MAX} entries")]
    BackupEntries,
}

/// A request for devices' one-time keys, to start encrypted sessions with them.
struct Claim<'a> {
    /// The requesting user.
    claimer: UserId,
    devices: &'a [DeviceAddress],
    /// The devices that hand out their fallback key instead of a one-time key.
    spared: &'a [DeviceAddress],
}

/// A write to a backup that counts only if its header is `if_header`.
struct BackupUpdate<'a> {
    user: UserId,
    if_header: &'a str,
    header: Option<&'a str>,
    entries: &'a [BackupEntry],
    keeps_queue: bool,
}

impl LaneConnection {
    /// Commits writes of one kind, and returns their results in order. `slots` lists each slot once.
    pub async fn write_keys(
        &mut self,
        slots: &[(Slot, Epoch)],
        writes: &[(Slot, &KeysWrite)],
        now_ms: i64,
    ) -> Result<Vec<KeysKept>, StoreError> {
        macro_rules! each {
            ($pattern:pat => $value:expr) => {
                writes
                    .iter()
                    .filter_map(|(slot, write)| match write {
                        $pattern => Some((*slot, $value)),
                        _ => None,
                    })
                    .collect::<Vec<_>>()
            };
        }
        match writes.first() {
            None => Ok(Vec::new()),
            Some((_, KeysWrite::PutDevice(_))) => self.put_devices(slots, &each!(KeysWrite::PutDevice(it) => it)).await,
            Some((_, KeysWrite::RemoveDevice(_))) => {
                self.remove_devices(slots, &each!(KeysWrite::RemoveDevice(it) => *it)).await
            }
            Some((_, KeysWrite::ClaimFor { .. })) => {
                let claims = each!(KeysWrite::ClaimFor { claimer, devices, spared, .. } => Claim { claimer: *claimer, devices, spared });
                self.claim(slots, &claims).await
            }
            Some((_, KeysWrite::Send { .. })) => {
                let sends = each!(KeysWrite::Send { sender, messages, .. } => (*sender, messages.as_slice()));
                self.send(slots, &sends, now_ms).await
            }
            Some((_, KeysWrite::Acknowledge { .. })) => {
                let up_to = each!(KeysWrite::Acknowledge { to, up_to } => (*to, position_column(*up_to)));
                self.acknowledge(slots, &up_to).await
            }
            Some((_, KeysWrite::PutBackupHeader { .. })) => {
                let headers = each!(KeysWrite::PutBackupHeader { user, body } => (*user, body.as_str()));
                self.put_backups(slots, &headers, &[]).await?;
                Ok(headers.iter().map(|_| KeysKept::done(KeysWritten::PutBackupHeader)).collect())
            }
            Some((_, KeysWrite::PutBackupEntries { .. })) => {
                let entries = each!(KeysWrite::PutBackupEntries { user, entries } => (*user, entries.as_slice()));
                self.put_backups(slots, &[], &entries).await
            }
            Some((_, KeysWrite::UpdateBackup { .. })) => {
                let updates = each!(KeysWrite::UpdateBackup { user, if_header, header, entries, keeps_queue } => BackupUpdate { user: *user, if_header, header: header.as_deref(), entries, keeps_queue: *keeps_queue });
                self.update_backups(slots, &updates).await
            }
            Some((_, KeysWrite::EmptyBackup { .. })) => {
                let emptied = each!(KeysWrite::EmptyBackup { user, after } => (*user, after.as_deref()));
                self.empty_backups(slots, &emptied).await
            }
        }
    }

    async fn put_devices(
        &mut self,
        slots: &[(Slot, Epoch)],
        devices: &[(Slot, &PutKeyDevice)],
    ) -> Result<Vec<KeysKept>, StoreError> {
        let fallback = |of: fn(&SignedKey) -> &str| collect(devices, |it| it.1.fallback_key.as_ref().map(of));
        let numbered = (1_i64..).zip(devices);
        let keys: Vec<(i64, &SignedKey)> =
            numbered.flat_map(|(number, it)| it.1.one_time_keys.iter().map(move |key| (number, key))).collect();
        let max = |limit: usize| i64::try_from(limit).unwrap_or(i64::MAX);
        let rows = self
            .fenced(
                PUT_DEVICES,
                slots,
                &[
                    &collect(devices, |it| slot_column(it.0)),
                    &collect(devices, |it| user_column(it.1.address.user)),
                    &collect(devices, |it| key_device_column(it.1.address.device)),
                    &collect(devices, |it| it.1.name.as_deref()),
                    &collect(devices, |it| it.1.identity_key.as_str()),
                    &collect(devices, |it| it.1.signing_key.as_str()),
                    &collect(devices, |it| it.1.signature.as_str()),
                    &fallback(|key| &key.id),
                    &fallback(|key| &key.key),
                    &fallback(|key| &key.signature),
                    &collect(&keys, |key| key.0),
                    &collect(&keys, |key| key.1.id.as_str()),
                    &collect(&keys, |key| key.1.key.as_str()),
                    &collect(&keys, |key| key.1.signature.as_str()),
                    &max(KEY_DEVICES_MAX),
                    &max(KEY_DEVICES_EVER_MAX),
                    &max(ONE_TIME_KEYS_MAX),
                    &collect(devices, |it| it.1.sign_in.bytes()),
                ],
            )
            .await?;
        let kept = |row: &Row| {
            let one_time_keys = u32::try_from(row.try_get::<_, i32>(1)?).unwrap_or(0);
            Ok(match row.try_get::<_, i16>(0)? {
                0 => KeysKept::done(KeysWritten::PutDevice { one_time_keys }),
                1 => KeysKept::refused(KeyWriteRefused::Conflict),
                2 => KeysKept::refused(KeyWriteRefused::LimitReached(KeyLimit::Devices)),
                _ => KeysKept::refused(KeyWriteRefused::LimitReached(KeyLimit::OneTimeKeys)),
            })
        };
        rows.iter().map(kept).collect()
    }

    async fn remove_devices(
        &mut self,
        slots: &[(Slot, Epoch)],
        devices: &[(Slot, DeviceAddress)],
    ) -> Result<Vec<KeysKept>, StoreError> {
        let columns: [&(dyn ToSql + Sync); 3] = [
            &collect(devices, |it| slot_column(it.0)),
            &collect(devices, |it| user_column(it.1.user)),
            &collect(devices, |it| key_device_column(it.1.device)),
        ];
        let rows = self.fenced(REMOVE_DEVICES, slots, &columns).await?;
        rows.iter().map(|row| KeysKept::if_there(row, KeysWritten::RemoveDevice)).collect()
    }

    async fn claim(
        &mut self,
        slots: &[(Slot, Epoch)],
        claims: &[(Slot, Claim<'_>)],
    ) -> Result<Vec<KeysKept>, StoreError> {
        let devices: Vec<(Slot, DeviceAddress, &Claim<'_>)> =
            claims.iter().flat_map(|(slot, claim)| claim.devices.iter().map(move |it| (*slot, *it, claim))).collect();
        let remembered = i64::try_from(ONE_TIME_KEYS_MAX).unwrap_or(i64::MAX);
        let columns: [&(dyn ToSql + Sync); 6] = [
            &collect(&devices, |it| slot_column(it.0)),
            &collect(&devices, |it| user_column(it.1.user)),
            &collect(&devices, |it| key_device_column(it.1.device)),
            &collect(&devices, |it| user_column(it.2.claimer)),
            &collect(&devices, |it| it.2.spared.contains(&it.1)),
            &remembered,
        ];
        let rows = self.fenced(CLAIM, slots, &columns).await?;
        let mut found = rows.iter().zip(&devices).map(|(row, (_, address, _))| claimed(row, *address));
        let of_claim = |devices: &[DeviceAddress]| {
            let keys = found.by_ref().take(devices.len()).filter_map(Result::transpose).collect::<Result<_, _>>()?;
            Ok(KeysKept::done(KeysWritten::Claim(keys)))
        };
        claims.iter().map(|(_, claim)| claim.devices).map(of_claim).collect()
    }

    async fn send(
        &mut self,
        slots: &[(Slot, Epoch)],
        sends: &[(Slot, (UserId, &[NewDeviceMessage]))],
        now_ms: i64,
    ) -> Result<Vec<KeysKept>, StoreError> {
        let messages: Vec<(Slot, UserId, &NewDeviceMessage)> = sends
            .iter()
            .flat_map(|(slot, (sender, messages))| messages.iter().map(|message| (*slot, *sender, message)))
            .collect();
        let columns: [&(dyn ToSql + Sync); 8] = [
            &collect(&messages, |it| slot_column(it.0)),
            &collect(&messages, |it| user_column(it.2.to.user)),
            &collect(&messages, |it| key_device_column(it.2.to.device)),
            &collect(&messages, |it| device_message_column(it.2.id)),
            &collect(&messages, |it| user_column(it.1)),
            &collect(&messages, |it| key_device_column(it.2.sender_device)),
            &collect(&messages, |it| it.2.body.as_str()),
            &repeat_n(now_ms, messages.len()).collect::<Vec<_>>(),
        ];
        let rows = self.fenced(SEND, slots, &columns).await?;
        let mut sent = rows.iter();
        let of_send = |messages: &[NewDeviceMessage]| {
            let (mut results, mut waiting) = (Vec::with_capacity(messages.len()), Vec::new());
            for (message, row) in messages.iter().zip(sent.by_ref()) {
                results.push(match row.try_get::<_, i16>(0)? {
                    0 => SentToDevice::Ok,
                    1 => SentToDevice::NotFound,
                    _ => SentToDevice::LimitReached,
                });
                if row.try_get(1)? && !waiting.contains(&message.to) {
                    waiting.push(message.to);
                }
            }
            Ok(KeysKept { outcome: Ok(KeysWritten::Send(results)), waiting })
        };
        sends.iter().map(|(_, (_, messages))| *messages).map(of_send).collect()
    }

    async fn acknowledge(
        &mut self,
        slots: &[(Slot, Epoch)],
        devices: &[(Slot, (DeviceAddress, i64))],
    ) -> Result<Vec<KeysKept>, StoreError> {
        let columns: [&(dyn ToSql + Sync); 4] = [
            &collect(devices, |it| slot_column(it.0)),
            &collect(devices, |it| user_column(it.1.0.user)),
            &collect(devices, |it| key_device_column(it.1.0.device)),
            &collect(devices, |it| it.1.1),
        ];
        let rows = self.fenced(ACKNOWLEDGE, slots, &columns).await?;
        rows.iter().map(|row| KeysKept::if_there(row, KeysWritten::Acknowledge)).collect()
    }

    /// Stores backup headers and entries. Returns a result for each of `requests`.
    async fn put_backups(
        &mut self,
        slots: &[(Slot, Epoch)],
        headers: &[(Slot, (UserId, &str))],
        requests: &[(Slot, (UserId, &[BackupEntry]))],
    ) -> Result<Vec<KeysKept>, StoreError> {
        let numbered = (1_i64..).zip(requests);
        let entries: Vec<(i64, Slot, UserId, &BackupEntry)> = numbered
            .flat_map(|(number, (slot, (user, entries)))| entries.iter().map(move |it| (number, *slot, *user, it)))
            .collect();
        let entries_max = i64::try_from(BACKUP_ENTRIES_MAX).unwrap_or(i64::MAX);
        let columns: [&(dyn ToSql + Sync); 9] = [
            &collect(headers, |it| slot_column(it.0)),
            &collect(headers, |it| user_column(it.1.0)),
            &collect(headers, |it| it.1.1),
            &collect(&entries, |it| it.0),
            &collect(&entries, |it| slot_column(it.1)),
            &collect(&entries, |it| user_column(it.2)),
            &collect(&entries, |it| it.3.id.as_str()),
            &collect(&entries, |it| it.3.body.as_str()),
            &entries_max,
        ];
        let rows = self.fenced(PUT_BACKUPS, slots, &columns).await?;
        let kept = |row: &Row| {
            Ok(match row.try_get(0)? {
                true => KeysKept::done(KeysWritten::PutBackupEntries),
                false => KeysKept::refused(KeyWriteRefused::LimitReached(KeyLimit::BackupEntries)),
            })
        };
        rows.iter().map(kept).collect()
    }

    async fn update_backups(
        &mut self,
        slots: &[(Slot, Epoch)],
        updates: &[(Slot, BackupUpdate<'_>)],
    ) -> Result<Vec<KeysKept>, StoreError> {
        let numbered = (1_i64..).zip(updates);
        let entries: Vec<(i64, &BackupEntry)> =
            numbered.flat_map(|(number, it)| it.1.entries.iter().map(move |entry| (number, entry))).collect();
        let entries_max = i64::try_from(BACKUP_ENTRIES_MAX).unwrap_or(i64::MAX);
        let columns: [&(dyn ToSql + Sync); 9] = [
            &collect(updates, |it| slot_column(it.0)),
            &collect(updates, |it| user_column(it.1.user)),
            &collect(updates, |it| it.1.if_header),
            &collect(updates, |it| it.1.header),
            &collect(&entries, |it| it.0),
            &collect(&entries, |it| it.1.id.as_str()),
            &collect(&entries, |it| it.1.body.as_str()),
            &entries_max,
            &collect(updates, |it| it.1.keeps_queue),
        ];
        let rows = self.fenced(UPDATE_BACKUPS, slots, &columns).await?;
        let kept = |row: &Row| {
            Ok(match row.try_get::<_, i16>(0)? {
                0 => KeysKept::done(KeysWritten::UpdateBackup),
                1 => KeysKept::refused(KeyWriteRefused::Conflict),
                _ => KeysKept::refused(KeyWriteRefused::LimitReached(KeyLimit::BackupEntries)),
            })
        };
        rows.iter().map(kept).collect()
    }

    async fn empty_backups(
        &mut self,
        slots: &[(Slot, Epoch)],
        backups: &[(Slot, (UserId, Option<&str>))],
    ) -> Result<Vec<KeysKept>, StoreError> {
        let columns: [&(dyn ToSql + Sync); 4] = [
            &collect(backups, |it| slot_column(it.0)),
            &collect(backups, |it| user_column(it.1.0)),
            &collect(backups, |it| it.1.1.unwrap_or_default()),
            &EMPTIED_AT_ONCE,
        ];
        let rows = self.fenced(EMPTY_BACKUPS, slots, &columns).await?;
        rows.iter().map(|row| Ok(KeysKept::done(KeysWritten::EmptyBackup { next: row.try_get(0)? }))).collect()
    }

    async fn fenced(
        &mut self,
        sql: &'static str,
        slots: &[(Slot, Epoch)],
        columns: &[&(dyn ToSql + Sync)],
    ) -> Result<Vec<Row>, StoreError> {
        let (node, incarnation) = self.store.writer_columns();
        let (lane, token) = (self.id.0, self.token);
        let (slots, epochs) = fence_columns(slots);
        let mut params: Vec<&(dyn ToSql + Sync)> = vec![&node, &lane, &incarnation, &token, &slots, &epochs];
        params.extend(columns);
        self.ask(sql, &params).await
    }
}

impl KeysKept {
    const fn done(written: KeysWritten) -> Self {
        Self { outcome: Ok(written), waiting: Vec::new() }
    }

    const fn refused(why: KeyWriteRefused) -> Self {
        Self { outcome: Err(why), waiting: Vec::new() }
    }

    fn if_there(row: &Row, written: KeysWritten) -> Result<Self, StoreError> {
        Ok(match row.try_get(0)? {
            true => Self::done(written),
            false => Self::refused(KeyWriteRefused::NotFound),
        })
    }
}

/// `None` if the device has no key to claim.
fn claimed(row: &Row, address: DeviceAddress) -> Result<Option<ClaimedKey>, StoreError> {
    let Some(id) = row.try_get::<_, Option<String>>(0)? else { return Ok(None) };
    let key = SignedKey { id, key: row.try_get(1)?, signature: row.try_get(2)? };
    let kind = if row.try_get(3)? { ClaimedKind::Fallback } else { ClaimedKind::OneTime };
    Ok(Some(ClaimedKey { address, key, kind }))
}
