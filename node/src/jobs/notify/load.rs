//! Rebuilds a slot's pending notifications from the stores and the conversations' owners.

use std::time::Duration;

use anyhow::Context;
use futures_util::{StreamExt, TryStreamExt, stream};
use tertulia_shard_map::{Slot, StoreId, UserId};
use tertulia_wire::cluster::Reader;
use tokio::{
    sync::{mpsc, oneshot},
    time::sleep,
};

use super::{
    driver::LOADS_AT_ONCE,
    pending::{Due, Item, Urgency},
};
use crate::{
    cluster::peers::Peers,
    store::{Store, StoredShown, Unnotified, UnnotifiedEvent},
};

/// The most conversations per query.
const PAGE: usize = 5_000;
/// Only this many of a conversation's newest messages are loaded.
const MESSAGES_MAX: u32 = 50;
/// The most concurrent requests to conversations' owners.
const ASKED_AT_ONCE: usize = 8;
/// Attempts per request before the whole load restarts. During a rolling restart some owner is always down.
const ATTEMPTS: u32 = 10;
const PAUSE: Duration = Duration::from_millis(500);

pub(super) struct Loaded {
    /// The users who have a device.
    pub users: Vec<UserId>,
    /// The pending notifications, each with its message's creation time.
    pub unnotified: Vec<(Due, i64)>,
    pub shown: Vec<StoredShown>,
    /// False if the load stopped at its limit.
    pub is_whole: bool,
}

/// Asks the mailboxes to write a slot's inbox rows. They drop `done` if they cannot.
pub struct FlushRequest {
    pub store: StoreId,
    pub slot: Slot,
    pub done: oneshot::Sender<()>,
}

pub fn flush_channel() -> (mpsc::Sender<FlushRequest>, mpsc::Receiver<FlushRequest>) {
    mpsc::channel(LOADS_AT_ONCE)
}

/// Must precede a [`load`]: a message that did not fit into memory is found by its inbox row, which may not be written yet.
pub(super) async fn flush(mailboxes: &mpsc::Sender<FlushRequest>, store: StoreId, slot: Slot) -> anyhow::Result<()> {
    let (done, flushed) = oneshot::channel();
    mailboxes.send(FlushRequest { store, slot, done }).await.ok().context("the mailboxes have stopped")?;
    flushed.await.context("the inbox rows could not be written")
}

/// Loads the pending notifications of messages sent after `since_ms`. Stops once it has `enough`.
pub(super) async fn load(
    store: &Store,
    peers: &Peers,
    slot: Slot,
    since_ms: i64,
    enough: usize,
) -> anyhow::Result<Loaded> {
    let users = store.device_users(slot).await?;
    let (mut unnotified, mut after, mut is_whole) = (Vec::new(), None, users.is_empty());
    while !is_whole && unnotified.len() < enough {
        let page = store.unnotified(slot, since_ms, after, PAGE).await?;
        (after, is_whole) = (page.last().copied(), page.len() < PAGE);
        let asked = page.into_iter().map(|unnotified| ask(peers, slot, unnotified));
        let found: Vec<Vec<(Due, i64)>> = stream::iter(asked).buffer_unordered(ASKED_AT_ONCE).try_collect().await?;
        unnotified.extend(found.into_iter().flatten().filter(|(_, created_at_ms)| *created_at_ms > since_ms));
    }
    let shown = if users.is_empty() { Vec::new() } else { store.shown(slot, enough).await? };
    Ok(Loaded { users, unnotified, shown, is_whole })
}

/// The first success, or the last failure.
async fn with_retries<T, F: Future<Output = anyhow::Result<T>>>(attempt: impl Fn() -> F) -> anyhow::Result<T> {
    for _ in 1..ATTEMPTS {
        if let Ok(found) = attempt().await {
            return Ok(found);
        }
        sleep(PAUSE).await;
    }
    attempt().await
}

/// Fetches the messages that the user has neither acknowledged nor been notified of.
async fn ask(peers: &Peers, slot: Slot, unnotified: Unnotified) -> anyhow::Result<Vec<(Due, i64)>> {
    with_retries(|| ask_once(peers, slot, unnotified)).await
}

async fn ask_once(peers: &Peers, slot: Slot, unnotified: Unnotified) -> anyhow::Result<Vec<(Due, i64)>> {
    let Unnotified { user, conversation, after, last, only } = unnotified;
    let Some(marks) = peers.marks(conversation, user).await? else { return Ok(Vec::new()) };
    let after = after.max(marks.delivered_seq).max(marks.read_seq);
    if last <= after {
        return Ok(Vec::new());
    }
    // The event may be imported, or not a message. That is checked when a worker handles the job.
    if let Some(UnnotifiedEvent { seq, id, created_at_ms }) = only {
        let due = Due { item: Item { slot, user, conversation, seq }, event: id, trace: None, urgency: Urgency::Crowd };
        return Ok(vec![(due, created_at_ms)]);
    }
    let events = peers.latest_events(conversation, Reader::Mailbox(user), MESSAGES_MAX).await;
    let events = events.ok_or_else(|| anyhow::anyhow!("no response from the owner of {conversation}"))?;
    let notifiable = events.into_iter().filter(|event| {
        let is_news = event.counts_as_message() && !event.is_imported();
        is_news && event.sender != user && event.seq > after && !event.body.is_empty()
    });
    Ok(notifiable
        .map(|event| {
            let item = Item { slot, user, conversation, seq: event.seq };
            (Due { item, event: event.id, trace: None, urgency: Urgency::Personal }, event.created_at_ms)
        })
        .collect())
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[tokio::test]
    async fn a_transient_failure_is_retried() {
        let attempts = Cell::new(0);
        let attempt = async || {
            attempts.set(attempts.get() + 1);
            if attempts.get() < 3 { Err(anyhow::anyhow!("away")) } else { Ok(attempts.get()) }
        };
        assert_eq!(with_retries(attempt).await.ok(), Some(3));
    }
}
