//! Removes a device as a whole: its sign-in, its notifications and its keys.

use serde::Deserialize;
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

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
struct DeviceSignIn {
    sign_in_id: SignInId,
    current: bool,
    refresh_passes: bool,
}

impl Client {
    /// Ends the sign-in of another device of the user, and then [forgets](Self::forget_device) all keys that were
    /// published with it. It also [pauses the backup](Self::is_backup_paused), so replace its key next.
    ///
    /// # Errors
    /// If there is no connection, or the server refuses a request. Call it again then, even if the device has left the list.
    pub fn remove_device(&self, device: KeyDeviceId) -> Result<DeviceRemoval, ClientError> {
        let list = || self.with_key_server(|server| async move { server.own_devices::<OwnDevices>().await });
        let sign_in = list()?.devices.iter().find(|it| it.device_id == device).and_then(|it| it.sign_in);
        let mut devices = vec![device];
        let removal = match sign_in.filter(|it| !it.current) {
            Some(DeviceSignIn { sign_in_id, refresh_passes, .. }) => {
                self.sign_out(sign_in_id)?;
                let same = list()?.devices.into_iter().filter(|it| it.sign_in == sign_in).map(|it| it.device_id);
                devices.extend(same.filter(|it| ![device, self.device_id()].contains(it)));
                if refresh_passes { DeviceRemoval::RefreshPasses } else { DeviceRemoval::SignedOut }
            }
            None => DeviceRemoval::StillSignedIn,
        };
        // One failure must not leave the other keys in place.
        let results = Vec::from_iter(devices.into_iter().map(|it| self.forget_device_and_pause_backup(it)));
        results.into_iter().collect::<Result<(), _>>().map(|()| removal)
    }
}
