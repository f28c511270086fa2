//! Finds out who is a stranger to a user (ADR 41). The user's inbox says where to look, and the conversations' members decide.

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
};

use futures_util::future::join_all;
use tertulia_shard_map::{ConversationId, DirectPair, ShardMap, Slot, UserId};
use tertulia_wire::{
    cluster::{Approach, Refusal, StrangersRead},
    limits::GROUP_CHANGE_USERS_MAX,
};

use super::{
    Shared,
    mailboxes::{committed_rows, flush},
};
use crate::cluster::slots::Serving;

const SLOTS_AT_ONCE: usize = 4;

pub(super) async fn find(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    mut read: StrangersRead,
) -> Result<Vec<UserId>, Refusal> {
    if read.others.len() > GROUP_CHANGE_USERS_MAX {
        return Err(Refusal::Invalid(format!("expected at most {GROUP_CHANGE_USERS_MAX} users")));
    }
    let (store, refusal) = (shared.store(serving)?, |error| shared.refusal(&error));
    let (user, approach) = (read.user, read.approach);
    let direct = move |other: &UserId| DirectPair::new(user, *other).conversation_id();
    // Whether an inbox row settles it for its peer.
    let settles = |is_accepted: bool| match approach {
        Approach::LookUp => true,
        Approach::Know | Approach::Contact => is_accepted,
        Approach::Reach => false,
    };
    if approach != Approach::Reach {
        // Most questions are about the peers in a list. Their rows are found by key, however large the mailbox is.
        let ids = Vec::from_iter(read.others.iter().map(direct));
        let rows = committed_rows(&shared, (slot, serving), user, &ids).await?.into_iter().map(|stored| stored.row);
        let rows = rows.filter(|row| {
            row.left_seq.is_none() && settles(row.fields.get().is_some_and(|it| it.accepted == Some(true)))
        });
        let peers: HashSet<UserId> = rows.filter_map(|row| row.peer).collect();
        read.others.retain(|other| !peers.contains(other));
        if read.others.is_empty() {
            return Ok(read.others);
        }
    }
    // A client can learn of a conversation from a push before its inbox row is written.
    flush(&shared, slot, serving.store, user).await?;
    let mut candidates = store.candidates((slot, serving.epoch), user, &read.others).await.map_err(refusal)?;
    let peers: HashSet<_> = candidates.iter().filter(|it| settles(it.is_accepted)).filter_map(|it| it.peer).collect();
    read.others.retain(|other| !peers.contains(other));
    match approach {
        Approach::LookUp => {}
        Approach::Reach => candidates.retain(|it| it.peer.is_none_or(|peer| read.others.contains(&peer))),
        Approach::Know | Approach::Contact => candidates.retain(|it| it.peer.is_none()),
    }
    let map = shared.map.borrow().clone().ok_or(Refusal::NotInitialised)?;
    let mut ids: Vec<ConversationId> =
        read.rooms.iter().chain(&read.named).copied().chain(candidates.iter().map(|it| it.conversation)).collect();
    // The logs of the direct conversations may be ahead of the inbox.
    match approach {
        Approach::LookUp | Approach::Reach => {
            ids.extend(read.others.iter().map(direct));
            return outside_of(&shared, &map, ids, read).await;
        }
        Approach::Know => {
            ids.retain(|id| !id.is_direct());
            read.others = outside_of(&shared, &map, ids, read.clone()).await?;
        }
        Approach::Contact => {}
    }
    let pairs = Vec::from_iter(read.others.iter().map(|other| (*other, user)));
    let accepted = shared.stores.have_accepted(&map, &pairs).await.map_err(refusal)?;
    Ok(read.others.into_iter().zip(accepted).filter_map(|(other, accepts)| (!accepts).then_some(other)).collect())
}

/// Those of `read.others` who share none of these conversations with the user.
async fn outside_of(
    shared: &Shared,
    map: &ShardMap,
    ids: Vec<ConversationId>,
    mut read: StrangersRead,
) -> Result<Vec<UserId>, Refusal> {
    let (slots, mut failed_stores) = (by_slot(map, ids), HashMap::new());
    for part in slots.chunks(SLOTS_AT_ONCE) {
        if read.others.is_empty() {
            break;
        }
        let (open, mut stores, mut asked) = (shared.stores.all(), Vec::new(), Vec::new());
        for (slot, ids) in part {
            let store = map.slot(*slot).store;
            if !failed_stores.contains_key(&store) {
                stores.push(store);
                asked.push(open.get(&store).ok_or(Refusal::StoreUnavailable)?.co_members(*slot, ids, &read));
            }
        }
        let (answers, mut co_members) = (join_all(asked).await, HashSet::new());
        for (store, answer) in stores.into_iter().zip(answers) {
            match answer {
                Ok(found) => co_members.extend(found),
                Err(error) => failed_stores.extend([(store, shared.refusal(&error))]),
            }
        }
        read.others.retain(|other| !co_members.contains(other));
    }
    // If a store did not answer, fail instead of reporting the remaining users as strangers.
    match failed_stores.into_values().next() {
        Some(refusal) if !read.others.is_empty() => Err(refusal),
        _ => Ok(read.others),
    }
}

/// Groups conversations by slot, with the slots in order of first appearance.
fn by_slot(map: &ShardMap, ids: Vec<ConversationId>) -> Vec<(Slot, Vec<ConversationId>)> {
    let mut slots: Vec<(Slot, Vec<ConversationId>)> = Vec::new();
    for id in ids {
        let slot = map.slot_of_conversation(id);
        match slots.iter_mut().find(|(it, _)| *it == slot) {
            Some((_, ids)) => ids.push(id),
            None => slots.push((slot, vec![id])),
        }
    }
    slots
}
