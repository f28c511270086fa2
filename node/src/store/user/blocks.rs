//! A user's blocks, mirrored from direct conversations, and the visibility between users that follows from them.

use std::collections::HashMap;

use tertulia_shard_map::{DirectPair, Epoch, Slot, UserId};
use tertulia_wire::{
    Open,
    cluster::{BlocksPage, RowFields},
};
use tokio_postgres::Row;
use uuid::Uuid;

use crate::store::{
    Store, StoreError, column,
    connections::look_up::{Column, column_of},
    connections::meter::Query,
    conversation::history::{owned, owner},
    conversation_column, user_column, user_from,
};

/// Uses the primary key.
const LOAD: &str = "SELECT want.ord, b.by_user, b.by_other \
     FROM unnest($2::uuid[], $3::uuid[]) WITH ORDINALITY AS want (user_id, other_id, ord) \
     CROSS JOIN LATERAL (SELECT * FROM block x WHERE x.slot = $1 AND x.user_id = want.user_id AND x.other_id = want.other_id LIMIT 1) b";
/// A page of the users whom a user has blocked, with an ownership check in the same snapshot. Uses the primary key's
/// (slot, user_id).
const PAGE: &str = concat!(
    "SELECT ",
    owner!(),
    ", ARRAY(SELECT x.other_id FROM block x WHERE x.slot = $1 AND x.user_id = $5 AND x.by_user \
             AND ($6::uuid IS NULL OR x.other_id > $6) ORDER BY x.other_id LIMIT $7)"
);
/// Uses the primary key's (slot, user_id).
pub(in crate::store) const LISTS: &str = "SELECT want.ord, b.other_id, b.by_user, b.by_other \
     FROM unnest($2::uuid[]) WITH ORDINALITY AS want (user_id, ord) \
     CROSS JOIN LATERAL (SELECT * FROM block x WHERE x.slot = $1 AND x.user_id = want.user_id LIMIT $3) b";
/// The most blocks of a user, by either side, that are loaded as a list.
const LIST_MAX: usize = 256;
/// Whether each watcher may see a user's presence, with an ownership check in the same snapshot. Uses primary keys.
pub(in crate::store) const SEEN: &str = "SELECT want.ord, found.* \
     FROM unnest($2::bigint[], $3::uuid[], $4::uuid[], $5::uuid[]) WITH ORDINALITY AS want (epoch, user_id, watcher_id, conversation_id, ord) \
     CROSS JOIN LATERAL (SELECT \
         EXISTS (SELECT 1 FROM slot_fence f WHERE f.slot = $1 AND f.epoch = want.epoch AND f.node = $6 AND f.incarnation = $7 OFFSET 0), \
         (SELECT b.by_user OR b.by_other FROM block b WHERE b.slot = $1 AND b.user_id = want.user_id AND b.other_id = want.watcher_id) IS NOT TRUE \
             AND (SELECT p.shares_presence FROM profile p WHERE p.slot = $1 AND p.user_id = want.user_id) IS NOT FALSE, \
         ARRAY(SELECT i.fields FROM inbox i WHERE i.slot = $1 AND i.user_id = want.user_id \
               AND i.conversation_id = want.conversation_id AND i.left_seq IS NULL) OFFSET 0) found";
/// The newest direct conversations of each pair that may have a key. By the primary key's (slot, user_id).
const KEYED: &str = "SELECT want.ord, found.* FROM unnest($2::uuid[], $3::uuid[]) WITH ORDINALITY AS want (user_id, watcher_id, ord) \
     CROSS JOIN LATERAL (SELECT ARRAY(SELECT i.fields FROM inbox i WHERE i.slot = $1 AND i.user_id = want.user_id \
         AND i.peer_id = want.watcher_id AND i.left_seq IS NULL AND i.fields IS NOT NULL ORDER BY i.last_at_ms DESC LIMIT 100) OFFSET 0) found";

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct BlockKey {
    pub slot: Slot,
    pub user: UserId,
    pub other: UserId,
}

/// The blocks between two users, as stored in the mailbox of `user`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct StoredBlock {
    pub by_user: bool,
    pub by_other: bool,
}

/// A user, and another user who watches their presence.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct WatchPair {
    pub user: UserId,
    pub watcher: UserId,
}

/// A pair, and the slot and epoch at which this node serves the watched user.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ServedPair {
    pub slot: Slot,
    pub epoch: Epoch,
    pub pair: WatchPair,
}

/// What a mailbox says about whether its user shares presence with a watcher.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sharing {
    Yes,
    No,
    /// Their conversation's log decides.
    IfAccepted,
}

impl Store {
    /// Loads the stored blocks for each key, in order.
    pub async fn load_blocks(&self, keys: &[BlockKey]) -> Result<Vec<StoredBlock>, StoreError> {
        let columns = |keys: &[&BlockKey]| {
            vec![column_of(keys, |key| user_column(key.user)), column_of(keys, |key| user_column(key.other))]
        };
        let read = |row: &Row| Ok(StoredBlock { by_user: row.try_get(1)?, by_other: row.try_get(2)? });
        let found = self.look_up(LOAD, keys, |key| key.slot, columns, read).await?;
        Ok(found.into_iter().map(Option::unwrap_or_default).collect())
    }

    /// For each user, in order, all stored blocks by the other user's id. `None` if there are too many.
    pub async fn load_block_lists(
        &self,
        users: &[(Slot, UserId)],
    ) -> Result<Vec<Option<HashMap<UserId, StoredBlock>>>, StoreError> {
        let read = |row: &Row| {
            Ok((user_from(row.try_get(1)?), StoredBlock { by_user: row.try_get(2)?, by_other: row.try_get(3)? }))
        };
        let lists = self.load_lists(LISTS, users, LIST_MAX + 1, read).await?;
        Ok(lists.into_iter().map(|list| (list.len() <= LIST_MAX).then(|| list.into_iter().collect())).collect())
    }

    /// A page of the users whom `user` has blocked, ordered by id and starting after `after`.
    pub async fn blocks_page(
        &self,
        slot: Slot,
        epoch: Epoch,
        user: UserId,
        after: Option<UserId>,
        limit: u32,
    ) -> Result<BlocksPage, StoreError> {
        let (claim, user) = (self.claim(slot, epoch), user_column(user));
        let (after, one_more) = (after.map(user_column), i64::from(limit) + 1);
        let rows = self.ask(Query::Blocks, PAGE, &claim.and(&[&user, &after, &one_more])).await?;
        let ids: Vec<Uuid> = owned(&rows)?.try_get(1)?;
        let mut users: Vec<UserId> = ids.into_iter().map(user_from).collect();
        let has_more = users.len() > limit as usize;
        users.truncate(limit as usize);
        Ok(BlocksPage { users, has_more })
    }

    /// For each pair, in order: whether the user has accepted an open direct conversation of the two, neither blocks the other,
    /// and the user shares presence at all. `None` if this node does not own the user's slot.
    pub async fn presence_is_shared(&self, pairs: &[ServedPair]) -> Result<Vec<Option<Sharing>>, StoreError> {
        if pairs.is_empty() {
            return Ok(Vec::new());
        }
        let (node, incarnation) = self.writer_columns();
        let users = |pairs: &[&ServedPair]| column_of(pairs, |it| user_column(it.pair.user));
        let watchers = |pairs: &[&ServedPair]| column_of(pairs, |it| user_column(it.pair.watcher));
        let columns = |pairs: &[&ServedPair]| -> Vec<Column> {
            let direct = |it: &ServedPair| DirectPair::new(it.pair.user, it.pair.watcher).conversation_id();
            let epochs = column_of(pairs, |it| column(it.epoch.get()));
            let conversations = column_of(pairs, |it| conversation_column(direct(it)));
            vec![epochs, users(pairs), watchers(pairs), conversations, Box::new(node), Box::new(incarnation)]
        };
        let client = self.loader().await?;
        let (mut shared, mut undecided) = (vec![None; pairs.len()], Vec::new());
        for (index, row) in self.rows_of_keys(&client, SEEN, pairs, |it| it.slot, columns).await? {
            let (is_owned, is_allowed): (bool, bool) = (row.try_get(1)?, row.try_get(2)?);
            let sharing = match is_allowed && any_row(&row, 3, |it| !it.hides_presence)? {
                true if any_row(&row, 3, |it| it.accepts == Some(true))? => Sharing::Yes,
                true if any_row(&row, 3, |it| it.accepts.is_none())? => Sharing::IfAccepted,
                _ => Sharing::No,
            };
            shared[index] = is_owned.then_some(sharing);
            undecided.extend((is_owned && is_allowed && sharing != Sharing::Yes).then_some(index));
        }
        if !undecided.is_empty() {
            let keyed: Vec<ServedPair> = undecided.iter().map(|&index| pairs[index]).collect();
            let columns = |pairs: &[&ServedPair]| vec![users(pairs), watchers(pairs)];
            for (index, row) in self.rows_of_keys(&client, KEYED, &keyed, |it| it.slot, columns).await? {
                if any_row(&row, 1, |it| it.has_key && !it.hides_presence)? {
                    shared[undecided[index]] = Some(Sharing::Yes);
                }
            }
        }
        Ok(shared)
    }
}

/// Whether any element of a column of encoded [`RowFields`] matches `is_wanted`.
fn any_row(row: &Row, column: usize, is_wanted: fn(&RowFields) -> bool) -> Result<bool, StoreError> {
    let all: Vec<Option<&[u8]>> = row.try_get(column)?;
    Ok(all.into_iter().any(|bytes| Open::<RowFields>::from_bytes(bytes).is_ok_and(|it| is_wanted(&it.value()))))
}
