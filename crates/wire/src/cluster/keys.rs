//! Calls for end-to-end encryption: devices' public keys, messages queued for a device, and the key backup. The cluster
//! treats all of it as opaque text, and checks only the length of keys.

use std::{collections::HashSet, fmt};

use base64::{Engine as _, prelude::BASE64_STANDARD_NO_PAD};
use serde::{Deserialize, Serialize};
use tertulia_shard_map::{DeviceMessageId, KeyDeviceId, QueuePosition, ShardMap, Slot, UserId};

use super::{KeysRead, KeysWrite};
use crate::limits::{
    BACKUP_ENTRIES_AT_ONCE_MAX, BACKUP_ENTRY_BYTES, BACKUP_ENTRY_ID_BYTES, BACKUP_HEADER_BYTES, DEVICE_MESSAGE_BYTES,
    DEVICE_MESSAGES_MAX, KEY_BYTES, KEY_ID_BYTES, KEYS_CLAIM_DEVICES_MAX, KEYS_QUERY_USERS_MAX, NAME_BYTES,
    ONE_TIME_KEYS_MAX,
};
use crate::{Open, SignIn, client::is_blank};

/// The length of both Curve25519 and Ed25519 keys.
const CURVE_KEY_BYTES: usize = 32;
const ED25519_SIGNATURE_BYTES: usize = 64;

/// A public key with its id, signed by its device.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignedKey {
    pub id: String,
    pub key: String,
    pub signature: String,
}

/// Identifies a user's device.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct DeviceAddress {
    pub user: UserId,
    pub device: KeyDeviceId,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyDeviceRecord {
    pub address: DeviceAddress,
    pub name: Option<String>,
    pub identity_key: String,
    pub signing_key: String,
    pub signature: String,
    /// The number of unclaimed one-time keys.
    pub one_time_keys: u32,
    #[serde(default, skip_serializing_if = "Open::is_empty")]
    pub details: Open<KeyDeviceDetails>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct KeyDeviceDetails {
    /// The sign-in with which the device last published its keys.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sign_in: Option<SignIn>,
    /// An id that changes whenever a recovery device of its user is closed or erased.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub closed_recovery: Option<KeyDeviceId>,
}

/// Creates a device or adds keys to it. Fields that are `None` keep their values.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PutKeyDevice {
    pub address: DeviceAddress,
    pub name: Option<String>,
    /// Never changes, like the signing key.
    pub identity_key: String,
    pub signing_key: String,
    pub signature: String,
    /// Keys with an id that the device has, or had recently, are skipped.
    pub one_time_keys: Vec<SignedKey>,
    pub fallback_key: Option<SignedKey>,
    /// The sign-in of the caller's token.
    #[serde(default, skip_serializing_if = "Open::is_empty")]
    pub sign_in: Open<Option<SignIn>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClaimedKind {
    /// A key that is handed out only once.
    OneTime,
    /// The device's reusable key, handed out when no one-time keys are left.
    Fallback,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClaimedKey {
    pub address: DeviceAddress,
    pub key: SignedKey,
    pub kind: ClaimedKind,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewDeviceMessage {
    pub id: DeviceMessageId,
    pub to: DeviceAddress,
    /// The sending device, as claimed by the sender.
    pub sender_device: KeyDeviceId,
    pub body: String,
}

/// Omits the body, to keep it out of logs.
impl fmt::Debug for NewDeviceMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NewDeviceMessage").field("id", &self.id).field("to", &self.to).finish_non_exhaustive()
    }
}

/// What became of a message to a device.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum SentToDevice {
    /// The message is queued, was queued already, or was dropped because the user has blocked the sender.
    Ok,
    /// No such device.
    NotFound,
    /// The device's queue is full.
    LimitReached,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceMessageRecord {
    pub position: QueuePosition,
    pub id: DeviceMessageId,
    pub sender: UserId,
    pub sender_device: KeyDeviceId,
    pub body: String,
    pub created_at_ms: i64,
}

/// Omits the body, to keep it out of logs.
impl fmt::Debug for DeviceMessageRecord {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DeviceMessageRecord")
            .field("position", &self.position)
            .field("id", &self.id)
            .finish_non_exhaustive()
    }
}

/// One entry of a backup of keys.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupEntry {
    pub id: String,
    pub body: String,
}

/// Omits the body, to keep it out of logs.
impl fmt::Debug for BackupEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("BackupEntry").field("id", &self.id).finish_non_exhaustive()
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeysFound {
    Devices(Vec<KeyDeviceRecord>),
    Messages { messages: Vec<DeviceMessageRecord>, has_more: bool },
    BackupHeader(Option<String>),
    BackupEntries { entries: Vec<BackupEntry>, has_more: bool },
}

/// The result of a durably committed write.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeysWritten {
    /// How many one-time keys nobody has claimed yet.
    PutDevice {
        one_time_keys: u32,
    },
    RemoveDevice,
    /// The claimed keys. Devices without any are omitted.
    Claim(Vec<ClaimedKey>),
    /// In the order of the call.
    Send(Vec<SentToDevice>),
    Acknowledge,
    PutBackupHeader,
    PutBackupEntries,
    /// The last of the entries that were emptied; `None` if no more remain.
    EmptyBackup {
        next: Option<String>,
    },
    UpdateBackup,
}

/// Key data that exceeds a limit or is not storable text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum InvalidKeys {
    #[error("`{field}`: expected 1 to {max_bytes} printable ASCII characters")]
    Text { field: &'static str, max_bytes: usize },
    #[error("`{field}`: expected {bytes} bytes in base64, because the identity key is a Curve25519 key")]
    Length { field: &'static str, bytes: usize },
    #[error("`name`: expected visible text of at most {NAME_BYTES} bytes, without control characters")]
    Name,
    #[error("`{field}`: expected {least} to {most} items")]
    Count { field: &'static str, least: usize, most: usize },
    #[error("`{field}`: duplicate id; ids must be unique")]
    Twice { field: &'static str },
    #[error("`{field}`: expected at most {max}", max = i64::MAX)]
    OutOfRange { field: &'static str },
}

impl KeysRead {
    /// The slot of the data, or `None` if it spans several.
    pub fn slot(&self, map: &ShardMap) -> Option<Slot> {
        match self {
            Self::Devices { slot, users } => of_one_slot(map, *slot, users.iter().copied()),
            Self::Messages { to, .. } => Some(map.slot_of_user(to.user)),
            Self::BackupHeader { user } | Self::BackupEntries { user, .. } => Some(map.slot_of_user(*user)),
        }
    }

    /// Checks that a store can run the read.
    pub fn validate(&self) -> Result<(), InvalidKeys> {
        match self {
            Self::Devices { users, .. } => count("user_ids", users.len(), 1, KEYS_QUERY_USERS_MAX),
            Self::Messages { after, .. } => in_range("after", *after),
            Self::BackupEntries { after: Some(after), .. } => text("after", after, BACKUP_ENTRY_ID_BYTES),
            Self::BackupHeader { .. } | Self::BackupEntries { after: None, .. } => Ok(()),
        }
    }
}

impl KeysWrite {
    /// The slot of the data, or `None` if it spans several.
    pub fn slot(&self, map: &ShardMap) -> Option<Slot> {
        match self {
            Self::PutDevice(put) => Some(map.slot_of_user(put.address.user)),
            Self::RemoveDevice(it) | Self::Acknowledge { to: it, .. } => Some(map.slot_of_user(it.user)),
            Self::ClaimFor { slot, devices, .. } => of_one_slot(map, *slot, devices.iter().map(|it| it.user)),
            Self::Send { slot, messages, .. } => of_one_slot(map, *slot, messages.iter().map(|it| it.to.user)),
            Self::PutBackupHeader { user, .. }
            | Self::PutBackupEntries { user, .. }
            | Self::UpdateBackup { user, .. }
            | Self::EmptyBackup { user, .. } => Some(map.slot_of_user(*user)),
        }
    }

    /// Checks that a store may keep the data.
    pub fn validate(&self) -> Result<(), InvalidKeys> {
        match self {
            Self::PutDevice(put) => put.validate(),
            Self::ClaimFor { devices, .. } => count("devices", devices.len(), 1, KEYS_CLAIM_DEVICES_MAX),
            Self::Send { messages, .. } => {
                count("messages", messages.len(), 1, DEVICE_MESSAGES_MAX)?;
                messages.iter().try_for_each(|it| text("body", &it.body, DEVICE_MESSAGE_BYTES))
            }
            Self::PutBackupHeader { body, .. } => text("body", body, BACKUP_HEADER_BYTES),
            Self::PutBackupEntries { entries, .. } => backup_entries(entries),
            Self::UpdateBackup { if_header, header, entries, .. } => {
                if !if_header.is_empty() {
                    text("if_header", if_header, BACKUP_HEADER_BYTES)?;
                }
                header.iter().try_for_each(|body| text("body", body, BACKUP_HEADER_BYTES))?;
                if header.is_some() && entries.is_empty() { Ok(()) } else { backup_entries(entries) }
            }
            Self::EmptyBackup { after: Some(after), .. } => text("after", after, BACKUP_ENTRY_ID_BYTES),
            Self::Acknowledge { up_to, .. } => in_range("up_to", *up_to),
            Self::RemoveDevice(_) | Self::EmptyBackup { after: None, .. } => Ok(()),
        }
    }
}

impl PutKeyDevice {
    fn validate(&self) -> Result<(), InvalidKeys> {
        if self.name.as_ref().is_some_and(|it| is_blank(it) || it.len() > NAME_BYTES || it.contains(char::is_control)) {
            return Err(InvalidKeys::Name);
        }
        text("identity_key", &self.identity_key, KEY_BYTES)?;
        text("signing_key", &self.signing_key, KEY_BYTES)?;
        text("signature", &self.signature, KEY_BYTES)?;
        count("one_time_keys", self.one_time_keys.len(), 0, ONE_TIME_KEYS_MAX)?;
        self.one_time_keys.iter().chain(&self.fallback_key).try_for_each(|it| {
            text("key_id", &it.id, KEY_ID_BYTES)?;
            text("key", &it.key, KEY_BYTES)?;
            text("signature", &it.signature, KEY_BYTES)
        })?;
        all_differ("one_time_keys", self.one_time_keys.iter().map(|it| it.id.as_str()))?;
        if is_base64_of(&self.identity_key, CURVE_KEY_BYTES) { self.validate_lengths() } else { Ok(()) }
    }

    /// If the identity key is a Curve25519 key, the device's other keys must have that length too, because clients fail
    /// on longer ones. Devices with other algorithms are not checked.
    fn validate_lengths(&self) -> Result<(), InvalidKeys> {
        length("signing_key", &self.signing_key, CURVE_KEY_BYTES)?;
        length("signature", &self.signature, ED25519_SIGNATURE_BYTES)?;
        self.one_time_keys.iter().chain(&self.fallback_key).try_for_each(|it| {
            length("key", &it.key, CURVE_KEY_BYTES)?;
            length("signature", &it.signature, ED25519_SIGNATURE_BYTES)
        })
    }
}

fn backup_entries(entries: &[BackupEntry]) -> Result<(), InvalidKeys> {
    count("entries", entries.len(), 1, BACKUP_ENTRIES_AT_ONCE_MAX)?;
    entries.iter().try_for_each(|it| {
        text("id", &it.id, BACKUP_ENTRY_ID_BYTES)?;
        text("body", &it.body, BACKUP_ENTRY_BYTES)
    })?;
    all_differ("entries", entries.iter().map(|it| it.id.as_str()))
}

/// With or without padding.
fn is_base64_of(text: &str, bytes: usize) -> bool {
    BASE64_STANDARD_NO_PAD.decode(text.trim_end_matches('=')).is_ok_and(|decoded| decoded.len() == bytes)
}

fn length(field: &'static str, text: &str, bytes: usize) -> Result<(), InvalidKeys> {
    if is_base64_of(text, bytes) { Ok(()) } else { Err(InvalidKeys::Length { field, bytes }) }
}

fn of_one_slot(map: &ShardMap, slot: Slot, mut users: impl Iterator<Item = UserId>) -> Option<Slot> {
    users.all(|user| map.slot_of_user(user) == slot).then_some(slot)
}

/// Accepts only printable ASCII, which covers base64 and JSON and rules out look-alike characters.
fn text(field: &'static str, text: &str, max_bytes: usize) -> Result<(), InvalidKeys> {
    let is_printable = text.bytes().all(|byte| matches!(byte, b' '..=b'~'));
    if !text.is_empty() && text.len() <= max_bytes && is_printable {
        Ok(())
    } else {
        Err(InvalidKeys::Text { field, max_bytes })
    }
}

/// Stores keep positions as signed integers.
fn in_range(field: &'static str, position: QueuePosition) -> Result<(), InvalidKeys> {
    i64::try_from(position.get()).map(drop).map_err(|_| InvalidKeys::OutOfRange { field })
}

fn count(field: &'static str, count: usize, least: usize, most: usize) -> Result<(), InvalidKeys> {
    if (least..=most).contains(&count) { Ok(()) } else { Err(InvalidKeys::Count { field, least, most }) }
}

fn all_differ<'a>(field: &'static str, mut ids: impl Iterator<Item = &'a str>) -> Result<(), InvalidKeys> {
    let mut seen = HashSet::new();
    if ids.all(|id| seen.insert(id)) { Ok(()) } else { Err(InvalidKeys::Twice { field }) }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANA: UserId = UserId::from_u128(1);

    fn key(id: &str) -> SignedKey {
        SignedKey { id: id.to_owned(), key: "k".to_owned(), signature: "s".to_owned() }
    }

    fn device() -> PutKeyDevice {
        PutKeyDevice {
            sign_in: Open::default(),
            address: DeviceAddress { user: ANA, device: KeyDeviceId::from_u128(2) },
            name: Some("Ana's phone".to_owned()),
            identity_key: "i".to_owned(),
            signing_key: "s".to_owned(),
            signature: "x".repeat(KEY_BYTES),
            one_time_keys: (0..ONE_TIME_KEYS_MAX).map(|number| key(&number.to_string())).collect(),
            fallback_key: Some(key("f")),
        }
    }

    #[test]
    fn device_keys_must_be_printable_ascii_within_their_limits() {
        assert_eq!(KeysWrite::PutDevice(device()).validate(), Ok(()));
        let changes: [fn(&mut PutKeyDevice); 7] = [
            |it| it.identity_key.clear(),
            |it| it.signing_key = "ñ".to_owned(),
            |it| it.signature.push('x'),
            |it| it.name = Some("a\0".to_owned()),
            |it| it.one_time_keys.push(key("one more")),
            |it| it.one_time_keys[1] = key("0"),
            |it| it.fallback_key = Some(key("a\nb")),
        ];
        for change in changes {
            let mut changed = device();
            change(&mut changed);
            assert!(KeysWrite::PutDevice(changed.clone()).validate().is_err(), "{changed:?}");
        }
    }

    #[test]
    fn device_key_lengths_must_match_the_identity_key_type() {
        let [curve, signature] = [43, 86].map(|characters| "A".repeat(characters));
        let one = |id: &str| SignedKey { id: id.to_owned(), key: curve.clone(), signature: signature.clone() };
        let sound = PutKeyDevice {
            identity_key: curve.clone(),
            signing_key: format!("{curve}="),
            signature: signature.clone(),
            one_time_keys: vec![one("a")],
            fallback_key: Some(one("b")),
            ..device()
        };
        assert_eq!(KeysWrite::PutDevice(sound.clone()).validate(), Ok(()));
        let changes: [fn(&mut PutKeyDevice); 5] = [
            |it| it.signing_key = "A".repeat(44),
            |it| it.signing_key = "no base64".to_owned(),
            |it| it.signature.push('A'),
            |it| it.one_time_keys[0].key.push('A'),
            |it| it.fallback_key = Some(key("f")),
        ];
        for change in changes {
            let mut changed = sound.clone();
            change(&mut changed);
            let refused = KeysWrite::PutDevice(changed.clone()).validate();
            assert!(matches!(refused, Err(InvalidKeys::Length { .. })), "{changed:?}: {refused:?}");
        }
    }

    #[test]
    fn backup_entries_need_unique_ids_and_a_bounded_size() {
        let entry = |id: &str, bytes: usize| BackupEntry { id: id.to_owned(), body: "b".repeat(bytes) };
        let put = |entries: Vec<BackupEntry>| KeysWrite::PutBackupEntries { user: ANA, entries }.validate();
        assert_eq!(put(vec![entry("a", 1), entry("b", BACKUP_ENTRY_BYTES)]), Ok(()));
        assert_eq!(put(vec![entry("a", 1), entry("a", 2)]), Err(InvalidKeys::Twice { field: "entries" }));
        assert!(put(vec![]).is_err() && put(vec![entry("a", BACKUP_ENTRY_BYTES + 1)]).is_err());
    }
}
