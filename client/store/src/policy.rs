//! The policy for encryption. It can turn this device's encryption on, and never off.

use rusqlite::{Connection, OptionalExtension};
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

/// SQL for whether users write only encrypted under these settings, which may be NULL.
macro_rules! refuses_plain_text {
    ($settings:literal) => {
        concat!(
            "CASE ",
            $crate::policy::policy_of!($settings),
            " WHEN 'required' THEN 1 WHEN 'never' THEN 0 ELSE ",
            $settings,
            " ->> 'encryption_on' IS 1 END"
        )
    };
}
pub(crate) use refuses_plain_text;

/// Whether new messages in the conversation are encrypted. It need not be stored.
pub fn encrypts(connection: &Connection, id: ConversationId) -> rusqlite::Result<bool> {
    let sql = concat!(
        "SELECT c.encrypts IS 1 OR ",
        refuses_plain_text!("c.settings"),
        " FROM (SELECT 1) LEFT JOIN conversations c ON c.conversation_id = ?1"
    );
    connection.prepare_cached(sql)?.query_row([Id(id)], |row| row.get(0))
}

/// When a device that encrypts sets `encryption_on`, so that the server and the other members follow.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TurningOn {
    BeforeMessage,
    /// A direct conversation has no settings before its first message, and takes that one encrypted.
    AfterMessage,
}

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
    /// When to set `encryption_on` for a new encrypted message. `None` if it is not needed, not possible, or already
    /// in the outbox.
    ///
    /// # Errors
    /// If the database fails.
    pub fn turning_on(self, id: ConversationId) -> Result<Option<TurningOn>, StoreError> {
        let sql = concat!(
            "SELECT coalesce(max(c.last_seq, c.held_seq) > c.deleted_seq, 0) \
             FROM (SELECT 1) LEFT JOIN conversations c ON c.conversation_id = ?1 WHERE ",
            policy_of!("c.settings"),
            r#" NOT IN ('never', 'required') AND c.settings ->> 'encryption_on' IS NOT 1 AND c.settings ->> 'locked' IS NOT 1
             AND NOT EXISTS (SELECT 1 FROM outbox WHERE conversation_id = ?1 AND NOT failed
                 AND (instr(command, '"encryption_on":true') OR instr(command, '"encrypted":true')))"#
        );
        let exists: Option<bool> =
            self.connection.prepare_cached(sql)?.query_row([Id(id)], |row| row.get(0)).optional()?;
        Ok(exists
            .map(|exists| if exists || !id.is_direct() { TurningOn::BeforeMessage } else { TurningOn::AfterMessage }))
    }

    /// The conversation's policy for encryption, or else the cluster's.
    ///
    /// # Errors
    /// If the database fails.
    pub fn encryption_policy(self, id: ConversationId) -> Result<EncryptionPolicy, StoreError> {
        Ok(of_conversation(self.connection, id)?)
    }
}
