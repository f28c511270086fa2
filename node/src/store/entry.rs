//! A log entry on its way to mailboxes. It has the same form whether it comes from a commit or from a read of the
//! store.

use std::sync::Arc;

use tertulia_shard_map::{EventId, UserId};
use tertulia_wire::{
    EventKind, EventRecord, MessageBody, Role,
    cluster::{DeliverEntry, Membership, Recipient},
    decode_message,
};

/// How widely an entry is distributed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reach {
    /// Only to its recipients' mailboxes.
    Recipients,
    /// Also to the nodes that have declared interest in the large group.
    Interested,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogEntry {
    pub entry: DeliverEntry,
    /// No duplicates. Shared by all entries of a conversation whose members did not change between them.
    pub recipients: Arc<[Recipient]>,
    pub reach: Reach,
}

impl LogEntry {
    /// The entry's id, which orders the slot's log.
    pub fn id(&self) -> EventId {
        match &self.entry {
            DeliverEntry::Event(event) => event.record.id,
            DeliverEntry::Standing(standing) => standing.id,
        }
    }

    pub fn body_bytes(&self) -> usize {
        match &self.entry {
            DeliverEntry::Event(event) => event.record.body.len(),
            DeliverEntry::Standing(_) => 0,
        }
    }

    /// The recipients with this membership change, such as those who join or leave.
    pub fn changing(&self, membership: Membership) -> Vec<UserId> {
        self.recipients.iter().filter(|it| it.membership == membership).map(|it| it.user).collect()
    }
}

/// Whom a message mentions.
#[derive(Default)]
pub struct Mentions {
    /// The distinct mentioned users, including non-members.
    pub users: Vec<UserId>,
    pub all: bool,
}

impl Mentions {
    #[must_use]
    pub fn with(mut self, sender: UserId) -> Self {
        self.users.retain(|user| *user != sender);
        self.users.insert(0, sender);
        self
    }
}

pub fn mentions(kind: EventKind, body: &[u8]) -> Mentions {
    if kind != EventKind::Message {
        return Mentions::default();
    }
    let MessageBody { mentions: mut users, mentions_all: all, .. } = decode_message(body).unwrap_or_default();
    users.sort_unstable();
    users.dedup();
    Mentions { users, all }
}

/// Whether an event of a large room goes to all its followers' mailboxes, and so notifies them: a message of the app or of an admin.
pub fn is_announcement(record: &EventRecord, sender_role: Option<Role>) -> bool {
    record.counts_as_message() && (record.sender.to_u128() == 0 || sender_role >= Some(Role::Admin))
}

/// Recipients whose membership the entry does not change.
pub fn staying(users: impl IntoIterator<Item = UserId>) -> Arc<[Recipient]> {
    users.into_iter().map(|user| Recipient { user, membership: Membership::Stays }).collect()
}

/// The Unix time at which an entry was decided, which is the first part of its id.
pub const fn made_ms(id: EventId) -> i64 {
    (id.to_u128() >> 80) as i64
}
