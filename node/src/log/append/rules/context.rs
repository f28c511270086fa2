//! What a rule may look at and change, and what it decides.

use tertulia_runtime::config::ConversationsConfig;
use tertulia_shard_map::{ConversationId, Epoch, EventId, Slot};
use tertulia_wire::cluster::{CallReply, DeliverLive, DeliverTyping, Refusal};

use super::conversation::Conversation;
use crate::log::append::{Details, Draft};

/// The outcome of deciding a command.
#[derive(Debug, Clone, PartialEq)]
pub enum Decision {
    /// Nothing is to be written: it was committed before, or changes nothing.
    Known(CallReply),
    /// Refused, unless the store shows that the command is a retry. A retry gets its original answer.
    Refuse(Refusal),
    /// Refused at once, for a reason that does not depend on the conversation's state.
    Reject(Refusal),
    /// Added to the batch, and answered after the commit.
    Commit(Due),
    /// It has to wait until the batch is committed, and be decided again.
    Later,
    /// A typing indicator to forward. Nothing is written.
    Typing(DeliverTyping),
    /// Nothing is to be written: a signal or a delta is passed on.
    Deliver(Box<DeliverLive>),
}

#[derive(Debug, Clone, PartialEq)]
pub enum Due {
    /// The answer is built from the batch's event at this index.
    Event(usize),
    Answer(CallReply),
}

/// A slot that this lane writes.
pub struct OwnedSlot {
    pub epoch: Epoch,
    pub last_entry: EventId,
    /// The newest entry that is known to be committed.
    pub committed: EventId,
}

/// The current time and a random number generator, supplied by the driver.
pub struct Moment<'a> {
    pub now_ms: i64,
    /// Returns random bits, of which the low 80 are used.
    pub entropy: &'a mut dyn FnMut() -> u128,
}

/// One command, and everything that deciding it may look at or change.
pub struct CommandContext<'a, 'm> {
    pub slot: Slot,
    pub id: ConversationId,
    pub conversation: &'a mut Conversation,
    pub draft: &'a mut Draft,
    pub details: &'a mut Details,
    pub moment: &'a mut Moment<'m>,
    /// The event's timestamp: the current time, unless it is imported.
    pub at_ms: i64,
    pub fanout_limit: u64,
    pub config: ConversationsConfig,
    pub owned: &'a mut OwnedSlot,
}

impl CommandContext<'_, '_> {
    /// Makes the batch commit under this slot's epoch, even if it writes nothing.
    pub fn touch(&mut self) {
        self.draft.touch(self.slot, self.owned.epoch);
    }

    /// Whether an event can go to all members without another look-up.
    pub fn knows_everybody(&self) -> bool {
        self.conversation.is_complete() || self.details.everybody(self.id).is_some()
    }

    /// The next id of the slot's log.
    pub fn next_id(&mut self) -> EventId {
        self.touch();
        self.owned.last_entry = next_id(self.owned.last_entry, self.moment);
        self.owned.last_entry
    }
}

/// A ULID for the current time, or `last + 1` if that is greater, so that a slot's ids always increase.
fn next_id(last: EventId, moment: &mut Moment<'_>) -> EventId {
    const ENTROPY: u128 = (1 << 80) - 1;
    let now = u128::from(moment.now_ms.max(0).unsigned_abs()) << 80 | ((moment.entropy)() & ENTROPY);
    EventId::from_u128(now.max(last.to_u128() + 1))
}
