//! Handles messages from other devices.

use rusqlite::{Connection, Transaction};
use tertulia_client_store::Touched;
use tertulia_shard_map::{QueuePosition, UserId};
use vodozemac::megolm::{ExportedSessionKey, InboundGroupSession, SessionConfig};

use crate::{
    Changes, DeviceAddress, Encryption, EncryptionError, KnownDevice, RecoveryDevice, WaitingMessage,
    additions::keep_addition,
    body::Body,
    inbound::{Origin, Source},
    olm::Letter,
    queue::is_new,
    sql::{Id, begin},
};

/// The most pending session requests. Above it the oldest are dropped.
pub const REQUESTS_MAX: i64 = 256;

/// The effects of a batch of device messages.
#[derive(Debug, Default)]
pub struct Received {
    /// The position that can be acknowledged.
    pub up_to: Option<QueuePosition>,
    /// The users with new approvals, removals or devices.
    pub changes: Changes,
    /// The groups with a newly confirmed addition.
    pub touched: Touched,
    /// The number of sessions that were new.
    pub sessions: u64,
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
            let is_known =
                message.sender() == self.address() || KnownDevice::find(connection, message.sender())?.is_some();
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
            let Some(letter) = self.read(&transaction, message, now_ms)? else { continue };
            let sender = message.sender();
            match self.take_changes(&transaction, letter, &mut received.changes)? {
                body @ Body::Session { .. } => {
                    received.sessions += u64::from(self.take_session(&transaction, sender, body, Source::Owner)?);
                }
                Body::Request { conversation_id, session_id, before, reports, .. } => {
                    let DeviceAddress { user, device } = sender;
                    let put = "INSERT INTO encryption_requests (user_id, device_id, session_id, conversation_id, at_ms, before_index, reports) \
                               VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7) ON CONFLICT (user_id, device_id, session_id) \
                               DO UPDATE SET before_index = ?6, reports = ?7";
                    let values = (Id(user), Id(device), session_id, Id(conversation_id), now_ms, before, reports);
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
        self.finish(transaction, received)
    }

    /// Takes the sessions in messages to the user's recovery device. Acknowledge them only once the backup has all
    /// sessions.
    ///
    /// # Errors
    /// If the database fails. No message is processed then.
    pub fn collect(
        &self,
        connection: &mut Connection,
        recovery: &mut RecoveryDevice,
        messages: &[WaitingMessage],
        now_ms: i64,
    ) -> Result<Received, EncryptionError> {
        let mut received = Received { up_to: messages.iter().map(|it| it.position).max(), ..Received::default() };
        let transaction = begin(connection)?;
        for message in messages {
            let Some(letter) = self.read_as_recovery(&transaction, recovery, message, now_ms)? else { continue };
            // Statements count here too. Otherwise a server could deliver a user's keys, and withhold their removals.
            let body = self.take_changes(&transaction, letter, &mut received.changes)?;
            received.sessions +=
                u64::from(self.take_session(&transaction, message.sender(), body, Source::Restored)?);
        }
        self.finish(transaction, received)
    }

    /// Records the statements in a decrypted message, and whether its sending device is new. Returns the message's
    /// body.
    fn take_changes(
        &self,
        transaction: &Transaction<'_>,
        Letter { envelope, is_from_new_device }: Letter,
        changes: &mut Changes,
    ) -> Result<Body, EncryptionError> {
        let user = envelope.from.user_id;
        if self.take_statements(transaction, user, &envelope.statements)? || is_from_new_device {
            changes.users.insert(user);
        }
        Ok(envelope.body)
    }

    /// Stores the session in a body, if it has one. Returns whether it decrypts anything new.
    fn take_session(
        &self,
        transaction: &Transaction<'_>,
        owner: DeviceAddress,
        body: Body,
        source: Source,
    ) -> Result<bool, EncryptionError> {
        let Body::Session { conversation_id: conversation, session_key, conversation_key } = body else {
            return Ok(false);
        };
        // Only a direct conversation's sender can be checked here, because a group's members are not known.
        let is_strangers = conversation.is_direct()
            && owner.user != self.user()
            && !self.is_with(transaction, conversation, owner.user, conversation_key.as_deref())?;
        if !is_strangers && let Ok(key) = ExportedSessionKey::from_base64(&session_key) {
            let session = InboundGroupSession::import(&key, SessionConfig::version_1());
            return self.keep_inbound(transaction, Origin { owner, conversation }, session, source);
        }
        Ok(false)
    }

    fn finish(&self, transaction: Transaction<'_>, mut received: Received) -> Result<Received, EncryptionError> {
        if !received.changes.users.is_empty() {
            received.changes.unverified = self.forget_wrong_numbers(&transaction)?;
        }
        transaction.commit()?;
        Ok(received)
    }
}
