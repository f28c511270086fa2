//! Handles calls about conversations whose slots this node owns.

use std::{collections::BTreeMap, sync::Arc};

use futures_util::future::try_join_all;
use tertulia_runtime::{PeerName, rpc::Responder};
use tertulia_shard_map::{ConversationId, Slot};
use tertulia_wire::{
    Trace,
    cluster::{
        Action, Append, Authority, ConversationRead, ConversationRecord, Head, HistoryBatchRead, HistoryEvents,
        HistoryOf, HistoryRead, MembersPage, MembersRead, Refusal, ThreadRead, ThreadRecord, ThreadsRead, call,
    },
    limits::{HISTORY_PAGE_MAX, MEMBERS_PAGE_MAX},
};

use super::{NodeService, Shared};
use crate::{
    cluster::slots::Serving,
    log::append::{APP, Request, in_name_of_its_user},
    store::{MemberKey, Store, cache::At},
};

/// The most groups in one request for heads or one declaration of interest.
const HEADS_MAX: usize = 16 * 1024;

impl NodeService {
    pub(super) fn append(&self, from: PeerName, mut append: Box<Append>, trace: Option<Trace>, reply: Responder) {
        in_name_of_its_user(&mut append);
        if is_on_behalf(from, &append) {
            append.facts.change(|facts| facts.on_behalf = true);
        }
        if matches!(append.action, Action::Create { .. }) {
            append.facts.change(|facts| facts.default_history = self.shared.config.conversations.history);
        }
        self.write(Request::Append(append), trace, reply);
    }

    /// Queues a request in its slot's lane. This is synchronous, which preserves the order of a connection's calls.
    pub(super) fn write(&self, request: Request, trace: Option<Trace>, reply: Responder) {
        let mut step = self.shared.traces.step(request.as_str(), trace);
        match self.slot(|map| map.slot_of_conversation(request.conversation())) {
            Ok((slot, serving)) => match self.shared.lanes.of(serving.store, slot) {
                Some(lane) => lane.request(slot, request, step, reply),
                None => reply.refuse(Refusal::Internal),
            },
            Err(refusal) => {
                tracing::debug!(trace_id = step.id(), %refusal, "command refused");
                step.fail(&refusal);
                reply.refuse(refusal);
            }
        }
    }
}

impl Shared {
    pub(super) fn store(&self, serving: Serving) -> Result<Arc<Store>, Refusal> {
        self.stores.get(&serving.store).ok_or(Refusal::Internal)
    }
}

/// Whether the event is sent for a user who is not present: by the app's back end, or by a node for a scheduled or held
/// message.
fn is_on_behalf(caller: PeerName, append: &Append) -> bool {
    append.sender != APP && (append.authority == Authority::App || matches!(caller, PeerName::Node(_)))
}

pub(super) async fn history(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    mut read: HistoryRead,
) -> Result<HistoryEvents, Refusal> {
    read.limit = read.limit.clamp(1, HISTORY_PAGE_MAX);
    let store = shared.store(serving)?;
    let at = At { store: &store, slot, epoch: serving.epoch };
    let page = shared.cache.history(at, &read).await;
    page.map_err(|error| shared.refusal(&error))?.ok_or(Refusal::NotFound)
}

pub(super) async fn conversation(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    read: ConversationRead,
) -> Result<ConversationRecord, Refusal> {
    let record = shared.store(serving)?.conversation(slot, serving.epoch, &read).await;
    record.map_err(|error| shared.refusal(&error))?.ok_or(Refusal::NotFound)
}

pub(super) async fn members(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    mut read: MembersRead,
) -> Result<MembersPage, Refusal> {
    read.limit = read.limit.clamp(1, MEMBERS_PAGE_MAX);
    let page = shared.store(serving)?.members(slot, serving.epoch, &read).await;
    page.map_err(|error| shared.refusal(&error))?.ok_or(Refusal::NotFound)
}

pub(super) async fn history_batch(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    read: HistoryBatchRead,
) -> Result<Vec<HistoryOf>, Refusal> {
    shared.store(serving)?.history_batch(slot, serving.epoch, &read).await.map_err(|error| shared.refusal(&error))
}

pub(super) async fn thread(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    mut read: ThreadRead,
) -> Result<HistoryEvents, Refusal> {
    read.history.limit = read.history.limit.clamp(1, HISTORY_PAGE_MAX);
    let found = shared.store(serving)?.thread(slot, serving.epoch, &read).await;
    found.map_err(|error| shared.refusal(&error))?.ok_or(Refusal::NotFound)
}

pub(super) async fn threads(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    read: ThreadsRead,
) -> Result<Vec<ThreadRecord>, Refusal> {
    let found = shared.store(serving)?.threads(slot, serving.epoch, &read).await;
    found.map_err(|error| shared.refusal(&error))?.ok_or(Refusal::NotFound)
}

pub(super) async fn has_written(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    read: call::HasWritten,
) -> Result<bool, Refusal> {
    let key = MemberKey { slot, conversation: read.conversation, user: read.user };
    let found = shared.store(serving)?.have_accepted(&[key]).await.map(|found| found == [true]);
    found.map_err(|error| shared.refusal(&error))
}

/// Reads the conversations' newest positions, from all slots concurrently. `None` for those that this node does not
/// serve.
pub(super) async fn heads(
    shared: Arc<Shared>,
    conversations: Vec<ConversationId>,
) -> Result<Vec<Option<Head>>, Refusal> {
    if conversations.len() > HEADS_MAX {
        return Err(Refusal::Invalid(format!("expected at most {HEADS_MAX} conversations")));
    }
    let mut by_slot: BTreeMap<Slot, Vec<usize>> = BTreeMap::new();
    {
        let map = shared.map.borrow();
        let map = map.as_ref().ok_or(Refusal::NotInitialised)?;
        for (index, conversation) in conversations.iter().enumerate() {
            by_slot.entry(map.slot_of_conversation(*conversation)).or_default().push(index);
        }
    }
    let (of_slot, conversations) = (&shared, &conversations);
    let asked = by_slot.into_iter().filter_map(|(slot, indexes)| {
        let serving = of_slot.table.get(slot)?;
        Some(async move {
            let ids: Vec<ConversationId> = indexes.iter().map(|&index| conversations[index]).collect();
            let found = of_slot.store(serving)?.heads(slot, serving.epoch, &ids).await;
            Ok::<_, Refusal>((indexes, found.map_err(|error| of_slot.refusal(&error))?))
        })
    });
    let mut heads = vec![None; conversations.len()];
    for (indexes, found) in try_join_all(asked).await? {
        for (index, head) in indexes.into_iter().zip(found) {
            heads[index] = head;
        }
    }
    Ok(heads)
}
