//! What `messages:send` takes: the `Message` of FCM's HTTP v1 as its reference has it, to one device.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

/// What the notification and the data may have together.
const PAYLOAD_BYTES_MAX: usize = 4096;
const APNS_COLLAPSE_ID_BYTES_MAX: usize = 64;
const WEB_TOPIC_CHARACTERS_MAX: usize = 32;
/// Four weeks.
const TTL_S_MAX: f64 = 4.0 * 7.0 * 86400.0;

/// Where a message is wrong, and how.
#[derive(Debug, PartialEq, Eq)]
pub struct Violation {
    pub field: String,
    pub description: String,
}

type Strings = BTreeMap<String, String>;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Request {
    message: Message,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Message {
    #[serde(alias = "fid")]
    pub token: String,
    pub notification: Option<Notification>,
    #[serde(default)]
    pub data: Strings,
    android: Option<Android>,
    apns: Option<Apns>,
    webpush: Option<Webpush>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Notification {
    pub title: String,
    pub body: String,
    pub image: Option<String>,
}

#[derive(Deserialize)]
enum AndroidPriority {
    #[serde(rename = "NORMAL")]
    Normal,
    #[serde(rename = "HIGH")]
    High,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Android {
    #[serde(rename = "priority")]
    _priority: Option<AndroidPriority>,
    #[serde(rename = "collapse_key")]
    _collapse_key: Option<String>,
    ttl: Option<String>,
    notification: Option<AndroidNotification>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct AndroidNotification {
    #[serde(rename = "channel_id")]
    _channel_id: Option<String>,
    #[serde(rename = "sound")]
    _sound: Option<String>,
    #[serde(rename = "tag")]
    _tag: Option<String>,
    notification_count: Option<i32>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Apns {
    #[serde(default)]
    headers: Strings,
    payload: Option<ApnsPayload>,
    fcm_options: Option<ApnsOptions>,
}

/// Beside `aps`, an app may have here what it likes.
#[derive(Deserialize)]
struct ApnsPayload {
    aps: Aps,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct Aps {
    badge: Option<i32>,
    #[serde(rename = "sound")]
    _sound: Option<String>,
    #[serde(rename = "thread-id")]
    _thread_id: Option<String>,
    mutable_content: Option<u8>,
    content_available: Option<u8>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ApnsOptions {
    image: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Webpush {
    #[serde(default)]
    headers: Strings,
    fcm_options: Option<WebpushOptions>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WebpushOptions {
    link: String,
}

impl Message {
    /// The number for the app's icon.
    pub fn badge(&self) -> Option<i64> {
        let android = || Some(self.android.as_ref()?.notification.as_ref()?.notification_count?.into());
        let apns = || Some(self.apns.as_ref()?.payload.as_ref()?.aps.badge?.into());
        android().or_else(apns)
    }

    fn check(&self) -> Result<(), Violation> {
        require(!self.token.is_empty(), "message.token", || "empty".to_owned())?;
        if let Some(image) = self.notification.as_ref().and_then(|notification| notification.image.as_deref()) {
            require_https("message.notification.image", image)?;
        }
        for key in self.data.keys() {
            let reserved = matches!(key.as_str(), "" | "from" | "message_type" | "notification" | "collapse_key")
                || key.starts_with("google.")
                || key.starts_with("gcm.");
            require(!reserved, "message.data", || format!("the key {key:?} is reserved"))?;
        }
        self.android.as_ref().map_or(Ok(()), Android::check)?;
        self.apns.as_ref().map_or(Ok(()), Apns::check)?;
        self.webpush.as_ref().map_or(Ok(()), Webpush::check)?;
        let bytes = self.payload_bytes();
        require(bytes <= PAYLOAD_BYTES_MAX, "message", || format!("{bytes} bytes"))
    }

    fn payload_bytes(&self) -> usize {
        let shown = self.notification.as_ref().map_or(0, |notification| {
            notification.title.len() + notification.body.len() + notification.image.as_ref().map_or(0, String::len)
        });
        shown + self.data.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>()
    }
}

impl Android {
    fn check(&self) -> Result<(), Violation> {
        if let Some(ttl) = &self.ttl {
            require(is_duration(ttl), "message.android.ttl", || format!("{ttl:?}"))?;
        }
        let count = self.notification.as_ref().and_then(|notification| notification.notification_count);
        let field = "message.android.notification.notification_count";
        require(count.is_none_or(|count| count >= 0), field, || format!("{count:?}"))
    }
}

impl Apns {
    fn check(&self) -> Result<(), Violation> {
        for (name, value) in &self.headers {
            let fits = match name.as_str() {
                "apns-priority" => matches!(value.as_str(), "1" | "5" | "10"),
                "apns-push-type" => matches!(value.as_str(), "alert" | "background"),
                "apns-collapse-id" => (1..=APNS_COLLAPSE_ID_BYTES_MAX).contains(&value.len()),
                "apns-expiration" => is_number(value),
                _ => false,
            };
            require(fits, "message.apns.headers", || format!("{name}: {value}"))?;
        }
        if let Some(ApnsPayload { aps }) = &self.payload {
            require(aps.badge.is_none_or(|badge| badge >= 0), "message.apns.payload", || {
                "a negative badge".to_owned()
            })?;
            let has = |name: &str, value: &str| self.headers.get(name).is_some_and(|it| it == value);
            let is_silent = aps.content_available == Some(1) && aps.badge.is_none() && has("apns-priority", "5");
            require(is_silent == has("apns-push-type", "background"), "message.apns.headers", || {
                "a background push has content-available, priority 5 and no badge".to_owned()
            })?;
            let mutable = aps.mutable_content;
            require(mutable.is_none_or(|mutable| mutable <= 1), "message.apns.payload", || {
                format!("mutable-content is {mutable:?}")
            })?;
        }
        self.fcm_options
            .as_ref()
            .map_or(Ok(()), |options| require_https("message.apns.fcm_options.image", &options.image))
    }
}

impl Webpush {
    fn check(&self) -> Result<(), Violation> {
        for (name, value) in &self.headers {
            let is_url_base64 = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
            let fits = match name.as_str() {
                "TTL" => is_number(value),
                "Urgency" => matches!(value.as_str(), "very-low" | "low" | "normal" | "high"),
                "Topic" => (1..=WEB_TOPIC_CHARACTERS_MAX).contains(&value.len()) && value.bytes().all(is_url_base64),
                _ => false,
            };
            require(fits, "message.webpush.headers", || format!("{name}: {value}"))?;
        }
        self.fcm_options
            .as_ref()
            .map_or(Ok(()), |options| require_https("message.webpush.fcm_options.link", &options.link))
    }
}

/// The message, and all of it as it came.
pub fn parse(body: &[u8]) -> Result<(Message, Value), Violation> {
    let mut deserializer = serde_json::Deserializer::from_slice(body);
    let Request { message } = serde_path_to_error::deserialize(&mut deserializer)
        .map_err(|error| Violation { field: error.path().to_string(), description: error.inner().to_string() })?;
    message.check()?;
    let whole: Value = serde_json::from_slice(body)
        .map_err(|error| Violation { field: String::new(), description: error.to_string() })?;
    Ok((message, whole["message"].clone()))
}

fn require(fits: bool, field: &str, description: impl FnOnce() -> String) -> Result<(), Violation> {
    if fits { Ok(()) } else { Err(Violation { field: field.to_owned(), description: description() }) }
}

fn require_https(field: &str, address: &str) -> Result<(), Violation> {
    require(address.starts_with("https://"), field, || format!("not https: {address:?}"))
}

fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Seconds with up to nine places, and an `s`: a `Duration` of protobuf in JSON.
fn is_duration(text: &str) -> bool {
    let Some(seconds) = text.strip_suffix('s') else { return false };
    let (whole, places) = seconds.split_once('.').unwrap_or((seconds, "0"));
    is_number(whole)
        && is_number(places)
        && places.len() <= 9
        && seconds.parse::<f64>().is_ok_and(|seconds| seconds <= TTL_S_MAX)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn wrong_field(message: Value) -> String {
        match parse(json!({ "message": message }).to_string().as_bytes()) {
            Ok(_) => panic!("taken: {message}"),
            Err(violation) => violation.field,
        }
    }

    #[test]
    fn a_message_violating_the_fcm_schema_is_rejected_naming_the_field() {
        let with = |name: &str, value: Value| {
            let mut message = json!({"token": "t"});
            message[name] = value;
            wrong_field(message)
        };
        assert_eq!(wrong_field(json!({})), "message");
        assert_eq!(wrong_field(json!({"token": ""})), "message.token");
        assert_eq!(with("to", json!("t")), "message.to");
        assert_eq!(with("data", json!({"badge": 3})), "message.data.badge");
        assert_eq!(with("data", json!({"from": "me"})), "message.data");
        assert_eq!(with("data", json!({"long": "x".repeat(4096)})), "message");
        assert_eq!(with("android", json!({"ttl": "86400"})), "message.android.ttl");
        assert_eq!(with("android", json!({"ttl": 86400})), "message.android.ttl");
        assert_eq!(with("android", json!({"priority": "URGENT"})), "message.android.priority");
        let count = json!({"notification": {"notification_count": "3"}});
        assert_eq!(with("android", count), "message.android.notification.notification_count");
        assert_eq!(with("apns", json!({"headers": {"apns-priority": 10}})), "message.apns.headers.apns-priority");
        assert_eq!(with("apns", json!({"headers": {"apns-priority": "11"}})), "message.apns.headers");
        assert_eq!(with("apns", json!({"payload": {"aps": {"badge": "3"}}})), "message.apns.payload.aps.badge");
        assert_eq!(with("webpush", json!({"headers": {"TTL": "1d"}})), "message.webpush.headers");
        let link = json!({"fcm_options": {"link": "app://chat"}});
        assert_eq!(with("webpush", link), "message.webpush.fcm_options.link");
    }

    #[test]
    fn a_valid_fcm_duration_is_seconds_with_an_s_suffix() {
        for good in ["0s", "86400s", "3.5s", "2419200s"] {
            assert!(is_duration(good), "{good}");
        }
        for bad in ["", "s", "86400", "-1s", "1.s", "1.0000000001s", "1m", "2419201s"] {
            assert!(!is_duration(bad), "{bad}");
        }
    }
}
