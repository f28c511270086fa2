//! Subscribes to rooms, with one call a second to each owner. The calls also sum up viewers and hearts.

use std::{collections::BTreeMap, mem, sync::Arc, time::Duration};

use futures_util::future::join_all;
use tertulia_cluster_client::{Key, Routes};
use tertulia_wire::cluster::{RoomSubscription, SUBSCRIPTIONS_PER_CALL_MAX, call::rooms::Subscribe};
use tokio::time::{Instant, sleep_until};

use super::{Room, Rooms};
use crate::metrics::ROOM_VIEWERS;

pub(super) const RENEW_EVERY: Duration = Duration::from_secs(1);

pub(super) async fn keep_renewing(routes: &Routes, rooms: &Rooms) {
    loop {
        let (next, map) = (Instant::now() + RENEW_EVERY, routes.map());
        let (mut by_owner, mut viewers) = (BTreeMap::<_, Vec<_>>::new(), 0);
        for room in rooms.0.open.lock().values() {
            let owner = map.as_ref().and_then(|map| Some(map.owner(map.slot_of_conversation(room.id))?.node));
            by_owner.entry(owner).or_default().push(room.clone());
            viewers += room.counts.lock().viewers;
        }
        metrics::gauge!(ROOM_VIEWERS).set(viewers as f64);
        let mut calls = Vec::new();
        for rooms in by_owner.values().flat_map(|it| it.chunks(SUBSCRIPTIONS_PER_CALL_MAX)) {
            calls.push(subscribe(routes, rooms));
        }
        join_all(calls).await;
        sleep_until(next).await;
    }
}

/// Makes one attempt, for rooms that have the same owner.
pub(super) async fn subscribe(routes: &Routes, rooms: &[Arc<Room>]) {
    let Some(key) = rooms.first().map(|room| Key::Conversation(room.id)) else { return };
    let request = Subscribe { rooms: rooms.iter().map(|room| subscription(room)).collect() };
    let answers = routes.ask_once(key, request, Instant::now() + RENEW_EVERY, None).await;
    for (room, totals) in rooms.iter().zip(answers.unwrap_or_default()) {
        room.add_input(|input| input.totals = totals);
    }
}

fn subscription(room: &Room) -> RoomSubscription {
    let mut counts = room.counts.lock();
    RoomSubscription { room: room.id, viewers: counts.viewers, hearts: mem::take(&mut counts.hearts) }
}
