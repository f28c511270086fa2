//! Reads who may add a user to groups, and whom a user has accepted as a contact.

use std::collections::BTreeMap;

use futures_util::future::try_join_all;
use tertulia_shard_map::{DirectPair, ShardMap, UserId};
use tertulia_wire::{
    client::{ProfileFields, WhoAddsMe},
    cluster::WhoAdds,
};
use tokio_postgres::Row;

use crate::store::{
    MemberKey, Store, StoreError, Stores,
    connections::look_up::column_of,
    connections::meter::Query,
    connections::of_users::{ServedUser, USER_COLUMNS, of_users},
    conversation::record::open,
    conversation_column, user_column,
};

/// Uses primary keys.
const WHO_ADDS: &str = of_users!(
    "(SELECT b.by_user FROM block b WHERE b.slot = $1 AND b.user_id = $5 AND b.other_id = $6) IS TRUE, \
     (SELECT p.fields FROM profile p WHERE p.slot = $1 AND p.user_id = $5)"
);
/// Any node may run it while the store has the slot.
const ACCEPTED: &str = "SELECT want.ord, found.* FROM unnest($2::uuid[], $3::uuid[]) WITH ORDINALITY AS want (id, user_id, ord) \
     CROSS JOIN LATERAL (SELECT EXISTS (SELECT 1 FROM slot_fence f WHERE f.slot = $1 AND f.node <> 0 OFFSET 0), \
         (SELECT has_accepted($1, c.id, want.user_id, c.deleted_seq) FROM conversation c WHERE c.slot = $1 AND c.id = want.id) OFFSET 0) found";

impl Store {
    /// Where users are public, everybody may add those who have not chosen.
    pub async fn who_adds(
        &self,
        users: &[ServedUser],
        adder: UserId,
        are_public: bool,
    ) -> Result<Vec<WhoAdds>, StoreError> {
        let of_user = |(user, row): (UserId, Row)| {
            let fields = open::<ProfileFields>(&row, USER_COLUMNS + 1)?.value();
            let is_closed = row.try_get(USER_COLUMNS)? || fields.merged_into.is_some();
            let who = match fields.who_adds() {
                _ if is_closed => WhoAddsMe::Nobody,
                WhoAddsMe::Contacts if are_public && fields.who_adds_me != WhoAddsMe::Contacts => WhoAddsMe::Everybody,
                who => who,
            };
            Ok(WhoAdds { user, who })
        };
        self.rows_of_users((Query::Consent, WHO_ADDS), users, Some(adder)).await?.into_iter().map(of_user).collect()
    }

    /// For each key, in order, whether the log shows that the user has accepted the direct conversation.
    pub async fn have_accepted(&self, keys: &[MemberKey]) -> Result<Vec<bool>, StoreError> {
        let columns = |keys: &[&MemberKey]| {
            vec![
                column_of(keys, |key| conversation_column(key.conversation)),
                column_of(keys, |key| user_column(key.user)),
            ]
        };
        let read = |row: &Row| match row.try_get(1)? {
            true => Ok(row.try_get::<_, Option<bool>>(2)? == Some(true)),
            false => Err(StoreError::NotOwner),
        };
        let found = self.look_up(ACCEPTED, keys, |key| key.slot, columns, read).await?;
        Ok(found.into_iter().map(Option::unwrap_or_default).collect())
    }
}

impl Stores {
    /// For each two users, in order, whether the first has accepted their direct conversation without a key.
    pub async fn have_accepted(&self, map: &ShardMap, pairs: &[(UserId, UserId)]) -> Result<Vec<bool>, StoreError> {
        let mut by_store = BTreeMap::<_, (Vec<usize>, Vec<MemberKey>)>::new();
        for (index, &(user, other)) in pairs.iter().enumerate() {
            let conversation = DirectPair::new(user, other).conversation_id();
            let slot = map.slot_of_conversation(conversation);
            let (indexes, keys) = by_store.entry(map.slot(slot).store).or_default();
            indexes.push(index);
            keys.push(MemberKey { slot, conversation, user });
        }
        let mut reads = Vec::new();
        for (id, (indexes, keys)) in by_store {
            let store = self.get(&id).ok_or(StoreError::Unavailable(None))?;
            reads.push(async move { store.have_accepted(&keys).await.map(|found| indexes.into_iter().zip(found)) });
        }
        let mut accepted = vec![false; pairs.len()];
        try_join_all(reads).await?.into_iter().flatten().for_each(|(index, it)| accepted[index] = it);
        Ok(accepted)
    }
}
