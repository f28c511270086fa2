//! Reads what became of pushes: a user's last attempts, and the notifications that devices still show.

use tertulia_shard_map::{ConversationId, Epoch, Seq, Slot, UserId};
use tertulia_wire::{Open, cluster::PushAttempt};
use tokio_postgres::Row;

use crate::store::{
    Store, StoreError,
    connections::meter::Query,
    connections::planned::planned_for_once,
    conversation_column, conversation_from, counter, slot_column,
    user::notices::{ALL, check_owner, user},
    user_column,
};

/// Checks the fence, and reads by primary keys.
const ATTEMPTS: &str = "SELECT EXISTS (SELECT 1 FROM slot_fence f WHERE f.slot = $1 AND f.epoch = $2 AND f.node = $3 \
                               AND f.incarnation = $4) AS owner, \
            (SELECT n.attempts FROM notice n WHERE n.slot = $1 AND n.user_id = $5 AND n.conversation_id = $6), \
            (SELECT min(d.active_since_ms) FROM device d WHERE d.slot = $1 AND d.user_id = $5 AND d.state = 1)";
/// Reads all of the slot's notices, once per take-over.
const SHOWN: &str = "SELECT n.user_id, n.conversation_id, i.read_seq, n.shown_seq FROM notice n \
     JOIN inbox i ON i.slot = $1 AND i.user_id = n.user_id AND i.conversation_id = n.conversation_id \
     WHERE n.slot = $1 AND n.shown_seq IS NOT NULL AND n.shown_seq > i.read_seq AND i.left_seq IS NULL \
       AND i.last_at_ms > $2 LIMIT $3";

pub struct StoredAttempts {
    /// The newest first.
    pub attempts: Vec<PushAttempt>,
    /// When the oldest of the user's active devices was registered.
    pub has_device_since_ms: Option<i64>,
}

/// A conversation whose notifications after `read` up to `newest` may be on a screen.
pub struct StoredShown {
    pub user: UserId,
    pub conversation: ConversationId,
    pub read: Seq,
    pub newest: Seq,
}

impl Store {
    pub async fn push_attempts(&self, slot: Slot, epoch: Epoch, user: UserId) -> Result<StoredAttempts, StoreError> {
        let (claim, user, all) = (self.claim(slot, epoch), user_column(user), conversation_column(ALL));
        let rows = self.ask(Query::Notifications, ATTEMPTS, &claim.and(&[&user, &all])).await?;
        check_owner(&rows)?;
        let row = rows.first().ok_or(StoreError::Unreadable("notice"))?;
        let mut attempts = Vec::new();
        for bytes in row.try_get::<_, Option<Vec<&[u8]>>>(1)?.unwrap_or_default() {
            let attempt = Open::<Option<PushAttempt>>::from_bytes(Some(bytes)).ok().and_then(|it| it.value());
            // Skip duplicates, which a retried commit can store.
            let new = attempt.filter(|it| !attempts.contains(it));
            attempts.extend(new);
        }
        Ok(StoredAttempts { attempts, has_device_since_ms: row.try_get(2)? })
    }

    /// The notifications that devices may still show, in conversations with an event after `since_ms`.
    pub async fn shown(&self, slot: Slot, since_ms: i64, limit: usize) -> Result<Vec<StoredShown>, StoreError> {
        let client = self.loader().await?;
        let slot = slot_column(slot);
        let statement = planned_for_once(&client, SHOWN, slot).await?;
        let rows = client.query(&statement, &[&slot, &since_ms, &(limit as i64)]).await?;
        let shown = |row: &Row| {
            let (read, newest) = (Seq::new(counter(row.try_get(2)?)), Seq::new(counter(row.try_get(3)?)));
            Ok(StoredShown { user: user(row, 0)?, conversation: conversation_from(row.try_get(1)?), read, newest })
        };
        rows.iter().map(shown).collect()
    }
}
