//! Handles notices from nodes: maps go to the follower, and everything else to the sessions that it names.
//!
//! It runs inline in the reader of a node's connection, so nothing here waits. Each item is decoded once and encoded
//! once per format, however many sessions receive it. One that needs the text of a user id is [deferred](super::deferred_pushes).

use std::num::NonZeroI64;

use bytes::Bytes;
use tertulia_cluster_client::Offers;
use tertulia_runtime::{
    PeerName,
    rpc::Inbox,
    telemetry::traces::{Step, Traces},
};
use tertulia_shard_map::{UserId, with_missing_texts};
use tertulia_wire::{
    EventKind, EventRecord, Trace,
    client::{
        BlockChanged, Event, EventPush, Format, KeptConversation, KeysWaiting, NewMessage, Push, Receipt, ResyncReason,
        TypingState, encode_push,
    },
    cluster::{BlockChange, LivePush, Notice, PushBatch, PushItem},
    limits::TYPING_EXPIRES_MS,
};
use tokio::sync::mpsc;

use super::{
    deferred_pushes::{DeferredPush, DeferredPushes},
    delay::{CROWD_SESSIONS, Urgency},
    push_queue::{PushQueue, Pushed},
    registry::Registry,
};
use crate::{
    attachments::Receipts,
    commands::{presence_state, profile},
    metrics::{EPHEMERAL_DROPPED, PUSHES, PUSHES_DROPPED, PUSHES_UNREADABLE},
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
    deferred: mpsc::Sender<DeferredPush>,
}

impl RouterInbox {
    /// Call after the metrics recorder is installed.
    pub fn new(
        registry: Registry,
        offers: Offers,
        traces: Traces,
        receipts: Option<Receipts>,
    ) -> (Self, DeferredPushes) {
        let (deferred, task) = DeferredPushes::new();
        let inbox = Self {
            registry,
            offers,
            pushed: metrics::counter!(PUSHES),
            dropped: metrics::counter!(PUSHES_DROPPED),
            ephemeral_dropped: metrics::counter!(EPHEMERAL_DROPPED, "what" => "push"),
            traces,
            receipts,
            deferred,
        };
        (inbox, task)
    }

    fn deliver(&self, batch: &PushBatch) {
        let mut items: Vec<Lazy<'_>> = batch.items.iter().map(|item| Lazy::new(item, self.receipts.as_ref())).collect();
        for target in &batch.targets {
            let place = target.item as usize;
            let Some(item) = items.get_mut(place) else { continue };
            let trace = batch.traces.get(place).copied().flatten();
            let _step = trace.map(|trace| self.follow(trace, item.item, target.sessions.len()));
            let urgency = if target.sessions.len() >= CROWD_SESSIONS { Urgency::Crowd } else { Urgency::Now };
            let mut behind = Vec::new();
            // A session that is not found just ended: the node will hear of it.
            for push_queue in target.sessions.iter().filter_map(|session| self.registry.get(*session)) {
                if !Self::is_for_client(item.item, &push_queue) {
                    continue;
                }
                let envelope = item.encoded(push_queue.format);
                if item.missing.is_empty() && !push_queue.is_behind() {
                    self.hand_over((item.item, trace), envelope, urgency, &push_queue);
                } else {
                    push_queue.fall_behind();
                    behind.push(push_queue);
                }
            }
            if !behind.is_empty() {
                let push =
                    DeferredPush { item: item.item.clone(), trace, missing: item.missing.clone(), sessions: behind };
                self.deferred.try_send(push).unwrap_or_else(|full| self.give_up(full.into_inner()));
            }
        }
    }

    /// Hands over a push that has waited.
    pub(super) fn resume(&self, push: DeferredPush) {
        let mut item = Lazy::new(&push.item, self.receipts.as_ref());
        for push_queue in push.sessions {
            if !matches!(&push.item, PushItem::Presence(presence) if !push_queue.is_news(presence)) {
                self.hand_over((&push.item, push.trace), item.encoded(push_queue.format), Urgency::Now, &push_queue);
            }
            push_queue.catch_up();
        }
    }

    /// Drops a push that cannot wait, or has waited in vain.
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

    /// The last step of an event's way. When a client reads it is not known here.
    fn follow(&self, trace: Trace, item: &PushItem, sessions: usize) -> Step {
        let mut step = self.traces.step("push", Some(trace));
        step.count("sessions", sessions as u64);
        if let PushItem::Event(event) = item {
            tracing::debug!(trace_id = step.id(), event = %event.id, sessions, "delivering an event to sessions");
        }
        step
    }

    /// Tells the session what concerns itself, which never waits. Returns whether its client gets the item.
    fn is_for_client(item: &PushItem, push_queue: &PushQueue) -> bool {
        match item {
            PushItem::Presence(presence) => push_queue.is_news(presence),
            PushItem::Profile(record) => {
                let flags = push_queue.flags_of(record);
                let stays = !flags.disabled && !flags.signed_out && flags.restraints.ban().is_none();
                push_queue.set_flags(flags);
                stays
            }
            _ => true,
        }
    }

    /// `urgency` is for an event.
    fn hand_over(
        &self,
        (item, trace): (&PushItem, Option<Trace>),
        envelope: Bytes,
        urgency: Urgency,
        push_queue: &PushQueue,
    ) {
        let (pushed, dropped) = match item {
            PushItem::Presence(presence) => (push_queue.push_presence(presence, envelope), &self.ephemeral_dropped),
            PushItem::Typing(_) | PushItem::KeysWaiting(_) | PushItem::Live(_) => {
                (push_queue.push_ephemeral(envelope), &self.ephemeral_dropped)
            }
            PushItem::Receipt { .. } => (push_queue.push_with(envelope, Urgency::Receipt), &self.dropped),
            PushItem::Event(record) => {
                // An event that was read from the log again, or has passed an older release, counts from its commit.
                let since_ms = trace.and_then(|it| it.received_at_ms).or(NonZeroI64::new(record.created_at_ms));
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
    fn notice(&self, _from: &PeerName, _generation: u64, notice: Notice) {
        match notice {
            Notice::Map(map) => self.offers.offer(map),
            Notice::Check => self.offers.want_check(),
            Notice::Describe => self.offers.want_facts(),
            Notice::Push(batch) => self.deliver(&batch),
        }
    }
}

/// Something that is decoded and encoded when first needed.
struct Lazy<'a> {
    item: &'a PushItem,
    receipts: Option<&'a Receipts>,
    push: Option<Box<Push>>,
    json: Option<Bytes>,
    message_pack: Option<Bytes>,
    /// The users for whom an encoding has stand-ins.
    missing: Vec<UserId>,
}

impl<'a> Lazy<'a> {
    fn new(item: &'a PushItem, receipts: Option<&'a Receipts>) -> Self {
        Self { item, receipts, push: None, json: None, message_pack: None, missing: Vec::new() }
    }

    fn encoded(&mut self, format: Format) -> Bytes {
        let push = self.push.get_or_insert_with(|| Box::new(push_of(self.item, self.receipts)));
        let encoded = match format {
            Format::Json => &mut self.json,
            Format::MessagePack => &mut self.message_pack,
        };
        let body_bytes = if let PushItem::Event(record) = self.item { record.body.len() } else { 0 };
        let bytes = encoded.get_or_insert_with(|| {
            let mut buffer = Vec::with_capacity(ENVELOPE_BYTES_MOST + body_bytes);
            self.missing.extend(with_missing_texts(|| encode_push(format, push, &mut buffer)).1);
            buffer.into()
        });
        bytes.clone()
    }
}

/// What clients are told.
fn push_of(item: &PushItem, receipts: Option<&Receipts>) -> Push {
    match item {
        PushItem::Event(record) => event_push(record, receipts),
        PushItem::Receipt { conversation, standing } => Push::Receipt(Receipt {
            conversation_id: *conversation,
            user_id: standing.user,
            delivered_seq: standing.delivered_seq,
            read_seq: standing.read_seq,
            read_message_no: standing.read_message_no,
        }),
        PushItem::Blocked { user, change } => {
            Push::BlockChanged(BlockChanged { user_id: *user, blocked: *change == BlockChange::Block })
        }
        PushItem::Kept { conversation, kept } => {
            Push::Kept(KeptConversation { conversation_id: *conversation, kept: kept.value() })
        }
        // Only ever sent to the user's own sessions.
        PushItem::Profile(record) => Push::ProfileChanged(profile(record.clone(), record.user)),
        PushItem::Typing(typing) => Push::Typing(TypingState {
            conversation_id: typing.conversation,
            user_id: typing.user,
            typing: typing.typing,
            expires_in_ms: if typing.typing { TYPING_EXPIRES_MS } else { 0 },
        }),
        PushItem::Presence(presence) => Push::Presence(presence_state(*presence)),
        PushItem::Live(push) => match &**push {
            LivePush::Signal(signal) => Push::Signal(signal.clone()),
            LivePush::Delta(delta) => Push::StreamDelta(delta.clone()),
        },
        PushItem::KeysWaiting(device) => Push::KeysWaiting(KeysWaiting { device_id: *device }),
    }
}

fn event_push(record: &EventRecord, receipts: Option<&Receipts>) -> Push {
    let (mut event, unreadable) = Event::of_record(record);
    if let Some(error) = unreadable {
        metrics::counter!(PUSHES_UNREADABLE).increment(1);
        tracing::warn!(event = %record.id, %error, "failed to decode an event");
    }
    if let Some(receipts) = receipts {
        receipts.add_to(&mut event);
    }
    match record.kind {
        EventKind::Message => Push::New(NewMessage { message: event }),
        EventKind::Edit => Push::Edited(EventPush { event }),
        EventKind::Delete => Push::Deleted(EventPush { event }),
        EventKind::Reaction => Push::Reacted(EventPush { event }),
        EventKind::Created
        | EventKind::Renamed
        | EventKind::Joined
        | EventKind::Left
        | EventKind::RoleChanged
        | EventKind::Updated
        | EventKind::Later(_) => Push::ConversationChanged(EventPush { event }),
    }
}

/// An envelope without its text is rarely larger; where it is, the buffer grows.
const ENVELOPE_BYTES_MOST: usize = 400;
