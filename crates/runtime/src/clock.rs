//! The wall clock, for timestamps and expiry. It can jump, so measure durations with `Instant`.

use std::time::{Duration, UNIX_EPOCH};

/// The time since 1970 (UTC), or zero if the clock is before that.
pub fn unix_time() -> Duration {
    UNIX_EPOCH.elapsed().unwrap_or_default()
}

/// [`unix_time`] in milliseconds.
pub fn unix_ms() -> i64 {
    unix_time().as_millis() as i64
}
