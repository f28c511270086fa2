//! Reads who is banned from a group.

use std::collections::BTreeMap;

use tertulia_shard_map::{Epoch, Slot, UserId};
use tertulia_wire::{
    Role,
    client::{Ban, BanPage},
    cluster::MembersRead,
};
use tokio_postgres::Row;
use uuid::Uuid;

use super::{
    ConversationKey, Store, StoreError, conversation_column,
    conversations::role,
    history::{owned, owner},
    look_up::column_of,
    meter::Query,
    user_column, user_from,
};

/// Reads the bans of several conversations in one slot, by primary key.
const BANNED: &str = "SELECT want.ord, c.banned, coalesce(c.locked_bans, '{}') FROM unnest($2::uuid[]) WITH ORDINALITY AS want (id, ord) \
     JOIN conversation c ON c.slot = $1 AND c.id = want.id AND c.banned IS NOT NULL";

/// Uses primary keys. The app counts as an owner of every group that is not deleted.
const PAGE: &str = concat!(
    "SELECT ",
    owner!(),
    ", CASE WHEN c.kind = 1 THEN NULL WHEN $7 = 2 AND c.deleted_seq = 0 THEN 2::smallint ELSE m.role END, ban.user_id, ban.by_id, ban.at_ms, \
     coalesce(ban.user_id = ANY (c.locked_bans), false) \
     FROM (VALUES (1)) one LEFT JOIN conversation c ON c.slot = $1 AND c.id = $5 \
     LEFT JOIN member m ON m.slot = $1 AND m.conversation_id = $5 AND m.user_id = $6 AND m.left_seq IS NULL \
     LEFT JOIN LATERAL (SELECT * FROM unnest(c.banned, c.banned_by, c.banned_at_ms) AS b (user_id, by_id, at_ms) \
                        WHERE b.user_id > $8 ORDER BY b.user_id LIMIT $9) ban ON true ORDER BY ban.user_id"
);

/// A group's banned users, each with whether only the back end can lift the ban.
pub type Bans = BTreeMap<UserId, bool>;

impl Store {
    /// For each key, in order, the banned users. `None` if there are none.
    pub async fn load_bans(&self, keys: &[ConversationKey]) -> Result<Vec<Option<Bans>>, StoreError> {
        let columns = |keys: &[&ConversationKey]| vec![column_of(keys, |key| conversation_column(key.id))];
        let read = |row: &Row| {
            let (all, locked): (Vec<Uuid>, Vec<Uuid>) = (row.try_get(1)?, row.try_get(2)?);
            let mut bans: Bans = all.into_iter().map(|user| (user_from(user), false)).collect();
            bans.extend(locked.into_iter().map(|user| (user_from(user), true)));
            Ok(bans)
        };
        self.look_up(BANNED, keys, |key| key.slot, columns, read).await
    }

    /// The reader's role, and a page of the bans. `None` if there is no such group, or the reader is not a member.
    pub async fn bans(&self, at: (Slot, Epoch), read: &MembersRead) -> Result<Option<(Role, BanPage)>, StoreError> {
        let (after, fetch) = (read.after.map_or(Uuid::nil(), user_column), i64::from(read.limit) + 1);
        let rows = self.read_as((Query::Lists, PAGE), at, read.conversation, read.reader, &[&after, &fetch]).await?;
        let Some(own) = owned(&rows)?.try_get::<_, Option<i16>>(1)? else { return Ok(None) };
        let mut bans = Vec::new();
        for row in rows.iter().take(read.limit as usize) {
            if let Some(user) = row.try_get::<_, Option<Uuid>>(2)? {
                let mut ban = Ban::new(user_from(user), user_from(row.try_get(3)?), row.try_get(4)?);
                ban.locked = row.try_get(5)?;
                bans.push(ban);
            }
        }
        Ok(Some((role(own)?, BanPage::new(bans, rows.len() > read.limit as usize))))
    }
}
