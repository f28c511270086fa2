//! Validates `[desk]`.

use super::{Check, is_web_url};
use crate::config::{ConfigError, DeskConfig};

const SESSION_KEY_BYTES_MIN: usize = 32;
/// A day. A change of a person's groups at the provider takes effect only at their next sign-in.
const SESSION_MINUTES_MAX: u32 = 1440;

pub(super) fn check(desk: &DeskConfig, check: &Check<'_>) -> Result<(), ConfigError> {
    check.range("desk.session_minutes", desk.session_minutes, 1..=SESSION_MINUTES_MAX)?;
    let Some(issuer) = &desk.issuer else { return Ok(()) };
    if !is_web_url(issuer) {
        return check.refuse("desk.issuer", &format!("{issuer:?}"), "the https URL of an OpenID Connect provider");
    }
    if desk.client_id.as_ref().is_none_or(String::is_empty) {
        return check.refuse_because(
            "desk.client_id",
            "not set",
            "the desk's client id at the OpenID Connect provider",
        );
    }
    let url = desk.url.as_deref().unwrap_or_default();
    if !is_web_url(url) || !url.trim_end_matches('/').ends_with("/desk") {
        return check.refuse("desk.url", &format!("{url:?}"), "the desk's URL, such as https://chat.example.org/desk");
    }
    if desk.session_key.as_ref().is_none_or(|key| key.expose().len() < SESSION_KEY_BYTES_MIN) {
        let expected = format!("at least {SESSION_KEY_BYTES_MIN} bytes; generate a key with `openssl rand -hex 32`");
        check.refuse_because("desk.session_key", "not set or too short", &expected)?;
    }
    let roles = [&desk.support, &desk.moderator, &desk.admin];
    if roles.iter().all(|role| role.people.is_empty() && role.groups.is_empty()) {
        let expected = "people or groups in [desk.support], [desk.moderator] or [desk.admin]";
        return check.refuse_because("desk", "no staff configured", expected);
    }
    Ok(())
}
