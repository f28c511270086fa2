//! Caches the query plans of single-slot statements.
//!
//! Planning such a statement takes several times as long as running it. With the slot as a parameter, Postgres must
//! replan every time or lock all slots' partitions. So the slot number is part of the SQL text, and each connection
//! keeps one plan per statement and slot.

use deadpool_postgres::Object;
use tokio_postgres::{Error, Statement, types::Type};

/// The most plans per connection, at about 60 KB each in Postgres. Above it the cache is cleared.
const KEPT_MAX: usize = 512;
/// Planner settings for connections that run these statements. One plan serves small and large tables, so it must
/// always use an index, in index order.
pub const PLANNING: [(&str, &str); 5] = [
    ("plan_cache_mode", "force_generic_plan"),
    ("enable_seqscan", "off"),
    ("enable_bitmapscan", "off"),
    ("enable_hashjoin", "off"),
    ("enable_mergejoin", "off"),
];

/// The statement for this slot, which stays its first parameter.
pub(super) async fn planned(client: &Object, sql: &str, slot: i32) -> Result<Statement, Error> {
    if client.statement_cache.size() >= KEPT_MAX {
        client.statement_cache.clear();
    }
    client.prepare_typed_cached(&of_slot(sql, slot), &[Type::INT4]).await
}

/// For what is asked once in a while, and is not worth a plan that is kept.
pub(super) async fn planned_for_once(client: &Object, sql: &str, slot: i32) -> Result<Statement, Error> {
    client.prepare_typed(&of_slot(sql, slot), &[Type::INT4]).await
}

/// The statement with the slot written out.
pub fn of_slot(sql: &str, slot: i32) -> String {
    sql.replace("slot = $1", &format!("slot = {slot}"))
}
