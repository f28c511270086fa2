//! The only source of randomness. A seed gives the same numbers in every version and on every machine.

use std::ops::Range;

/// The client engine's SplitMix64, with the distributions that the simulation needs.
#[derive(Debug, Clone)]
pub struct Rng(tertulia_client_engine::Rng);

impl Rng {
    pub fn new(seed: u64) -> Self {
        Self(tertulia_client_engine::Rng::new(seed))
    }

    pub fn number(&mut self) -> u64 {
        self.0.up_to(u64::MAX)
    }

    /// # Panics
    /// Where the range is empty.
    pub fn within(&mut self, range: Range<u64>) -> u64 {
        range.start + self.number() % (range.end - range.start)
    }

    pub fn happens(&mut self, per_mille: u64) -> bool {
        self.number() % 1_000 < per_mille
    }

    /// `None` where there is nothing to pick.
    pub fn pick<'a, T>(&mut self, of: &'a [T]) -> Option<&'a T> {
        let len = of.len() as u64;
        (len > 0).then(|| &of[self.within(0..len) as usize])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_same_seed_gives_the_same_numbers() {
        let mut rng = Rng::new(1);
        assert_eq!([rng.number(), rng.number()], [0x910a_2dec_8902_5cc1, 0xbeeb_8da1_658e_ec67]);
    }
}
