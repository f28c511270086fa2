//! Pushes deliveries to the attached sessions at once, then passes them on to be folded.

use std::sync::Arc;

use tertulia_runtime::{clock, telemetry::traces::Step};
use tertulia_shard_map::{Seq, Slot, UserId};
use tertulia_wire::{
    EventKind,
    cluster::{
        Deliver, DeliverEntry, DeliverEvent, DeliverStanding, DeliverStream, Few, GroupSize, Membership, PushItem,
        Recipient,
    },
};
use tokio::sync::OwnedSemaphorePermit;

use super::{
    super::{
        delivery::{DeliverReply, Ticket},
        fold::{EventFacts, is_pushed, size_of},
        following,
        inbox_writer::{FoldEntry, FoldItem, FoldJob, Start},
        pushes::Pushes,
    },
    Sessions,
};

impl Sessions {
    pub(super) fn deliver(&mut self, deliver: Deliver, reply: DeliverReply, bytes: usize, pushes: &mut Pushes) {
        let Deliver { mut entries, streams, mut may_wait } = deliver;
        // All streams of one delivery go to the same store, so any of them identifies the writer.
        let mailboxes = streams.iter().find_map(|stream| self.slots.get(&stream.to));
        let inbox_writer = mailboxes.and_then(|mailboxes| self.inbox_writers.get(&mailboxes.store));
        let Some((bytes, inbox_writer)) = inbox_writer.and_then(|it| Some((Arc::new(it.reserve(bytes)?), it))) else {
            return reply.retry(streams.len());
        };
        let steps = self.follow(&mut entries);
        let ticket = Ticket::new(streams.len(), reply, steps);
        let shared: Vec<Arc<FoldEntry>> = entries.iter().map(|entry| Arc::new(fold_entry(entry))).collect();
        for (index, stream) in streams.iter().enumerate() {
            // A refused stream stalls until the whole delivery is answered, so the answer must not be delayed.
            may_wait &= self.pass_on(stream, (&ticket, index), &bytes, (&entries, &shared), pushes);
        }
        if !may_wait {
            inbox_writer.write_soon();
        }
    }

    /// Pushes a stream's entries and queues them for their inbox writer. False if the stream must be sent again.
    fn pass_on(
        &mut self,
        stream: &DeliverStream,
        (ticket, index): (&Arc<Ticket>, usize),
        bytes: &Arc<OwnedSemaphorePermit>,
        (entries, shared): (&[DeliverEntry], &[Arc<FoldEntry>]),
        pushes: &mut Pushes,
    ) -> bool {
        let (from, slot) = (stream.from, stream.to);
        let Some(mailboxes) = self.slots.get(&slot) else { return false };
        // An earlier send was lost with its connection. Refuse this one, so that the sender resends from there.
        if stream.previous.is_some() && mailboxes.streams.get(&from).copied() != stream.previous {
            return false;
        }
        let epoch = mailboxes.epoch;
        let Some(inbox_writer) = self.inbox_writers.get(&mailboxes.store) else { return false };
        let items = self.take(stream, entries, shared, pushes);
        let start = if stream.previous.is_none() { Start::Afresh } else { Start::Following };
        let (ticket, _bytes) = (ticket.clone(), bytes.clone());
        let is_queued = inbox_writer.fold(FoldJob { from, slot, epoch, start, items, ticket, stream: index, _bytes });
        if !is_queued && let Some(mailboxes) = self.slots.get_mut(&slot) {
            // These entries were dropped, so refuse the stream's later ones too.
            mailboxes.streams.remove(&from);
        }
        is_queued
    }

    /// Starts a trace step for each traced event. The steps last until the inbox rows are committed.
    fn follow(&self, entries: &mut [DeliverEntry]) -> Vec<Step> {
        let mut steps = Vec::new();
        for entry in entries {
            let DeliverEntry::Event(event) = entry else { continue };
            if event.trace.is_none() {
                continue;
            }
            let mut step = self.traces.step("delivery", event.trace);
            step.note("event", event.record.id);
            tracing::debug!(trace_id = step.id(), event = %event.record.id, "event reached mailboxes");
            event.trace = step.trace();
            if step.is_recorded() {
                steps.push(step);
            }
        }
        steps
    }

    /// Pushes a stream's entries to the attached sessions, and returns the items to fold into inbox rows.
    fn take(
        &mut self,
        stream: &DeliverStream,
        entries: &[DeliverEntry],
        shared: &[Arc<FoldEntry>],
        pushes: &mut Pushes,
    ) -> Few<FoldItem> {
        let mut items = Few::with_capacity(stream.deliveries.iter().map(|delivery| delivery.recipients.len()).sum());
        let mut last = None;
        for delivery in &stream.deliveries {
            let index = delivery.entry as usize;
            let (Some(entry), Some(to_fold)) = (entries.get(index), shared.get(index)) else { continue };
            for recipient in &delivery.recipients {
                let Recipient { user, membership } = *recipient;
                if let (DeliverEntry::Event(event), FoldEntry::Event(facts)) = (entry, &**to_fold) {
                    self.take_event(stream.to, *recipient, event, facts, pushes);
                } else if let DeliverEntry::Standing(update) = entry {
                    self.take_standing(stream.to, user, update, pushes);
                }
                items.push(FoldItem { user, membership, entry: to_fold.clone() });
            }
            last = Some(match entry {
                DeliverEntry::Event(event) => event.record.id,
                DeliverEntry::Standing(update) => update.id,
            });
        }
        if let (Some(last), Some(mailboxes)) = (last, self.slots.get_mut(&stream.to)) {
            mailboxes.streams.insert(stream.from, last);
        }
        items
    }

    fn take_event(&mut self, slot: Slot, to: Recipient, event: &DeliverEvent, facts: &EventFacts, pushes: &mut Pushes) {
        let is_large = size_of(&event.view) == GroupSize::Large;
        // In a large group, a mention only updates the inbox row. Sessions get the message by its announcement.
        let is_mention = is_large && event.record.kind == EventKind::Message && event.record.sender != to.user;
        let is_pushed = !is_mention && !event.record.is_imported() && !facts.announces_nothing_to(to.user);
        let joined_seq = match to.membership {
            Membership::StaysSince(seq) => Some(seq),
            Membership::Joins => Some(
                facts.inheritance.as_ref().map_or(facts.first_seq.unwrap_or(facts.seq), |it| it.replacement.joined_seq),
            ),
            Membership::Follows => Some(Seq::new(1)),
            Membership::Stays | Membership::Leaves => None,
        };
        if is_large && to.membership == Membership::Leaves {
            self.leave(to.user, &event.record, pushes);
        }
        for attached in self.sessions_of(slot, to.user) {
            if Some(attached.session) != event.origin && is_pushed {
                pushes.add_event(
                    (attached.connection, attached.session),
                    (to.user, joined_seq),
                    (&event.record, event.trace),
                );
            }
        }
        if is_large && to.membership != Membership::Leaves {
            // Any event of a large group that is delivered to the user proves that the user is a member.
            let conversation = event.record.conversation;
            let added = self.large.joins(to.user, conversation, event.record.seq, clock::unix_ms());
            self.interest.add(added);
            if let Some(joined_seq) = joined_seq {
                self.large.set_joined_seq(to.user, conversation, joined_seq);
            }
        }
    }

    fn take_standing(&mut self, slot: Slot, user: UserId, update: &DeliverStanding, pushes: &mut Pushes) {
        if let Some(following) = following::of(user, update) {
            let (room, seq) = (update.conversation, following.head.last_seq);
            if following.has_ended {
                self.interest.remove(self.large.unfollows(user, room, seq));
            } else if size_of(&update.view) == GroupSize::Large {
                self.interest.add(self.large.joins(user, room, seq.next(), clock::unix_ms()));
                self.large.set_joined_seq(user, room, Seq::new(1));
            }
            return self.push_to_user(slot, user, None, PushItem::Following, pushes);
        }
        if !is_pushed(user, update) {
            return;
        }
        for attached in self.sessions_of(slot, user) {
            if Some(attached.session) != update.origin {
                let item = || PushItem::Receipt { conversation: update.conversation, standing: update.standing };
                pushes.add_entry(attached.connection, attached.session, (update.id, None), item);
            }
        }
    }
}

fn fold_entry(entry: &DeliverEntry) -> FoldEntry {
    match entry {
        DeliverEntry::Event(event) => FoldEntry::Event(EventFacts::from(event)),
        DeliverEntry::Standing(update) => FoldEntry::Standing(update.clone()),
    }
}
