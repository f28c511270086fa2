//! The answers that back ends are writing in a lane's conversations (ADR 66). Pure.
//!
//! An open answer is a lease in memory. Its writer renews it with each write, and nobody else can claim it meanwhile.
//! It ends with the commit of its message: the writer's, or that of [`OpenAnswers::abandoned`].

use std::collections::{BTreeMap, HashMap};

use tertulia_shard_map::{ConversationId, EventId, Slot, UserId};
use tertulia_wire::{
    EventKind, EventRecord, MessageBody, Open,
    client::{AnswerDelta, AnswerInfo, AnswerStatus, StreamDelta, is_blank},
    cluster::{Action, AnswerWrite, Append, AppendFacts, Authority, LiveCall, Refusal, WriterState, erasure_temp_id},
    decode_message, encode_message,
    limits::{CONTENT_BYTES, PARTS_BYTES, STREAM_EXPIRES_MS, STREAMS_MAX},
};

use super::{
    context::CommandContext,
    rights::{APP, Relation},
    streams::new_text,
};

/// A lane takes no claim above this many open answers, which hold up to 48 KiB each.
const LANE_ANSWERS_MAX: usize = 2048;
/// After a take-over, running writers have this long to come back before others can claim their questions.
const TAKE_OVER_GRACE_MS: u64 = 3000;
const TICK_MS: u64 = 1000;
/// Readers get a delta this often although nothing is new, so that their copy does not expire.
const KEEP_ALIVE_MS: u64 = 2000;
/// An abandoned answer is dropped if it still cannot be committed after this time.
const SILENCE_MS_MAX: u64 = 4 * STREAM_EXPIRES_MS;

/// The question that a new message answers, if it is an agent's answer.
pub fn question(append: &Append) -> Option<EventId> {
    let (Action::Message { body }, Authority::App) = (&append.action, append.authority) else { return None };
    decode_message(body).ok().filter(|it| it.answer.is_some())?.reply_to
}

/// Whether an erasure has deleted this question.
pub fn is_erased(context: &CommandContext<'_, '_>, question: EventId) -> bool {
    context.details.get(context.id).is_some_and(|it| it.stored_answers.contains(&(APP, erasure_temp_id(question))))
}

/// Refuses an agent's answer if: its question's row is gone, because the answer needs that row's timer; its asker is
/// erased; or it has an approval that only the asker may decide, and the asker is a room's viewer or follower.
pub fn require_question(context: &CommandContext<'_, '_>, append: &Append) -> Result<(), Refusal> {
    let Some(id) = question(append).filter(|_| !append.is_imported()) else { return Ok(()) };
    // A reply stands in for the removed first message of a thread, but without its timer.
    let asker = (context.details.known_target(context.id, id))
        .filter(|it| (it.timer.is_some() || !(it.has_expired && it.has_replies)) && !is_erased(context, id))
        .ok_or(Refusal::NotFound)?
        .sender;
    let is_in_audience = matches!(context.conversation.relation_by_id(asker), Relation::Follower | Relation::Viewer);
    if is_in_audience && waits_only_for(append, asker) {
        return Err(Refusal::NotAllowed("a room's viewer cannot decide: name a member in `approvers`".into()));
    }
    Ok(())
}

fn waits_only_for(append: &Append, user: UserId) -> bool {
    let Action::Message { body } = &append.action else { return false };
    let answer = decode_message(body).ok().and_then(|it| it.answer);
    answer.is_some_and(|it| it.approvals.iter().any(|it| it.approvers.iter().all(|approver| *approver == user)))
}

#[derive(Default)]
pub struct OpenAnswers {
    open: BTreeMap<ConversationId, Vec<OpenAnswer>>,
    take_overs: HashMap<Slot, TakeOver>,
    ticked_at_ms: i64,
}

struct TakeOver {
    /// The end of the slot's log at the take-over. Only questions up to here can have a writer from the previous owner.
    last_entry: EventId,
    age_ms: u64,
}

struct OpenAnswer {
    slot: Slot,
    sender: UserId,
    temp_id: String,
    /// The first write, with all text and parts so far.
    written: AnswerWrite,
    /// `Writing`, `Stopping` or `Replaced`.
    state: WriterState,
    silent_ms: u64,
    pushed_at_ms: i64,
}

/// The result of a write.
#[derive(Debug, PartialEq)]
pub enum Progress {
    /// The writer goes on, and readers get this.
    Delta(StreamDelta),
    /// Readers get nothing.
    State(WriterState),
}

impl OpenAnswers {
    pub fn open_slot(&mut self, slot: Slot, last_entry: EventId) {
        self.take_overs.insert(slot, TakeOver { last_entry, age_ms: 0 });
    }

    pub fn close_slot(&mut self, slot: Slot) {
        self.open.retain(|_, open| open.iter().any(|it| it.slot != slot));
    }

    pub fn has(&self, call: &LiveCall, write: &AnswerWrite) -> bool {
        self.of(call.conversation).any(|it| it.is(call.user, write))
    }

    /// Each open answer of the conversation from its start, oldest first.
    pub fn list(&self, id: ConversationId) -> impl Iterator<Item = StreamDelta> {
        self.of(id).map(move |it| it.delta(id, 0, 0))
    }

    fn of(&self, id: ConversationId) -> impl Iterator<Item = &OpenAnswer> {
        self.open.get(&id).into_iter().flatten()
    }

    /// Whether the sender is already writing an answer for the same asker and thread. If that answer is to an older
    /// question and has `yields` set, it is marked as replaced, which asks its writer to end it.
    pub fn is_busy(&mut self, call: &LiveCall, claim: &AnswerWrite) -> bool {
        let place = |write: &AnswerWrite| write.turn.map(|turn| (turn.asker_id, write.thread));
        let open = self.open.get_mut(&call.conversation).into_iter().flatten();
        let mut is_busy = false;
        for other in open.filter(|it| it.sender == call.user && place(&it.written) == place(claim)) {
            let yields =
                other.written.turn.is_some_and(|it| it.yields) && other.written.asked_at_ms < claim.asked_at_ms;
            if yields && other.state == WriterState::Writing {
                other.state = WriterState::Replaced;
            }
            is_busy = true;
        }
        is_busy
    }

    /// The caller has checked that the store has no message for this write.
    pub fn write(
        &mut self,
        slot: Slot,
        call: &LiveCall,
        write: &AnswerWrite,
        now_ms: i64,
    ) -> Result<Progress, Refusal> {
        if !self.has(call, write) {
            self.begin(slot, call, write)?;
        }
        let mut open = self.open.get_mut(&call.conversation).into_iter().flatten();
        let answer = open.find(|it| it.is(call.user, write)).ok_or(Refusal::Internal)?;
        if answer.written.writer != write.writer || answer.is_abandoned() {
            return Ok(Progress::State(WriterState::Taken));
        }
        answer.silent_ms = 0;
        let AnswerWrite { text, parts, .. } = &mut answer.written;
        let (text_from, parts_from) = (text.len(), parts.len());
        let more_text = new_text("text", text, write.offset, &write.text, CONTENT_BYTES)?;
        let more_parts = new_text("parts", parts, write.parts_offset, &write.parts, PARTS_BYTES)?;
        text.push_str(more_text);
        parts.push_str(more_parts);
        if answer.state != WriterState::Writing {
            return Ok(Progress::State(answer.state));
        }
        if more_text.is_empty() && more_parts.is_empty() && now_ms.abs_diff(answer.pushed_at_ms) < KEEP_ALIVE_MS {
            return Ok(Progress::State(WriterState::Writing));
        }
        answer.pushed_at_ms = now_ms;
        Ok(Progress::Delta(answer.delta(call.conversation, text_from, parts_from)))
    }

    fn begin(&mut self, slot: Slot, call: &LiveCall, write: &AnswerWrite) -> Result<(), Refusal> {
        // A long answer opens its next message before it commits the full one.
        let factor = if write.claim { 1 } else { 2 };
        if self.of(call.conversation).count() >= factor * STREAMS_MAX {
            return Err(Refusal::LimitReached(format!("a conversation can have at most {STREAMS_MAX} open answers")));
        }
        let may_have_writer = self.take_overs.get(&slot).is_some_and(|it| write.question_id <= it.last_entry);
        if write.claim && may_have_writer
            || self.open.values().map(Vec::len).sum::<usize>() >= factor * LANE_ANSWERS_MAX
        {
            return Err(Refusal::Overloaded { retry_after_ms: TICK_MS });
        }
        let earlier = self.of(call.conversation).filter(|it| it.written.writer == write.writer);
        let state = earlier.map(|it| it.state).find(|it| *it != WriterState::Writing).unwrap_or(WriterState::Writing);
        self.open.entry(call.conversation).or_default().push(OpenAnswer {
            slot,
            sender: call.user,
            temp_id: write.temp_id(),
            written: AnswerWrite { text: String::new(), parts: String::new(), ..write.clone() },
            state,
            silent_ms: 0,
            pushed_at_ms: 0,
        });
        Ok(())
    }

    pub fn stop(&mut self, id: ConversationId, question: EventId, sender: Option<UserId>) {
        for answer in self.open.get_mut(&id).into_iter().flatten() {
            if answer.written.question_id == question && sender.is_none_or(|it| it == answer.sender) {
                answer.state = WriterState::Stopping;
            }
        }
    }

    /// Ends the answer whose message this is, and stops those whose question it deletes or rewords.
    pub fn committed(&mut self, event: &EventRecord) {
        let Some(open) = self.open.get_mut(&event.conversation) else { return };
        open.retain(|it| it.sender != event.sender || it.temp_id != event.temp_id);
        if let Some(erased) = event.target.filter(|it| event.sender == APP && event.temp_id == erasure_temp_id(it.id)) {
            open.retain(|it| it.written.question_id != erased.id);
        }
        let withdraws = event.kind == EventKind::Delete || event.kind == EventKind::Edit && event.sender != APP;
        if let Some(question) = event.target.filter(|_| withdraws) {
            self.stop(event.conversation, question.id, None);
        }
    }

    pub fn end_all(&mut self, id: ConversationId) {
        self.open.remove(&id);
    }

    /// Advances the time, and returns the messages to commit for writers that have vanished. Each is returned once a
    /// second until it is committed.
    ///
    /// A long gap between two calls counts as a short one: while the lane waits for its store, writers wait in its queue.
    pub fn abandoned(&mut self, now_ms: i64) -> Vec<(Slot, Append)> {
        let passed_ms = now_ms.abs_diff(self.ticked_at_ms).min(TICK_MS * 3 / 2);
        let mut abandoned = Vec::new();
        if passed_ms < TICK_MS {
            return abandoned;
        }
        self.ticked_at_ms = now_ms;
        self.take_overs.retain(|_, it| {
            let is_in_grace = it.age_ms < TAKE_OVER_GRACE_MS;
            it.age_ms += passed_ms;
            is_in_grace
        });
        self.open.retain(|id, open| {
            open.retain_mut(|it| {
                it.silent_ms += passed_ms;
                it.silent_ms < SILENCE_MS_MAX
            });
            abandoned.extend(open.iter().filter(|it| it.is_abandoned()).map(|it| (it.slot, it.interrupted(*id))));
            !open.is_empty()
        });
        abandoned
    }
}

impl OpenAnswer {
    fn is(&self, sender: UserId, write: &AnswerWrite) -> bool {
        self.sender == sender && self.written.question_id == write.question_id && self.written.index == write.index
    }

    const fn is_abandoned(&self) -> bool {
        self.silent_ms >= STREAM_EXPIRES_MS
    }

    /// The text and the parts from these bytes on.
    fn delta(&self, conversation_id: ConversationId, text_from: usize, parts_from: usize) -> StreamDelta {
        let tail = |all: &str, from| (all[..from].chars().count() as u32, all[from..].to_owned());
        let AnswerWrite { question_id, index, after, thread, .. } = self.written;
        let (offset, text) = tail(&self.written.text, text_from);
        let (parts_offset, parts) = tail(&self.written.parts, parts_from);
        StreamDelta {
            conversation_id,
            sender_id: self.sender,
            temp_id: self.temp_id.clone(),
            offset,
            text,
            // Late enough for the interrupted message to arrive first.
            expires_in_ms: STREAM_EXPIRES_MS.saturating_sub(self.silent_ms) + KEEP_ALIVE_MS + 2 * TICK_MS,
            thread,
            markdown: true,
            answer: Some(Box::new(AnswerDelta { question_id, index, after, parts_offset, parts })),
        }
    }

    fn interrupted(&self, conversation: ConversationId) -> Append {
        let AnswerWrite { question_id, index, after, asked_at_ms, thread, text, parts, .. } = self.written.clone();
        let body = MessageBody {
            content: Some(text).filter(|it| !is_blank(it)),
            reply_to: Some(question_id),
            markdown: true,
            parts: Some(parts).filter(|it| !it.is_empty()),
            answer: Some(Box::new(AnswerInfo::new(index, after, asked_at_ms, AnswerStatus::Interrupted))),
            ..MessageBody::default()
        };
        Append {
            conversation,
            direct_peer: None,
            sender: self.sender,
            authority: Authority::App,
            origin: None,
            temp_id: self.temp_id.clone(),
            action: Action::Message { body: encode_message(&body) },
            facts: Open::new(AppendFacts {
                level: body.level(),
                thread,
                on_behalf: self.sender != APP,
                ..AppendFacts::default()
            }),
        }
    }
}
