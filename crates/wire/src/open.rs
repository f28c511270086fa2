//! Open fields: structs that can gain fields without a new column or a new position in the cluster protocol.

use std::sync::Arc;

use bytes::Bytes;
use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::{DeserializeOwned, Error as _},
};

use crate::encoding::{BodyError, decode, encode};

/// A struct that is stored and sent like an event's body: a version, then a map. While all fields have their defaults
/// it takes no space: it is `NULL` in a store and omitted at the end of a frame, so an older release can read the
/// frame. Cheap to clone.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Open<T>(Option<Arc<(T, Bytes)>>);

/// For `#[serde(with)]`: encodes a value that is always present in the same way.
pub(crate) mod named {
    use serde::de::Error as _;

    use super::{Bytes, Deserialize, DeserializeOwned, Deserializer, Serialize, Serializer, decode, encode};

    pub fn serialize<T: Serialize, S: Serializer>(value: &T, serializer: S) -> Result<S::Ok, S::Error> {
        encode(value, 256).serialize(serializer)
    }

    pub fn deserialize<'de, T: DeserializeOwned, D: Deserializer<'de>>(deserializer: D) -> Result<T, D::Error> {
        decode(&Bytes::deserialize(deserializer)?).map_err(D::Error::custom)
    }
}

impl<T> Open<T> {
    pub const fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    /// `None` while all fields have their defaults.
    pub fn get(&self) -> Option<&T> {
        self.0.as_deref().map(|(value, _)| value)
    }

    pub fn bytes(&self) -> Option<&[u8]> {
        self.0.as_deref().map(|(_, bytes)| &bytes[..])
    }

    /// The length of its [`bytes`](Self::bytes).
    pub fn len(&self) -> usize {
        self.bytes().map_or(0, <[u8]>::len)
    }
}

impl<T: Clone + Default + PartialEq + Serialize> Open<T> {
    pub fn new(value: T) -> Self {
        Self((value != T::default()).then(|| {
            let bytes = encode(&value, 64);
            Arc::new((value, bytes))
        }))
    }

    pub fn value(&self) -> T {
        self.get().cloned().unwrap_or_default()
    }

    pub fn change<R>(&mut self, change: impl FnOnce(&mut T) -> R) -> R {
        let mut value = self.value();
        let result = change(&mut value);
        *self = Self::new(value);
        result
    }
}

impl<T: DeserializeOwned> Open<T> {
    pub fn from_bytes(bytes: Option<&[u8]>) -> Result<Self, BodyError> {
        let read = |bytes| Ok(Arc::new((decode(bytes)?, Bytes::copy_from_slice(bytes))));
        bytes.map(read).transpose().map(Self)
    }
}

impl<T> Serialize for Open<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.as_deref().map(|(_, bytes)| bytes).serialize(serializer)
    }
}

impl<'de, T: DeserializeOwned> Deserialize<'de> for Open<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Self::from_bytes(Option::<Bytes>::deserialize(deserializer)?.as_deref()).map_err(D::Error::custom)
    }
}
