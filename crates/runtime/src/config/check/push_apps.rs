//! Checks the push services of each app. Workers check the secrets, which other processes need not have.

use super::{
    Check, WEB_URL, is_web_url,
    webhooks::{NAME_BYTES_MAX, is_name},
};
use crate::config::{ApnsConfig, ConfigError, PushAppConfig, PushConfig};

const APPS_MAX: usize = 32;
const APPLE_ID_BYTES: usize = 10;

pub(super) fn check(push: &PushConfig, check: &Check<'_>) -> Result<(), ConfigError> {
    check.range("push.expo_receipts_after_ms", push.expo_receipts_after_ms, 100..=3_600_000)?;
    for (key, url) in [
        ("push.apns_endpoint", &push.apns_endpoint),
        ("push.apns_sandbox_endpoint", &push.apns_sandbox_endpoint),
        ("push.expo_endpoint", &push.expo_endpoint),
    ] {
        if !is_web_url(url) {
            return check.refuse_because(key, "invalid value", WEB_URL);
        }
    }
    if push.apps.len() > APPS_MAX {
        return check.refuse("push.apps", &format!("{} apps", push.apps.len()), &format!("at most {APPS_MAX}"));
    }
    // Metrics call the app without a name "default".
    if let Some(name) = push.apps.keys().find(|name| !is_name(name) || *name == "default") {
        let expected = format!(
            "a name of 1 to {NAME_BYTES_MAX} lower-case letters, digits and single underscores, other than \"default\""
        );
        return check.refuse("push.apps", &format!("{name:?}"), &expected);
    }
    push.all_apps().try_for_each(|(name, app)| check_app(name, &app, check))
}

fn check_app(name: Option<&str>, app: &PushAppConfig, check: &Check<'_>) -> Result<(), ConfigError> {
    let key = |key: &str| PushConfig::key(name, key);
    if let Some(scheme) = app.link_scheme.as_ref().filter(|it| !is_scheme(it)) {
        return check.refuse(&key("link_scheme"), &format!("{scheme:?}"), "a URL scheme of a-z, 0-9, +, - and .");
    }
    if app.webhook.as_ref().is_some_and(|it| !is_web_url(it.url.split('?').next().unwrap_or_default())) {
        return check.refuse_because(&key("webhook.url"), "invalid value", "an https:// or http:// URL");
    }
    app.apns.as_ref().map_or(Ok(()), |apns| check_apns(&key("apns"), apns, check))
}

/// Shows no value, because a key may have been pasted in the wrong place.
fn check_apns(section: &str, apns: &ApnsConfig, check: &Check<'_>) -> Result<(), ConfigError> {
    let refuse =
        |key: &str, reason: &str, expected: &str| check.refuse_because(&format!("{section}.{key}"), reason, expected);
    for (key, id, source) in [
        ("team_id", Some(&apns.team_id), "the developer account's membership details"),
        ("key_id", Some(&apns.key_id), "the file name AuthKey_ID.p8"),
        ("sandbox_key_id", apns.sandbox_key_id.as_ref(), "the file name AuthKey_ID.p8"),
    ] {
        if id.is_some_and(|id| !is_apple_id(id)) {
            let expected = format!("{APPLE_ID_BYTES} upper-case letters and digits, as in {source}");
            return refuse(key, "invalid value", &expected);
        }
    }
    if apns.sandbox_key.is_some() && apns.sandbox_key_id.is_none() {
        return refuse("sandbox_key_id", "not set", "the id of sandbox_key");
    }
    if apns.topic.is_empty() || !apns.topic.bytes().all(|it| it.is_ascii_alphanumeric() || b"-.".contains(&it)) {
        return refuse("topic", "invalid value", "the app's bundle id, such as org.example.chat");
    }
    Ok(())
}

fn is_apple_id(id: &str) -> bool {
    id.len() == APPLE_ID_BYTES && id.bytes().all(|it| it.is_ascii_uppercase() || it.is_ascii_digit())
}

fn is_scheme(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_lowercase())
        && text.bytes().all(|it| it.is_ascii_lowercase() || it.is_ascii_digit() || b"+-.".contains(&it))
}
