//! The rows of a mailbox that may have unread messages. Its owner loads them once and then keeps them current, so that
//! the badge does not read the mailbox again.

use std::{
    cmp::Reverse,
    collections::{BTreeSet, HashMap},
};

use tertulia_shard_map::{ConversationId, Seq, Slot, UserId};
use tertulia_wire::{
    client::Notify,
    cluster::{GroupSize, InboxRow, LIST_ITEMS_MAX, RowFields, UNCOUNTED_USERS_MAX, UnreadSpan},
};

use crate::store::{
    Store, StoreError,
    connections::look_up::column_of,
    conversation_from,
    user::inbox::{inbox_row, row_columns},
    user_column, user_from,
};

/// Uses the primary key's prefix (slot, user_id).
pub(in crate::store) const ROWS: &str = concat!(
    "SELECT want.ord, ",
    row_columns!(),
    " FROM unnest($2::uuid[]) WITH ORDINALITY AS want (user_id, ord) \
     CROSS JOIN LATERAL (SELECT * FROM inbox x WHERE x.slot = $1 AND x.user_id = want.user_id AND x.left_seq IS NULL \
                         AND (x.large OR x.last_message_no > x.read_message_no) OFFSET 0) i"
);
/// The user's mutes, and those whom the user blocks, who have no time. Uses the primary keys' prefix (slot, user_id).
const MUTES_AND_BLOCKS: &str = "SELECT want.ord, n.* FROM unnest($2::uuid[]) WITH ORDINALITY AS want (user_id, ord) \
     CROSS JOIN LATERAL (SELECT x.conversation_id, x.muted_until_ms FROM notice x \
                         WHERE x.slot = $1 AND x.user_id = want.user_id AND x.muted_until_ms > 0 \
                         UNION ALL (SELECT b.other_id, NULL FROM block b WHERE b.slot = $1 AND b.user_id = want.user_id AND b.by_user \
                                    ORDER BY b.other_id LIMIT 500) OFFSET 0) n";
const _: () = assert!(UNCOUNTED_USERS_MAX == 500, "MUTES_AND_BLOCKS has that limit");

/// A conversation with unread messages, or a large group, whose stored row cannot show whether it has any.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UnreadRow {
    pub span: UnreadSpan,
    /// Set if the user has hidden the conversation, and its row has no later event.
    pub hidden_seq: Option<Seq>,
    last_at_ms: i64,
    muted_until_ms: i64,
}

impl UnreadRow {
    pub const fn is_of_large_group(&self) -> bool {
        self.span.last_seq.is_none()
    }

    /// The spans with what each counts for the badge: first those that count, of them large groups and then the newest. Also what
    /// those beyond [`LIST_ITEMS_MAX`] add to the badge.
    pub fn spans(mut rows: Vec<Self>, now_ms: i64) -> (Vec<UnreadSpan>, u64) {
        rows.iter_mut().filter(|row| row.muted_until_ms > now_ms).for_each(|row| row.span.badge = Notify::Nothing);
        let counts = |row: &Self| row.span.badge != Notify::Nothing;
        rows.sort_unstable_by_key(|row| Reverse((counts(row), row.is_of_large_group(), row.last_at_ms)));
        let further = rows.iter().skip(LIST_ITEMS_MAX).map(|row| row.span.count(None).1).sum();
        (rows.iter().take(LIST_ITEMS_MAX).map(|row| row.span).collect(), further)
    }
}

#[derive(Debug, Clone, Default)]
pub struct UnreadRows {
    rows: HashMap<ConversationId, UnreadRow>,
    /// The mutes that are stored beside the rows. One applies until its row has a mute of its own.
    mutes: HashMap<ConversationId, i64>,
    blocked: BTreeSet<UserId>,
}

impl UnreadRows {
    /// The number of entries, for the cache's bound.
    pub fn weight(&self) -> usize {
        1 + self.rows.len() + self.mutes.len() + self.blocked.len()
    }

    pub fn to_vec(&self) -> Vec<UnreadRow> {
        self.rows.values().copied().collect()
    }

    pub fn blocked(&self) -> Vec<UserId> {
        let has_groups = self.rows.keys().any(|id| !id.is_direct());
        self.blocked.iter().copied().take(if has_groups { UNCOUNTED_USERS_MAX } else { 0 }).collect()
    }

    pub fn set_block(&mut self, other: UserId, is_blocked: bool) {
        if is_blocked {
            self.blocked.insert(other)
        } else {
            self.blocked.remove(&other)
        };
    }

    /// Applies a committed row.
    pub fn set(&mut self, row: &InboxRow) {
        let is_large = row.size == GroupSize::Large;
        if row.left_seq.is_some() || !is_large && row.unread() == 0 {
            self.rows.remove(&row.conversation);
            return;
        }
        // Clearing changes the row at once, and its read mark a little later.
        let read_seq = row.read_seq.max(Seq::new(row.first_seq().get().saturating_sub(1)));
        let badge = Some(row.notify()).filter(|it| *it != Notify::All).unwrap_or_default();
        let span = UnreadSpan { read_seq, badge, last_seq: (!is_large).then_some(row.last_seq), ..UnreadSpan::of(row) };
        let own_mute = row.fields.get().and_then(RowFields::muted_until_ms);
        let muted_until_ms = own_mute.or_else(|| self.mutes.get(&row.conversation).copied()).unwrap_or(0);
        let hidden_seq =
            row.fields.get().and_then(|it| Some(it.kept.as_ref()?.hidden_seq)).filter(|it| *it >= row.last_seq);
        self.rows.insert(row.conversation, UnreadRow { span, hidden_seq, last_at_ms: row.last_at_ms, muted_until_ms });
    }
}

impl Store {
    /// For each user, in order, the unread rows.
    pub async fn load_unread_rows(&self, users: &[(Slot, UserId)]) -> Result<Vec<UnreadRows>, StoreError> {
        let mut found = vec![UnreadRows::default(); users.len()];
        if users.is_empty() {
            return Ok(found);
        }
        let columns = |users: &[&(Slot, UserId)]| vec![column_of(users, |(_, user)| user_column(*user))];
        let client = self.loader().await?;
        let (mutes, rows) = tokio::try_join!(
            self.rows_of_keys(&client, MUTES_AND_BLOCKS, users, |(slot, _)| *slot, columns),
            self.rows_of_keys(&client, ROWS, users, |(slot, _)| *slot, columns),
        )?;
        for (index, row) in mutes {
            match row.try_get(2)? {
                Some(until_ms) => _ = found[index].mutes.insert(conversation_from(row.try_get(1)?), until_ms),
                None => found[index].set_block(user_from(row.try_get(1)?), true),
            }
        }
        for (index, row) in rows {
            found[index].set(&inbox_row(&row, 1)?.row);
        }
        Ok(found)
    }
}
