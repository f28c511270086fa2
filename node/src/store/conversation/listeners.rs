//! Reads a large group's listeners, and the messages that they are notified of (ADR 77).

use std::{collections::HashMap, ops::RangeInclusive};

use tertulia_connect::sql;
use tertulia_shard_map::{ConversationId, EventId, Seq, Slot, UserId};
use tertulia_wire::{
    Target,
    client::{ConversationSettings, Notify},
};
use tokio_postgres::Row;

use crate::store::{
    Store, StoreError, column,
    connections::planned::{planned, planned_for_once},
    conversation::record::open,
    conversation_column, conversation_from, counter, event_column, event_from, slot_column, user_from,
};

/// The newest message that can notify, among the newest 50 after `$3` and up to `$4`. An imported event's `temp_id` starts with U+0001.
const NEWEST: &str = "SELECT e.id, e.seq, e.created_at_ms, e.sender_id, c.settings \
     FROM conversation c, log_range($1, $2, $3, $4, 50, '00000000-0000-0000-0000-000000000000') e \
     WHERE c.slot = $1 AND c.id = $2 AND NOT e.silent AND e.deleted_at_ms IS NULL AND ascii(e.temp_id) <> 1 ORDER BY e.seq DESC LIMIT 1";
/// Reads all members of one group, by primary key.
const UNAWARE: &str = sql!(
    "SELECT m.user_id FROM @members m WHERE m.slot = $1 AND m.conversation_id = $2 AND coalesce(m.listens, $3) \
       AND greatest(m.joined_seq, m.delivered_seq) < $4"
);
/// The same.
const MAY_LISTEN: &str = sql!(
    "SELECT m.user_id, m.listens IS NOT NULL FROM @members m WHERE m.slot = $1 AND m.conversation_id = $2 AND m.listens IS NOT FALSE"
);
/// Reads the end of the log by the partition's index on (id), once per take-over.
const RECENT: &str = sql!(
    "SELECT e.conversation_id, e.seq, e.target_seq FROM ( \
         SELECT DISTINCT ON (x.conversation_id, x.kind) x.conversation_id, x.seq, CASE WHEN x.kind = @delete THEN x.target_seq END AS target_seq \
         FROM event x WHERE x.slot = $1 AND x.id > $2 AND (x.kind = @delete OR x.kind = @message AND x.body <> '') AND NOT x.silent \
         ORDER BY x.conversation_id, x.kind, x.seq DESC) e \
     WHERE (SELECT c.large FROM conversation c WHERE c.slot = $1 AND c.id = e.conversation_id)"
);

/// A message, and the listeners who have not received it.
pub struct ListenersMessage {
    pub message: Target,
    pub created_at_ms: i64,
    pub users: Vec<UserId>,
}

/// A large group's newest message that is not deleted, or its newest deletion.
pub struct RecentEvent {
    pub conversation: ConversationId,
    pub seq: Seq,
    /// The message that it deletes.
    pub deletes: Option<Seq>,
}

impl Store {
    /// The newest message in the range that still exists. The worker checks it again, so a former owner may read it too.
    pub async fn message_for_listeners(
        &self,
        (slot, group): (Slot, ConversationId),
        among: RangeInclusive<Seq>,
    ) -> Result<Option<ListenersMessage>, StoreError> {
        let ahead = self.unwritten_marks.of_conversations([(slot, group)]);
        let (client, slot, id) = (self.loader().await?, slot_column(slot), conversation_column(group));
        let (after, last) = (column(among.start().get()) - 1, column(among.end().get()));
        let newest = client.query_opt(&planned(&client, NEWEST, slot).await?, &[&slot, &id, &after, &last]).await?;
        let Some(row) = newest else { return Ok(None) };
        let (seq, sender): (i64, _) = (row.try_get(1)?, user_from(row.try_get(3)?));
        let message = Target { id: event_from(row.try_get(0)?), seq: Seq::new(counter(seq)) };
        let by_default = open::<ConversationSettings>(&row, 4)?.get().is_some_and(|it| it.notify == Notify::All);
        let rows = client.query(&planned(&client, UNAWARE, slot).await?, &[&slot, &id, &by_default, &seq]).await?;
        let mut users = rows.iter().map(|row| row.try_get(0).map(user_from)).collect::<Result<Vec<_>, _>>()?;
        users.retain(|user| *user != sender && ahead.get(group, *user).is_none_or(|it| it.delivered_seq < message.seq));
        Ok(Some(ListenersMessage { message, created_at_ms: row.try_get(2)?, users }))
    }

    /// The members who have not chosen less than all messages, each with whether they have chosen at all.
    pub async fn load_may_listen(
        &self,
        slot: Slot,
        group: ConversationId,
    ) -> Result<HashMap<UserId, bool>, StoreError> {
        let (client, slot) = (self.loader().await?, slot_column(slot));
        let statement = planned(&client, MAY_LISTEN, slot).await?;
        let rows = client.query(&statement, &[&slot, &conversation_column(group)]).await?;
        rows.iter().map(|row| Ok((user_from(row.try_get(0)?), row.try_get(1)?))).collect()
    }

    /// What the slot's large groups have had after this entry.
    pub async fn recent_in_large_groups(&self, slot: Slot, after: EventId) -> Result<Vec<RecentEvent>, StoreError> {
        let (client, slot) = (self.loader().await?, slot_column(slot));
        let rows =
            client.query(&planned_for_once(&client, RECENT, slot).await?, &[&slot, &event_column(after)]).await?;
        let seq = |seq: i64| Seq::new(counter(seq));
        let recent = |row: &Row| {
            let deletes = row.try_get::<_, Option<i64>>(2)?.map(seq);
            Ok(RecentEvent { conversation: conversation_from(row.try_get(0)?), seq: seq(row.try_get(1)?), deletes })
        };
        rows.iter().map(recent).collect()
    }
}
