//! Appends to the audit log, and trims it.

use tertulia_shard_map::{Epoch, Slot};
use uuid::Uuid;

use super::{LaneConnection, collect, fence_columns};
use crate::store::{StoreError, column};

const APPEND: &str = "SELECT append_audit($1,$2,$3,$4,$5,$6, $7,$8,$9)";

impl LaneConnection {
    /// Appends audit entries, given as id and JSON. Returns whether entries older than `trim_before` remain to be
    /// deleted.
    pub async fn append_audit(
        &mut self,
        slots: &[(Slot, Epoch)],
        acts: &[&(u128, String)],
        trim_before: Option<u64>,
    ) -> Result<bool, StoreError> {
        let ((node, incarnation), lane, token) = (self.store.writer_columns(), self.id.0, self.token);
        let (fenced, epochs) = fence_columns(slots);
        let (ids, fields) = (collect(acts, |it| Uuid::from_u128(it.0)), collect(acts, |it| it.1.as_str()));
        let before = trim_before.map(column);
        let rows =
            self.ask(APPEND, &[&node, &lane, &incarnation, &token, &fenced, &epochs, &ids, &fields, &before]).await?;
        Ok(rows.first().ok_or(StoreError::Unreadable("audit"))?.try_get(0)?)
    }
}
