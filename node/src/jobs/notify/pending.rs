//! Tracks pending notifications. Pure: it takes the time and events, and returns what is due.
//!
//! An item is a message that a user with devices has not acknowledged. It is removed when a session acknowledges it,
//! the user reads it, or its job is final. Until then it is offered to the queue repeatedly, and the queue returns its
//! state. Handled items are recorded in the store, so that a take-over does not notify them again.
//!
//! Invariant: an item is pending here or handled, or its slot is marked as behind and will be loaded from the store.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use tertulia_shard_map::{ConversationId, Epoch, EventId, Generations, Seq, Slot, StoreId, UserId};
use tertulia_wire::Trace;

/// How long a worker takes from recording an attempt to finishing its job in the queue.
const FINAL_WITHIN_MS: i64 = 500;

/// How much later clients acknowledge a message in a large group.
const LARGE_GROUP_MARKS_MS: i64 = 5_000;

/// Times in milliseconds.
#[derive(Debug, Clone, Copy)]
pub struct PendingSettings {
    /// How long a session of the user may take to acknowledge.
    pub push_after_ms: i64,
    /// How long sessions may take to re-attach after a take-over.
    pub grace_ms: i64,
    /// The interval at which a pending item is offered to the queue again.
    pub offer_every_ms: i64,
    /// Older messages cause no notification.
    pub expires_ms: i64,
    /// The most pending items over all slots.
    pub items_max: usize,
}

/// A pending notification of one message to one user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Item {
    pub slot: Slot,
    pub user: UserId,
    pub conversation: ConversationId,
    pub seq: Seq,
}

impl Item {
    const FIRST: Self = Self {
        slot: Slot::new(0),
        user: UserId::from_u128(0),
        conversation: ConversationId::from_u128(0),
        seq: Seq::ZERO,
    };
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Urgency {
    Personal,
    /// A large group's message for everybody. It waits for the personal ones.
    Crowd,
    /// The same, and the group's next such message replaces it.
    Paced,
}

/// A change in a mailbox that affects notifications.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fact {
    /// A message by somebody else.
    Message { item: Item, event: EventId, created_at_ms: i64, trace: Option<Trace>, urgency: Urgency },
    /// The user has received or read all messages up to this one.
    Seen(Item),
    /// The user has read all messages up to this one, or has lost access to them.
    Read(Item),
    /// The item's message was deleted.
    Deleted { item: Item, event: EventId },
    /// The conversation may count less for the badge, for example because the user has muted it.
    Uncounted(Item),
    /// The user has blocked the other user of the item's conversation, so any group may count less.
    Blocked(Item),
}

impl Fact {
    pub const fn item(&self) -> Item {
        let (Self::Message { item, .. }
        | Self::Seen(item)
        | Self::Read(item)
        | Self::Deleted { item, .. }
        | Self::Uncounted(item)
        | Self::Blocked(item)) = self;
        *item
    }
}

/// An item to offer to the queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Due {
    pub item: Item,
    pub event: EventId,
    pub trace: Option<Trace>,
    pub urgency: Urgency,
}

/// Whether a notification is still needed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NotificationNeed {
    Wanted,
    Unneeded,
    /// It is not pending, and a later message of its large group has had its turn.
    Replaced,
    /// The slot's items are not all in memory. The caller must decide from the user's watermarks.
    Unsure,
}

/// A position to store: all of the user's notifications up to this seq are handled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Handled {
    pub slot: Slot,
    pub epoch: Epoch,
    pub store: StoreId,
    pub user: UserId,
    pub conversation: ConversationId,
    pub seq: Seq,
}

struct SlotState {
    epoch: Epoch,
    store: StoreId,
    opened_ms: i64,
    /// Whether the first load from the store has finished.
    is_loaded: bool,
    /// Whether a load is in progress.
    is_loading: bool,
    /// Whether items were dropped since the last load began, so that another load is needed.
    is_behind: bool,
    /// The users who have a device. Before the first load, only those who have just registered one.
    users: HashSet<UserId>,
    attached: HashSet<UserId>,
    /// Positions that users have seen while the slot was incompletely loaded. They filter the load's result, which may
    /// be older.
    seen: HashMap<(UserId, ConversationId), Seq>,
    conversations: HashMap<(UserId, ConversationId), Unnotified>,
}

impl SlotState {
    /// Whether all pending notifications are loaded.
    const fn is_whole(&self) -> bool {
        self.is_loaded && !self.is_loading && !self.is_behind
    }

    fn fall_behind(&mut self, slot: Slot, to_load: &mut BTreeSet<Slot>) {
        self.is_behind = true;
        to_load.insert(slot);
    }
}

#[derive(Default)]
struct Unnotified {
    items: BTreeMap<Seq, Waiting>,
    /// The highest seq whose job has finished.
    newest_final: Seq,
}

struct Waiting {
    event: EventId,
    trace: Option<Trace>,
    urgency: Urgency,
    due_ms: i64,
}

impl Waiting {
    fn timer(&self, item: Item) -> Timer {
        (self.urgency != Urgency::Personal, self.due_ms, item)
    }
}

/// Whether the item is for a crowd, and when it is due.
type Timer = (bool, i64, Item);

pub struct PendingNotifications {
    settings: PendingSettings,
    slots: HashMap<Slot, SlotState>,
    timers: BTreeSet<Timer>,
    unsaved: HashMap<(Slot, UserId, ConversationId), Seq>,
    /// The slots that need a load from the store.
    to_load: BTreeSet<Slot>,
    /// The last message of each large group that has had its turn.
    paced: Generations<ConversationId, Seq>,
}

impl PendingNotifications {
    pub fn new(settings: PendingSettings) -> Self {
        Self {
            settings,
            slots: HashMap::new(),
            timers: BTreeSet::new(),
            paced: Generations::new(settings.items_max.div_ceil(2)),
            unsaved: HashMap::new(),
            to_load: BTreeSet::new(),
        }
    }

    pub fn len(&self) -> usize {
        self.timers.len()
    }

    pub fn open(&mut self, slot: Slot, epoch: Epoch, store: StoreId, now_ms: i64) {
        self.close(slot);
        let state = SlotState {
            epoch,
            store,
            opened_ms: now_ms,
            is_loaded: false,
            is_loading: false,
            is_behind: false,
            users: HashSet::new(),
            attached: HashSet::new(),
            seen: HashMap::new(),
            conversations: HashMap::new(),
        };
        self.slots.insert(slot, state);
        self.to_load.insert(slot);
    }

    pub fn close(&mut self, slot: Slot) {
        let Some(state) = self.slots.remove(&slot) else { return };
        for ((user, conversation), unnotified) in state.conversations {
            for (seq, waiting) in unnotified.items {
                self.timers.remove(&waiting.timer(Item { slot, user, conversation, seq }));
            }
        }
        self.unsaved.retain(|(of, ..), _| *of != slot);
        self.to_load.remove(&slot);
    }

    pub fn is_open(&self, slot: Slot, epoch: Epoch) -> bool {
        self.slots.get(&slot).is_some_and(|state| state.epoch == epoch)
    }

    /// Whether the slot's first load has finished. `None` if it is not open.
    pub fn is_loaded(&self, slot: Slot) -> Option<bool> {
        self.slots.get(&slot).map(|state| state.is_loaded)
    }

    /// Whether it is less than half full.
    pub fn has_room(&self) -> bool {
        self.len() < self.settings.items_max / 2
    }

    /// Marks the slot as loading. The caller must then call [`loaded`](Self::loaded) or
    /// [`not_loaded`](Self::not_loaded).
    /// If an item is dropped after this call, the slot needs another load.
    pub fn loads(&mut self, slot: Slot) {
        self.to_load.remove(&slot);
        if let Some(state) = self.slots.get_mut(&slot) {
            (state.is_loading, state.is_behind) = (true, false);
        }
    }

    /// Marks the slot for another load, because the store did not answer or has more.
    pub fn not_loaded(&mut self, slot: Slot, epoch: Epoch) {
        if let Some(state) = self.slots.get_mut(&slot).filter(|state| state.epoch == epoch) {
            state.is_loading = false;
            state.fall_behind(slot, &mut self.to_load);
        }
    }

    /// Records a slot's users with devices and pending notifications from the store, if the slot is open at that epoch.
    pub fn loaded(&mut self, slot: Slot, epoch: Epoch, users: Vec<UserId>, unnotified: Vec<(Due, i64)>, now_ms: i64) {
        let Some(state) = self.slots.get_mut(&slot).filter(|state| state.epoch == epoch) else { return };
        state.users.extend(users);
        (state.is_loaded, state.is_loading) = (true, false);
        let seen = if state.is_behind { state.seen.clone() } else { std::mem::take(&mut state.seen) };
        let strangers: Vec<Item> = state
            .conversations
            .iter()
            .filter(|((user, _), _)| !state.users.contains(user))
            .flat_map(|(&(user, conversation), it)| {
                it.items.keys().map(move |&seq| Item { slot, user, conversation, seq })
            })
            .collect();
        for item in strangers {
            self.remove(&item);
        }
        let is_seen = |item: &Item| seen.get(&(item.user, item.conversation)).is_some_and(|seq| *seq >= item.seq);
        for (due, created_at_ms) in unnotified.into_iter().filter(|(due, _)| !is_seen(&due.item)) {
            self.message(due, created_at_ms, now_ms);
        }
    }

    /// The slots to load now. Reloads wait until the tracker is less than half full.
    pub fn to_load(&self) -> Vec<(Slot, Epoch, StoreId)> {
        let has_room = self.has_room();
        let states = self.to_load.iter().filter_map(|slot| Some((*slot, self.slots.get(slot)?)));
        states.filter(|(_, it)| !it.is_loaded || has_room).map(|(slot, it)| (slot, it.epoch, it.store)).collect()
    }

    pub fn registered(&mut self, slot: Slot, user: UserId) {
        if let Some(state) = self.slots.get_mut(&slot) {
            state.users.insert(user);
        }
    }

    pub fn attached(&mut self, slot: Slot, user: UserId) {
        if let Some(state) = self.slots.get_mut(&slot) {
            state.attached.insert(user);
        }
    }

    pub fn left(&mut self, slot: Slot, user: UserId) {
        if let Some(state) = self.slots.get_mut(&slot) {
            state.attached.remove(&user);
        }
    }

    pub fn fact(&mut self, fact: Fact, now_ms: i64) {
        match fact {
            Fact::Message { item, event, created_at_ms, trace, urgency } => {
                self.message(Due { item, event, trace, urgency }, created_at_ms, now_ms);
            }
            Fact::Seen(item) => self.seen(&item),
            Fact::Read(_) | Fact::Deleted { .. } | Fact::Uncounted(_) | Fact::Blocked(_) => {}
        }
    }

    /// Records facts that did not fit. They are read from the store later.
    pub fn missed(&mut self, facts: &[Fact]) {
        for fact in facts {
            let (Fact::Message { item, .. } | Fact::Seen(item)) = fact else { continue };
            if let Some(state) = self.slots.get_mut(&item.slot) {
                state.fall_behind(item.slot, &mut self.to_load);
            }
        }
    }

    /// Requeues a handled position that could not be written.
    pub fn not_noted(&mut self, handled: Handled) {
        if self.is_open(handled.slot, handled.epoch) {
            let unsaved = self.unsaved.entry((handled.slot, handled.user, handled.conversation)).or_default();
            *unsaved = (*unsaved).max(handled.seq);
        }
    }

    fn message(&mut self, due: Due, created_at_ms: i64, now_ms: i64) {
        let Due { item, event, trace, urgency } = due;
        let PendingSettings { push_after_ms, grace_ms, expires_ms, items_max, .. } = self.settings;
        let Some(state) = self.slots.get_mut(&item.slot) else { return };
        if (state.is_loaded && !state.users.contains(&item.user)) || created_at_ms + expires_ms < now_ms {
            return;
        }
        if self.timers.len() >= items_max {
            return state.fall_behind(item.slot, &mut self.to_load);
        }
        let is_known_to_be_away = !state.attached.contains(&item.user) && now_ms - state.opened_ms > grace_ms;
        let wait_ms = push_after_ms + if urgency == Urgency::Personal { 0 } else { LARGE_GROUP_MARKS_MS };
        let due_ms = if is_known_to_be_away { now_ms } else { now_ms + wait_ms };
        let items = &mut state.conversations.entry((item.user, item.conversation)).or_default().items;
        if urgency == Urgency::Paced {
            self.paced.insert(item.conversation, item.seq);
            for (seq, replaced) in items.extract_if(..item.seq, |_, it| it.urgency == Urgency::Paced) {
                self.timers.remove(&replaced.timer(Item { seq, ..item }));
            }
        } else if let Some(paced) = items.extract_if(item.seq..=item.seq, |_, it| it.urgency == Urgency::Paced).next() {
            self.timers.remove(&paced.1.timer(item));
        }
        let waiting = items.entry(item.seq).or_insert(Waiting { event, trace, urgency, due_ms });
        self.timers.insert(waiting.timer(item));
    }

    fn seen(&mut self, up_to: &Item) {
        let Some(state) = self.slots.get_mut(&up_to.slot) else { return };
        let key = (up_to.user, up_to.conversation);
        if !state.is_whole() {
            let seen = state.seen.entry(key).or_default();
            *seen = (*seen).max(up_to.seq);
        }
        let Some(unnotified) = state.conversations.get_mut(&key) else { return };
        let rest = unnotified.items.split_off(&up_to.seq.next());
        for (&seq, waiting) in &unnotified.items {
            self.timers.remove(&waiting.timer(Item { seq, ..*up_to }));
        }
        unnotified.items = rest;
        self.remove_if_empty(up_to);
    }

    /// Returns up to `limit` items to offer to the queue now, either personal ones or those for crowds, and schedules their next
    /// offer.
    pub fn due(&mut self, for_crowds: bool, now_ms: i64, limit: usize) -> Vec<Due> {
        let until = (for_crowds, i64::MIN, Item::FIRST)..(for_crowds, now_ms + 1, Item::FIRST);
        let items = Vec::from_iter(self.timers.range(until).take(limit).map(|(.., item)| *item));
        let take = |item: Item| {
            self.offer_at(&item, now_ms + self.settings.offer_every_ms);
            self.waiting(&item).map(|it| Due { item, event: it.event, trace: it.trace, urgency: it.urgency })
        };
        items.into_iter().filter_map(take).collect()
    }

    /// Reschedules the items of a failed offer for `at_ms`.
    pub fn not_taken(&mut self, due: &[Due], at_ms: i64) {
        due.iter().for_each(|it| self.offer_at(&it.item, at_ms));
    }

    /// Records a worker's attempt. If the user has a session, checks the job's status soon, because an idle session's
    /// delivery confirmation waits for the job to finish.
    pub fn attempted(&mut self, item: &Item, now_ms: i64) {
        if self.slots.get(&item.slot).is_some_and(|state| state.attached.contains(&item.user)) {
            self.offer_at(item, now_ms + FINAL_WITHIN_MS);
        }
    }

    fn offer_at(&mut self, item: &Item, at_ms: i64) {
        let Some(waiting) = self.waiting(item) else { return };
        let before = waiting.timer(*item);
        waiting.due_ms = at_ms;
        self.timers.remove(&before);
        self.timers.insert((before.0, at_ms, *item));
    }

    /// Removes an item whose job the queue reports as finished.
    pub fn is_final(&mut self, item: &Item) {
        if !self.remove(item) {
            return;
        }
        let Some(state) = self.slots.get_mut(&item.slot) else { return };
        let key = (item.user, item.conversation);
        let Some(unnotified) = state.conversations.get_mut(&key) else { return };
        unnotified.newest_final = unnotified.newest_final.max(item.seq);
        let mark = match unnotified.items.first_key_value() {
            Some((first, _)) => unnotified.newest_final.min(Seq::new(first.get().saturating_sub(1))),
            None => unnotified.newest_final,
        };
        self.note(item, mark);
        self.remove_if_empty(item);
    }

    /// Takes up to `limit` handled positions to write to the store.
    pub fn take_handled(&mut self, limit: usize) -> Vec<Handled> {
        let keys: Vec<_> = self.unsaved.keys().take(limit).copied().collect();
        keys.into_iter()
            .filter_map(|key| {
                let seq = self.unsaved.remove(&key)?;
                let (slot, user, conversation) = key;
                let state = self.slots.get(&slot)?;
                Some(Handled { slot, epoch: state.epoch, store: state.store, user, conversation, seq })
            })
            .collect()
    }

    /// Whether the notification is still needed; `None` if the slot is not loaded yet.
    pub fn wants(&self, item: &Item) -> Option<NotificationNeed> {
        let state = self.slots.get(&item.slot)?;
        let key = (item.user, item.conversation);
        let is_seen = state.seen.get(&key).is_some_and(|seq| *seq >= item.seq);
        if state.conversations.get(&key).is_some_and(|unnotified| unnotified.items.contains_key(&item.seq)) {
            Some(NotificationNeed::Wanted)
        } else if !state.is_loaded {
            None
        } else if self.paced.peek(&item.conversation).is_some_and(|newest| *newest > item.seq) && state.is_whole() {
            Some(NotificationNeed::Replaced)
        } else if state.is_whole() || is_seen {
            Some(NotificationNeed::Unneeded)
        } else {
            Some(NotificationNeed::Unsure)
        }
    }

    /// The first message whose notification is pending; `None` if the slot is not loaded yet. If the slot is only
    /// partly loaded, all messages to a user with a device count as pending.
    pub fn first_pending(&self, slot: Slot, user: UserId, conversation: ConversationId) -> Option<Option<Seq>> {
        let state = self.slots.get(&slot).filter(|state| state.is_loaded)?;
        if !state.is_whole() && state.users.contains(&user) {
            return Some(Some(Seq::new(1)));
        }
        Some(
            state
                .conversations
                .get(&(user, conversation))
                .and_then(|unnotified| unnotified.items.keys().next().copied()),
        )
    }

    fn waiting(&mut self, item: &Item) -> Option<&mut Waiting> {
        let state = self.slots.get_mut(&item.slot)?;
        state.conversations.get_mut(&(item.user, item.conversation))?.items.get_mut(&item.seq)
    }

    fn remove(&mut self, item: &Item) -> bool {
        let Some(state) = self.slots.get_mut(&item.slot) else { return false };
        let unnotified = state.conversations.get_mut(&(item.user, item.conversation));
        let Some(waiting) = unnotified.and_then(|unnotified| unnotified.items.remove(&item.seq)) else { return false };
        self.timers.remove(&waiting.timer(*item));
        true
    }

    fn note(&mut self, item: &Item, mark: Seq) {
        if mark > Seq::ZERO {
            let unsaved = self.unsaved.entry((item.slot, item.user, item.conversation)).or_default();
            *unsaved = (*unsaved).max(mark);
        }
    }

    /// Forgets a conversation that has no pending notifications.
    fn remove_if_empty(&mut self, item: &Item) {
        let Some(state) = self.slots.get_mut(&item.slot) else { return };
        let key = (item.user, item.conversation);
        if state.conversations.get(&key).is_some_and(|unnotified| unnotified.items.is_empty())
            && let Some(Unnotified { newest_final, .. }) = state.conversations.remove(&key)
        {
            self.note(item, newest_final);
        }
    }
}

#[cfg(test)]
mod tests;
