//! This node's claim to own a slot. Every owner-only query starts with it, and checks it against the fence.

use deadpool_postgres::Object;
use tertulia_shard_map::{Epoch, Slot};
use tokio_postgres::{Error, Row, types::ToSql};

use crate::store::{Store, column, connections::planned::planned, slot_column};

pub(in crate::store) struct Claim {
    slot: i32,
    epoch: i64,
    node: i64,
    incarnation: i64,
}

/// The parameters of a statement whose `$1` is a slot.
pub(in crate::store) struct Params<'a> {
    pub slot: i32,
    pub all: Vec<&'a (dyn ToSql + Sync)>,
}

impl Params<'_> {
    pub async fn ask(&self, client: &Object, sql: &str) -> Result<Vec<Row>, Error> {
        client.query(&planned(client, sql, self.slot).await?, &self.all).await
    }
}

impl Claim {
    pub fn and<'a>(&'a self, rest: &[&'a (dyn ToSql + Sync)]) -> Params<'a> {
        let Self { slot, epoch, node, incarnation } = self;
        let mut all: Vec<&(dyn ToSql + Sync)> = vec![slot, epoch, node, incarnation];
        all.extend_from_slice(rest);
        Params { slot: *slot, all }
    }
}

impl Store {
    pub(in crate::store) fn claim(&self, slot: Slot, epoch: Epoch) -> Claim {
        let (node, incarnation) = self.writer_columns();
        Claim { slot: slot_column(slot), epoch: column(epoch.get()), node, incarnation }
    }
}
