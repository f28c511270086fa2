//! A lane's cache of its conversations, and the decision on each command. Pure: the driver reads and writes the store.
//!
//! The cache may safely be stale. The fence rejects an old epoch, and a unique index rejects a used seq or a duplicate.
//! Stale entries are dropped and reloaded.

mod acknowledgements;
mod pairs;
mod wanted;

use std::collections::{BTreeMap, HashMap};

use tertulia_runtime::config::ConversationsConfig;
use tertulia_shard_map::{ConversationId, DirectPair, Epoch, EventId, Generations, Seq, Slot};
use tertulia_wire::cluster::{Action, Append, CallReply, GroupSize, Refusal};

use self::acknowledgements::appended_whole;
pub use self::acknowledgements::{answer_duplicate, appended};
use super::{
    Request,
    details::Details,
    draft::Draft,
    hash::check,
    rules::{
        self,
        answers::OpenAnswers,
        context::{CommandContext, Decision, Due, Moment, OwnedSlot},
        conversation::{Conversation, Existence, Kind, Member, Recent},
        deletion, followers, listeners, live, standing,
        streams::Streams,
    },
};
use crate::store::{AppendBatch, Audience, StoredConversation, TakenSlot};

/// The capacity of each generation of a lane's conversation cache. Groups weigh more than one.
const CONVERSATIONS: usize = 32 * 1024;

pub struct Log {
    slots: HashMap<Slot, OwnedSlot>,
    conversations: Generations<ConversationId, Conversation>,
    /// A group with more members than this becomes large, permanently.
    fanout_limit: u64,
    /// The events of the current batch whose text moderation has masked.
    masked: Vec<EventId>,
    config: ConversationsConfig,
    streams: Streams,
    answers: OpenAnswers,
}

impl Log {
    pub fn new(fanout_limit: u64) -> Self {
        Self {
            slots: HashMap::new(),
            conversations: Generations::in_rounds(CONVERSATIONS),
            fanout_limit,
            masked: Vec::new(),
            config: ConversationsConfig::default(),
            streams: Streams::default(),
            answers: OpenAnswers::default(),
        }
    }

    /// Sets which conversations users may start.
    #[must_use]
    pub fn configured(self, config: ConversationsConfig) -> Self {
        Self { config, ..self }
    }

    pub fn open_slot(&mut self, taken: &TakenSlot) {
        self.close_slot(taken.slot);
        self.answers.open_slot(taken.slot, taken.last_entry);
        self.slots.insert(
            taken.slot,
            OwnedSlot { epoch: taken.epoch, last_entry: taken.last_entry, committed: taken.last_entry },
        );
    }

    pub fn close_slot(&mut self, slot: Slot) {
        // Only open slots have cached state, so skip the scan otherwise.
        if self.slots.remove(&slot).is_some() {
            self.conversations.retain(|_, conversation| conversation.slot != slot);
            self.streams.close_slot(slot);
            self.answers.close_slot(slot);
        }
    }

    /// Call this at least twice a second: see [`OpenAnswers::abandoned`].
    pub(super) fn abandoned_answers(&mut self, now_ms: i64) -> Vec<(Slot, Append)> {
        self.answers.abandoned(now_ms)
    }

    pub fn epoch(&self, slot: Slot) -> Option<Epoch> {
        self.slots.get(&slot).map(|owned| owned.epoch)
    }

    pub fn last_entry(&self, slot: Slot) -> Option<EventId> {
        self.slots.get(&slot).map(|owned| owned.last_entry)
    }

    /// The creation time of a cached conversation. `None` if it has no event.
    pub(super) fn created_at_ms(&self, id: ConversationId) -> Option<i64> {
        self.conversations.peek(&id).filter(|it| it.last_seq.get() > 0).map(|it| it.created_at_ms)
    }

    /// Who reads a conversation's tail from `first` on. `None` if it may have readers who are not cached, or who see less.
    pub(super) fn audience(&self, id: ConversationId, first: Seq) -> Option<Audience> {
        let conversation = self.conversations.peek(&id).filter(|it| !it.is_large() && it.followers.is_none())?;
        let sees_all =
            |(user, it): (_, &Member)| (it.joined_seq <= first && it.past.cleared_seq < first).then_some(user);
        let mut members: Vec<_> = conversation.present().map(sees_all).collect::<Option<_>>()?;
        members.sort_unstable();
        let name = match &conversation.kind {
            Kind::Direct(_) => None,
            Kind::Group { name, .. } => Some(name.clone()),
        };
        Some(Audience { members, name, settings: conversation.settings.clone() })
    }

    pub fn open_slots(&self) -> Vec<Slot> {
        self.slots.keys().copied().collect()
    }

    /// Finds a slot whose stored log ends before its last known commit, which means that the store has lost data.
    pub fn lost(&self, ends: &[(Slot, EventId)]) -> Option<Slot> {
        let is_lost = |(slot, end): &&(Slot, EventId)| self.slots.get(slot).is_some_and(|owned| owned.committed > *end);
        ends.iter().find(is_lost).map(|(slot, _)| *slot)
    }

    pub(super) fn has(&self, id: ConversationId) -> bool {
        self.conversations.contains(&id)
    }

    /// Evicts conversations that were not used recently. Call it before [`want`](Self::want) for a batch's commands.
    pub fn make_room(&mut self) {
        self.conversations.make_room();
    }

    /// Bounds what is cached of one conversation. Call it after a batch with its commands.
    pub(super) fn make_room_in(&mut self, id: ConversationId) {
        if !id.is_direct()
            && let Some(conversation) = self.conversations.get_mut(&id)
        {
            conversation.make_room();
        }
    }

    pub fn load(&mut self, slot: Slot, stored: StoredConversation) {
        let id = stored.id;
        let conversation = Conversation::stored(slot, stored);
        let weight = conversation.weight();
        self.conversations.insert_weighed(id, conversation, weight);
    }

    /// Decides all commands, in order, and drafts the batch of those to commit. The cache is updated at once, so the
    /// batch must be [`confirm`](Self::confirm)ed or [`forget`](Self::forget)ten before the next.
    pub fn assign(
        &mut self,
        commands: &[(Slot, &Request)],
        details: &mut Details,
        mut moment: Moment<'_>,
    ) -> (Vec<Decision>, Draft) {
        self.masked.clear();
        self.streams.sweep(moment.now_ms);
        let mut draft = Draft::default();
        let decisions = commands
            .iter()
            .map(|&(slot, request)| {
                let decision = match request {
                    Request::Import(import) => self.import(import, &mut draft, details, &mut moment),
                    _ => self.decide(slot, request, moment.now_ms, &mut draft, details, &mut moment),
                };
                decision.unwrap_or_else(Decision::Refuse)
            })
            .collect();
        (decisions, draft)
    }

    pub(super) fn decide(
        &mut self,
        slot: Slot,
        request: &Request,
        at_ms: i64,
        draft: &mut Draft,
        details: &mut Details,
        moment: &mut Moment<'_>,
    ) -> Result<Decision, Refusal> {
        let owned = self.slots.get_mut(&slot).ok_or(Refusal::NotServing)?;
        if let Request::Append(append) = request {
            if let Err(refusal) = check(append) {
                return Ok(Decision::Reject(refusal));
            }
            if draft.keys.contains(&(append.conversation, append.sender, append.temp_id.clone())) {
                return Ok(Decision::Later);
            }
        }
        let id = request.conversation();
        let is_new = !self.conversations.contains(&id);
        if is_new {
            let Some(kind) = provisional(request)? else { return absent(request) };
            let conversation = Conversation::provisional(slot, kind, request.user(), at_ms);
            self.conversations.insert(id, conversation);
        }
        let mut conversation = self.conversations.get_mut(&id).ok_or(Refusal::Internal)?;
        if let Some(pair) = conversation.keyed_pair() {
            let Some(keyed) = pairs::with_block(&mut self.conversations, id, pair) else { return Ok(Decision::Later) };
            conversation = keyed;
        }
        if conversation.is_deleted()
            && let Some(decision) = deletion::guard(request)
        {
            return Ok(decision);
        }
        let mut context = CommandContext {
            slot,
            id,
            conversation,
            draft: &mut *draft,
            details,
            moment,
            at_ms,
            fanout_limit: self.fanout_limit,
            config: self.config,
            owned,
        };
        let decision = match request {
            Request::Append(append) => match rules::decide(&mut context, append) {
                // The caller repeats the command, so the store need not be asked whether this is a retry.
                Err(refusal @ (Refusal::NeedsPeople | Refusal::NeedsMembers(_))) => Ok(Decision::Reject(refusal)),
                other => other,
            },
            Request::Mark(mark) => standing::mark(&mut context, mark),
            Request::Block(block) => standing::block(&mut context, block),
            Request::Follow(change) => followers::decide(&mut context, change),
            Request::Choose(choice) => listeners::choose(&mut context, choice.user, choice.notify),
            Request::SkipUnread(skip) => listeners::skip_unread(&mut context, skip.user, skip.up_to),
            Request::Typing(typing) => Ok(standing::typing(&mut context, typing)),
            Request::Live(call) => live::decide(&context, &mut self.streams, &mut self.answers, call),
            Request::Import(_) => Err(Refusal::Internal),
        };
        // Drop the provisional conversation if the command did not create it.
        if is_new && !(matches!(decision, Ok(Decision::Commit(_))) && draft.creates(id)) {
            self.conversations.remove(&id);
        }
        if let (Request::Append(append), Ok(Decision::Commit(Due::Event(index)))) = (request, &decision)
            && append.written().is_some()
        {
            let record = &draft.batch.events[*index].record;
            self.masked.push(record.id);
            return Ok(Decision::Commit(Due::Answer(CallReply::Append(appended_whole(record)))));
        }
        decision
    }

    /// Updates the cache after the batch was committed.
    pub fn confirm(&mut self, batch: &AppendBatch) {
        let events = batch.events.iter().map(|event| (event.slot, event.record.id));
        for (slot, id) in events.chain(batch.standings.iter().map(|standing| (standing.slot, standing.id))) {
            if let Some(owned) = self.slots.get_mut(&slot) {
                owned.committed = owned.committed.max(id);
            }
        }
        for written in &batch.conversations {
            if let Some(conversation) = self.conversations.get_mut(&written.id) {
                conversation.existence = Existence::Stored;
                if conversation.is_deleted() {
                    self.streams.end_all(written.id);
                    self.answers.end_all(written.id);
                }
            }
            self.conversations.reweigh(&written.id, Conversation::weight);
        }
        for follower in batch.followers() {
            self.conversations.reweigh(&follower.conversation, Conversation::weight);
        }
        for event in &batch.events {
            self.streams.end(event.record.conversation, event.record.sender, &event.record.temp_id);
            self.answers.committed(&event.record);
            let Some(conversation) = self.conversations.get_mut(&event.record.conversation) else { continue };
            conversation.trim();
            let answer = if self.masked.contains(&event.record.id) { appended_whole } else { appended };
            conversation.remember(Recent {
                sender: event.record.sender,
                temp_id: event.record.temp_id.clone(),
                payload_hash: event.payload_hash,
                appended: answer(&event.record),
            });
        }
    }

    /// Rolls back a batch that is known to have failed, including the ids that it took.
    pub fn take_back(&mut self, batch: &AppendBatch, previous: &BTreeMap<Slot, EventId>) {
        self.forget(batch);
        for (slot, owned) in &mut self.slots {
            if let Some(previous) = previous.get(slot) {
                owned.last_entry = *previous;
            }
        }
    }

    /// Drops the cached state of a batch that failed or has an unknown outcome, so that it is reloaded.
    pub fn forget(&mut self, batch: &AppendBatch) {
        let events = batch.events.iter().map(|event| event.record.conversation);
        let standings = batch.standings.iter().map(|standing| standing.conversation);
        let conversations = batch.conversations.iter().map(|conversation| conversation.id);
        let members = batch.members.iter().map(|member| member.conversation);
        let pasts = batch.pasts.iter().map(|past| past.conversation);
        for conversation in events.chain(standings).chain(conversations).chain(members).chain(pasts) {
            self.conversations.remove(&conversation);
        }
    }
}

/// The kind of conversation that the request creates if none exists. `None` if it cannot create one.
fn provisional(request: &Request) -> Result<Option<Kind>, Refusal> {
    match request {
        Request::Append(append) => match (&append.action, append.direct_peer) {
            (Action::OpenDirect(it), _) => Ok(Some(Kind::Direct(it.pair))),
            (_, Some(peer)) => Ok(Some(Kind::Direct(DirectPair::new(append.sender, peer)))),
            (Action::Create { name, .. }, None) => Ok(Some(Kind::Group { name: name.clone(), size: GroupSize::Small })),
            (_, None) => Ok(None),
        },
        Request::Block(block) => {
            let pair = DirectPair::new(block.user, block.peer);
            if pair.conversation_id() != block.conversation || pair.lo() == pair.hi() {
                return Err(Refusal::Invalid("expected the direct conversation of two different users".into()));
            }
            Ok(Some(Kind::Direct(pair)))
        }
        Request::Mark(_)
        | Request::Follow(_)
        | Request::Choose(_)
        | Request::SkipUnread(_)
        | Request::Live(_)
        | Request::Typing(_)
        | Request::Import(_) => Ok(None),
    }
}

fn absent(request: &Request) -> Result<Decision, Refusal> {
    match request {
        Request::Typing(_) => Ok(Decision::Known(CallReply::Typing)),
        _ => Err(Refusal::NotFound),
    }
}
