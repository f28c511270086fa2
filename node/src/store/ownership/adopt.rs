//! Lets a new cluster adopt a store whose cluster lost its nodes: reads its identity and contents, and transfers it.

use std::collections::{BTreeMap, BTreeSet};

use tertulia_shard_map::{ClusterId, Epoch, Fence, Level, Slot, TopologyCopy};
use tertulia_wire::cluster::join::StoreRecord;
use tokio::time::timeout;
use tokio_postgres::Row;
use uuid::Uuid;

use crate::store::{
    REPLY_TIMEOUT, Stamp, Store, StoreError, column, counter, ownership::schema, slot_column, slot_from_column,
};

const IS_MADE: &str = "SELECT to_regclass('store_identity') IS NOT NULL";
/// A store that is not migrated yet lacks the columns `level` and `topology`.
const IDENTITY: &str = "SELECT cluster_id, store_id, slots, (to_jsonb(i) ->> 'level')::bigint, to_jsonb(i) ->> 'topology' \
     FROM store_identity i";
const RECORD_TOPOLOGY: &str = "UPDATE store_identity SET topology = $2, topology_version = $3 \
     WHERE cluster_id = $1 AND coalesce(topology_version, 0) < $3";
const FENCES: &str = "SELECT slot, epoch, node <> 0 FROM slot_fence";
const IS_EMPTY: &str = "SELECT NOT EXISTS (SELECT 1 FROM conversation) AND NOT EXISTS (SELECT 1 FROM profile)";
const RECORD_LEVEL: &str = "WITH raised AS ( \
         UPDATE store_identity SET level = $2 WHERE cluster_id = $1 AND (level IS NULL OR level < $2)) \
     SELECT 1 FROM store_identity WHERE cluster_id = $1";
const WRITERS: &str = "SELECT DISTINCT application_name FROM pg_stat_activity \
     WHERE datname = current_database() AND application_name LIKE 'tertulia node-% lane %'";
/// Fences off the old cluster's nodes by deleting their lanes and raising the epochs. Also deletes move records,
/// because move ids restart at 1.
const TAKE_OVER: &str = "WITH stamped AS (UPDATE store_identity SET cluster_id = $1, topology_version = NULL), \
         ended AS (DELETE FROM lane), marks AS (DELETE FROM slot_move), markers AS (DELETE FROM move_marker) \
     UPDATE slot_fence SET epoch = epoch + (SELECT (cluster_id <> $1)::int FROM store_identity) \
     WHERE node <> 0 RETURNING slot, epoch";
/// Slots that have their partition but no owner: left behind by a move, or copied here and not yet taken.
const UNOWNED: &str = "SELECT f.slot, f.epoch FROM slot_fence f WHERE f.node = 0 \
     AND to_regclass('event_s' || f.slot) IS NOT NULL";
const DISOWN: &str = "UPDATE slot_fence SET node = 0, incarnation = 0, sealed = false WHERE slot = ANY ($1)";
const IS_UNUSED: &str = "SELECT NOT EXISTS (SELECT 1 FROM lane)";

/// Slots that a store has, with the last epoch at which they had an owner there.
#[derive(Debug, Default)]
pub struct StoredSlots {
    pub owned: Vec<(Slot, Epoch)>,
    pub unowned: Vec<(Slot, Epoch)>,
}

#[derive(Debug, Default)]
pub struct Holdings {
    pub here: BTreeSet<Slot>,
    /// Slots that have moved to another store.
    pub gone: BTreeSet<Slot>,
    /// Whether the store has no conversations and no users.
    pub is_empty: bool,
}

fn slot_and_epoch(row: &Row) -> Result<(Slot, Epoch), StoreError> {
    Ok((slot_from_column(row.try_get(0)?)?, Epoch::new(counter(row.try_get(1)?))))
}

impl Store {
    /// Reads the store's record of its last cluster. `None` if it was never in one.
    pub async fn former(&self) -> Result<Option<StoreRecord>, StoreError> {
        let client = self.connect("adopt").await?;
        if !client.query_one(IS_MADE, &[]).await?.try_get::<_, bool>(0)? {
            return Ok(None);
        }
        let Some(row) = client.query_opt(IDENTITY, &[]).await? else { return Ok(None) };
        let copy: Option<&str> = row.try_get(4)?;
        let writers = client.query(WRITERS, &[]).await?;
        Ok(Some(StoreRecord {
            cluster: ClusterId::from_bytes(row.try_get::<_, Uuid>(0)?.into_bytes()),
            store: row.try_get(1)?,
            slots: row.try_get(2)?,
            level: row.try_get::<_, Option<i64>>(3)?.map(|level| Level::new(counter(level))),
            is_unused: client.query_one(IS_UNUSED, &[]).await?.try_get(0)?,
            writers: writers.iter().map(|row| row.try_get(0)).collect::<Result<_, _>>()?,
            topology: copy.and_then(|json| serde_json::from_str(json).ok()).filter(TopologyCopy::is_readable),
        }))
    }

    /// Stores the level and topology for [`former`](Self::former), unless newer ones are stored. Returns false if the
    /// store does not belong to this cluster yet.
    pub async fn record(&self, cluster: ClusterId, level: Level, topology: &TopologyCopy) -> Result<bool, StoreError> {
        let client = self.connect("level").await?;
        let (cluster, level) = (Uuid::from_bytes(cluster.to_bytes()), column(level.get()));
        let recording = async {
            let is_made: bool = client.query_one(IS_MADE, &[]).await?.try_get(0)?;
            let is_ours = is_made && client.query_opt(RECORD_LEVEL, &[&cluster, &level]).await?.is_some();
            if is_ours {
                let json = serde_json::to_string(topology).expect("it holds only numbers and text");
                client.execute(RECORD_TOPOLOGY, &[&cluster, &json, &column(topology.version.get())]).await?;
            }
            Ok(is_ours)
        };
        timeout(REPLY_TIMEOUT, recording).await.unwrap_or(Err(StoreError::Unavailable(None)))
    }

    pub async fn fences(&self) -> Result<Vec<Fence>, StoreError> {
        let fence = |row: &Row| -> Result<_, StoreError> {
            let (slot, epoch) = slot_and_epoch(row)?;
            Ok(Fence { slot, store: self.id, epoch, has_owner: row.try_get(2)? })
        };
        self.connect("adopt").await?.query(FENCES, &[]).await?.iter().map(fence).collect()
    }

    /// Lists the slots that this store holds and those that have moved away, as a preview of
    /// [`take_over`](Self::take_over). It runs pending schema migrations, and changes nothing else.
    pub async fn holdings(&self) -> Result<Holdings, StoreError> {
        let mut client = self.connect("adopt").await?;
        self.lock_schema(&client).await?;
        schema::migrate(&mut client).await?;
        let unowned =
            client.query(UNOWNED, &[]).await?.iter().map(slot_and_epoch).collect::<Result<BTreeMap<_, _>, _>>()?;
        let mut holdings =
            Holdings { is_empty: client.query_one(IS_EMPTY, &[]).await?.try_get(0)?, ..Holdings::default() };
        for Fence { slot, has_owner, .. } in self.fences().await? {
            let is_here = has_owner || unowned.contains_key(&slot);
            if is_here { &mut holdings.here } else { &mut holdings.gone }.insert(slot);
        }
        Ok(holdings)
    }

    /// Transfers the store to the new cluster. Returns its slots, with epochs that fence off all earlier owners. Safe
    /// to repeat.
    pub async fn take_over(&self, from: ClusterId, stamp: Stamp) -> Result<StoredSlots, StoreError> {
        let mut client = self.connect("adopt").await?;
        self.lock_schema(&client).await?;
        schema::migrate(&mut client).await?;
        let rows = client.query(TAKE_OVER, &[&Uuid::from_bytes(stamp.cluster.to_bytes())]).await?;
        let moves = self.moves_of(from).await?;
        moves.unsubscribe().await?;
        moves.unpublish().await?;
        let unowned = client.query(UNOWNED, &[]).await?;
        Ok(StoredSlots {
            owned: rows.iter().map(slot_and_epoch).collect::<Result<_, _>>()?,
            unowned: unowned.iter().map(slot_and_epoch).collect::<Result<_, _>>()?,
        })
    }

    /// Marks slots that live in another store as unowned here. Their leftover rows stay; a later move here deletes them
    /// first.
    pub async fn disown(&self, slots: &[Slot]) -> Result<(), StoreError> {
        let columns: Vec<i32> = slots.iter().copied().map(slot_column).collect();
        let client = self.connect("adopt").await?;
        client.execute(DISOWN, &[&columns]).await?;
        Ok(())
    }
}
