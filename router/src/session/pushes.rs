//! Handles notices from nodes: maps go to the follower, and everything else to the sessions that it names.
//!
//! It runs inline in the reader of a node's connection, so nothing here waits. An item that needs the text of a user id is
//! [deferred](super::deferred_pushes), and [crowds](super::crowds) have a task of their own.

use std::{num::NonZeroI64, sync::Arc};

use bytes::Bytes;
use tertulia_cluster_client::Offers;
use tertulia_runtime::{
    PeerName,
    rpc::Inbox,
    telemetry::traces::{Step, Traces},
};
use tertulia_shard_map::SessionId;
use tertulia_wire::{
    Trace,
    client::{Format, ResyncReason},
    cluster::{CrowdBatch, Few, Notice, PushBatch, PushItem},
};
use tokio::sync::mpsc;

use super::{
    crowds::{Arrival, CrowdPushes},
    deferred_pushes::{DeferredPush, DeferredPushes},
    delay::Urgency,
    push_items::LazyPush,
    push_queue::{PushQueue, Pushed},
    registry::Registry,
    rooms::Rooms,
};
use crate::{
    attachments::Receipts,
    metrics::{EPHEMERAL_DROPPED, PUSHES, PUSHES_DROPPED},
    moderation::Pictures,
};

/// The router's end of every connection to a node.
pub struct RouterInbox {
    registry: Registry,
    offers: Offers,
    pushed: metrics::Counter,
    dropped: metrics::Counter,
    ephemeral_dropped: metrics::Counter,
    traces: Traces,
    receipts: Option<Receipts>,
    pictures: Pictures,
    rooms: Rooms,
    deferred: mpsc::Sender<DeferredPush>,
    crowds: mpsc::Sender<Arrival>,
    /// Where the pages of the bucket begin that nodes ask for.
    listings: mpsc::Sender<Option<String>>,
}

impl RouterInbox {
    /// Call after the metrics recorder is installed.
    pub fn new(
        registry: Registry,
        offers: Offers,
        traces: Traces,
        receipts: Option<Receipts>,
        pictures: Pictures,
        rooms: Rooms,
        listings: mpsc::Sender<Option<String>>,
    ) -> (Self, DeferredPushes, CrowdPushes) {
        let ((deferred, deferred_task), (crowds, crowds_task)) = (DeferredPushes::new(), CrowdPushes::new());
        let inbox = Self {
            registry,
            offers,
            pushed: metrics::counter!(PUSHES),
            dropped: metrics::counter!(PUSHES_DROPPED),
            ephemeral_dropped: metrics::counter!(EPHEMERAL_DROPPED, "what" => "push"),
            traces,
            receipts,
            pictures,
            rooms,
            deferred,
            crowds,
            listings,
        };
        (inbox, deferred_task, crowds_task)
    }

    fn deliver(&self, batch: &PushBatch) {
        for target in &batch.targets {
            let index = target.item as usize;
            let Some(item) = batch.items.get(index) else { continue };
            let mut push = self.lazy(item, batch.traces.get(index).copied().flatten());
            let _step = self.follow(&push, target.sessions.len());
            let encode = if target.sessions.len() == 1 { LazyPush::take } else { LazyPush::shared };
            self.offer(&mut push, encode, &self.queues_of(&target.sessions), Urgency::Now);
        }
    }

    pub(super) fn count_dropped(&self, batch: &CrowdBatch) {
        self.dropped.increment(batch.audiences.iter().map(|it| (it.items.len() * it.sessions.len()) as u64).sum());
    }

    pub(super) fn lazy<'a>(&'a self, item: &'a PushItem, trace: Option<Trace>) -> LazyPush<'a> {
        LazyPush::new(item, trace, self.receipts.as_ref(), &self.pictures)
    }

    /// A session that is not found has just ended, which the node will learn.
    pub(super) fn queues_of(&self, sessions: &[SessionId]) -> Few<Arc<PushQueue>> {
        sessions.iter().filter_map(|session| self.registry.get(*session)).collect()
    }

    /// Queues the push for these sessions, or defers it. `urgency` applies only to events.
    pub(super) fn offer<'a>(
        &self,
        push: &mut LazyPush<'a>,
        encode: fn(&mut LazyPush<'a>, Format) -> Bytes,
        queues: &[Arc<PushQueue>],
        urgency: Urgency,
    ) {
        let (item, mut behind) = (push.item, Vec::new());
        for push_queue in queues.iter().filter(|it| Self::is_for_client(item, it)) {
            let envelope = encode(push, push_queue.format);
            if push.missing.is_empty() && !push_queue.is_behind() {
                self.hand_over(push, envelope, urgency, push_queue);
            } else {
                push_queue.fall_behind();
                behind.push(push_queue.clone());
            }
        }
        if !behind.is_empty() {
            let push =
                DeferredPush { item: item.clone(), trace: push.trace, missing: push.missing.clone(), sessions: behind };
            self.deferred.try_send(push).unwrap_or_else(|full| self.give_up(full.into_inner()));
        }
    }

    /// Queues a deferred push for its sessions.
    pub(super) fn resume(&self, deferred: DeferredPush) {
        let mut push = self.lazy(&deferred.item, deferred.trace);
        for push_queue in deferred.sessions {
            if !matches!(push.item, PushItem::Presence(presence) if !push_queue.is_change(presence)) {
                let envelope = push.shared(push_queue.format);
                self.hand_over(&push, envelope, Urgency::Now, &push_queue);
            }
            push_queue.catch_up();
        }
    }

    /// Drops a push that could not be deferred, or whose user ids' texts could not be fetched.
    pub(super) fn give_up(&self, push: DeferredPush) {
        for push_queue in push.sessions {
            if matches!(
                push.item,
                PushItem::Presence(_) | PushItem::Typing(_) | PushItem::KeysWaiting(_) | PushItem::Live(_)
            ) {
                self.ephemeral_dropped.increment(1);
            } else {
                self.dropped.increment(1);
                push_queue.resync(ResyncReason::Overflow);
            }
            push_queue.catch_up();
        }
    }

    /// Starts the last span of an event's trace. It covers queueing only, not the write to the client.
    pub(super) fn follow(&self, push: &LazyPush<'_>, sessions: usize) -> Option<Step> {
        let mut step = self.traces.step("push", Some(push.trace?));
        step.count("sessions", sessions as u64);
        if let PushItem::Event(event) = push.item {
            tracing::debug!(trace_id = step.id(), event = %event.id, sessions, "delivering an event to sessions");
        }
        Some(step)
    }

    /// Applies any effect that the item has on the session itself, which is never deferred. Returns whether to push the
    /// item to the client.
    fn is_for_client(item: &PushItem, push_queue: &PushQueue) -> bool {
        match item {
            PushItem::Presence(presence) => push_queue.is_change(presence),
            PushItem::Profile(record) => {
                let flags = push_queue.flags_of(record);
                let stays = !flags.disabled && !flags.signed_out && flags.restrictions.ban().is_none();
                push_queue.set_flags(flags);
                stays
            }
            PushItem::Following => {
                push_queue.resync(ResyncReason::Following);
                false
            }
            PushItem::Receipt { standing, .. } => push_queue.wants_receipts_of(standing.user),
            _ => true,
        }
    }

    fn hand_over(&self, push: &LazyPush<'_>, envelope: Bytes, urgency: Urgency, push_queue: &PushQueue) {
        let (pushed, dropped) = match push.item {
            PushItem::Presence(presence) => (push_queue.push_presence(presence, envelope), &self.ephemeral_dropped),
            PushItem::Typing(_) | PushItem::KeysWaiting(_) | PushItem::Live(_) => {
                (push_queue.push_ephemeral(envelope), &self.ephemeral_dropped)
            }
            PushItem::Receipt { .. } => (push_queue.push_with(envelope, Urgency::Receipt), &self.dropped),
            PushItem::Event(record) => {
                // An event that was re-read from the log has no receive time, so its latency counts from its commit.
                let since_ms = push.trace.and_then(|it| it.received_at_ms).or(NonZeroI64::new(record.created_at_ms));
                (push_queue.push_with(super::Queued { envelope, since_ms }, urgency), &self.dropped)
            }
            _ => (push_queue.push(envelope), &self.dropped),
        };
        match pushed {
            Pushed::Queued => self.pushed.increment(1),
            Pushed::Dropped => dropped.increment(1),
        }
    }
}

impl Inbox for RouterInbox {
    fn notice(&self, from: &PeerName, _generation: u64, notice: Notice) {
        match notice {
            Notice::Map(map) => self.offers.offer(map),
            Notice::Check => self.offers.want_check(),
            Notice::Describe => self.offers.want_facts(),
            // The node asks again if this is dropped.
            Notice::ListFiles(from) => drop(self.listings.try_send(from)),
            Notice::Push(batch) => self.deliver(&batch),
            Notice::Room(room, item) => self.rooms.received(room, *item),
            Notice::Crowd(batch) => {
                self.crowds.try_send((*from, batch)).unwrap_or_else(|full| self.count_dropped(&full.into_inner().1))
            }
        }
    }
}
