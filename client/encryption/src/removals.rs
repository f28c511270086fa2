//! The progress of removing another device of the user, which is stored so that a removal can be repeated.

use rusqlite::{Connection, OptionalExtension};
use tertulia_shard_map::{KeyDeviceId, SignInId};

use crate::{Encryption, EncryptionError, sql::Id};

/// The removal of a device whose sign-in is known.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Removal {
    pub sign_in: SignInId,
    /// Whether the server would accept a refreshed token of that sign-in.
    pub refresh_passes: bool,
    /// Whether the sign-in has ended, the keys are removed, and the backup of that time is paused.
    pub is_finished: bool,
}

impl Encryption {
    /// Returns what [`keep_removal`](Self::keep_removal) has last stored for a device.
    ///
    /// # Errors
    /// If the database fails.
    pub fn removal(&self, connection: &Connection, device: KeyDeviceId) -> Result<Option<Removal>, EncryptionError> {
        let select = "SELECT sign_in_id, refresh_passes, is_finished FROM encryption_removals WHERE device_id = ?1";
        let removal = connection.query_row(select, [Id(device)], |row| {
            let Id(sign_in) = row.get(0)?;
            Ok(Removal { sign_in, refresh_passes: row.get(1)?, is_finished: row.get(2)? })
        });
        Ok(removal.optional()?)
    }

    /// Stores the progress of a device's removal.
    ///
    /// # Errors
    /// If the database fails.
    pub fn keep_removal(
        &self,
        connection: &Connection,
        device: KeyDeviceId,
        removal: Removal,
    ) -> Result<(), EncryptionError> {
        let put = "INSERT OR REPLACE INTO encryption_removals VALUES (?1, ?2, ?3, ?4)";
        connection.execute(put, (Id(device), Id(removal.sign_in), removal.refresh_passes, removal.is_finished))?;
        Ok(())
    }
}
