//! The routers that have viewers of this node's rooms. Each gets an event once, however many its viewers are.
//!
//! Nothing here is reliable. A router finds a lost notice by the next `seq`, or by the [`RoomTotals`].

use std::{
    collections::HashMap,
    sync::Arc,
    time::{Duration, Instant},
};

use parking_lot::{Mutex, MutexGuard};
use tertulia_runtime::rpc::Connection;
use tertulia_shard_map::{ConversationId, Epoch, Seq};
use tertulia_wire::cluster::{DeliverEntry, DeliverLive, Notice, PushItem, RoomSubscription, RoomTotals};

use crate::store::entry::LogEntry;

/// How long a subscription lasts without a renewal.
const LIFETIME: Duration = Duration::from_secs(4);
const SWEEP_EVERY: Duration = Duration::from_secs(1);
const ROOMS_MAX: usize = 256 * 1024;

/// Cheap to clone; clones share their state.
#[derive(Clone, Default)]
pub struct RoomSubscribers(Arc<Mutex<Table>>);

#[derive(Default)]
struct Table {
    rooms: HashMap<ConversationId, Room>,
    periods: u64,
    swept: Option<Instant>,
}

struct Room {
    totals: RoomTotals,
    routers: Vec<Subscriber>,
}

struct Subscriber {
    connection: Connection,
    viewers: u64,
    renewed: Instant,
}

impl RoomSubscribers {
    /// Returns `None` if there are too many rooms.
    pub fn subscribe(&self, from: &Connection, epoch: Epoch, wanted: &RoomSubscription) -> Option<RoomTotals> {
        let Table { rooms, periods, .. } = &mut *self.table();
        if rooms.len() >= ROOMS_MAX && !rooms.contains_key(&wanted.room) {
            return None;
        }
        *periods += 1;
        let new = RoomTotals { period: (epoch, *periods), last_seq: Seq::ZERO, viewers: 0, hearts: 0 };
        let Room { totals, routers } = rooms.entry(wanted.room).or_insert(Room { totals: new, routers: Vec::new() });
        if totals.period.0 != epoch {
            *totals = new;
        }
        routers.retain(|it| it.connection.peer() != from.peer());
        routers.push(Subscriber { connection: from.clone(), viewers: wanted.viewers, renewed: Instant::now() });
        totals.viewers = routers.iter().map(|it| it.viewers).fold(0, u64::saturating_add);
        totals.hearts = totals.hearts.saturating_add(wanted.hearts);
        Some(*totals)
    }

    pub(super) fn send_events<'a>(&self, entries: impl Iterator<Item = &'a LogEntry>) {
        let mut table = self.table();
        for entry in entries {
            if let DeliverEntry::Event(event) = &entry.entry
                && let Some(room) = table.rooms.get_mut(&event.record.conversation)
            {
                room.totals.last_seq = event.record.seq;
                room.send(event.record.conversation, &PushItem::Event(event.record.clone()));
            }
        }
    }

    pub(super) fn send_live(&self, live: &DeliverLive) {
        if let Some(id) = live.room
            && let Some(room) = self.table().rooms.get(&id)
        {
            room.send(id, &PushItem::Live(Box::new(live.push.clone())));
        }
    }

    /// The table, without expired subscriptions.
    fn table(&self) -> MutexGuard<'_, Table> {
        let mut table = self.0.lock();
        if !table.rooms.is_empty() && table.swept.is_none_or(|it| it.elapsed() >= SWEEP_EVERY) {
            let now = *table.swept.insert(Instant::now());
            table.rooms.retain(|_, room| {
                room.routers.retain(|it| now < it.renewed + LIFETIME);
                !room.routers.is_empty()
            });
        }
        table
    }
}

impl Room {
    fn send(&self, id: ConversationId, item: &PushItem) {
        for router in &self.routers {
            let _sent_or_lost = router.connection.notify_ephemeral(Notice::Room(id, Box::new(item.clone())));
        }
    }
}
