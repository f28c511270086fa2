//! The wall clock.

use std::time::UNIX_EPOCH;

/// Milliseconds since 1970 (UTC), or 0 if the clock is before that.
pub fn now_ms() -> i64 {
    i64::try_from(UNIX_EPOCH.elapsed().unwrap_or_default().as_millis()).unwrap_or(i64::MAX)
}
