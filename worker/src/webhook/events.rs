//! Fetches the event that a webhook is about, and checks that the webhook is still needed.

use tertulia_cluster_client::{Key, Routes, Unanswered};
use tertulia_shard_map::{ConversationId, EventId, Seq, UserId};
use tertulia_wire::{
    EventKind, EventRecord, Trace,
    client::Event,
    cluster::{HistoryRange, HistoryRead, Reader, Refusal, StillUnread, UnreadCheck, call},
};

use super::EarlyExit;
use crate::{ask::ask, badge::Badge, jobs::JobOutcome};

/// The event as the reader sees it now.
pub(super) async fn fetch(
    routes: &Routes,
    reader: Reader,
    (conversation, seq, id): (ConversationId, Seq, EventId),
    trace: Option<Trace>,
) -> Result<EventRecord, EarlyExit> {
    let range = HistoryRange::After(Seq::new(seq.get().saturating_sub(1)));
    let read = HistoryRead { conversation, reader, range, limit: 1 };
    let page = match ask(routes, trace, Key::Conversation(conversation), read).await {
        Err(Unanswered::Refused(Refusal::NotFound)) if reader.user().is_some() => {
            return Err(EarlyExit(JobOutcome::Finished("not_visible")));
        }
        other => other?,
    };
    match page.events.into_iter().next().filter(|record| record.id == id) {
        Some(record) if !has_lost_content(&record) => Ok(record),
        None if page.last_seq < seq => Err(EarlyExit(JobOutcome::again("event not found"))),
        _ => Err(EarlyExit(JobOutcome::Finished("deleted"))),
    }
}

fn has_lost_content(record: &EventRecord) -> bool {
    record.body.is_empty() && record.kind != EventKind::Delete
}

pub(super) fn decode(record: &EventRecord) -> Result<Box<Event>, EarlyExit> {
    let unreadable = |_| EarlyExit(JobOutcome::Never { why: "failed to decode the event".to_owned() });
    Event::from_record(record).map(Box::new).map_err(unreadable)
}

/// The user's unread count in the message's conversation.
pub(super) async fn unread(routes: &Routes, user: UserId, message: &EventRecord) -> Result<u64, EarlyExit> {
    let check = UnreadCheck { user, conversation: message.conversation, seq: message.seq, sender: message.sender };
    match ask(routes, None, Key::User(user), check).await? {
        StillUnread::Yes { .. } if is_bot(routes, user).await => Err(EarlyExit(JobOutcome::Finished("bot"))),
        StillUnread::Yes { unread } => {
            let badge = Badge::count(routes, user, Some(message.conversation), None).await?;
            Ok(badge.of(message.conversation).unwrap_or(unread))
        }
        StillUnread::No(reason) => Err(EarlyExit(JobOutcome::Finished(reason.as_str()))),
        StillUnread::NotDelivered => {
            Err(EarlyExit(JobOutcome::again("the message has not reached the user's mailbox")))
        }
    }
}

/// False if the profile cannot be read, so that in doubt the webhook is sent.
async fn is_bot(routes: &Routes, user: UserId) -> bool {
    let Some(slot) = routes.map().map(|map| map.slot_of_user(user)) else { return false };
    let profiles = ask(routes, None, Key::User(user), call::Profiles { slot, users: vec![user] }).await;
    profiles.is_ok_and(|all| all.iter().any(|it| it.public().bot))
}
