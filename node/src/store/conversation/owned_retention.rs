//! Finds the groups whose retention a user may have set, as admins could until 0.6.0. The log cannot tell who did,
//! because retention also removes the event that set it.

use tertulia_connect::sql;
use tertulia_shard_map::ConversationId;
use tokio::time::timeout;
use uuid::Uuid;

use crate::store::{REPLY_TIMEOUT, Store, StoreError, conversation_from, counter};

const LISTED_MAX: i64 = 100;

/// Reads all of `expiry`. Role 2 is the owner. Migration 39 is the last of 0.6.0.
const OWNED: &str = sql!(
    "SELECT c.id, count(*) OVER () FROM expiry y JOIN conversation c ON c.slot = y.slot AND c.id = y.conversation_id \
     WHERE y.kind = @retention_rules AND (y.keep_ms IS NOT NULL OR y.keep_messages IS NOT NULL) AND slot_is_here(c.slot) \
       AND to_timestamp(c.created_at_ms / 1000.0) < \
         (SELECT coalesce(min(applied_on::timestamptz), 'infinity') FROM tertulia_schema_history WHERE version > 39) \
       AND EXISTS (SELECT 1 FROM @members m WHERE m.slot = c.slot AND m.conversation_id = c.id AND m.role = 2) \
     ORDER BY c.id LIMIT $1"
);

impl Store {
    /// How many groups of earlier releases have both an owner and a retention of their own, and the first of them.
    pub async fn owned_groups_with_retention(&self) -> Result<(u64, Vec<ConversationId>), StoreError> {
        let client = self.reader().await?;
        let rows = timeout(REPLY_TIMEOUT, client.query(OWNED, &[&LISTED_MAX])).await;
        let rows = rows.map_err(|_| StoreError::Unavailable(None))??;
        let count = rows.first().map_or(Ok(0), |row| row.try_get(1).map(counter))?;
        let ids = rows.iter().map(|row| row.try_get::<_, Uuid>(0).map(conversation_from));
        Ok((count, ids.collect::<Result<_, _>>()?))
    }
}
