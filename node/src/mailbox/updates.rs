//! Messages from the other mailbox tasks to the sessions task.

use tertulia_shard_map::{ConversationId, Epoch, Seq, SessionId, Slot, UserId};
use tertulia_wire::{
    EventRecord, Open,
    client::Kept,
    cluster::{BlockChange, Head, ProfileRecord},
};

pub(super) enum SessionUpdate {
    /// The session's attachment is answered. `large`: the large groups that the user is in, and since which event.
    Attached { slot: Slot, epoch: Epoch, user: UserId, session: SessionId, large: Vec<(ConversationId, Seq)> },
    /// The session's attachment was refused for good.
    Refused { slot: Slot, user: UserId, session: SessionId },
    /// Committed: `user` blocks `other`, or no longer does.
    Blocked { slot: Slot, user: UserId, other: UserId, change: BlockChange, origin: Option<SessionId> },
    /// A profile change was committed.
    Profile { slot: Slot, record: ProfileRecord, origin: Option<SessionId> },
    /// A change of the user's own state of a conversation (pinned, draft and so on) was committed.
    Kept { slot: Slot, user: UserId, conversation: ConversationId, kept: Open<Kept>, origin: Option<SessionId> },
    /// The newest positions of large groups, polled from their owners. `None` if an owner returned none.
    Heads(Vec<(ConversationId, Option<Head>)>),
    /// The newest event of a large group, fetched after a missed announcement. `None` if the fetch failed.
    Newest(ConversationId, Option<Box<EventRecord>>),
}
