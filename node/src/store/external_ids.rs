//! Reads the app's own string ids of users. `lane::external_ids` writes them.

use tertulia_shard_map::{Epoch, Slot, UserId};
use uuid::Uuid;

use super::{
    Store, StoreError,
    history::{owned, owner},
    meter::Query,
    user_column,
};

/// Uses the primary key.
const TEXTS: &str = concat!(
    "SELECT ",
    owner!(),
    ", t.text FROM (VALUES (1)) one LEFT JOIN user_text t ON t.slot = $1 AND t.user_id = ANY ($5)"
);

impl Store {
    /// The external ids of the users who have one.
    pub async fn external_ids(&self, slot: Slot, epoch: Epoch, users: &[UserId]) -> Result<Vec<String>, StoreError> {
        let users: Vec<Uuid> = users.iter().copied().map(user_column).collect();
        let rows = self.ask(Query::UserTexts, TEXTS, &self.claim(slot, epoch).and(&[&users])).await?;
        owned(&rows)?;
        let texts: Result<Vec<Option<String>>, _> = rows.iter().map(|row| row.try_get("text")).collect();
        Ok(texts?.into_iter().flatten().collect())
    }
}
