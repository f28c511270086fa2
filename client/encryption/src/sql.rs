//! Transactions, and ids in the store's format.

use rusqlite::{Connection, Transaction, TransactionBehavior};
pub use tertulia_client_store::Id;

/// Starts a transaction that holds the write lock from the start, so that its reads stay valid until it commits.
pub fn begin(connection: &mut Connection) -> rusqlite::Result<Transaction<'_>> {
    connection.transaction_with_behavior(TransactionBehavior::Immediate)
}
