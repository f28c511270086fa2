//! A seeded random number generator.

use tertulia_backoff::Backoff;

/// SplitMix64 (Steele, Lea, Flood: "Fast splittable pseudorandom number generators"). Use it for jitter, never for
/// secrets.
#[derive(Debug, Clone)]
pub struct Rng(u64);

impl Rng {
    pub const fn new(seed: u64) -> Self {
        Self(seed)
    }

    fn next_u64(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// Returns a random number from 0 to `max`, inclusive.
    pub fn up_to(&mut self, max: u64) -> u64 {
        match max.checked_add(1) {
            Some(range) => self.next_u64() % range,
            None => self.next_u64(),
        }
    }

    /// Returns a backoff with full jitter: from 0 to min(`max_ms`, `first_ms` × 2^`attempt`) milliseconds.
    pub fn backoff(&mut self, first_ms: u64, max_ms: u64, attempt: u32) -> u64 {
        self.up_to(Backoff::from_millis(first_ms, max_ms).delay_ms(attempt))
    }
}
