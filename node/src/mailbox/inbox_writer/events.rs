//! Folds the entries of a round, and fetches missing ones.

use std::time::Duration;

use tertulia_shard_map::{ConversationId, DirectPair, Seq, Slot, UserId};
use tertulia_wire::{
    EventRecord,
    cluster::{DeliverStanding, GroupSize, InboxRow, Membership, Reader},
};
use tokio::time::timeout;

use super::{
    InboxWriter,
    changes::{ChangedBlock, Changes, RowKey},
    memory::block_key,
    queue::{FoldEntry, FoldItem, Round},
};
use crate::{
    jobs::notify::{Fact, Item, Urgency},
    mailbox::{
        fold::{EventFacts, Folded, apply, fill, fold, is_visible_to, notify_of, peer_of, stand},
        following,
    },
    metrics as names,
    store::WatchPair,
};

/// The most requests for missing events per round, and the timeout of each.
const GAPS_PER_ROUND: u32 = 4;
const GAP_TIMEOUT: Duration = Duration::from_secs(1);
/// How many pages after a gap are searched for an account merge that explains it.
const PAGES_UNTIL_MERGE_MAX: u32 = 8;

impl InboxWriter {
    /// Folds in memory. A stream with a gap that cannot be filled now is dropped from the round, to be sent again.
    pub(super) async fn fold(&mut self, round: &mut Round, changes: &mut Changes) {
        let mut kept = Vec::with_capacity(round.folds.len());
        let mut fetches_left = GAPS_PER_ROUND;
        for job in round.folds.drain(..) {
            let mut whole = !self.broken.contains(&(job.from, job.slot));
            for item in &job.items {
                whole = whole
                    && match &*item.entry {
                        FoldEntry::Event(event) => {
                            let recipient = (job.slot, item.user, item.membership);
                            self.fold_event(recipient, event, changes, &mut fetches_left).await
                        }
                        FoldEntry::Standing(update) => self.fold_standing(job.slot, item, update, changes),
                    };
            }
            if whole {
                kept.push(job);
            } else {
                self.broken.insert((job.from, job.slot));
            }
        }
        round.folds = kept;
    }

    /// The row including uncommitted changes. `None` if it is not cached, `Some(None)` if it does not exist.
    fn row<'a>(&'a self, changes: &'a Changes, key: &RowKey) -> Option<Option<&'a InboxRow>> {
        match changes.rows.get(key).or_else(|| self.unwritten.row(key)) {
            Some((_, row)) => Some(Some(row)),
            None => self.memory.row(key),
        }
    }

    /// Folds an event into one recipient's row. Returns false if it has to be redelivered.
    async fn fold_event(
        &mut self,
        (slot, user, membership): (Slot, UserId, Membership),
        event: &EventFacts,
        changes: &mut Changes,
        fetches_left: &mut u32,
    ) -> bool {
        let key = (user, event.conversation);
        let Some(row) = self.row(changes, &key) else { return false };
        let visibility_before = row.map(visibility_of);
        let notify_before = row.map(notify_of).unwrap_or_default();
        let unread_after = row.filter(|row| row.last_message_no > row.read_message_no).map(|row| row.read_seq);
        let (changed, whole) = match fold(row, user, membership, event) {
            Folded::Unchanged => return true,
            Folded::Changed(changed) => (changed, true),
            Folded::Gap { .. } => {
                let row = row.cloned();
                match self.fill_gap(row, (user, membership), event, fetches_left).await {
                    Filled::Wholly(changed) => (changed, true),
                    Filled::InPart(changed) => (changed, false),
                    Filled::Not => return false,
                }
            }
        };
        // A large group delivers only the messages that concern the user, so no filter is needed here.
        if self.notify.is_on() && !event.is_imported {
            let item = Item { slot, user, conversation: event.conversation, seq: event.seq };
            if event.sender == user {
                changes.facts.extend(event.is_reading.then_some(Fact::Seen(item)));
            } else if event.counts_as_message {
                let (created_at_ms, trace) = (event.created_at_ms, event.trace);
                let is_for_crowd = changed.size == GroupSize::Large && !event.mentioned.contains(&user);
                let urgency = if is_for_crowd { Urgency::Crowd } else { Urgency::Personal };
                changes.facts.push(Fact::Message { item, event: event.id, created_at_ms, trace, urgency });
            }
            let read = changed.left_seq.unwrap_or(changed.read_seq);
            match (unread_after, &event.deletes) {
                (Some(before), _) if read > before => changes.facts.push(Fact::Read(Item { seq: read, ..item })),
                (Some(_), Some(it)) => {
                    changes.facts.push(Fact::Deleted { item: Item { seq: it.seq, ..item }, event: it.id })
                }
                _ => {}
            }
        }
        if notify_of(&changed) != notify_before {
            changes.facts.push(Fact::Uncounted(Item { slot, user, conversation: event.conversation, seq: event.seq }));
            changes.defaults.push((slot, key));
        }
        if let Some(watcher) = changed.peer
            && visibility_before != Some(visibility_of(&changed))
        {
            changes.begun.push((slot, WatchPair { user, watcher }));
        }
        changes.rows.insert(key, (slot, changed));
        whole
    }

    /// Fetches missing events from the conversation's owner.
    async fn fill_gap(
        &self,
        mut row: Option<InboxRow>,
        (user, membership): (UserId, Membership),
        event: &EventFacts,
        fetches_left: &mut u32,
    ) -> Filled {
        let mut answered = false;
        while let Folded::Gap { after } = fold(row.as_ref(), user, membership, event) {
            if *fetches_left == 0 {
                return match row {
                    // Keep the progress, so that the next round fetches less.
                    Some(row) if answered => Filled::InPart(row),
                    _ => Filled::Not,
                };
            }
            *fetches_left -= 1;
            let Some(missing) = self.fetch(user, event.conversation, after).await else { return Filled::Not };
            answered = true;
            let before = missing.partition_point(|record| record.seq < event.seq);
            let filled = fill(row.as_ref(), user, &missing[..before], &event.view);
            if filled == row {
                break;
            }
            row = filled;
        }
        let Some(is_loss) = self.is_loss(user, membership, event).await else { return Filled::Not };
        if is_loss {
            metrics::counter!(names::INBOX_GAPS_TOTAL).increment(1);
            tracing::warn!(conversation = %event.conversation, seq = %event.seq, "gap in a mailbox; fetched the missing events from the conversation's owner");
        }
        Filled::Wholly(apply(row.as_ref(), user, membership, event))
    }

    /// Whether a gap before the event means that the mailbox's store has lost data, as after a failover to a lagging
    /// standby. `None` if the conversation's owner does not answer.
    ///
    /// Streams are ordered and acknowledged after the commit, so there is only one other cause: a replay from the log
    /// knows only each user's latest membership. Of an earlier one it delivers only the first and the last event. And
    /// after an account merge, it delivers the merged user's events to the remaining one, who joins later.
    async fn is_loss(&self, user: UserId, membership: Membership, event: &EventFacts) -> Option<bool> {
        if membership == Membership::Leaves {
            return Some(false);
        }
        let mut after = event.seq;
        for _ in 0..PAGES_UNTIL_MERGE_MAX {
            let page = self.fetch(user, event.conversation, after).await?;
            let mut merges = page.iter().filter_map(|record| EventFacts::new(record, event.view.clone()).inheritance);
            if merges.any(|it| it.replacement.into == user) {
                return Some(false);
            }
            let Some(last) = page.last() else { break };
            after = last.seq;
        }
        Some(true)
    }

    async fn fetch(&self, user: UserId, conversation: ConversationId, after: Seq) -> Option<Vec<EventRecord>> {
        timeout(GAP_TIMEOUT, self.peers.events_after(conversation, Reader::Mailbox(user), after)).await.ok()?
    }

    fn fold_standing(&mut self, slot: Slot, item: &FoldItem, update: &DeliverStanding, changes: &mut Changes) -> bool {
        let key = (item.user, update.conversation);
        if self.notify.is_on() && update.standing.user == item.user {
            let seq = update.standing.delivered_seq.max(update.standing.read_seq);
            let seen = Item { slot, user: item.user, conversation: update.conversation, seq };
            changes.facts.extend([Fact::Seen(seen), Fact::Read(Item { seq: update.standing.read_seq, ..seen })]);
        }
        let Some(row) = self.row(changes, &key) else { return false };
        let followed = following::fold(row, item.user, update);
        let row = followed.as_ref().or(row).filter(|_| is_visible_to(item.user, update));
        if let Some(changed) = row.and_then(|row| stand(row, item.user, &update.standing)).or(followed) {
            changes.rows.insert(key, (slot, changed));
        }
        self.mirror_block(slot, item, update, changes)
    }

    fn mirror_block(&mut self, slot: Slot, item: &FoldItem, update: &DeliverStanding, changes: &mut Changes) -> bool {
        let Some(key) = block_key(slot, item) else { return true };
        let change = match changes.blocks.get_mut(&key) {
            Some(change) => change,
            None => {
                let Some((before, seen)) = self.memory.block(&key) else { return false };
                changes.blocks.entry(key).or_insert(ChangedBlock { before, now: before, seen, origin: None })
            }
        };
        let is_own = update.standing.user == item.user;
        if !is_own && peer_of(&update.view, item.user) != Some(update.standing.user) {
            return true;
        }
        // Only the pair's conversation without a key can lift a block. Its id is computed only if there is a block.
        let blocks = if is_own { change.now.by_user } else { change.now.by_other };
        if blocks && !DirectPair::new(key.user, key.other).owns(update.conversation, None) {
            return true;
        }
        let seen = if is_own { &mut change.seen.by_user } else { &mut change.seen.by_other };
        if *seen >= Some(update.id) {
            return true;
        }
        *seen = Some(update.id);
        if is_own {
            if change.now.by_user != update.standing.blocks_peer {
                change.origin = update.origin;
            }
            change.now.by_user = update.standing.blocks_peer;
        } else {
            change.now.by_other = update.standing.blocks_peer;
        }
        true
    }
}

/// The fields of a direct conversation's row that decide whether the peer sees the user's presence.
fn visibility_of(row: &InboxRow) -> (bool, [bool; 3]) {
    let flags = row.fields.get().map(|it| [it.has_key, it.hides_presence, it.accepts == Some(true)]);
    (row.left_seq.is_some(), flags.unwrap_or_default())
}

enum Filled {
    Wholly(InboxRow),
    InPart(InboxRow),
    Not,
}
