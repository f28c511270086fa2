//! The user's own state of conversations: the server's version, overlaid with unsent changes.
//!
//! The unsent changes of a conversation are merged into one outbox entry, which has an empty `temp_id`.

use rusqlite::{Connection, OptionalExtension, Row, Transaction, TransactionBehavior, types::FromSqlError};
use tertulia_client_engine::{Order, OutboxCommand, Payload};
use tertulia_shard_map::ConversationId;
use tertulia_wire::client::{Command, ConversationKind, ErrorCode, ErrorReply, KeepConversation, Kept, ThreadMark};

use crate::{
    EnqueueError, Store, StoreError,
    commit::kind_column,
    outbox::{from_text, to_text},
    removal,
    sql::{Id, Json},
};

const ENSURE_CONVERSATION: &str =
    "INSERT INTO conversations (conversation_id, kind, listed) VALUES (?1, ?2, 0) ON CONFLICT DO NOTHING";
const OWN_DRAFT: &str = "UPDATE conversations SET own_draft = nullif(?2, '') WHERE conversation_id = ?1";
const WAIT: &str = "INSERT INTO outbox (conversation_id, temp_id, command, sealed) VALUES (?1, '', ?2, 1)";
const WAITING: &str = "SELECT command FROM outbox WHERE conversation_id = ?1 AND temp_id = ''";
const REPLACE: &str = "UPDATE outbox SET command = ?2 WHERE conversation_id = ?1 AND temp_id = ''";

/// Which of the user's devices get a draft.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Drafts {
    AllDevices,
    /// For an encrypted conversation, whose drafts the server must not read.
    ThisDevice,
}

impl Store {
    pub(crate) fn change_kept(
        &mut self,
        mut keep: KeepConversation,
        drafts: Drafts,
    ) -> Result<OutboxCommand, EnqueueError> {
        keep.validate().map_err(EnqueueError::Invalid)?;
        let conversation = keep.conversation_id;
        let transaction = self.connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
        ensure_conversation(&transaction, conversation)?;
        if let Some(seq) = keep.change.cleared_seq {
            let newest = removal::newest(&transaction, conversation)?;
            if seq > newest {
                let reason = format!("`cleared_seq`: expected at most the newest `seq`, {newest}, got {seq}");
                return Err(EnqueueError::Invalid(ErrorReply::new(ErrorCode::BadRequest, reason)));
            }
            // Clearing also marks the messages as read, so report the unreadable ones first.
            crate::unreadable::report_passed(&transaction, conversation, seq)?;
            removal::clear(&transaction, conversation, seq)?;
        }
        if let Some(draft) = &mut keep.change.draft {
            let own = (drafts == Drafts::ThisDevice).then(|| std::mem::take(draft));
            transaction.execute(OWN_DRAFT, (Id(conversation), own))?;
        }
        if let Some(earlier) = take(&transaction, "conversation_id", Id(conversation))? {
            keep.change.cleared_seq = keep.change.cleared_seq.max(earlier.change.cleared_seq);
            keep.change = keep.change.after(earlier.change);
            ThreadMark::merge(&mut keep.threads_read, &earlier.threads_read);
        }
        let command = Box::new(Command::Keep(keep));
        transaction.execute(WAIT, (Id(conversation), to_text(&command)))?;
        let order = Order(transaction.last_insert_rowid());
        transaction.commit()?;
        Ok(OutboxCommand { order, conversation, temp_id: String::new(), payload: Payload::Ready(command) })
    }

    /// Moves an unsent draft out of the outbox, so that only this device has it. The queued command then clears the
    /// server's draft.
    ///
    /// # Errors
    /// If the database fails.
    pub fn withhold_draft(&mut self, conversation: ConversationId) -> Result<(), StoreError> {
        let transaction = self.connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
        let waiting = transaction.query_row(WAITING, [Id(conversation)], |row| row.get(0)).optional()?;
        let Some(mut keep) = command(waiting)? else { return Ok(()) };
        if let Some(draft) = keep.change.draft.as_mut().map(std::mem::take).filter(|draft| !draft.is_empty()) {
            transaction.execute(OWN_DRAFT, (Id(conversation), draft))?;
            transaction.execute(REPLACE, (Id(conversation), to_text(&Command::Keep(keep))))?;
        }
        transaction.commit()?;
        Ok(())
    }
}

/// Inserts a missing conversation, without showing it in the list.
pub fn ensure_conversation(connection: &Connection, conversation: ConversationId) -> rusqlite::Result<()> {
    let kind = if conversation.is_direct() { ConversationKind::Direct } else { ConversationKind::Group };
    connection.execute(ENSURE_CONVERSATION, (Id(conversation), kind_column(kind))).map(drop)
}

/// Handles a refused change of kept state. It stays on this device until the server has a newer one, because the
/// conversation may not exist yet.
pub fn refused(transaction: &Transaction<'_>, order: i64) -> Result<(), StoreError> {
    let Some(keep) = take(transaction, "place", order)? else { return Ok(()) };
    let id = Id(keep.conversation_id);
    let stored = "SELECT kept FROM conversations WHERE conversation_id = ?1";
    let Json(mut kept) = transaction.query_row(stored, [id], |row| row.get::<_, Json<Kept>>(0))?;
    kept.apply(&keep.change, &keep.threads_read);
    transaction.execute("UPDATE conversations SET kept = ?2 WHERE conversation_id = ?1", (id, Json(kept)))?;
    Ok(())
}

/// Removes a refused `notify` from a waiting change.
pub fn take_back_notify(transaction: &Transaction<'_>, order: i64) -> Result<(), StoreError> {
    let waiting = transaction.query_row("SELECT command FROM outbox WHERE place = ?1", [order], |row| row.get(0));
    if let Some(mut keep) = command(waiting.optional()?)? {
        keep.change.notify = None;
        transaction.execute(REPLACE, (Id(keep.conversation_id), to_text(&Command::Keep(keep))))?;
    }
    Ok(())
}

/// The state to show, from a row with `kept`, `own_draft` and the pending command as `keeping`.
pub fn shown(row: &Row<'_>) -> rusqlite::Result<Kept> {
    let Json(mut kept) = row.get::<_, Json<Kept>>("kept")?;
    if let Some(keep) = command(row.get("keeping")?).map_err(FromSqlError::other)? {
        kept.apply(&keep.change, &keep.threads_read);
    }
    if let Some(draft) = row.get("own_draft")? {
        kept.draft = draft;
    }
    Ok(kept)
}

fn take(
    connection: &Connection,
    by: &str,
    value: impl rusqlite::ToSql,
) -> Result<Option<KeepConversation>, StoreError> {
    let take = format!("DELETE FROM outbox WHERE {by} = ?1 AND temp_id = '' RETURNING command");
    command(connection.query_row(&take, [value], |row| row.get(0)).optional()?)
}

fn command(text: Option<String>) -> Result<Option<KeepConversation>, StoreError> {
    match text.as_deref().map(from_text).transpose()? {
        Some(Command::Keep(keep)) => Ok(Some(keep)),
        _ => Ok(None),
    }
}
