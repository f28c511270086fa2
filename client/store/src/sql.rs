//! Converts ids, counters and JSON to and from SQLite values.

use rusqlite::{
    ToSql,
    types::{Assign, FromSql, FromSqlError, FromSqlResult, ValueRef},
};
use serde::{Serialize, de::DeserializeOwned};
use tertulia_shard_map::{
    ConversationId, DeviceId, DeviceMessageId, EventId, InstallationId, KeyDeviceId, MessageNo, Rev, Seq, SignInId,
    UserId,
};

/// A ULID in a column: its 16 bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Id<T>(pub T);

macro_rules! ids {
    ($($id:ident),*) => {$(
        impl ToSql for Id<$id> {
            fn to_sql(&self, parameter: Assign) -> rusqlite::Result<()> {
                self.0.to_bytes().to_sql(parameter)
            }
        }

        impl FromSql for Id<$id> {
            fn column_result(value: ValueRef<'_>) -> FromSqlResult<Self> {
                let bytes = value.as_blob()?;
                let bytes = bytes.try_into().map_err(|_| FromSqlError::InvalidBlobSize { expected_size: 16, blob_size: bytes.len() })?;
                Ok(Self($id::from_bytes(bytes)))
            }
        }
    )*};
}

ids!(ConversationId, DeviceId, DeviceMessageId, EventId, KeyDeviceId, InstallationId, SignInId, UserId);

/// A counter in a column. The protocol keeps counters below 2^63, so they fit SQLite's integers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Count(pub u64);

impl ToSql for Count {
    fn to_sql(&self, parameter: Assign) -> rusqlite::Result<()> {
        i64::try_from(self.0).unwrap_or(i64::MAX).to_sql(parameter)
    }
}

impl FromSql for Count {
    fn column_result(value: ValueRef<'_>) -> FromSqlResult<Self> {
        let number = value.as_i64()?;
        u64::try_from(number).map(Self).map_err(|_| FromSqlError::OutOfRange(number))
    }
}

macro_rules! counts {
    ($($counter:ident),*) => {$(
        impl From<$counter> for Count {
            fn from(it: $counter) -> Self {
                Self(it.get())
            }
        }

        impl From<Count> for $counter {
            fn from(it: Count) -> Self {
                Self::new(it.0)
            }
        }
    )*};
}

counts!(Seq, MessageNo, Rev);

/// A counter's value for a statement.
pub fn count(it: impl Into<Count>) -> Count {
    it.into()
}

/// A value in a column, as JSON. `NULL` reads as its default.
pub struct Json<T>(pub T);

impl<T: Serialize> ToSql for Json<T> {
    fn to_sql(&self, parameter: Assign) -> rusqlite::Result<()> {
        serde_json::to_string(&self.0).expect("plain data encodes").into_sql(parameter)
    }
}

impl<T: Default + DeserializeOwned> FromSql for Json<T> {
    fn column_result(value: ValueRef<'_>) -> FromSqlResult<Self> {
        let read = value.as_str_or_null()?.map(serde_json::from_str).transpose().map_err(FromSqlError::other)?;
        Ok(Self(read.unwrap_or_default()))
    }
}
