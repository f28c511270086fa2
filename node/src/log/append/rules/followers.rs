//! Decides who follows a room (ADR 65).
//!
//! A follower has an inbox row and marks, but the rights of any viewer. Whatever ends their access stops their following first, so
//! they are no recipient of the event that does it.

use std::{collections::BTreeMap, sync::Arc};

use tertulia_shard_map::{EventId, Seq, UserId};
use tertulia_wire::{
    EventKind, EventRecord, GroupBody, Open, Role,
    audience::{FOLLOWERS_MAX, WITHOUT_GRANT},
    client::{ConversationSettings, RoomAudience},
    cluster::{
        Action, Append, DeliverEntry, DeliverStanding, FollowAction, FollowChange, Following, Head, Membership, Person,
        Recipient, Refusal, Standing, call::Request as _,
    },
};

use super::{
    commit::{DeliverTo, by_server, commit},
    context::{CommandContext, Decision, Due},
    conversation::{Conversation, Kind, Member},
    group, listeners,
    rights::APP,
    update,
};
use crate::store::{
    MemberPast, StoredFollower, StoredFollowers, WrittenMember,
    entry::{LogEntry, Reach, is_announcement, mentions, staying},
};

/// All followers of a room, and its newest event, at which a new one's inbox row starts.
pub struct Followers {
    pub all: BTreeMap<UserId, Follower>,
    last_event_id: EventId,
    last_at_ms: i64,
}

#[derive(Clone, Copy)]
pub struct Follower {
    pub row: Member,
    until_ms: i64,
}

impl From<StoredFollowers> for Followers {
    fn from(StoredFollowers { last_event_id, last_at_ms, all }: StoredFollowers) -> Self {
        let follower = |StoredFollower { row, until_ms }| (row.user, Follower { row: row.into(), until_ms });
        Self { all: all.into_iter().map(follower).collect(), last_event_id, last_at_ms }
    }
}

impl Conversation {
    pub fn follower(&self, user: UserId) -> Option<&Follower> {
        self.followers.as_ref()?.all.get(&user)
    }

    pub fn follower_count(&self) -> usize {
        self.followers.as_ref().map_or(0, |it| it.all.len())
    }

    pub fn reader_count(&self) -> u64 {
        self.member_count + self.follower_count() as u64
    }

    fn room_head(&self) -> Option<Head> {
        let (Kind::Group { name, .. }, Some(followers)) = (&self.kind, &self.followers) else { return None };
        Some(Head {
            name: name.clone(),
            last_seq: self.last_seq,
            last_event_id: followers.last_event_id,
            last_at_ms: followers.last_at_ms,
            last_message_no: self.message_no,
            settings_seq: self.settings.get().map(|it| it.seq),
        })
    }
}

pub fn decide(context: &mut CommandContext<'_, '_>, change: &FollowChange) -> Result<Decision, Refusal> {
    if !context.conversation.is_room() {
        return Err(Refusal::NotFound);
    }
    let mut access: BTreeMap<_, _> = change.people.iter().map(|it| (it.id, access_until_ms(context, it))).collect();
    access.retain(|user, _| context.conversation.member(*user).is_none());
    let is_new = |user: &UserId| context.conversation.follower(*user).is_none();
    match change.action {
        FollowAction::Follow if access.values().any(Option::is_none) => return Err(Refusal::NotFound),
        FollowAction::Follow | FollowAction::Add => {}
        FollowAction::Stop => access.values_mut().for_each(|until_ms| *until_ms = None),
        FollowAction::Replace(merged) if !is_new(&merged) => stop(context, merged),
        FollowAction::Recheck | FollowAction::Replace(_) => access.retain(|user, _| !is_new(user)),
        FollowAction::RelyOnGrant => {
            let followers = change.people.iter().filter(|it| !is_new(&it.id));
            let settings = context.conversation.settings.value();
            let grants = followers.map(|it| (it.id, it.by_grant_until_ms(&settings)));
            access = grants.filter(|(_, until_ms)| *until_ms > Some(context.moment.now_ms)).collect();
        }
    }
    let added =
        access.iter().filter(|(user, until_ms)| until_ms.is_some() && context.conversation.follower(**user).is_none());
    if context.conversation.follower_count() + added.count() > FOLLOWERS_MAX {
        return Err(Refusal::LimitReached(format!("a room can have at most {FOLLOWERS_MAX} followers")));
    }
    for (user, until_ms) in access {
        match until_ms {
            Some(until_ms) => start(context, user, until_ms),
            None => stop(context, user),
        }
    }
    end_expired(context);
    // Even if nothing has changed, the commit must check that this node owns the slot and its cache is current.
    context.touch();
    let left_out = change.people.iter().filter(|it| context.conversation.reader(it.id).is_none());
    Ok(Decision::Commit(Due::Answer(FollowChange::answer(left_out.map(|it| it.named).collect()))))
}

/// Makes followers by `writers_follow` and `mentioned_follow`. Call it after the message has passed all other checks.
pub fn before_message(context: &mut CommandContext<'_, '_>, append: &Append, notifies: bool) -> Result<(), Refusal> {
    let Some(settings) = context.conversation.settings.get().filter(|it| it.is_room() && !append.is_imported()) else {
        return Ok(());
    };
    let mut users = if settings.mentioned_follow && notifies { append.mentioned_in_group() } else { Vec::new() };
    users.extend(settings.writers_follow.then_some(append.sender));
    users.retain(|user| {
        *user != APP && context.conversation.reader(*user).is_none() && group::is_willing(append, *user)
    });
    if users.is_empty() {
        return Ok(());
    }
    // A merged account's consent says nothing about the one that has replaced it.
    for person in append.people().ok_or(Refusal::NeedsPeople)?.iter().filter(|it| users.contains(&it.id)) {
        if let Some(until_ms) = access_until_ms(context, person)
            && context.conversation.follower_count() < FOLLOWERS_MAX
        {
            start(context, person.id, until_ms);
        }
    }
    Ok(())
}

/// Notes a room's newest event. Returns its recipients: these members, and the followers whom it concerns.
pub fn add_event(
    room: &mut Conversation,
    record: &EventRecord,
    audience: DeliverTo,
    members: Arc<[Recipient]>,
) -> Arc<[Recipient]> {
    if !room.is_room() {
        return members;
    }
    let all = room.followers.take().map(|it| it.all).unwrap_or_default();
    let sender_role = room.member(record.sender).map(|it| it.role);
    let users: Vec<UserId> =
        if !room.is_large() || audience == DeliverTo::Everybody || is_announcement(record, sender_role) {
            all.keys().copied().collect()
        } else {
            mentions(record.kind, &record.body)
                .with(record.sender)
                .users
                .into_iter()
                .filter(|it| all.contains_key(it))
                .collect()
        };
    room.followers = Some(Box::new(Followers { all, last_event_id: record.id, last_at_ms: record.created_at_ms }));
    members
        .iter()
        .copied()
        .chain(users.into_iter().map(|user| Recipient { user, membership: Membership::Follows }))
        .collect()
}

/// Updates a room's followers after its `audience` or `room_set` has changed.
///
/// The lane does not know followers' teams, so a narrower audience keeps only those who follow by a grant. It does not
/// know whether a grant is for the room or for its set either, so a room that leaves its set drops all who follow by a
/// grant.
pub fn change_audience(
    context: &mut CommandContext<'_, '_>,
    before: &ConversationSettings,
    after: &ConversationSettings,
) {
    if !before.room_set.is_empty() && before.room_set != after.room_set && after.audience != RoomAudience::Users {
        stop_all(context, |until_ms| until_ms != WITHOUT_GRANT);
    }
    let (before, after) = (before.audience, after.audience);
    if after < before {
        stop_all(context, |until_ms| until_ms == WITHOUT_GRANT || after == RoomAudience::Nobody);
    } else if after == RoomAudience::Users && before != after {
        end_expired(context);
        for user in Vec::from_iter(context.conversation.followers.iter().flat_map(|it| it.all.keys().copied())) {
            start(context, user, WITHOUT_GRANT);
        }
    }
}

pub fn end_expired(context: &mut CommandContext<'_, '_>) {
    let now_ms = context.moment.now_ms;
    stop_all(context, |until_ms| until_ms <= now_ms);
}

fn stop_all(context: &mut CommandContext<'_, '_>, ends: impl Fn(i64) -> bool) {
    let Some(followers) = &context.conversation.followers else { return };
    for user in Vec::from_iter(followers.all.iter().filter(|(_, it)| ends(it.until_ms)).map(|(user, _)| *user)) {
        stop(context, user);
    }
}

/// `None` without access. The room's bans must be loaded.
fn access_until_ms(context: &CommandContext<'_, '_>, person: &Person) -> Option<i64> {
    let is_banned = person.ids().any(|id| context.details.is_banned(context.id, *id));
    let until_ms = person.in_audience_until_ms(context.conversation.settings.get()?)?;
    (until_ms > context.moment.now_ms && !is_banned && !person.is_disabled && person.id != APP).then_some(until_ms)
}

/// For a user who follows already, this only moves the end.
fn start(context: &mut CommandContext<'_, '_>, user: UserId, until_ms: i64) {
    match context.conversation.follower(user) {
        Some(it) if it.until_ms == until_ms => {}
        Some(&it) => write(context, user, Follower { until_ms, ..it }, None),
        None => {
            if !context.conversation.is_large() && context.conversation.reader_count() >= context.fanout_limit {
                become_large(context);
            }
            let past = MemberPast { reads_all: true, ..MemberPast::default() };
            let row = Member { past, ..Member::new(user, Role::Member, context.conversation.last_seq) };
            write(context, user, Follower { row, until_ms }, None);
            notify_mailbox(context, user);
        }
    }
}

pub fn stop(context: &mut CommandContext<'_, '_>, user: UserId) {
    if let Some(&follower) = context.conversation.follower(user) {
        write(context, user, follower, Some(context.conversation.last_seq));
        notify_mailbox(context, user);
    }
}

/// Mailboxes and clients learn a group's size only from an event.
fn become_large(context: &mut CommandContext<'_, '_>) {
    context.conversation.become_large();
    listeners::keep_notifying(context.conversation, context.conversation.last_seq.next());
    let notify = listeners::of_newcomers(context.conversation);
    let body = GroupBody { became_large: true, notify, ..update::without_settings(context.conversation, "large") };
    context.draft.conversation(context.conversation.written(context.id));
    let append = by_server(context, "large", Action::Update(Open::default()));
    commit(context, &append, 0, group::change(EventKind::Updated, &body, Vec::new(), DeliverTo::Everybody));
}

/// Changes the cache and the batch.
fn write(context: &mut CommandContext<'_, '_>, user: UserId, follower: Follower, left_seq: Option<Seq>) {
    let Some(followers) = &mut context.conversation.followers else { return };
    match left_seq {
        None => followers.all.insert(user, follower),
        Some(_) => followers.all.remove(&user),
    };
    let (Member { role, joined_seq, .. }, follows_until_ms) = (follower.row, Some(follower.until_ms));
    let (slot, conversation) = (context.slot, context.id);
    context.draft.member(WrittenMember { slot, conversation, user, role, joined_seq, left_seq, follows_until_ms });
    context.touch();
}

/// Adds the standing that starts or ends the user's inbox row. It marks all events so far as read.
fn notify_mailbox(context: &mut CommandContext<'_, '_>, user: UserId) {
    let (id, room) = (context.next_id(), &mut *context.conversation);
    let (delivered_seq, read_seq, read_message_no) = (room.last_seq, room.last_seq, room.message_no);
    let standing = Standing { user, delivered_seq, read_seq, read_message_no, blocks_peer: false };
    room.set_standing(standing);
    let following = room.room_head().map(|head| Box::new(Following { has_ended: room.follower(user).is_none(), head }));
    let update = DeliverStanding { id, conversation: context.id, view: room.view(), standing, origin: None, following };
    let entry =
        LogEntry { entry: DeliverEntry::Standing(update), recipients: staying([user]), reach: Reach::Recipients };
    context.draft.standing(context.slot, entry);
}
