//! The policy for encryption. It can turn this device's encryption on, and never off.

use rusqlite::Connection;
use tertulia_shard_map::ConversationId;
use tertulia_wire::client::EncryptionPolicy;

use crate::{Reads, StoreError, sql::Id};

/// SQL for the policy that holds under these settings, which may be NULL.
macro_rules! policy_of {
    ($settings:literal) => {
        concat!(
            "coalesce(iif(",
            $settings,
            " ->> 'encrypted' IS 1, 'required', nullif(",
            $settings,
            " ->> 'encryption', 'unset')), (SELECT encryption FROM sync_state))"
        )
    };
}
pub(crate) use policy_of;

/// The conversation's policy, or else the cluster's. The conversation need not be stored.
pub fn of_conversation(connection: &Connection, id: ConversationId) -> rusqlite::Result<EncryptionPolicy> {
    let sql = concat!("SELECT ", policy_of!("(SELECT settings FROM conversations WHERE conversation_id = ?1)"));
    connection.prepare_cached(sql)?.query_row([Id(id)], |row| row.get(0)).map(named)
}

/// A name that this release does not know counts as unset.
pub fn named(name: String) -> EncryptionPolicy {
    serde_json::from_value(serde_json::Value::String(name)).unwrap_or_default()
}

impl Reads<'_> {
    /// The conversation's policy for encryption, or else the cluster's.
    ///
    /// # Errors
    /// If the database fails.
    pub fn encryption_policy(self, id: ConversationId) -> Result<EncryptionPolicy, StoreError> {
        Ok(of_conversation(self.connection, id)?)
    }
}
