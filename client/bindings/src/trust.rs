//! Verified devices, and what they prove.

use tertulia_client::MessageId;

use crate::client::{Fallible, TertuliaClient, id, user};

/// The device that an encrypted message, or an addition of members, provably comes from.
#[derive(Debug, Clone, PartialEq, Eq, uniffi::Record)]
pub struct Authorship {
    /// A device of the event's sender.
    pub device_id: String,
    /// If false, the server may have made the device up.
    pub is_verified: bool,
    /// For an addition: when the user made it, by that device's clock.
    pub added_at_ms: Option<i64>,
}

#[uniffi::export]
impl TertuliaClient {
    // --- Verified devices ---

    /// The 60 digits that this device and another of the user's devices both show.
    pub fn device_number(&self, device_id: String) -> Fallible<String> {
        Ok(self.0.device_number(id(&device_id)?)?.to_string())
    }

    /// Signs another of the user's devices. Fails if `number` is not their device number. Call it on both devices.
    pub fn approve_device(&self, device_id: String, number: String) -> Fallible<()> {
        Ok(self.0.approve_device(id(&device_id)?, &number)?)
    }

    /// The ids of a user's verified devices, except this device, from local data.
    pub fn verified_devices(&self, user_id: String) -> Fallible<Vec<String>> {
        Ok(self.0.verified_devices(user(&user_id)?)?.iter().map(ToString::to_string).collect())
    }

    /// Sets whether this device encrypts for verified devices only. The setting is stored.
    pub fn set_verified_only(&self, is_on: bool) -> Fallible<()> {
        Ok(self.0.set_verified_only(is_on)?)
    }

    /// Whether this device encrypts for verified devices only.
    pub fn is_verified_only(&self) -> Fallible<bool> {
        Ok(self.0.is_verified_only()?)
    }

    /// The device behind an encrypted message, or behind `Created` or `Joined` in an encrypted group. None if there is
    /// only the server's word for the event.
    pub fn authorship(&self, message_id: i64) -> Fallible<Option<Authorship>> {
        Ok(self.0.authorship(MessageId(message_id))?.map(|it| Authorship {
            device_id: it.device.to_string(),
            is_verified: it.is_verified,
            added_at_ms: it.added_at_ms,
        }))
    }

    /// The members who cannot read an encrypted message of the user's. Offer to send its text again.
    pub fn unreadable_by(&self, message_id: i64) -> Fallible<Vec<String>> {
        Ok(self.0.unreadable_by(MessageId(message_id))?.into_iter().map(|it| it.text()).collect())
    }

    /// Sends a message of the user's again for those who cannot read it, and ends that notice. Let the user decide.
    pub fn send_again(&self, message_id: i64) -> Fallible<i64> {
        Ok(self.0.send_again(MessageId(message_id))?.0)
    }
}
