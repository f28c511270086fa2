//! Reads what a screen needs beside a room's newest messages. Each is one read for all viewers.

use std::collections::{BTreeSet, HashMap};

use tertulia_cluster_client::Key;
use tertulia_shard_map::{ConversationId, Seq, UserId};
use tertulia_wire::{
    EventKind, EventRecord, Role,
    client::{OwnVote, RoomUpdate},
    cluster::{
        HistoryEvents, MembersRead, Reader, RoomRules, VOTES_OF_POLLS_MAX, VOTES_OF_USERS_MAX, Vote, call::rooms,
    },
    decode_group,
    limits::PINS_MAX,
    poll::is_vote,
};

use crate::commands::{Failure, Steps};

/// The positions of the pinned messages, in pinning order.
pub(super) fn pins(rules: &RoomRules) -> Vec<Seq> {
    rules.settings.get().into_iter().flat_map(|it| &it.pinned).map(|pin| pin.message_seq).collect()
}

/// The last pinned message after each event that changes the pins. An unpinning thus yields a message that was already
/// pinned.
pub(super) fn pinned_by(events: &[EventRecord]) -> Vec<Seq> {
    let updates = events.iter().filter(|it| it.kind == EventKind::Updated).filter_map(|it| decode_group(&it.body).ok());
    let changes = updates.filter(|body| body.changed.iter().any(|name| name == "pinned"));
    let mut seqs = Vec::from_iter(changes.filter_map(|body| Some(body.settings.get()?.pinned.last()?.message_seq)));
    seqs.split_off(seqs.len().saturating_sub(PINS_MAX))
}

pub(super) async fn messages(
    steps: &Steps<'_>,
    room: ConversationId,
    seqs: Vec<Seq>,
) -> Result<Option<HistoryEvents>, Failure> {
    if seqs.is_empty() {
        return Ok(None);
    }
    let found = steps.ask(Key::Conversation(room), rooms::Messages { room, seqs }).await?;
    Ok(Some(found).filter(|it| !it.events.is_empty()))
}

/// Of these messages, the first polls that have votes.
pub(super) fn polls<'a>(messages: impl Iterator<Item = &'a EventRecord>) -> Vec<Seq> {
    let has_votes =
        |message: &&EventRecord| message.since.iter().flat_map(|it| &it.reactions).any(|it| is_vote(&it.emoji));
    messages.filter(has_votes).take(VOTES_OF_POLLS_MAX).map(|it| it.seq).collect()
}

/// For each of these users who has voted, a copy of the update `empty` with that user's votes added.
pub(super) async fn own_votes(
    steps: &Steps<'_>,
    empty: &RoomUpdate,
    polls: &[Seq],
    mut users: Vec<UserId>,
) -> Result<HashMap<UserId, RoomUpdate>, Failure> {
    let (room, mut updates) = (empty.conversation_id, HashMap::new());
    if polls.is_empty() {
        return Ok(updates);
    }
    users.sort_unstable();
    users.dedup();
    for users in users.chunks(VOTES_OF_USERS_MAX) {
        let read = rooms::Votes { room, polls: polls.to_vec(), users: users.to_vec() };
        for Vote { poll, user, emoji } in steps.ask(Key::Conversation(room), read).await? {
            updates.entry(user).or_insert_with(|| empty.clone()).own_votes.push(OwnVote::new(poll, emoji));
        }
    }
    Ok(updates)
}

/// A room's members. Where they are many, only the admins and owners among the first page of them.
pub(super) async fn hosts(steps: &Steps<'_>, room: ConversationId) -> Result<BTreeSet<UserId>, Failure> {
    const ALL_ARE_HOSTS_MAX: usize = 50;
    let read = MembersRead { conversation: room, reader: Reader::App, after: None, limit: 500 };
    let members = steps.ask(Key::Conversation(room), read).await?.members;
    let are_few = members.len() <= ALL_ARE_HOSTS_MAX;
    Ok(members.into_iter().filter(|it| are_few || it.role > Role::Member).map(|it| it.user).collect())
}
