//! Checks `[moderation]`. Words and patterns are checked by the routers, which compile them.

use tertulia_wire::{client::check_told_reason, sanctions::REASON_BYTES};

use super::{Check, is_web_url};
use crate::config::{Config, ConfigError};

const LISTS_MAX: usize = 32;
/// Half of the longest time that a REST request waits for its result.
const HOOK_TIMEOUT_MS_MAX: u64 = 2_500;

pub(super) fn check(config: &Config, check: &Check<'_>) -> Result<(), ConfigError> {
    let (lists, hook) = (&config.moderation.lists, &config.moderation.hook);
    if lists.len() > LISTS_MAX {
        return check.refuse("moderation.lists", &format!("{} lists", lists.len()), &format!("at most {LISTS_MAX}"));
    }
    for (name, list) in lists {
        if list.reason.as_deref().is_some_and(|reason| check_told_reason(reason).is_err()) {
            let expected = format!("one line of 1 to {REASON_BYTES} bytes");
            return check.refuse_because(&format!("moderation.lists.{name}.reason"), "invalid value", &expected);
        }
    }
    let Some(url) = &hook.url else { return Ok(()) };
    // The hook gets at most half of a command's deadline, to leave time for the commit.
    let longest_ms = HOOK_TIMEOUT_MS_MAX.min(config.router.hold_ms / 2);
    check.range("moderation.hook.timeout_ms", hook.timeout_ms, 10..=longest_ms)?;
    check.range("moderation.hook.calls_max", hook.calls_max, 1..=16_384)?;
    if !is_web_url(url) {
        // Do not show the URL: it may contain a password.
        return check.refuse_because("moderation.hook.url", "invalid value", "an https:// or http:// URL");
    }
    match hook.secret {
        Some(_) => Ok(()),
        None => check.refuse_because(
            "moderation.hook.secret",
            "not set",
            "whsec_ followed by a base64 key when moderation.hook.url is set",
        ),
    }
}
