//! The engine's time: milliseconds of a monotonic clock.

use std::ops::Add;

/// A point in time, in milliseconds since the driver's clock began. Of a monotonic clock: what the wall clock does is of no
/// concern here.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct Moment(u64);

impl Moment {
    pub const fn from_ms(ms: u64) -> Self {
        Self(ms)
    }

    pub const fn as_ms(self) -> u64 {
        self.0
    }
}

/// Milliseconds.
impl Add<u64> for Moment {
    type Output = Self;

    fn add(self, ms: u64) -> Self {
        Self(self.0.saturating_add(ms))
    }
}
