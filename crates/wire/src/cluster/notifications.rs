//! Calls about notifications: a user's devices and preferences, and whether a notification is still needed.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, DeviceId, Seq, UserId};

use super::DeviceOptions;
use crate::{Open, SignIn};

/// A device's platform, which determines its push service.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Platform {
    Ios,
    Android,
    Web,
}

impl Platform {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Ios => "ios",
            Self::Android => "android",
            Self::Web => "web",
        }
    }
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewDevice {
    pub platform: Platform,
    /// The push token. Anyone who has it can push to the device.
    pub token: String,
    pub app_version: String,
    /// The sign-in that registers the device. Signing it out ends the registration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sign_in: Option<Box<SignIn>>,
    /// Only with `sign_in`.
    #[serde(default, skip_serializing_if = "Open::is_empty")]
    pub options: Open<DeviceOptions>,
}

/// Omits the push token, which is a secret.
impl std::fmt::Debug for NewDevice {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("NewDevice")
            .field("platform", &self.platform)
            .field("app_version", &self.app_version)
            .finish_non_exhaustive()
    }
}

/// A change to one user's devices.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceChange {
    pub user: UserId,
    pub change: DeviceWork,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum DeviceWork {
    /// Registering the same device again updates it.
    Register(NewDevice),
    Remove(DeviceId),
    /// Sent by a worker when the push service no longer knows the device.
    Deactivate(DeviceId),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceRecord {
    pub device: DeviceId,
    pub platform: Platform,
    pub app_version: String,
    pub registered_at_ms: i64,
    #[serde(default, skip_serializing_if = "Open::is_empty")]
    pub options: Open<DeviceOptions>,
}

/// Changes notification preferences. Fields that are `None` keep their values.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetNotifications {
    pub user: UserId,
    pub mute: Option<Mute>,
    pub quiet: Option<QuietHours>,
    #[serde(default, skip_serializing_if = "Open::is_empty")]
    pub preferences: Open<PushPreferences>,
}

/// A field is `None` if the user has not set it or, in a change, if it keeps its value.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PushPreferences {
    /// The time zone of the quiet hours, which overrides their UTC offset. Every change of the quiet hours replaces it.
    pub time_zone: Option<String>,
    pub previews: Option<bool>,
}

/// Until this time, only mentions in the conversation cause notifications.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mute {
    pub conversation: ConversationId,
    /// 0: not muted.
    pub until_ms: i64,
}

/// A daily period without notifications, in the user's local time. It spans midnight if it ends before it starts. Equal
/// times mean no quiet hours.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuietHours {
    pub from_minute: u16,
    pub to_minute: u16,
    /// Minutes that the user's clock is ahead of UTC.
    pub utc_offset: i16,
}

pub const MINUTES_PER_DAY: u16 = 24 * 60;
const MS_PER_MINUTE: i64 = 60_000;

impl QuietHours {
    pub fn include(self, unix_ms: i64) -> bool {
        let minute =
            (unix_ms.div_euclid(MS_PER_MINUTE) + i64::from(self.utc_offset)).rem_euclid(MINUTES_PER_DAY.into());
        let (from, to) = (i64::from(self.from_minute), i64::from(self.to_minute));
        if from <= to { (from..to).contains(&minute) } else { minute >= from || minute < to }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NotificationSettings {
    pub quiet: QuietHours,
    /// The conversations that are currently muted.
    pub mutes: Vec<Mute>,
    #[serde(default, skip_serializing_if = "Open::is_empty")]
    pub preferences: Open<PushPreferences>,
}

/// A worker's question whether a notification is still needed, and for which devices.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct NotificationRead {
    pub user: UserId,
    pub conversation: ConversationId,
    pub seq: Seq,
    pub sender: UserId,
    pub mentioned: bool,
    /// Whether the job is a dead letter that an operator has retried.
    #[serde(default)]
    pub revived: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Notification {
    Wanted {
        devices: Vec<NotificationDevice>,
        /// All unread messages, muted ones too.
        badge: u64,
        /// Whether the notification must omit the message's content.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        hides_previews: bool,
    },
    Unneeded(Unneeded),
}

/// Why no notification is needed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Unneeded {
    /// The message was read, acknowledged by a session, or already notified.
    Seen,
    /// The user has no device, or is disabled.
    NoDevice,
    /// The conversation is muted, or the user has not chosen such messages.
    Muted,
    QuietHours,
    /// The user has blocked the sender.
    Blocked,
}

/// Asks whether the webhook `message.unread` is still needed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnreadCheck {
    pub user: UserId,
    pub conversation: ConversationId,
    pub seq: Seq,
    pub sender: UserId,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub mentioned: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum StillUnread {
    Yes {
        unread: u64,
    },
    No(Unneeded),
    /// The message has not reached the mailbox yet.
    NotDelivered,
}

impl Unneeded {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Seen => "seen",
            Self::NoDevice => "no_device",
            Self::Muted => "muted",
            Self::QuietHours => "quiet_hours",
            Self::Blocked => "blocked",
        }
    }
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NotificationDevice {
    pub device: DeviceId,
    pub platform: Platform,
    pub token: String,
    #[serde(default, skip_serializing_if = "Open::is_empty")]
    pub options: Open<DeviceOptions>,
}

impl NotificationDevice {
    /// Whether the device accepts pushes that withdraw a notification. Browsers never do: they penalise a push that
    /// shows nothing.
    pub fn takes_withdrawals(&self) -> bool {
        self.platform != Platform::Web && self.options.get().is_some_and(|it| it.withdraw)
    }
}

/// Omits the push token, which is a secret.
impl std::fmt::Debug for NotificationDevice {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("NotificationDevice")
            .field("device", &self.device)
            .field("platform", &self.platform)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quiet_hours_can_span_midnight_and_use_the_users_utc_offset() {
        let at = |hour: i64, minute: i64| (hour * 60 + minute) * MS_PER_MINUTE + 7 * 24 * 60 * MS_PER_MINUTE;
        let night = QuietHours { from_minute: 22 * 60, to_minute: 7 * 60, utc_offset: 0 };
        assert!(
            night.include(at(22, 0))
                && night.include(at(23, 59))
                && night.include(at(0, 0))
                && night.include(at(6, 59))
        );
        assert!(!night.include(at(7, 0)) && !night.include(at(21, 59)));
        let in_madrid = QuietHours { utc_offset: 60, ..night };
        assert!(in_madrid.include(at(21, 0)) && !in_madrid.include(at(6, 0)));
        let in_lima = QuietHours { utc_offset: -300, ..night };
        assert!(in_lima.include(at(3, 0)) && !in_lima.include(at(2, 59)));
        let siesta = QuietHours { from_minute: 14 * 60, to_minute: 16 * 60, utc_offset: 0 };
        assert!(siesta.include(at(15, 0)) && !siesta.include(at(16, 0)));
        assert!(!QuietHours::default().include(at(0, 0)));
    }
}
