//! The format of a value in Redis: a version byte, a nonce, and the value as MessagePack, encrypted with AES-256-GCM.
//!
//! The secret is random, and exists only in this node's memory. So neither Redis nor its files reveal a message, also
//! after its deletion. Only a slot's owner reads its values, so nodes need not share the secret: a new owner starts with misses.
//! A value that is corrupt, forged or written under another key is a miss too.

use std::sync::atomic::{AtomicU64, Ordering};

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use serde::{Serialize, de::DeserializeOwned};

/// The format's version. Values of another version are cache misses.
const VERSION: u8 = 2;
/// Larger values are not cached, because they would delay other requests on the connection and use much memory.
pub const VALUE_MAX_BYTES: usize = 128 * 1024;

pub struct Codec {
    secret: LessSafeKey,
    /// Counts the values, so that no nonce repeats.
    encoded: AtomicU64,
}

impl Codec {
    pub fn random() -> Self {
        let secret = UnboundKey::new(&AES_256_GCM, &rand::random::<[u8; 32]>()).expect("AES-256 takes 32 bytes");
        Self { secret: LessSafeKey::new(secret), encoded: AtomicU64::new(0) }
    }

    /// `None` if the result would exceed [`VALUE_MAX_BYTES`].
    pub fn encode<T: Serialize>(&self, key: &str, value: &T) -> Option<Vec<u8>> {
        let mut body = rmp_serde::to_vec(value).ok()?;
        if 1 + NONCE_LEN + body.len() + AES_256_GCM.tag_len() > VALUE_MAX_BYTES {
            return None;
        }
        let mut nonce = [0; NONCE_LEN];
        nonce[..size_of::<u64>()].copy_from_slice(&self.encoded.fetch_add(1, Ordering::Relaxed).to_be_bytes());
        self.secret.seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::from(key), &mut body).ok()?;
        Some([&[VERSION][..], &nonce, &body].concat())
    }

    /// `None` unless this codec has written these bytes for this key.
    pub fn decode<T: DeserializeOwned>(&self, key: &str, mut bytes: Vec<u8>) -> Option<T> {
        let (_, rest) = bytes.split_first_mut().filter(|(version, _)| **version == VERSION)?;
        let (nonce, body) = rest.split_first_chunk_mut::<NONCE_LEN>()?;
        let body = self.secret.open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::from(key), body).ok()?;
        tertulia_wire::msgpack::read_arrays(body).ok()?.whole()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    type Value = (u64, Vec<String>);

    #[test]
    fn a_value_is_readable_only_by_its_writer_and_differs_each_time() {
        let (codec, text) = (Codec::random(), "the key is under the mat");
        let bytes = codec.encode("k", &text).expect("it is small");
        assert!(!String::from_utf8_lossy(&bytes).contains(text));
        assert_ne!(codec.encode("k", &text).as_ref(), Some(&bytes));
        assert_eq!(Codec::random().decode::<String>("k", bytes), None);
    }

    #[test]
    fn an_oversized_value_is_not_encoded() {
        assert_eq!(Codec::random().encode("k", &vec!["x".repeat(VALUE_MAX_BYTES)]), None);
    }

    proptest! {
        #[test]
        fn a_value_is_read_under_its_own_key_only(key in "[a-z:]{1,20}", other in "[a-z:]{1,20}", number: u64, texts: Vec<String>) {
            let (codec, value): (_, Value) = (Codec::random(), (number, texts));
            let bytes = codec.encode(&key, &value).expect("it is small");
            prop_assert_eq!(codec.decode::<Value>(&key, bytes.clone()), Some(value));
            if other != key {
                prop_assert_eq!(codec.decode::<Value>(&other, bytes), None);
            }
        }

        #[test]
        fn a_corrupt_value_fails_to_decode(number: u64, at: prop::sample::Index, change in 1_u8.., more: Vec<u8>) {
            let codec = Codec::random();
            let bytes = codec.encode("key", &(number, vec!["text".to_owned()])).expect("it is small");
            let mut changed = bytes.clone();
            let index = at.index(bytes.len());
            changed[index] ^= change;
            prop_assert_eq!(codec.decode::<Value>("key", changed), None);
            prop_assert_eq!(codec.decode::<Value>("key", bytes[..index].to_vec()), None);
            if !more.is_empty() {
                prop_assert_eq!(codec.decode::<Value>("key", [&bytes[..], &more].concat()), None);
            }
        }
    }
}
