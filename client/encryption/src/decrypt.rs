//! Decrypts stored messages, and checks that each is what it claims to be.

use std::collections::BTreeMap;

use aws_lc_rs::digest::{SHA256, digest};
use rusqlite::{Connection, OptionalExtension, Row, Transaction};
use tertulia_client_store::{DecryptState, Touched};
use tertulia_shard_map::{ConversationId, EventId, KeyDeviceId, UserId};
use vodozemac::megolm::{DecryptionError, MegolmMessage};

use crate::{
    DeviceAddress, Encryption, EncryptionError,
    body::{ALGORITHM, Plaintext},
    inbound::{Inbound, Origin},
    sql::{Id, begin},
};

/// The most messages that are decrypted in one transaction.
pub const DECRYPT_BATCH: u32 = 64;

pub const WAITING: &str = "SELECT message_id, conversation_id, kind, sender_id, temp_id, event_id, target_id, edited_at_ms IS NOT NULL, \
        ciphertext, tag, key_version, algorithm, nonce, created_at_ms \
    FROM messages WHERE decrypt_state = 1 LIMIT ?1";
const DECRYPTED: &str = "UPDATE messages SET content = ?2, decrypt_state = 2 WHERE message_id = ?1";
const NOT_DECRYPTED: &str = "UPDATE messages SET decrypt_state = ?2 WHERE message_id = ?1";
/// Finds a message from before the user joined. No member would answer a request for its session.
const BEFORE_JOINING: &str = "SELECT 1 FROM messages m JOIN conversations c USING (conversation_id) WHERE m.message_id = ?1 AND m.seq < c.newcomer_seq";
const EDIT: i64 = 2;

/// A stored message that is not decrypted yet.
struct Encrypted {
    id: i64,
    conversation: ConversationId,
    kind: i64,
    sender: UserId,
    temp_id: String,
    event: Option<EventId>,
    target: Option<EventId>,
    is_edited: bool,
    ciphertext: Option<String>,
    tag: Option<String>,
    key_version: Option<String>,
    algorithm: Option<String>,
    nonce: Option<String>,
    created_at_ms: i64,
}

enum Decryption {
    /// The text, which a message with files may lack.
    Plain(Option<String>),
    /// This device lacks the session, or has it only from a later index.
    NoKey(String, DeviceAddress),
    /// The content is forged, or this library cannot read it.
    Wrong,
}

impl Encrypted {
    fn read(row: &Row<'_>) -> rusqlite::Result<Self> {
        Ok(Self {
            id: row.get(0)?,
            conversation: row.get::<_, Id<_>>(1)?.0,
            kind: row.get(2)?,
            sender: row.get::<_, Id<_>>(3)?.0,
            temp_id: row.get(4)?,
            event: row.get::<_, Option<Id<_>>>(5)?.map(|Id(id)| id),
            target: row.get::<_, Option<Id<_>>>(6)?.map(|Id(id)| id),
            is_edited: row.get(7)?,
            ciphertext: row.get(8)?,
            tag: row.get(9)?,
            key_version: row.get(10)?,
            algorithm: row.get(11)?,
            nonce: row.get(12)?,
            created_at_ms: row.get(13)?,
        })
    }

    /// Whether the plaintext names this event, so that the server has neither moved nor forged it.
    fn is(&self, plaintext: &Plaintext, owner: DeviceAddress) -> bool {
        let is_from =
            plaintext.sender_id == self.sender && owner.user == self.sender && plaintext.device_id == owner.device;
        let is_it = match (self.kind, self.is_edited) {
            (EDIT, _) => plaintext.temp_id == self.temp_id && plaintext.message_id == self.target,
            // An edited message carries the edit's ciphertext. That edit may not be stored, so its `temp_id` cannot be
            // checked.
            (_, true) => plaintext.message_id.is_some() && plaintext.message_id == self.event,
            (_, false) => plaintext.temp_id == self.temp_id && plaintext.message_id.is_none(),
        };
        is_from && is_it && plaintext.conversation_id == self.conversation
    }
}

impl Encryption {
    /// Decrypts a batch of waiting messages. Call it again while it returns `true`. A message whose session is missing
    /// is marked so, and the session is requested.
    ///
    /// # Errors
    /// If the database fails.
    pub fn decrypt(&self, connection: &mut Connection, now_ms: i64) -> Result<(Touched, bool), EncryptionError> {
        let transaction = begin(connection)?;
        let rows: Vec<Encrypted> = transaction
            .prepare_cached(WAITING)?
            .query_map([DECRYPT_BATCH], Encrypted::read)?
            .collect::<Result<_, _>>()?;
        let mut touched = Touched::default();
        let mut sessions: BTreeMap<(String, DeviceAddress), Inbound> = BTreeMap::new();
        for row in &rows {
            match self.open_row(&transaction, row, &mut sessions, now_ms)? {
                Decryption::Plain(content) => {
                    transaction.prepare_cached(DECRYPTED)?.execute((row.id, content))?;
                }
                Decryption::NoKey(session_id, owner) => {
                    let origin = Origin { owner, conversation: row.conversation };
                    if !transaction.prepare_cached(BEFORE_JOINING)?.exists([row.id])? {
                        self.is_missing(&transaction, (&session_id, origin), row.created_at_ms, now_ms)?;
                    }
                    let state = DecryptState::KeyMissing.column();
                    transaction.prepare_cached(NOT_DECRYPTED)?.execute((row.id, state))?;
                }
                Decryption::Wrong => {
                    let state = DecryptState::Failed.column();
                    transaction.prepare_cached(NOT_DECRYPTED)?.execute((row.id, state))?;
                }
            }
            touched.conversation(row.conversation);
        }
        sessions.values().try_for_each(|inbound| self.keep_moved(&transaction, inbound))?;
        transaction.commit()?;
        Ok((touched, rows.len() == DECRYPT_BATCH as usize))
    }

    fn open_row(
        &self,
        transaction: &Transaction<'_>,
        row: &Encrypted,
        sessions: &mut BTreeMap<(String, DeviceAddress), Inbound>,
        now_ms: i64,
    ) -> Result<Decryption, EncryptionError> {
        let (Some(ciphertext), Some(tag), Some(session_id)) = (&row.ciphertext, &row.tag, &row.key_version) else {
            return Ok(Decryption::Wrong);
        };
        let message =
            MegolmMessage::from_base64(ciphertext).ok().filter(|_| row.algorithm.as_deref() == Some(ALGORITHM));
        let (Some(message), Ok(device)) = (message, tag.parse::<KeyDeviceId>()) else { return Ok(Decryption::Wrong) };
        let owner = DeviceAddress { user: row.sender, device };
        if owner == self.address() {
            self.detect_rollback(transaction, (session_id, message.message_index()), row.conversation, now_ms)?;
        }
        let name = (session_id.clone(), owner);
        if !sessions.contains_key(&name) {
            let Some(inbound) = self.inbound(transaction, session_id, owner)? else {
                return Ok(Decryption::NoKey(session_id.clone(), owner));
            };
            sessions.insert(name.clone(), inbound);
        }
        let Some(inbound) = sessions.get_mut(&name) else { return Ok(Decryption::Wrong) };
        if inbound.origin.conversation != row.conversation {
            return Ok(Decryption::Wrong);
        }
        let opened = match inbound.session.decrypt(&message) {
            Ok(opened) => opened,
            Err(DecryptionError::UnknownMessageIndex(..)) => return Ok(Decryption::NoKey(session_id.clone(), owner)),
            Err(_) => return Ok(Decryption::Wrong),
        };
        let plaintext: Option<Plaintext> = serde_json::from_slice(&opened.plaintext).ok();
        let plaintext = plaintext.filter(|plaintext| row.is(plaintext, owner));
        let Some(franked) = plaintext.and_then(|it| it.franked(row.nonce.as_deref().unwrap_or_default())) else {
            return Ok(Decryption::Wrong);
        };
        let digest = digest(&SHA256, &opened.plaintext);
        let is_first = is_only(transaction, session_id, owner, opened.message_index, digest.as_ref())?;
        let text = Some(franked.content).filter(|text| !text.is_empty());
        Ok(if is_first { Decryption::Plain(text) } else { Decryption::Wrong })
    }
}

/// Whether this index of the session was never used for another plaintext. A plaintext names its event, so an equal
/// digest means the same event.
fn is_only(
    transaction: &Transaction<'_>,
    session_id: &str,
    owner: DeviceAddress,
    index: u32,
    digest: &[u8],
) -> Result<bool, EncryptionError> {
    let name = (session_id, Id(owner.user), Id(owner.device), index);
    let seen = "SELECT digest FROM encryption_seen WHERE session_id = ?1 AND user_id = ?2 AND device_id = ?3 AND message_index = ?4";
    let before: Option<Vec<u8>> = transaction.prepare_cached(seen)?.query_row(name, |row| row.get(0)).optional()?;
    if let Some(before) = before {
        return Ok(before == digest);
    }
    let see = "INSERT INTO encryption_seen (session_id, user_id, device_id, message_index, digest) VALUES (?1, ?2, ?3, ?4, ?5)";
    transaction.prepare_cached(see)?.execute((name.0, name.1, name.2, name.3, digest))?;
    Ok(true)
}
