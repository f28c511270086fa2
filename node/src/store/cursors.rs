//! The cursors of a slot's log consumers, and the reads for webhooks.

use std::collections::HashMap;
use tertulia_connect::sql;

use tertulia_shard_map::{ConversationId, Epoch, EventId, Seq, Slot, UserId};
use tertulia_wire::{EventKind, Topic, Trace, cluster::ImportKey};
use tokio_postgres::{Row, types::ToSql};
use uuid::Uuid;

use super::{
    LOG_READ_TIMEOUT, Store, StoreError, TakenSlot, connections::planned::planned, conversation_from, counter,
    event_column, event_from, slot_column,
};

/// Uses the primary key.
const CURSORS: &str = "SELECT slot, consumer, event_id FROM slot_cursor WHERE slot = ANY ($1)";
/// The log's last entry. Read before the page, so that the page's snapshot includes everything up to it.
const END: &str = "SELECT last_entry FROM slot_ends(ARRAY[$1::int])";
/// Uses the partition's index on (id). Only the topic of a `left` depends on its body.
const PAGE: &str = sql!(
    "SELECT x.id, x.conversation_id, x.seq, x.kind, x.temp_id, CASE WHEN x.kind = @left THEN x.body ELSE '' END \
     FROM event x WHERE x.slot = $1 AND x.id > $2 ORDER BY x.id LIMIT $3"
);

/// A reader of a slot's log, whose position is stored in `slot_cursor`. Positions move with their slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Consumer {
    Mailbox,
    /// With the cursor's name, which starts with that of the receiver's queue.
    Webhook(&'static str),
}

impl Consumer {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Mailbox => "mailbox",
            Self::Webhook(name) => name,
        }
    }
}

/// The cursors of some slots.
#[derive(Debug, Default)]
pub struct StoredCursors(HashMap<(i32, String), EventId>);

impl StoredCursors {
    pub fn get(&self, slot: Slot, consumer: Consumer) -> Option<EventId> {
        self.0.get(&(slot_column(slot), consumer.as_str().to_owned())).copied()
    }
}

/// One webhook about an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WebhookItem {
    pub event: EventId,
    pub conversation: ConversationId,
    pub seq: Seq,
    pub subject: WebhookSubject,
    /// Set only if the event came directly from its commit, not from a read of the log.
    pub trace: Option<Trace>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum WebhookSubject {
    Topic(Topic),
    UnreadBy(UserId),
}

/// The webhooks of a part of a slot's log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WebhookPage {
    /// In the order of their events.
    pub items: Vec<WebhookItem>,
    /// The page covers the log up to this entry.
    pub read_to: EventId,
    pub reach: PageReach,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PageReach {
    /// The page reaches the end of the log.
    End,
    Part,
    /// The page stops before an event that is too recent.
    Before {
        created_at_ms: i64,
    },
}

impl Store {
    pub async fn cursors(&self, taken: &[TakenSlot]) -> Result<StoredCursors, StoreError> {
        let slots: Vec<i32> = taken.iter().map(|it| slot_column(it.slot)).collect();
        let mut cursors = StoredCursors::default();
        // Use a new connection, so that a take-over does not wait behind reads in the pool.
        let client = self.connect("take").await?;
        for row in client.query(CURSORS, &[&slots]).await? {
            cursors.0.insert((row.try_get(0)?, row.try_get(1)?), event_from(row.try_get(2)?));
        }
        Ok(cursors)
    }

    /// The events of these topics among at most `limit` after `after`, without imported ones.
    pub async fn topic_page(
        &self,
        owned: (Slot, Epoch),
        after: EventId,
        limit: u32,
        topics: &[Topic],
    ) -> Result<WebhookPage, StoreError> {
        let (mut page, rows) = self.webhook_rows(PAGE, owned, after, limit, &[]).await?;
        for row in &rows {
            let kind = u8::try_from(row.try_get::<_, i16>(3)?).map_err(|_| StoreError::Unreadable("kind"))?;
            if let Some(topic) = Topic::of_stored(EventKind::from(kind), row.try_get(5)?)
                && topics.contains(&topic)
                && ImportKey::id_in(row.try_get(4)?).is_none()
            {
                page.items.push(item(row, WebhookSubject::Topic(topic))?);
            }
        }
        Ok(page)
    }

    /// Returns a row for each event, and an empty page that covers them. Only for the slot's owner, as [`Store::log_page`].
    pub(super) async fn webhook_rows(
        &self,
        sql: &str,
        (slot, epoch): (Slot, Epoch),
        after: EventId,
        limit: u32,
        more: &[&(dyn ToSql + Sync)],
    ) -> Result<(WebhookPage, Vec<Row>), StoreError> {
        let reading = async {
            let (client, number) = (self.loader().await?, slot_column(slot));
            let end = planned(&client, END, number).await?;
            let end: Option<Uuid> = client.query_one(&end, &[&number]).await?.try_get(0)?;
            let statement = planned(&client, sql, number).await?;
            let first: [&(dyn ToSql + Sync); 3] = [&number, &event_column(after), &i64::from(limit)];
            let rows = client.query(&statement, &[&first, more].concat()).await?;
            drop(client);
            // Check ownership after the read: an unchanged epoch proves that this node was the owner during it.
            if self.owned(&[(slot, epoch)]).await?.is_empty() { Err(StoreError::NotOwner) } else { Ok((end, rows)) }
        };
        let (end, rows) =
            tokio::time::timeout(LOG_READ_TIMEOUT, reading).await.map_err(|_| StoreError::Unavailable(None))??;
        let last = rows.last().map(|row| row.try_get::<_, Uuid>(0)).transpose()?.map_or(after, event_from);
        let (read_to, reach) = if rows.len() < limit as usize {
            (end.map_or(last, |end| last.max(event_from(end))), PageReach::End)
        } else {
            (last, PageReach::Part)
        };
        Ok((WebhookPage { items: Vec::new(), read_to, reach }, rows))
    }
}

/// From a row that starts with id, conversation and seq.
pub(super) fn item(row: &Row, subject: WebhookSubject) -> Result<WebhookItem, StoreError> {
    Ok(WebhookItem {
        event: event_from(row.try_get(0)?),
        conversation: conversation_from(row.try_get(1)?),
        seq: Seq::new(counter(row.try_get(2)?)),
        subject,
        trace: None,
    })
}
