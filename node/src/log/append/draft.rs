//! The batch being built: the rows to write, and the entries for fan-out after the commit.

use std::collections::{BTreeMap, HashMap, HashSet};

use tertulia_shard_map::{ConversationId, Epoch, Seq, Slot, UserId};
use tertulia_wire::{Trace, cluster::DeliverEntry};

use crate::store::{
    AppendBatch, NewEvent, WrittenConversation, WrittenExpiry, WrittenMember, WrittenReaction, WrittenStanding,
    entry::LogEntry,
};

#[derive(Default)]
pub struct Draft {
    pub batch: AppendBatch,
    /// Each slot's entries, in id order.
    pub entries: BTreeMap<Slot, Vec<LogEntry>>,
    /// The keys of the batch's events: a retry of one of them waits for the next batch.
    pub keys: HashSet<(ConversationId, UserId, String)>,
    conversations: HashMap<ConversationId, usize>,
    members: HashMap<(ConversationId, UserId), usize>,
    standings: HashMap<(ConversationId, UserId), usize>,
}

impl Draft {
    pub fn touch(&mut self, slot: Slot, epoch: Epoch) {
        if !self.batch.slots.iter().any(|&(it, _)| it == slot) {
            self.batch.slots.push((slot, epoch));
        }
    }

    /// Whether the batch writes this conversation.
    pub fn creates(&self, conversation: ConversationId) -> bool {
        self.conversations.contains_key(&conversation)
    }

    /// Adds a conversation, replacing the batch's earlier version of it.
    pub fn conversation(&mut self, written: WrittenConversation) {
        let conversations = &mut self.batch.conversations;
        match self.conversations.get(&written.id) {
            Some(&index) => conversations[index] = written,
            None => {
                self.conversations.insert(written.id, conversations.len());
                conversations.push(written);
            }
        }
    }

    /// Adds a membership, replacing the batch's earlier version of it.
    pub fn member(&mut self, written: WrittenMember) {
        let members = &mut self.batch.members;
        match self.members.get(&(written.conversation, written.user)) {
            Some(&index) => members[index] = written,
            None => {
                self.members.insert((written.conversation, written.user), members.len());
                members.push(written);
            }
        }
    }

    pub fn event(&mut self, event: NewEvent, entry: LogEntry) {
        let NewEvent { slot, ref record, .. } = event;
        self.keys.insert((record.conversation, record.sender, record.temp_id.clone()));
        self.batch.events.push(event);
        self.entries.entry(slot).or_default().push(entry);
    }

    /// Attaches a trace to the batch's event at this index, so that fan-out and later steps continue the trace.
    pub fn trace(&mut self, event: usize, trace: Trace) {
        let Some(NewEvent { slot, record, .. }) = self.batch.events.get(event) else { return };
        let Some(entries) = self.entries.get_mut(slot) else { return };
        if let Ok(index) = entries.binary_search_by_key(&record.id, LogEntry::id)
            && let DeliverEntry::Event(event) = &mut entries[index].entry
        {
            event.trace = Some(trace);
        }
    }

    /// Adds a conversation's retention deadlines, merging them with any that the batch already has.
    pub fn expiry(&mut self, mut written: WrittenExpiry) {
        let expiries = &mut self.batch.expiries;
        match expiries.iter_mut().find(|it| it.conversation == written.conversation) {
            Some(earlier) => {
                written.due_at_ms = written.due_at_ms.into_iter().chain(earlier.due_at_ms).min();
                written.read_at_ms = written.read_at_ms.or(earlier.read_at_ms);
                *earlier = written;
            }
            None => expiries.push(written),
        }
    }

    pub fn reaction(&mut self, written: WrittenReaction) {
        self.batch.reactions.push(written);
    }

    pub fn has_reactions(&self, conversation: ConversationId, message: Seq) -> bool {
        self.batch.reactions.iter().any(|it| (it.conversation, it.message_seq) == (conversation, message))
    }

    /// Adds a standing, replacing the batch's earlier version and keeping its recipients.
    pub fn standing(&mut self, slot: Slot, mut entry: LogEntry) {
        let DeliverEntry::Standing(delivery) = &mut entry.entry else { return };
        let (id, conversation, standing) = (delivery.id, delivery.conversation, delivery.standing);
        let key = (conversation, standing.user);
        let written = WrittenStanding { slot, conversation, id, standing };
        let entries = self.entries.entry(slot).or_default();
        match self.standings.get(&key) {
            Some(&index) => {
                let replaced = std::mem::replace(&mut self.batch.standings[index], written);
                // Move the entry to the end, in id order: the new watermarks may refer to events later in this batch.
                let before = entries.remove(entries.partition_point(|it| it.id() < replaced.id));
                if let DeliverEntry::Standing(before) = before.entry {
                    delivery.origin = delivery.origin.filter(|origin| before.origin == Some(*origin));
                    delivery.following = delivery.following.take().or(before.following);
                }
                let missing = before.recipients.iter().filter(|it| !entry.recipients.contains(it));
                entry.recipients = entry.recipients.iter().chain(missing).copied().collect();
            }
            None => {
                self.standings.insert(key, self.batch.standings.len());
                self.batch.standings.push(written);
            }
        }
        entries.push(entry);
    }
}
