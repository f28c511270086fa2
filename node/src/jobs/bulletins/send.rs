//! Brings one bulletin to the owners of mailboxes.

use std::{
    collections::{BTreeMap, HashMap},
    ops::RangeInclusive,
    time::Duration,
};

use futures_util::future::join_all;
use tertulia_shard_map::{ConversationId, Epoch, NodeId, Seq, ShardMap, Slot};
use tertulia_wire::cluster::{GoneMessages, News, call::notify::Bulletin};
use tokio::{sync::Semaphore, time::sleep};

use crate::{
    cluster::peers::Peers,
    errors,
    store::{ListenersMessage, Store},
};

/// The delay before slots that have not taken a bulletin are asked again.
pub(super) const PAUSE: Duration = Duration::from_secs(1);

/// The mailboxes' slots that have taken a bulletin, each with the epoch at which it did.
#[derive(Default)]
struct Informed(HashMap<Slot, Epoch>);

impl Informed {
    /// The slots whose present owners lack the bulletin.
    fn lacking(&self, map: &ShardMap) -> Vec<Slot> {
        map.slot_count().slots().filter(|slot| self.0.get(slot) != Some(&map.slot(*slot).epoch)).collect()
    }

    fn note(&mut self, map: &ShardMap, slots: impl IntoIterator<Item = Slot>) {
        self.0.extend(slots.into_iter().map(|slot| (slot, map.slot(slot).epoch)));
    }

    /// Calls each owner of these slots once, with the news for its slots.
    async fn send(&mut self, peers: &Peers, map: &ShardMap, slots: Vec<Slot>, news: impl Fn(&[Slot]) -> News) {
        let mut by_node: BTreeMap<Option<NodeId>, Vec<Slot>> = BTreeMap::new();
        slots.into_iter().for_each(|slot| by_node.entry(map.slot(slot).owner).or_default().push(slot));
        let calls = by_node.into_values().map(|slots| {
            let first = slots[0];
            peers.ask_owner(move |_| first, Bulletin { news: news(&slots), slots })
        });
        let taken = join_all(Vec::from_iter(calls)).await;
        self.note(map, taken.into_iter().flatten().flatten());
    }
}

/// Tells a group's listeners of the newest message in the range. A mailbox keeps that only in memory, so this goes on to tell
/// each slot's next owner, until it is cancelled.
pub(super) async fn message(
    peers: &Peers,
    (store, reads): (&Store, &Semaphore),
    (slot, conversation): (Slot, ConversationId),
    among: RangeInclusive<Seq>,
) -> Option<()> {
    let (mut maps, mut informed) = (peers.map(), Informed::default());
    loop {
        let map = maps.borrow_and_update().clone()?;
        let lacking = informed.lacking(&map);
        if lacking.is_empty() {
            maps.changed().await.ok()?;
            continue;
        }
        let turn = reads.acquire().await.ok()?;
        let found = store.message_for_listeners((slot, conversation), among.clone()).await;
        drop(turn);
        match found {
            Ok(found) => {
                let ListenersMessage { message, created_at_ms, users } = found?;
                let mut by_slot: HashMap<Slot, Vec<_>> = HashMap::new();
                users.into_iter().for_each(|user| by_slot.entry(map.slot_of_user(user)).or_default().push(user));
                let (concerned, others): (Vec<_>, Vec<_>) =
                    lacking.into_iter().partition(|it| by_slot.contains_key(it));
                informed.note(&map, others);
                let news = |slots: &[Slot]| {
                    let users = slots.iter().flat_map(|slot| by_slot[slot].iter().copied()).collect();
                    News::Message { conversation, message, created_at_ms, users }
                };
                informed.send(peers, &map, concerned, news).await;
            }
            Err(error) => {
                tracing::debug!(error = %errors::chain(&error), "failed to read a group's listeners; will retry")
            }
        }
        sleep(PAUSE).await;
    }
}

/// Tells all mailboxes of messages that are gone. Only they know whose icons count those.
pub(super) async fn gone(peers: &Peers, gone: Vec<GoneMessages>) -> Option<()> {
    let mut informed = Informed::default();
    loop {
        let map = peers.map().borrow().clone()?;
        informed.send(peers, &map, informed.lacking(&map), |_| News::Gone(gone.clone())).await;
        if informed.lacking(&map).is_empty() {
            return Some(());
        }
        sleep(PAUSE).await;
    }
}
