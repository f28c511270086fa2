//! The exported API for end-to-end encryption. `docs/reference/encryption.md` explains it.

use std::path::Path;

use tertulia_client::{Client, DeviceState, KnownDevice};

use crate::client::{Fallible, TertuliaClient, id, user};

/// Whether a user's identity was checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, uniffi::Enum)]
pub enum Verification {
    /// The safety number was not compared.
    Unverified,
    /// The number was compared, and verified devices have signed every change since.
    Verified,
    /// The number has changed since it was compared, or a device's keys have changed. Warn the user.
    Changed,
}

/// Whether a device receives keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq, uniffi::Enum)]
pub enum KeyDeviceState {
    /// Messages are encrypted for it.
    Known,
    /// Its user has removed it.
    Gone,
    /// Its keys have changed since it was first seen. No keys are sent to it or accepted from it.
    Refused,
}

/// A device that takes part in encryption.
#[derive(Debug, Clone, PartialEq, Eq, uniffi::Record)]
pub struct KeyDevice {
    pub device_id: String,
    pub name: Option<String>,
    pub state: KeyDeviceState,
    /// When this device first saw it.
    pub seen_at_ms: i64,
    /// As first seen, in base64.
    #[uniffi(default = "")]
    pub identity_key: String,
    /// As first seen, in base64.
    #[uniffi(default = "")]
    pub signing_key: String,
}

impl From<KnownDevice> for KeyDevice {
    fn from(it: KnownDevice) -> Self {
        let KnownDevice { address, name, identity_key, signing_key, state, seen_at_ms } = it;
        let state = match state {
            DeviceState::Known => KeyDeviceState::Known,
            DeviceState::Gone => KeyDeviceState::Gone,
            DeviceState::Refused => KeyDeviceState::Refused,
        };
        Self { device_id: address.device.to_string(), name, state, seen_at_ms, identity_key, signing_key }
    }
}

/// Permanently erases the keys of a database that `open` rejects with `KeysLost`, for example one restored to a new
/// phone without its `pickle_key`. The next `open` creates a new device. Messages and the outbox stay. Messages that
/// were encrypted but not sent go out unchanged; only recipients who already have their key can read them. Do not call
/// it while the database is open.
#[uniffi::export]
pub fn forget_keys(database: String, user_id: String) -> Fallible<()> {
    Ok(Client::forget_keys(Path::new(&database), user(&user_id)?)?)
}

#[uniffi::export]
impl TertuliaClient {
    // --- Encryption ---

    /// Turns encryption of new messages on or off. The next message sets `encryption_on` for all members. While that is set, it stays on.
    pub fn set_encrypted(&self, conversation_id: String, encrypted: bool) -> Fallible<()> {
        Ok(self.0.set_encrypted(id(&conversation_id)?, encrypted)?)
    }

    /// Like `set_encrypted`, for the direct conversation with a user, which need not exist yet. Returns its id.
    pub fn set_encrypted_with(&self, user_id: String, encrypted: bool) -> Fallible<String> {
        Ok(self.0.set_encrypted_with(user(&user_id)?, encrypted)?.to_string())
    }

    /// Lists a user's devices, except this device.
    pub fn key_devices(&self, user_id: String) -> Fallible<Vec<KeyDevice>> {
        Ok(self.0.devices(user(&user_id)?)?.into_iter().map(KeyDevice::from).collect())
    }

    /// Fails if others cannot encrypt for this device, for example with `limit_reached` if the user has too many
    /// devices. `key_devices` and `forget_key_device` still work; removing a device makes room for this one.
    pub fn keys_published(&self) -> Fallible<()> {
        Ok(self.0.keys_published()?)
    }

    /// Removes one of the user's devices, which then gets no new keys. Removing this device also erases its local keys.
    pub fn forget_key_device(&self, device_id: String) -> Fallible<()> {
        Ok(self.0.forget_device(id(&device_id)?)?)
    }

    /// The 60 digits to compare with the other user.
    pub fn safety_number(&self, user_id: String) -> Fallible<String> {
        Ok(self.0.safety_number(user(&user_id)?)?.to_string())
    }

    /// Marks a user as verified. Fails with `mismatch` if `number` is not the current safety number.
    pub fn verify(&self, user_id: String, number: String) -> Fallible<()> {
        Ok(self.0.verify(user(&user_id)?, &number)?)
    }

    /// Whether the user was verified, and verified devices have signed every change since.
    pub fn is_verified(&self, user_id: String) -> Fallible<bool> {
        Ok(self.0.is_verified(user(&user_id)?)?)
    }

    /// Clears a verification, and the warning about a changed number.
    pub fn unverify(&self, user_id: String) -> Fallible<()> {
        Ok(self.0.unverify(user(&user_id)?)?)
    }

    /// The verification state, from local data.
    pub fn verification(&self, user_id: String) -> Fallible<Verification> {
        Ok(match self.0.verification(user(&user_id)?)? {
            tertulia_client::Verification::Unverified => Verification::Unverified,
            tertulia_client::Verification::Verified => Verification::Verified,
            tertulia_client::Verification::Changed => Verification::Changed,
        })
    }

    /// Like `create_recovery_key`, but the key is stored nowhere. So it is lost if the app ends before the user has saved it.
    pub fn create_backup(&self) -> Fallible<String> {
        Ok(self.0.create_backup()?.to_string())
    }

    /// Whether the server has a key backup. Needs a connection.
    pub fn has_backup(&self) -> Fallible<bool> {
        Ok(self.0.has_backup()?)
    }

    /// The number of local keys not yet backed up, or none if this device uses no backup.
    pub fn not_in_backup(&self) -> Fallible<Option<u64>> {
        Ok(self.0.not_in_backup()?)
    }

    /// Restores keys from the backup. Returns how many were new. Needs a connection. Fails with `wrong_recovery_key`
    /// if the key is mistyped or belongs to another backup.
    pub fn restore_backup(&self, recovery_key: String) -> Fallible<u64> {
        Ok(self.0.restore_backup(&recovery_key)?)
    }
}
