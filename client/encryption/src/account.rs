//! This device's own keys, and the public keys that it publishes.

use rusqlite::{Connection, OptionalExtension};
use tertulia_shard_map::{KeyDeviceId, UserId};
use ulid::Ulid;
use vodozemac::{
    Curve25519PublicKey, KeyId,
    olm::{Account, AccountPickle},
};

use crate::{
    DeviceAddress, DeviceUpload, Encryption, EncryptionError, PickleKey, SignedKey, schema,
    sign::{self, KeyKind},
    sql::{Id, begin},
};

/// The lifetime of a fallback key. Until it is replaced, it can start any number of sessions.
pub const FALLBACK_MS: i64 = 7 * 24 * 60 * 60 * 1_000;

impl Encryption {
    /// Migrates the tables, and creates this device if there is none.
    ///
    /// # Errors
    /// If the stored keys were encrypted with another key, or the database fails.
    pub fn open(connection: &mut Connection, user: UserId, key: PickleKey) -> Result<Self, EncryptionError> {
        schema::migrate(connection)?;
        let transaction = begin(connection)?;
        let found: Option<Id<KeyDeviceId>> =
            transaction.query_row("SELECT device_id FROM encryption_account", [], |row| row.get(0)).optional()?;
        let device = found.map_or_else(|| KeyDeviceId::from_u128(Ulid::generate().0), |Id(device)| device);
        let encryption = Self { address: DeviceAddress { user, device }, key };
        if found.is_none() {
            let pickle = Account::new().pickle().encrypt(encryption.key.bytes());
            let make = "INSERT INTO encryption_account (device_id, pickle) VALUES (?1, ?2)";
            transaction.execute(make, (Id(device), pickle))?;
        }
        encryption.account(&transaction)?;
        encryption.not_backed_up(&transaction)?;
        encryption.adopt_verifications(&transaction)?;
        transaction.commit()?;
        Ok(encryption)
    }

    /// Whether the database already has keys, and so needs the key that encrypts them.
    ///
    /// # Errors
    /// If the database fails.
    pub fn is_in(connection: &Connection) -> Result<bool, EncryptionError> {
        let table = "SELECT EXISTS (SELECT 1 FROM sqlite_schema WHERE name = 'encryption_account')";
        let account = "SELECT EXISTS (SELECT 1 FROM encryption_account)";
        let is_true = |question: &str| connection.query_row(question, [], |row| row.get::<_, bool>(0));
        Ok(is_true(table)? && is_true(account)?)
    }

    /// Permanently deletes keys whose storage key is lost. The next [`open`](Self::open) creates a new device. Known
    /// devices and verifications stay, so that no key change goes unnoticed.
    ///
    /// # Errors
    /// If the database fails.
    pub fn forget_secrets(connection: &mut Connection) -> Result<(), EncryptionError> {
        schema::migrate(connection)?;
        schema::forget_secrets(connection)
    }

    /// Permanently deletes all of this device's keys. Messages that are not decrypted yet stay unreadable here.
    ///
    /// # Errors
    /// If the database fails.
    pub fn erase(self, connection: &mut Connection) -> Result<(), EncryptionError> {
        schema::erase(connection)
    }

    pub(crate) fn account(&self, connection: &Connection) -> Result<Account, EncryptionError> {
        let pickle = connection.query_row("SELECT pickle FROM encryption_account", [], |row| row.get(0)).optional()?;
        let pickle: String = pickle.ok_or(EncryptionError::ERASED)?;
        let pickle = AccountPickle::from_encrypted(&pickle, self.key.bytes());
        Ok(Account::from_pickle(pickle.map_err(|_| EncryptionError::WrongKey)?))
    }

    pub(crate) fn signing_key(&self, connection: &Connection) -> Result<String, EncryptionError> {
        Ok(self.account(connection)?.ed25519_key().to_base64())
    }

    pub(crate) fn keep_account(&self, connection: &Connection, account: &Account) -> Result<(), EncryptionError> {
        let pickle = account.pickle().encrypt(self.key.bytes());
        connection.execute("UPDATE encryption_account SET pickle = ?1", [pickle])?;
        Ok(())
    }

    /// Returns the device and the keys that the server does not have yet. Pass the response to
    /// [`uploaded`](Self::uploaded) before calling this again.
    ///
    /// # Errors
    /// If the database fails.
    pub fn upload(
        &self,
        connection: &mut Connection,
        name: Option<&str>,
        now_ms: i64,
    ) -> Result<DeviceUpload, EncryptionError> {
        let transaction = begin(connection)?;
        let mut account = self.account(&transaction)?;
        let when = "SELECT is_published, fallback_at_ms FROM encryption_account";
        let (is_published, fallback_at_ms): (bool, i64) =
            transaction.query_row(when, [], |row| Ok((row.get(0)?, row.get(1)?)))?;
        if !is_published && account.one_time_keys().is_empty() {
            account.generate_one_time_keys(account.max_number_of_one_time_keys());
        }
        if !(fallback_at_ms..fallback_at_ms + FALLBACK_MS).contains(&now_ms) {
            account.generate_fallback_key();
            transaction.execute("UPDATE encryption_account SET fallback_at_ms = ?1", [now_ms])?;
        }
        self.keep_account(&transaction, &account)?;
        transaction.commit()?;
        Ok(upload_of(self.address, &account, name))
    }

    /// Records a successful upload and the server's count of unclaimed one-time keys. Returns whether there is more to
    /// publish.
    ///
    /// # Errors
    /// If the database fails.
    pub fn uploaded(&self, connection: &mut Connection, left: usize) -> Result<bool, EncryptionError> {
        let transaction = begin(connection)?;
        let mut account = self.account(&transaction)?;
        account.mark_keys_as_published();
        let wanted = account.max_number_of_one_time_keys();
        let is_low = left < wanted / 2;
        if is_low {
            account.generate_one_time_keys(wanted - left);
        }
        self.keep_account(&transaction, &account)?;
        transaction.execute("UPDATE encryption_account SET is_published = 1", [])?;
        transaction.commit()?;
        Ok(is_low)
    }
}

/// A device with the keys that its account has not published.
pub fn upload_of(address: DeviceAddress, account: &Account, name: Option<&str>) -> DeviceUpload {
    let (identity_key, signing_key) = (account.curve25519_key().to_base64(), account.ed25519_key().to_base64());
    let signature = self_signature(address, account);
    let signed = |kind: KeyKind, (id, key): (KeyId, Curve25519PublicKey)| {
        let prefix = match kind {
            KeyKind::OneTime => 'o',
            KeyKind::Fallback => 'f',
        };
        let (key_id, key) = (format!("{prefix}:{}", id.to_base64()), key.to_base64());
        let signature = account.sign(sign::key(address, kind, &key_id, &key)).to_base64();
        SignedKey { key_id, key, signature }
    };
    let mut one_time_keys: Vec<SignedKey> =
        account.one_time_keys().into_iter().map(|key| signed(KeyKind::OneTime, key)).collect();
    one_time_keys.sort_by(|a, b| a.key_id.cmp(&b.key_id));
    let fallback_key = account.fallback_key().into_iter().map(|key| signed(KeyKind::Fallback, key)).next();
    DeviceUpload { name: name.map(str::to_owned), identity_key, signing_key, signature, one_time_keys, fallback_key }
}

/// The signature with which a device signs its own keys.
pub fn self_signature(address: DeviceAddress, account: &Account) -> String {
    let (identity_key, signing_key) = (account.curve25519_key().to_base64(), account.ed25519_key().to_base64());
    account.sign(sign::device(address, &identity_key, &signing_key)).to_base64()
}
