//! Converts a store of the old layout, in which each table has a partition for each slot (ADR 51).

use tertulia_shard_map::ClusterId;
use tokio_postgres::Client;

use crate::store::{Store, StoreError, ownership::schema};

pub(super) const CONVERT: &str = "SELECT share_tables()";
/// Works on a store that is not migrated, and on an empty database.
const IS_OLD: &str = "SELECT EXISTS (SELECT FROM pg_inherits WHERE inhparent = to_regclass('inbox'))";
/// A conversion takes as long as the store is large. The connection check ends it if this process dies.
const SETTINGS: &str = "SET statement_timeout = 0; SET client_connection_check_interval = 1000";

pub(super) async fn is_old(client: &Client) -> Result<bool, StoreError> {
    Ok(client.query_one(IS_OLD, &[]).await?.try_get(0)?)
}

impl Store {
    /// Whether the store has slots in the old layout. It cannot be used before it is [converted](Self::convert).
    pub async fn has_old_layout(&self) -> Result<bool, StoreError> {
        is_old(&self.connect("layout").await?).await
    }

    /// Migrates and converts the store, unless another node has. The conversion is one transaction.
    ///
    /// It ends the replication of the cluster's moves, which would lose its tables. Their drivers then copy again, or abort.
    pub async fn convert(&self, cluster: ClusterId) -> Result<(), StoreError> {
        let mut moves = self.moves_of(cluster).await?;
        moves.client.batch_execute(SETTINGS).await?;
        self.lock_schema(&moves.client).await?;
        if is_old(&moves.client).await? {
            self.require_keys(&moves.client).await?;
            moves.unsubscribe().await?;
            schema::migrate(&mut moves.client).await?;
            moves.unpublish().await?;
            moves.client.batch_execute(CONVERT).await?;
        }
        Ok(())
    }
}
