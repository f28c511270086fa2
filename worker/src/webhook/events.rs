//! Fetches the event that a webhook is about.

use tertulia_cluster_client::{Key, Routes, Unanswered};
use tertulia_shard_map::{ConversationId, EventId, Seq};
use tertulia_wire::{
    EventKind, EventRecord, Trace,
    client::Event,
    cluster::{HistoryRange, HistoryRead, Reader, Refusal},
};

use super::EarlyExit;
use crate::{ask::ask, jobs::JobOutcome};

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
