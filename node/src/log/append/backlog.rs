//! A lane's waiting commands, and how many of them fit in the next batch.
//!
//! A conversation gets only a share of each batch and of the queue, so that a crowded room neither delays nor displaces
//! the others. Its watermarks have a separate share, so its other commands can overtake them.

use std::mem;

use tertulia_runtime::{rpc::Responder, telemetry::traces::Step};
use tertulia_shard_map::{ConversationId, Slot};
use tertulia_wire::cluster::Append;

use super::{
    Request,
    fair_queue::{FairQueue, Keyed},
    handle::Queued,
};
use crate::store::DuplicateKey;

/// A command fails after this many retries in which it was neither committed nor found in the store.
const MAX_ATTEMPTS: u8 = 5;
/// A batch is full once its commands' [`Request::cost`] reaches this.
const BATCH_BYTES_MAX: usize = 2 * 1024 * 1024;
/// One [`Flow`] may fill `1 / BATCH_SHARES` of a batch, and `1 / QUEUE_SHARES` of the queue's bytes.
const BATCH_SHARES: usize = 4;
const QUEUE_SHARES: usize = 3;

pub(super) struct Command {
    pub slot: Slot,
    pub request: Request,
    pub step: Step,
    /// `None` for the lane's own commands, which do not count against its queue.
    pub reply: Option<Responder>,
    attempts: u8,
}

impl Command {
    pub fn without_caller(slot: Slot, append: Append) -> Self {
        Self { slot, request: Request::Append(Box::new(append)), step: Step::default(), reply: None, attempts: 0 }
    }

    pub fn append(&self) -> Option<&Append> {
        match &self.request {
            Request::Append(append) => Some(append),
            Request::Mark(_)
            | Request::Block(_)
            | Request::Follow(_)
            | Request::Choose(_)
            | Request::SkipUnread(_)
            | Request::Typing(_)
            | Request::Live(_)
            | Request::Import(_) => None,
        }
    }

    pub fn key(&self) -> Option<DuplicateKey<'_>> {
        let append = self.append()?;
        let (conversation, sender, temp_id) = (append.conversation, append.sender, append.temp_id.as_str());
        Some(DuplicateKey { slot: self.slot, conversation, sender, temp_id })
    }
}

impl From<Queued> for Command {
    fn from(queued: Queued) -> Self {
        let Queued { slot, request, step, reply } = queued;
        Self { slot, request, step, reply: Some(reply), attempts: 0 }
    }
}

/// Commands that stay in order among themselves.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Flow {
    Commands(ConversationId),
    Marks(ConversationId),
    Imports,
}

impl Keyed for Command {
    type Key = Flow;

    fn queue_key(&self) -> Flow {
        match &self.request {
            Request::Import(_) => Flow::Imports,
            request if request.is_plain_mark() => Flow::Marks(request.conversation()),
            request => Flow::Commands(request.conversation()),
        }
    }

    fn bytes(&self) -> usize {
        self.request.cost()
    }
}

pub(super) struct Backlog {
    commands: FairQueue<Command>,
    batch_max: usize,
    flow_bytes_max: usize,
    /// How many of the next commands get a batch each. Set after the store rejected a batch, to isolate the bad
    /// command.
    one_by_one: usize,
    /// How many commands at the front come from a batch that failed on a duplicate. They are retried without newer
    /// commands, so that a steady stream of duplicates cannot starve them.
    settling: usize,
}

impl Backlog {
    pub fn new(batch_max: usize, queue_bytes: usize) -> Self {
        let commands = FairQueue::new(batch_max.div_ceil(BATCH_SHARES));
        Self { commands, batch_max, flow_bytes_max: queue_bytes / QUEUE_SHARES, one_by_one: 0, settling: 0 }
    }

    pub fn is_empty(&self) -> bool {
        self.commands.in_line() == 0
    }

    /// Whether more than a batch is waiting.
    pub fn is_congested(&self) -> bool {
        self.commands.in_line() > self.batch_max
    }

    /// Whether the next batch only retries commands of a failed batch.
    pub const fn is_retrying(&self) -> bool {
        self.one_by_one > 0 || self.settling > 0
    }

    /// Whether the command's flow has used less than its part of the queue.
    pub fn has_room_for(&self, command: &Command) -> bool {
        self.commands.bytes_of(command.queue_key()) < self.flow_bytes_max
    }

    pub fn push(&mut self, command: Command) {
        self.commands.push_back(command);
    }

    /// Takes the oldest commands that fit in a batch. A batch has at most one import; further imports stay queued.
    pub fn take(&mut self) -> Vec<Command> {
        let bound = match (self.one_by_one, mem::take(&mut self.settling)) {
            (0, 0) => self.batch_max,
            (0, settling) => settling,
            (_, _) => {
                self.one_by_one -= 1;
                1
            }
        };
        // Counted up front: commands that enter the line during the loop belong to flows that have used their share.
        let in_line = self.commands.in_line();
        let (mut batch, mut passed) = (Vec::with_capacity(bound.min(in_line)), Vec::new());
        let (mut bytes, mut has_import) = (0, false);
        while batch.len() < bound && batch.len() + passed.len() < in_line && bytes < BATCH_BYTES_MAX {
            let Some(command) = self.commands.pop_front() else { break };
            if matches!(command.request, Request::Import(_)) && mem::replace(&mut has_import, true) {
                passed.push(command);
            } else {
                bytes += command.request.cost();
                batch.push(command);
            }
        }
        self.back(passed);
        batch
    }

    /// Holds back the conversation's further commands. Those that are in line already can still be taken.
    pub fn pause(&mut self, id: ConversationId) {
        self.commands.pause(Flow::Commands(id));
        self.commands.pause(Flow::Marks(id));
    }

    /// Ends a pause. `taken` are the commands that were taken since just before it.
    pub fn resume(&mut self, id: ConversationId, taken: Vec<Command>) {
        self.back(taken);
        self.commands.resume(Flow::Commands(id));
        self.commands.resume(Flow::Marks(id));
    }

    /// Puts commands back at the front, in order.
    pub fn back(&mut self, commands: Vec<Command>) {
        for command in commands.into_iter().rev() {
            self.commands.push_front(command);
        }
    }

    /// Puts the rest of a batch with duplicates at the front, to be tried on its own.
    pub fn settle(&mut self, left: Vec<Command>) {
        self.settling = left.len();
        self.back(left);
    }

    /// Puts commands back at the front after a failed attempt. Returns those that have no attempts left.
    pub fn try_again(&mut self, mut commands: Vec<Command>) -> Vec<Command> {
        commands.iter_mut().for_each(|command| command.attempts += 1);
        let (given_up, again) = commands.into_iter().partition(|command| command.attempts > MAX_ATTEMPTS);
        self.back(again);
        given_up
    }

    /// Like [`try_again`](Self::try_again), but each command then gets a batch of its own.
    pub fn try_one_by_one(&mut self, commands: Vec<Command>) -> Vec<Command> {
        self.one_by_one = commands.len();
        self.try_again(commands)
    }

    pub fn take_slot(&mut self, slot: Slot) -> Vec<Command> {
        self.commands.extract_if(|command| command.slot == slot)
    }

    pub fn take_all(&mut self) -> Vec<Command> {
        self.commands.extract_if(|_| true)
    }
}
