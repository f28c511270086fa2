//! The tables and their migrations.

use rusqlite::{Connection, OptionalExtension, config::DbConfig, functions::FunctionFlags};
use tertulia_shard_map::UserId;
use tertulia_wire::words::folded;

use crate::{BUSY, StoreError, sql::Id};

/// Each brings a file from the version of its place to the next one. What was released is never changed.
pub const MIGRATIONS: [&str; 9] = [
    include_str!("../migrations/1.sql"),
    include_str!("../migrations/2.sql"),
    include_str!("../migrations/3.sql"),
    include_str!("../migrations/4.sql"),
    include_str!("../migrations/5.sql"),
    include_str!("../migrations/6.sql"),
    include_str!("../migrations/7.sql"),
    include_str!("../migrations/8.sql"),
    include_str!("../migrations/9.sql"),
];

/// Applies the settings that every connection needs.
pub fn settle(connection: &Connection) -> Result<(), StoreError> {
    connection.busy_timeout(BUSY)?;
    // Else SQLite plans a statement anew whenever it gets other values, which takes longer than most of them do.
    connection.set_db_config(DbConfig::SQLITE_DBCONFIG_ENABLE_QPSG, true)?;
    Ok(())
}

pub fn prepare(connection: &Connection) -> Result<(), StoreError> {
    settle(connection)?;
    // What the user has said is on the disk before it is shown as kept, also where the power goes.
    connection.pragma_update(None, "journal_mode", "WAL")?;
    connection.pragma_update(None, "synchronous", "FULL")?;
    // On Apple's systems an fsync leaves it in the disk's own memory.
    connection.pragma_update(None, "fullfsync", "ON")?;
    connection.pragma_update(None, "checkpoint_fullfsync", "ON")?;
    connection.pragma_update(None, "foreign_keys", "ON")?;
    // What is deleted or has disappeared does not stay in the file's free space.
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

/// Has the process remember the texts of the user ids in the file: reading a text is what does that.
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
    // What is up to date is opened without a write: that would cost each start an fsync, and a full disk could not be read.
    if !missing.is_empty() {
        transaction.pragma_update(None, "user_version", known)?;
    }
    let owner: Option<Id<UserId>> =
        transaction.query_row("SELECT user_id FROM sync_state", [], |row| row.get(0)).optional()?;
    match owner {
        None => {
            transaction.execute("INSERT INTO sync_state (user_id, rev) VALUES (?1, 0)", [Id(user)])?;
        }
        Some(Id(found)) if found != user => return Err(StoreError::OtherUser { found }),
        Some(_) => {}
    }
    transaction.commit()?;
    Ok(())
}
