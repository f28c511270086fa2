//! The append path's group commit, which writes a whole batch in one round trip.

use tertulia_connect::sql;
use tertulia_shard_map::{ConversationId, DirectPair, Epoch, EventId, Seq, Slot, UserId};
use tertulia_wire::{EventKind, EventRecord, Open, Role, client::ConversationSettings, cluster::Standing};
use tokio_postgres::{error::SqlState, types::ToSql};

use super::{JournalStep, LaneConnection, StoreError, WrittenExpiry, WrittenPast, collect, fence_columns};
use crate::store::{Consumer, MemberKey, column, conversation_column, event_column, slot_column, user_column};

pub(super) const STATEMENT: &str = "SELECT commit_events($1,$2,$3,$4,$5,$6, $7,$8,$9,$10,$11,$12,$13,$14,$15,$16, \
     $17,$18,$19,$20,$21,$22, $23,$24,$25,$26,$27,$28,$29,$30,$31,$32,$33,$34,$35, $36,$37,$38,$39,$40,$41, \
     $42,$43,$44,$45,$46,$47,$48,$49, $50,$51,$52, $53,$54), \
     CASE WHEN $55::bool IS NOT NULL THEN commit_journal($1, $2, $55, $56, $57, $58,$59,$60,$61,$62,$63,$64) END";

/// The fast path for a batch of only new messages, as most are. A unique index rejects duplicates.
pub(super) const MESSAGES: &str = sql!(
    "INSERT INTO event (slot, conversation_id, seq, id, message_no, kind, sender_id, created_at_ms, \
         temp_id, payload_hash, body, on_behalf, keeps_unread, reply_count, voter_count) \
     SELECT e.*, CASE WHEN e.kind = @message THEN 0 END, CASE WHEN e.kind = @message THEN 0 END FROM check_fence($1, $2, $3, $4, $5, $6) fence, \
         unnest($7::int[], $8::uuid[], $9::bigint[], $10::uuid[], $11::bigint[], $12::smallint[], $13::uuid[], $14::bigint[], \
             $15::text[], $16::bigint[], $17::bytea[], $18::bool[], $19::bool[]) AS e (slot, conversation, seq, id, message_no, kind)"
);

/// A conversation that is new, or whose name, settings, size or number of members changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WrittenConversation {
    pub slot: Slot,
    pub id: ConversationId,
    pub kind: WrittenKind,
    pub members: u64,
    pub created_by: UserId,
    pub created_at_ms: i64,
    pub settings: Open<ConversationSettings>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum WrittenKind {
    Direct(DirectPair),
    Group { name: String, large: bool },
}

/// The new state of a membership.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WrittenMember {
    pub slot: Slot,
    pub conversation: ConversationId,
    pub user: UserId,
    pub role: Role,
    pub joined_seq: Seq,
    pub left_seq: Option<Seq>,
    /// Set for a room's follower.
    pub follows_until_ms: Option<i64>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewEvent {
    pub slot: Slot,
    pub record: EventRecord,
    pub payload_hash: i64,
    /// The sender may never have been a member, so exports and erasures need another way to find the event.
    pub is_by_outsider: bool,
}

impl NewEvent {
    /// The event's flags as the bit mask that the SQL function `commit_events` expects.
    fn flags(&self) -> i16 {
        i16::from(!self.record.is_reading())
            + 2 * i16::from(self.record.is_silent())
            + 4 * i16::from(self.is_by_outsider)
            + 8 * i16::from(self.record.keeps_unread())
    }
}

/// A reaction that was added or removed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WrittenReaction {
    pub slot: Slot,
    pub conversation: ConversationId,
    pub message_seq: Seq,
    pub user: UserId,
    pub emoji: String,
    pub change: tertulia_wire::ReactionChange,
}

/// A poll that has got its first vote, or was closed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WrittenPoll {
    pub slot: Slot,
    pub conversation: ConversationId,
    pub seq: Seq,
    /// `None` if the message's reaction counts are no longer valid as the poll's result.
    pub is_closed: Option<bool>,
}

/// The new state of a member's watermarks and block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WrittenStanding {
    pub slot: Slot,
    pub conversation: ConversationId,
    /// The standing's id in the slot's log.
    pub id: EventId,
    pub standing: Standing,
}

impl WrittenStanding {
    pub const fn member(&self) -> MemberKey {
        MemberKey { slot: self.slot, conversation: self.conversation, user: self.standing.user }
    }

    /// Raises the watermarks to those of `older`, which can be higher if the member has left and rejoined.
    #[must_use]
    pub fn at_least(mut self, older: Self) -> Self {
        let (own, older) = (&mut self.standing, older.standing);
        own.delivered_seq = own.delivered_seq.max(older.delivered_seq);
        own.read_seq = own.read_seq.max(older.read_seq);
        own.read_message_no = own.read_message_no.max(older.read_message_no);
        self
    }
}

/// One group commit. At most one entry for each conversation, member and standing.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct AppendBatch {
    /// The distinct slots that the batch touches, each with the epoch that the fence must have.
    pub slots: Vec<(Slot, Epoch)>,
    pub conversations: Vec<WrittenConversation>,
    pub members: Vec<WrittenMember>,
    pub events: Vec<NewEvent>,
    pub reactions: Vec<WrittenReaction>,
    pub polls: Vec<WrittenPoll>,
    pub standings: Vec<WrittenStanding>,
    /// The conversations in which one of `standings` blocks or unblocks.
    pub block_changes: Vec<ConversationId>,
    pub journal: Option<JournalStep>,
    /// The positions of the consumers of slots' logs.
    pub cursors: Vec<(Slot, Consumer, EventId)>,
    /// One for each conversation that has its own retention rules, or an event with a timer.
    pub expiries: Vec<WrittenExpiry>,
    pub pasts: Vec<WrittenPast>,
}

impl AppendBatch {
    /// A batch that only touches slots is not empty: committing it confirms their ownership.
    pub fn is_empty(&self) -> bool {
        self.slots.is_empty() && self.journal.is_none()
    }

    /// The standings to write to the `member` table rather than to the journal.
    pub fn written_standings(&self) -> &[WrittenStanding] {
        self.journal.as_ref().map_or(&self.standings, |step| &step.written)
    }

    pub fn followers(&self) -> impl Iterator<Item = &WrittenMember> {
        self.members.iter().filter(|it| it.follows_until_ms.is_some())
    }

    /// A deleted message can leave edits and reactions for retention's sweeper to empty.
    pub fn deletions(&self) -> impl Iterator<Item = &NewEvent> {
        let is_deletion = |kind: EventKind| kind.behind_shadow().unwrap_or(kind) == EventKind::Delete;
        self.events.iter().filter(move |event| event.record.target.is_some() && is_deletion(event.record.kind))
    }

    pub(super) fn has_rare_parts(&self) -> bool {
        !self.pasts.is_empty() || !self.polls.is_empty() || self.followers().next().is_some()
    }

    /// Whether the batch has only plain messages, or writes nothing at all. [`MESSAGES`] can write it then.
    fn has_messages_alone(&self) -> bool {
        let Self {
            slots: _,
            conversations,
            members,
            events,
            reactions,
            polls,
            standings,
            block_changes: _,
            journal,
            cursors,
            expiries,
            pasts,
        } = self;
        let has_others = !conversations.is_empty()
            || !members.is_empty()
            || !reactions.is_empty()
            || !polls.is_empty()
            || !standings.is_empty()
            || journal.is_some()
            || !cursors.is_empty()
            || !pasts.is_empty()
            || !expiries.is_empty();
        !has_others
            && events
                .iter()
                .all(|event| event.record.target.is_none() && !event.record.is_silent() && !event.is_by_outsider)
    }
}

impl LaneConnection {
    pub async fn append(&mut self, batch: &AppendBatch) -> Result<(), StoreError> {
        if batch.has_messages_alone() {
            if batch.events.is_empty() {
                return self.confirm(&batch.slots).await;
            }
            return match self.append_messages(batch).await {
                Err(StoreError::Rejected(error)) if error.code() == Some(&SqlState::UNIQUE_VIOLATION) => {
                    Err(StoreError::Duplicate)
                }
                appended => appended,
            };
        }
        let (slots, epochs) = fence_columns(&batch.slots);
        let AppendBatch { conversations, members, events, reactions, cursors, .. } = batch;
        let (standings, no_step) = (batch.written_standings(), JournalStep::default());
        let JournalStep { added, keys, trimmed, .. } = batch.journal.as_ref().unwrap_or(&no_step);
        let ((node, incarnation), lane, token) = (self.store.writer_columns(), self.id.0, self.token);
        let pair = |kind: &WrittenKind, of: fn(DirectPair) -> UserId| match kind {
            WrittenKind::Direct(pair) => Some(user_column(of(*pair))),
            WrittenKind::Group { .. } => None,
        };
        let name = |kind: &'_ WrittenKind| match kind {
            WrittenKind::Direct(_) => None,
            WrittenKind::Group { name, .. } => Some(name.clone()),
        };
        let params: [&(dyn ToSql + Sync); 64] = [
            &node,
            &lane,
            &incarnation,
            &token,
            &slots,
            &epochs,
            &collect(conversations, |c| slot_column(c.slot)),
            &collect(conversations, |c| conversation_column(c.id)),
            &collect(conversations, |c| if matches!(c.kind, WrittenKind::Direct(_)) { DIRECT } else { GROUP }),
            &collect(conversations, |c| pair(&c.kind, DirectPair::lo)),
            &collect(conversations, |c| pair(&c.kind, DirectPair::hi)),
            &collect(conversations, |c| name(&c.kind)),
            &collect(conversations, |c| column(c.members)),
            &collect(conversations, |c| matches!(c.kind, WrittenKind::Group { large: true, .. })),
            &collect(conversations, |c| user_column(c.created_by)),
            &collect(conversations, |c| c.created_at_ms),
            &collect(members, |m| slot_column(m.slot)),
            &collect(members, |m| conversation_column(m.conversation)),
            &collect(members, |m| user_column(m.user)),
            &collect(members, |m| i16::from(u8::from(m.role))),
            &collect(members, |m| column(m.joined_seq.get())),
            &collect(members, |m| m.left_seq.map(|seq| column(seq.get()))),
            &collect(events, |e| slot_column(e.slot)),
            &collect(events, |e| conversation_column(e.record.conversation)),
            &collect(events, |e| column(e.record.seq.get())),
            &collect(events, |e| event_column(e.record.id)),
            &collect(events, |e| column(e.record.message_no.get())),
            &collect(events, |e| i16::from(u8::from(e.record.kind))),
            &collect(events, |e| user_column(e.record.sender)),
            &collect(events, |e| e.record.created_at_ms),
            &collect(events, |e| e.record.temp_id.as_str()),
            &collect(events, |e| e.payload_hash),
            &collect(events, |e| e.record.target.map(|target| column(target.seq.get()))),
            &collect(events, |e| e.record.target.map(|target| event_column(target.id))),
            &collect(events, |e| &e.record.body[..]),
            &collect(reactions, |r| slot_column(r.slot)),
            &collect(reactions, |r| conversation_column(r.conversation)),
            &collect(reactions, |r| column(r.message_seq.get())),
            &collect(reactions, |r| user_column(r.user)),
            &collect(reactions, |r| r.emoji.as_str()),
            &collect(reactions, |r| r.change == tertulia_wire::ReactionChange::Add),
            &collect(standings, |s| slot_column(s.slot)),
            &collect(standings, |s| conversation_column(s.conversation)),
            &collect(standings, |s| user_column(s.standing.user)),
            &collect(standings, |s| event_column(s.id)),
            &collect(standings, |s| column(s.standing.delivered_seq.get())),
            &collect(standings, |s| column(s.standing.read_seq.get())),
            &collect(standings, |s| column(s.standing.read_message_no.get())),
            &collect(standings, |s| s.standing.blocks_peer),
            &collect(cursors, |k| slot_column(k.0)),
            &collect(cursors, |k| k.1.as_str()),
            &collect(cursors, |k| event_column(k.2)),
            &collect(conversations, |c| c.settings.bytes()),
            &collect(events, NewEvent::flags),
            &batch.journal.as_ref().map(|step| step.applies_all),
            &collect(trimmed, |key| event_column(*key)),
            &collect(keys, |key| event_column(*key)),
            &collect(added, |s| slot_column(s.slot)),
            &collect(added, |s| conversation_column(s.conversation)),
            &collect(added, |s| user_column(s.standing.user)),
            &collect(added, |s| event_column(s.id)),
            &collect(added, |s| column(s.standing.delivered_seq.get())),
            &collect(added, |s| column(s.standing.read_seq.get())),
            &collect(added, |s| column(s.standing.read_message_no.get())),
        ];
        if !batch.expiries.is_empty() || batch.has_rare_parts() {
            // Boxed, so that this rare path does not enlarge the future of every batch.
            return Box::pin(self.append_expiring(batch, &params)).await;
        }
        let open = self.open.as_ref().ok_or(StoreError::Unavailable(None))?;
        self.run("append", &open.append, &params).await
    }

    async fn append_messages(&self, batch: &AppendBatch) -> Result<(), StoreError> {
        let (slots, epochs) = fence_columns(&batch.slots);
        let (node, incarnation) = self.store.writer_columns();
        let events = &batch.events;
        let params: [&(dyn ToSql + Sync); 19] = [
            &node,
            &self.id.0,
            &incarnation,
            &self.token,
            &slots,
            &epochs,
            &collect(events, |e| slot_column(e.slot)),
            &collect(events, |e| conversation_column(e.record.conversation)),
            &collect(events, |e| column(e.record.seq.get())),
            &collect(events, |e| event_column(e.record.id)),
            &collect(events, |e| column(e.record.message_no.get())),
            &collect(events, |e| i16::from(u8::from(e.record.kind))),
            &collect(events, |e| user_column(e.record.sender)),
            &collect(events, |e| e.record.created_at_ms),
            &collect(events, |e| e.record.temp_id.as_str()),
            &collect(events, |e| e.payload_hash),
            &collect(events, |e| &e.record.body[..]),
            &collect(events, |e| !e.record.is_reading()),
            &collect(events, |e| e.record.keeps_unread()),
        ];
        let open = self.open.as_ref().ok_or(StoreError::Unavailable(None))?;
        self.run("append", &open.messages, &params).await
    }
}

/// The values of the column `conversation.kind`.
pub const DIRECT: i16 = 1;
pub const GROUP: i16 = 2;
