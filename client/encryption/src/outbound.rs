//! Outbound sessions, which encrypt this device's messages: who has each, and when it is rotated.

use std::collections::BTreeSet;

use rusqlite::{Connection, OptionalExtension, Transaction};
use tertulia_client_engine::Order;
use tertulia_client_store::keep_sealed;
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::{
    client::{Command, HasContent},
    franking::{Context, Disclosure, EncryptedFile},
    limits::CIPHERTEXT_BYTES,
};
use vodozemac::megolm::{GroupSession, GroupSessionPickle, InboundGroupSession, SessionConfig};

use crate::{
    DeviceAddress, Encryption, EncryptionError, SMALL_MEMBERS_MAX,
    body::{ALGORITHM, Body, Plaintext},
    inbound::{Origin, Source},
    pickle::random,
    queue::hurry,
    sql::{Id, begin},
    unreadable::note_readers,
};

/// A session is rotated after this many messages, or after a time, which limits what a stolen session reveals.
pub const MESSAGES_MAX: u32 = 100;
pub const AGE_MAX_MS: i64 = 7 * 24 * 60 * 60 * 1_000;
/// How long after its start a session's recipients are remembered. After that, requests for it are not answered.
pub const REMEMBERED_MS: i64 = 30 * 24 * 60 * 60 * 1_000;

#[derive(Debug, thiserror::Error)]
pub enum SealError {
    #[error("the text is too long to be encrypted")]
    TooLong,
    #[error("{0} has no text to be encrypted")]
    NoText(&'static str),
    #[error("the key of an encrypted file is not on this device")]
    NoFileKey,
    #[error(transparent)]
    Encryption(#[from] EncryptionError),
}

impl From<rusqlite::Error> for SealError {
    fn from(error: rusqlite::Error) -> Self {
        Self::Encryption(error.into())
    }
}

const CURRENT: &str =
    "SELECT pickle, began_at_ms FROM encryption_outbound WHERE conversation_id = ?1 AND pickle IS NOT NULL";
const BEGIN: &str =
    "INSERT INTO encryption_outbound (session_id, conversation_id, pickle, began_at_ms) VALUES (?1, ?2, ?3, ?4)";
/// Turns encryption on for the conversation. Only the user can turn it off again.
const ENCRYPTS: &str = "UPDATE conversations SET encrypts = 1 WHERE conversation_id = ?1 AND encrypts = 0";
const SHARE: &str = "INSERT INTO encryption_shares (session_id, user_id, device_id, from_index, is_given) VALUES (?1, ?2, ?3, ?4, 0) \
                     ON CONFLICT DO NOTHING";

impl Encryption {
    /// Queues the conversation's session for the [`readers`](Self::readers) among these members' devices that lack it.
    /// Returns whether the server has it for all of them. If not, send the queue and call this again.
    ///
    /// Call [`needs`](Self::needs) first: a member whose devices were not fetched gets nothing.
    ///
    /// # Errors
    /// If the database fails.
    pub fn share(
        &self,
        connection: &mut Connection,
        conversation: ConversationId,
        members: &[UserId],
        now_ms: i64,
    ) -> Result<bool, EncryptionError> {
        let transaction = begin(connection)?;
        self.shared_session(&transaction, conversation, members, now_ms)?;
        let is_waiting = hurry(&transaction, conversation)?;
        transaction.commit()?;
        Ok(!is_waiting)
    }

    fn shared_session(
        &self,
        transaction: &Transaction<'_>,
        conversation: ConversationId,
        members: &[UserId],
        now_ms: i64,
    ) -> Result<GroupSession, EncryptionError> {
        let recipients = self.devices_written_to(transaction, members)?;
        let session = self.current(transaction, conversation, &recipients, now_ms)?;
        let session_id = session.session_id();
        for device in &recipients {
            let share = (&session_id, Id(device.user), Id(device.device), session.message_index());
            transaction.prepare_cached(SHARE)?.execute(share)?;
        }
        self.share_session(transaction, &session_id, conversation, now_ms)?;
        Ok(session)
    }

    /// Encrypts an outbox command for these members, and stores the encrypted command in its place. Call it right after
    /// [`share`](Self::share) has returned true.
    ///
    /// # Errors
    /// If the command can never be encrypted, or the database fails. Nothing has changed then.
    pub fn seal(
        &self,
        connection: &mut Connection,
        (order, conversation): (Order, ConversationId),
        command: &Command,
        members: &[UserId],
        now_ms: i64,
    ) -> Result<Command, SealError> {
        let transaction = begin(connection)?;
        let files = self.take_files(&transaction, conversation, command)?;
        let mut plaintext = self.plaintext(conversation, command, files)?;
        if let Some(edited) = plaintext.message_id {
            plaintext.keep_details_of(self.plaintext_of_event(&transaction, conversation, edited)?);
        }
        let mut session = self.shared_session(&transaction, conversation, members, now_ms)?;
        let (session_id, index) = (session.session_id(), session.message_index());
        note_readers(&transaction, (&session_id, index), members.iter().copied().filter(|it| *it != self.user()))?;
        let disclosure = Disclosure::new(random(), plaintext.content.clone(), plaintext.files.clone());
        let nonce = disclosure.commit(Context { conversation, sender: self.user() }, &index.to_string());
        let nonce = nonce.map_err(|_| SealError::TooLong)?;
        plaintext.franking_key = Some(disclosure.key);
        let ciphertext = session.encrypt(serde_json::to_vec(&plaintext).expect("plain data encodes")).to_base64();
        if ciphertext.len() > CIPHERTEXT_BYTES {
            return Err(SealError::TooLong);
        }
        let moved = "UPDATE encryption_outbound SET pickle = ?2 WHERE session_id = ?1";
        let pickle = session.pickle().encrypt(self.key.bytes());
        transaction.prepare_cached(moved)?.execute((&session_id, pickle))?;
        let sent = "INSERT INTO encryption_sent (session_id, message_index, sealed_at_ms) VALUES (?1, ?2, ?3)";
        // In a small conversation the device lists were just fetched, so a device that appears later may not request
        // this message's key. The time 0 rules that out.
        let sealed_at_ms = if members.len() > SMALL_MEMBERS_MAX { now_ms } else { 0 };
        transaction.prepare_cached(sent)?.execute((&session_id, index, sealed_at_ms))?;
        let sealed = Sealed { ciphertext, session_id, nonce, device: self.device().to_string() };
        let command = sealed.put_into(command.clone());
        keep_sealed(&transaction, order, &command).map_err(EncryptionError::from)?;
        transaction.prepare_cached(ENCRYPTS)?.execute([Id(conversation)])?;
        transaction.commit()?;
        Ok(command)
    }

    fn plaintext(
        &self,
        conversation: ConversationId,
        command: &Command,
        files: Vec<EncryptedFile>,
    ) -> Result<Plaintext, SealError> {
        let (content, temp_id, message_id) = match command {
            Command::Send(it) if it.content.is_some() || !files.is_empty() => (&it.content, &it.temp_id, None),
            Command::Edit(it) if it.content.is_some() || !files.is_empty() => {
                (&it.content, &it.temp_id, Some(it.message_id))
            }
            other => return Err(SealError::NoText(other.type_name())),
        };
        Ok(Plaintext {
            content: content.clone().unwrap_or_default(),
            conversation_id: conversation,
            temp_id: temp_id.clone(),
            sender_id: self.user(),
            device_id: self.device(),
            message_id,
            franking_key: None,
            files,
            payload: None,
            link: None,
            media: None,
        })
    }

    /// The devices of these users that may be given keys.
    fn devices_written_to(
        &self,
        transaction: &Transaction<'_>,
        members: &[UserId],
    ) -> Result<BTreeSet<DeviceAddress>, EncryptionError> {
        let mut recipients = BTreeSet::new();
        for member in members {
            let devices = self.readers(transaction, *member)?;
            recipients.extend(devices.into_iter().map(|device| DeviceAddress { user: *member, device }));
        }
        recipients.remove(&self.address());
        Ok(recipients)
    }

    /// Returns the conversation's session. It is rotated first if it is too old, is used up, or a device may have
    /// it that is not a recipient.
    fn current(
        &self,
        transaction: &Transaction<'_>,
        conversation: ConversationId,
        recipients: &BTreeSet<DeviceAddress>,
        now_ms: i64,
    ) -> Result<GroupSession, EncryptionError> {
        let read = |row: &rusqlite::Row<'_>| Ok((row.get::<_, String>(0)?, row.get::<_, i64>(1)?));
        let found = transaction.prepare_cached(CURRENT)?.query_row([Id(conversation)], read).optional()?;
        if let Some((pickle, began_at_ms)) = found {
            let pickle = GroupSessionPickle::from_encrypted(&pickle, self.key.bytes());
            let session = GroupSession::from_pickle(pickle.map_err(|_| EncryptionError::WrongKey)?);
            let is_young = (began_at_ms..began_at_ms + AGE_MAX_MS).contains(&now_ms);
            let holders = holders(transaction, &session.session_id())?;
            if is_young && session.message_index() < MESSAGES_MAX && may_continue(&holders, recipients) {
                return Ok(session);
            }
        }
        end_session(transaction, conversation)?;
        let old = "DELETE FROM encryption_outbound WHERE pickle IS NULL AND began_at_ms < ?1";
        transaction.prepare_cached(old)?.execute([now_ms - REMEMBERED_MS])?;
        let session = GroupSession::new(SessionConfig::version_1());
        let pickle = session.pickle().encrypt(self.key.bytes());
        transaction.prepare_cached(BEGIN)?.execute((session.session_id(), Id(conversation), pickle, now_ms))?;
        // Keep an inbound copy, to share with other devices and to decrypt this device's own messages if they are
        // refetched.
        let inbound = InboundGroupSession::new(&session.session_key(), SessionConfig::version_1());
        self.keep_inbound(transaction, Origin { owner: self.address(), conversation }, inbound, Source::Owner)?;
        Ok(session)
    }

    /// Sends the session to the entitled devices that lack it, provided that there is an Olm session with them.
    pub(crate) fn share_session(
        &self,
        transaction: &Transaction<'_>,
        session_id: &str,
        conversation: ConversationId,
        now_ms: i64,
    ) -> Result<(), EncryptionError> {
        let owed =
            "SELECT user_id, device_id, from_index FROM encryption_shares WHERE session_id = ?1 AND NOT is_given";
        let owed: Vec<(DeviceAddress, u32)> = transaction
            .prepare_cached(owed)?
            .query_map([session_id], |row| {
                let (Id(user), Id(device)) = (row.get(0)?, row.get(1)?);
                Ok((DeviceAddress { user, device }, row.get(2)?))
            })?
            .collect::<Result<_, _>>()?;
        if owed.is_empty() {
            return Ok(());
        }
        let Some(mut own) = self.inbound(transaction, session_id, self.address())? else {
            return Err(EncryptionError::Unreadable("an outbound session without its inbound copy"));
        };
        for (device, from_index) in owed {
            if !self.readers(transaction, device.user)?.contains(&device.device) {
                continue;
            }
            let Some(key) = own.session.export_at(from_index) else { continue };
            let conversation_key = crate::pairs::direct_key(transaction, conversation)?;
            let body = Body::Session { conversation_id: conversation, session_key: key.to_base64(), conversation_key };
            if self.write(transaction, device, &body, now_ms)? {
                let gives =
                    "UPDATE encryption_queue SET gives = ?1 WHERE place = (SELECT max(place) FROM encryption_queue)";
                transaction.prepare_cached(gives)?.execute([session_id])?;
                let given = "UPDATE encryption_shares SET is_given = 1 WHERE session_id = ?1 AND user_id = ?2 AND device_id = ?3";
                transaction.prepare_cached(given)?.execute((session_id, Id(device.user), Id(device.device)))?;
            }
        }
        Ok(())
    }
}

/// Ends the conversation's session, so that its next message begins a new one.
pub fn end_session(transaction: &Transaction<'_>, conversation: ConversationId) -> Result<(), EncryptionError> {
    let over = "UPDATE encryption_outbound SET pickle = NULL WHERE conversation_id = ?1 AND pickle IS NOT NULL";
    transaction.prepare_cached(over)?.execute([Id(conversation)])?;
    Ok(())
}

/// Ends the sessions that were shared with this user. A removed device of theirs could have any of these from the
/// backup, even one that was never sent to it.
pub fn end_sessions_of(transaction: &Transaction<'_>, user: UserId, me: UserId) -> Result<(), EncryptionError> {
    if user == me {
        return end_all_sessions(transaction);
    }
    let over = "UPDATE encryption_outbound AS o SET pickle = NULL WHERE pickle IS NOT NULL \
                AND EXISTS (SELECT 1 FROM encryption_shares s WHERE s.session_id = o.session_id AND s.user_id = ?1)";
    transaction.prepare_cached(over)?.execute([Id(user)])?;
    Ok(())
}

/// Like [`end_sessions_of`], for the local user, who has every session.
pub fn end_all_sessions(transaction: &Transaction<'_>) -> Result<(), EncryptionError> {
    transaction.execute("UPDATE encryption_outbound SET pickle = NULL WHERE pickle IS NOT NULL", [])?;
    Ok(())
}

/// Whether only these recipients can have a session. A user's removal closes their recovery device, which ends the
/// sessions that it holds. Any other session may be in their backup too, so it ends when they have a new device, which
/// may have removed one.
fn may_continue(holders: &BTreeSet<DeviceAddress>, recipients: &BTreeSet<DeviceAddress>) -> bool {
    let is_without_recovery = |added: &DeviceAddress| {
        let mut devices = holders.iter().filter(|it| it.user == added.user).peekable();
        devices.peek().is_some() && !devices.any(|it| it.device.is_recovery())
    };
    holders.is_subset(recipients) && !recipients.difference(holders).any(is_without_recovery)
}

fn holders(connection: &Connection, session_id: &str) -> Result<BTreeSet<DeviceAddress>, EncryptionError> {
    let holders = "SELECT user_id, device_id FROM encryption_shares WHERE session_id = ?1";
    let mut holders = connection.prepare_cached(holders)?;
    let rows = holders.query_map([session_id], |row| {
        let (Id(user), Id(device)) = (row.get(0)?, row.get(1)?);
        Ok(DeviceAddress { user, device })
    })?;
    Ok(rows.collect::<Result<_, _>>()?)
}

/// The five fields of an encrypted message.
struct Sealed {
    ciphertext: String,
    session_id: String,
    nonce: String,
    device: String,
}

impl Sealed {
    fn put_into(self, mut command: Command) -> Command {
        match &mut command {
            Command::Send(it) => self.replace_text(it),
            Command::Edit(it) => self.replace_text(it),
            _ => {}
        }
        command
    }

    /// Also drops the fields that would show the server what the message is about.
    fn replace_text(self, message: &mut impl HasContent) {
        let mut it = message.take_content();
        (it.ciphertext, it.nonce) = (Some(self.ciphertext), Some(self.nonce));
        (it.tag, it.key_version) = (Some(self.device), Some(self.session_id));
        (it.content, it.algorithm) = (None, Some(ALGORITHM.to_owned()));
        (it.placeholders, it.media, it.link) = (Vec::new(), Vec::new(), None);
        message.swap_content(&mut it);
    }
}
