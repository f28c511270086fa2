//! Handles the reads for previews, the badge, who reacted, who is online, bans, and the lists of all conversations and users.

use std::{collections::BTreeMap, time::Duration};

use futures_util::{StreamExt, future::join_all, stream};
use tertulia_runtime::{clock, rpc::Responder};
use tertulia_shard_map::{ShardMap, Slot, StoreId, UserId};
use tertulia_wire::{
    Role, Trace,
    client::Notify,
    cluster::{
        CallReply, DirectoryPosition, LIST_ITEMS_MAX, ListCall, ListReply, PreviewRecord, Reader, Refusal, UnreadSpan,
        UnreadSpans,
    },
    limits::{HISTORY_PAGE_BYTES, MEMBERS_PAGE_MAX},
};
use tokio::time::Instant;

use super::{NodeService, Shared, directory, large_groups::leave_out_hidden, mailboxes};
use crate::{
    cluster::slots::Serving,
    store::{CountedFor, PreviewDetail, ServedSpan, ServedUser, UnreadRow, page_bytes},
};

/// The previews of one statement, and the statements that one call runs at once.
const PREVIEWS_TOGETHER: usize = 32;
const READS_AT_ONCE: usize = 2;
/// A call for previews starts no further read after this time, so that its partial result arrives before the
/// router's timeout.
const BEGIN_WITHIN: Duration = Duration::from_millis(1500);

impl NodeService {
    pub(super) fn list_call(&self, trace: Option<Trace>, call: ListCall, reply: Responder) {
        // A call that spans slots counts as one read of the first slot's store.
        let first = match &call {
            ListCall::Unread { user, .. } | ListCall::Rows { user, .. } => self.slot(|map| map.slot_of_user(*user)),
            ListCall::Reactions(read) => self.slot(|map| map.slot_of_conversation(read.conversation)),
            ListCall::Previews { spans, .. } | ListCall::Counts { spans, .. } => self.first_served(spans, slot_of_span),
            ListCall::Online { users, .. } => self.first_served(users, slot_of_user),
            ListCall::Bans { read } => self.slot(|map| map.slot_of_conversation(read.conversation)),
            ListCall::Users { from, .. }
            | ListCall::Conversations { from, .. }
            | ListCall::TeamUsers { from, .. }
            | ListCall::TeamConversations { from, .. } => self.slot_of_position(*from),
            ListCall::Labels { slot, .. } => self.slot(|_| *slot),
        };
        match first {
            Ok((slot, serving)) => self.read(serving, trace, reply, |shared| async move {
                Ok(CallReply::List(Box::new(answer(&shared, slot, serving, call).await?)))
            }),
            Err(refusal) => reply.refuse(refusal),
        }
    }

    fn slot_of_position(&self, position: DirectoryPosition) -> Result<(Slot, Serving), Refusal> {
        if self.shared.map.borrow().as_ref().is_some_and(|map| map.get(position.slot).is_none()) {
            return Err(Refusal::Invalid("the cursor is not of this cluster".into()));
        }
        self.slot(|_| position.slot)
    }

    fn first_served<T>(&self, items: &[T], slot_of: fn(&ShardMap, &T) -> Slot) -> Result<(Slot, Serving), Refusal> {
        if items.len() > LIST_ITEMS_MAX {
            return Err(too_many());
        }
        items.iter().find_map(|item| self.slot(|map| slot_of(map, item)).ok()).ok_or(Refusal::NotServing)
    }
}

fn too_many() -> Refusal {
    Refusal::Invalid(format!("expected at most {LIST_ITEMS_MAX} conversations or users"))
}

fn slot_of_span(map: &ShardMap, span: &UnreadSpan) -> Slot {
    map.slot_of_conversation(span.conversation)
}

fn slot_of_user(map: &ShardMap, user: &UserId) -> Slot {
    map.slot_of_user(*user)
}

async fn answer(shared: &Shared, slot: Slot, serving: Serving, call: ListCall) -> Result<ListReply, Refusal> {
    let (store, at) = (shared.store(serving)?, (slot, serving.epoch));
    match call {
        ListCall::Unread { user, with_rest } => {
            unread_spans(shared, (slot, serving), user, with_rest).await.map(ListReply::Unread)
        }
        ListCall::Rows { conversations, .. } if conversations.len() > LIST_ITEMS_MAX => Err(too_many()),
        ListCall::Rows { user, conversations } => {
            mailboxes::rows(shared, (slot, serving), user, &conversations).await.map(ListReply::Rows)
        }
        ListCall::Previews { user, spans, blocked } => Ok(ListReply::Previews(
            previews(shared, &CountedFor::new(user, &blocked), spans, PreviewDetail::Full).await,
        )),
        ListCall::Counts { user, spans, blocked } => {
            Ok(ListReply::Previews(counts(shared, &CountedFor::new(user, &blocked), spans).await))
        }
        ListCall::Reactions(mut read) => {
            read.limit = read.limit.clamp(1, MEMBERS_PAGE_MAX);
            let page = store.reactions(at, &read).await.map_err(|error| shared.refusal(&error))?;
            page.map(ListReply::Reactions).ok_or(Refusal::NotFound)
        }
        ListCall::Online { reader, users } => Ok(ListReply::Online(online(shared, reader, users).await)),
        ListCall::Bans { mut read } => {
            read.limit = read.limit.clamp(1, MEMBERS_PAGE_MAX);
            match store.bans(at, &read).await.map_err(|error| shared.refusal(&error))?.ok_or(Refusal::NotFound)? {
                (Role::Member, _) => Err(Refusal::NotAllowed("you must be an admin to do this".into())),
                (_, page) => Ok(ListReply::Bans(page)),
            }
        }
        ListCall::Users { from, limit } => directory::users(shared, from, limit, None).await.map(ListReply::Users),
        ListCall::Conversations { from, limit, of_type } => {
            directory::conversations(shared, from, limit, of_type.as_deref(), None).await.map(ListReply::Conversations)
        }
        ListCall::TeamUsers { from, limit, team } => {
            directory::users(shared, from, limit, Some(&team)).await.map(ListReply::Users)
        }
        ListCall::TeamConversations { from, limit, of_type, team } => {
            let page = directory::conversations(shared, from, limit, of_type.as_deref(), Some(&team)).await;
            page.map(ListReply::Conversations)
        }
        ListCall::Labels { conversations, .. } => {
            let labels = shared.store(serving)?.labels(slot, &conversations).await;
            labels.map(ListReply::Labels).map_err(|error| shared.refusal(&error))
        }
    }
}

/// The spans that count for the user's badge, and the others if they are asked for.
pub(super) async fn unread_spans(
    shared: &Shared,
    at: (Slot, Serving),
    user: UserId,
    with_rest: bool,
) -> Result<UnreadSpans, Refusal> {
    let (mut rows, mut blocked) = mailboxes::unread_rows(shared, at, user).await?;
    leave_out_hidden(shared, &mut rows).await;
    let (mut spans, further) = UnreadRow::spans(rows, clock::unix_ms());
    spans.retain(|span| with_rest || span.badge != Notify::Nothing);
    if !shared.peers.is_at_level() {
        spans.iter_mut().for_each(|span| span.badge = Notify::Unset);
        blocked.clear();
    }
    Ok(UnreadSpans { spans, further, blocked })
}

/// Those of the spans that this node serves.
fn by_store(shared: &Shared, spans: Vec<UnreadSpan>) -> BTreeMap<StoreId, Vec<ServedSpan>> {
    let mut by_store: BTreeMap<StoreId, Vec<ServedSpan>> = BTreeMap::new();
    let Some(map) = shared.map.borrow().clone() else { return by_store };
    for span in spans {
        let slot = slot_of_span(&map, &span);
        if let Some(serving) = shared.table.get(slot) {
            by_store.entry(serving.store).or_default().push(((slot, serving.epoch), span));
        }
    }
    by_store
}

/// Counts the spans that this node serves, and reads the log only where it must. A store or slot that fails is left out.
async fn counts(shared: &Shared, whom: &CountedFor, mut spans: Vec<UnreadSpan>) -> Vec<PreviewRecord> {
    let of_mentions = spans.extract_if(.., |span| span.badge == Notify::Mentions).collect();
    let mut reads = Vec::new();
    for (store, spans) in by_store(shared, spans) {
        reads.push(async move {
            let counts = shared.stores.get(&store)?.known_counts(whom, &spans).await;
            Some(counts.map_err(|error| shared.refusal(&error)).ok()?.into_iter().zip(spans))
        });
    }
    let (mut found, mut unknown) = (Vec::new(), Vec::new());
    for (count, (_, span)) in join_all(reads).await.into_iter().flatten().flatten() {
        match count {
            Some(count) => found.push(PreviewRecord::of_count(span.conversation, count)),
            None => unknown.push(span),
        }
    }
    for (spans, detail) in [(unknown, PreviewDetail::Count), (of_mentions, PreviewDetail::Mentions)] {
        found.extend(previews(shared, whom, spans, detail).await);
    }
    found
}

/// Reads the previews of the spans that this node serves, and returns as many as fit in a page. A store or slot that fails
/// is left out.
async fn previews(
    shared: &Shared,
    whom: &CountedFor,
    spans: Vec<UnreadSpan>,
    detail: PreviewDetail,
) -> Vec<PreviewRecord> {
    let (by_store, until, mut reads) = (by_store(shared, spans), Instant::now() + BEGIN_WITHIN, Vec::new());
    for (store, spans) in &by_store {
        for spans in spans.chunks(PREVIEWS_TOGETHER) {
            reads.push(async move {
                let store = shared.stores.get(store).filter(|_| Instant::now() < until)?;
                store.previews(whom, spans, detail).await.map_err(|error| shared.refusal(&error)).ok()
            });
        }
    }
    let mut reads = stream::iter(reads).buffer_unordered(READS_AT_ONCE * by_store.len().max(1));
    let (mut all, mut room) = (Vec::<PreviewRecord>::new(), HISTORY_PAGE_BYTES);
    while let Some(found) = reads.next().await {
        for preview in found.into_iter().flatten() {
            if let Some(left) = room.checked_sub(preview.last_message.as_ref().map_or(0, page_bytes)) {
                room = left;
                all.push(preview);
            }
        }
    }
    all
}

/// The users who are online and show that to the reader. A store that fails is left out.
async fn online(shared: &Shared, reader: Reader, users: Vec<UserId>) -> Vec<UserId> {
    let online = shared.mailboxes.online(users).await;
    let Some(watcher) = reader.user() else { return online };
    let Some(map) = shared.map.borrow().clone() else { return Vec::new() };
    let mut by_store: BTreeMap<StoreId, Vec<ServedUser>> = BTreeMap::new();
    for user in online {
        let slot = map.slot_of_user(user);
        if let Some(serving) = shared.table.get(slot) {
            by_store.entry(serving.store).or_default().push(ServedUser { slot, epoch: serving.epoch, user });
        }
    }
    let mut reads = Vec::new();
    for (store, users) in by_store {
        reads.push(async move {
            let showing = shared.stores.get(&store)?.showing_presence(&users, watcher).await;
            showing.map_err(|error| shared.refusal(&error)).ok()
        });
    }
    join_all(reads).await.into_iter().flatten().flatten().collect()
}
