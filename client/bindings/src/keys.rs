//! End-to-end encryption, as apps in other languages see it. `docs/ENCRYPTION.md` says what it protects from, and what not.

use std::path::Path;

use tertulia_client::{Client, DeviceState, KnownDevice};

use crate::client::{Fallible, TertuliaClient, id};

/// What is known of a user's identity.
#[derive(Debug, Clone, Copy, PartialEq, Eq, uniffi::Enum)]
pub enum Verification {
    /// The safety number was not compared.
    Unverified,
    /// It was, and is still the same.
    Verified,
    /// It was, and is another one now; or a device has other keys than when it was first seen. To be shown.
    Changed,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, uniffi::Enum)]
pub enum KeyDeviceState {
    /// It is written to.
    Known,
    /// Its user has removed it.
    Gone,
    /// Its keys are not those that it had when it was first seen: nothing is given to it or taken from it.
    Refused,
}

/// A device of a user that encrypted messages are for.
#[derive(Debug, Clone, PartialEq, Eq, uniffi::Record)]
pub struct KeyDevice {
    pub device_id: String,
    pub name: Option<String>,
    pub state: KeyDeviceState,
    /// When this device heard of it first, in milliseconds since 1970.
    pub seen_at_ms: i64,
    /// As it was first seen, in base64; so with the next one.
    #[uniffi(default = "")]
    pub identity_key: String,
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

/// For a database that `open` refuses with `KeysLost`: on a new phone, say, whose backup brings the database, but not what was in
/// the old one's safe. Its keys go, for good, and the next `open` makes another device; messages stay, and what waits to be sent.
/// Of that, what was encrypted already goes out as it is, and nobody can read it who has not got its key before. Not to be called
/// while a client has the database open.
#[uniffi::export]
pub fn forget_keys(database: String, user_id: String) -> Fallible<()> {
    Ok(Client::forget_keys(Path::new(&database), id(&user_id)?)?)
}

#[uniffi::export]
impl TertuliaClient {
    /// Whether texts of the conversation are encrypted from now on.
    pub fn set_encrypted(&self, conversation_id: String, encrypted: bool) -> Fallible<()> {
        Ok(self.0.set_encrypted(id(&conversation_id)?, encrypted)?)
    }

    /// The same of the direct conversation with a user, which need not exist. Its id.
    pub fn set_encrypted_with(&self, user_id: String, encrypted: bool) -> Fallible<String> {
        Ok(self.0.set_encrypted_with(id(&user_id)?, encrypted)?.to_string())
    }

    /// The devices of a user; of one's own those besides this one, which `device_id` names.
    pub fn key_devices(&self, user_id: String) -> Fallible<Vec<KeyDevice>> {
        Ok(self.0.devices(id(&user_id)?)?.into_iter().map(KeyDevice::from).collect())
    }

    /// Fails where others cannot encrypt for this device, with the reason: `limit_reached`, say, where the user has too many devices.
    /// `key_devices` and `forget_key_device` work nevertheless; once one is removed, this one is added.
    pub fn keys_published(&self) -> Fallible<()> {
        Ok(self.0.keys_published()?)
    }

    /// Takes one of one's own devices out: it gets no keys any more. Where it is this one, its keys are erased here too.
    pub fn forget_key_device(&self, device_id: String) -> Fallible<()> {
        Ok(self.0.forget_device(id(&device_id)?)?)
    }

    /// 60 digits to be compared with the other user's.
    pub fn safety_number(&self, user_id: String) -> Fallible<String> {
        Ok(self.0.safety_number(id(&user_id)?)?.to_string())
    }

    /// The other user has read this number out, and it is the same here.
    pub fn verify(&self, user_id: String, number: String) -> Fallible<()> {
        Ok(self.0.verify(id(&user_id)?, &number)?)
    }

    /// Whether that is so, and the number is still the same.
    pub fn is_verified(&self, user_id: String) -> Fallible<bool> {
        Ok(self.0.is_verified(id(&user_id)?)?)
    }

    /// Takes that back, and the warning that the number is another one now.
    pub fn unverify(&self, user_id: String) -> Fallible<()> {
        Ok(self.0.unverify(id(&user_id)?)?)
    }

    /// As far as it is known here: nobody is asked.
    pub fn verification(&self, user_id: String) -> Fallible<Verification> {
        Ok(match self.0.verification(id(&user_id)?)? {
            tertulia_client::Verification::Unverified => Verification::Unverified,
            tertulia_client::Verification::Verified => Verification::Verified,
            tertulia_client::Verification::Changed => Verification::Changed,
        })
    }

    /// Begins a backup of keys, in place of any other. What is given back opens it, and is nowhere else: it is to be written down.
    pub fn create_backup(&self) -> Fallible<String> {
        Ok(self.0.create_backup()?.to_string())
    }

    /// Whether the server has a backup, which another one would replace.
    pub fn has_backup(&self) -> Fallible<bool> {
        Ok(self.0.has_backup()?)
    }

    /// How many keys of this device are not in the backup yet. None where they go to no backup.
    pub fn not_in_backup(&self) -> Fallible<Option<u64>> {
        Ok(self.0.not_in_backup()?)
    }

    /// Takes keys from the backup. How many were not here.
    pub fn restore_backup(&self, recovery_key: String) -> Fallible<u64> {
        Ok(self.0.restore_backup(&recovery_key)?)
    }
}
