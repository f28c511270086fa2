//! The backup's header, which the server stores beside the entries and which is needed to open them.
//!
//! Replacing the header switches to a new backup in one step. Entries that are not yet re-encrypted keep their old
//! encryption, which the header describes, so a usable backup exists at all times.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::KeyDeviceId;
use vodozemac::{base64_decode, base64_encode};

use super::{RecoveryKey, RecoveryKeyError};
use crate::pickle::{Sealing, random};

const VERSION: u32 = 1;
const CHECK: &[u8] = b"tertulia/backup/v1/check";
const REPLACED: &[u8] = b"tertulia/backup/v1/replaced";
/// The most replaced backups that a header lists. Entries of older ones become unreadable.
const REPLACED_MAX: usize = 8;
const PAUSED_SALT: &str = "AAAAAAAAAAAAAAAAAAAAAA";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupHeader {
    version: u32,
    salt: String,
    check: String,
    /// The backups that this one replaced, newest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    replaced: Vec<Replaced>,
    /// Whether the app supplies the secret, so that the user has no recovery key.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub supplied: bool,
    /// When the backup was created, according to the device that created it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at_ms: Option<i64>,
    /// Whether the server's copy of the header is in the paused form (see [`paused_body`](Self::paused_body)).
    #[serde(skip)]
    pub is_paused: bool,
    /// The id of the backup's recovery device, once that is closed. It is encoded when the backup is paused or replaced.
    #[serde(skip)]
    pub closed: Option<KeyDeviceId>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Replaced {
    salt: String,
    check: String,
    /// This backup's entry key, encrypted with that of its successor. It is missing if the device that created the
    /// successor did not know it. Then only the older recovery key opens these entries.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    key: Option<String>,
    /// The id of this backup's recovery device, whose queue the server has kept.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    closed: Option<KeyDeviceId>,
}

/// The key that encrypts the entries of one backup.
#[derive(Clone, PartialEq, Eq)]
pub struct EntryKey {
    pub backup: String,
    pub key: [u8; 32],
}

impl BackupHeader {
    /// Encodes the header for the server.
    pub fn to_body(&self) -> String {
        serde_json::to_string(self).expect("plain data encodes")
    }

    /// Encodes the header of a paused backup. It looks as if the backup was replaced by one whose key nobody has. So
    /// every device stops writing, and can still open the entries.
    pub fn paused_body(mut self, recovery: KeyDeviceId) -> String {
        let salt = std::mem::replace(&mut self.salt, PAUSED_SALT.to_owned());
        self.replaced.insert(0, Replaced { salt, check: self.check.clone(), key: None, closed: Some(recovery) });
        self.to_body()
    }

    /// Decodes a header.
    ///
    /// # Errors
    /// If this library cannot read it.
    pub fn from_body(body: &str) -> Result<Self, RecoveryKeyError> {
        let mut header: Self = serde_json::from_str(body).map_err(|_| RecoveryKeyError::Unreadable)?;
        if header.salt == PAUSED_SALT && !header.replaced.is_empty() {
            let Replaced { salt, check, closed, .. } = header.replaced.remove(0);
            header = Self { salt, check, closed, is_paused: true, ..header };
        }
        if header.version == VERSION { Ok(header) } else { Err(RecoveryKeyError::Unreadable) }
    }

    /// The id of the closed recovery device of this backup or of one that it replaced, if there is one.
    pub fn closed_recovery_of(&self, backup: &str) -> Option<KeyDeviceId> {
        let older = || self.replaced.iter().find(|it| it.salt == backup)?.closed;
        if self.salt == backup { self.closed } else { older() }.filter(|id| id.is_recovery())
    }

    /// The id of the header's backup.
    pub fn id(&self) -> &str {
        &self.salt
    }
}

/// A backup that is being created, or was opened.
pub struct NewBackup {
    pub header: BackupHeader,
    /// The keys with which entries may be encrypted, newest first.
    pub(super) keys: Vec<EntryKey>,
}

impl NewBackup {
    pub fn begin(recovery: &RecoveryKey) -> Self {
        let salt: [u8; 16] = random();
        let (key, salt) = (recovery.entry_key(&salt), base64_encode(salt));
        let check = Sealing::new(&key).seal(b"", CHECK);
        let header = BackupHeader {
            version: VERSION,
            salt: salt.clone(),
            check,
            replaced: Vec::new(),
            supplied: false,
            at_ms: None,
            is_paused: false,
            closed: None,
        };
        Self { header, keys: vec![EntryKey { backup: salt, key }] }
    }

    /// Creates a backup that replaces `older`. `known` is the entry key that this device has used so far.
    pub fn replacing(recovery: &RecoveryKey, older: BackupHeader, known: Option<EntryKey>) -> Self {
        let mut backup = Self::begin(recovery);
        let known = known.filter(|known| known.backup == older.salt);
        let key = known.as_ref().map(|known| Sealing::new(&backup.keys[0].key).seal(&known.key, REPLACED));
        let BackupHeader { salt, check, replaced, closed, .. } = older;
        backup.header.replaced = vec![Replaced { salt, check, key, closed }];
        backup.header.replaced.extend(replaced);
        backup.header.replaced.truncate(REPLACED_MAX);
        backup.keys.extend(known);
        backup
    }

    /// Opens a backup with its recovery key. The key of a replaced backup also works, but only to read the entries that
    /// are still encrypted with it.
    ///
    /// # Errors
    /// If the recovery key belongs to another backup.
    pub fn open(header: BackupHeader, recovery: &RecoveryKey) -> Result<Self, RecoveryKeyError> {
        let older = header.replaced.iter().map(|it| (&it.salt, &it.check));
        for (salt, check) in std::iter::once((&header.salt, &header.check)).chain(older) {
            let key = recovery.entry_key(&base64_decode(salt).map_err(|_| RecoveryKeyError::Unreadable)?);
            if Sealing::new(&key).open(check, CHECK).is_some() {
                return Ok(Self::with_key(header.clone(), EntryKey { backup: salt.clone(), key }));
            }
        }
        Err(RecoveryKeyError::OfAnother)
    }

    /// Opens a backup with its entry key, or with that of a backup that it replaced.
    pub fn with_key(header: BackupHeader, newest: EntryKey) -> Self {
        let first = header.replaced.iter().position(|it| it.salt == newest.backup).map_or(0, |place| place + 1);
        let mut keys = vec![newest];
        for Replaced { salt, key, .. } in &header.replaced[first..] {
            let newer = Sealing::new(&keys[keys.len() - 1].key);
            let Some(key) = key.as_ref().and_then(|sealed| newer.open(sealed, REPLACED)?.try_into().ok()) else {
                break;
            };
            keys.push(EntryKey { backup: salt.clone(), key });
        }
        Self { header, keys }
    }

    /// The known keys of the replaced backups that have a closed recovery device.
    pub fn keys_with_closed_recovery(&self) -> impl Iterator<Item = &EntryKey> {
        let Self { header, keys } = self;
        keys.iter().filter(|it| it.backup != header.salt && header.closed_recovery_of(&it.backup).is_some())
    }

    /// The key for new entries, or `None` if the backup was opened with an older recovery key.
    pub fn current(&self) -> Option<&EntryKey> {
        self.keys.first().filter(|key| key.backup == self.header.salt)
    }
}
