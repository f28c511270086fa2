//! Applies the engine's changes to the database.

use std::collections::BTreeSet;

use rusqlite::{Transaction, TransactionBehavior, named_params};
use tertulia_client_engine::{Change, Order, TakenEvents, WindowEnd};
use tertulia_shard_map::{ConversationId, Rev, Seq, UserId};
use tertulia_wire::client::{
    ClientEventKind, ConversationKind, ConversationRow, ConversationSettings, ErrorReply, Event, KeptConversation,
    Profile, Receipt,
};

use crate::{
    Store, StoreError,
    apply::{Alteration, catch_up},
    badge, kept,
    message::{FAILED, put},
    outbox::{SAID_AT, unseal},
    policy::policy_of,
    removal,
    sql::{Count, Id, Json, count},
    unread,
};

/// What a commit changed, for refreshing the screen.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Touched {
    /// The conversations whose messages or their status changed.
    pub conversations: BTreeSet<ConversationId>,
    /// Whether the conversation list changed: its order, a name or an unread count.
    pub list: bool,
}

impl Touched {
    pub fn is_empty(&self) -> bool {
        self.conversations.is_empty() && !self.list
    }

    pub fn conversation(&mut self, id: ConversationId) {
        self.conversations.insert(id);
        self.list = true;
    }

    pub fn merge(&mut self, other: Self) {
        self.conversations.extend(other.conversations);
        self.list |= other.list;
    }
}

impl Store {
    /// Applies the changes atomically. If this fails, discard the engine and load a new one.
    ///
    /// # Errors
    /// If the disk is full or fails, or a row contradicts the held data. In that case all rows are forgotten instead.
    pub fn commit(&mut self, changes: &[Change]) -> Result<Touched, StoreError> {
        let committed = self.try_commit(changes);
        if matches!(committed, Err(StoreError::Contradicted)) {
            self.try_commit(&[Change::ForgetRows])?;
        }
        committed
    }

    fn try_commit(&mut self, changes: &[Change]) -> Result<Touched, StoreError> {
        let user = self.user;
        let transaction = self.connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
        let mut commit = Commit { transaction: &transaction, user, touched: Touched::default() };
        for change in changes {
            commit.apply_change(change)?;
        }
        let touched = commit.touched;
        transaction.commit()?;
        Ok(touched)
    }
}

impl Store {
    /// Makes sure that a write that was reported as failed stays failed. If only its fsync failed, the commit is
    /// complete in SQLite's WAL, and the next process to open the file would recover it. Another write overwrites it
    /// there.
    pub(crate) fn overwrite_failed_commit(&self) {
        let version = self.connection.pragma_query_value(None, "user_version", |row| row.get::<_, i64>(0));
        // Rewrite the version, because SQLite skips writing an unchanged row. If this fails too, nothing more can be
        // done.
        let _ = version.and_then(|version| self.connection.pragma_update(None, "user_version", version));
    }
}

pub(crate) const fn kind_column(kind: ConversationKind) -> i64 {
    match kind {
        ConversationKind::Direct => 1,
        ConversationKind::Group => 2,
        ConversationKind::LargeGroup => 3,
    }
}

const ROW: &str = "INSERT INTO conversations (conversation_id, kind, peer_id, name, listed, joined_seq, left_seq, last_seq, newest_at_ms, \
        last_message_no, read_message_no, others_delivered_seq, others_read_seq, told_seq, told_id, told_settings_seq, kept, read_seq, follows) \
    VALUES (:id, :kind, :peer, :name, :listed, :joined, :left, :last, :newest_at_ms, :last_message_no, :read_message_no, :delivered, :read, :last, :last_id, \
        :settings_seq, :kept, :read_seq, :follows) \
    ON CONFLICT (conversation_id) DO UPDATE SET kind = excluded.kind, peer_id = excluded.peer_id, name = excluded.name, listed = excluded.listed, \
        follows = excluded.follows, doubted = 0, told_seq = excluded.told_seq, told_id = excluded.told_id, told_settings_seq = excluded.told_settings_seq, \
        kept = CASE WHEN excluded.kept ->> 'version' > coalesce(kept ->> 'version', 0) THEN excluded.kept ELSE kept END, \
        joined_seq = excluded.joined_seq, left_seq = excluded.left_seq, last_seq = excluded.last_seq, \
        newest_at_ms = max(newest_at_ms, excluded.newest_at_ms), last_message_no = max(last_message_no, excluded.last_message_no), \
        read_message_no = max(read_message_no, excluded.read_message_no), read_seq = max(read_seq, excluded.read_seq), \
        others_delivered_seq = max(others_delivered_seq, excluded.others_delivered_seq), \
        others_read_seq = max(others_read_seq, excluded.others_read_seq)";

/// Finds a stored event that has the `seq` of a row's newest event, but a different id.
const CONTRADICTED: &str = "SELECT 1 FROM messages WHERE conversation_id = ?1 AND seq = ?2 AND event_id <> ?3";

/// A failed command can still get its event, as when a moderator releases it.
const DROP_FAILED: &str = "DELETE FROM outbox WHERE conversation_id = ?1 AND temp_id = ?2 AND failed";
/// Inserts a conversation whose events have arrived before its row.
const ENSURE_CONVERSATION: &str =
    "INSERT INTO conversations (conversation_id, kind, listed) VALUES (?1, ?2, 1) ON CONFLICT DO NOTHING";

const TAKEN: &str = "UPDATE conversations SET listed = 1, first_seq = :first, held_seq = :held, last_seq = max(last_seq, :held), \
        newest_at_ms = max(newest_at_ms, :at_ms), last_message_no = max(last_message_no, :message_no), \
        name = coalesce(:name, name), left_seq = CASE WHEN :rejoined THEN NULL ELSE left_seq END \
    WHERE conversation_id = :id";

/// Marks all settings as stale by setting their `seq` to 0. They are still shown until they have been fetched again.
const REREADING: &str = "UPDATE conversations SET settings = json_set(settings, '$.seq', 0) WHERE settings IS NOT NULL; \
    UPDATE sync_state SET rereads = 0";

struct Commit<'a> {
    transaction: &'a Transaction<'a>,
    user: UserId,
    touched: Touched,
}

impl Commit<'_> {
    fn apply_change(&mut self, change: &Change) -> Result<(), StoreError> {
        match change {
            Change::Rows { rows, rev } => self.rows(rows, *rev),
            Change::ForgetRows => self.forget_rows(),
            Change::Take(taken) => self.take(taken),
            Change::DropWindow(conversation) => self.drop_window(*conversation),
            Change::BeginsAt { conversation, seq } => self.begins_at(*conversation, *seq),
            Change::Receipt(receipt) => self.receipt(receipt),
            Change::Marked { conversation, delivered, read } => self.marked(*conversation, *delivered, *read),
            Change::Acked { order, event } => self.acked(*order, event),
            Change::Settled { order } => self.settled(*order),
            Change::Attempted { order, attempts, error } => self.attempted(*order, *attempts, error.as_ref()),
            Change::Unsealed { order } => {
                unseal(self.transaction, *order)?;
                self.touch_outbox(order.0)
            }
            Change::Failed { order, error } => self.failed(*order, error),
            Change::NotifyRefused { order } => {
                kept::take_back_notify(self.transaction, order.0)?;
                self.touch_outbox(order.0)
            }
            Change::Blocks(users) => {
                self.touched.list = true;
                Ok(badge::replace_blocks(self.transaction, users)?)
            }
            Change::Profiles(profiles) => self.profiles(profiles),
            Change::Settings { conversation, settings } => self.settings(*conversation, settings),
            Change::Kept(kept) => self.kept(kept),
            Change::Cleared { conversation, seq } => {
                self.touched.conversation(*conversation);
                Ok(removal::clear(self.transaction, *conversation, *seq)?)
            }
            Change::Deleted { conversation, seq } => {
                self.touched.conversation(*conversation);
                Ok(removal::delete(self.transaction, *conversation, *seq)?)
            }
            Change::DropOutbox(conversation) => Ok(removal::drop_outbox(self.transaction, *conversation)?),
            Change::Rereading => Ok(self.transaction.execute_batch(REREADING)?),
            Change::Installation(installation) => {
                self.transaction.execute("UPDATE sync_state SET installation = ?1", [Id(*installation)])?;
                Ok(())
            }
            Change::EncryptionPolicy(policy) => {
                let set = "UPDATE sync_state SET encryption = ?1 WHERE encryption <> ?1";
                self.touched.list |= self.transaction.prepare_cached(set)?.execute([policy.as_str()])? > 0;
                Ok(())
            }
        }
    }

    fn rows(&mut self, rows: &[ConversationRow], rev: Rev) -> Result<(), StoreError> {
        let mut statement = self.transaction.prepare_cached(ROW)?;
        let mut contradicted = self.transaction.prepare_cached(CONTRADICTED)?;
        for row in rows {
            let newest = (Id(row.conversation_id), count(row.last_seq), Id(row.last_event_id));
            // A former member keeps contradicted events, being unable to fetch the history again.
            if row.left_seq.is_none() && contradicted.exists(newest)? {
                return Err(StoreError::Contradicted);
            }
            statement.execute(named_params! {
                ":id": Id(row.conversation_id), ":kind": kind_column(row.kind), ":peer": row.peer_id.map(Id), ":name": row.name,
                ":joined": count(row.joined_seq), ":left": row.left_seq.map(count), ":last": count(row.last_seq),
                ":last_id": Id(row.last_event_id), ":newest_at_ms": row.last_at_ms, ":last_message_no": count(row.last_message_no),
                ":read_message_no": Count(row.last_message_no.get().saturating_sub(row.unread)), ":read_seq": count(row.read_seq),
                ":delivered": count(row.others_delivered_seq), ":read": count(row.others_read_seq),
                ":settings_seq": count(row.settings_seq.unwrap_or_default()), ":kept": row.kept.as_ref().map(Json),
                ":listed": !row.is_unfollowed(), ":follows": row.follows,
            })?;
            badge::keep_preview(self.transaction, row)?;
            self.touched.conversation(row.conversation_id);
        }
        self.transaction.prepare_cached("UPDATE sync_state SET rev = ?1")?.execute([count(rev)])?;
        Ok(())
    }

    fn forget_rows(&mut self) -> Result<(), StoreError> {
        // Also clear a `told_id` that differs from the stored event. Otherwise the same row would confirm the window
        // and then contradict it, forever.
        self.transaction.execute_batch(
            "UPDATE conversations SET listed = 0, doubted = 1, last_seq = held_seq, last_message_no = 0, \
                 others_delivered_seq = 0, others_read_seq = 0, settings = NULL, told_settings_seq = 0, \
                 cleared_seq = 0, deleted_seq = 0, counted = NULL, \
                 kept = CASE WHEN kept ->> 'version' = 0 THEN kept END; \
             UPDATE conversations SET told_id = NULL WHERE told_id <> (SELECT event_id FROM messages m \
                 WHERE m.conversation_id = conversations.conversation_id AND m.seq = told_seq); \
             UPDATE sync_state SET rev = 0",
        )?;
        self.touched.list = true;
        Ok(())
    }

    fn take(&mut self, taken: &TakenEvents) -> Result<(), StoreError> {
        let TakenEvents { conversation, events, as_of, place } = taken;
        let Some((first, last)) = events.first().zip(events.last()).map(|(first, last)| (first.seq, last.seq)) else {
            return Ok(());
        };
        let id = *conversation;
        let kind = if id.is_direct() { ConversationKind::Direct } else { ConversationKind::Group };
        self.transaction.prepare_cached(ENSURE_CONVERSATION)?.execute((Id(id), kind_column(kind)))?;
        let mut window = self
            .transaction
            .prepare_cached("SELECT first_seq, held_seq FROM conversations WHERE conversation_id = ?1")?;
        let (held_from, held): (Count, Count) = window.query_row([Id(id)], |row| Ok((row.get(0)?, row.get(1)?)))?;
        let (held_from, held) = (Seq::from(held_from), Seq::from(held));
        for event in events {
            put(self.transaction, event, as_of.unwrap_or(event.seq))?;
            if event.sender_id == self.user {
                self.transaction.prepare_cached(DROP_FAILED)?.execute((Id(id), &event.temp_id))?;
            }
            if let Some(alteration) = Alteration::of(event, self.user) {
                alteration.apply(self.transaction, id)?;
            }
        }
        let (window_from, window_to) = match place {
            WindowEnd::After => (if held_from == Seq::ZERO { first } else { held_from }, last.max(held)),
            WindowEnd::Before => (first, held),
        };
        if let (WindowEnd::Before, Some(as_of)) = (place, as_of) {
            catch_up(self.transaction, self.user, id, (first, last), *as_of, window_to)?;
        }
        unread::count_own(self.transaction, self.user, events)?;
        let newest = events.iter().map(|event| event.message_no.get()).max().map(Count);
        let joined = |event: &&Event| {
            event.kind == ClientEventKind::Joined && event.members.iter().any(|member| member.user_id == self.user)
        };
        // History from before the user joined a group, or before a direct conversation was reopened, is not unread.
        if let Some(event) = events.iter().rfind(joined)
            && (event.first_seq.is_some() || id.is_direct())
            && event.merged.is_none()
        {
            unread::read_to(self.transaction, id, event.seq, event.message_no)?;
            let newcomer = "UPDATE conversations SET newcomer_seq = max(newcomer_seq, ?2) WHERE conversation_id = ?1";
            self.transaction.execute(newcomer, (Id(id), count(event.seq)))?;
        }
        let name = events.iter().rev().find_map(|event| event.name.as_deref());
        self.transaction.prepare_cached(TAKEN)?.execute(named_params! {
            ":first": count(window_from), ":held": count(window_to),
            ":at_ms": events.iter().map(|event| event.created_at_ms).max(), ":message_no": newest,
            ":name": if *place == WindowEnd::After { name } else { None },
            ":rejoined": *place == WindowEnd::After && events.iter().any(|event| joined(&event)), ":id": Id(id),
        })?;
        if let Some(settings) = events.iter().rev().find_map(|event| event.settings.as_deref()) {
            self.settings(id, settings)?;
        }
        self.touched.conversation(id);
        Ok(())
    }

    fn drop_window(&mut self, id: ConversationId) -> Result<(), StoreError> {
        let held = "DELETE FROM messages WHERE conversation_id = ?1 AND seq IS NOT NULL";
        self.transaction.prepare_cached(held)?.execute([Id(id)])?;
        // A restored server reuses these positions for new events, so the read marks are reset.
        let read = "UPDATE conversations SET doubted = 0, read_message_no = 0, read_seq = 0, seen_seq = 0, said_delivered_seq = 0, \
                    said_read_seq = 0, told_id = NULL WHERE conversation_id = ?1 AND doubted = 1";
        self.transaction.prepare_cached(read)?.execute([Id(id)])?;
        let window = "UPDATE conversations SET first_seq = 0, held_seq = 0, begins_at_seq = 0, newcomer_seq = 0 WHERE conversation_id = ?1";
        self.transaction.prepare_cached(window)?.execute([Id(id)])?;
        self.touched.conversation(id);
        Ok(())
    }

    fn begins_at(&mut self, id: ConversationId, seq: Seq) -> Result<(), StoreError> {
        let begins = "UPDATE conversations SET begins_at_seq = ?2 WHERE conversation_id = ?1";
        self.transaction.prepare_cached(begins)?.execute((Id(id), count(seq)))?;
        self.touched.conversation(id);
        Ok(())
    }

    fn receipt(&mut self, receipt: &Receipt) -> Result<(), StoreError> {
        let id = Id(receipt.conversation_id);
        let (delivered, read) = (count(receipt.delivered_seq), count(receipt.read_seq));
        if receipt.user_id == self.user {
            let own = "UPDATE conversations SET said_delivered_seq = max(said_delivered_seq, ?2), said_read_seq = max(said_read_seq, ?3) \
                       WHERE conversation_id = ?1";
            self.transaction.prepare_cached(own)?.execute((id, delivered, read))?;
            unread::read_to(self.transaction, receipt.conversation_id, receipt.read_seq, receipt.read_message_no)?;
        } else {
            let others = "UPDATE conversations SET others_delivered_seq = max(others_delivered_seq, ?2), \
                          others_read_seq = max(others_read_seq, ?3) WHERE conversation_id = ?1";
            self.transaction.prepare_cached(others)?.execute((id, delivered, read))?;
        }
        self.touched.conversation(receipt.conversation_id);
        Ok(())
    }

    fn marked(&mut self, id: ConversationId, delivered: Seq, read: Seq) -> Result<(), StoreError> {
        let confirm = "UPDATE conversations SET said_delivered_seq = max(said_delivered_seq, ?2), said_read_seq = max(said_read_seq, ?3) \
                    WHERE conversation_id = ?1";
        self.transaction.prepare_cached(confirm)?.execute((Id(id), count(delivered), count(read)))?;
        Ok(())
    }

    /// Stores an acknowledged command's event at once, even above a gap, so that the user's message stays visible.
    fn acked(&mut self, Order(order): Order, event: &Event) -> Result<(), StoreError> {
        let done = self.transaction.prepare_cached("DELETE FROM outbox WHERE place = ?1")?.execute([order])?;
        if done == 0 && event.sender_id != self.user {
            return Ok(());
        }
        put(self.transaction, event, event.seq)?;
        removal::drop_cleared(self.transaction, event.conversation_id)?;
        unread::count_own(self.transaction, self.user, std::slice::from_ref(event))?;
        let seen = "UPDATE conversations SET newest_at_ms = max(newest_at_ms, ?2), \
                    last_message_no = max(last_message_no, ?3) WHERE conversation_id = ?1";
        let values = (Id(event.conversation_id), event.created_at_ms, count(event.message_no));
        self.transaction.prepare_cached(seen)?.execute(values)?;
        self.transaction.prepare_cached(SAID_AT)?.execute([Id(event.conversation_id)])?;
        self.touched.conversation(event.conversation_id);
        Ok(())
    }

    fn settled(&mut self, Order(order): Order) -> Result<(), StoreError> {
        self.touch_outbox(order)?;
        let pending = "DELETE FROM messages WHERE seq IS NULL AND (conversation_id, temp_id) = \
                       (SELECT conversation_id, temp_id FROM outbox WHERE place = ?1)";
        self.transaction.prepare_cached(pending)?.execute([order])?;
        self.transaction.prepare_cached("DELETE FROM outbox WHERE place = ?1")?.execute([order])?;
        Ok(())
    }

    fn attempted(&mut self, Order(order): Order, attempts: u32, error: Option<&ErrorReply>) -> Result<(), StoreError> {
        let (code, text) = (error.map(|it| it.code.as_str()), error.map(|it| it.message.as_str()));
        let attempt = "UPDATE outbox SET attempts = ?2, error_code = ?3, error = ?4 WHERE place = ?1";
        self.transaction.prepare_cached(attempt)?.execute((order, attempts, code, text))?;
        self.touch_outbox(order)
    }

    fn failed(&mut self, Order(order): Order, error: &ErrorReply) -> Result<(), StoreError> {
        kept::refused(self.transaction, order)?;
        let failed =
            "UPDATE outbox SET failed = 1, attempts = attempts + 1, error_code = ?2, error = ?3 WHERE place = ?1";
        let code = error.moderation.as_ref().map_or(error.code.as_str(), |it| it.kind.as_str());
        self.transaction.prepare_cached(failed)?.execute((order, code, &error.message))?;
        let message = "UPDATE messages SET status = ?2 WHERE seq IS NULL AND (conversation_id, temp_id) = \
                       (SELECT conversation_id, temp_id FROM outbox WHERE place = ?1)";
        self.transaction.prepare_cached(message)?.execute((order, FAILED))?;
        self.touch_outbox(order)
    }

    fn touch_outbox(&mut self, order: i64) -> Result<(), StoreError> {
        let mut of = self.transaction.prepare_cached("SELECT conversation_id FROM outbox WHERE place = ?1")?;
        for id in of.query_map([order], |row| row.get::<_, Id<ConversationId>>(0))? {
            self.touched.conversation(id?.0);
        }
        Ok(())
    }

    fn settings(&mut self, id: ConversationId, settings: &ConversationSettings) -> Result<(), StoreError> {
        let newer = concat!(
            "UPDATE conversations SET settings = ?2, direct_key = coalesce(direct_key, ?2 ->> 'key'), \
                 encrypts = encrypts OR ?2 ->> 'encrypted' IS 1 OR (?2 ->> 'encryption_on' IS 1 AND ",
            policy_of!("?2"),
            " <> 'never') WHERE conversation_id = ?1 AND coalesce(settings ->> 'seq', 0) < ?3 AND deleted_seq < ?3"
        );
        self.transaction.prepare_cached(newer)?.execute((Id(id), Json(settings), count(settings.seq)))?;
        self.touched.conversation(id);
        Ok(())
    }

    fn kept(&mut self, KeptConversation { conversation_id, kept }: &KeptConversation) -> Result<(), StoreError> {
        let newer =
            "UPDATE conversations SET kept = ?2 WHERE conversation_id = ?1 AND coalesce(kept ->> 'version', 0) <= ?3";
        self.transaction.prepare_cached(newer)?.execute((Id(*conversation_id), Json(kept), Count(kept.version)))?;
        self.touched.conversation(*conversation_id);
        Ok(())
    }

    fn profiles(&mut self, profiles: &[Profile]) -> Result<(), StoreError> {
        let put = "INSERT INTO profiles (user_id, name, avatar_url) VALUES (?1, ?2, ?3) ON CONFLICT (user_id) DO UPDATE SET \
                   name = excluded.name, avatar_url = excluded.avatar_url WHERE name IS NOT excluded.name OR avatar_url IS NOT excluded.avatar_url";
        let mut statement = self.transaction.prepare_cached(put)?;
        for profile in profiles {
            let changed = statement.execute((Id(profile.user_id), &profile.name, &profile.avatar_url))?;
            self.touched.list |= changed > 0;
        }
        Ok(())
    }
}
