//! Inbound sessions, which decrypt others' messages and copies of the user's own.

use rusqlite::{Connection, OptionalExtension, Transaction};
use tertulia_shard_map::ConversationId;
use vodozemac::megolm::{InboundGroupSession, InboundGroupSessionPickle};

use crate::{DeviceAddress, Encryption, EncryptionError, sql::Id};

/// The device and the conversation that a session belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Origin {
    pub owner: DeviceAddress,
    pub conversation: ConversationId,
}

pub struct Inbound {
    pub origin: Origin,
    pub session: InboundGroupSession,
}

const FIND: &str =
    "SELECT pickle, conversation_id FROM encryption_inbound WHERE session_id = ?1 AND user_id = ?2 AND device_id = ?3";
const KEEP: &str = "INSERT INTO encryption_inbound (session_id, user_id, device_id, conversation_id, pickle, is_backed_up) \
                    VALUES (?1, ?2, ?3, ?4, ?5, ?6) ON CONFLICT (session_id, user_id, device_id) DO UPDATE \
                    SET pickle = excluded.pickle, is_backed_up = iif(is_backed_up = 3, excluded.is_backed_up, 0)";
/// Stores an advanced ratchet. A session that has now decrypted a message becomes eligible for the backup.
const MOVED: &str = "UPDATE encryption_inbound SET pickle = ?4, is_backed_up = iif(is_backed_up = 3 AND EXISTS (SELECT 1 FROM encryption_seen s \
                     WHERE s.session_id = ?1 AND s.user_id = ?2 AND s.device_id = ?3), 0, is_backed_up) \
                     WHERE session_id = ?1 AND user_id = ?2 AND device_id = ?3";
pub const TRY_AGAIN: &str = "UPDATE messages SET decrypt_state = 1 WHERE decrypt_state = 3 AND key_version = ?1";
const FOUND: &str = "DELETE FROM encryption_missing WHERE session_id = ?1 AND user_id = ?2 AND device_id = ?3";

impl Encryption {
    pub(crate) fn inbound(
        &self,
        connection: &Connection,
        session_id: &str,
        owner: DeviceAddress,
    ) -> Result<Option<Inbound>, EncryptionError> {
        let read = |row: &rusqlite::Row<'_>| Ok((row.get::<_, String>(0)?, row.get::<_, Id<ConversationId>>(1)?));
        let mut find = connection.prepare_cached(FIND)?;
        let found = find.query_row((session_id, Id(owner.user), Id(owner.device)), read).optional()?;
        let Some((pickle, Id(conversation))) = found else { return Ok(None) };
        let pickle = InboundGroupSessionPickle::from_encrypted(&pickle, self.key.bytes());
        let session = InboundGroupSession::from_pickle(pickle.map_err(|_| EncryptionError::WrongKey)?);
        Ok(Some(Inbound { origin: Origin { owner, conversation }, session }))
    }

    /// Stores a session, merging it with a stored copy, and queues the messages that waited for it for decryption.
    /// Returns whether it adds anything.
    pub(crate) fn keep_inbound(
        &self,
        transaction: &Transaction<'_>,
        origin: Origin,
        mut session: InboundGroupSession,
    ) -> Result<bool, EncryptionError> {
        let session_id = session.session_id();
        if let Some(mut held) = self.inbound(transaction, &session_id, origin.owner)? {
            let reaches_back = session.first_known_index() < held.session.first_known_index();
            if held.origin.conversation != origin.conversation || !reaches_back {
                return Ok(false);
            }
            // Ignore a different session that claims the same id.
            let Some(merged) = held.session.merge(&mut session) else { return Ok(false) };
            session = merged;
        }
        let owner = (Id(origin.owner.user), Id(origin.owner.device));
        let pickle = session.pickle().encrypt(self.key.bytes());
        // Other users can send any number of sessions, so theirs are backed up only once they have decrypted a message.
        let is_backed_up = if origin.owner.user == self.user() { 0 } else { 3 };
        let values = (&session_id, owner.0, owner.1, Id(origin.conversation), pickle, is_backed_up);
        transaction.prepare_cached(KEEP)?.execute(values)?;
        transaction.prepare_cached(FOUND)?.execute((&session_id, owner.0, owner.1))?;
        transaction.prepare_cached(TRY_AGAIN)?.execute([&session_id])?;
        Ok(true)
    }

    /// Stores a session whose ratchet has advanced.
    pub(crate) fn keep_moved(&self, transaction: &Transaction<'_>, inbound: &Inbound) -> Result<(), EncryptionError> {
        let owner = inbound.origin.owner;
        let pickle = inbound.session.pickle().encrypt(self.key.bytes());
        let values = (inbound.session.session_id(), Id(owner.user), Id(owner.device), pickle);
        transaction.prepare_cached(MOVED)?.execute(values)?;
        Ok(())
    }
}
