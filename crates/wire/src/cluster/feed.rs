//! Calls that read the feed, from routers to the owners of slots.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, Seq, Slot, UserId};

use crate::EventRecord;

/// The most records in one page.
pub const FEED_PAGE_MAX: u32 = 1000;
/// The most slots in one partition of the feed, whose cursor must fit into a URL.
pub const FEED_PART_SLOTS_MAX: u16 = 64;
/// The longest wait of one call. A node cannot tell that its caller has stopped waiting.
pub const FEED_WAIT_MS_MAX: u32 = 2000;

/// An event's id has its commit time in milliseconds above these bits.
const RANDOM_BITS: u32 = 80;

/// How far a consumer has read a slot's events and its notes. A note's number is a time in microseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct FeedPosition {
    pub event: EventId,
    pub note: i64,
}

impl FeedPosition {
    /// The position before everything that was committed at or after this time.
    pub const fn before(ms: i64) -> Self {
        Self { event: EventId::from_u128((ms as u128) << RANDOM_BITS), note: ms.saturating_mul(1000) }
    }

    /// Whether `event` is the id of an event, and not just a time.
    pub const fn is_at_event(self) -> bool {
        self.event.to_u128().trailing_zeros() < RANDOM_BITS
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct FeedRead {
    pub slot: Slot,
    pub after: FeedPosition,
    /// The consumer needs every event from this time on. If one of those was deleted, the answer is `Reset`.
    pub complete_from_ms: i64,
    pub limit: u32,
    /// The page ends once its events' bodies add up to this size.
    pub bytes: u32,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum FeedReply {
    Changed(Vec<Slot>),
    Page {
        entries: Vec<FeedEntry>,
        next: FeedPosition,
        has_more: bool,
    },
    /// Events after the position were deleted, or the store has lost the event at it.
    Reset,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum FeedEntry {
    Event(EventRecord),
    Note { at_ms: i64, note: FeedNote },
}

/// A change that the feed reports, but that is not an event of a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum FeedNote {
    Expired { conversation: ConversationId, message: EventId, seq: Seq },
    Trimmed { conversation: ConversationId, floor: Seq },
    Erased { user: UserId, started_at_ms: i64 },
    Merged { user: UserId, into: UserId, started_at_ms: i64 },
}
