//! Reads the conversations that count for a badge, who reacted to a message, and who shows their presence.

use tertulia_shard_map::{Epoch, Slot, UserId};
use tertulia_wire::{
    client::{ReactionPage, UserReactions},
    cluster::{GroupSize, ReactionsRead, RowFields, UnreadSpan},
};
use uuid::Uuid;

use super::{
    Store, StoreError, event_column,
    history::{owned, owner, view},
    inbox::{inbox_row, row_columns},
    meter::Query,
    previews::PREVIEWS,
    user_column, user_from,
};

/// Uses the primary keys' prefix (slot, user_id). `$6` is the most rows.
const UNREAD: &str = concat!(
    "SELECT ",
    owner!(),
    ", (SELECT n.muted_until_ms FROM notice n WHERE n.slot = $1 AND n.user_id = $5 AND n.conversation_id = i.conversation_id), ",
    row_columns!(),
    " FROM (VALUES (1)) one LEFT JOIN inbox i ON i.slot = $1 AND i.user_id = $5 AND i.left_seq IS NULL \
          AND (i.large OR i.last_message_no > i.read_message_no) ORDER BY i.large DESC, i.last_at_ms DESC LIMIT $6"
);
const UNREAD_ROWS_MAX: i64 = 10_000;

/// The message by the partition's index on (id), its reactions by primary key.
const REACTIONS: &str = concat!(
    "SELECT head.owner, e.seq IS NOT NULL, who.user_id, who.emojis FROM ",
    view!("$5"),
    "LEFT JOIN (SELECT x.conversation_id, x.seq, x.kind, x.sender_id, x.deleted_at_ms FROM event x \
                WHERE x.slot = $1 AND x.id = $8 OFFSET 0) e \
          ON e.conversation_id = $5 AND e.seq BETWEEN head.first_seq AND head.last_seq \
          AND (e.kind = 1 OR e.kind = 129 AND (e.sender_id = $6 OR $7 = 2)) \
     LEFT JOIN LATERAL (SELECT r.user_id, array_agg(r.emoji ORDER BY r.emoji) AS emojis FROM reaction r \
          WHERE r.slot = $1 AND r.conversation_id = $5 AND r.message_seq = e.seq AND e.deleted_at_ms IS NULL \
            AND r.user_id >= coalesce($9::uuid, '00000000-0000-0000-0000-000000000000') AND r.user_id IS DISTINCT FROM $9 \
          GROUP BY r.user_id HAVING $10::text IS NULL OR bool_or(replace(r.emoji, U&'\\FE0F', '') = replace($10, U&'\\FE0F', '')) \
          ORDER BY r.user_id LIMIT $11) who ON true \
     ORDER BY who.user_id"
);

/// Uses primary keys.
const SHOW_PRESENCE: &str = concat!(
    "SELECT ",
    owner!(),
    ", ARRAY(SELECT want.id FROM unnest($5::uuid[]) AS want (id) \
         WHERE (SELECT b.by_user OR b.by_other FROM block b WHERE b.slot = $1 AND b.user_id = want.id AND b.other_id = $6) IS NOT TRUE \
           AND (want.id = $6 OR (SELECT p.shares_presence FROM profile p WHERE p.slot = $1 AND p.user_id = want.id) IS NOT FALSE))"
);

/// Frequent statements, by name. A test checks their query plans.
pub const HOT_LIST_STATEMENTS: [(&str, &str); 4] =
    [("previews", PREVIEWS), ("unread", UNREAD), ("reactions", REACTIONS), ("show presence", SHOW_PRESENCE)];

impl Store {
    /// The user's conversations that are not muted and may have unread messages: large groups, then the newest first.
    pub async fn unread_spans(
        &self,
        (slot, epoch): (Slot, Epoch),
        user: UserId,
        now_ms: i64,
    ) -> Result<Vec<UnreadSpan>, StoreError> {
        let (claim, of) = (self.claim(slot, epoch), user_column(user));
        let rows = self.ask_for(Some(user), Query::Lists, UNREAD, &claim.and(&[&of, &UNREAD_ROWS_MAX])).await?;
        let mut spans = Vec::new();
        if owned(&rows)?.try_get::<_, Option<Uuid>>(2)?.is_none() {
            return Ok(spans);
        }
        for found in &rows {
            let row = inbox_row(found, 2)?.row;
            let muted_until_ms = row.fields.get().and_then(RowFields::muted_until_ms).or(found.try_get(1)?);
            if muted_until_ms.is_none_or(|until| until <= now_ms) {
                let last_seq = (row.size == GroupSize::Small).then_some(row.last_seq);
                spans.push(UnreadSpan { last_seq, ..UnreadSpan::of(&row) });
            }
        }
        Ok(spans)
    }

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
    pub async fn showing_presence(
        &self,
        (slot, epoch): (Slot, Epoch),
        watcher: UserId,
        users: &[UserId],
    ) -> Result<Vec<UserId>, StoreError> {
        let users: Vec<Uuid> = users.iter().copied().map(user_column).collect();
        let (claim, other) = (self.claim(slot, epoch), user_column(watcher));
        let rows = self.ask_for(Some(watcher), Query::Lists, SHOW_PRESENCE, &claim.and(&[&users, &other])).await?;
        Ok(owned(&rows)?.try_get::<_, Vec<Uuid>>(1)?.into_iter().map(user_from).collect())
    }
}
