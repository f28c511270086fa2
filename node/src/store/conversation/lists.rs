//! Reads who reacted to a message, and who shows their presence.

use tertulia_connect::sql;
use tertulia_shard_map::{Epoch, Slot, UserId};
use tertulia_wire::{
    client::{ReactionPage, UserReactions},
    cluster::ReactionsRead,
};
use uuid::Uuid;

use crate::store::{
    Store, StoreError,
    connections::meter::Query,
    connections::of_users::{ServedUser, USER_COLUMNS, of_users},
    conversation::history::{owned, owner, view},
    event_column, user_column, user_from,
};

/// Reads the message's reactions by primary key.
pub(in crate::store) const REACTIONS: &str = sql!(concat!(
    "SELECT head.owner, e.seq IS NOT NULL, who.user_id, who.emojis FROM ",
    view!("$5"),
    "LEFT JOIN event_with_id($1, $8) e ON e.conversation_id = $5 AND e.seq BETWEEN head.first_seq AND head.last_seq \
          AND (e.kind = @message OR e.kind = @shadowed_message AND (e.sender_id = $6 OR $7 = @as_app)) \
     LEFT JOIN LATERAL (SELECT r.user_id, array_agg(r.emoji ORDER BY r.emoji) AS emojis FROM reaction r \
          WHERE r.slot = $1 AND r.conversation_id = $5 AND r.message_seq = e.seq AND e.deleted_at_ms IS NULL \
            AND is_current(r.emoji, r.poll_round, e.poll_round) \
            AND r.user_id >= coalesce($9::uuid, '00000000-0000-0000-0000-000000000000') AND r.user_id IS DISTINCT FROM $9 \
          GROUP BY r.user_id HAVING $10::text IS NULL OR bool_or(replace(r.emoji, U&'\\FE0F', '') = replace($10, U&'\\FE0F', '')) \
          ORDER BY r.user_id LIMIT $11) who ON true \
     ORDER BY who.user_id"
));

/// Uses primary keys.
pub(in crate::store) const SHOW_PRESENCE: &str = of_users!(
    "(SELECT b.by_user OR b.by_other FROM block b WHERE b.slot = $1 AND b.user_id = $5 AND b.other_id = $6) IS NOT TRUE \
     AND ($5 = $6 OR (SELECT p.shares_presence FROM profile p WHERE p.slot = $1 AND p.user_id = $5) IS NOT FALSE)"
);

impl Store {
    /// `None` if the reader may not read the message.
    pub async fn reactions(&self, at: (Slot, Epoch), read: &ReactionsRead) -> Result<Option<ReactionPage>, StoreError> {
        let (message, after, fetch) =
            (event_column(read.message), read.after.map(user_column), i64::from(read.limit) + 1);
        let query = (Query::Lists, REACTIONS);
        let rows =
            self.read_as(query, at, read.conversation, read.reader, &[&message, &after, &read.emoji, &fetch]).await?;
        if !owned(&rows)?.try_get::<_, bool>(1)? {
            return Ok(None);
        }
        let mut users = Vec::new();
        for row in rows.iter().take(read.limit as usize) {
            if let Some(user) = row.try_get::<_, Option<Uuid>>(2)? {
                users.push(UserReactions { user_id: user_from(user), emojis: row.try_get(3)? });
            }
        }
        Ok(Some(ReactionPage { users, has_more: rows.len() > read.limit as usize }))
    }

    /// Those of `users` who share their presence, and have no block with `watcher`.
    pub async fn showing_presence(&self, users: &[ServedUser], watcher: UserId) -> Result<Vec<UserId>, StoreError> {
        let mut showing = Vec::new();
        for (user, row) in self.rows_of_users((Query::Lists, SHOW_PRESENCE), users, Some(watcher)).await? {
            showing.extend(row.try_get::<_, bool>(USER_COLUMNS)?.then_some(user));
        }
        Ok(showing)
    }
}
