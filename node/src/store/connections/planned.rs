//! Prepares statements about one slot, and caches their plans.
//!
//! The frequent ones read the log through `migrations/functions/log.sql`, and have one plan for all slots. One that names the
//! table `event` gets the slot's number written into it, or Postgres would lock every partition. Few of those plans are kept.

use std::borrow::Cow;

use deadpool_postgres::Object;
use tokio_postgres::{Error, Statement, types::Type};

/// A connection keeps plans for single slots, of up to 500 KB each in Postgres, only while it has fewer plans than this.
const KEPT_MAX: usize = 64;
/// A full cache keeps its plans and takes no others. It is cleared after about this many misses, so that it follows the
/// load.
const MISSES_UNTIL_CLEARED: u32 = 16 * KEPT_MAX as u32;
/// Planner settings for connections that run these statements. One plan serves small and large tables, so it must
/// always use an index, in index order.
pub const PLANNING: [(&str, &str); 5] = [
    ("plan_cache_mode", "force_generic_plan"),
    ("enable_seqscan", "off"),
    ("enable_bitmapscan", "off"),
    ("enable_hashjoin", "off"),
    ("enable_mergejoin", "off"),
];

/// Prepares and caches the statement for this slot. The slot must still be passed as `$1`.
pub(in crate::store) async fn planned(client: &Object, sql: &str, slot: i32) -> Result<Statement, Error> {
    let (sql, cache) = (of_slot(sql, slot), &client.statement_cache);
    let statement = client.prepare_typed_cached(&sql, &[Type::INT4]).await?;
    if matches!(sql, Cow::Owned(_)) && cache.size() > KEPT_MAX {
        cache.remove(&sql, &[Type::INT4]);
        if rand::random_ratio(1, MISSES_UNTIL_CLEARED) {
            cache.clear();
        }
    }
    Ok(statement)
}

/// Prepares a rarely used statement without caching its plan.
pub(in crate::store) async fn planned_for_once(client: &Object, sql: &str, slot: i32) -> Result<Statement, Error> {
    client.prepare_typed(&of_slot(sql, slot), &[Type::INT4]).await
}

/// The statement, with the slot written out if it names the table `event`.
pub fn of_slot(sql: &str, slot: i32) -> Cow<'_, str> {
    if !sql.contains(" event ") {
        return sql.into();
    }
    sql.replace("slot = $1", &format!("slot = {slot}")).into()
}
