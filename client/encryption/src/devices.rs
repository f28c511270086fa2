//! Users' devices, and which of them are trusted.

use std::collections::{BTreeMap, BTreeSet};

use rusqlite::{Connection, OptionalExtension, Row, Transaction};
use tertulia_shard_map::{KeyDeviceId, UserId};
use vodozemac::Curve25519PublicKey;

use crate::{
    DeviceAddress, DeviceIds, DeviceKeys, Encryption, EncryptionError, Need,
    outbound::end_sessions_of,
    sign,
    sql::{Id, begin},
    statements::is_removed,
};

/// How long a user's device list is cached.
pub const FRESH_MS: i64 = 5 * 60 * 1_000;
/// Up to this many members, the members' device lists are fetched for each message. Otherwise only their ids are.
pub const SMALL_MEMBERS_MAX: usize = 20;
/// The delay before claiming a key again from a device that had none.
pub const CLAIM_AGAIN_MS: i64 = 60 * 1_000;
/// The most users, or devices, in one request.
const BATCH_MAX: usize = 100;
/// The most devices per user. Any further ones that the server lists are ignored.
pub const DEVICES_MAX: usize = 64;
/// The most devices of one user that are known only from their messages.
pub const NEVER_LISTED_MAX: u32 = 256;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DeviceState {
    /// Messages are encrypted for it.
    Known,
    /// Its user has removed it, or the server no longer lists it.
    Gone,
    /// Its keys have changed since it was first seen, or are not signed. No keys are sent to it or accepted from it.
    Refused,
}

/// A device of a user, as it was first seen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KnownDevice {
    pub address: DeviceAddress,
    pub name: Option<String>,
    pub identity_key: String,
    pub signing_key: String,
    pub state: DeviceState,
    /// When this device first saw it, as Unix time in milliseconds.
    pub seen_at_ms: i64,
}

/// The changes found by a query of users' devices.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Changes {
    /// Users whose devices changed, or who have a rejected device.
    pub users: BTreeSet<UserId>,
    /// Users who are no longer verified.
    pub unverified: Vec<UserId>,
}

const COLUMNS: &str = "user_id, device_id, name, identity_key, signing_key, state, seen_at_ms";

impl KnownDevice {
    fn read(row: &Row<'_>) -> rusqlite::Result<Self> {
        let (Id(user), Id(device)) = (row.get(0)?, row.get(1)?);
        Ok(Self {
            address: DeviceAddress { user, device },
            name: row.get(2)?,
            identity_key: row.get(3)?,
            signing_key: row.get(4)?,
            state: match row.get(5)? {
                1 => DeviceState::Known,
                2 => DeviceState::Gone,
                _ => DeviceState::Refused,
            },
            seen_at_ms: row.get(6)?,
        })
    }

    pub(crate) fn find(connection: &Connection, address: DeviceAddress) -> Result<Option<Self>, EncryptionError> {
        let find = format!("SELECT {COLUMNS} FROM encryption_devices WHERE user_id = ?1 AND device_id = ?2");
        let mut find = connection.prepare_cached(&find)?;
        Ok(find.query_row((Id(address.user), Id(address.device)), Self::read).optional()?)
    }

    /// Without the recovery device.
    pub(crate) fn of_user(connection: &Connection, user: UserId) -> Result<Vec<Self>, EncryptionError> {
        let list = format!(
            "SELECT {COLUMNS} FROM encryption_devices WHERE user_id = ?1 AND NOT is_recovery ORDER BY device_id"
        );
        let mut list = connection.prepare_cached(&list)?;
        Ok(list.query_map([Id(user)], Self::read)?.collect::<Result<_, _>>()?)
    }

    /// The recovery device that the server lists for a user.
    pub(crate) fn recovery(connection: &Connection, user: UserId) -> Result<Option<Self>, EncryptionError> {
        let find = format!("SELECT {COLUMNS} FROM encryption_devices WHERE user_id = ?1 AND is_recovery");
        Ok(connection.prepare_cached(&find)?.query_row([Id(user)], Self::read).optional()?)
    }
}

/// When a device was created, according to the timestamp in its id. The device chooses that id itself.
pub fn created_at_ms(device: KeyDeviceId) -> i64 {
    i64::try_from(device.to_u128() >> 80).unwrap_or(i64::MAX)
}

const fn state_column(state: DeviceState) -> i64 {
    match state {
        DeviceState::Known => 1,
        DeviceState::Gone => 2,
        DeviceState::Refused => 3,
    }
}

impl Encryption {
    /// A user's known devices, except this one.
    ///
    /// # Errors
    /// If the database fails.
    pub fn devices(&self, connection: &Connection, user: UserId) -> Result<Vec<KnownDevice>, EncryptionError> {
        KnownDevice::of_user(connection, user)
    }

    /// The request that must come before encrypting for all devices of these users.
    ///
    /// # Errors
    /// If the database fails.
    pub fn needs(&self, connection: &Connection, users: &[UserId], now_ms: i64) -> Result<Need, EncryptionError> {
        let mut looked = connection.prepare_cached("SELECT looked_at_ms FROM encryption_users WHERE user_id = ?1")?;
        let mut stale = Vec::new();
        for user in users {
            let at_ms: Option<i64> = looked.query_row([Id(*user)], |row| row.get(0)).optional()?;
            // The list is also stale if the clock was set back.
            if at_ms.is_none_or(|at_ms| !(at_ms..at_ms + FRESH_MS).contains(&now_ms)) && stale.len() < BATCH_MAX {
                stale.push(*user);
            }
        }
        if !stale.is_empty() {
            return Ok(Need::Devices(stale));
        }
        let without = "SELECT device_id FROM encryption_devices d WHERE user_id = ?1 AND state = 1 AND claimed_at_ms NOT BETWEEN ?2 AND ?3 \
                       AND (is_broken OR NOT EXISTS (SELECT 1 FROM encryption_olm s WHERE s.user_id = d.user_id AND s.device_id = d.device_id))";
        let mut without = connection.prepare_cached(without)?;
        let mut keys = Vec::new();
        for user in users {
            for device in without.query_map((Id(*user), now_ms - CLAIM_AGAIN_MS + 1, now_ms), |row| row.get(0))? {
                let Id(device) = device?;
                if keys.len() < BATCH_MAX {
                    keys.push(DeviceAddress { user: *user, device });
                }
            }
        }
        Ok(if keys.is_empty() { Need::Nothing } else { Need::Keys(keys) })
    }

    /// Marks this user's device list as stale, so that it is fetched before its next use.
    ///
    /// # Errors
    /// If the database fails.
    pub fn expire_device_list(&self, connection: &Connection, user: UserId) -> Result<(), EncryptionError> {
        // A negative time marks the list as stale. The time itself is kept, because it limits how far back a new device
        // is given keys.
        let again = "UPDATE encryption_users SET looked_at_ms = -abs(looked_at_ms) WHERE user_id = ?1";
        connection.prepare_cached(again)?.execute([Id(user)])?;
        Ok(())
    }

    /// Marks as stale each of these users' lists that differs from what the server lists now.
    ///
    /// # Errors
    /// If the database fails.
    pub fn expire_changed_lists(
        &self,
        connection: &mut Connection,
        users: &[UserId],
        listed: &[DeviceIds],
    ) -> Result<(), EncryptionError> {
        let listed = BTreeMap::from_iter(listed.iter().map(|it| (it.user_id, it)));
        let transaction = begin(connection)?;
        for &user in users {
            let known = "SELECT device_id FROM encryption_devices WHERE user_id = ?1 AND state = 1";
            let mut known = transaction.prepare_cached(known)?;
            let known: BTreeSet<KeyDeviceId> =
                known.query_map([Id(user)], |row| row.get(0).map(|Id(id)| id))?.collect::<Result<_, _>>()?;
            let listed = listed.get(&user);
            let ids = listed.into_iter().flat_map(|it| &it.device_ids).copied();
            if known != ids.filter(|&device| DeviceAddress { user, device } != self.address).collect()
                || closed_recovery(&transaction, user)? != listed.and_then(|it| it.closed_recovery_id)
            {
                self.expire_device_list(&transaction, user)?;
            }
        }
        Ok(transaction.commit()?)
    }

    /// Records the server's complete device lists of these users.
    ///
    /// # Errors
    /// If the database fails.
    pub fn store_device_lists(
        &self,
        connection: &mut Connection,
        users: &[UserId],
        devices: &[DeviceKeys],
        now_ms: i64,
    ) -> Result<Changes, EncryptionError> {
        let transaction = begin(connection)?;
        let mut changes = Changes::default();
        for user in users {
            let named = devices.iter().filter(|it| it.user_id == *user && it.address() != self.address);
            let mut current: BTreeMap<KeyDeviceId, &DeviceKeys> = BTreeMap::new();
            for keys in named.clone().take(DEVICES_MAX).filter(|it| !it.device_id.is_recovery()) {
                if !is_removed(&transaction, *user, &keys.signing_key)? {
                    current.insert(keys.device_id, keys);
                }
            }
            let recovery = named.into_iter().find(|it| it.device_id.is_recovery());
            let has_other_recovery = store_recovery(&transaction, *user, recovery, now_ms)?;
            if store_device_list(&transaction, *user, &current, now_ms)? || has_other_recovery {
                changes.users.insert(*user);
            }
            let closed = devices.iter().find(|it| it.user_id == *user).and_then(|it| it.closed_recovery_id);
            if store_closed_recovery(&transaction, *user, closed)? {
                // Between two lists, they may have set up recovery, restored sessions on a new device, and removed that.
                end_sessions_of(&transaction, *user, self.user())?;
            }
        }
        if !changes.users.is_empty() {
            changes.unverified = self.forget_wrong_numbers(&transaction)?;
        }
        transaction.commit()?;
        Ok(changes)
    }

    /// Records a device that has sent this one a message but is not in the server's list, as after its sign-out. It is
    /// stored as `Gone`, so it gets no keys and is not verified. Returns false if it has not signed its keys, or
    /// another device has removed it.
    pub(crate) fn meet_unlisted(
        &self,
        transaction: &Transaction<'_>,
        keys: &DeviceKeys,
        now_ms: i64,
    ) -> Result<bool, EncryptionError> {
        let user = keys.user_id;
        if !is_valid(keys) || is_removed(transaction, user, &keys.signing_key)? {
            return Ok(false);
        }
        let put = "INSERT INTO encryption_devices (user_id, device_id, identity_key, signing_key, state, seen_at_ms, absent_at_ms, was_gone, was_never_listed) \
                   SELECT ?1, ?2, ?3, ?4, 2, ?5, ?5, 1, 1 WHERE (SELECT count(*) FROM encryption_devices WHERE user_id = ?1 AND was_never_listed) < ?6";
        let values = (Id(user), Id(keys.device_id), &keys.identity_key, &keys.signing_key, now_ms, NEVER_LISTED_MAX);
        if transaction.prepare_cached(put)?.execute(values)? == 0 {
            return Ok(false);
        }
        self.doubt_numbers(transaction, user)?;
        Ok(true)
    }
}

/// Stores a user's recovery device. There is one at a time, and nothing is kept of an earlier one. Returns whether it
/// has changed.
fn store_recovery(
    transaction: &Transaction<'_>,
    user: UserId,
    listed: Option<&DeviceKeys>,
    now_ms: i64,
) -> Result<bool, EncryptionError> {
    let held = KnownDevice::recovery(transaction, user)?;
    if let (Some(held), Some(keys)) = (&held, listed)
        && held.address == keys.address()
    {
        let refuse = "UPDATE encryption_devices SET state = 3 WHERE user_id = ?1 AND is_recovery AND state <> 3";
        return Ok(!is_same(held, keys) && transaction.prepare_cached(refuse)?.execute([Id(user)])? > 0);
    }
    if let Some(held) = &held {
        for table in ["encryption_devices", "encryption_olm", "encryption_queue"] {
            let forget = format!("DELETE FROM {table} WHERE user_id = ?1 AND device_id = ?2");
            transaction.execute(&forget, (Id(user), Id(held.address.device)))?;
        }
    }
    if let Some(keys) = listed {
        let put = "INSERT INTO encryption_devices (user_id, device_id, identity_key, signing_key, state, seen_at_ms, absent_at_ms, is_recovery) \
                   VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?6, 1)";
        let state = state_column(if is_valid(keys) { DeviceState::Known } else { DeviceState::Refused });
        let values = (Id(user), Id(keys.device_id), &keys.identity_key, &keys.signing_key, state, now_ms);
        transaction.prepare_cached(put)?.execute(values)?;
    }
    Ok(held.is_some() || listed.is_some())
}

fn closed_recovery(connection: &Connection, user: UserId) -> Result<Option<KeyDeviceId>, EncryptionError> {
    let closed = "SELECT (SELECT closed_recovery_id FROM encryption_users WHERE user_id = ?1)";
    let closed: Option<Id<KeyDeviceId>> = connection.prepare_cached(closed)?.query_row([Id(user)], |row| row.get(0))?;
    Ok(closed.map(|Id(id)| id))
}

/// Returns whether it has changed.
fn store_closed_recovery(
    transaction: &Transaction<'_>,
    user: UserId,
    listed: Option<KeyDeviceId>,
) -> Result<bool, EncryptionError> {
    let put = "UPDATE encryption_users SET closed_recovery_id = ?2 WHERE user_id = ?1 AND closed_recovery_id IS NOT ?2";
    Ok(transaction.prepare_cached(put)?.execute((Id(user), listed.map(Id)))? > 0)
}

/// Stores one user's device list. Returns whether it has changed.
fn store_device_list(
    transaction: &Transaction<'_>,
    user: UserId,
    named: &BTreeMap<KeyDeviceId, &DeviceKeys>,
    now_ms: i64,
) -> Result<bool, EncryptionError> {
    let looked = "SELECT abs(looked_at_ms) FROM encryption_users WHERE user_id = ?1";
    let last_ms: Option<i64> =
        transaction.prepare_cached(looked)?.query_row([Id(user)], |row| row.get(0)).optional()?;
    let before: BTreeMap<KeyDeviceId, KnownDevice> =
        KnownDevice::of_user(transaction, user)?.into_iter().map(|it| (it.address.device, it)).collect();
    let mut is_changed = false;
    for (device, keys) in named {
        let state = match before.get(device) {
            Some(known) if known.state == DeviceState::Refused => continue,
            Some(known) if !is_same(known, keys) => DeviceState::Refused,
            None if !is_valid(keys) => DeviceState::Refused,
            _ => DeviceState::Known,
        };
        is_changed |= before.get(device).is_none_or(|known| known.state != state);
        // A verified user's new device is contacted at once, so that it knows this device and can notify it of a
        // removal.
        let put = "INSERT INTO encryption_devices (user_id, device_id, name, identity_key, signing_key, state, seen_at_ms, absent_at_ms, told) \
                   VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, -EXISTS (SELECT 1 FROM encryption_compared WHERE other_id = ?1)) \
                   ON CONFLICT (user_id, device_id) DO UPDATE SET name = excluded.name, \
                   absent_at_ms = CASE WHEN state = 2 THEN excluded.absent_at_ms ELSE absent_at_ms END, state = excluded.state";
        transaction.prepare_cached(put)?.execute((
            Id(user),
            Id(*device),
            &keys.name,
            &keys.identity_key,
            &keys.signing_key,
            state_column(state),
            now_ms,
            last_ms.unwrap_or(now_ms),
        ))?;
    }
    for (device, known) in &before {
        if known.state == DeviceState::Known && !named.contains_key(device) {
            is_changed = true;
            let address = (Id(user), Id(*device));
            let gone =
                "UPDATE encryption_devices SET state = 2, was_gone = 1, told = 0 WHERE user_id = ?1 AND device_id = ?2";
            transaction.prepare_cached(gone)?.execute(address)?;
            let unsent = "DELETE FROM encryption_queue WHERE user_id = ?1 AND device_id = ?2";
            transaction.prepare_cached(unsent)?.execute(address)?;
        }
    }
    let looked = "INSERT INTO encryption_users (user_id, looked_at_ms) VALUES (?1, ?2) \
                  ON CONFLICT (user_id) DO UPDATE SET looked_at_ms = excluded.looked_at_ms";
    transaction.prepare_cached(looked)?.execute((Id(user), now_ms))?;
    Ok(is_changed)
}

fn is_same(known: &KnownDevice, keys: &DeviceKeys) -> bool {
    known.identity_key == keys.identity_key && known.signing_key == keys.signing_key
}

/// Whether the keys are well-formed and signed by the device itself.
fn is_valid(keys: &DeviceKeys) -> bool {
    let signed = sign::device(keys.address(), &keys.identity_key, &keys.signing_key);
    Curve25519PublicKey::from_base64(&keys.identity_key).is_ok()
        && sign::is_signed(&signed, &keys.signing_key, &keys.signature)
}
