//! Batches pushes per router connection. Each item appears once, with the sessions that receive it.

use std::collections::HashMap;

use bytes::Bytes;
use tertulia_runtime::rpc::ConnectionId;
use tertulia_shard_map::{EventId, Seq, SessionId, UserId};
use tertulia_wire::{
    EventRecord, Trace,
    cluster::{Few, PushBatch, PushItem, PushTarget, Reader},
};

use super::deletion;

/// The size at which pushes are split into another notice.
const BATCH_BYTES_MAX: usize = 1024 * 1024;
/// The estimated overhead of each item and each target session in a notice.
const ITEM_BYTES: usize = 256;
const SESSION_BYTES: usize = 24;

#[derive(Default)]
pub(super) struct Pushes {
    by_connection: HashMap<ConnectionId, Batch>,
}

#[derive(PartialEq, Eq, Hash)]
enum Form {
    Whole,
    Emptied,
}

struct Item {
    item: PushItem,
    sessions: Few<SessionId>,
    trace: Option<Trace>,
}

#[derive(Default)]
pub(super) struct Batch {
    items: Vec<Item>,
    /// The index in `items` of each log entry.
    indexes: HashMap<(EventId, Form), usize>,
    targets: usize,
}

impl Pushes {
    /// Adds a log entry for a session. Sessions on the same connection share one copy.
    pub fn add_entry(
        &mut self,
        connection: ConnectionId,
        session: SessionId,
        (entry, trace): (EventId, Option<Trace>),
        item: impl FnOnce() -> PushItem,
    ) {
        self.add_form(connection, session, (entry, Form::Whole), trace, item);
    }

    fn add_form(
        &mut self,
        connection: ConnectionId,
        session: SessionId,
        entry: (EventId, Form),
        trace: Option<Trace>,
        item: impl FnOnce() -> PushItem,
    ) {
        let batch = self.by_connection.entry(connection).or_default();
        let index = *batch.indexes.entry(entry).or_insert_with(|| {
            batch.items.push(Item { item: item(), sessions: Few::new(), trace });
            batch.items.len() - 1
        });
        batch.items[index].sessions.push(session);
        batch.targets += 1;
    }

    /// An event, as this user sees it, who is a member since `joined_seq`.
    pub fn add_event(
        &mut self,
        (connection, session): (ConnectionId, SessionId),
        (user, joined_seq): (UserId, Option<Seq>),
        (record, trace): (&EventRecord, Option<Trace>),
    ) {
        if record.kind.behind_shadow().is_some() && record.sender == user {
            let mut own = record.clone();
            own.reveal(Reader::Member(user));
            return self.add(connection, [session].into(), PushItem::Event(own));
        }
        if is_deletion(record) {
            return self.add(connection, [session].into(), PushItem::Event(deletion::pushed_to(user, record)));
        }
        if joined_seq.is_some_and(|seq| record.edits_before(seq)) {
            return self.add_form(connection, session, (record.id, Form::Emptied), trace, || emptied(record));
        }
        self.add_entry(connection, session, (record.id, trace), || PushItem::Event(record.clone()));
    }

    /// Adds any other item for these sessions of one connection.
    pub fn add(&mut self, connection: ConnectionId, sessions: Few<SessionId>, item: PushItem) {
        let batch = self.by_connection.entry(connection).or_default();
        batch.targets += sessions.len();
        batch.items.push(Item { item, sessions, trace: None });
    }

    pub fn into_batches(self) -> impl Iterator<Item = (ConnectionId, Batch)> {
        self.by_connection.into_iter()
    }
}

impl Batch {
    pub fn targets(&self) -> usize {
        self.targets
    }

    /// Returns the pushes in batches that are much smaller than a frame.
    pub fn finish(self) -> Vec<PushBatch> {
        let mut parts = Vec::new();
        let empty = || PushBatch { items: Vec::new(), targets: Vec::new(), traces: Vec::new() };
        let has_traces = self.items.iter().any(|it| it.trace.is_some());
        let (mut part, mut bytes) = (empty(), 0);
        for Item { item, sessions, trace } in self.items {
            if bytes > BATCH_BYTES_MAX {
                parts.push(std::mem::replace(&mut part, empty()));
                bytes = 0;
            }
            bytes += item_bytes(&item) + SESSION_BYTES * sessions.len();
            part.targets.push(PushTarget { item: part.items.len() as u32, sessions });
            part.items.push(item);
            if has_traces {
                part.traces.push(trace);
            }
        }
        parts.push(part);
        parts
    }
}

/// Whether the event deletes its conversation. Such an event is rewritten for each recipient.
pub(super) fn is_deletion(record: &EventRecord) -> bool {
    record.body.len() <= deletion::BODY_BYTES_MAX && record.ends_conversation()
}

/// An edit without its body, for a member who may not read the edited message.
pub(super) fn emptied(record: &EventRecord) -> PushItem {
    PushItem::Event(EventRecord { body: Bytes::new(), ..record.clone() })
}

fn item_bytes(item: &PushItem) -> usize {
    ITEM_BYTES
        + match item {
            PushItem::Event(record) => record.body.len(),
            PushItem::Profile(profile) => profile.avatar_url.as_ref().map_or(0, String::len) + profile.fields.len(),
            PushItem::Kept { kept, .. } => kept.len(),
            PushItem::Live(push) => push.content_bytes(),
            PushItem::Receipt { .. }
            | PushItem::Blocked { .. }
            | PushItem::Typing(_)
            | PushItem::Presence(_)
            | PushItem::Following
            | PushItem::KeysWaiting(_) => 0,
        }
}
