//! Creates the partitions of slots.
//!
//! Postgres syncs each new index to disk separately, so most of the time is spent waiting. Slots of different groups
//! attach to different parents (`slot_parent`), so several connections and all nodes can create them concurrently.

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use tertulia_shard_map::Slot;

use crate::store::{
    Store, StoreError,
    ownership::schema::{SCHEMA_LOCK, SET_LONG_TIMEOUT},
    slot_column,
};

/// The slots per partition group. Must match the SQL function `slot_parent`.
const SLOTS_OF_GROUP: i32 = 64;
/// How many groups are created concurrently, each on its own connection.
const GROUPS_AT_ONCE: usize = 4;
/// The first key of the advisory lock on a partition group ("slot" in ASCII). The second is the group's number.
const GROUP_LOCK: i32 = 0x736c_6f74;

/// By primary key of slot_fence.
const MISSING_SLOTS: &str = "SELECT want.slot FROM unnest($1::int[]) AS want (slot) \
     WHERE NOT EXISTS (SELECT 1 FROM slot_fence f WHERE f.slot = want.slot) \
        OR to_regclass('event_s' || want.slot) IS NULL \
     ORDER BY want.slot";

impl Store {
    /// Makes the partitions of these slots where they are missing.
    pub(in crate::store) async fn ensure_partitions(&self, slots: &[Slot]) -> Result<(), StoreError> {
        let wanted: Vec<i32> = slots.iter().copied().map(slot_column).collect();
        let missing = self.reader().await?.query(MISSING_SLOTS, &[&wanted]).await?;
        let missing = missing.iter().map(|row| row.try_get(0)).collect::<Result<Vec<i32>, _>>()?;
        let groups = missing.chunk_by(|a, b| a / SLOTS_OF_GROUP == b / SLOTS_OF_GROUP);
        let making: Vec<_> = groups.map(|slots| self.make_partitions(slots)).collect();
        stream::iter(making).buffer_unordered(GROUPS_AT_ONCE).try_collect().await
    }

    /// One transaction and one round trip for each slot: a crash leaves nothing half-made, and a node that freezes holds no lock.
    async fn make_partitions(&self, slots: &[i32]) -> Result<(), StoreError> {
        let client = self.connect("schema").await?;
        client.batch_execute(SET_LONG_TIMEOUT).await?;
        for slot in slots {
            let group = slot / SLOTS_OF_GROUP;
            let create = format!(
                "SELECT pg_advisory_xact_lock_shared({SCHEMA_LOCK}); SELECT pg_advisory_xact_lock({GROUP_LOCK}, {group}); \
                 SELECT create_slot({slot})"
            );
            client.batch_execute(&create).await?;
        }
        Ok(())
    }
}
