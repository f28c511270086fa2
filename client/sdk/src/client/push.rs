//! Registers this device for push notifications.

use std::fmt;

use serde_json::{Value, json};
use tertulia_client_store::PushStatus;
use tertulia_shard_map::device_id;
use tertulia_wire::cluster::{Platform, PushProvider};

use super::{Client, ClientError};
use crate::driver::Request;

/// How to notify this device. Create it with [`new`](Self::new), then set the other fields.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct DeviceRegistration {
    pub platform: Platform,
    /// The token from the push service.
    pub token: String,
    pub app_version: String,
    /// The service that issued the token. The default is FCM.
    pub provider: Option<PushProvider>,
    /// The name of the cluster's credentials to use, if it has several apps.
    pub app: Option<String>,
    /// The token is from the APNs sandbox.
    pub sandbox: bool,
    /// The language of notifications, such as `es-MX`.
    pub language: Option<String>,
    /// Notifications include the message's event, if it fits in the payload.
    pub events: bool,
    /// A silent push tells the app to remove the notification of a message that was read or deleted.
    pub withdraw: bool,
    /// Other users are signed in on this device too, and keep their notifications.
    pub shared: bool,
}

impl DeviceRegistration {
    pub fn new(platform: Platform, token: impl Into<String>, app_version: impl Into<String>) -> Self {
        Self {
            platform,
            token: token.into(),
            app_version: app_version.into(),
            provider: None,
            app: None,
            sandbox: false,
            language: None,
            events: false,
            withdraw: false,
            shared: false,
        }
    }

    /// The request's body, without the fields that have their default.
    fn body(&self) -> Value {
        let Self { platform, token, app_version, provider, app, sandbox, language, events, withdraw, shared } = self;
        let mut body = json!({
            "platform": platform.as_str(), "token": token, "app_version": app_version, "provider": provider, "app": app,
            "sandbox": sandbox, "language": language, "events": events, "withdraw": withdraw, "shared": shared,
        });
        if let Some(fields) = body.as_object_mut() {
            fields.retain(|_, value| !matches!(value, Value::Null | Value::Bool(false)));
        }
        body
    }
}

/// Omits the token, which is a secret.
impl fmt::Debug for DeviceRegistration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DeviceRegistration").field("platform", &self.platform).finish_non_exhaustive()
    }
}

impl Client {
    /// Stores the registration and sends it as soon as possible, also after a restart. It replaces an earlier one. Call
    /// this at every start of the app, and whenever the token changes.
    ///
    /// # Errors
    /// If the database cannot be written. [`push_status`](Self::push_status) has the server's answer.
    pub fn register_device(&self, registration: &DeviceRegistration) -> Result<(), ClientError> {
        let wanted = Some((device_id(registration.platform.as_str(), &registration.token), registration.body()));
        self.write(|answer| Request::Push { wanted, answer })?
    }

    /// Stops notifications to this device as soon as possible. Signing out does this too.
    ///
    /// # Errors
    /// If the database cannot be written.
    pub fn unregister_device(&self) -> Result<(), ClientError> {
        self.write(|answer| Request::Push { wanted: None, answer })?
    }

    /// The server's last answer about the registration. [`ClientEvent::List`](crate::ClientEvent) follows each answer.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn push_status(&self) -> Result<PushStatus, ClientError> {
        self.read(|reads| reads.push_status())
    }
}
