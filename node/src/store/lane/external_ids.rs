//! Commits the app's own string ids of users.

use tertulia_shard_map::{Epoch, Slot, UserId};

use super::{LaneConnection, collect, fence_columns};
use crate::store::{StoreError, slot_column, user_column};

const STORE: &str = "SELECT store_user_texts($1,$2,$3,$4,$5,$6, $7,$8,$9)";

impl LaneConnection {
    /// Stores external ids. Existing ones are left unchanged.
    pub async fn store_external_ids(
        &mut self,
        slots: &[(Slot, Epoch)],
        rows: &[(Slot, UserId, String)],
    ) -> Result<(), StoreError> {
        let ((node, incarnation), lane, token) = (self.store.writer_columns(), self.id.0, self.token);
        let (fenced, epochs) = fence_columns(slots);
        let slots = collect(rows, |(slot, _, _)| slot_column(*slot));
        let users = collect(rows, |(_, user, _)| user_column(*user));
        let texts = collect(rows, |(_, _, text)| text.as_str());
        self.ask(STORE, &[&node, &lane, &incarnation, &token, &fenced, &epochs, &slots, &users, &texts]).await.map(drop)
    }
}
