//! Removes a device as a whole: its sign-in, its notifications and its keys.

use serde::Deserialize;
use tertulia_client_encryption::Removal;
use tertulia_shard_map::{KeyDeviceId, SignInId};

use crate::{Client, ClientError};

/// Whether a removed device can come back as a new one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum DeviceRemoval {
    /// The device's sign-in has ended.
    SignedOut,
    /// The device's last known token is refused, but a refreshed one would be accepted. Revoke its refresh token at
    /// your issuer.
    RefreshPasses,
    /// The device's sign-in is unknown, or is shared with this device. Offer to sign out all others, or everywhere.
    StillSignedIn,
}

#[derive(Deserialize)]
struct OwnDevices {
    devices: Vec<OwnDevice>,
}

#[derive(Deserialize)]
struct OwnDevice {
    device_id: KeyDeviceId,
    sign_in: Option<DeviceSignIn>,
}

#[derive(Clone, Copy, Deserialize)]
struct DeviceSignIn {
    sign_in_id: SignInId,
    current: bool,
    refresh_passes: bool,
}

impl Client {
    /// Ends the sign-in of another device of the user, and then [forgets](Self::forget_device) all keys that were
    /// published with it. It also [pauses the backup](Self::is_backup_paused), so replace its key next.
    ///
    /// Repeating a removal that has ended a sign-in changes nothing. Any other call pauses the backup, even if the server
    /// does not list the device: a thief can withdraw its keys.
    ///
    /// # Errors
    /// If there is no connection, or the server refuses a request. Call it again then, even if the device has left the list.
    pub fn remove_device(&self, device: KeyDeviceId) -> Result<DeviceRemoval, ClientError> {
        let Some(removal) = self.begin_removal(device)? else {
            return self.forget_device_and_pause_backup(device).map(|()| DeviceRemoval::StillSignedIn);
        };
        if !removal.is_finished {
            self.sign_out(removal.sign_in)?;
            let is_same = |it: &OwnDevice| it.sign_in.is_some_and(|it| it.sign_in_id == removal.sign_in);
            let same = self.own_devices()?.into_iter().filter(is_same).map(|it| it.device_id);
            let devices = [device].into_iter().chain(same.filter(|it| ![device, self.device_id()].contains(it)));
            // One failure must not leave the other keys in place.
            let results = Vec::from_iter(devices.map(|it| self.forget_device_and_pause_backup(it)));
            results.into_iter().collect::<Result<(), _>>()?;
            self.keep_removal(device, Removal { is_finished: true, ..removal })?;
        }
        Ok(if removal.refresh_passes { DeviceRemoval::RefreshPasses } else { DeviceRemoval::SignedOut })
    }

    /// Stores the device's sign-in, or returns the stored one if the server no longer lists the device. Returns `None` if
    /// there is no sign-in to end.
    fn begin_removal(&self, device: KeyDeviceId) -> Result<Option<Removal>, ClientError> {
        let Some(listed) = self.own_devices()?.into_iter().find(|it| it.device_id == device) else {
            return self.with_keys(move |keys, store| Ok(keys.encryption().removal(store.connection(), device)?));
        };
        let Some(sign_in) = listed.sign_in.filter(|it| !it.current) else { return Ok(None) };
        let removal =
            Removal { sign_in: sign_in.sign_in_id, refresh_passes: sign_in.refresh_passes, is_finished: false };
        // A full disk must not keep a thief signed in. Storing the finished removal reports that failure.
        let _ = self.keep_removal(device, removal);
        Ok(Some(removal))
    }

    fn keep_removal(&self, device: KeyDeviceId, removal: Removal) -> Result<(), ClientError> {
        self.with_keys(move |keys, store| Ok(keys.encryption().keep_removal(store.connection(), device, removal)?))
    }

    fn own_devices(&self) -> Result<Vec<OwnDevice>, ClientError> {
        Ok(self.with_key_server(|server| async move { server.own_devices::<OwnDevices>().await })?.devices)
    }
}
