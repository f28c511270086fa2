//! Committed entries on their way to mailboxes, and from there to sessions.

use serde::{Deserialize, Serialize};
use smallvec::SmallVec;
use tertulia_shard_map::{ConversationId, EventId, KeyDeviceId, MessageNo, Seq, SessionId, Slot, UserId};

use super::{BlockChange, ConversationView, GroupSize, Presence, ProfileRecord, Typing};
use crate::{EventKind, EventRecord, Open, Trace, client::Kept};

/// A list that nearly always has one item, which then needs no allocation. It is encoded like any other.
pub type Few<T> = SmallVec<T, 1>;

/// Committed entries of the log for the mailboxes of one node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Deliver {
    pub entries: Vec<DeliverEntry>,
    pub streams: Vec<DeliverStream>,
    /// Whether the receiver may delay its answer by `node.write_behind_ms`, because only the sender's cursor waits for
    /// it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_wait: bool,
}

/// An entry of a slot's log, in id order: an event, or a member's newest standing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum DeliverEntry {
    Event(DeliverEvent),
    Standing(DeliverStanding),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeliverEvent {
    pub record: EventRecord,
    pub view: ConversationView,
    pub origin: Option<SessionId>,
    /// The trace of the command that created it. Absent if the event was read from the log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trace: Option<Trace>,
}

/// A member's watermarks, and whether they block the other user of a direct conversation. When two are merged, the
/// higher watermarks and the newer block win.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeliverStanding {
    /// Orders this entry among the slot's events.
    pub id: EventId,
    pub conversation: ConversationId,
    pub view: ConversationView,
    pub standing: Standing,
    pub origin: Option<SessionId>,
    /// Set if the user's following of a room may have changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub following: Option<Box<super::Following>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Standing {
    pub user: UserId,
    pub delivered_seq: Seq,
    pub read_seq: Seq,
    /// `message_no` at `read_seq`.
    pub read_message_no: MessageNo,
    pub blocks_peer: bool,
}

/// The ordered stream of one conversation slot to one mailbox slot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeliverStream {
    pub from: Slot,
    pub to: Slot,
    /// The previous entry on this stream, by which the receiver detects a gap. `None` if all earlier entries are
    /// acknowledged.
    pub previous: Option<EventId>,
    pub deliveries: Few<Delivery>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delivery {
    /// Index into [`Deliver::entries`].
    pub entry: u32,
    pub recipients: Few<Recipient>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recipient {
    pub user: UserId,
    pub membership: Membership,
}

/// What an event does to a recipient's membership.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Membership {
    Stays,
    /// The recipient's first event.
    Joins,
    /// The recipient's last event.
    Leaves,
    /// As `Stays`, with the recipient's first event, where the mailbox needs it to withhold edits of older messages.
    StaysSince(Seq),
    /// The recipient follows the room. The event can arrive before the standing that starts the following.
    Follows,
}

impl Membership {
    /// The value for a recipient who remains a member. It carries `joined_seq` if the event edits a message from before that,
    /// and when the group becomes large: its later events name no recipients, so the mailbox must remember it.
    pub fn of_member(joined_seq: Seq, event: &EventRecord, size: GroupSize) -> Self {
        let has_become_large = size == GroupSize::Large && matches!(event.kind, EventKind::Joined | EventKind::Updated);
        if has_become_large || event.edits_before(joined_seq) { Self::StaysSince(joined_seq) } else { Self::Stays }
    }
}

/// The result of one stream of a [`Deliver`], in the same order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum StreamResult {
    /// Every row that these entries touch is committed.
    Committed,
    /// The entries may not have been applied. Resend them to the slot's current owner.
    Retry,
}

/// An event of a large conversation, and whose membership it changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Announcement {
    pub event: DeliverEvent,
    pub joining: Vec<UserId>,
    pub leaving: Vec<UserId>,
}

/// A large group's current name and newest event.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Head {
    pub name: String,
    pub last_seq: Seq,
    pub last_event_id: EventId,
    pub last_at_ms: i64,
    pub last_message_no: MessageNo,
    /// The event that last changed the group's settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settings_seq: Option<Seq>,
}

/// Pushes for the sessions of one router.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PushBatch {
    pub items: Vec<PushItem>,
    pub targets: Vec<PushTarget>,
    /// The items' traces, in order; empty if none has one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub traces: Vec<Option<Trace>>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum PushItem {
    Event(EventRecord),
    Receipt {
        conversation: ConversationId,
        standing: Standing,
    },
    Blocked {
        user: UserId,
        change: BlockChange,
    },
    Profile(ProfileRecord),
    Typing(Typing),
    Presence(Presence),
    /// A message waits for this device of the user. Ephemeral.
    KeysWaiting(KeyDeviceId),
    Kept {
        conversation: ConversationId,
        kept: Open<Kept>,
    },
    /// A signal or a part of a streamed message. It is not stored.
    Live(Box<super::LivePush>),
    /// The user has started or stopped following a room.
    Following,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PushTarget {
    /// Index into [`PushBatch::items`].
    pub item: u32,
    pub sessions: Few<SessionId>,
}

/// The events that a crowded room has had since its last push, for the sessions of one router.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CrowdBatch {
    pub items: Vec<PushItem>,
    /// The items' traces, in order.
    pub traces: Vec<Option<Trace>>,
    /// Each session is in at most one audience.
    pub audiences: Vec<SessionGroup>,
}

/// Sessions that receive the same events.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionGroup {
    /// Indexes into [`CrowdBatch::items`], in the order of the pushes.
    pub items: Vec<u32>,
    pub sessions: Vec<SessionId>,
}
