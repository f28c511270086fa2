//! Checks `[webhooks]`.

use tertulia_wire::limits::CONVERSATION_TYPE_BYTES;

use super::Check;
use crate::config::{Config, ConfigError};

const RECEIVERS_MAX: usize = 8;
pub(super) const NAME_BYTES_MAX: usize = 32;
/// A week.
const UNREAD_AFTER_MS_MAX: u64 = 604_800_000;

pub(super) fn check(config: &Config, check: &Check<'_>) -> Result<(), ConfigError> {
    let webhooks = &config.webhooks;
    check.range("webhooks.unread_after_ms", webhooks.unread_after_ms, 1_000..=UNREAD_AFTER_MS_MAX)?;
    if webhooks.receivers.len() > RECEIVERS_MAX {
        let found = format!("{} receivers", webhooks.receivers.len());
        return check.refuse("webhooks.receivers", &found, &format!("at most {RECEIVERS_MAX}"));
    }
    if let Some(name) = webhooks.receivers.keys().find(|name| !is_name(name)) {
        let expected = format!("a name of 1 to {NAME_BYTES_MAX} lower-case letters, digits and single underscores");
        return check.refuse("webhooks.receivers", &format!("{name:?}"), &expected);
    }
    for receiver in webhooks.all_receivers() {
        // The rest of a job's time is for fetching its content.
        let longest_ms = config.queue.job_timeout_ms * 2 / 3;
        check.range("webhooks.request_timeout_ms", webhooks.request_timeout_ms, 100..=longest_ms)?;
        let has_scheme = |scheme: &str| receiver.url.strip_prefix(scheme).is_some_and(|rest| !rest.is_empty());
        if !has_scheme("https://") && !has_scheme("http://") {
            // Do not show the URL: it may contain a password.
            return check.refuse_because(&receiver.key("url"), "invalid value", "an https:// or http:// URL");
        }
        if let Some(long) = receiver.conversation_types.iter().find(|it| it.len() > CONVERSATION_TYPE_BYTES) {
            let expected = format!("types of at most {CONVERSATION_TYPE_BYTES} bytes");
            return check.refuse(&receiver.key("conversation_types"), &format!("{long:?}"), &expected);
        }
        if receiver.secret.is_none() {
            let expected = format!("whsec_ followed by a base64 key when {} is set", receiver.key("url"));
            check.refuse_because(&receiver.key("secret"), "not set", &expected)?;
        }
    }
    Ok(())
}

/// Whether the name can be part of an environment variable's name.
pub(super) fn is_name(name: &str) -> bool {
    let is_word = |word: &str| !word.is_empty() && word.bytes().all(|it| matches!(it, b'a'..=b'z' | b'0'..=b'9'));
    name.len() <= NAME_BYTES_MAX && name.split('_').all(is_word)
}
