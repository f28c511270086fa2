//! The app's API for a secret that it supplies, and for a backup that another device has replaced.

use std::time::{Duration, Instant};

use tertulia_client_encryption::{BackupHeader, NewBackup, RecoveryDevice, RecoveryKey, RecoveryKeyError};
use tertulia_shard_map::KeyDeviceId;
use tertulia_wire::client::ErrorCode;

use crate::{
    Client, ClientError,
    clock::now_ms,
    encryption::{BackupSecret, KeysRequest},
    keys::BACKUP_TIMEOUT,
};

const UPLOAD_POLL: Duration = Duration::from_millis(50);

/// A backup that has replaced the one which this device used.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct BackupReplacement {
    /// Its recovery device.
    pub id: KeyDeviceId,
    /// When it was made, as the other device claims; otherwise now.
    pub at_ms: i64,
}

impl Client {
    /// Sets up or restores recovery with a secret that the app keeps: 32 random bytes for each user. Call it at each
    /// start once the client is online, and after [`BackupReplaced`](crate::ClientEvent::BackupReplaced).
    ///
    /// To replace the secret, pass the new one, with the old ones in `earlier`. If the app has lost the old one, a device
    /// that still uses the backup moves it to the new one.
    ///
    /// # Errors
    /// If there is no connection, or no secret opens the current backup. Nothing is overwritten then.
    pub fn supply_secret(&self, secret: &RecoveryKey, earlier: &[RecoveryKey]) -> Result<(), ClientError> {
        match self.apply_secret(secret, earlier) {
            // Another device was first.
            Err(ClientError::Refused(error)) if error.code == ErrorCode::Conflict => self.apply_secret(secret, earlier),
            done => done,
        }
    }

    fn apply_secret(&self, secret: &RecoveryKey, earlier: &[RecoveryKey]) -> Result<(), ClientError> {
        let Some(body) = self.backup_header()? else { return self.begin_supplied(secret, None) };
        let header = BackupHeader::from_body(&body)?;
        let open = |key: &RecoveryKey| NewBackup::open(header.clone(), key).ok();
        let is_used = || {
            let used = self.with_keys(|keys, store| Ok(keys.encryption().backup_id(store.connection())?));
            used.map(|id| id.as_deref() == Some(header.id()))
        };
        // The secret of an earlier backup still opens what was backed up before.
        let is_known = open(secret).is_some();
        let previous = earlier.iter().find(|it| !is_known && open(it).is_some_and(|it| it.current().is_some()));
        if let Some(key) = previous.or(is_known.then_some(secret)).filter(|_| !is_used().unwrap_or(false)) {
            self.keys(BACKUP_TIMEOUT, |answer| KeysRequest::RestoreBackup { recovery: key.clone(), answer })?;
        }
        if !is_used()? {
            return Err(RecoveryKeyError::OfAnother.into());
        }
        let (is_current, noted) = (open(secret).is_some_and(|it| it.current().is_some()), body.clone());
        let was_supplied = self.with_keys(move |keys, store| {
            if is_current {
                keys.encryption().note_supplied(store.connection(), &noted)?;
            }
            Ok(keys.encryption().was_supplied(store.connection(), &noted)?)
        })?;
        let is_lost = was_supplied && !is_known;
        if is_lost || previous.is_some() { self.begin_supplied(secret, Some(body)) } else { Ok(()) }
    }

    /// Like [`create_backup`](Self::create_backup), with a new secret of the app's. Use it only against a
    /// [replacement](Self::backup_replacement) that was not the user's.
    ///
    /// # Errors
    /// If there is no connection, or the secret was in use before.
    pub fn create_backup_with(&self, secret: &RecoveryKey) -> Result<(), ClientError> {
        self.begin_supplied(secret, self.backup_header()?)
    }

    fn begin_supplied(&self, secret: &RecoveryKey, replaced: Option<String>) -> Result<(), ClientError> {
        let checked = secret.clone();
        if self.with_keys(move |keys, store| Ok(keys.encryption().is_retired(store.connection(), &checked)?))? {
            return Err(RecoveryKeyError::OfAnother.into());
        }
        let secret = BackupSecret::Supplied { secret: secret.clone(), replaced };
        self.keys(BACKUP_TIMEOUT, |answer| KeysRequest::CreateBackup { secret, answer }).map(drop)
    }

    fn backup_header(&self) -> Result<Option<String>, ClientError> {
        // This waits until the device has checked its own backup on this connection.
        self.has_backup()?;
        self.with_key_server(|server| async move { server.backup().await })
    }

    /// Returns the backup that has replaced this device's, unless the user has accepted it. Until they have, or have
    /// restored it, this device gives keys to neither. Ask whether it was them. If not, [sign out](Self::sign_out) all
    /// others, [forget](Self::forget_device) the devices that are not approved, and create a new backup.
    ///
    /// # Errors
    /// If there is no connection.
    pub fn backup_replacement(&self) -> Result<Option<BackupReplacement>, ClientError> {
        // Whoever has replaced it may have erased theirs since.
        let body = self.backup_header()?.unwrap_or_default();
        let id = RecoveryDevice::id_of(&body);
        let at_ms = BackupHeader::from_body(&body).ok().and_then(|it| it.at_ms).unwrap_or(i64::MAX).min(now_ms());
        let doubts =
            self.with_keys(move |keys, store| Ok(keys.encryption().doubts_recovery(store.connection(), id)?))?;
        Ok(doubts.then_some(BackupReplacement { id, at_ms }))
    }

    /// Records that the user has made the [replacement](Self::backup_replacement) with this id.
    ///
    /// # Errors
    /// If the database cannot be written.
    pub fn accept_replacement(&self, id: KeyDeviceId) -> Result<(), ClientError> {
        self.with_keys(move |keys, store| Ok(keys.encryption().accept_recovery(store.connection(), id)?))
    }

    /// Waits until the backup has all keys of this device, for at most `timeout`. Returns how many it still lacks. Call
    /// it before a sign-out that erases the keys, and warn the user unless it returns 0.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn finish_backup(&self, timeout: Duration) -> Result<u64, ClientError> {
        let began = Instant::now();
        loop {
            let left = self.not_in_backup()?.unwrap_or(0);
            if left == 0 || began.elapsed() >= timeout {
                return Ok(left);
            }
            std::thread::sleep(UPLOAD_POLL);
        }
    }
}
