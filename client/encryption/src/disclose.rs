//! Decrypts a message again, for the parts that are not stored as plaintext: its franking key and its files' keys.

use rusqlite::{Connection, OptionalExtension};
use tertulia_client_store::MessageId;
use tertulia_shard_map::{ConversationId, EventId, KeyDeviceId, UserId};
use tertulia_wire::franking::Disclosure;
use vodozemac::megolm::MegolmMessage;

use crate::{DeviceAddress, Encryption, EncryptionError, body::Plaintext, sql::Id};

const SEALED: &str = "SELECT sender_id, key_version, ciphertext, nonce FROM messages WHERE message_id = ?1";

impl Encryption {
    /// Returns the proof of a decrypted message's current content for the server. If its sender did not commit to the
    /// content, the key is all zeros and proves nothing. `None` if the message is not encrypted, or cannot be decrypted
    /// here.
    ///
    /// # Errors
    /// If the database fails.
    pub fn disclosure(&self, connection: &Connection, id: MessageId) -> Result<Option<Disclosure>, EncryptionError> {
        Ok(self.opened(connection, id)?.and_then(|(plaintext, nonce)| plaintext.franked(&nonce)))
    }

    /// A message's plaintext, and its `nonce`.
    fn opened(&self, connection: &Connection, id: MessageId) -> Result<Option<(Plaintext, String)>, EncryptionError> {
        let Some(device) = self.decrypted_from(connection, id)? else { return Ok(None) };
        let (Id(user), session_id, ciphertext, nonce): (Id<UserId>, String, String, Option<String>) = connection
            .prepare_cached(SEALED)?
            .query_row([id.0], |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?, row.get(3)?)))?;
        let inbound = self.inbound(connection, &session_id, DeviceAddress { user, device })?;
        Ok(inbound.and_then(|mut inbound| {
            let opened = inbound.session.decrypt(&MegolmMessage::from_base64(&ciphertext).ok()?).ok()?;
            Some((serde_json::from_slice(&opened.plaintext).ok()?, nonce.unwrap_or_default()))
        }))
    }

    /// Like [`disclosure`](Self::disclosure), given the server's id of the message.
    ///
    /// # Errors
    /// If the database fails.
    pub fn disclosure_of_event(
        &self,
        connection: &Connection,
        conversation: ConversationId,
        event: EventId,
    ) -> Result<Option<Disclosure>, EncryptionError> {
        message_of(connection, conversation, event)?.map_or(Ok(None), |id| self.disclosure(connection, id))
    }

    pub(crate) fn plaintext_of_event(
        &self,
        connection: &Connection,
        conversation: ConversationId,
        event: EventId,
    ) -> Result<Option<Plaintext>, EncryptionError> {
        let Some(id) = message_of(connection, conversation, event)? else { return Ok(None) };
        Ok(self.opened(connection, id)?.map(|(plaintext, _)| plaintext))
    }

    /// The device that encrypted a message, if the message has been decrypted.
    pub(crate) fn decrypted_from(
        &self,
        connection: &Connection,
        id: MessageId,
    ) -> Result<Option<KeyDeviceId>, EncryptionError> {
        let tag = "SELECT tag FROM messages WHERE message_id = ?1 AND decrypt_state = 2 \
                   AND tag IS NOT NULL AND key_version IS NOT NULL AND ciphertext IS NOT NULL";
        let tag: Option<String> = connection.prepare_cached(tag)?.query_row([id.0], |row| row.get(0)).optional()?;
        Ok(tag.and_then(|tag| tag.parse().ok()))
    }
}

fn message_of(
    connection: &Connection,
    conversation: ConversationId,
    event: EventId,
) -> rusqlite::Result<Option<MessageId>> {
    let find = "SELECT message_id FROM messages WHERE conversation_id = ?1 AND event_id = ?2";
    connection.query_row(find, (Id(conversation), Id(event)), |row| row.get(0).map(MessageId)).optional()
}
