//! Inbox rows: one per user and conversation, with the rev that delta sync follows.

use std::collections::HashMap;

use tertulia_shard_map::{ConversationId, Epoch, EventId, MessageNo, Rev, Seq, Slot, UserId};
use tertulia_wire::{
    Open,
    cluster::{GroupSize, InboxRow, RowFields},
};
use tokio_postgres::Row;
use uuid::Uuid;

use crate::store::{
    Store, StoreError, connections::look_up::column_of, connections::meter::Query, connections::planned::planned,
    conversation::record::open, conversation_column, counter, slot_column, user_column,
};

macro_rules! row_columns {
    () => {
        "i.conversation_id, i.peer_id, i.name, i.large, i.joined_seq, i.left_seq, i.last_event_id, i.last_seq, \
         i.last_message_no, i.last_at_ms, i.read_seq, i.read_message_no, i.others_delivered_seq, i.others_read_seq, i.rev, i.fields"
    };
}
pub(in crate::store) use row_columns;

/// Uses the primary key.
pub(in crate::store) const ROWS: &str = concat!(
    "SELECT want.ord, ",
    row_columns!(),
    " FROM unnest($2::uuid[], $3::uuid[]) WITH ORDINALITY AS want (user_id, conversation_id, ord) \
     CROSS JOIN LATERAL (SELECT * FROM inbox x WHERE x.slot = $1 AND x.user_id = want.user_id \
                         AND x.conversation_id = want.conversation_id LIMIT 1) i"
);
/// Uses the primary key's prefix (slot, user_id). It reads all of a user's rows, once per loaded mailbox.
pub(in crate::store) const MAILBOXES: &str = "SELECT want.ord, m.rev, m.large, m.joined, m.fields \
     FROM unnest($2::uuid[]) WITH ORDINALITY AS want (user_id, ord) \
     CROSS JOIN LATERAL (SELECT max(x.rev) AS rev, \
                          array_agg(x.conversation_id) FILTER (WHERE x.large AND x.left_seq IS NULL) AS large, \
                          array_agg(x.joined_seq) FILTER (WHERE x.large AND x.left_seq IS NULL) AS joined, \
                          array_agg(x.fields) FILTER (WHERE x.large AND x.left_seq IS NULL) AS fields \
                   FROM inbox x WHERE x.slot = $1 AND x.user_id = want.user_id) m";
/// The [`NEWEST_ROWS`] of each user, by the primary key's prefix (slot, user_id).
pub(in crate::store) const NEWEST: &str = concat!(
    "SELECT want.ord, ",
    row_columns!(),
    " FROM unnest($2::uuid[]) WITH ORDINALITY AS want (user_id, ord) \
     CROSS JOIN LATERAL (SELECT * FROM inbox x WHERE x.slot = $1 AND x.user_id = want.user_id ORDER BY x.last_at_ms DESC LIMIT $3) i"
);
pub const NEWEST_ROWS: usize = 64;
/// Uses the primary key's prefix (slot, user_id). Counts unread messages as [`StoredInboxRow::summary`] does.
const SUMMARIES: &str = "SELECT x.conversation_id, x.rev, x.last_at_ms, \
            CASE WHEN x.left_seq IS NULL THEN greatest(x.last_message_no - x.read_message_no, 0) ELSE 0 END \
     FROM inbox x WHERE x.slot = $1 AND x.user_id = $2 AND NOT (x.large AND x.left_seq IS NULL)";
/// Checks the fence, and reads rows by primary key.
pub(in crate::store) const PLANNED: &str = concat!(
    "SELECT EXISTS (SELECT 1 FROM slot_fence f WHERE f.slot = $1 AND f.epoch = $2 AND f.node = $3 AND f.incarnation = $4), ",
    row_columns!(),
    " FROM (VALUES (1)) one LEFT JOIN (unnest($6::uuid[]) AS want (id) \
         CROSS JOIN LATERAL (SELECT * FROM inbox x WHERE x.slot = $1 AND x.user_id = $5 AND x.conversation_id = want.id LIMIT 1) i) ON true"
);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct InboxKey {
    pub slot: Slot,
    pub user: UserId,
    pub conversation: ConversationId,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredInboxRow {
    pub row: InboxRow,
    pub rev: Rev,
}

impl StoredInboxRow {
    /// `None` for one of the user's large groups.
    pub fn summary(&self) -> Option<RowSummary> {
        let row = &self.row;
        let unread = match (row.left_seq, row.size) {
            (None, GroupSize::Large) => return None,
            (None, GroupSize::Small) => row.last_message_no.get().saturating_sub(row.read_message_no.get()),
            (Some(_), _) => 0,
        };
        Some(RowSummary { rev: self.rev, last_at_ms: row.last_at_ms, unread })
    }
}

/// What a page needs to know of a row without reading it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RowSummary {
    pub rev: Rev,
    pub last_at_ms: i64,
    pub unread: u64,
}

/// An [`InboxPage`] whose rows are still to be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PagePlan {
    pub rows: Vec<(ConversationId, Rev)>,
    pub has_more: bool,
    pub large: Vec<ConversationId>,
    pub rev: Rev,
    pub unread: u64,
    /// The rows that need not be read.
    pub known: HashMap<ConversationId, StoredInboxRow>,
}

impl PagePlan {
    pub fn conversations(&self) -> impl Iterator<Item = ConversationId> {
        self.rows.iter().map(|(id, _)| id).chain(&self.large).copied()
    }
}

/// The totals over a mailbox's rows that its owner caches.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MailboxHead {
    pub rev: Rev,
    /// The user's large groups, each with the first seq that the user may read.
    pub large: Vec<(ConversationId, Seq)>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InboxPage {
    /// The requested rows, without the user's large groups.
    pub rows: Vec<StoredInboxRow>,
    /// Whether more rows follow this page.
    pub has_more: bool,
    /// The rows of all the user's large groups, in no particular order. Their newest events are out of date.
    pub large: Vec<StoredInboxRow>,
    /// The newest rev of the mailbox.
    pub rev: Rev,
    /// The unread count of all rows except the large groups'.
    pub unread: u64,
}

impl Store {
    /// For each key, in order, its row.
    pub async fn load_inbox_rows(&self, keys: &[InboxKey]) -> Result<Vec<Option<StoredInboxRow>>, StoreError> {
        let columns = |keys: &[&InboxKey]| {
            vec![
                column_of(keys, |key| user_column(key.user)),
                column_of(keys, |key| conversation_column(key.conversation)),
            ]
        };
        self.look_up(ROWS, keys, |key| key.slot, columns, |row| inbox_row(row, 1)).await
    }

    /// For each user, in order, the head of the mailbox.
    pub async fn load_mailboxes(&self, users: &[(Slot, UserId)]) -> Result<Vec<MailboxHead>, StoreError> {
        let columns = |users: &[&(Slot, UserId)]| vec![column_of(users, |(_, user)| user_column(*user))];
        let read = |row: &Row| {
            let large: Option<Vec<Uuid>> = row.try_get(2)?;
            let joined: Option<Vec<i64>> = row.try_get(3)?;
            let fields: Option<Vec<Option<&[u8]>>> = row.try_get(4)?;
            let firsts = joined.into_iter().flatten().zip(fields.into_iter().flatten()).map(|(joined, fields)| {
                Open::<RowFields>::from_bytes(fields).unwrap_or_default().value().first_seq(Seq::new(counter(joined)))
            });
            Ok(MailboxHead {
                rev: rev(row.try_get(1)?),
                large: large.into_iter().flatten().map(conversation).zip(firsts).collect(),
            })
        };
        let found = self.look_up(MAILBOXES, users, |(slot, _)| *slot, columns, read).await?;
        Ok(found.into_iter().map(Option::unwrap_or_default).collect())
    }

    /// For each user, in order, up to [`NEWEST_ROWS`] rows, the newest first.
    pub async fn load_newest_rows(&self, users: &[(Slot, UserId)]) -> Result<Vec<Vec<StoredInboxRow>>, StoreError> {
        self.load_lists(NEWEST, users, NEWEST_ROWS, |row| inbox_row(row, 1)).await
    }

    /// All rows of a mailbox except the user's large groups.
    pub async fn load_row_summaries(
        &self,
        slot: Slot,
        user: UserId,
    ) -> Result<Vec<(ConversationId, RowSummary)>, StoreError> {
        let (client, slot) = (self.loader().await?, slot_column(slot));
        let statement = planned(&client, SUMMARIES, slot).await?;
        let read = |row: &Row| {
            let summary =
                RowSummary { rev: rev(row.try_get(1)?), last_at_ms: row.try_get(2)?, unread: counter(row.try_get(3)?) };
            Ok((conversation(row.try_get(0)?), summary))
        };
        client.query(&statement, &[&slot, &user_column(user)]).await?.iter().map(read).collect()
    }

    /// The user's rows of those of these conversations that have one.
    pub async fn inbox_rows(
        &self,
        slot: Slot,
        epoch: Epoch,
        user: UserId,
        conversations: &[ConversationId],
    ) -> Result<HashMap<ConversationId, StoredInboxRow>, StoreError> {
        if conversations.is_empty() {
            return Ok(HashMap::new());
        }
        let ids: Vec<Uuid> = conversations.iter().copied().map(conversation_column).collect();
        let (claim, of) = (self.claim(slot, epoch), user_column(user));
        let found = self.ask_for(Some(user), Query::Sync, PLANNED, &claim.and(&[&of, &ids])).await?;
        if !found.first().ok_or(StoreError::Unreadable("inbox"))?.try_get::<_, bool>(0)? {
            return Err(StoreError::NotOwner);
        }
        let mut stored = HashMap::with_capacity(found.len());
        for row in &found {
            if let Some(id) = row.try_get(1)? {
                stored.insert(conversation(id), inbox_row(row, 1)?);
            }
        }
        Ok(stored)
    }

    /// Reads the rows that a plan lacks. `None` if one has changed since, so that the plan's total and rev may not fit it.
    pub async fn planned_page(
        &self,
        slot: Slot,
        epoch: Epoch,
        user: UserId,
        plan: PagePlan,
    ) -> Result<Option<InboxPage>, StoreError> {
        let unknown = Vec::from_iter(plan.conversations().filter(|id| !plan.known.contains_key(id)));
        let mut stored = plan.known;
        stored.extend(self.inbox_rows(slot, epoch, user, &unknown).await?);
        let rows: Option<_> = plan.rows.iter().map(|(id, rev)| stored.remove(id).filter(|it| it.rev == *rev)).collect();
        let large: Option<_> = plan.large.iter().map(|id| stored.remove(id).filter(|it| it.rev <= plan.rev)).collect();
        let PagePlan { has_more, rev, unread, .. } = plan;
        Ok(rows.zip(large).map(|(rows, large)| InboxPage { rows, has_more, large, rev, unread }))
    }
}

fn rev(column: Option<i64>) -> Rev {
    Rev::new(counter(column.unwrap_or(0)))
}

fn conversation(id: Uuid) -> ConversationId {
    ConversationId::from_bytes(id.into_bytes())
}

/// Reads [`row_columns`] from column `first` on.
pub(in crate::store) fn inbox_row(row: &Row, first: usize) -> Result<StoredInboxRow, StoreError> {
    let number = |index| -> Result<u64, StoreError> { Ok(counter(row.try_get(first + index)?)) };
    let seq = |index| number(index).map(Seq::new);
    let left: Option<i64> = row.try_get(first + 5)?;
    Ok(StoredInboxRow {
        row: InboxRow {
            conversation: conversation(row.try_get(first)?),
            peer: row.try_get::<_, Option<Uuid>>(first + 1)?.map(|id| UserId::from_bytes(id.into_bytes())),
            name: row.try_get(first + 2)?,
            size: if row.try_get(first + 3)? { GroupSize::Large } else { GroupSize::Small },
            joined_seq: seq(4)?,
            left_seq: left.map(|left| Seq::new(counter(left))),
            last_event_id: EventId::from_bytes(row.try_get::<_, Uuid>(first + 6)?.into_bytes()),
            last_seq: seq(7)?,
            last_message_no: MessageNo::new(number(8)?),
            last_at_ms: row.try_get(first + 9)?,
            read_seq: seq(10)?,
            read_message_no: MessageNo::new(number(11)?),
            others_delivered_seq: seq(12)?,
            others_read_seq: seq(13)?,
            fields: open(row, first + 15)?,
        },
        rev: Rev::new(number(14)?),
    })
}
