//! The stored form of event bodies and open fields: a format byte, then a MessagePack map.

use bytes::Bytes;
use serde::{Serialize, de::DeserializeOwned};

#[derive(Debug, thiserror::Error)]
pub enum BodyError {
    #[error("role {0} is unknown to this version")]
    UnknownRole(u8),
    #[error("body format {0} is unknown to this version")]
    UnknownFormat(u8),
    #[error("the body is empty")]
    Empty,
    #[error("the body is malformed")]
    Malformed(#[from] rmp_serde::decode::Error),
}

/// First byte of a stored body; the rest is a MessagePack map with the one-letter keys of the body's type.
const FORMAT: u8 = 1;

pub(crate) fn encode<T: Serialize>(body: &T, bytes_expected: usize) -> Bytes {
    let mut bytes = Vec::with_capacity(bytes_expected);
    bytes.push(FORMAT);
    rmp_serde::encode::write_named(&mut bytes, body).expect("plain fields always encode into memory");
    bytes.into()
}

pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, BodyError> {
    match bytes.split_first() {
        None => Err(BodyError::Empty),
        Some((&FORMAT, rest)) => Ok(crate::msgpack::read(rest)?.value),
        Some((&other, _)) => Err(BodyError::UnknownFormat(other)),
    }
}
