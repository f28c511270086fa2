//! The tables and their migrations, versioned separately from the store's.

use rusqlite::{Connection, OptionalExtension, Transaction, TransactionBehavior};

use crate::EncryptionError;

/// The migration at index N upgrades the tables from version N to N + 1. Released migrations never change.
const MIGRATIONS: [&str; 10] = [
    include_str!("../migrations/1.sql"),
    include_str!("../migrations/2.sql"),
    include_str!("../migrations/3.sql"),
    include_str!("../migrations/4.sql"),
    include_str!("../migrations/5.sql"),
    include_str!("../migrations/6.sql"),
    include_str!("../migrations/7.sql"),
    include_str!("../migrations/8.sql"),
    include_str!("../migrations/9.sql"),
    include_str!("../migrations/10.sql"),
];

const VERSION: &str =
    "CREATE TABLE IF NOT EXISTS encryption_version (one INTEGER PRIMARY KEY CHECK (one = 1), version INTEGER NOT NULL)";

/// All tables of this crate, except `encryption_verified_only`.
const TABLES: [&str; 23] = [
    "encryption_account",
    "encryption_users",
    "encryption_devices",
    "encryption_olm",
    "encryption_sent",
    "encryption_shares",
    "encryption_outbound",
    "encryption_inbound",
    "encryption_seen",
    "encryption_missing",
    "encryption_requests",
    "encryption_queue",
    "encryption_received",
    "encryption_groups",
    "encryption_members",
    "encryption_statements",
    "encryption_compared",
    "encryption_own_additions",
    "encryption_additions",
    "encryption_files",
    "encryption_unreadable",
    "encryption_removals",
    "encryption_version",
];

/// The tables that are encrypted with the app's key, or are useless without those. Tables with foreign keys come first.
const SECRETS: [&str; 10] = [
    "encryption_shares",
    "encryption_sent",
    "encryption_outbound",
    "encryption_inbound",
    "encryption_olm",
    "encryption_missing",
    "encryption_requests",
    "encryption_queue",
    "encryption_received",
    "encryption_account",
];

pub fn migrate(connection: &mut Connection) -> Result<(), EncryptionError> {
    let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
    apply_missing(&transaction)?;
    Ok(transaction.commit()?)
}

fn apply_missing(transaction: &Transaction<'_>) -> Result<(), EncryptionError> {
    transaction.execute(VERSION, [])?;
    let found: i64 = transaction
        .query_row("SELECT version FROM encryption_version", [], |row| row.get(0))
        .optional()?
        .unwrap_or_default();
    let known = MIGRATIONS.len() as i64;
    let done = usize::try_from(found).ok().filter(|done| *done <= MIGRATIONS.len());
    let missing = &MIGRATIONS[done.ok_or(EncryptionError::TooNew { found, known })?..];
    for migration in missing {
        transaction.execute_batch(migration)?;
    }
    // Open a current database without writing. A write would cost an fsync at each start, and fail on a full disk.
    if !missing.is_empty() {
        let version =
            "INSERT INTO encryption_version (one, version) VALUES (1, ?1) ON CONFLICT (one) DO UPDATE SET version = ?1";
        transaction.execute(version, [known])?;
    }
    Ok(())
}

/// Permanently deletes all of this device's key data. It leaves empty tables, because the client stays open.
pub fn erase(connection: &mut Connection) -> Result<(), EncryptionError> {
    let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
    for table in TABLES {
        transaction.execute(&format!("DROP TABLE IF EXISTS {table}"), [])?;
    }
    apply_missing(&transaction)?;
    transaction.commit()?;
    Ok(())
}

/// Permanently deletes everything that is encrypted with the app's key.
pub fn forget_secrets(connection: &mut Connection) -> Result<(), EncryptionError> {
    let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
    for table in SECRETS {
        transaction.execute(&format!("DELETE FROM {table}"), [])?;
    }
    // Let the new device start sessions with all known devices at once.
    transaction.execute("UPDATE encryption_devices SET claimed_at_ms = 0, is_broken = 0", [])?;
    transaction.commit()?;
    Ok(())
}
