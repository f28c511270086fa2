//! A session that watches the room, and applies its pushes as the protocol's reference says.

use std::collections::BTreeMap;

use tertulia_shard_map::{ConversationId, EventId, Seq, UserId};
use tertulia_test_support::{Client, Cluster, client};
use tertulia_wire::{
    ReactionChange,
    client::{ClientEventKind, Command, Event, Format, Push, Reply, RoomQuery, RoomUpdate, VoteTotal},
    poll::{PollState, is_vote},
};

use super::model::Shown;

pub struct Screen {
    socket: Client,
    user: Option<UserId>,
    last_seq: Seq,
    pub messages: BTreeMap<EventId, Shown>,
}

/// The messages among these events that are neither deleted nor replies.
pub fn messages_of(events: &[Event]) -> impl Iterator<Item = (EventId, Shown)> {
    let is_shown =
        |it: &&Event| it.kind == ClientEventKind::Message && it.deleted_at_ms.is_none() && it.thread.is_none();
    events.iter().filter(is_shown).map(|event| {
        let reactions = event.reactions.iter().map(|it| (it.emoji.clone(), (it.count, it.mine))).collect();
        (event.id, Shown { reactions, replies: event.replies.as_ref().map_or(0, |it| it.count), poll: event.poll })
    })
}

impl Screen {
    pub async fn open(cluster: &Cluster, room: ConversationId, token: &str, is_user: bool, totals: bool) -> Self {
        let mut socket = Client::connect(&cluster.ws_url(1), Format::MessagePack).await;
        let user = is_user.then_some(socket.hello(client::hello(token)).await.user.user_id);
        while let Reply::Error(error) = socket.call(Command::WatchRoom(RoomQuery::new(room, totals))).await {
            assert!(error.retryable, "{error:?}");
        }
        Self { socket, user, last_seq: Seq::ZERO, messages: BTreeMap::new() }
    }

    pub async fn catch_up(&mut self) {
        for push in self.socket.pushes_so_far().await {
            match push {
                Push::RoomPage(page) => {
                    (self.messages, self.last_seq) = (messages_of(&page.events).collect(), page.last_seq)
                }
                Push::RoomUpdate(update) => self.update(update),
                _ => {}
            }
        }
    }

    fn update(&mut self, RoomUpdate { events, totals, own_votes, .. }: RoomUpdate) {
        let mut totals = totals.into_iter().peekable();
        for event in events {
            while let Some(total) = totals.next_if(|it| it.seq < event.seq) {
                self.set_total(total);
            }
            if event.seq > self.last_seq {
                self.last_seq = event.seq;
                self.apply(event);
            }
        }
        totals.for_each(|total| self.set_total(total));
        for vote in own_votes {
            let message = self.messages.get_mut(&vote.message_id);
            message.and_then(|it| it.reactions.get_mut(&vote.emoji)).into_iter().for_each(|it| it.1 = true);
        }
    }

    fn set_total(&mut self, VoteTotal { seq, message_id, emoji, count, poll, .. }: VoteTotal) {
        if let Some(message) = self.messages.get_mut(&message_id).filter(|_| seq > self.last_seq) {
            message.reactions.entry(emoji).or_default().0 = count;
            message.reactions.retain(|_, it| it.0 > 0);
            message.poll = Some(poll);
        }
    }

    fn apply(&mut self, event: Event) {
        self.messages.extend(messages_of(std::slice::from_ref(&event)));
        let Some(id) = event.message_id.or(event.thread) else { return };
        let Some(message) = self.messages.get_mut(&id) else { return };
        match (event.kind, event.emoji, message.poll) {
            (ClientEventKind::Message, ..) => message.replies += 1,
            (ClientEventKind::Delete, ..) => drop(self.messages.remove(&id)),
            (ClientEventKind::Edit, _, Some(poll)) if poll.voters > 0 => {
                message.poll = Some(PollState::new(0, poll.closed, true));
                message.reactions.retain(|emoji, _| !is_vote(emoji));
            }
            (ClientEventKind::Reaction, Some(emoji), _) => {
                let (is_added, (count, mine)) =
                    (event.change == Some(ReactionChange::Add), message.reactions.entry(emoji).or_default());
                *count = event.count.unwrap_or(if is_added { *count + 1 } else { count.saturating_sub(1) });
                *mine = if Some(event.sender_id) == self.user { is_added } else { *mine };
                message.reactions.retain(|_, it| it.0 > 0);
                message.poll = event.poll.or(message.poll);
            }
            _ => {}
        }
    }
}
