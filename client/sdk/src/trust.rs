//! The app's API for verifying devices, and for what they prove. `docs/build/encryption.md` explains it.

use tertulia_client_encryption::{Authorship, SafetyNumber};
use tertulia_client_store::MessageId;
use tertulia_shard_map::{KeyDeviceId, UserId};
use tertulia_wire::franking::Disclosure;

use crate::{Client, ClientError};

impl Client {
    /// Returns the 60-digit number of this device and another device of the same user. Both show the same number
    /// unless the server has replaced a key.
    ///
    /// # Errors
    /// If the user has no such device, or the database cannot be read.
    pub fn device_number(&self, device: KeyDeviceId) -> Result<SafetyNumber, ClientError> {
        self.devices(self.user())?;
        let number =
            self.with_keys(move |keys, store| Ok(keys.encryption().device_number(store.connection(), device)?));
        number?.ok_or(ClientError::NotHere("the user has no such device"))
    }

    /// Signs another device of this user, given the [number](Self::device_number) that it shows. Do it on both
    /// devices. Users who have verified this device then accept the other one without comparing numbers again.
    ///
    /// # Errors
    /// If the number does not match, or the database cannot be written.
    pub fn approve_device(&self, device: KeyDeviceId, number: &str) -> Result<(), ClientError> {
        let number = number.to_owned();
        self.with_keys(move |keys, store| {
            let changes = keys.encryption().approve(store.connection(), device, &number)??;
            keys.announce(changes);
            Ok(())
        })
    }

    /// Returns which of a user's [`devices`](Self::devices) are verified. It uses only stored data.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn verified_devices(&self, user: UserId) -> Result<Vec<KeyDeviceId>, ClientError> {
        self.with_keys(move |keys, store| Ok(keys.encryption().verified_devices(store.connection(), user)?))
    }

    /// Sets whether this device encrypts for verified devices only. The setting is stored. While it is on, a direct
    /// message waits until the other user has a verified device, and group members without one cannot read.
    ///
    /// # Errors
    /// If the database cannot be written.
    pub fn set_verified_only(&self, is_on: bool) -> Result<(), ClientError> {
        self.with_keys(move |keys, store| Ok(keys.encryption().set_verified_only(store.connection(), is_on)?))
    }

    /// Whether this device encrypts for verified devices only.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn is_verified_only(&self) -> Result<bool, ClientError> {
        self.with_keys(|keys, store| Ok(keys.encryption().is_verified_only(store.connection())?))
    }

    /// Returns the device that an encrypted message comes from, or that created an encrypted group or added members to
    /// it. `None` means that there is only the server's word for the event. A message whose key was restored is not
    /// verified.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn authorship(&self, id: MessageId) -> Result<Option<Authorship>, ClientError> {
        self.with_keys(move |keys, store| {
            let Some(event) = store.reads().message(id)? else { return Ok(None) };
            Ok(keys.encryption().authorship(store.connection(), &event)?)
        })
    }

    /// Returns the members who cannot read an encrypted message of the user's: they had no device with keys, or a new one
    /// lacks the key. Offer to [send it again](Self::send_again). Ask again after
    /// [`ClientEvent::Conversation`](crate::ClientEvent::Conversation).
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn unreadable_by(&self, id: MessageId) -> Result<Vec<UserId>, ClientError> {
        self.with_keys(move |keys, store| {
            let Some(message) = store.reads().message(id)? else { return Ok(Vec::new()) };
            Ok(keys.encryption().unreadable_by(store.connection(), &message)?)
        })
    }

    /// Returns the proof of an encrypted message's content for the server, or `None` if the message is not encrypted or
    /// cannot be decrypted here. Its holder can read this message and its files, and no other.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn disclosure(&self, id: MessageId) -> Result<Option<Disclosure>, ClientError> {
        self.with_keys(move |keys, store| Ok(keys.encryption().disclosure(store.connection(), id)?))
    }
}
