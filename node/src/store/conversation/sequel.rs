//! What an asker has written since an agent read their question. It can end the answer's requests for approval.

use tertulia_connect::sql;
use tertulia_shard_map::{ConversationId, EventId, Seq, Slot, UserId};

use crate::store::{
    Store, StoreError, column, connections::planned::planned, conversation_column, event_column, slot_column, user_from,
};

/// The most events after a question that are read.
const SEQUEL_EVENTS_MAX: i64 = 500;

/// Uses the partition's indexes on `id` and on `(conversation_id, seq)`. Edits of a question that the app sent do not
/// count, because they only set `app_data` or correct it. Agents' answers do not count either, although they can be
/// sent in the asker's name.
const SEQUEL: &str = sql!(
    "SELECT q.sender_id, \
         bool_or(e.is_new AND e.kind IN (@message, @shadowed_message) AND e.silent IS NOT TRUE \
                 AND e.target_seq IS NOT DISTINCT FROM q.target_seq) IS TRUE OR count(e.seq) = $6, \
         bool_or(e.is_new AND e.kind = @edit AND e.target_seq = q.seq \
                 AND q.sender_id <> '00000000-0000-0000-0000-000000000000') IS TRUE \
     FROM event q LEFT JOIN LATERAL (SELECT x.seq, x.kind, x.silent, x.target_seq, \
             x.sender_id = q.sender_id AND (x.seq > $4 OR x.created_at_ms > $5) \
                 AND NOT starts_with(x.temp_id, 'answer:') AS is_new \
         FROM event x WHERE x.slot = $1 AND x.conversation_id = $2 AND x.seq > q.seq ORDER BY x.seq LIMIT $6) e ON true \
     WHERE q.slot = $1 AND q.id = $3 AND q.conversation_id = $2 GROUP BY q.sender_id"
);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct SequelKey {
    pub slot: Slot,
    pub conversation: ConversationId,
    pub question: EventId,
    pub answer_seq: Seq,
    pub asked_at_ms: i64,
    /// The end of the log for which the result holds.
    pub last_seq: Seq,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sequel {
    pub asker: UserId,
    /// Whether the asker has sent another message in the question's thread. Also true once `SEQUEL_EVENTS_MAX` events
    /// of any sender follow the question.
    pub has_written: bool,
    pub has_edited: bool,
}

impl Store {
    /// `None` if the question's row is gone.
    pub async fn load_sequel(&self, key: SequelKey) -> Result<Option<Sequel>, StoreError> {
        let (client, slot) = (self.loader().await?, slot_column(key.slot));
        let statement = planned(&client, SEQUEL, slot).await?;
        let (conversation, question) = (conversation_column(key.conversation), event_column(key.question));
        let answer_seq = column(key.answer_seq.get());
        let row = client
            .query_opt(
                &statement,
                &[&slot, &conversation, &question, &answer_seq, &key.asked_at_ms, &SEQUEL_EVENTS_MAX],
            )
            .await?;
        let Some(row) = row else { return Ok(None) };
        Ok(Some(Sequel {
            asker: user_from(row.try_get(0)?),
            has_written: row.try_get(1)?,
            has_edited: row.try_get(2)?,
        }))
    }
}
