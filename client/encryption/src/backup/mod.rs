//! The key backup: sessions stored on the server for future devices, encrypted with a secret that only the user knows.
//!
//! The key is derived from the recovery key by HKDF with the header's salt. Each entry is one session, encrypted with
//! AES-256-GCM and bound to the ids of the user, the backup and the session.

mod header;
mod recovery;
mod unconfirmed;

use rusqlite::{Connection, OptionalExtension};
use serde::{Deserialize, Serialize};
use tertulia_client_store::remember_encrypted;
use tertulia_shard_map::{ConversationId, KeyDeviceId, UserId};
use vodozemac::megolm::{ExportedSessionKey, InboundGroupSession, InboundGroupSessionPickle, SessionConfig};

pub use header::{BackupHeader, EntryKey, NewBackup};
pub use recovery::{RecoveryKey, RecoveryKeyError};

use crate::{
    BackupEntry, DeviceAddress, Encryption, EncryptionError,
    inbound::{Origin, Source},
    pickle::Sealing,
    sql::{Id, begin},
};

/// The plaintext of a backup entry.
#[derive(Serialize, Deserialize)]
struct Entry {
    conversation_id: ConversationId,
    sender_id: UserId,
    device_id: KeyDeviceId,
    session_key: String,
}

/// The id includes the user and the device, because another user can choose the same session and device ids. A session
/// that lacks its start has an id of its own, so that it never replaces a longer one.
fn entry_id(session_id: &str, owner: DeviceAddress, first_index: u32) -> String {
    let id = format!("{session_id}.{}.{}", owner.user, owner.device);
    if first_index > 0 { format!("{id}.{first_index}") } else { id }
}

/// The session that an entry's id names, and the device that made it.
fn parts(id: &str) -> Option<(&str, DeviceAddress)> {
    let mut parts = id.split('.');
    Some((parts.next()?, DeviceAddress { user: parts.next()?.parse().ok()?, device: parts.next()?.parse().ok()? }))
}

fn about(user: UserId, backup: &str, entry: &str) -> Vec<u8> {
    format!("tertulia/backup/v1 {user} {backup} {entry}").into_bytes()
}

impl Encryption {
    /// Backs up sessions to this backup from now on, starting with those that this device already has. A backup is not
    /// written to if it was opened with an older recovery key, or while it is [paused](Self::is_recovery_removed).
    ///
    /// # Errors
    /// If the database fails.
    pub fn use_backup(&self, connection: &mut Connection, backup: &NewBackup) -> Result<(), EncryptionError> {
        self.use_backup_and_keep(connection, backup, None)
    }

    /// Like [`use_backup`](Self::use_backup), and keeps the backup's recovery key as
    /// [unconfirmed](Self::unconfirmed_key).
    ///
    /// # Errors
    /// If the database fails.
    pub fn use_backup_and_keep(
        &self,
        connection: &mut Connection,
        backup: &NewBackup,
        unconfirmed: Option<&RecoveryKey>,
    ) -> Result<(), EncryptionError> {
        let is_paused = backup.header.is_paused;
        let Some(next @ EntryKey { backup, key }) = backup.current() else { return Ok(()) };
        let transaction = begin(connection)?;
        if !self.switch_recovery(&transaction, next)? {
            return Ok(());
        }
        let key = self.key.for_secrets().seal(key, backup.as_bytes());
        let put = "UPDATE encryption_account SET backup_id = ?1, backup_key = ?2, unconfirmed_key = ?3, begun_key = NULL, \
                   accepted_recovery_id = NULL";
        transaction.execute(put, (backup, key, unconfirmed.map(|it| self.seal_unconfirmed(it, backup))))?;
        transaction.execute("UPDATE encryption_inbound SET is_backed_up = 0 WHERE is_backed_up <> 3", [])?;
        if is_paused {
            self.remove_own_recovery(&transaction)?;
        }
        transaction.commit()?;
        Ok(())
    }

    /// Stops backing up, because the backup was replaced or deleted.
    ///
    /// # Errors
    /// If the database fails.
    pub fn forget_backup(&self, connection: &Connection) -> Result<(), EncryptionError> {
        let forget = "UPDATE encryption_account SET backup_id = NULL, backup_key = NULL, unconfirmed_key = NULL, \
                      former_recovery_key = ?1, former_backup_id = coalesce(backup_id, former_backup_id)";
        connection.execute(forget, [self.last_recovery_key(connection)?])?;
        Ok(())
    }

    /// The id of the backup in use.
    ///
    /// # Errors
    /// If the database fails.
    pub fn backup_id(&self, connection: &Connection) -> Result<Option<String>, EncryptionError> {
        Ok(connection.query_row("SELECT (SELECT backup_id FROM encryption_account)", [], |row| row.get(0))?)
    }

    /// The entry key of the backup in use, if there is one.
    ///
    /// # Errors
    /// If the database fails.
    pub fn backup_key(&self, connection: &Connection) -> Result<Option<EntryKey>, EncryptionError> {
        let read = |row: &rusqlite::Row<'_>| Ok((row.get::<_, Option<String>>(0)?, row.get::<_, Option<String>>(1)?));
        let backup =
            connection.query_row("SELECT backup_id, backup_key FROM encryption_account", [], read).optional()?;
        let Some((Some(backup), Some(key))) = backup else { return Ok(None) };
        let key = self.key.for_secrets().open(&key, backup.as_bytes()).ok_or(EncryptionError::WrongKey)?;
        let key = key.try_into().map_err(|_| EncryptionError::Unreadable("a key of the wrong length"))?;
        Ok(Some(EntryKey { backup, key }))
    }

    /// The number of sessions that are not backed up yet, or `None` if no backup is in use.
    ///
    /// # Errors
    /// If the database fails.
    pub fn not_in_backup(&self, connection: &Connection) -> Result<Option<u64>, EncryptionError> {
        if self.backup_id(connection)?.is_none() {
            return Ok(None);
        }
        let count = "SELECT count(*) FROM encryption_inbound WHERE is_backed_up IN (0, 2, 4)";
        let count: i64 = connection.query_row(count, [], |row| row.get(0))?;
        Ok(Some(count.unsigned_abs()))
    }

    /// How many sessions this device has.
    ///
    /// # Errors
    /// If the database fails.
    pub fn session_count(&self, connection: &Connection) -> Result<u64, EncryptionError> {
        let count: i64 = connection.query_row("SELECT count(*) FROM encryption_inbound", [], |row| row.get(0))?;
        Ok(count.unsigned_abs())
    }

    /// Returns some sessions that are not backed up yet, or none while the backup is paused. Report the result with
    /// [`backed_up`](Self::backed_up) or [`not_backed_up`](Self::not_backed_up).
    ///
    /// # Errors
    /// If the database fails.
    pub fn to_be_backed_up(
        &self,
        connection: &mut Connection,
        limit: u32,
    ) -> Result<Vec<BackupEntry>, EncryptionError> {
        let transaction = begin(connection)?;
        let entries = self.entries(&transaction, limit)?;
        for (session_id, owner) in entries.iter().filter_map(|entry| parts(&entry.id)) {
            let underway = "UPDATE encryption_inbound SET is_backed_up = 2 WHERE session_id = ?1 AND user_id = ?2 AND device_id = ?3";
            transaction.prepare_cached(underway)?.execute((session_id, Id(owner.user), Id(owner.device)))?;
        }
        transaction.commit()?;
        Ok(entries)
    }

    /// Marks the sessions in flight for another upload.
    ///
    /// # Errors
    /// If the database fails.
    pub fn not_backed_up(&self, connection: &Connection) -> Result<(), EncryptionError> {
        connection.execute("UPDATE encryption_inbound SET is_backed_up = 0 WHERE is_backed_up = 2", [])?;
        Ok(())
    }

    fn entries(&self, connection: &Connection, limit: u32) -> Result<Vec<BackupEntry>, EncryptionError> {
        let Some(EntryKey { backup, key }) = self.backup_key(connection)? else { return Ok(Vec::new()) };
        if self.is_recovery_removed(connection)? {
            return Ok(Vec::new());
        }
        let sealing = Sealing::new(&key);
        let list = "SELECT session_id, user_id, device_id, conversation_id, pickle FROM encryption_inbound WHERE is_backed_up = 0 LIMIT ?1";
        let mut list = connection.prepare_cached(list)?;
        let mut rows = list.query([limit])?;
        let mut entries = Vec::new();
        while let Some(row) = rows.next()? {
            let (session_id, Id(sender_id), Id(device_id)): (String, _, _) = (row.get(0)?, row.get(1)?, row.get(2)?);
            let pickle = InboundGroupSessionPickle::from_encrypted(&row.get::<_, String>(4)?, self.key.bytes());
            let session = InboundGroupSession::from_pickle(pickle.map_err(|_| EncryptionError::WrongKey)?);
            let entry = Entry {
                conversation_id: row.get::<_, Id<_>>(3)?.0,
                sender_id,
                device_id,
                session_key: session.export_at_first_known_index().to_base64(),
            };
            let owner = DeviceAddress { user: sender_id, device: device_id };
            let id = entry_id(&session_id, owner, session.first_known_index());
            let plaintext = serde_json::to_vec(&entry).expect("plain data encodes");
            entries.push(BackupEntry { body: sealing.seal(&plaintext, &about(self.user(), &backup, &id)), id });
        }
        Ok(entries)
    }

    /// Records that the server has these sessions. A session that has meanwhile gained earlier message indexes is
    /// uploaded again.
    ///
    /// # Errors
    /// If the database fails.
    pub fn backed_up(
        &self,
        connection: &mut Connection,
        backup: &str,
        entries: &[String],
    ) -> Result<(), EncryptionError> {
        self.settle(connection, (backup, entries), 1)
    }

    /// Records that these sessions do not fit in the full backup. They go into the next backup.
    ///
    /// # Errors
    /// If the database fails.
    pub fn mark_backup_full(
        &self,
        connection: &mut Connection,
        backup: &str,
        entries: &[String],
    ) -> Result<(), EncryptionError> {
        self.settle(connection, (backup, entries), 4)
    }

    fn settle(
        &self,
        connection: &mut Connection,
        (backup, entries): (&str, &[String]),
        state: i64,
    ) -> Result<(), EncryptionError> {
        let transaction = begin(connection)?;
        if self.backup_id(&transaction)?.as_deref() == Some(backup) {
            for (session_id, owner) in entries.iter().filter_map(|id| parts(id)) {
                let done = "UPDATE encryption_inbound SET is_backed_up = ?4 WHERE session_id = ?1 AND user_id = ?2 AND device_id = ?3 AND is_backed_up = 2";
                transaction.prepare_cached(done)?.execute((session_id, Id(owner.user), Id(owner.device), state))?;
            }
        }
        transaction.commit()?;
        Ok(())
    }

    /// Imports sessions from backup entries, and returns how many were new. Entries of another backup are skipped.
    ///
    /// # Errors
    /// If the database fails.
    pub fn restore(
        &self,
        connection: &mut Connection,
        backup: &NewBackup,
        entries: &[BackupEntry],
    ) -> Result<u64, EncryptionError> {
        let open = |id: &str, body: &str| {
            let mut keys = backup.keys.iter();
            keys.find_map(|it| Sealing::new(&it.key).open(body, &about(self.user(), &it.backup, id)))
        };
        let transaction = begin(connection)?;
        let mut restored = 0;
        for BackupEntry { id, body } in entries {
            let Some(plaintext) = open(id, body) else { continue };
            let Ok(entry) = serde_json::from_slice::<Entry>(&plaintext) else { continue };
            let Ok(key) = ExportedSessionKey::from_base64(&entry.session_key) else { continue };
            let session = InboundGroupSession::import(&key, SessionConfig::version_1());
            let owner = DeviceAddress { user: entry.sender_id, device: entry.device_id };
            let origin = Origin { owner, conversation: entry.conversation_id };
            let session_id = session.session_id();
            if self.keep_inbound(&transaction, origin, session, Source::Restored)? {
                restored += 1;
                // Turn encryption on, so that a new device does not send plain text before it has seen an encrypted
                // message. In a group only the user's own sessions count, because anybody can send a session that names
                // a group.
                if owner.user == self.user() || origin.conversation.is_direct() {
                    remember_encrypted(&transaction, origin.conversation)?;
                }
            }
            // A restored session goes into the next backup too, even if it has not decrypted anything here.
            let again = "UPDATE encryption_inbound SET is_backed_up = iif(is_backed_up = 3, 0, is_backed_up), is_unused = 0 \
                         WHERE session_id = ?1 AND user_id = ?2 AND device_id = ?3";
            transaction.prepare_cached(again)?.execute((session_id, Id(owner.user), Id(owner.device)))?;
        }
        transaction.commit()?;
        Ok(restored)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backup_entry_id_encodes_its_session_and_owner() {
        let device = KeyDeviceId::from_u128(7);
        let owners = [1, 2].map(|user| DeviceAddress { user: UserId::from_u128(user), device });
        let ids = [entry_id("se/ss+ion", owners[0], 0), entry_id("se/ss+ion", owners[1], 5)];
        assert_ne!(ids[0], entry_id("se/ss+ion", owners[1], 0), "anybody may give a device this id");
        assert_ne!(ids[0], entry_id("se/ss+ion", owners[0], 5), "it must not replace the longer session");
        assert_eq!([parts(&ids[0]), parts(&ids[1])], owners.map(|owner| Some(("se/ss+ion", owner))));
    }
}
