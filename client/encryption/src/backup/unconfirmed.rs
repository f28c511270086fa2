//! A new recovery key, which this device keeps until the user confirms that they have saved it.

use rusqlite::Connection;

use super::RecoveryKey;
use crate::{Encryption, EncryptionError};

const BEGUN: &[u8] = b"begun backup";

fn about(backup: &str) -> Vec<u8> {
    format!("unconfirmed {backup}").into_bytes()
}

impl Encryption {
    pub(super) fn seal_unconfirmed(&self, key: &RecoveryKey, backup: &str) -> String {
        self.key.for_secrets().seal(&key.0, &about(backup))
    }

    /// The recovery key of the backup in use, if this device has kept it.
    ///
    /// # Errors
    /// If the database fails.
    pub fn unconfirmed_key(&self, connection: &Connection) -> Result<Option<RecoveryKey>, EncryptionError> {
        self.kept_key(connection, "unconfirmed_key", &about(&self.backup_id(connection)?.unwrap_or_default()))
    }

    /// Keeps the recovery key of a backup that the server is about to be asked to start, until another one is used.
    ///
    /// # Errors
    /// If the database fails.
    pub fn keep_begun_key(&self, connection: &Connection, key: &RecoveryKey) -> Result<(), EncryptionError> {
        let key = self.key.for_secrets().seal(&key.0, BEGUN);
        connection.execute("UPDATE encryption_account SET begun_key = ?1", [key])?;
        Ok(())
    }

    /// The key from [`keep_begun_key`](Self::keep_begun_key).
    ///
    /// # Errors
    /// If the database fails.
    pub fn begun_key(&self, connection: &Connection) -> Result<Option<RecoveryKey>, EncryptionError> {
        self.kept_key(connection, "begun_key", BEGUN)
    }

    fn kept_key(
        &self,
        connection: &Connection,
        column: &str,
        about: &[u8],
    ) -> Result<Option<RecoveryKey>, EncryptionError> {
        let mut kept = connection.prepare_cached(&format!("SELECT (SELECT {column} FROM encryption_account)"))?;
        let Some(kept): Option<String> = kept.query_row([], |row| row.get(0))? else { return Ok(None) };
        let key = self.key.for_secrets().open(&kept, about).ok_or(EncryptionError::WrongKey)?;
        let key = key.try_into().map_err(|_| EncryptionError::Unreadable("a key of the wrong length"))?;
        Ok(Some(RecoveryKey(key)))
    }

    /// Erases the kept recovery key, if it is this one.
    ///
    /// # Errors
    /// If the database fails.
    pub fn confirm_key(&self, connection: &Connection, key: &RecoveryKey) -> Result<(), EncryptionError> {
        if self.unconfirmed_key(connection)?.as_ref() == Some(key) {
            connection.execute("UPDATE encryption_account SET unconfirmed_key = NULL", [])?;
        }
        Ok(())
    }
}
