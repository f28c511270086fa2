//! Reads scheduled messages. `lane::schedule` writes them.

use tertulia_shard_map::{ConversationId, Epoch, EventId, MessageNo, Slot, UserId};
use tertulia_wire::{
    Open,
    client::ErrorCode,
    cluster::{Action, Append, AppendFacts, Authority, ScheduledAppend},
};
use tokio::time::timeout;
use tokio_postgres::Row;
use uuid::Uuid;

use crate::store::{
    REPLY_TIMEOUT, Store, StoreError,
    connections::meter::Query,
    conversation::history::{owned, owner},
    conversation_column, conversation_from, counter, event_from, slot_column, user_column, user_from,
};

/// Uses the primary key's prefix (slot, user_id).
const OF_USER: &str = concat!(
    "SELECT ",
    owner!(),
    ", s.user_id, s.conversation_id, s.temp_id, s.peer_id, s.thread_id, s.mentions_all, s.body, s.send_at_ms, s.failure, \
       s.if_last_message_no FROM (VALUES (1)) one LEFT JOIN schedule s ON s.slot = $1 AND s.user_id = $5 AND s.body IS NOT NULL \
         AND s.conversation_id = coalesce($6, s.conversation_id) ORDER BY s.send_at_ms, s.changed_at_ms, s.place"
);

impl Store {
    /// The user's scheduled messages that are neither sent nor cancelled, earliest first.
    pub async fn schedule(
        &self,
        slot: Slot,
        epoch: Epoch,
        user: UserId,
        conversation: Option<ConversationId>,
    ) -> Result<Vec<ScheduledAppend>, StoreError> {
        let (claim, user, conversation) =
            (self.claim(slot, epoch), user_column(user), conversation.map(conversation_column));
        let rows = self.ask(Query::Schedule, OF_USER, &claim.and(&[&user, &conversation])).await?;
        match owned(&rows)?.try_get::<_, Option<Uuid>>("user_id")? {
            Some(_) => rows.iter().map(scheduled).collect(),
            None => Ok(Vec::new()),
        }
    }

    /// When each of these slots has a message due next.
    pub async fn next_scheduled(&self, slots: &[(Slot, Epoch)]) -> Result<Vec<Option<i64>>, StoreError> {
        let slots: Vec<i32> = slots.iter().map(|(slot, _)| slot_column(*slot)).collect();
        let client = self.loader().await?;
        let rows = timeout(REPLY_TIMEOUT, client.query("SELECT next_scheduled($1)", &[&slots])).await;
        rows.map_err(|_| StoreError::Unavailable(None))??.iter().map(|row| Ok(row.try_get(0)?)).collect()
    }
}

/// The facts that a scheduled message is stored with.
pub(in crate::store) struct KeptFacts {
    pub thread: Option<EventId>,
    pub mentions_all: bool,
    pub if_last_message_no: Option<MessageNo>,
}

impl KeptFacts {
    /// `None` if `facts` has a value that cannot be stored. All fields are listed, so that a new one causes a compile
    /// error here.
    pub fn of(facts: AppendFacts) -> Option<Self> {
        let AppendFacts {
            thread,
            mentions_all,
            if_last_message_no,
            silent,
            // Not stored: the level check and masking happen when the message is scheduled.
            level: _,
            written: _,
            // Not stored: these are decided when the message is sent.
            treatment: _,
            on_behalf: _,
            people: _,
            first_user: _,
            // Not stored: the sender is not present when the message is sent.
            seen_seq: _,
            // These do not apply to a user's own message.
            unwilling: _,
            former_ids: _,
            inviter_is_barred: _,
            introduces: _,
            held_at_ms: _,
            locks_ban: _,
            reaction_of: _,
            withdrawal: _,
            removes_messages: _,
            settings: _,
            default_history: _,
            imported_timer: _,
            imported_keeps_unread: _,
        } = facts;
        (!silent).then_some(Self { thread, mentions_all, if_last_message_no })
    }
}

pub(in crate::store) fn scheduled(row: &Row) -> Result<ScheduledAppend, StoreError> {
    let thread = row.try_get::<_, Option<Uuid>>("thread_id")?.map(event_from);
    let mentions_all = row.try_get("mentions_all")?;
    let if_last_message_no = row.try_get::<_, Option<i64>>("if_last_message_no")?.map(|it| MessageNo::new(counter(it)));
    let append = Append {
        conversation: conversation_from(row.try_get("conversation_id")?),
        direct_peer: row.try_get::<_, Option<Uuid>>("peer_id")?.map(user_from),
        sender: user_from(row.try_get("user_id")?),
        authority: Authority::Member,
        origin: None,
        temp_id: row.try_get("temp_id")?,
        action: Action::Message { body: row.try_get::<_, Vec<u8>>("body")?.into() },
        facts: Open::new(AppendFacts { thread, mentions_all, if_last_message_no, ..AppendFacts::default() }),
    };
    let code = |text: &str| ErrorCode::ALL.into_iter().find(|it| it.as_str() == text).unwrap_or(ErrorCode::Internal);
    let failed = row.try_get::<_, Option<&str>>("failure")?.map(code);
    Ok(ScheduledAppend { append, send_at_ms: row.try_get("send_at_ms")?, failed })
}
