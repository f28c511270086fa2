//! The app's API for a new recovery key, for a secret that it supplies, and for a backup that another device has replaced.

use std::time::{Duration, Instant};

use tertulia_client_encryption::{BackupHeader, EntryKey, NewBackup, RecoveryDevice, RecoveryKey, RecoveryKeyError};
use tertulia_shard_map::{KeyDeviceId, QueuePosition};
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
    /// The id of the new backup's recovery device.
    pub id: KeyDeviceId,
    /// When the new backup was created, according to the device that created it. It is never earlier than the last time
    /// that this device saw its own backup on the server.
    pub at_ms: i64,
}

impl Client {
    /// Creates a key backup, replacing any existing one, and backs up all keys from now on. Returns the recovery key,
    /// which the user must save. It also opens what is sent while the user has no working device. This device keeps it
    /// until [`confirm_recovery_key`](Self::confirm_recovery_key).
    ///
    /// # Errors
    /// If there is no connection, or the server refuses the request.
    pub fn create_recovery_key(&self) -> Result<RecoveryKey, ClientError> {
        let secret = BackupSecret::RecoveryKey { key: RecoveryKey::random(), is_kept: true };
        self.keys(BACKUP_TIMEOUT, |answer| KeysRequest::CreateBackup { secret, answer })
    }

    /// Returns the key from [`create_recovery_key`](Self::create_recovery_key), until it is confirmed, entered or
    /// replaced, or its backup is paused. Show it again. Ask at each start, before a sign-out, and after
    /// [`Devices`](crate::ClientEvent::Devices) for this user: a call that was interrupted is finished in the background.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn unconfirmed_recovery_key(&self) -> Result<Option<RecoveryKey>, ClientError> {
        if self.uses_paused_backup()? {
            return Ok(None);
        }
        self.stored_recovery_key()
    }

    fn stored_recovery_key(&self) -> Result<Option<RecoveryKey>, ClientError> {
        self.with_keys(|keys, store| Ok(keys.encryption().unconfirmed_key(store.connection())?))
    }

    /// Records that the user has saved this recovery key, and erases it from this device. A newer one stays.
    ///
    /// # Errors
    /// If the database cannot be written.
    pub fn confirm_recovery_key(&self, key: &RecoveryKey) -> Result<(), ClientError> {
        let key = key.clone();
        self.with_keys(move |keys, store| Ok(keys.encryption().confirm_key(store.connection(), &key)?))
    }

    /// Sets up or restores recovery with a secret that the app keeps: 32 random bytes for each user. Call it at each
    /// start once the client is online, and after [`BackupReplaced`](crate::ClientEvent::BackupReplaced).
    ///
    /// To replace the secret, pass the new one, with the old ones in `earlier`.
    ///
    /// # Errors
    /// If there is no connection, or no secret opens the current backup. Nothing is overwritten then. If this device
    /// still [uses the backup](Self::not_in_backup), the app has lost its secret: see
    /// [`create_backup_with`](Self::create_backup_with).
    pub fn supply_secret(&self, secret: &RecoveryKey, earlier: &[RecoveryKey]) -> Result<(), ClientError> {
        match self.apply_secret(secret, earlier) {
            // Another device changed the backup at the same time. Try once more.
            Err(ClientError::Refused(error)) if error.code == ErrorCode::Conflict => self.apply_secret(secret, earlier),
            done => done,
        }
    }

    fn apply_secret(&self, secret: &RecoveryKey, earlier: &[RecoveryKey]) -> Result<(), ClientError> {
        let Some(body) = self.backup_header()? else { return self.begin_supplied(secret, None, None) };
        let header = BackupHeader::from_body(&body)?;
        let open = |key: &RecoveryKey| NewBackup::open(header.clone(), key).ok();
        let is_used = || {
            let used = self.with_keys(|keys, store| Ok(keys.encryption().backup_id(store.connection())?));
            used.map(|id| id.as_deref() == Some(header.id()))
        };
        // The secret of an earlier backup still opens what was backed up before.
        if let Some(opened) = open(secret) {
            if !is_used()? {
                let (checked, id) = (secret.clone(), header.id().to_owned());
                if opened.current().is_some()
                    && self.with_keys(move |keys, store| {
                        Ok(keys.encryption().was_paused_with(store.connection(), &checked, &id)?)
                    })?
                {
                    return Err(RecoveryKeyError::OfAnother.into());
                }
                self.restore(secret)?;
            }
            if !is_used()? {
                return Err(RecoveryKeyError::OfAnother.into());
            }
            if opened.current().is_some() {
                self.with_keys(|keys, store| Ok(keys.encryption().note_supplied(store.connection())?))?;
            }
            return Ok(());
        }
        // An earlier secret may be stolen. So its backup is only read, and then replaced.
        if let Some(key) = earlier.iter().find_map(|it| open(it)?.current().cloned()) {
            if is_used()? {
                return self.begin_supplied(secret, Some(body), None);
            }
            self.collect_queue(body.clone(), key.clone())?;
            self.begin_supplied(secret, Some(body), Some(key))?;
            return self.restore(secret).map(drop);
        }
        let was_supplied = self.with_keys(|keys, store| Ok(keys.encryption().was_supplied(store.connection())?))?;
        let has_own_recovery_key = is_used()? && !was_supplied;
        if has_own_recovery_key { Ok(()) } else { Err(RecoveryKeyError::OfAnother.into()) }
    }

    /// Restores the backup, and the sessions that still wait for the closed recovery devices of the backups before it.
    /// Returns how many were new.
    pub(crate) fn restore(&self, secret: &RecoveryKey) -> Result<u64, ClientError> {
        let mut count =
            self.keys(BACKUP_TIMEOUT, |answer| KeysRequest::RestoreBackup { recovery: secret.clone(), answer })?;
        let body = self.backup_header()?.unwrap_or_default();
        if let Ok(backup) = BackupHeader::from_body(&body).and_then(|header| NewBackup::open(header, secret)) {
            for key in backup.keys_with_closed_recovery() {
                count += self.collect_queue(body.clone(), key.clone())?;
            }
        }
        Ok(count)
    }

    /// Takes the sessions that wait for the recovery device of a backup which this device does not use. Returns how many
    /// were new.
    fn collect_queue(&self, header: String, key: EntryKey) -> Result<u64, ClientError> {
        let mut device = self.with_keys(move |keys, _| Ok(keys.encryption().recovery_device(&header, &key)))?;
        let (id, mut after, mut count) = (device.address.device, QueuePosition::default(), 0);
        loop {
            let page = self.with_key_server(move |server| async move { server.messages_if_any(id, after).await })?;
            let (senders, page) = self.with_keys(move |keys, store| {
                Ok((keys.encryption().strangers(store.connection(), &page.messages)?, page))
            })?;
            senders.into_iter().try_for_each(|user| self.devices(user).map(drop))?;
            let (has_more, up_to, sessions);
            (has_more, (up_to, sessions), device) = self.with_keys(move |keys, store| {
                Ok((page.has_more, keys.collect_for(&mut device, &page, store, now_ms())?, device))
            })?;
            count += sessions;
            match up_to.filter(|it| has_more && *it > after) {
                Some(up_to) => after = up_to,
                None => return Ok(count),
            }
        }
    }

    /// Like [`create_backup`](Self::create_backup), with a new secret of the app's. Use it against a
    /// [replacement](Self::backup_replacement) that was not the user's, and if the app has lost the secret. The backup's
    /// entries stay readable if this device uses it.
    ///
    /// # Errors
    /// If there is no connection, or the secret was in use before.
    pub fn create_backup_with(&self, secret: &RecoveryKey) -> Result<(), ClientError> {
        self.begin_supplied(secret, self.backup_header()?, None)
    }

    /// Creates a backup with the app's secret, in place of the one with the header `replaced`. `known` is the key of
    /// that backup, which is needed only if this device does not use it.
    fn begin_supplied(
        &self,
        secret: &RecoveryKey,
        replaced: Option<String>,
        known: Option<EntryKey>,
    ) -> Result<(), ClientError> {
        let checked = secret.clone();
        if self.with_keys(move |keys, store| Ok(keys.encryption().is_retired(store.connection(), &checked)?))? {
            return Err(RecoveryKeyError::OfAnother.into());
        }
        let secret = BackupSecret::Supplied { secret: secret.clone(), replaced, known };
        self.keys(BACKUP_TIMEOUT, |answer| KeysRequest::CreateBackup { secret, answer }).map(drop)
    }

    pub(crate) fn backup_header(&self) -> Result<Option<String>, ClientError> {
        // Called only to wait until the device has checked its own backup on this connection.
        self.has_backup()?;
        self.with_key_server(|server| async move { server.backup().await })
    }

    /// Returns the backup that has replaced this device's, unless the user has accepted it. Until the user accepts or
    /// restores it, this device gives keys to neither backup. Ask the user whether they made the replacement. If not,
    /// [sign out](Self::sign_out) all others, [forget](Self::forget_device) the devices that are not approved, and
    /// create a new backup.
    ///
    /// # Errors
    /// If there is no connection.
    pub fn backup_replacement(&self) -> Result<Option<BackupReplacement>, ClientError> {
        // The header may be missing: the replacement may have been erased since, and still has to be reported.
        let body = self.backup_header()?.unwrap_or_default();
        let id = RecoveryDevice::id_of(&body);
        let claimed_ms = BackupHeader::from_body(&body).ok().and_then(|it| it.at_ms).unwrap_or(i64::MAX);
        self.with_keys(move |keys, store| {
            let at_ms = claimed_ms.max(keys.encryption().backup_seen_at_ms(store.connection())?).min(now_ms());
            Ok(keys.encryption().doubts_recovery(store.connection(), id)?.then_some(BackupReplacement { id, at_ms }))
        })
    }

    /// Records that the user has made the [replacement](Self::backup_replacement) with this id.
    ///
    /// # Errors
    /// If the database cannot be written.
    pub fn accept_replacement(&self, id: KeyDeviceId) -> Result<(), ClientError> {
        self.with_keys(move |keys, store| Ok(keys.encryption().accept_recovery(store.connection(), id)?))
    }

    /// Whether new keys are held back, because a removed device may have the backup's key. Show that to the user until
    /// the recovery key or the supplied secret is replaced. Ask at each start, and after
    /// [`Devices`](crate::ClientEvent::Devices) for this user.
    ///
    /// # Errors
    /// If this device does not use the backup, and there is no connection.
    pub fn is_backup_paused(&self) -> Result<bool, ClientError> {
        if self.not_in_backup()?.is_some() {
            return self.uses_paused_backup();
        }
        let Ok(header) = BackupHeader::from_body(&self.backup_header()?.unwrap_or_default()) else { return Ok(false) };
        Ok(header.is_paused
            || self.with_keys(move |keys, store| {
                Ok(keys.encryption().is_pause_signed(store.connection(), header.id())?)
            })?)
    }

    fn uses_paused_backup(&self) -> Result<bool, ClientError> {
        self.with_keys(|keys, store| Ok(keys.encryption().is_recovery_removed(store.connection())?))
    }

    /// Waits until the backup has all keys of this device, for at most `timeout`. Returns how many it still lacks,
    /// which is all if this device uses no backup, or a paused one whose recovery key was never confirmed. Call it before
    /// a sign-out that erases the keys, and warn the user unless it returns 0.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn finish_backup(&self, timeout: Duration) -> Result<u64, ClientError> {
        let began = Instant::now();
        loop {
            let is_paused = self.uses_paused_backup()?;
            // That key is no longer shown, so nobody can open the backup once this device is erased.
            let is_closed = is_paused && self.stored_recovery_key()?.is_some();
            let Some(left) = self.not_in_backup()?.filter(|_| !is_closed) else {
                return self.with_keys(|keys, store| Ok(keys.encryption().session_count(store.connection())?));
            };
            if left == 0 || began.elapsed() >= timeout || is_paused {
                return Ok(left);
            }
            std::thread::sleep(UPLOAD_POLL);
        }
    }
}
