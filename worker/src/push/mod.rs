//! Push notifications: a message as a device shows it while its app is closed.
//!
//! Invariant: tokens and message content are never logged; the `Debug` output of these types omits both.
//!
//! Deliberately absent: whom to notify, and when. The mailbox decides that.

mod apns;
pub mod body;
mod data;
pub(crate) mod exchange;
mod expo;
pub mod fcm;
pub mod receipts;
mod services;
mod webhook;
pub mod webpush;

pub use services::Services;

use std::{
    fmt,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use reqwest::Url;
use tertulia_shard_map::{ConversationId, EventId, Seq};
use tertulia_wire::cluster::PushProvider;

/// How long a service keeps a push for an offline device.
const PUSH_TTL: Duration = Duration::from_secs(86_400);

/// A device's platform, which determines the form of its payloads.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Platform {
    Ios,
    Android,
    Web,
}

impl Platform {
    const fn as_str(self) -> &'static str {
        match self {
            Self::Ios => "ios",
            Self::Android => "android",
            Self::Web => "web",
        }
    }
}

/// The service and credentials that a device's registration names.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Route {
    pub provider: Option<PushProvider>,
    pub app: Option<String>,
    /// Whether the token is from the development environment of APNs.
    pub sandbox: bool,
    /// Whether the Android app draws its notifications itself, if it has said so.
    pub draws: Option<bool>,
}

/// One device to be notified.
#[derive(Clone, PartialEq, Eq)]
pub struct Target {
    /// The device's id.
    pub device: String,
    pub platform: Platform,
    /// The push token. Anyone who has it can send to the device.
    pub token: String,
    pub route: Route,
}

impl Target {
    /// If the registration names none: Web Push for a browser's subscription, which is JSON, and otherwise FCM.
    pub fn provider(&self) -> PushProvider {
        let is_subscription = self.platform == Platform::Web && self.token.trim_start().starts_with('{');
        self.route.provider.unwrap_or(if is_subscription { PushProvider::WebPush } else { PushProvider::Fcm })
    }

    /// Whether the registration names a provider. One that names none gets the basic payloads.
    const fn names_provider(&self) -> bool {
        self.route.provider.is_some()
    }
}

impl fmt::Debug for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Target").field("device", &self.device).field("platform", &self.platform).finish_non_exhaustive()
    }
}

/// What a device is to show.
#[derive(Clone, PartialEq, Eq)]
pub struct Notification {
    pub conversation: ConversationId,
    pub event: EventId,
    pub seq: Seq,
    /// The sender's name, or the group's.
    pub title: String,
    /// The text, shortened by [`body::preview`].
    pub body: String,
    /// The `https` address of a picture.
    pub image: Option<String>,
    /// The number on the app's icon: all unread messages of the user.
    pub badge: u64,
    /// The unread messages in this conversation, at least 1. Android adds up the numbers of an app's notifications.
    pub unread_here: u64,
    pub is_direct: bool,
    /// The recipient's id, as clients know it.
    pub user: String,
    /// The event as JSON. It is left out where it does not fit.
    pub carried: Option<String>,
    /// An operator's test, which opens no conversation and leaves the badge alone.
    pub is_test: bool,
    /// The time until the message disappears. No service keeps it longer.
    pub expires_in: Option<Duration>,
}

impl Notification {
    fn icon_badge(&self) -> Option<i32> {
        (!self.is_test).then(|| badge_i32(self.badge))
    }

    fn item_count(&self) -> Option<i32> {
        (!self.is_test).then(|| badge_i32(self.unread_here))
    }
}

/// The services' counts are signed and have 32 bits.
fn badge_i32(badge: u64) -> i32 {
    i32::try_from(badge).unwrap_or(i32::MAX)
}

impl fmt::Debug for Notification {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Notification")
            .field("conversation", &self.conversation)
            .field("event", &self.event)
            .field("seq", &self.seq)
            .field("badge", &self.badge)
            .finish_non_exhaustive()
    }
}

/// A silent push that asks the app to remove notifications.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Withdrawal {
    pub user: String,
    pub conversation: ConversationId,
    pub badge: u64,
    pub what: Withdrawn,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Withdrawn {
    /// Messages that were read.
    UpTo(Seq),
    /// A message that was deleted.
    Event(EventId),
}

#[derive(Debug, Clone, Copy)]
pub enum Push<'a> {
    Show(&'a Notification),
    Withdraw(&'a Withdrawal),
    /// Sets the number on the icon of an iOS app, which need not run for that.
    Badge(u64),
}

impl Push<'_> {
    /// How long a service may keep it for an offline device.
    fn ttl_s(self) -> u64 {
        match self {
            Self::Show(it) => it.expires_in.unwrap_or(PUSH_TTL).min(PUSH_TTL).as_secs(),
            Self::Withdraw(_) | Self::Badge(_) => PUSH_TTL.as_secs(),
        }
    }
}

/// The result of sending one notification to one device.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PushOutcome {
    /// The service accepted the push. Whether the device shows it is not known.
    Sent,
    /// Expo accepted the push, and will have a receipt under this id.
    Ticket(String),
    /// The service will never take this token again.
    InvalidToken,
    /// The token is invalid, unless the app registered it again after this Unix time.
    InvalidSince { at_ms: i64 },
    /// Retry later, and not before `after` if the service set it. It may also have been delivered, because a response
    /// can be lost.
    Retry { after: Option<Duration>, why: String },
    /// Too many requests are in flight, so nothing was sent.
    Busy,
    /// Rejected permanently.
    Rejected { why: String },
    /// Rejected permanently, for a reason that a user's registration can cause. It leaves no dead letter.
    Refused { why: String },
}

impl PushOutcome {
    /// The label in metrics.
    pub const fn as_str(&self) -> &'static str {
        match self {
            Self::Sent => "sent",
            Self::Ticket(_) => "ticket",
            Self::InvalidToken | Self::InvalidSince { .. } => "invalid_token",
            Self::Retry { .. } => "again",
            Self::Busy => "busy",
            Self::Rejected { .. } => "rejected",
            Self::Refused { .. } => "refused",
        }
    }
}

fn unix_time(time: SystemTime) -> Duration {
    time.duration_since(UNIX_EPOCH).unwrap_or_default()
}

/// Plain `http` is for tests, whose services are on this machine.
pub(crate) fn http_url(text: &str) -> Option<Url> {
    Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https") && url.has_host())
}

/// RFC 3986, section 3.1.
fn is_scheme(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_alphabetic())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+-.".contains(&byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn debug_shows_neither_tokens_nor_text() {
        let target = Target {
            device: "phone".to_owned(),
            platform: Platform::Ios,
            token: "secret".to_owned(),
            route: Route::default(),
        };
        let notification = Notification {
            conversation: ConversationId::from_u128(1),
            event: EventId::from_u128(2),
            seq: Seq::new(3),
            title: "secret".to_owned(),
            body: "secret".to_owned(),
            image: Some("secret".to_owned()),
            badge: 4,
            unread_here: 1,
            is_direct: true,
            user: "bea".to_owned(),
            carried: Some("secret".to_owned()),
            is_test: false,
            expires_in: None,
        };
        let shown = format!("{target:?} {notification:?}");
        assert!(shown.contains("phone") && !shown.contains("secret"), "{shown}");
    }
}
