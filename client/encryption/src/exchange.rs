//! The JSON requests and responses of `/v1/keys`.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{DeviceMessageId, KeyDeviceId, QueuePosition, UserId};

use crate::DeviceAddress;

/// `PUT /v1/keys/devices/{device_id}`
#[derive(Debug, Clone, Serialize)]
pub struct DeviceUpload {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    pub identity_key: String,
    pub signing_key: String,
    pub signature: String,
    pub one_time_keys: Vec<SignedKey>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fallback_key: Option<SignedKey>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SignedKey {
    pub key_id: String,
    pub key: String,
    pub signature: String,
}

/// An item of `POST /v1/keys/query`.
#[derive(Debug, Clone, Deserialize)]
pub struct DeviceKeys {
    pub user_id: UserId,
    pub device_id: KeyDeviceId,
    #[serde(default)]
    pub name: Option<String>,
    pub identity_key: String,
    pub signing_key: String,
    pub signature: String,
    /// Changes whenever a recovery device of the user is closed or erased.
    #[serde(default)]
    pub closed_recovery_id: Option<KeyDeviceId>,
}

impl DeviceKeys {
    pub const fn address(&self) -> DeviceAddress {
        DeviceAddress { user: self.user_id, device: self.device_id }
    }
}

/// An item of `POST /v1/keys/device-ids`.
#[derive(Debug, Clone, Deserialize)]
pub struct DeviceIds {
    pub user_id: UserId,
    pub device_ids: Vec<KeyDeviceId>,
    /// Changes whenever a recovery device of the user is closed or erased.
    #[serde(default)]
    pub closed_recovery_id: Option<KeyDeviceId>,
}

/// An item of `POST /v1/keys/claim`.
#[derive(Debug, Clone, Deserialize)]
pub struct ClaimedKey {
    pub user_id: UserId,
    pub device_id: KeyDeviceId,
    pub key_id: String,
    pub key: String,
    pub signature: String,
    pub fallback: bool,
}

impl ClaimedKey {
    pub const fn address(&self) -> DeviceAddress {
        DeviceAddress { user: self.user_id, device: self.device_id }
    }
}

/// An item of `POST /v1/keys/messages`.
#[derive(Debug, Clone, Serialize)]
pub struct DeviceMessage {
    pub id: DeviceMessageId,
    pub user_id: UserId,
    pub device_id: KeyDeviceId,
    pub sender_device_id: KeyDeviceId,
    pub body: String,
}

#[derive(Debug, Clone, Copy, Deserialize)]
pub struct SendResult {
    pub id: DeviceMessageId,
    pub status: SendStatus,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SendStatus {
    Ok,
    /// There is no such device any more.
    NotFound,
    /// The device's queue on the server is full.
    LimitReached,
    Unavailable,
    #[serde(other)]
    Unknown,
}

/// An item of `GET /v1/keys/messages/{device_id}`.
#[derive(Debug, Clone, Deserialize)]
pub struct WaitingMessage {
    pub position: QueuePosition,
    pub id: DeviceMessageId,
    pub sender_id: UserId,
    pub sender_device_id: KeyDeviceId,
    pub body: String,
}

impl WaitingMessage {
    pub const fn sender(&self) -> DeviceAddress {
        DeviceAddress { user: self.sender_id, device: self.sender_device_id }
    }
}

/// An item of `/v1/keys/backup/entries`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct BackupEntry {
    pub id: String,
    pub body: String,
}
