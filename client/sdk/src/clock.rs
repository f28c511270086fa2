//! The device's wall clock, and the server's.

use std::time::{Instant, UNIX_EPOCH};

use tertulia_client_store::StoredClock;

/// Milliseconds since 1970 (UTC), or 0 if the clock is before that.
pub fn now_ms() -> i64 {
    i64::try_from(UNIX_EPOCH.elapsed().unwrap_or_default().as_millis()).unwrap_or(i64::MAX)
}

/// The server's time, by which messages disappear. A device's own clock can be hours off, and its user can set it back.
#[derive(Debug, Clone, Copy)]
pub struct ServerClock {
    /// `None` until a server has sent its time.
    known: Option<StoredClock>,
    /// When `known` was current.
    since: Instant,
}

impl ServerClock {
    pub fn new(known: Option<StoredClock>) -> Self {
        Self { known, since: Instant::now() }
    }

    pub fn at(server_ms: i64) -> Self {
        Self::new(Some(StoredClock { offset_ms: server_ms.saturating_sub(now_ms()), at_ms: server_ms }))
    }

    /// It never stands still or goes back. The monotonic time alone would stand still while the device sleeps.
    pub fn now_ms(&mut self) -> i64 {
        let Some(known) = &mut self.known else { return now_ms() };
        let elapsed_ms = i64::try_from(self.since.elapsed().as_millis()).unwrap_or(i64::MAX);
        let (steady_ms, wall_ms) = (known.at_ms.saturating_add(elapsed_ms), now_ms().saturating_add(known.offset_ms));
        if wall_ms > steady_ms {
            (known.at_ms, self.since) = (wall_ms, Instant::now());
        }
        wall_ms.max(steady_ms)
    }

    pub fn stored(&mut self) -> Option<StoredClock> {
        let at_ms = self.now_ms();
        self.known.map(|it| StoredClock { at_ms, ..it })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR_MS: i64 = 3_600_000;

    #[test]
    fn the_servers_time_outlasts_a_restart_and_a_clock_that_was_set_back() {
        let server_ms = now_ms() - 2 * HOUR_MS;
        let stored = ServerClock::at(server_ms).stored().expect("it is known");
        for offset_ms in [stored.offset_ms, stored.offset_ms - 5 * HOUR_MS] {
            let now_ms = ServerClock::new(Some(StoredClock { offset_ms, ..stored })).now_ms();
            assert!((server_ms..server_ms + HOUR_MS).contains(&now_ms));
        }
    }
}
