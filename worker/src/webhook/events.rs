//! Fetches the event that a webhook is about, and checks that the webhook is still needed.

use tertulia_cluster_client::{Key, Routes, Unanswered};
use tertulia_shard_map::{ConversationId, EventId, Seq, UserId};
use tertulia_wire::{
    EventKind, EventRecord, Trace,
    client::Event,
    cluster::{HistoryRange, HistoryRead, Reader, Refusal, StillUnread, UnreadCheck},
};

use super::Ended;
use crate::{ask::ask, jobs::Done};

/// The event as the reader sees it now.
pub(super) async fn fetch(
    routes: &Routes,
    reader: Reader,
    (conversation, seq, id): (ConversationId, Seq, EventId),
    trace: Option<Trace>,
) -> Result<EventRecord, Ended> {
    let range = HistoryRange::After(Seq::new(seq.get().saturating_sub(1)));
    let read = HistoryRead { conversation, reader, range, limit: 1 };
    let page = match ask(routes, trace, Key::Conversation(conversation), read).await {
        Err(Unanswered::Refused(Refusal::NotFound)) if reader.user().is_some() => {
            return Err(Ended(Done::Finished("not_visible")));
        }
        other => other?,
    };
    match page.events.into_iter().next().filter(|record| record.id == id) {
        Some(record) if !has_lost_content(&record) => Ok(record),
        None if page.last_seq < seq => Err(Ended(Done::again("event not found"))),
        _ => Err(Ended(Done::Finished("deleted"))),
    }
}

fn has_lost_content(record: &EventRecord) -> bool {
    record.body.is_empty() && record.kind != EventKind::Delete
}

pub(super) fn decode(record: &EventRecord) -> Result<Box<Event>, Ended> {
    let unreadable = |_| Ended(Done::Never { why: "failed to decode the event".to_owned() });
    Event::from_record(record).map(Box::new).map_err(unreadable)
}

/// The user's unread count in the message's conversation.
pub(super) async fn unread(routes: &Routes, user: UserId, message: &EventRecord) -> Result<u64, Ended> {
    let check = UnreadCheck { user, conversation: message.conversation, seq: message.seq, sender: message.sender };
    match ask(routes, None, Key::User(user), check).await? {
        StillUnread::Yes { unread } => Ok(unread),
        StillUnread::No(reason) => Err(Ended(Done::Finished(reason.as_str()))),
        StillUnread::NotDelivered => Err(Ended(Done::again("the message has not reached the user's mailbox"))),
    }
}
