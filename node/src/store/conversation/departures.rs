//! Reads how former members have left a group.

use tertulia_connect::sql;
use tertulia_shard_map::Seq;
use tokio_postgres::Row;

use crate::store::{
    MemberKey, Store, StoreError, connections::look_up::column_of, conversation_column, counter, user_column,
};

/// Uses the primary key. A departure whose event has expired counts as a removal.
const DEPARTURES: &str = sql!(
    "SELECT want.ord, found.* FROM unnest($2::uuid[], $3::uuid[]) WITH ORDINALITY AS want (id, user_id, ord) \
     CROSS JOIN LATERAL (SELECT m.left_seq, (SELECT e.sender_id = m.user_id FROM event_at($1, want.id, m.left_seq) e) IS TRUE \
         FROM @members_ever m WHERE m.slot = $1 AND m.conversation_id = want.id AND m.user_id = want.user_id AND m.left_seq > 0 LIMIT 1) found"
);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Departure {
    pub seq: Seq,
    /// Whether the user has left, and was not removed.
    pub is_voluntary: bool,
}

impl Store {
    /// For each key, in order. `None` unless the user is a former member.
    pub async fn load_departures(&self, keys: &[MemberKey]) -> Result<Vec<Option<Departure>>, StoreError> {
        let columns = |keys: &[&MemberKey]| {
            vec![
                column_of(keys, |key| conversation_column(key.conversation)),
                column_of(keys, |key| user_column(key.user)),
            ]
        };
        let read = |row: &Row| Ok(Departure { seq: Seq::new(counter(row.try_get(1)?)), is_voluntary: row.try_get(2)? });
        self.look_up(DEPARTURES, keys, |key| key.slot, columns, read).await
    }
}
