//! Reads a group's bans. They are in the table `ban`, or in array columns of `conversation` until the backfill moves
//! them.

use std::collections::BTreeSet;
use tertulia_connect::sql;

use tertulia_shard_map::{ConversationId, Epoch, Slot, UserId};
use tertulia_wire::{
    Role,
    client::{Ban, BanPage},
    cluster::MembersRead,
};
use tokio_postgres::Row;
use uuid::Uuid;

use crate::store::{
    MemberKey, Store, StoreError,
    connections::look_up::column_of,
    connections::meter::Query,
    conversation::conversations::role,
    conversation::history::{owned, owner},
    conversation_column, user_column, user_from,
};

/// Reads one slot, by primary keys.
const BANNED: &str = "SELECT want.ord, found.is_locked FROM unnest($2::uuid[], $3::uuid[]) WITH ORDINALITY AS want (id, user_id, ord) \
     CROSS JOIN LATERAL (SELECT b.is_locked FROM ban b WHERE b.slot = $1 AND b.conversation_id = want.id AND b.user_id = want.user_id LIMIT 1) found";

/// All banned users of a group, or those among `$6`. Uses primary keys.
const USERS: &str = concat!(
    "SELECT ",
    owner!(),
    ", ARRAY(SELECT b.user_id FROM ban b WHERE $6::uuid[] IS NULL AND b.slot = $1 AND b.conversation_id = $5 \
             UNION ALL SELECT b.user_id FROM unnest($6) AS want (id), \
                 LATERAL (SELECT * FROM ban x WHERE x.slot = $1 AND x.conversation_id = $5 AND x.user_id = want.id LIMIT 1) b)"
);

/// Uses primary keys. The app counts as an owner of every group that is not deleted.
const PAGE: &str = sql!(concat!(
    "SELECT ",
    owner!(),
    ", CASE WHEN c.kind = @direct THEN NULL WHEN $7 = @as_app AND c.deleted_seq = 0 THEN 2::smallint ELSE m.role END, page.* \
     FROM (VALUES (1)) one LEFT JOIN conversation c ON c.slot = $1 AND c.id = $5 \
     LEFT JOIN @readers m ON m.slot = $1 AND m.conversation_id = $5 AND m.user_id = $6 \
     LEFT JOIN LATERAL (SELECT b.user_id, b.by_id, b.at_ms, b.is_locked FROM ban b \
                         WHERE b.slot = $1 AND b.conversation_id = $5 AND b.user_id > $8 ORDER BY b.user_id LIMIT $9) page ON true ORDER BY page.user_id"
));

impl Store {
    /// For each key, in order, whether only the back end can lift the user's ban. `None` if there is none.
    pub async fn load_bans(&self, keys: &[MemberKey]) -> Result<Vec<Option<bool>>, StoreError> {
        let columns = |keys: &[&MemberKey]| {
            vec![
                column_of(keys, |key| conversation_column(key.conversation)),
                column_of(keys, |key| user_column(key.user)),
            ]
        };
        self.look_up(BANNED, keys, |key| key.slot, columns, |row: &Row| Ok(row.try_get(1)?)).await
    }

    /// All banned users of a group, or only those `among` these.
    pub async fn banned(
        &self,
        (slot, epoch): (Slot, Epoch),
        group: ConversationId,
        among: Option<&[UserId]>,
    ) -> Result<BTreeSet<UserId>, StoreError> {
        let group = conversation_column(group);
        let among = among.map(|users| Vec::from_iter(users.iter().copied().map(user_column)));
        let rows = self.ask(Query::Lists, USERS, &self.claim(slot, epoch).and(&[&group, &among])).await?;
        Ok(owned(&rows)?.try_get::<_, Vec<Uuid>>(1)?.into_iter().map(user_from).collect())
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
