//! Detects a database that was restored from an earlier copy, as phones do. Its ratchets are rewound, so nobody could
//! read what they encrypt next.
//!
//! The evidence is that the server has messages from this device that the device does not know.

use rusqlite::{OptionalExtension, Transaction};
use tertulia_shard_map::ConversationId;

use crate::{Encryption, EncryptionError, sql::Id};

/// Whether this device knows of a message index. An active session records each index used. A rotated session will not
/// encrypt again, so all its indexes count as known.
const OUTBOUND: &str = "SELECT o.pickle IS NULL OR EXISTS (SELECT 1 FROM encryption_sent s WHERE s.session_id = o.session_id AND s.message_index = ?2) \
                        FROM encryption_outbound o WHERE o.session_id = ?1";
const OWN_COPY: &str = "SELECT EXISTS (SELECT 1 FROM encryption_inbound WHERE session_id = ?1 AND user_id = ?2 AND device_id = ?3 AND NOT is_restored)";
/// Records an unknown session as rotated, so that it triggers only one reset.
const LOST: &str = "INSERT INTO encryption_outbound (session_id, conversation_id, pickle, began_at_ms) VALUES (?1, ?2, NULL, ?3) \
                    ON CONFLICT DO NOTHING";
const ALL_OVER: &str = "UPDATE encryption_outbound SET pickle = NULL WHERE pickle IS NOT NULL";
const ALL_BROKEN: &str = "UPDATE encryption_devices SET is_broken = 1, claimed_at_ms = 0 WHERE state = 1";

impl Encryption {
    /// Checks a message of this device that came from the server. If the device does not know it, all sessions are
    /// replaced.
    pub(crate) fn detect_rollback(
        &self,
        transaction: &Transaction<'_>,
        (session_id, index): (&str, u32),
        conversation: ConversationId,
        now_ms: i64,
    ) -> Result<(), EncryptionError> {
        let known: Option<bool> =
            transaction.prepare_cached(OUTBOUND)?.query_row((session_id, index), |row| row.get(0)).optional()?;
        let is_known = match known {
            Some(is_known) => is_known,
            // The outbound session was pruned long ago, or this database never had it.
            None => {
                let copy = (session_id, Id(self.user()), Id(self.device()));
                transaction.prepare_cached(OWN_COPY)?.query_row(copy, |row| row.get(0))?
            }
        };
        if !is_known {
            transaction.prepare_cached(LOST)?.execute((session_id, Id(conversation), now_ms))?;
            transaction.execute(ALL_OVER, [])?;
            transaction.execute(ALL_BROKEN, [])?;
        }
        Ok(())
    }
}
