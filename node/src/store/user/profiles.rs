//! Profiles: a user's name, avatar and privacy settings.

use tertulia_shard_map::{Epoch, Slot, UserId};
use tertulia_wire::cluster::ProfileRecord;
use tokio_postgres::Row;
use uuid::Uuid;

use crate::store::{
    Store, StoreError,
    connections::look_up::column_of,
    connections::meter::Query,
    connections::of_users::{ServedUser, USER_COLUMNS, of_users},
    conversation::record::open,
    user_column,
};

macro_rules! profile_columns {
    () => {
        "p.user_id, p.name, p.avatar_url, p.shares_presence, p.disabled, p.fields"
    };
}
pub(in crate::store) use profile_columns;

/// Uses the primary key.
pub(in crate::store) const PROFILES: &str =
    of_users!(profile_columns!(), " FROM (VALUES (1)) one LEFT JOIN profile p ON p.slot = $1 AND p.user_id = $5");
/// Uses the primary key.
const LOAD: &str = concat!(
    "SELECT want.ord, p.own_name, ",
    profile_columns!(),
    " FROM unnest($2::uuid[]) WITH ORDINALITY AS want (user_id, ord) \
     CROSS JOIN LATERAL (SELECT * FROM profile x WHERE x.slot = $1 AND x.user_id = want.user_id LIMIT 1) p"
);

/// A profile, and the source of its display name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredProfile {
    pub record: ProfileRecord,
    pub name_from: NameFrom,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NameFrom {
    /// The name is updated from the user's tokens.
    Token,
    /// The user or the app has set the name, so tokens no longer change it.
    Own,
}

impl Store {
    /// The profiles of those users who have one.
    pub async fn profiles(&self, slot: Slot, epoch: Epoch, users: &[UserId]) -> Result<Vec<ProfileRecord>, StoreError> {
        self.profiles_of(&Vec::from_iter(users.iter().map(|&user| ServedUser { slot, epoch, user }))).await
    }

    /// The same for users in any of this store's slots.
    pub async fn profiles_of(&self, users: &[ServedUser]) -> Result<Vec<ProfileRecord>, StoreError> {
        let mut found = Vec::with_capacity(users.len());
        for (_, row) in self.rows_of_users((Query::Profiles, PROFILES), users, None).await? {
            if row.try_get::<_, Option<Uuid>>(USER_COLUMNS)?.is_some() {
                found.push(record(&row, USER_COLUMNS)?);
            }
        }
        Ok(found)
    }

    /// For each user, in order, the profile.
    pub async fn load_profiles(&self, users: &[(Slot, UserId)]) -> Result<Vec<Option<StoredProfile>>, StoreError> {
        let columns = |users: &[&(Slot, UserId)]| vec![column_of(users, |(_, user)| user_column(*user))];
        let read = |row: &Row| {
            let name_from = if row.try_get(1)? { NameFrom::Own } else { NameFrom::Token };
            Ok(StoredProfile { record: record(row, 2)?, name_from })
        };
        self.look_up(LOAD, users, |(slot, _)| *slot, columns, read).await
    }
}

/// Reads [`profile_columns`] from column `first` on.
pub(in crate::store) fn record(row: &Row, first: usize) -> Result<ProfileRecord, StoreError> {
    Ok(ProfileRecord {
        user: UserId::from_bytes(row.try_get::<_, Uuid>(first)?.into_bytes()),
        name: row.try_get(first + 1)?,
        avatar_url: row.try_get(first + 2)?,
        shares_presence: row.try_get(first + 3)?,
        disabled: row.try_get(first + 4)?,
        fields: open(row, first + 5)?,
    })
}
