//! An in-memory fake of the server's key API.

use std::collections::{BTreeMap, VecDeque};

use tertulia_shard_map::{QueuePosition, UserId};

use crate::{
    BackupEntry, ClaimedKey, DeviceAddress, DeviceKeys, DeviceMessage, DeviceUpload, SendResult, SendStatus, SignedKey,
    WaitingMessage,
};

#[derive(Default)]
pub struct Server {
    devices: BTreeMap<DeviceAddress, Device>,
    pub backup: BTreeMap<String, String>,
}

struct Device {
    keys: DeviceKeys,
    one_time: VecDeque<SignedKey>,
    fallback: Option<SignedKey>,
    queue: Vec<WaitingMessage>,
    last: u64,
}

impl Server {
    /// Stores a device's keys, and returns how many one-time keys are left.
    pub fn put(&mut self, address: DeviceAddress, upload: DeviceUpload) -> usize {
        let DeviceUpload { name, identity_key, signing_key, signature, one_time_keys, fallback_key } = upload;
        let (user_id, device_id) = (address.user, address.device);
        let keys =
            DeviceKeys { user_id, device_id, name, identity_key, signing_key, signature, closed_recovery_id: None };
        let new = Device { keys, one_time: VecDeque::new(), fallback: None, queue: Vec::new(), last: 0 };
        let device = self.devices.entry(address).or_insert(new);
        for key in one_time_keys {
            if !device.one_time.iter().any(|it| it.key_id == key.key_id) {
                device.one_time.push_back(key);
            }
        }
        device.fallback = fallback_key.or(device.fallback.take());
        device.one_time.len()
    }

    pub fn query(&self, users: &[UserId]) -> Vec<DeviceKeys> {
        let named = self.devices.iter().filter(|(address, _)| users.contains(&address.user));
        named.map(|(_, device)| device.keys.clone()).collect()
    }

    pub fn claim(&mut self, devices: &[DeviceAddress]) -> Vec<ClaimedKey> {
        let mut claimed = Vec::new();
        for address in devices {
            let Some(device) = self.devices.get_mut(address) else { continue };
            let one_time = device.one_time.pop_front().map(|key| (key, false));
            let Some((key, fallback)) = one_time.or(device.fallback.clone().map(|key| (key, true))) else { continue };
            let SignedKey { key_id, key, signature } = key;
            claimed.push(ClaimedKey {
                user_id: address.user,
                device_id: address.device,
                key_id,
                key,
                signature,
                fallback,
            });
        }
        claimed
    }

    pub fn send(&mut self, from: UserId, messages: Vec<DeviceMessage>) -> Vec<SendResult> {
        let mut results = Vec::new();
        for message in messages {
            let to = DeviceAddress { user: message.user_id, device: message.device_id };
            let status = match self.devices.get_mut(&to) {
                Some(device) => {
                    device.last += 1;
                    device.queue.push(WaitingMessage {
                        position: QueuePosition::new(device.last),
                        id: message.id,
                        sender_id: from,
                        sender_device_id: message.sender_device_id,
                        body: message.body,
                    });
                    SendStatus::Ok
                }
                None => SendStatus::NotFound,
            };
            results.push(SendResult { id: message.id, status });
        }
        results
    }

    pub fn waiting(&self, address: DeviceAddress) -> Vec<WaitingMessage> {
        self.devices.get(&address).map(|device| device.queue.clone()).unwrap_or_default()
    }

    pub fn acknowledge(&mut self, address: DeviceAddress, up_to: QueuePosition) {
        if let Some(device) = self.devices.get_mut(&address) {
            device.queue.retain(|message| message.position > up_to);
        }
    }

    pub fn one_time_keys(&self, address: DeviceAddress) -> usize {
        self.devices[&address].one_time.len()
    }

    pub fn remove(&mut self, address: DeviceAddress) {
        self.devices.remove(&address);
    }

    /// Tampers with a device's published keys.
    pub fn change(&mut self, address: DeviceAddress, change: impl FnOnce(&mut DeviceKeys)) {
        change(&mut self.devices.get_mut(&address).unwrap().keys);
    }

    /// Injects an arbitrary message into a device's queue.
    pub fn pass_on(&mut self, to: DeviceAddress, message: WaitingMessage) {
        self.devices.get_mut(&to).unwrap().queue.push(message);
    }

    pub fn put_entries(&mut self, entries: Vec<BackupEntry>) {
        self.backup.extend(entries.into_iter().map(|entry| (entry.id, entry.body)));
    }

    pub fn entries(&self) -> Vec<BackupEntry> {
        self.backup.iter().map(|(id, body)| BackupEntry { id: id.clone(), body: body.clone() }).collect()
    }
}
