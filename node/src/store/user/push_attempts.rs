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
/// Reads all of the slot's notices, once per take-over. Each user has at least one row.
const SHOWN: &str = "SELECT u.user_id, i.conversation_id, i.read_seq, n.shown_seq \
     FROM (SELECT DISTINCT x.user_id FROM notice x WHERE x.slot = $1 AND x.shown_seq IS NOT NULL) u \
     LEFT JOIN inbox i ON i.slot = $1 AND i.user_id = u.user_id AND i.left_seq IS NULL AND (i.large OR i.last_message_no > i.read_message_no) \
     LEFT JOIN notice n ON n.slot = $1 AND n.user_id = u.user_id AND n.conversation_id = i.conversation_id LIMIT $2";

pub struct StoredAttempts {
    /// The newest first.
    pub attempts: Vec<PushAttempt>,
    /// When the oldest of the user's active devices was registered.
    pub has_device_since_ms: Option<i64>,
}

/// A user who has been notified on a device that takes withdrawals.
pub struct StoredShown {
    pub user: UserId,
    /// A conversation that the user's icon may count, and its read mark.
    pub unread: Option<(ConversationId, Seq)>,
    /// Its notifications after that mark and up to here may be on a screen.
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

    /// The notifications and numbers that the slot's devices may still show.
    pub async fn shown(&self, slot: Slot, limit: usize) -> Result<Vec<StoredShown>, StoreError> {
        let client = self.loader().await?;
        let slot = slot_column(slot);
        let statement = planned_for_once(&client, SHOWN, slot).await?;
        let rows = client.query(&statement, &[&slot, &(limit as i64)]).await?;
        let shown = |row: &Row| {
            let seq = |index| row.try_get::<_, Option<i64>>(index).map(|seq| Seq::new(seq.map_or(0, counter)));
            let unread = row.try_get::<_, Option<_>>(1)?.map(conversation_from).zip(Some(seq(2)?));
            Ok(StoredShown { user: user(row, 0)?, unread, newest: seq(3)? })
        };
        rows.iter().map(shown).collect()
    }
}
