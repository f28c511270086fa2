//! Handles messages from other devices.

use rusqlite::Connection;
use tertulia_client_store::Touched;
use tertulia_shard_map::{QueuePosition, UserId};
use vodozemac::megolm::{ExportedSessionKey, InboundGroupSession, SessionConfig};

use crate::{
    Changes, DeviceAddress, Encryption, EncryptionError, KnownDevice, WaitingMessage,
    additions::keep_addition,
    body::Body,
    inbound::Origin,
    queue::is_new,
    sql::{Id, begin},
};

/// The most pending session requests. Above it the oldest are dropped.
const REQUESTS_MAX: i64 = 256;

/// The effects of a batch of device messages.
#[derive(Debug, Default)]
pub struct Received {
    /// The position that can be acknowledged.
    pub up_to: Option<QueuePosition>,
    /// The users with new approvals or removals.
    pub changes: Changes,
    /// The groups with a newly confirmed addition.
    pub touched: Touched,
}

impl Encryption {
    /// The senders whose devices must be fetched before these messages can be read.
    ///
    /// # Errors
    /// If the database fails.
    pub fn strangers(
        &self,
        connection: &Connection,
        messages: &[WaitingMessage],
    ) -> Result<Vec<UserId>, EncryptionError> {
        let mut strangers = Vec::new();
        for message in messages {
            let is_known = KnownDevice::find(connection, message.sender())?.is_some();
            if !is_known && !strangers.contains(&message.sender_id) {
                strangers.push(message.sender_id);
            }
        }
        Ok(strangers)
    }

    /// Processes incoming device messages in order. Unreadable messages are skipped, and their senders are asked again
    /// for what is missing.
    ///
    /// # Errors
    /// If the database fails. No message is processed then.
    pub fn receive(
        &self,
        connection: &mut Connection,
        messages: &[WaitingMessage],
        now_ms: i64,
    ) -> Result<Received, EncryptionError> {
        let mut received = Received { up_to: messages.iter().map(|it| it.position).max(), ..Received::default() };
        let transaction = begin(connection)?;
        for message in messages {
            if !is_new(&transaction, message.sender_id, message.id)? {
                continue;
            }
            let sender = message.sender();
            let Some(envelope) = self.read(&transaction, message, now_ms)? else { continue };
            if self.take_statements(&transaction, sender.user, &envelope.statements)? {
                received.changes.users.insert(sender.user);
            }
            match envelope.body {
                Body::Session { conversation_id, session_key, conversation_key } => {
                    // Only a direct conversation's sender can be checked here, because a group's members are not known.
                    if conversation_id.is_direct()
                        && sender.user != self.user()
                        && !self.is_with(&transaction, conversation_id, sender.user, conversation_key.as_deref())?
                    {
                        continue;
                    }
                    let Ok(key) = ExportedSessionKey::from_base64(&session_key) else { continue };
                    let session = InboundGroupSession::import(&key, SessionConfig::version_1());
                    let origin = Origin { owner: sender, conversation: conversation_id };
                    self.keep_inbound(&transaction, origin, session)?;
                }
                Body::Request { conversation_id, session_id } => {
                    let DeviceAddress { user, device } = sender;
                    let put = "INSERT INTO encryption_requests (user_id, device_id, session_id, conversation_id, at_ms) \
                               VALUES (?1, ?2, ?3, ?4, ?5) ON CONFLICT DO NOTHING";
                    let values = (Id(user), Id(device), session_id, Id(conversation_id), now_ms);
                    transaction.prepare_cached(put)?.execute(values)?;
                    let old = "DELETE FROM encryption_requests WHERE (user_id, device_id, session_id) IN (SELECT user_id, device_id, session_id \
                               FROM encryption_requests ORDER BY at_ms DESC LIMIT -1 OFFSET ?1)";
                    transaction.prepare_cached(old)?.execute([REQUESTS_MAX])?;
                }
                Body::Added { conversation_id, digest, at_ms } => {
                    keep_addition(&transaction, sender, &digest, at_ms)?;
                    received.touched.conversation(conversation_id);
                }
                Body::Statements | Body::Unknown => {}
            }
        }
        if !received.changes.users.is_empty() {
            received.changes.unverified = self.forget_wrong_numbers(&transaction)?;
        }
        transaction.commit()?;
        Ok(received)
    }
}
