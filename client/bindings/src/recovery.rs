//! The exported API for a new recovery key, a secret that the app supplies, a replaced backup, and a lost device.

use std::time::Duration;

use tertulia_client::{ClientError, RecoveryKey, RecoveryKeyError};

use crate::client::{Fallible, TertuliaClient, id};

/// A backup that has replaced the one which this device used.
#[derive(Debug, Clone, PartialEq, Eq, uniffi::Record)]
pub struct BackupReplacement {
    pub id: String,
    /// When it was made, as the other device claims.
    pub at_ms: i64,
}

/// Whether a removed device can come back as a new one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, uniffi::Enum)]
pub enum DeviceRemoval {
    /// Its sign-in has ended.
    SignedOut,
    /// A refreshed token would pass. Revoke its refresh token at your issuer.
    RefreshPasses,
    /// Its sign-in is not known, or is this device's too. Offer to sign out all others, or everywhere.
    StillSignedIn,
}

fn key_of(secret: Vec<u8>) -> Result<RecoveryKey, ClientError> {
    Ok(<[u8; 32]>::try_from(secret).map_err(|_| RecoveryKeyError::NotOne)?.into())
}

#[uniffi::export]
impl TertuliaClient {
    /// Starts a key backup, replacing any earlier one. Returns the recovery key, which the user must save. This device
    /// keeps it until `confirm_recovery_key`. Needs a connection.
    pub fn create_recovery_key(&self) -> Fallible<String> {
        Ok(self.0.create_recovery_key()?.to_string())
    }

    /// The key from `create_recovery_key`, until it is confirmed, entered or replaced, or its backup is paused. Show it
    /// again. Ask at each start, before a sign-out, and after the event `Devices` for this user.
    pub fn unconfirmed_recovery_key(&self) -> Fallible<Option<String>> {
        Ok(self.0.unconfirmed_recovery_key()?.map(|it| it.to_string()))
    }

    /// Records that the user has saved this recovery key, and erases it from this device. A newer one stays.
    pub fn confirm_recovery_key(&self, recovery_key: String) -> Fallible<()> {
        Ok(self.0.confirm_recovery_key(&recovery_key.parse().map_err(ClientError::from)?)?)
    }

    /// Sets up or restores recovery with the app's secret of 32 random bytes. Call it at each start once online, and
    /// after `BackupReplaced`. To replace the secret, pass the old ones in `earlier`. Fails with `wrong_recovery_key` if
    /// one has another length, or none opens the backup.
    pub fn supply_secret(&self, secret: Vec<u8>, earlier: Vec<Vec<u8>>) -> Fallible<()> {
        let earlier = earlier.into_iter().map(key_of).collect::<Result<Vec<_>, _>>()?;
        Ok(self.0.supply_secret(&key_of(secret)?, &earlier)?)
    }

    /// Like `create_backup`, with a new secret of the app's, after a replacement that was not the user's, or when the
    /// secret is lost.
    pub fn create_backup_with(&self, secret: Vec<u8>) -> Fallible<()> {
        Ok(self.0.create_backup_with(&key_of(secret)?)?)
    }

    /// The backup that has replaced this device's, until the user accepts or restores it. Ask whether it was them. If
    /// not, sign out all others, forget their keys, and create a new backup. Needs a connection.
    pub fn backup_replacement(&self) -> Fallible<Option<BackupReplacement>> {
        Ok(self.0.backup_replacement()?.map(|it| BackupReplacement { id: it.id.to_string(), at_ms: it.at_ms }))
    }

    /// Records that the user has made this replacement.
    pub fn accept_replacement(&self, replacement_id: String) -> Fallible<()> {
        Ok(self.0.accept_replacement(id(&replacement_id)?)?)
    }

    /// Whether new keys are held back, because a device was removed. Show that until the recovery key or the supplied
    /// secret is replaced. Needs a connection unless this device uses the backup.
    pub fn is_backup_paused(&self) -> Fallible<bool> {
        Ok(self.0.is_backup_paused()?)
    }

    /// Waits until the backup has all keys, and returns how many it still lacks: all, if this device uses no backup. Call it before a sign-out.
    pub fn finish_backup(&self, timeout_ms: u64) -> Fallible<u64> {
        Ok(self.0.finish_backup(Duration::from_millis(timeout_ms))?)
    }

    /// Ends the sign-in of another device of the user, removes its keys, and pauses the backup. Needs a connection.
    pub fn remove_device(&self, device_id: String) -> Fallible<DeviceRemoval> {
        Ok(match self.0.remove_device(id(&device_id)?)? {
            tertulia_client::DeviceRemoval::SignedOut => DeviceRemoval::SignedOut,
            tertulia_client::DeviceRemoval::RefreshPasses => DeviceRemoval::RefreshPasses,
            _ => DeviceRemoval::StillSignedIn,
        })
    }
}
