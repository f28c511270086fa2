//! Sends a chunk to the owners of its slots. A slot has one call under way at a time, which keeps the order of each
//! conversation through any failure. Every call may be repeated.

use std::{cell::RefCell, collections::BTreeMap, time::Duration};

use anyhow::{Context as _, ensure};
use futures_util::{StreamExt, TryStreamExt, future::try_join_all, stream};
use tertulia_runtime::rpc::CallError;
use tertulia_shard_map::{NodeId, ShardMap, Slot, UserId};
use tertulia_wire::cluster::{
    Call, CallReply, EXTERNAL_IDS_MAX, IMPORT_ENTRIES_MAX, Import, ImportAction, ImportEntry, ImportProfile, Imported,
    Refusal,
    call::{self, Request},
};
use tokio::time::{Instant, sleep};

use super::{read::LinePosition, tally::Tally};
use crate::nodes::Nodes;

/// Concurrent calls per node: one commits while the next is in transit. More would only queue ahead of live messages.
const IMPORTS_PER_NODE: usize = 2;
const IMPORT_BYTES_MAX: usize = 512 * 1024;
/// Concurrent calls that store profiles and external ids. Nodes commit them in batches.
const USER_CALLS: usize = 128;
const CALL_TIMEOUT: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(200);
pub struct Sender<'a> {
    nodes: &'a Nodes,
    map: RefCell<Box<ShardMap>>,
    map_asked: RefCell<Instant>,
    /// How long one call is retried.
    timeout: Duration,
    tally: &'a RefCell<Tally>,
}

impl<'a> Sender<'a> {
    pub async fn new(nodes: &'a Nodes, timeout: Duration, tally: &'a RefCell<Tally>) -> anyhow::Result<Self> {
        let (map, map_asked) = (RefCell::new(nodes.newest_map().await?), RefCell::new(Instant::now()));
        Ok(Self { nodes, map, map_asked, timeout, tally })
    }

    pub async fn texts(&self, texts: Vec<(UserId, String)>) -> anyhow::Result<()> {
        let slots = grouped(texts, |(user, _)| self.map.borrow().slot_of_user(*user));
        let store = async |(slot, texts): (Slot, Vec<(UserId, String)>)| {
            for part in texts.chunks(EXTERNAL_IDS_MAX) {
                let texts = part.iter().map(|(_, text)| text.clone()).collect();
                self.ask(slot, call::StoreUserTexts { slot, texts, blocker: None }).await?;
            }
            Ok(())
        };
        stream::iter(slots).map(store).buffer_unordered(USER_CALLS).try_collect().await
    }

    pub async fn profiles(&self, profiles: Vec<(LinePosition, ImportProfile)>) -> anyhow::Result<()> {
        let set = async |(user, lines): (UserId, Vec<(LinePosition, ImportProfile)>)| {
            let slot = self.map.borrow().slot_of_user(user);
            for (position, profile) in lines {
                // A failure here ends the import, because continuing could add a user of one team to the groups of
                // another.
                self.ask(slot, profile)
                    .await
                    .with_context(|| format!("line {}, user {}", position.line, user.text()))?;
                self.tally.borrow_mut().counts.users += 1;
            }
            Ok(())
        };
        let users = grouped(profiles, |(_, profile)| profile.change.user);
        stream::iter(users).map(set).buffer_unordered(USER_CALLS).try_collect().await
    }

    pub async fn entries(&self, entries: Vec<(LinePosition, ImportEntry)>) -> anyhow::Result<()> {
        let mut slots =
            Vec::from_iter(grouped(entries, |(_, it)| self.map.borrow().slot_of_conversation(it.conversation)));
        // Start the slots with the most entries first, so that none is left to run alone at the end.
        slots.sort_by_key(|(_, entries)| std::cmp::Reverse(entries.len()));
        let of_nodes = grouped(slots, |(slot, _)| self.owner(*slot)).into_values().map(|slots| {
            let sent = stream::iter(slots).map(|(slot, entries)| self.slot(slot, entries));
            sent.buffer_unordered(IMPORTS_PER_NODE).try_collect::<()>()
        });
        try_join_all(of_nodes).await.map(drop)
    }

    async fn slot(&self, slot: Slot, entries: Vec<(LinePosition, ImportEntry)>) -> anyhow::Result<()> {
        let mut left = &entries[..];
        while !left.is_empty() {
            let mut bytes = 0;
            let has_room = |(_, entry): &&(LinePosition, ImportEntry)| {
                let before = bytes;
                bytes += entry.weight();
                before < IMPORT_BYTES_MAX
            };
            let entries = left.iter().take(IMPORT_ENTRIES_MAX).take_while(has_room).map(|it| it.1.clone()).collect();
            let outcomes = self.ask(slot, Import { slot, entries }).await?;
            ensure!((1..=left.len()).contains(&outcomes.len()), "unexpected response from the owner of slot {slot}");
            let (answered, rest) = left.split_at(outcomes.len());
            for ((position, entry), outcome) in answered.iter().zip(outcomes) {
                let is_message = matches!(entry.what, Imported::Event { action: ImportAction::Message { .. }, .. });
                self.tally.borrow_mut().counts.messages += u64::from(is_message && Tally::is_new(&outcome));
                self.tally.borrow_mut().outcome(*position, outcome);
            }
            left = rest;
        }
        Ok(())
    }

    fn owner(&self, slot: Slot) -> Option<NodeId> {
        self.map.borrow().owner(slot).map(|owner| owner.node)
    }

    async fn ask<R: Request>(&self, slot: Slot, request: R) -> anyhow::Result<R::Reply> {
        Ok(R::read_answer(self.call(slot, request.into_call()).await?)?)
    }

    /// Calls the slot's owner, and retries with the new owner after a change.
    async fn call(&self, slot: Slot, call: Call) -> anyhow::Result<CallReply> {
        let deadline = Instant::now() + self.timeout;
        loop {
            let answer = match self.owner(slot) {
                Some(node) => self.nodes.call(node, call.clone(), CALL_TIMEOUT).await,
                None => Err(CallError::Unreachable),
            };
            let error = match answer {
                Ok(answer) => return Ok(answer),
                Err(error) => error,
            };
            let is_final = matches!(&error, CallError::Refused(refusal) if !refusal.is_transient());
            if is_final || Instant::now() > deadline {
                return Err(error).with_context(|| format!("slot {slot}"));
            }
            if let CallError::Refused(Refusal::Overloaded { retry_after_ms }) = error {
                sleep(Duration::from_millis(retry_after_ms)).await;
            } else {
                sleep(PAUSE).await;
                self.refresh().await;
            }
        }
    }

    /// Fetches the shard map, only once for all calls that fail at the same time.
    async fn refresh(&self) {
        if self.map_asked.borrow().elapsed() < PAUSE {
            return;
        }
        self.map_asked.replace(Instant::now());
        if let Ok(map) = self.nodes.newest_map().await
            && map.version() > self.map.borrow().version()
        {
            self.map.replace(map);
        }
    }
}

/// Groups items by key, keeping their order within each group.
fn grouped<T, K: Ord>(items: Vec<T>, key: impl Fn(&T) -> K) -> BTreeMap<K, Vec<T>> {
    let mut groups: BTreeMap<K, Vec<T>> = BTreeMap::new();
    for item in items {
        groups.entry(key(&item)).or_default().push(item);
    }
    groups
}
