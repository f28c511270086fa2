//! A store as the source or target of a live move. `node/src/cluster/moves` calls these operations, which use the
//! functions of `migrations/functions/moves.sql`.
//!
//! Postgres's logical replication copies the rows, from a publication in the source to a subscription in the target.
//! Both outlive this process, so they are named after the move and its copy attempt (`Filling`), and the next driver
//! finds them by name.

mod clean_up;
mod compare;
mod fill;
mod seal;

use tertulia_shard_map::{ClusterId, MoveId, Slot};
use tokio_postgres::Client;

use super::{Store, StoreError, column, slot_column};

pub use self::{
    compare::{Differing, Position},
    fill::{Copied, Filling, Mark, MoveTable, ReplicationLag},
    seal::Drained,
};

/// A move's statements may run long, because they block nobody. Commits are synchronous, because one in the target also
/// makes all earlier replicated rows durable.
const SETTINGS: &str = "SET statement_timeout = '10min'; SET synchronous_commit = on; SET plan_cache_mode = force_custom_plan; SET enable_hashjoin = off; \
     SET enable_mergejoin = off";

/// A dedicated connection to the source or target of one move.
pub struct MoveEnd {
    store: Store,
    pub(super) client: Client,
    id: MoveId,
    slots: Vec<Slot>,
    /// What the names of all objects of this move begin with.
    prefix: String,
}

impl Store {
    pub async fn move_end(&self, cluster: ClusterId, id: MoveId, slots: Vec<Slot>) -> Result<MoveEnd, StoreError> {
        self.migrate_once().await?;
        let client = self.connect("move").await?;
        client.batch_execute(SETTINGS).await?;
        let prefix = format!("{}{id}_", cluster_prefix(cluster));
        Ok(MoveEnd { store: self.clone(), client, id, slots, prefix })
    }
}

impl Store {
    /// A connection that matches the objects of all of `cluster`'s moves, for cleaning them up.
    pub(super) async fn moves_of(&self, cluster: ClusterId) -> Result<MoveEnd, StoreError> {
        let client = self.connect("move").await?;
        client.batch_execute(SETTINGS).await?;
        let prefix = cluster_prefix(cluster);
        Ok(MoveEnd { store: self.clone(), client, id: MoveId::new(0), slots: Vec::new(), prefix })
    }
}

impl MoveEnd {
    /// The Postgres timeline, which increases whenever a standby is promoted.
    pub async fn timeline(&self) -> Result<i32, StoreError> {
        Ok(self.client.query_one("SELECT timeline()", &[]).await?.try_get(0)?)
    }

    /// Logical replication matches tables by their qualified names.
    pub async fn check_same_schema(&self, source: &Self) -> Result<(), StoreError> {
        let (from, to) = (source.schema().await?, self.schema().await?);
        if from == to {
            return Ok(());
        }
        Err(StoreError::FillRefused(format!("the source uses the schema {from} and the target {to}; they must match")))
    }

    async fn schema(&self) -> Result<String, StoreError> {
        Ok(self.client.query_one("SELECT current_schema()::text", &[]).await?.try_get(0)?)
    }

    fn id_column(&self) -> i64 {
        column(self.id.get())
    }

    fn slot_columns(&self) -> Vec<i32> {
        columns(&self.slots)
    }
}

/// The name prefix of a cluster's replication objects. Replication slots are server-wide, and clusters can share a
/// server.
fn cluster_prefix(cluster: ClusterId) -> String {
    let end = cluster.to_bytes()[12..].iter().fold(0, |bits: u32, byte| (bits << 8) | u32::from(*byte));
    format!("tertulia_move_{end:08x}_")
}

fn columns(slots: &[Slot]) -> Vec<i32> {
    slots.iter().copied().map(slot_column).collect()
}
