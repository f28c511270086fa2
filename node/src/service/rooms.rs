//! Handles calls about the rooms whose slots this node owns.

use std::sync::Arc;

use tertulia_runtime::rpc::{Connection, Responder};
use tertulia_shard_map::{Slot, UserId};
use tertulia_wire::{
    Trace,
    client::ConversationSettings,
    cluster::{
        ConversationRead, ConversationRecord, ConversationView, HistoryEvents, Reader, Refusal, RoomCall, RoomRules,
        RoomSubscription, SUBSCRIPTIONS_PER_CALL_MAX,
        call::{
            Request as _,
            rooms::{Followers, Page, Rules, Subscribe},
        },
    },
    limits::HISTORY_PAGE_DEFAULT,
};

use super::{NodeService, Shared, conversations};
use crate::{
    cluster::slots::Serving,
    log::append::Request,
    store::{ConversationKey, page_bytes},
};

/// A room's page is smaller than one of history, because thousands of sessions may get it at once.
const PAGE_BYTES: usize = 48 * 1024;

impl NodeService {
    pub(super) fn room_call(&self, from: &Connection, trace: Option<Trace>, call: RoomCall, reply: Responder) {
        let served = |room| self.slot(|map| map.slot_of_conversation(room));
        match call {
            RoomCall::Rules { room } => self.read_at(served(room), Rules { room }, trace, reply, rules),
            RoomCall::Page { room } => self.read_at(served(room), Page { room }, trace, reply, page),
            RoomCall::Follow(change) => self.write(Request::Follow(Box::new(change)), trace, reply),
            RoomCall::Followers { room, after, limit } => {
                self.read_at(served(room), Followers { room, after, limit }, trace, reply, followers)
            }
            RoomCall::Subscribe { rooms } if rooms.len() > SUBSCRIPTIONS_PER_CALL_MAX => {
                reply.refuse(Refusal::Invalid(format!("expected at most {SUBSCRIPTIONS_PER_CALL_MAX} rooms")));
            }
            RoomCall::Subscribe { rooms } => {
                let subscribe =
                    |it: &RoomSubscription| self.shared.fanout.rooms.subscribe(from, served(it.room).ok()?.1.epoch, it);
                reply.send(Subscribe::answer(rooms.iter().map(subscribe).collect()));
            }
        }
    }
}

async fn rules(shared: Arc<Shared>, slot: Slot, serving: Serving, Rules { room }: Rules) -> Result<RoomRules, Refusal> {
    let read = ConversationRead { conversation: room, reader: Reader::App };
    let ConversationRecord { view, settings, last_seq, .. } =
        conversations::conversation(shared.clone(), slot, serving, read).await?;
    let (ConversationView::Group { name, .. }, true) =
        (view, settings.get().is_some_and(ConversationSettings::is_room))
    else {
        return Err(Refusal::NotFound);
    };
    let bans = shared.store(serving)?.load_bans(&[ConversationKey { slot, id: room }]).await;
    let banned =
        bans.map_err(|error| shared.refusal(&error))?.pop().flatten().unwrap_or_default().into_keys().collect();
    Ok(RoomRules { name, settings, banned, last_seq })
}

async fn page(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    Page { room }: Page,
) -> Result<(RoomRules, HistoryEvents), Refusal> {
    let before = rules(shared.clone(), slot, serving, Rules { room }).await?;
    let read = shared.store(serving)?.newest_messages((slot, serving.epoch), room, HISTORY_PAGE_DEFAULT).await;
    let mut page = read.map_err(|error| shared.refusal(&error))?.ok_or(Refusal::NotFound)?;
    let mut bytes: usize = page.events.iter().map(page_bytes).sum();
    while bytes > PAGE_BYTES && page.events.len() > 1 {
        bytes -= page_bytes(&page.events.remove(0));
        page.has_more = true;
    }
    let reactions = page.events.iter_mut().flat_map(|it| &mut it.since).flat_map(|it| &mut it.reactions);
    reactions.for_each(|it| it.mine = false);
    let are_current = before.last_seq >= page.last_seq;
    Ok((if are_current { before } else { rules(shared, slot, serving, Rules { room }).await? }, page))
}

async fn followers(shared: Arc<Shared>, slot: Slot, serving: Serving, read: Followers) -> Result<Vec<UserId>, Refusal> {
    rules(shared.clone(), slot, serving, Rules { room: read.room }).await?;
    shared.store(serving)?.followers((slot, serving.epoch), &read).await.map_err(|error| shared.refusal(&error))
}
