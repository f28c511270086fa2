//! A lane's waiting commands, and how many of them fit in the next batch.
//!
//! A conversation gets a part of each batch and of the queue, so that a crowded room neither delays nor displaces the others. Its
//! marks count apart from its other commands, which therefore pass them.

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

/// A command that this often could neither be committed nor found is given up.
const MAX_ATTEMPTS: u8 = 5;
/// A batch takes no further command once it has so much, as the queue counts it.
const BATCH_BYTES_MAX: usize = 2 * 1024 * 1024;
/// One [`Flow`] may fill this part of a batch, and this part of the queue's bytes.
const BATCH_SHARES: usize = 4;
const QUEUE_SHARES: usize = 3;

pub(super) struct Command {
    pub slot: Slot,
    pub request: Request,
    pub step: Step,
    pub reply: Responder,
    attempts: u8,
}

impl Command {
    pub fn append(&self) -> Option<&Append> {
        match &self.request {
            Request::Append(append) => Some(append),
            Request::Mark(_) | Request::Block(_) | Request::Typing(_) | Request::Live(_) | Request::Import(_) => None,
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
        Self { slot, request, step, reply, attempts: 0 }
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
    /// Set after the store refused a whole batch: commands go one by one until this many are through, so that a bad one
    /// fails alone.
    one_by_one: usize,
    /// So many at the head were in a batch with a duplicate: they go again among themselves, so that duplicates that keep
    /// coming in cannot keep them waiting.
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

    /// Whether the next batch is to have only commands of one that has failed.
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

    /// The next batch: of the oldest, up to the bounds. It has at most one import, and other commands pass the next.
    pub fn take(&mut self) -> Vec<Command> {
        let bound = match (self.one_by_one, mem::take(&mut self.settling)) {
            (0, 0) => self.batch_max,
            (0, settling) => settling,
            (_, _) => {
                self.one_by_one -= 1;
                1
            }
        };
        // What joins the line meanwhile has had its share of this batch.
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

    /// The same, but each command is then tried alone.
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
