//! The tables and their migrations.

use rusqlite::{Connection, OptionalExtension, config::DbConfig, functions::FunctionFlags};
use tertulia_shard_map::UserId;
use tertulia_wire::words::folded;

use crate::{BUSY_TIMEOUT, StoreError, sql::Id};

/// The migration at index N upgrades a file from version N to N + 1. Released migrations never change.
pub const MIGRATIONS: [&str; 12] = [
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
    include_str!("../migrations/11.sql"),
    include_str!("../migrations/12.sql"),
];

/// Applies the settings that every connection needs.
pub fn configure(connection: &Connection) -> Result<(), StoreError> {
    connection.busy_timeout(BUSY_TIMEOUT)?;
    // Otherwise SQLite replans a statement whenever its parameters change, which takes longer than most queries.
    connection.set_db_config(DbConfig::SQLITE_DBCONFIG_ENABLE_QPSG, true)?;
    Ok(())
}

pub fn prepare(connection: &Connection) -> Result<(), StoreError> {
    configure(connection)?;
    // A message that is shown as saved must survive a power failure.
    connection.pragma_update(None, "journal_mode", "WAL")?;
    connection.pragma_update(None, "synchronous", "FULL")?;
    // On Apple's systems, a plain fsync leaves data in the disk's cache.
    connection.pragma_update(None, "fullfsync", "ON")?;
    connection.pragma_update(None, "checkpoint_fullfsync", "ON")?;
    connection.pragma_update(None, "foreign_keys", "ON")?;
    // Deleted and disappeared messages must not stay in the file's free pages.
    connection.pragma_update(None, "secure_delete", "ON")?;
    let flags = FunctionFlags::SQLITE_UTF8 | FunctionFlags::SQLITE_DETERMINISTIC | FunctionFlags::SQLITE_INNOCUOUS;
    connection.create_scalar_function("search_text", 1, flags, |context| {
        let text = context.get_raw(0).as_str_or_null()?;
        Ok(text.map(folded))
    })?;
    let flags = FunctionFlags::SQLITE_UTF8 | FunctionFlags::SQLITE_INNOCUOUS;
    connection.create_scalar_function("user_text", 1, flags, |context| {
        Ok(context.get::<Id<UserId>>(0)?.0.known_text().map(|text| text.to_string()))
    })?;
    Ok(())
}

/// Loads the app's own user ids into the process-wide table that maps ids back to text. Parsing a text registers it.
pub fn recall_external_ids(connection: &Connection) -> Result<(), StoreError> {
    let mut texts = connection.prepare("SELECT text FROM user_texts")?;
    for text in texts.query_map([], |row| row.get::<_, String>(0))? {
        UserId::of_text(&text?).map_err(StoreError::unreadable)?;
    }
    Ok(())
}

pub fn migrate(connection: &mut Connection, user: UserId) -> Result<(), StoreError> {
    let transaction = connection.transaction_with_behavior(rusqlite::TransactionBehavior::Immediate)?;
    let found: i64 = transaction.pragma_query_value(None, "user_version", |row| row.get(0))?;
    let known = MIGRATIONS.len() as i64;
    let done = usize::try_from(found).ok().filter(|done| *done <= MIGRATIONS.len());
    let missing = &MIGRATIONS[done.ok_or(StoreError::TooNew { found, known })?..];
    for migration in missing {
        transaction.execute_batch(migration)?;
    }
    // Open a current database without writing. A write would cost an fsync at each start, and fail on a full disk.
    if !missing.is_empty() {
        transaction.pragma_update(None, "user_version", known)?;
    }
    let owner: Option<Id<UserId>> =
        transaction.query_row("SELECT user_id FROM sync_state", [], |row| row.get(0)).optional()?;
    match owner {
        None => {
            transaction.execute(
                "INSERT INTO sync_state (user_id, rev, installation) VALUES (?1, 0, randomblob(16))",
                [Id(user)],
            )?;
        }
        Some(Id(found)) if found != user => return Err(StoreError::OtherUser { found }),
        Some(_) => {}
    }
    transaction.commit()?;
    Ok(())
}
