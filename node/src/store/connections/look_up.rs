//! Look-ups of many keys at once, in one pipeline.
//!
//! A statement names one slot, so that Postgres prunes the other partitions when it plans. A statement over several slots would
//! plan and lock all partitions. Where its tables have none, [`across_slots`] makes it serve all slots at once.

use std::collections::BTreeMap;

use deadpool_postgres::Object;
use futures_util::future::try_join_all;
use tertulia_shard_map::{Slot, UserId};
use tokio_postgres::{Row, types::ToSql};

use crate::store::{Store, StoreError, connections::planned::planned, slot_column, user_column};

pub(in crate::store) type Column = Box<dyn ToSql + Sync + Send>;

/// Collects one field of each key into an array parameter.
pub(in crate::store) fn column_of<K, C>(keys: &[&K], of: impl Fn(&K) -> C) -> Column
where
    Vec<C>: ToSql + Sync + Send + 'static,
{
    Box::new(keys.iter().map(|key| of(key)).collect::<Vec<C>>())
}

/// Groups the indexes of `keys` by slot.
pub(in crate::store) fn indexes_by_slot<K>(keys: &[K], slot: impl Fn(&K) -> Slot) -> BTreeMap<Slot, Vec<usize>> {
    let mut indexes: BTreeMap<Slot, Vec<usize>> = BTreeMap::new();
    for (index, key) in keys.iter().enumerate() {
        indexes.entry(slot(key)).or_default().push(index);
    }
    indexes
}

/// The element of `wanted` that a row's 1-based `WITH ORDINALITY` column refers to.
pub(in crate::store) fn wanted_at<T: Copy>(wanted: &[T], ordinality: i64) -> Result<T, StoreError> {
    let index = usize::try_from(ordinality - 1).ok().and_then(|at| wanted.get(at));
    index.copied().ok_or(StoreError::Unreadable("ordinality"))
}

impl Store {
    /// Returns the result for each key, in order. `sql` takes the slot and then `columns`, and each of its rows starts
    /// with a key's ordinality.
    pub(in crate::store) async fn look_up<K, T: Clone>(
        &self,
        sql: &str,
        keys: &[K],
        slot: impl Fn(&K) -> Slot,
        columns: impl Fn(&[&K]) -> Vec<Column>,
        read: impl Fn(&Row) -> Result<T, StoreError>,
    ) -> Result<Vec<Option<T>>, StoreError> {
        let mut found = vec![None; keys.len()];
        if keys.is_empty() {
            return Ok(found);
        }
        for (index, row) in self.rows_of_keys(&self.loader().await?, sql, keys, slot, columns).await? {
            found[index] = Some(read(&row)?);
        }
        Ok(found)
    }

    /// For each user, in order, up to `most` rows. `sql` takes the slot, the users and `most`.
    pub(in crate::store) async fn load_lists<T: Clone>(
        &self,
        sql: &str,
        users: &[(Slot, UserId)],
        most: usize,
        read: impl Fn(&Row) -> Result<T, StoreError>,
    ) -> Result<Vec<Vec<T>>, StoreError> {
        let mut found = vec![Vec::new(); users.len()];
        if users.is_empty() {
            return Ok(found);
        }
        let columns = |users: &[&(Slot, UserId)]| -> Vec<Column> {
            vec![column_of(users, |(_, user)| user_column(*user)), Box::new(most as i64)]
        };
        for (index, row) in self.rows_of_keys(&self.loader().await?, sql, users, |(slot, _)| *slot, columns).await? {
            found[index].push(read(&row)?);
        }
        Ok(found)
    }

    /// As [`look_up`](Self::look_up), for any number of rows per key. Each row comes with the index of its key.
    pub(in crate::store) async fn rows_of_keys<K>(
        &self,
        client: &Object,
        sql: &str,
        keys: &[K],
        slot: impl Fn(&K) -> Slot,
        columns: impl Fn(&[&K]) -> Vec<Column>,
    ) -> Result<Vec<(usize, Row)>, StoreError> {
        let across_slots = across_slots(sql);
        let parts = match across_slots {
            Some(_) => vec![(0..keys.len()).collect()],
            None => Vec::from_iter(indexes_by_slot(keys, &slot).into_values()),
        };
        let of_part = |indexes: Vec<usize>| {
            let wanted: Vec<&K> = indexes.iter().map(|&index| &keys[index]).collect();
            let slots: Vec<i32> = wanted.iter().map(|key| slot_column(slot(key))).collect();
            let (across_slots, columns) = (&across_slots, columns(&wanted));
            async move {
                let (statement, first): (_, &(dyn ToSql + Sync)) = match across_slots {
                    Some(sql) => (client.prepare_cached(sql).await?, &slots),
                    None => (planned(client, sql, slots[0]).await?, &slots[0]),
                };
                let mut params = vec![first];
                params.extend(columns.iter().map(|column| &**column as &(dyn ToSql + Sync)));
                Ok::<_, StoreError>((indexes, client.query(&statement, &params).await?))
            }
        };
        let mut found = Vec::with_capacity(keys.len());
        for (indexes, rows) in try_join_all(parts.into_iter().map(of_part)).await? {
            for row in rows {
                found.push((wanted_at(&indexes, row.try_get(0)?)?, row));
            }
        }
        Ok(found)
    }
}

/// Rewrites a single-slot look-up to take one slot per key, unless it names the table `event`.
///
/// Only a statement that reads its tables in a `CROSS JOIN LATERAL` after the keys can be rewritten. Its subquery
/// must end with `LIMIT`, `OFFSET` or an aggregate: a plain join that was planned for a small table might scan all
/// of it for each key.
pub fn across_slots(sql: &str) -> Option<String> {
    const KEYS_END: &str = "ord) CROSS JOIN LATERAL";
    (sql.contains(KEYS_END) && !sql.contains(" event ")).then(|| {
        sql.replacen("unnest($2", "unnest($1::int[], $2", 1)
            .replacen("AS want (", "AS want (slot, ", 1)
            .replace("slot = $1", "slot = want.slot")
            .replace("($1, ", "(want.slot, ")
    })
}
