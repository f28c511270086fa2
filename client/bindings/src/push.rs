//! Registers this device for push notifications.

use crate::client::{Fallible, TertuliaClient};

/// The kind of device to notify.
#[derive(Debug, Clone, Copy, uniffi::Enum)]
pub enum DevicePlatform {
    Ios,
    Android,
    Web,
}

/// The service that issued a push token.
#[derive(Debug, Clone, Copy, uniffi::Enum)]
pub enum PushProvider {
    Fcm,
    Apns,
    Expo,
    Webhook,
    Webpush,
}

/// How to notify this device.
#[derive(Clone, uniffi::Record)]
pub struct DeviceRegistration {
    pub platform: DevicePlatform,
    /// The token from the push service.
    pub token: String,
    pub app_version: String,
    /// The default is FCM.
    #[uniffi(default = None)]
    pub provider: Option<PushProvider>,
    /// The name of the cluster's credentials to use, if it has several apps.
    #[uniffi(default = None)]
    pub app: Option<String>,
    /// The token is from the APNs sandbox.
    #[uniffi(default = false)]
    pub sandbox: bool,
    /// The language of notifications, such as `es-MX`.
    #[uniffi(default = None)]
    pub language: Option<String>,
    /// Notifications include the message's event, if it fits in the payload.
    #[uniffi(default = false)]
    pub events: bool,
    /// A silent push tells the app to remove the notification of a message that was read or deleted.
    #[uniffi(default = false)]
    pub withdraw: bool,
    /// Other users are signed in on this device too, and keep their notifications.
    #[uniffi(default = false)]
    pub shared: bool,
}

/// The state of this device's push registration.
#[derive(Debug, Clone, uniffi::Enum)]
pub enum PushStatus {
    Unregistered,
    /// The server has not confirmed the last registration or removal yet.
    Pending,
    Registered,
    /// The server refused the registration, which is not retried.
    Refused {
        reason: String,
    },
}

impl From<DeviceRegistration> for tertulia_client::DeviceRegistration {
    fn from(it: DeviceRegistration) -> Self {
        let platform = match it.platform {
            DevicePlatform::Ios => tertulia_client::DevicePlatform::Ios,
            DevicePlatform::Android => tertulia_client::DevicePlatform::Android,
            DevicePlatform::Web => tertulia_client::DevicePlatform::Web,
        };
        let mut new = Self::new(platform, it.token, it.app_version);
        new.provider = it.provider.map(|provider| match provider {
            PushProvider::Fcm => tertulia_client::PushProvider::Fcm,
            PushProvider::Apns => tertulia_client::PushProvider::Apns,
            PushProvider::Expo => tertulia_client::PushProvider::Expo,
            PushProvider::Webhook => tertulia_client::PushProvider::Webhook,
            PushProvider::Webpush => tertulia_client::PushProvider::WebPush,
        });
        (new.app, new.sandbox, new.language) = (it.app, it.sandbox, it.language);
        (new.events, new.withdraw, new.shared) = (it.events, it.withdraw, it.shared);
        new
    }
}

#[uniffi::export]
impl TertuliaClient {
    // --- Push notifications ---

    /// Stores the registration in place of an earlier one, and sends it as soon as possible. Call it at every start of
    /// the app, and whenever the token changes.
    pub fn register_device(&self, registration: DeviceRegistration) -> Fallible<()> {
        Ok(self.0.register_device(&registration.into())?)
    }

    /// Stops notifications to this device as soon as possible. Signing out does this too.
    pub fn unregister_device(&self) -> Fallible<()> {
        Ok(self.0.unregister_device()?)
    }

    /// The server's last answer about the registration. A change of the list is announced after each answer.
    pub fn push_status(&self) -> Fallible<PushStatus> {
        Ok(match self.0.push_status()? {
            tertulia_client::PushStatus::Unregistered => PushStatus::Unregistered,
            tertulia_client::PushStatus::Pending => PushStatus::Pending,
            tertulia_client::PushStatus::Registered => PushStatus::Registered,
            tertulia_client::PushStatus::Refused { reason } => PushStatus::Refused { reason },
        })
    }
}
