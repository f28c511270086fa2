//! Checks that a direct conversation belongs to two users, by deriving its id.
//!
//! A keyed id has only 103 bits of hash, and the server picks the keys, so it could search for two pairs and keys with
//! one id. The store therefore keeps the first key that it sees for an id, and no other one counts after that.

use rusqlite::{Connection, OptionalExtension};
use tertulia_shard_map::{ConversationId, DirectPair, UserId};

use crate::{Encryption, EncryptionError, sql::Id};

pub fn direct_key(connection: &Connection, conversation: ConversationId) -> Result<Option<String>, EncryptionError> {
    let mut key = connection.prepare_cached("SELECT direct_key FROM conversations WHERE conversation_id = ?1")?;
    Ok(key.query_row([Id(conversation)], |row| row.get(0)).optional()?.flatten())
}

impl Encryption {
    /// Whether this is a direct conversation of the local user with `peer`. `claimed_key` is tried if no key is stored.
    ///
    /// # Errors
    /// If the database fails.
    pub fn is_with(
        &self,
        connection: &Connection,
        conversation: ConversationId,
        peer: UserId,
        claimed_key: Option<&str>,
    ) -> Result<bool, EncryptionError> {
        let pair = DirectPair::new(self.user(), peer);
        Ok(pair.owns(conversation, None)
            || pair.owns(conversation, direct_key(connection, conversation)?.as_deref().or(claimed_key)))
    }
}
