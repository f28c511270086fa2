//! Routes for push devices and notification preferences.

use axum::http::StatusCode;
use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, DeviceId, UserId};
use tertulia_wire::{
    Open,
    client::{ErrorCode, UnixMs},
    cluster::{
        DeviceChange, DeviceOptions, DeviceRecord, DeviceWork, Mute, NewDevice, NotificationSettings, Platform,
        PushPreferences, PushProvider, QuietHours, SetNotifications,
    },
};
use utoipa::ToSchema;

use super::push_options;
use crate::rest::{
    Json, Problem,
    caller::AsUser,
    cluster::ClusterAccess,
    extract::{Body, Path},
    params::{ConversationPath, DevicePath},
    schemas,
};

/// A device that receives push notifications.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DeviceRegistration {
    /// The device's push token, as its provider issues it, or a browser's push subscription as JSON.
    #[schema(schema_with = schemas::device_token)]
    token: String,
    platform: DevicePlatform,
    #[schema(schema_with = schemas::app_version)]
    app_version: String,
    /// Whether other users are also signed in on this device, and should keep getting notifications.
    #[serde(default)]
    #[schema(nullable)]
    shared: bool,
    /// The service to notify through. It is refused if the cluster has no credentials for it. Without it, a browser's
    /// subscription goes to Web Push and any other token to FCM.
    provider: Option<PushProvider>,
    /// The name of the credentials to use, if the cluster serves several apps.
    app: Option<String>,
    /// Whether an APNs token is from a development build.
    #[serde(default)]
    #[schema(nullable)]
    sandbox: bool,
    /// The language of the notifications, such as `es` or `pt-BR`.
    language: Option<String>,
    /// Whether a notification should carry its event.
    #[serde(default)]
    #[schema(nullable)]
    events: bool,
    /// Whether a silent push should withdraw a notification whose message is read elsewhere or deleted.
    #[serde(default)]
    #[schema(nullable)]
    withdraw: bool,
    /// Whether this Android app draws its notifications itself, from FCM's data messages. The default is the cluster's
    /// `push.android_messages`.
    #[serde(default)]
    draws: Option<bool>,
}

#[derive(Debug, Clone, Copy, Deserialize, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum DevicePlatform {
    Ios,
    Android,
    Web,
}

/// The id of a device.
#[derive(Debug, Serialize, ToSchema)]
pub struct Registered {
    device_id: DeviceId,
}

#[derive(Debug, Serialize, ToSchema)]
pub struct Device {
    device_id: DeviceId,
    platform: DevicePlatform,
    app_version: String,
    /// Unix time in milliseconds.
    registered_at: i64,
    #[serde(flatten)]
    options: DeviceOptions,
}

/// The devices that receive push notifications.
#[derive(Debug, Serialize, ToSchema)]
pub struct DeviceList {
    devices: Vec<Device>,
}

/// A user's notification preferences.
#[derive(Debug, Serialize, ToSchema)]
pub struct Notifications {
    /// Absent if no quiet hours are set.
    #[serde(skip_serializing_if = "Option::is_none")]
    quiet_hours: Option<QuietTimes>,
    muted: Vec<MutedConversation>,
    /// Whether notifications show who wrote what.
    previews: bool,
}

/// A conversation that is currently muted.
#[derive(Debug, Serialize, ToSchema)]
pub struct MutedConversation {
    conversation_id: ConversationId,
    /// Unix time in milliseconds.
    until: i64,
}

/// A daily period in the user's local time. It spans midnight if it ends before it starts. Equal times mean no quiet
/// hours.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct QuietTimes {
    /// Minutes since midnight: 1320 is 22:00.
    #[schema(minimum = 0, maximum = 1439)]
    from_minute: u16,
    #[schema(minimum = 0, maximum = 1439)]
    to_minute: u16,
    /// The user's offset from UTC, in minutes. Required without `time_zone`, and always in a response.
    #[schema(minimum = -1439, maximum = 1439)]
    utc_offset: Option<i16>,
    /// An IANA name, such as `Europe/Madrid`. It overrides `utc_offset`, and follows daylight saving time.
    #[serde(skip_serializing_if = "Option::is_none")]
    time_zone: Option<String>,
}

/// Whether notifications show who wrote what.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NotificationPreviews {
    enabled: bool,
}

/// When the mute ends.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MuteUntil {
    /// 0 ends the mute.
    until: UnixMs,
}

/// Register a device
///
/// The device is notified of messages that none of the user's sessions acknowledges. Register at every start of the
/// app, and whenever the token changes; the same token gives the same device. The device's previous user stops getting
/// notifications on it, unless `shared` is set. Above 20 devices, the one registered first is removed. Signing
/// out the sign-in that registered a device removes the device.
#[utoipa::path(post, path = "/v1/devices/register", tag = "Devices", request_body = DeviceRegistration,
    responses((status = 200, description = "Registered", body = Registered)))]
pub async fn register_device(user: AsUser, Body(body): Body<DeviceRegistration>) -> Result<Json<Registered>, Problem> {
    let DeviceRegistration {
        token,
        platform,
        app_version,
        shared,
        provider,
        app,
        sandbox,
        language,
        events,
        withdraw,
        draws,
    } = body;
    let (platform, options) =
        (platform.into(), DeviceOptions { provider, app, sandbox, language, events, withdraw, draws });
    let options = push_options::checked(user.push_config(), platform, &token, options);
    let options = Open::new(options.map_err(|why| Problem::new(ErrorCode::BadRequest, why))?);
    let sign_in = Some(Box::new(user.identity.sign_in));
    let new = NewDevice { platform, token, app_version, sign_in, options };
    let device_id = change(&user, DeviceWork::Register(new)).await?;
    if let Some(device_owners) = user.device_owners() {
        if shared {
            device_owners.share(device_id, user.id()).await.map_err(owner_not_recorded)?;
        } else {
            for other in
                device_owners.take(device_id, user.id(), user.identity.person).await.map_err(owner_not_recorded)?
            {
                // If this fails, a worker removes the device before it would notify it.
                let _ = user.ask().take_device(other, device_id).await;
            }
        }
    }
    Ok(Json(Registered { device_id }))
}

/// The previous user may still be notified on the device, so the app has to register again.
fn owner_not_recorded(error: redis::RedisError) -> Problem {
    tracing::debug!(%error, "failed to record a device's owner in Redis");
    Problem::new(ErrorCode::Unavailable, "the device's user could not be recorded; try again")
}

/// List devices
///
/// Returns the devices that receive notifications. A device that the push service no longer knows is not listed.
#[utoipa::path(get, path = "/v1/devices", tag = "Devices",
    responses((status = 200, description = "The devices", body = DeviceList)))]
pub async fn list_devices(user: AsUser) -> Result<Json<DeviceList>, Problem> {
    devices_of(&user.ask(), user.id()).await.map(Json)
}

/// Shared with the app's view of a user.
pub async fn devices_of(ask: &ClusterAccess<'_>, user: UserId) -> Result<DeviceList, Problem> {
    Ok(DeviceList { devices: ask.devices(user).await?.into_iter().map(Device::from).collect() })
}

/// Remove a device
///
/// Stops notifications to the device, with `user_per_team` also those of the person's other accounts. Call this at
/// sign-out.
#[utoipa::path(delete, path = "/v1/devices/{device_id}", tag = "Devices", params(DevicePath),
    responses((status = 204, description = "Removed, or it did not exist")))]
pub async fn remove_device(user: AsUser, Path(path): Path<DevicePath>) -> Result<StatusCode, Problem> {
    match change(&user, DeviceWork::Remove(path.device_id)).await {
        Err(problem) if problem.code() != ErrorCode::NotFound => return Err(problem),
        _ => {}
    }
    if let Some(device_owners) = user.device_owners() {
        let accounts = device_owners.accounts_of(path.device_id, user.identity.person).await;
        for other in accounts.map_err(owner_not_recorded)?.into_iter().filter(|it| *it != user.id()) {
            user.ask().take_device(other, path.device_id).await?;
        }
    }
    Ok(StatusCode::NO_CONTENT)
}

/// Get notification preferences
#[utoipa::path(get, path = "/v1/notifications", tag = "Devices",
    responses((status = 200, description = "The notification settings", body = Notifications)))]
pub async fn get_notifications(user: AsUser) -> Result<Json<Notifications>, Problem> {
    user.ask().notification_settings(user.id()).await.map(Notifications::from).map(Json)
}

/// Set quiet hours
///
/// No device is notified during these hours.
#[utoipa::path(put, path = "/v1/notifications/quiet-hours", tag = "Devices", request_body = QuietTimes,
    responses((status = 204, description = "Set")))]
pub async fn set_quiet_hours(user: AsUser, Body(body): Body<QuietTimes>) -> Result<StatusCode, Problem> {
    let QuietTimes { from_minute, to_minute, utc_offset, time_zone } = body;
    if utc_offset.is_none() && time_zone.is_none() {
        return Err(Problem::new(ErrorCode::BadRequest, "expected `time_zone` or `utc_offset`"));
    }
    let quiet = Some(QuietHours { from_minute, to_minute, utc_offset: utc_offset.unwrap_or(0) });
    let preferences = Open::new(PushPreferences { time_zone, previews: None });
    set(&user, SetNotifications { quiet, preferences, ..unchanged(&user) }).await
}

/// Turn previews on or off
///
/// Without previews, the notifications on all of the user's devices say only that there is a message.
#[utoipa::path(put, path = "/v1/notifications/previews", tag = "Devices", request_body = NotificationPreviews,
    responses((status = 204, description = "Set")))]
pub async fn set_previews(user: AsUser, Body(body): Body<NotificationPreviews>) -> Result<StatusCode, Problem> {
    let preferences = Open::new(PushPreferences { time_zone: None, previews: Some(body.enabled) });
    set(&user, SetNotifications { preferences, ..unchanged(&user) }).await
}

/// Mute a conversation
///
/// Until the given time, devices are notified only of messages that mention the user.
#[utoipa::path(put, path = "/v1/conversations/{conversation_id}/mute", tag = "Devices", params(ConversationPath),
    request_body = MuteUntil, responses((status = 204, description = "Muted")))]
pub async fn mute(
    user: AsUser,
    Path(path): Path<ConversationPath>,
    Body(body): Body<MuteUntil>,
) -> Result<StatusCode, Problem> {
    let mute = Mute { conversation: path.conversation_id, until_ms: body.until.checked_or_zero("until")? };
    set(&user, SetNotifications { mute: Some(mute), ..unchanged(&user) }).await
}

/// Unmute a conversation
#[utoipa::path(delete, path = "/v1/conversations/{conversation_id}/mute", tag = "Devices", params(ConversationPath),
    responses((status = 204, description = "No longer muted")))]
pub async fn unmute(user: AsUser, Path(path): Path<ConversationPath>) -> Result<StatusCode, Problem> {
    let mute = Mute { conversation: path.conversation_id, until_ms: 0 };
    set(&user, SetNotifications { mute: Some(mute), ..unchanged(&user) }).await
}

async fn change(user: &AsUser, change: DeviceWork) -> Result<DeviceId, Problem> {
    user.ask().change_device(&DeviceChange { user: user.id(), change }).await
}

fn unchanged(user: &AsUser) -> SetNotifications {
    SetNotifications { user: user.id(), mute: None, quiet: None, preferences: Open::default() }
}

async fn set(user: &AsUser, change: SetNotifications) -> Result<StatusCode, Problem> {
    user.ask().set_notifications(&change).await?;
    Ok(StatusCode::NO_CONTENT)
}

impl From<DevicePlatform> for Platform {
    fn from(platform: DevicePlatform) -> Self {
        match platform {
            DevicePlatform::Ios => Self::Ios,
            DevicePlatform::Android => Self::Android,
            DevicePlatform::Web => Self::Web,
        }
    }
}

impl From<DeviceRecord> for Device {
    fn from(record: DeviceRecord) -> Self {
        let platform = match record.platform {
            Platform::Ios => DevicePlatform::Ios,
            Platform::Android => DevicePlatform::Android,
            Platform::Web => DevicePlatform::Web,
        };
        let DeviceRecord { device, app_version, registered_at_ms, options, .. } = record;
        Self { device_id: device, platform, app_version, registered_at: registered_at_ms, options: options.value() }
    }
}

impl From<NotificationSettings> for Notifications {
    fn from(settings: NotificationSettings) -> Self {
        let QuietHours { from_minute, to_minute, utc_offset } = settings.quiet;
        let PushPreferences { time_zone, previews } = settings.preferences.value();
        let quiet = QuietTimes { from_minute, to_minute, utc_offset: Some(utc_offset), time_zone };
        let muted = settings.mutes.into_iter();
        let muted = muted.map(|mute| MutedConversation { conversation_id: mute.conversation, until: mute.until_ms });
        Self {
            quiet_hours: (from_minute != to_minute).then_some(quiet),
            muted: muted.collect(),
            previews: previews.unwrap_or(true),
        }
    }
}
