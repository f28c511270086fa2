//! Counts the responses of messages that were stored without counts: see `migrations/functions/backfill.sql`.

use tertulia_shard_map::{ConversationId, Epoch, Seq, Slot};
use tokio_postgres::Client;

use crate::store::{
    LaneConnection, Store, StoreError, column, conversation_column, conversation_from, counter, slot_column,
    slot_from_column,
};

const SLOTS: &str = "SELECT slot FROM slot_fence WHERE slot = ANY ($1) AND needs_backfill ORDER BY slot";
/// The index's definition, and whether it is valid. That is NULL if there is none, and false after an interrupted build.
const INDEX: &str = "SELECT index_of_targets($1), \
     (SELECT indisvalid FROM pg_index WHERE indexrelid = to_regclass(format('event_s%s_targets', $1)))";
const ITEMS: &str = "SELECT conversation, seq FROM backfill_items($1)";
const STEP: &str = "SELECT backfill($1,$2,$3,$4,$5,$6, $7,$8)";

/// A message to count.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BackfillItem {
    conversation: ConversationId,
    message: Seq,
}

impl Store {
    /// Those of the slots that need a backfill.
    pub async fn slots_to_backfill(&self, slots: &[Slot]) -> Result<Vec<Slot>, StoreError> {
        let slots = Vec::from_iter(slots.iter().copied().map(slot_column));
        let rows = self.reader().await?.query(SLOTS, &[&slots]).await?;
        rows.iter().map(|row| slot_from_column(row.try_get(0)?)).collect()
    }

    /// Builds the slot's index of targets, and finds what else is to do. That reads the whole slot, and holds up no commit.
    pub async fn begin_backfill(&self, slot: Slot) -> Result<Vec<BackfillItem>, StoreError> {
        let (client, slot) = (self.connect("backfill").await?, slot_column(slot));
        client.batch_execute("SET statement_timeout = 0").await?;
        replace_index(&client, slot).await?;
        let mut items = Vec::new();
        for row in client.query(ITEMS, &[&slot]).await? {
            let message = Seq::new(counter(row.try_get(1)?));
            items.push(BackfillItem { conversation: conversation_from(row.try_get(0)?), message });
        }
        Ok(items)
    }
}

async fn replace_index(client: &Client, slot: i32) -> Result<(), StoreError> {
    let index = client.query_one(INDEX, &[&slot]).await?;
    if index.try_get::<_, Option<bool>>(1)? != Some(true) {
        client.batch_execute(&format!("DROP INDEX CONCURRENTLY IF EXISTS event_s{slot}_targets")).await?;
        client.batch_execute(&format!("CREATE INDEX CONCURRENTLY {}", index.try_get::<_, &str>(0)?)).await?;
    }
    Ok(client.batch_execute(&format!("DROP INDEX CONCURRENTLY IF EXISTS event_s{slot}_target")).await?)
}

impl LaneConnection {
    /// Backfills one item. With `None`, marks the slot's backfill as finished.
    pub async fn backfill(&mut self, owned: (Slot, Epoch), item: Option<BackfillItem>) -> Result<(), StoreError> {
        let conversation = item.map(|it| conversation_column(it.conversation));
        let message = item.map(|it| column(it.message.get()));
        self.ask_for_slot(STEP, owned, &[&conversation, &message]).await.map(drop)
    }
}
