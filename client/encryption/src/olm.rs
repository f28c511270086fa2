//! Olm sessions between two devices.

use rusqlite::{Connection, OptionalExtension, Transaction};
use vodozemac::{
    Curve25519PublicKey,
    olm::{OlmMessage, PreKeyMessage, Session, SessionConfig, SessionPickle},
};

use crate::{
    ClaimedKey, DeviceAddress, DeviceKeys, DeviceState, Encryption, EncryptionError, KnownDevice, RecoveryDevice,
    WaitingMessage,
    account::self_signature,
    body::{Body, Envelope, Party, from_text, to_text},
    queue::enqueue,
    sign::{self, KeyKind},
    sql::{Id, begin},
    statements::{Statement, is_removed},
};

/// The most sessions kept per device. There can be several if both sides started one at once, or if one broke.
pub const SESSIONS_MAX: u32 = 5;
/// The most sessions, over all devices, that another device started and that this one has not used to send. Above it
/// the oldest are dropped.
pub const STRANGERS_MAX: u32 = 2_000;
/// The shortest time between replacements of a broken session, so that garbage messages cannot use up one-time keys.
pub const BROKEN_AGAIN_MS: i64 = 60 * 60 * 1_000;
/// The most messages in one session with a recovery device. Each is decrypted from the session's start, and vodozemac
/// skips at most 2,000.
pub const RECOVERY_MESSAGES_MAX: u64 = 1_000;

const FIND: &str = "SELECT pickle FROM encryption_olm WHERE session_id = ?1 AND user_id = ?2 AND device_id = ?3";
const NEWEST: &str =
    "SELECT pickle FROM encryption_olm WHERE user_id = ?1 AND device_id = ?2 ORDER BY used_at_ms DESC LIMIT ?3";
const KEEP: &str = "INSERT INTO encryption_olm (session_id, user_id, device_id, pickle, used_at_ms) VALUES (?1, ?2, ?3, ?4, ?5) \
                    ON CONFLICT (session_id) DO UPDATE SET pickle = excluded.pickle, used_at_ms = excluded.used_at_ms";
const PRUNE: &str = "DELETE FROM encryption_olm WHERE session_id IN (SELECT session_id FROM encryption_olm \
                     WHERE user_id = ?1 AND device_id = ?2 ORDER BY used_at_ms DESC LIMIT -1 OFFSET ?3)";

const IS_STRANGERS: &str = "UPDATE encryption_olm SET is_strangers = 1 WHERE session_id = ?1";
const PRUNE_STRANGERS: &str = "DELETE FROM encryption_olm WHERE session_id IN (SELECT session_id FROM encryption_olm \
                               WHERE is_strangers ORDER BY used_at_ms DESC LIMIT -1 OFFSET ?1)";

/// A decrypted message from another device.
pub struct Letter {
    pub envelope: Envelope,
    /// Whether the sending device was unknown until this message, because the server does not list it.
    pub is_from_new_device: bool,
}

/// Identifies a device as the sender or the recipient of an envelope.
fn party(address: DeviceAddress, signing_key: String) -> Party {
    Party { user_id: address.user, device_id: address.device, signing_key }
}

impl Encryption {
    fn olm(&self, pickle: &str) -> Result<Session, EncryptionError> {
        let pickle = SessionPickle::from_encrypted(pickle, self.key.bytes());
        Ok(Session::from_pickle(pickle.map_err(|_| EncryptionError::WrongKey)?))
    }

    fn newest_sessions(
        &self,
        connection: &Connection,
        of: DeviceAddress,
        limit: u32,
    ) -> Result<Vec<Session>, EncryptionError> {
        let mut newest = connection.prepare_cached(NEWEST)?;
        let pickles = newest.query_map((Id(of.user), Id(of.device), limit), |row| row.get::<_, String>(0))?;
        pickles.map(|pickle| self.olm(&pickle?)).collect()
    }

    fn keep_olm(
        &self,
        transaction: &Transaction<'_>,
        of: DeviceAddress,
        session: &Session,
        used_at_ms: i64,
    ) -> Result<(), EncryptionError> {
        let pickle = session.pickle().encrypt(self.key.bytes());
        let values = (session.session_id(), Id(of.user), Id(of.device), pickle, used_at_ms);
        transaction.prepare_cached(KEEP)?.execute(values)?;
        transaction.prepare_cached(PRUNE)?.execute((Id(of.user), Id(of.device), SESSIONS_MAX))?;
        Ok(())
    }

    /// Starts sessions with the claimed keys, which may cover only some of the requested devices.
    ///
    /// # Errors
    /// If the database fails.
    pub fn begin_sessions(
        &self,
        connection: &mut Connection,
        asked: &[DeviceAddress],
        claimed: &[ClaimedKey],
        now_ms: i64,
    ) -> Result<(), EncryptionError> {
        let transaction = begin(connection)?;
        let account = self.account(&transaction)?;
        let mut tried = transaction
            .prepare_cached("UPDATE encryption_devices SET claimed_at_ms = ?3 WHERE user_id = ?1 AND device_id = ?2")?;
        for address in asked {
            tried.execute((Id(address.user), Id(address.device), now_ms))?;
            let Some(key) = claimed.iter().find(|key| key.address() == *address) else { continue };
            let device = KnownDevice::find(&transaction, *address)?.filter(|it| it.state == DeviceState::Known);
            let Some(device) = device.filter(|device| is_of(device, key)) else { continue };
            let keys = Curve25519PublicKey::from_base64(&device.identity_key)
                .ok()
                .zip(Curve25519PublicKey::from_base64(&key.key).ok());
            let Some((identity, one_time)) = keys else { continue };
            let Ok(session) = account.create_outbound_session(SessionConfig::version_1(), identity, one_time) else {
                continue;
            };
            self.keep_olm(&transaction, *address, &session, now_ms)?;
            mark_working(&transaction, *address)?;
            resend_statements(&transaction, *address)?;
        }
        drop(tried);
        transaction.commit()?;
        Ok(())
    }

    /// Encrypts a message for a device, and queues it for the server. Returns false if there is no session with the
    /// device, or it is not trusted.
    pub(crate) fn write(
        &self,
        transaction: &Transaction<'_>,
        to: DeviceAddress,
        body: &Body,
        now_ms: i64,
    ) -> Result<bool, EncryptionError> {
        let removals =
            if matches!(body, Body::Session { .. }) { self.newest_removals(transaction)? } else { Vec::new() };
        self.write_with(transaction, to, body, removals, now_ms)
    }

    /// Like [`write`](Self::write), with these statements.
    pub(crate) fn write_with(
        &self,
        transaction: &Transaction<'_>,
        to: DeviceAddress,
        body: &Body,
        statements: Vec<Statement>,
        now_ms: i64,
    ) -> Result<bool, EncryptionError> {
        let device = KnownDevice::find(transaction, to)?.filter(|it| it.state == DeviceState::Known);
        let (Some(device), Some(mut session)) = (device, self.newest_sessions(transaction, to, 1)?.pop()) else {
            return Ok(false);
        };
        let account = self.account(transaction)?;
        let envelope = Envelope {
            from: party(self.address(), account.ed25519_key().to_base64()),
            to: party(to, device.signing_key),
            body: body.clone(),
            statements,
            signature: Some(self_signature(self.address(), &account)),
        };
        let plaintext = serde_json::to_vec(&envelope).expect("plain data encodes");
        let Ok(message) = session.encrypt(plaintext) else { return Ok(false) };
        let pickle = session.pickle().encrypt(self.key.bytes());
        // Sending on a session exempts it from `STRANGERS_MAX`, unless only statements are sent: every device that
        // contacts this one gets those.
        let moved = "UPDATE encryption_olm SET pickle = ?2, is_strangers = is_strangers AND ?3 WHERE session_id = ?1";
        transaction.prepare_cached(moved)?.execute((session.session_id(), pickle, *body == Body::Statements))?;
        if let OlmMessage::PreKey(message) = &message
            && to.device.is_recovery()
            && message.message().chain_index() + 1 >= RECOVERY_MESSAGES_MAX
        {
            let used_up =
                "UPDATE encryption_devices SET is_broken = 1, claimed_at_ms = 0 WHERE user_id = ?1 AND device_id = ?2";
            transaction.prepare_cached(used_up)?.execute((Id(to.user), Id(to.device)))?;
        }
        let holds_up = if let Body::Session { conversation_id, .. } = body { Some(*conversation_id) } else { None };
        enqueue(transaction, to, &to_text(&message), holds_up, now_ms)?;
        Ok(true)
    }

    /// Decrypts a message from another device. Returns `None` if it is unreadable or not trusted.
    pub(crate) fn read(
        &self,
        transaction: &Transaction<'_>,
        message: &WaitingMessage,
        now_ms: i64,
    ) -> Result<Option<Letter>, EncryptionError> {
        let from = message.sender();
        let Some(sealed) = inspect(transaction, message)?.filter(|_| from != self.address()) else { return Ok(None) };
        let mut is_begun = false;
        let opened = match &sealed {
            OlmMessage::PreKey(first) => {
                let found: Option<String> = transaction
                    .prepare_cached(FIND)?
                    .query_row((first.session_id(), Id(from.user), Id(from.device)), |row| row.get(0))
                    .optional()?;
                match found {
                    // Reuse the session that this pre-key message started. Creating it again would allow a replay.
                    Some(pickle) => self.open_with(vec![self.olm(&pickle)?], &sealed),
                    None => {
                        is_begun = true;
                        self.begin_with(transaction, first)?
                    }
                }
            }
            OlmMessage::Normal(_) => self.open_with(self.newest_sessions(transaction, from, SESSIONS_MAX)?, &sealed),
        };
        let Some((session, plaintext)) = opened else {
            let broken = "UPDATE encryption_devices SET is_broken = 1 \
                          WHERE user_id = ?1 AND device_id = ?2 AND claimed_at_ms NOT BETWEEN ?3 AND ?4";
            let values = (Id(from.user), Id(from.device), now_ms - BROKEN_AGAIN_MS + 1, now_ms);
            transaction.prepare_cached(broken)?.execute(values)?;
            return Ok(None);
        };
        let to = party(self.address(), self.signing_key(transaction)?);
        let letter = self.letter_in(transaction, (&session, &plaintext), (from, to), now_ms)?;
        if KnownDevice::find(transaction, from)?.is_none() {
            return Ok(None);
        }
        self.keep_olm(transaction, from, &session, now_ms)?;
        if is_begun {
            resend_statements(transaction, from)?;
        }
        if is_begun && from.user != self.user() {
            transaction.prepare_cached(IS_STRANGERS)?.execute([session.session_id()])?;
            transaction.prepare_cached(PRUNE_STRANGERS)?.execute([STRANGERS_MAX])?;
        }
        mark_working(transaction, from)?;
        Ok(letter)
    }

    /// Decrypts a message to the user's recovery device. That device keeps no session state, so any of the user's
    /// devices that has its keys can read any of its messages.
    pub(crate) fn read_as_recovery(
        &self,
        transaction: &Transaction<'_>,
        recovery: &mut RecoveryDevice,
        message: &WaitingMessage,
        now_ms: i64,
    ) -> Result<Option<Letter>, EncryptionError> {
        let Some(OlmMessage::PreKey(first)) = inspect(transaction, message)? else { return Ok(None) };
        let begun = recovery.account.create_inbound_session(SessionConfig::version_1(), first.identity_key(), &first);
        let Ok(begun) = begun else { return Ok(None) };
        let to = party(recovery.address, recovery.account.ed25519_key().to_base64());
        self.letter_in(transaction, (&begun.session, &begun.plaintext), (message.sender(), to), now_ms)
    }

    /// Checks the sender and the recipient that a decrypted message names. A sender that the server does not list must
    /// have signed its own keys.
    fn letter_in(
        &self,
        transaction: &Transaction<'_>,
        (session, plaintext): (&Session, &[u8]),
        (from, to): (DeviceAddress, Party),
        now_ms: i64,
    ) -> Result<Option<Letter>, EncryptionError> {
        let Ok(envelope) = serde_json::from_slice::<Envelope>(plaintext) else { return Ok(None) };
        let signing_key = envelope.from.signing_key.clone();
        if envelope.to != to || envelope.from != party(from, signing_key.clone()) {
            return Ok(None);
        }
        // The identity key of the device that started the session. If the sender is unknown, it must be that device.
        let identity_key = session.session_keys().identity_key;
        let known = KnownDevice::find(transaction, from)?;
        let is_from_new_device = known.is_none() && from != self.address();
        let is_from = match known {
            Some(known) => known.signing_key == signing_key,
            None if !is_from_new_device => self.account(transaction)?.curve25519_key() == identity_key,
            None => {
                let (identity_key, signature) =
                    (identity_key.to_base64(), envelope.signature.clone().unwrap_or_default());
                let (user_id, device_id) = (from.user, from.device);
                let keys = DeviceKeys {
                    user_id,
                    device_id,
                    name: None,
                    identity_key,
                    signing_key,
                    signature,
                    closed_recovery_id: None,
                };
                self.meet_unlisted(transaction, &keys, now_ms)?
            }
        };
        Ok(is_from.then_some(Letter { envelope, is_from_new_device }))
    }

    fn open_with(&self, sessions: Vec<Session>, sealed: &OlmMessage) -> Option<(Session, Vec<u8>)> {
        sessions.into_iter().find_map(|mut session| session.decrypt(sealed).ok().map(|plaintext| (session, plaintext)))
    }

    fn begin_with(
        &self,
        transaction: &Transaction<'_>,
        first: &PreKeyMessage,
    ) -> Result<Option<(Session, Vec<u8>)>, EncryptionError> {
        let mut account = self.account(transaction)?;
        let identity_key = first.identity_key();
        let Ok(begun) = account.create_inbound_session(SessionConfig::version_1(), identity_key, first) else {
            return Ok(None);
        };
        self.keep_account(transaction, &account)?;
        Ok(Some((begun.session, begun.plaintext)))
    }
}

/// Extracts the Olm message from a device message. Returns `None` if it is malformed or forged, or if its sender is
/// refused, removed or a recovery device.
fn inspect(transaction: &Transaction<'_>, message: &WaitingMessage) -> Result<Option<OlmMessage>, EncryptionError> {
    let Some(sealed) = from_text(&message.body).filter(|_| !message.sender_device_id.is_recovery()) else {
        return Ok(None);
    };
    let Some(device) = KnownDevice::find(transaction, message.sender())? else { return Ok(Some(sealed)) };
    let is_forged = matches!(&sealed, OlmMessage::PreKey(it) if it.identity_key().to_base64() != device.identity_key);
    let is_refused =
        device.state == DeviceState::Refused || is_removed(transaction, message.sender_id, &device.signing_key)?;
    Ok((!is_forged && !is_refused).then_some(sealed))
}

/// Whether the device has signed this key, as the kind of key that the server claims it is.
fn is_of(device: &KnownDevice, key: &ClaimedKey) -> bool {
    let kind = if key.fallback { KeyKind::Fallback } else { KeyKind::OneTime };
    let signed = sign::key(device.address, kind, &key.key_id, &key.key);
    sign::is_signed(&signed, &device.signing_key, &key.signature)
}

/// A new session may replace one that lost messages, so the statements are sent again.
fn resend_statements(transaction: &Transaction<'_>, to: DeviceAddress) -> Result<(), EncryptionError> {
    let again = "UPDATE encryption_devices SET told = 0 WHERE user_id = ?1 AND device_id = ?2 AND told > 0";
    transaction.prepare_cached(again)?.execute((Id(to.user), Id(to.device)))?;
    Ok(())
}

/// Records that there is a working session with the device.
fn mark_working(transaction: &Transaction<'_>, of: DeviceAddress) -> Result<(), EncryptionError> {
    let mended = "UPDATE encryption_devices SET is_broken = 0 WHERE user_id = ?1 AND device_id = ?2";
    transaction.prepare_cached(mended)?.execute((Id(of.user), Id(of.device)))?;
    Ok(())
}
