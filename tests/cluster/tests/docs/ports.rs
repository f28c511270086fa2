//! Replaces the ports that pages print by free ones, so that a page reaches nothing but its own cluster.

use std::collections::BTreeMap;

use tertulia_test_support::PortBlock;

/// Those of `scripts/up` that `cluster.toml` does not write as addresses: Postgres, its standby on the next port, and the bucket.
const IMPLIED: [u16; 3] = [5433, 5434, BUCKET];
pub const BUCKET: u16 = 7401;

pub struct Ports {
    block: PortBlock,
    replacements: BTreeMap<u16, u16>,
}

impl Ports {
    pub fn reserve() -> Self {
        let mut block = PortBlock::reserve();
        let replacements = IMPLIED.map(|port| (port, block.take())).into();
        Self { block, replacements }
    }

    /// Assigns a replacement to each port of this machine that the text has in an address.
    pub fn learn(&mut self, text: &str) {
        for rest in ["127.0.0.1:", "localhost:"].into_iter().flat_map(|host| text.split(host).skip(1)) {
            let digits = rest.split(|letter: char| !letter.is_ascii_digit()).next().unwrap();
            if let Some(port) = digits.parse::<u16>().ok().filter(|port| *port > 0) {
                self.replacements.entry(port).or_insert_with(|| self.block.take());
            }
        }
    }

    /// Also where the number stands alone, as in `listen(9000)` or `psql -p 5433`.
    pub fn replace(&self, text: &str) -> String {
        let is_separator = |letter: char| !letter.is_alphanumeric();
        let pieces = text.split_inclusive(is_separator).map(|piece| {
            let word = piece.trim_end_matches(is_separator);
            let replacement = word.parse().ok().and_then(|port: u16| self.replacements.get(&port));
            replacement.map_or_else(|| piece.to_owned(), |port| format!("{port}{}", &piece[word.len()..]))
        });
        pieces.collect()
    }
}
