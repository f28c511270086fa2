//! Loads the state from which an engine starts.

use tertulia_client_engine::{Loaded, LoadedConversation, LoadedEntry, Order, OutboxCommand, SendingRules};
use tertulia_shard_map::{ConversationId, EventId, Rev, Seq, UserId};

use crate::{
    Reads, StoreError,
    outbox::payload,
    policy,
    sql::{Count, Id},
};

const CONVERSATIONS: &str = "SELECT conversation_id, peer_id, joined_seq, left_seq IS NULL, last_seq, last_at_ms, first_seq, held_seq, \
    said_delivered_seq, said_read_seq, min(seen_seq, coalesce(held_mark_seq, seen_seq)), \
    told_seq, told_id, doubted, coalesce(settings ->> 'seq', 0), told_settings_seq, \
    cleared_seq, deleted_seq, coalesce(settings ->> 'slow_mode_s', 0) > 0, \
    iif(settings ->> 'encrypted' IS 1, 'required', coalesce(settings ->> 'encryption', 'unset')), \
    settings ->> 'encryption_on' IS 1 \
    FROM conversations WHERE listed = 1 OR held_seq > 0 OR doubted = 1 OR cleared_seq > 0";
const OUTBOX: &str =
    "SELECT place, conversation_id, temp_id, command, sealed, attempts FROM outbox WHERE failed = 0 ORDER BY place";

impl Reads<'_> {
    /// Loads the engine's initial state.
    ///
    /// # Errors
    /// If the database fails or has invalid data.
    pub fn load(self) -> Result<Loaded, StoreError> {
        let (rev, rereads, Id(installation)): (Count, bool, _) =
            self.connection.query_row("SELECT rev, rereads, installation FROM sync_state", [], |row| {
                Ok((row.get(0)?, row.get(1)?, row.get(2)?))
            })?;
        let mut statement = self.connection.prepare_cached(CONVERSATIONS)?;
        let conversations = statement.query_map([], |row| {
            let seq = |column: usize| row.get::<_, Count>(column).map(Seq::from);
            Ok(LoadedConversation {
                conversation: row.get::<_, Id<ConversationId>>(0)?.0,
                peer: row.get::<_, Option<Id<UserId>>>(1)?.map(|Id(id)| id),
                joined: seq(2)?,
                is_member: row.get(3)?,
                newest: seq(4)?,
                last_at_ms: row.get(5)?,
                first: seq(6)?,
                last: seq(7)?,
                delivered: seq(8)?,
                read: seq(9)?,
                seen: seq(10)?,
                row_newest: Some(seq(11)?).zip(row.get::<_, Option<Id<EventId>>>(12)?.map(|Id(id)| id)),
                is_unconfirmed: row.get(13)?,
                settings: seq(14)?,
                rules: SendingRules {
                    has_slow_mode: row.get(18)?,
                    encryption: policy::named(row.get(19)?),
                    encryption_on: row.get(20)?,
                },
                row_settings: seq(15)?,
                cleared: seq(16)?,
                deleted: seq(17)?,
            })
        })?;
        let conversations = conversations.collect::<Result<_, _>>()?;
        let users = |sql: &str| -> rusqlite::Result<Vec<UserId>> {
            self.connection.prepare_cached(sql)?.query_map([], |row| row.get(0).map(|Id(id)| id))?.collect()
        };
        Ok(Loaded {
            user: self.user,
            installation,
            rev: Rev::from(rev),
            rereads,
            conversations,
            outbox: self.outbox()?,
            profiles: users("SELECT user_id FROM profiles")?,
            blocked: users("SELECT user_id FROM blocks")?,
        })
    }

    pub(crate) fn outbox(self) -> Result<Vec<LoadedEntry>, StoreError> {
        let mut statement = self.connection.prepare_cached(OUTBOX)?;
        let mut rows = statement.query([])?;
        let mut entries = Vec::new();
        while let Some(row) = rows.next()? {
            let (text, sealed): (String, bool) = (row.get(3)?, row.get(4)?);
            let command = OutboxCommand {
                order: Order(row.get(0)?),
                conversation: row.get::<_, Id<ConversationId>>(1)?.0,
                temp_id: row.get(2)?,
                payload: payload(&text, sealed)?,
            };
            entries.push(LoadedEntry { command, attempts: row.get(5)? });
        }
        Ok(entries)
    }
}
