//! The user's commands that have no final answer yet.
//!
//! Each conversation has one command in flight, the oldest, so the user's order survives any failure of nodes or
//! connections. A command is retried with its `temp_id` until it gets a final answer, and is carried out once.
//!
//! Slow mode can hold a message back for hours, so meanwhile the conversation's other kinds of commands pass it.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::client::{Command, ErrorCode, ErrorReply};

use crate::{LoadedEntry, Moment};

mod sending;

/// How long after connecting plain text waits to learn whether its conversation now requires encryption.
const PLAIN_TEXT_WAIT_MS: u64 = 2_000;
/// Limits that are counted by the minute ask for shorter waits than this.
const DAILY_LIMIT_WAIT_MS: u64 = 300_000;
/// Begins the `temp_id` of a command that the client adds by itself. If it is refused, it is dropped.
pub const OPTIONAL_PREFIX: &str = "optional-";

/// A command's position in the outbox. It grows with each command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Order(pub i64);

#[derive(Debug, Clone, PartialEq)]
pub struct OutboxCommand {
    pub order: Order,
    pub conversation: ConversationId,
    pub temp_id: String,
    pub payload: Payload,
}

#[derive(Debug, Clone, PartialEq)]
pub enum Payload {
    /// The final command, which every attempt sends unchanged, apart from `seen_seq`.
    Ready(Box<Command>),
    /// The command needs encryption or file uploads. That is done once, when its turn comes.
    Unsealed(UnsealedKind),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UnsealedKind {
    Message,
    Edit,
}

impl Payload {
    /// The placeholder for a command until it is sealed, that is, encrypted and with its files uploaded.
    pub const fn unsealed(command: &Command) -> Self {
        Self::Unsealed(if matches!(command, Command::Send(_)) { UnsealedKind::Message } else { UnsealedKind::Edit })
    }

    fn is_message(&self) -> bool {
        match self {
            Self::Ready(command) => matches!(**command, Command::Send(_)),
            Self::Unsealed(kind) => *kind == UnsealedKind::Message,
        }
    }

    /// Whether the only cause of a `conflict` can be this same command: the server stored an earlier attempt as plain
    /// text, before this device encrypted it.
    fn conflicts_only_with_itself(&self) -> bool {
        let Self::Ready(command) = self else { return false };
        match &**command {
            Command::Send(it) => it.ciphertext.is_some() && it.if_last_message_no.is_none(),
            Command::Edit(it) => it.ciphertext.is_some(),
            _ => false,
        }
    }

    /// The command, if it has plain text that can be encrypted. Files that were uploaded in plain cannot be.
    pub fn plain_text(&self) -> Option<&Command> {
        let Self::Ready(command) = self else { return None };
        let (content, attachments) = match &**command {
            Command::Send(it) => (&it.content, &it.attachments),
            Command::Edit(it) => (&it.content, &it.attachments),
            _ => return None,
        };
        (content.is_some() && attachments.is_empty()).then_some(command)
    }
}

/// Why a command could not be encrypted, or its files not uploaded.
#[derive(Debug, Clone, PartialEq)]
pub enum SealFailure {
    /// A retry may succeed, for example once there is a connection.
    Later(ErrorReply),
    /// The failure is permanent.
    Never(ErrorReply),
}

#[derive(Debug, Clone)]
struct Entry {
    command: OutboxCommand,
    attempts: u32,
    was_uploaded_again: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum HeadState {
    Idle,
    /// This command is being sealed, or waits for its reply.
    Underway(Order),
    RetryAt(Moment),
}

#[derive(Debug, Clone)]
struct ConversationQueue {
    orders: VecDeque<Order>,
    head_state: HeadState,
}

#[derive(Debug, Clone, Default)]
pub struct Outbox {
    entries: BTreeMap<Order, Entry>,
    queues: BTreeMap<ConversationId, ConversationQueue>,
    /// The conversations whose oldest command can be sent now.
    ready: BTreeSet<(Order, ConversationId)>,
    waiting: BTreeSet<(Moment, ConversationId)>,
    by_temp_id: BTreeMap<(ConversationId, String), Order>,
    sent: usize,
    /// The conversations whose messages slow mode holds back, and until when.
    delayed: BTreeMap<ConversationId, Moment>,
    /// Until this time, plain text waits for its conversation's current settings.
    plain_text_held_until: Option<Moment>,
}

impl Outbox {
    pub fn load(entries: Vec<LoadedEntry>) -> Self {
        let mut outbox = Self::default();
        for LoadedEntry { command, attempts } in entries {
            outbox.put(command, attempts);
        }
        outbox
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub fn due_at(&self) -> Option<Moment> {
        let first = self.waiting.first().map(|(at, _)| *at);
        let held = self.plain_text_held_until.filter(|_| !self.ready.is_empty());
        first.into_iter().chain(held).chain(self.delayed.values().copied()).min()
    }

    pub fn hold_plain_text(&mut self, now: Moment) {
        self.plain_text_held_until = Some(now + PLAIN_TEXT_WAIT_MS);
    }

    /// Ends the wait for slow mode.
    pub fn end_delay(&mut self, conversation: ConversationId) {
        if self.delayed.remove(&conversation).is_some() {
            self.offer(conversation);
        }
    }

    fn payload(&self, order: Order) -> Option<&Payload> {
        self.entries.get(&order).map(|entry| &entry.command.payload)
    }

    /// Adds a command. One with the same `temp_id` is replaced, as when a change of kept state includes the previous
    /// one.
    pub fn add(&mut self, command: OutboxCommand) {
        if !self.entries.contains_key(&command.order) {
            if let Some(&earlier) = self.by_temp_id.get(&(command.conversation, command.temp_id.clone())) {
                self.withdraw(earlier);
            }
            self.put(command, 0);
        }
    }

    fn put(&mut self, command: OutboxCommand, attempts: u32) {
        let (order, conversation) = (command.order, command.conversation);
        self.by_temp_id.insert((conversation, command.temp_id.clone()), order);
        self.entries.insert(order, Entry { command, attempts, was_uploaded_again: false });
        let queue = self
            .queues
            .entry(conversation)
            .or_insert_with(|| ConversationQueue { orders: VecDeque::new(), head_state: HeadState::Idle });
        // Insert in order: a failed command that is retried may be older than the queued ones.
        let index = queue.orders.partition_point(|other| *other < order);
        queue.orders.insert(index, order);
        self.offer(conversation);
    }

    /// Files a conversation under `ready` or `waiting` according to its state, or removes its empty queue.
    fn offer(&mut self, conversation: ConversationId) {
        self.ready.retain(|(_, of)| *of != conversation);
        let Some(queue) = self.queues.get(&conversation) else { return };
        match queue.head_state {
            _ if queue.orders.is_empty() => {
                self.queues.remove(&conversation);
                self.delayed.remove(&conversation);
            }
            HeadState::Idle => {
                let is_delayed = self.delayed.contains_key(&conversation);
                let may_go = |order: &&Order| !(is_delayed && self.payload(**order).is_some_and(Payload::is_message));
                let head = queue.orders.iter().find(may_go);
                self.ready.extend(head.map(|head| (*head, conversation)));
            }
            HeadState::RetryAt(at) => {
                self.waiting.insert((at, conversation));
            }
            HeadState::Underway(_) => {}
        }
    }

    fn set_head_state(&mut self, conversation: ConversationId, head_state: HeadState) {
        if let Some(queue) = self.queues.get_mut(&conversation) {
            if matches!(queue.head_state, HeadState::Underway(_)) {
                self.sent = self.sent.saturating_sub(1);
            }
            if let HeadState::RetryAt(at) = queue.head_state {
                self.waiting.remove(&(at, conversation));
            }
            queue.head_state = head_state;
            if matches!(head_state, HeadState::Underway(_)) {
                self.sent += 1;
            }
            self.offer(conversation);
        }
    }

    fn wake(&mut self, now: Moment) {
        while let Some(&(at, conversation)) = self.waiting.first()
            && at <= now
        {
            self.waiting.remove(&(at, conversation));
            self.set_head_state(conversation, HeadState::Idle);
        }
        let ended: Vec<_> = self.delayed.extract_if(.., |_, until| *until <= now).collect();
        ended.into_iter().for_each(|(conversation, _)| self.offer(conversation));
        self.plain_text_held_until.take_if(|until| *until <= now);
    }

    fn has_draft(&self, order: Order) -> bool {
        if let Some(Payload::Ready(command)) = self.payload(order)
            && let Command::Keep(keep) = &**command
        {
            return keep.change.draft.as_ref().is_some_and(|draft| !draft.is_empty());
        }
        false
    }

    fn is_optional(&self, order: Order) -> bool {
        self.entries.get(&order).is_some_and(|it| it.command.temp_id.starts_with(OPTIONAL_PREFIX))
    }

    /// The users whom a command adds to a group.
    fn added_by(&self, order: Order) -> &[UserId] {
        let Some(Payload::Ready(command)) = self.payload(order) else { return &[] };
        match &**command {
            Command::Create(it) => &it.user_ids,
            Command::AddMembers(it) => &it.user_ids,
            _ => &[],
        }
    }

    /// Whether the daily limit of new people has refused the command. Waiting for it would hold the conversation back
    /// for hours, unexplained.
    fn is_over_daily_limit(&self, order: Order, error: &ErrorReply) -> bool {
        let Some(Entry { command, .. }) = self.entries.get(&order) else { return false };
        let reaches_people =
            (command.conversation.is_direct() && command.payload.is_message()) || !self.added_by(order).is_empty();
        reaches_people && is_daily_limit(error)
    }

    fn is_unsealed(&self, order: Order) -> bool {
        matches!(self.payload(order), Some(Payload::Unsealed(_)))
    }

    /// Has a message in flight wait for its files again. Returns false for any other command, and the second time.
    fn await_uploads(&mut self, order: Order) -> bool {
        let is_underway = self.is_underway(order);
        let is_first =
            |entry: &&mut Entry| is_underway && entry.command.payload.is_message() && !entry.was_uploaded_again;
        let Some(entry) = self.entries.get_mut(&order).filter(is_first) else { return false };
        entry.was_uploaded_again = true;
        entry.command.payload = Payload::Unsealed(UnsealedKind::Message);
        true
    }

    pub fn sealed(&mut self, order: Order, command: Command) {
        let Some(entry) = self.entries.get_mut(&order) else { return };
        entry.command.payload = Payload::Ready(Box::new(command));
        let conversation = entry.command.conversation;
        if self.is_underway(order) {
            self.set_head_state(conversation, HeadState::Idle);
        }
    }

    fn is_underway(&self, order: Order) -> bool {
        let queue = self.entries.get(&order).and_then(|entry| self.queues.get(&entry.command.conversation));
        queue.is_some_and(|queue| queue.head_state == HeadState::Underway(order))
    }

    pub fn withdraw(&mut self, order: Order) {
        let was_underway = self.is_underway(order);
        let Some(Entry { command, .. }) = self.entries.remove(&order) else { return };
        self.by_temp_id.remove(&(command.conversation, command.temp_id));
        if let Some(queue) = self.queues.get_mut(&command.conversation) {
            queue.orders.retain(|other| *other != order);
        }
        let is_head_waiting = self
            .queues
            .get(&command.conversation)
            .is_some_and(|queue| matches!(queue.head_state, HeadState::RetryAt(_)));
        if was_underway || is_head_waiting {
            self.set_head_state(command.conversation, HeadState::Idle);
        } else {
            self.offer(command.conversation);
        }
    }

    pub fn withdraw_all(&mut self, conversation: ConversationId) {
        let orders = self.queues.get(&conversation).map(|queue| queue.orders.clone()).unwrap_or_default();
        orders.into_iter().for_each(|order| self.withdraw(order));
    }

    /// Marks all commands for resending after a lost connection.
    pub fn reset_in_flight(&mut self) {
        let underway = self.queues.iter().filter_map(|(conversation, queue)| match queue.head_state {
            HeadState::Underway(order) => Some((*conversation, order)),
            HeadState::Idle | HeadState::RetryAt(_) => None,
        });
        // Commands that are being sealed are left alone: the driver will report their result.
        let interrupted: Vec<ConversationId> =
            underway.filter(|(_, order)| !self.is_unsealed(*order)).map(|(id, _)| id).collect();
        interrupted.into_iter().for_each(|conversation| self.set_head_state(conversation, HeadState::Idle));
        // Slow mode may end while there is no connection.
        std::mem::take(&mut self.delayed).into_keys().for_each(|conversation| self.offer(conversation));
    }
}

/// Whether an error comes from a limit that is counted by the day.
pub fn is_daily_limit(error: &ErrorReply) -> bool {
    error.code == ErrorCode::RateLimited && error.retry_after_ms.is_some_and(|wait_ms| wait_ms > DAILY_LIMIT_WAIT_MS)
}
