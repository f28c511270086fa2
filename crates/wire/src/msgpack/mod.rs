//! Reads what `rmp-serde` writes, with a fraction of its generated code.
//!
//! `rmp-serde` compiles its whole parser once for every type that it reads. For the protocols' thousand types, that is more than half
//! of this crate's code. This reader compiles only the cases that a type asks for, and leaves the rest to `rmp-serde`: floats,
//! extensions, and values of unknown shape.

mod reader;
#[cfg(test)]
mod tests;
pub(crate) mod token;

pub use rmp_serde::decode::Error;
use serde::Deserialize;

use self::reader::Reader;

/// Deeper than any value of the protocols.
const DEPTH_MAX: u16 = 64;
/// Deeper than any payload of the client protocol.
pub(crate) const CLIENT_DEPTH_MAX: u16 = 16;

/// A value, and what follows it.
#[derive(Debug)]
pub struct Read<T> {
    pub value: T,
    pub trailing_bytes: usize,
}

impl<T> Read<T> {
    /// `None` if any byte follows the value.
    pub fn whole(self) -> Option<T> {
        (self.trailing_bytes == 0).then_some(self.value)
    }
}

/// Reads a value whose structs are maps or arrays.
pub fn read<'de, T: Deserialize<'de>>(bytes: &'de [u8]) -> Result<Read<T>, Error> {
    Reader::<true>::new(bytes, DEPTH_MAX).read()
}

/// Reads a value whose structs are all arrays, which takes half the code.
pub fn read_arrays<'de, T: Deserialize<'de>>(bytes: &'de [u8]) -> Result<Read<T>, Error> {
    Reader::<false>::new(bytes, DEPTH_MAX).read()
}

/// Reads a payload of the client protocol, in which ids are text.
pub(crate) fn read_payload<'de, T: Deserialize<'de>>(bytes: &'de [u8]) -> Result<Read<T>, Error> {
    Reader::<true>::new(bytes, CLIENT_DEPTH_MAX).human_readable().read()
}
