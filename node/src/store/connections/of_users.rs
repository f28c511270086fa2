//! Reads something of each of many users in one statement, whatever slots they are in. The same snapshot checks that
//! this node owns each user's slot.

use tertulia_shard_map::{Epoch, Slot, UserId};
use tokio_postgres::Row;

use crate::store::{
    Store, StoreError, connections::keys::Value, connections::meter::Query, conversation::history::owned,
};

/// A user, and the slot and epoch at which this node serves the user.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ServedUser {
    pub slot: Slot,
    pub epoch: Epoch,
    pub user: UserId,
}

/// A statement for [`Store::rows_of_users`]. `$select` has the columns and tables for the user `$5` in slot `$1`. Its columns
/// start at [`USER_COLUMNS`].
macro_rules! of_users {
    ($($select:expr),+) => {
        concat!("SELECT ", $crate::store::conversation::history::owner!(), ", ", $($select,)+)
    };
}
pub(in crate::store) use of_users;

/// The number of columns that precede those of an [`of_users!`].
pub(in crate::store) const USER_COLUMNS: usize = 1;

impl Store {
    /// Each user's rows, once. `other` is the user who asks, and becomes `$6`. Without one, the read can be
    /// [merged](crate::store::connections::merged_reads) with others.
    pub(in crate::store) async fn rows_of_users(
        &self,
        statement: (Query, &'static str),
        users: &[ServedUser],
        other: Option<UserId>,
    ) -> Result<Vec<(UserId, Row)>, StoreError> {
        let mut users = users.to_vec();
        users.sort_unstable_by_key(|it| it.user);
        users.dedup_by_key(|it| it.user);
        let key = |it: &ServedUser| {
            let mut key = self.key((it.slot, it.epoch), &[it.user.into()]);
            key.extend(other.map(Value::from));
            key
        };
        let (keys, mut found) = (users.iter().map(key).collect(), Vec::with_capacity(users.len()));
        let of_each = match other {
            Some(_) => self.ask_alone(other, statement, keys).await?,
            None => self.ask_merged(statement, keys).await?,
        };
        for (served, rows) in users.iter().zip(of_each) {
            owned(&rows)?;
            found.extend(rows.into_iter().map(|row| (served.user, row)));
        }
        Ok(found)
    }
}
