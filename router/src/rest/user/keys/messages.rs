//! Messages from device to device.

use axum::http::StatusCode;
use serde::{Deserialize, Serialize};
use tertulia_shard_map::{DeviceMessageId, KeyDeviceId, QueuePosition, Slot, UserId};
use tertulia_wire::{
    cluster::{DeviceAddress, DeviceMessageRecord, NewDeviceMessage, SentToDevice, call},
    limits::{DEVICE_QUEUE_PAGE_DEFAULT, DEVICE_QUEUE_PAGE_MAX},
};
use utoipa::ToSchema;

use super::no_device;
use crate::rest::{
    Json, Problem,
    caller::AsUser,
    extract::{Body, Path, Query},
    keys::valid,
    params::{AcknowledgeParams, KeyDevicePath, QueueParams, page_limit},
    schemas,
};

/// Messages, each for one device.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DeviceMessages {
    #[schema(min_items = 1, max_items = 100)]
    messages: Vec<DeviceMessage>,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DeviceMessage {
    /// Keep this id across retries. A message that is already queued for the device is not queued twice.
    id: DeviceMessageId,
    user_id: UserId,
    device_id: KeyDeviceId,
    /// The sending device. The server passes it on without checking it.
    sender_device_id: KeyDeviceId,
    #[schema(schema_with = schemas::device_message)]
    body: String,
}

/// The result for each message, in the order of the request.
#[derive(Debug, Serialize, ToSchema)]
pub struct SentMessages {
    results: Vec<SentMessage>,
}

#[derive(Debug, Serialize, ToSchema)]
pub struct SentMessage {
    id: DeviceMessageId,
    status: SendStatus,
}

/// `not_found`: no such device. `limit_reached`: its queue is full. `unavailable`: its node did not answer in time;
/// retry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SendStatus {
    Ok,
    NotFound,
    LimitReached,
    Unavailable,
}

/// A device's queued messages, oldest first.
#[derive(Debug, Serialize, ToSchema)]
pub struct WaitingMessages {
    messages: Vec<WaitingMessage>,
    /// Whether more messages follow the last of these.
    has_more: bool,
}

#[derive(Debug, Serialize, ToSchema)]
pub struct WaitingMessage {
    position: QueuePosition,
    id: DeviceMessageId,
    sender_id: UserId,
    sender_device_id: KeyDeviceId,
    body: String,
    /// Unix time in milliseconds.
    created_at: i64,
}

/// Send messages to devices
///
/// Each message is queued until its device acknowledges it. Messages to a user who has blocked the sender are silently
/// dropped, except those to a recovery device.
#[utoipa::path(post, path = "/v1/keys/messages", tag = "Keys", request_body = DeviceMessages,
    responses((status = 200, description = "The result for each message", body = SentMessages)))]
pub async fn send_device_messages(
    user: AsUser,
    Body(body): Body<DeviceMessages>,
) -> Result<Json<SentMessages>, Problem> {
    let messages: Vec<NewDeviceMessage> = body.messages.into_iter().map(NewDeviceMessage::from).collect();
    valid(call::keys::Send { slot: Slot::new(0), sender: user.id(), messages: messages.clone() })?;
    let ask = user.ask();
    ask.count_keys(user.id()).await?;
    let users: Vec<UserId> = messages.iter().map(|it| it.to.user).collect();
    let send = |slot, places: &[usize]| {
        let messages = places.iter().map(|&place| messages[place].clone()).collect();
        call::keys::Send { slot, sender: user.id(), messages }
    };
    let result = |message: &NewDeviceMessage| SentMessage { id: message.id, status: SendStatus::NotFound };
    let mut results: Vec<SentMessage> = messages.iter().map(result).collect();
    for part in ask.write_keys_of(user.id(), &users, send).await? {
        part.places.iter().for_each(|&place| results[place].status = SendStatus::Unavailable);
        let Ok(sent) = part.outcome else { continue };
        for (place, sent) in part.places.into_iter().zip(sent) {
            results[place].status = sent.into();
        }
    }
    Ok(Json(SentMessages { results }))
}

/// Get a device's queued messages
///
/// Works only for your own devices. Acknowledged messages are not returned.
#[utoipa::path(get, path = "/v1/keys/messages/{device_id}", tag = "Keys", params(KeyDevicePath, QueueParams),
    responses((status = 200, description = "A page of results", body = WaitingMessages)))]
pub async fn get_device_messages(
    user: AsUser,
    Path(path): Path<KeyDevicePath>,
    Query(params): Query<QueueParams>,
) -> Result<Json<WaitingMessages>, Problem> {
    let limit = page_limit(params.limit, DEVICE_QUEUE_PAGE_DEFAULT, DEVICE_QUEUE_PAGE_MAX)?;
    let (to, after) = (own(&user, path), params.after.unwrap_or_default());
    let (messages, has_more) =
        user.ask().read_keys(user.id(), call::keys::Messages { to, after, limit }).await.map_err(no_device)?;
    Ok(Json(WaitingMessages { messages: messages.into_iter().map(WaitingMessage::from).collect(), has_more }))
}

/// Acknowledge messages
///
/// Confirms that your device has stored all messages up to this position.
#[utoipa::path(delete, path = "/v1/keys/messages/{device_id}", tag = "Keys", params(KeyDevicePath, AcknowledgeParams),
    responses((status = 204, description = "Removed from the queue")))]
pub async fn acknowledge_device_messages(
    user: AsUser,
    Path(path): Path<KeyDevicePath>,
    Query(params): Query<AcknowledgeParams>,
) -> Result<StatusCode, Problem> {
    let acknowledge = call::keys::Acknowledge { to: own(&user, path), up_to: params.up_to };
    user.ask().write_keys(user.id(), acknowledge).await.map_err(no_device)?;
    Ok(StatusCode::NO_CONTENT)
}

/// Builds the address of one of the caller's own devices. Another user's cannot be named.
fn own(user: &AsUser, path: KeyDevicePath) -> DeviceAddress {
    DeviceAddress { user: user.id(), device: path.device_id }
}

impl From<DeviceMessage> for NewDeviceMessage {
    fn from(message: DeviceMessage) -> Self {
        let DeviceMessage { id, user_id, device_id, sender_device_id, body } = message;
        Self { id, to: DeviceAddress { user: user_id, device: device_id }, sender_device: sender_device_id, body }
    }
}

impl From<SentToDevice> for SendStatus {
    fn from(sent: SentToDevice) -> Self {
        match sent {
            SentToDevice::Ok => Self::Ok,
            SentToDevice::NotFound => Self::NotFound,
            SentToDevice::LimitReached => Self::LimitReached,
        }
    }
}

impl From<DeviceMessageRecord> for WaitingMessage {
    fn from(record: DeviceMessageRecord) -> Self {
        let DeviceMessageRecord { position, id, sender, sender_device, body, created_at_ms } = record;
        let (sender_id, sender_device_id, created_at) = (sender, sender_device, created_at_ms);
        Self { position, id, sender_id, sender_device_id, body, created_at }
    }
}
