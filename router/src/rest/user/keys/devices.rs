//! Devices and their public keys.

use std::collections::BTreeSet;

use axum::http::StatusCode;
use serde::{Deserialize, Serialize};
use tertulia_shard_map::{KeyDeviceId, SignInId, Slot, UserId};
use tertulia_wire::{
    Open, Renewal, SignIn,
    client::ErrorCode,
    cluster::{Approach, ClaimedKey, ClaimedKind, DeviceAddress, KeyDeviceRecord, PutKeyDevice, SignedKey, call},
    limits::{ENCRYPTED_MEMBERS_MAX, KEYS_QUERY_USERS_MAX},
};
use utoipa::ToSchema;

use super::with_detail_for;
use crate::rest::{
    Json, Problem,
    caller::AsUser,
    extract::{Body, Path},
    keys::valid,
    params::KeyDevicePath,
    schemas,
};

/// A new device with its keys, or more keys for an existing one.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct KeyDeviceUpload {
    #[schema(schema_with = schemas::key_device_name)]
    name: Option<String>,
    /// The device's public identity key. It never changes.
    #[schema(schema_with = schemas::public_key)]
    identity_key: String,
    /// The device's public signing key. It never changes.
    #[schema(schema_with = schemas::public_key)]
    signing_key: String,
    /// A signature over the two keys, in a format that the clients agree on.
    #[schema(schema_with = schemas::public_key)]
    signature: String,
    /// Keys to add. Those with an id that the device has, or had recently, are skipped.
    #[serde(default)]
    #[schema(max_items = 100, nullable)]
    one_time_keys: Vec<OneTimeKey>,
    /// Replaces the current fallback key. If omitted, that key stays.
    fallback_key: Option<OneTimeKey>,
}

/// A public key that is handed to a client that wants to write to the device.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OneTimeKey {
    #[schema(schema_with = schemas::key_id)]
    key_id: String,
    #[schema(schema_with = schemas::public_key)]
    key: String,
    #[schema(schema_with = schemas::public_key)]
    signature: String,
}

/// The number of unclaimed one-time keys.
#[derive(Debug, Serialize, ToSchema)]
pub struct KeysLeft {
    one_time_keys: u32,
}

/// The user's own devices that have keys.
#[derive(Debug, Serialize, ToSchema)]
pub struct OwnKeyDevices {
    devices: Vec<OwnKeyDevice>,
}

#[derive(Debug, Serialize, ToSchema)]
pub struct OwnKeyDevice {
    device_id: KeyDeviceId,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    identity_key: String,
    signing_key: String,
    signature: String,
    /// The number of unclaimed one-time keys.
    one_time_keys: u32,
    /// Absent if none was recorded when the device last published its keys.
    #[serde(skip_serializing_if = "Option::is_none")]
    sign_in: Option<KeyDeviceSignIn>,
}

/// The sign-in with which a device last published its keys.
#[derive(Debug, Serialize, ToSchema)]
pub struct KeyDeviceSignIn {
    /// For `session:sign_out`.
    sign_in_id: SignInId,
    /// Whether it is the caller's own.
    current: bool,
    /// Whether a refreshed token would pass a sign-out, because the token has neither `sid` nor `auth_time`.
    refresh_passes: bool,
}

/// The users whose devices to return.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct KeysQuery {
    #[schema(schema_with = schemas::key_users)]
    user_ids: Vec<UserId>,
    /// Also return recovery devices, whose ids begin with `0REC0VERY0`.
    recovery: Option<bool>,
}

/// Devices that have keys. A user who is not listed has none.
#[derive(Debug, Serialize, ToSchema)]
pub struct KeyDevices {
    devices: Vec<KeyDevice>,
}

#[derive(Debug, Serialize, ToSchema)]
pub struct KeyDevice {
    user_id: UserId,
    device_id: KeyDeviceId,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    identity_key: String,
    signing_key: String,
    signature: String,
    /// Changes whenever a recovery device of the user is closed or erased. Then stop using the sessions that the user has.
    #[serde(skip_serializing_if = "Option::is_none")]
    closed_recovery_id: Option<KeyDeviceId>,
}

/// The users whose devices' ids to return.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DeviceIdsQuery {
    #[schema(schema_with = schemas::encrypted_members)]
    user_ids: Vec<UserId>,
}

/// The ids of devices that have keys. A user who is not listed has none.
#[derive(Debug, Serialize, ToSchema)]
pub struct DeviceIds {
    users: Vec<UserDeviceIds>,
}

#[derive(Debug, Serialize, ToSchema)]
pub struct UserDeviceIds {
    user_id: UserId,
    /// Includes the recovery device.
    device_ids: Vec<KeyDeviceId>,
    /// Changes whenever a recovery device of the user is closed or erased. Then stop using the sessions that the user has.
    #[serde(skip_serializing_if = "Option::is_none")]
    closed_recovery_id: Option<KeyDeviceId>,
}

/// The devices to claim keys for.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct KeysClaim {
    #[schema(min_items = 1, max_items = 100)]
    devices: Vec<DeviceName>,
}

/// A device of a user.
#[derive(Debug, Clone, Copy, Deserialize, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DeviceName {
    user_id: UserId,
    device_id: KeyDeviceId,
}

/// One key for each device that has one.
#[derive(Debug, Serialize, ToSchema)]
pub struct ClaimedKeys {
    keys: Vec<KeyForDevice>,
    /// Devices whose keys could not be claimed in time. Claim them again.
    unavailable: Vec<DeviceName>,
}

#[derive(Debug, Serialize, ToSchema)]
pub struct KeyForDevice {
    user_id: UserId,
    device_id: KeyDeviceId,
    key_id: String,
    key: String,
    signature: String,
    /// Whether this is the shared fallback key, returned instead of a one-time key.
    fallback: bool,
}

/// Put a device
///
/// The first request creates the device. Later ones add one-time keys, or change its name, signature or fallback key.
/// It is safe to retry. Changing the identity or signing key fails with `conflict`. The id of a removed device cannot
/// be reused. A user's 21st device replaces the one that has been unused the longest, if that is 30 days or more.
#[utoipa::path(put, path = "/v1/keys/devices/{device_id}", tag = "Keys", params(KeyDevicePath),
    request_body = KeyDeviceUpload, responses((status = 200, description = "Stored", body = KeysLeft)))]
pub async fn put_key_device(
    user: AsUser,
    Path(path): Path<KeyDevicePath>,
    Body(mut body): Body<KeyDeviceUpload>,
) -> Result<Json<KeysLeft>, Problem> {
    let ask = user.ask();
    ask.count_keys(user.id()).await?;
    // Drop a name with a listed word instead of refusing the request, which would leave the device unable to decrypt.
    body.name.take_if(|name| ask.screen.is_some_and(|it| it.moderation.lists_word_of(name)));
    let sign_in = (!path.device_id.is_recovery()).then_some(user.identity.sign_in);
    let put = body.of(DeviceAddress { user: user.id(), device: path.device_id }, sign_in);
    let detail = "this device id has different keys or was removed; use a new device id";
    let one_time_keys =
        ask.write_keys(user.id(), put).await.map_err(|it| with_detail_for(it, ErrorCode::Conflict, detail))?;
    Ok(Json(KeysLeft { one_time_keys }))
}

/// List your own devices with keys
#[utoipa::path(get, path = "/v1/keys/devices", tag = "Keys",
    responses((status = 200, description = "The devices", body = OwnKeyDevices)))]
pub async fn list_key_devices(user: AsUser) -> Result<Json<OwnKeyDevices>, Problem> {
    let records = user.ask().key_devices(&[user.id()]).await?;
    let mut devices = Vec::from_iter(records.into_iter().map(|it| OwnKeyDevice::new(it, &user.identity.sign_in)));
    devices.retain(|it| !it.device_id.is_recovery());
    devices.sort_unstable_by_key(|it| it.device_id);
    Ok(Json(OwnKeyDevices { devices }))
}

/// Remove a device
///
/// Deletes the device's keys and stops its messages. Its id cannot be reused. Call this at sign-out.
#[utoipa::path(delete, path = "/v1/keys/devices/{device_id}", tag = "Keys", params(KeyDevicePath),
    responses((status = 204, description = "Removed, or it did not exist")))]
pub async fn remove_key_device(user: AsUser, Path(path): Path<KeyDevicePath>) -> Result<StatusCode, Problem> {
    let ask = user.ask();
    ask.count_keys(user.id()).await?;
    let remove = call::keys::RemoveDevice(DeviceAddress { user: user.id(), device: path.device_id });
    match ask.write_keys(user.id(), remove).await {
        Ok(_) => Ok(StatusCode::NO_CONTENT),
        Err(problem) if problem.code() == ErrorCode::NotFound => Ok(StatusCode::NO_CONTENT),
        Err(problem) => Err(problem),
    }
}

/// Find users' devices
///
/// Returns all devices with keys of the given users. A user without any is not an error. A stranger's devices have no
/// names, and asking for them counts against `limits.people_per_day`.
#[utoipa::path(post, path = "/v1/keys/query", tag = "Keys", request_body = KeysQuery,
    responses((status = 200, description = "The devices", body = KeyDevices)))]
pub async fn query_keys(user: AsUser, Body(body): Body<KeysQuery>) -> Result<Json<KeyDevices>, Problem> {
    let mut devices = visible_devices(&user, body.user_ids, KEYS_QUERY_USERS_MAX).await?;
    devices.retain(|it| body.recovery == Some(true) || !it.device_id.is_recovery());
    Ok(Json(KeyDevices { devices }))
}

/// Find the ids of users' devices
///
/// Like finding users' devices, but without the keys, and for a whole group at once. Use it to check cached lists before
/// each message.
#[utoipa::path(post, path = "/v1/keys/device-ids", tag = "Keys", request_body = DeviceIdsQuery,
    responses((status = 200, description = "The ids", body = DeviceIds)))]
pub async fn query_device_ids(user: AsUser, Body(body): Body<DeviceIdsQuery>) -> Result<Json<DeviceIds>, Problem> {
    let devices = visible_devices(&user, body.user_ids, ENCRYPTED_MEMBERS_MAX as usize).await?;
    let users = devices.chunk_by(|one, next| one.user_id == next.user_id).map(|own| UserDeviceIds {
        user_id: own[0].user_id,
        device_ids: own.iter().map(|it| it.device_id).collect(),
        closed_recovery_id: own[0].closed_recovery_id,
    });
    Ok(Json(DeviceIds { users: users.collect() }))
}

/// The devices of those of at most `max` users whom the caller may reach, sorted by user.
async fn visible_devices(user: &AsUser, users: Vec<UserId>, max: usize) -> Result<Vec<KeyDevice>, Problem> {
    let mut users: Vec<UserId> = BTreeSet::from_iter(users).into_iter().collect();
    if !(1..=max).contains(&users.len()) {
        let detail = format!("`user_ids`: expected 1 to {max} users, got {}", users.len());
        return Err(Problem::new(ErrorCode::BadRequest, detail));
    }
    let ask = user.ask();
    ask.count_keys(user.id()).await?;
    let keeps_users_apart = ask.screen.is_some_and(|it| it.moderation.conversations().keeps_users_apart());
    let approach = if keeps_users_apart { Approach::LookUp } else { Approach::Know };
    let strangers = ask.strangers(user.id(), &users, approach).await?;
    if keeps_users_apart {
        users.retain(|user| !strangers.contains(user));
    } else {
        ask.limits.admit_people(user.id(), None, &strangers).await.map_err(|limited| ask.refused_by(limited))?;
    }
    let mut devices = Vec::from_iter(ask.key_devices(&users).await?.into_iter().map(KeyDevice::from));
    devices.iter_mut().filter(|it| strangers.contains(&it.user_id)).for_each(|it| it.name = None);
    devices.sort_unstable_by_key(|it| (it.user_id, it.device_id));
    Ok(devices)
}

/// Claim keys of devices
///
/// Returns a one-time key for each device, which nobody else will get. If a device has none left, or you have claimed
/// many of its keys, you get its fallback key. Unknown devices, and those with neither kind of key, are omitted.
#[utoipa::path(post, path = "/v1/keys/claim", tag = "Keys", request_body = KeysClaim,
    responses((status = 200, description = "The keys", body = ClaimedKeys)))]
pub async fn claim_keys(user: AsUser, Body(body): Body<KeysClaim>) -> Result<Json<ClaimedKeys>, Problem> {
    let devices = body.devices.iter().map(|it| DeviceAddress { user: it.user_id, device: it.device_id });
    let devices: Vec<DeviceAddress> = devices.collect::<BTreeSet<_>>().into_iter().collect();
    let users: Vec<UserId> = devices.iter().map(|it| it.user).collect();
    let (ask, claimer) = (user.ask(), user.id());
    let claim = |slot, devices| call::keys::ClaimFor { slot, claimer, devices, spared: Vec::new() };
    valid(claim(Slot::new(0), devices.clone()))?;
    ask.count_keys(claimer).await?;
    let claim_at = |slot, places: &[usize]| claim(slot, places.iter().map(|&place| devices[place]).collect());
    let parts = ask.write_keys_of(claimer, &users, claim_at).await?;
    let (mut keys, mut unavailable) = (Vec::new(), Vec::new());
    for part in parts {
        match part.outcome {
            Ok(claimed) => keys.extend(claimed.into_iter().map(KeyForDevice::from)),
            Err(_) => unavailable.extend(part.places.into_iter().map(|place| DeviceName::from(devices[place]))),
        }
    }
    keys.sort_unstable_by_key(|it| (it.user_id, it.device_id));
    Ok(Json(ClaimedKeys { keys, unavailable }))
}

impl KeyDeviceUpload {
    fn of(self, address: DeviceAddress, sign_in: Option<SignIn>) -> PutKeyDevice {
        let Self { name, identity_key, signing_key, signature, one_time_keys, fallback_key } = self;
        PutKeyDevice {
            address,
            name,
            identity_key,
            signing_key,
            signature,
            one_time_keys: one_time_keys.into_iter().map(SignedKey::from).collect(),
            fallback_key: fallback_key.map(SignedKey::from),
            sign_in: Open::new(sign_in),
        }
    }
}

impl From<OneTimeKey> for SignedKey {
    fn from(key: OneTimeKey) -> Self {
        Self { id: key.key_id, key: key.key, signature: key.signature }
    }
}

impl OwnKeyDevice {
    fn new(record: KeyDeviceRecord, caller: &SignIn) -> Self {
        let KeyDeviceRecord { address, name, identity_key, signing_key, signature, one_time_keys, details } = record;
        let sign_in = details.value().sign_in.map(|it| KeyDeviceSignIn {
            sign_in_id: it.listed_id(),
            current: it.is_same(caller),
            refresh_passes: matches!(it.renewal, Renewal::KeepsNothing { .. }),
        });
        Self { device_id: address.device, name, identity_key, signing_key, signature, one_time_keys, sign_in }
    }
}

impl From<KeyDeviceRecord> for KeyDevice {
    fn from(record: KeyDeviceRecord) -> Self {
        let KeyDeviceRecord { address, name, identity_key, signing_key, signature, details, .. } = record;
        let DeviceAddress { user: user_id, device: device_id } = address;
        let closed_recovery_id = details.value().closed_recovery;
        Self { user_id, device_id, name, identity_key, signing_key, signature, closed_recovery_id }
    }
}

impl From<DeviceAddress> for DeviceName {
    fn from(address: DeviceAddress) -> Self {
        Self { user_id: address.user, device_id: address.device }
    }
}

impl From<ClaimedKey> for KeyForDevice {
    fn from(claimed: ClaimedKey) -> Self {
        let ClaimedKey { address, key: SignedKey { id, key, signature }, kind } = claimed;
        let fallback = kind == ClaimedKind::Fallback;
        Self { user_id: address.user, device_id: address.device, key_id: id, key, signature, fallback }
    }
}
