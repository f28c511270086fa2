//! The app's API for end-to-end encryption. `docs/concepts/threat-model.md` says what it protects against.

use std::{sync::mpsc, time::Duration};

use tertulia_client_encryption::{BackupHeader, KnownDevice, RecoveryKey, SafetyNumber, Verification};
use tertulia_client_store::Store;
use tertulia_shard_map::{ConversationId, DirectPair, KeyDeviceId, UserId};

use crate::{
    Client, ClientError,
    driver::Request,
    encryption::{BackupSecret, Encrypter, KeysRequest, Responder, RestError, Server},
};

/// The timeout of a call that needs the server.
const SERVER_TIMEOUT: Duration = Duration::from_secs(60);
/// The timeout for creating or restoring a backup. It is longer, because a backup can have many pages.
pub const BACKUP_TIMEOUT: Duration = Duration::from_secs(15 * 60);
/// How long the removal of a device waits for the existing keys to be backed up, before it pauses the backup.
const LAST_UPLOAD_TIMEOUT: Duration = Duration::from_secs(5);

impl Client {
    pub(crate) fn keys<T>(
        &self,
        limit: Duration,
        request: impl FnOnce(Responder<T>) -> KeysRequest,
    ) -> Result<T, ClientError> {
        let (answer, answered) = mpsc::sync_channel(1);
        self.requests().send(Request::Keys(request(answer)))?;
        match answered.recv_timeout(limit) {
            Ok(answer) => answer,
            // The request was dropped when the connection was lost.
            Err(_) => Err(ClientError::Offline),
        }
    }

    /// Runs local work on the client's thread.
    pub(crate) fn with_keys<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Encrypter, &mut Store) -> Result<T, ClientError> + Send + 'static,
    ) -> Result<T, ClientError> {
        self.keys(SERVER_TIMEOUT, |answer| {
            KeysRequest::Run(Box::new(move |keys, store| drop(answer.send(work(keys, store)))))
        })
    }

    /// Makes a request of the encryption's API on the current connection.
    pub(crate) fn with_key_server<T, F>(
        &self,
        request: impl FnOnce(Server) -> F + Send + 'static,
    ) -> Result<T, ClientError>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, RestError>> + Send + 'static,
    {
        self.keys(SERVER_TIMEOUT, |answer| KeysRequest::Run(Box::new(move |keys, _| keys.request(answer, request))))
    }

    /// Turns encryption of this conversation's texts and [files](Self::send_files) on or off. They are encrypted for
    /// the devices of all members; mentions and reply targets stay visible to the server. The next message also sets
    /// the conversation's `encryption_on`, which the other members' devices follow. If the user may not set it and the
    /// server refuses ciphertext, the message fails. Encryption cannot be turned off while that setting or
    /// [the policy](Self::encryption_policy) requires it.
    ///
    /// # Errors
    /// If the database cannot be written.
    pub fn set_encrypted(&self, conversation: ConversationId, encrypted: bool) -> Result<(), ClientError> {
        let is_own = DirectPair::new(self.user(), self.user()).conversation_id() == conversation;
        let peer = is_own.then(|| self.user());
        self.keys(SERVER_TIMEOUT, |answer| KeysRequest::SetEncrypted { conversation, peer, encrypted, answer })
    }

    /// Turns encryption on or off in the direct conversation with a user, which need not exist yet.
    ///
    /// # Errors
    /// If the database cannot be written.
    pub fn set_encrypted_with(&self, user: UserId, encrypted: bool) -> Result<ConversationId, ClientError> {
        let (conversation, peer) = (self.direct(user), Some(user));
        self.keys(SERVER_TIMEOUT, |answer| KeysRequest::SetEncrypted { conversation, peer, encrypted, answer })?;
        Ok(conversation)
    }

    /// Returns a user's devices; for the local user, the devices other than this one. Offline, it returns the stored
    /// list.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn devices(&self, user: UserId) -> Result<Vec<KnownDevice>, ClientError> {
        self.keys(SERVER_TIMEOUT, |answer| KeysRequest::Devices { user, answer })
    }

    /// Checks that the server has this device's keys, so that others can encrypt for it.
    ///
    /// # Errors
    /// If there is no connection, or the server refuses the keys.
    /// [`ErrorCode::LimitReached`](crate::ErrorCode::LimitReached) means that the user has too many devices.
    /// [`devices`](Self::devices) and [`forget_device`](Self::forget_device) still work, and this device is added once
    /// another is removed.
    pub fn keys_published(&self) -> Result<(), ClientError> {
        self.keys(SERVER_TIMEOUT, |answer| KeysRequest::Published { answer })
    }

    /// Returns the 60-digit safety number with a user. Both users get the same number if each sees the other's real
    /// devices. They should compare it over another channel, such as in person. It changes when either user's devices
    /// change.
    ///
    /// # Errors
    /// If the user has no device with keys, or the database cannot be read.
    pub fn safety_number(&self, user: UserId) -> Result<SafetyNumber, ClientError> {
        self.keys(SERVER_TIMEOUT, |answer| KeysRequest::SafetyNumber { user, answer })
    }

    /// Marks a user as verified, given the safety number that they read out.
    ///
    /// # Errors
    /// If the number does not match, or the database cannot be written.
    pub fn verify(&self, user: UserId, number: &str) -> Result<(), ClientError> {
        let number = number.to_owned();
        self.keys(SERVER_TIMEOUT, |answer| KeysRequest::Verify { user, number, answer })
    }

    /// Whether the safety number was verified, and verified devices have signed every change since.
    /// [`ClientEvent::Unverified`](crate::ClientEvent::Unverified) reports a change.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn is_verified(&self, user: UserId) -> Result<bool, ClientError> {
        Ok(self.verification(user)? == Verification::Verified)
    }

    /// Returns a user's verification state, including whether to show a warning. It uses only stored data.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn verification(&self, user: UserId) -> Result<Verification, ClientError> {
        self.keys(SERVER_TIMEOUT, |answer| KeysRequest::Verification { user, answer })
    }

    /// Clears a user's verification, and any warning that the safety number changed.
    ///
    /// # Errors
    /// If the database cannot be written.
    pub fn unverify(&self, user: UserId) -> Result<(), ClientError> {
        self.keys(SERVER_TIMEOUT, |answer| KeysRequest::Unverify { user, answer })
    }

    /// Like [`create_recovery_key`](Self::create_recovery_key), but the key is stored nowhere. So it is lost if the app
    /// ends before the user has saved it.
    ///
    /// # Errors
    /// If there is no connection, or the server refuses the request.
    pub fn create_backup(&self) -> Result<RecoveryKey, ClientError> {
        let secret = BackupSecret::RecoveryKey { key: RecoveryKey::random(), is_kept: false };
        self.keys(BACKUP_TIMEOUT, |answer| KeysRequest::CreateBackup { secret, answer })
    }

    /// Whether the server has a backup for this user, which [`create_backup`](Self::create_backup) would replace.
    ///
    /// # Errors
    /// If there is no connection, or the server refuses the request.
    pub fn has_backup(&self) -> Result<bool, ClientError> {
        self.keys(SERVER_TIMEOUT, |answer| KeysRequest::HasBackup { answer })
    }

    /// Returns how many of this device's keys are not backed up yet, or `None` if it uses no backup.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn not_in_backup(&self) -> Result<Option<u64>, ClientError> {
        self.keys(SERVER_TIMEOUT, |answer| KeysRequest::NotInBackup { answer })
    }

    /// Restores keys from the backup, and backs up new keys to it from now on. Returns how many keys were new to this
    /// device.
    ///
    /// # Errors
    /// If the recovery key is invalid or belongs to another backup, there is no backup, or there is no connection.
    pub fn restore_backup(&self, recovery_key: &str) -> Result<u64, ClientError> {
        self.restore(&recovery_key.parse()?)
    }

    /// Removes one of the user's devices, which then receives no more keys. This device signs the removal of any that
    /// [`devices`](Self::devices) has listed, so the server cannot undo it. Removing this device erases its local keys,
    /// and the next [`open`](Self::open) creates a new device. Decrypted messages stay.
    ///
    /// For a lost or stolen device, call [`remove_device`](Self::remove_device) instead.
    ///
    /// # Errors
    /// If there is no connection, or the server refuses the request.
    pub fn forget_device(&self, device: KeyDeviceId) -> Result<(), ClientError> {
        self.keys(SERVER_TIMEOUT, |answer| KeysRequest::ForgetDevice { device, pauses_backup: false, answer })
    }

    /// Like [`forget_device`](Self::forget_device), for another device that may have the backup's key.
    pub(crate) fn forget_device_and_pause_backup(&self, device: KeyDeviceId) -> Result<(), ClientError> {
        if device == self.device_id() {
            return self.forget_device(device);
        }
        // Only the removal of a listed device is signed.
        self.devices(self.user())?;
        let body = self.backup_header()?.unwrap_or_default();
        let pause = || {
            let body = body.clone();
            self.with_key_server(|server| async move { server.pause_backup(&body).await })
        };
        let mut paused = Ok(());
        if let Ok(header) = BackupHeader::from_body(&body) {
            self.finish_backup(LAST_UPLOAD_TIMEOUT)?;
            self.with_keys(move |keys, store| {
                Ok(keys.encryption().sign_pause(store.connection(), header.id().to_owned())?)
            })?;
            paused = pause();
        }
        self.keys(SERVER_TIMEOUT, |answer| KeysRequest::ForgetDevice { device, pauses_backup: true, answer })?;
        self.keys(SERVER_TIMEOUT, |answer| KeysRequest::Run(Box::new(|keys, _| keys.after_recovery_work(answer))))?;
        // The background work tries again too, but the app may end before it succeeds.
        paused.or_else(|_| pause())
    }
}
