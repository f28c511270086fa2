//! Decides bans from groups. A ban is no part of any event, because only admins may list them.
//!
//! A ban is stored under the id that it names, and holds for all ids of that person.

use std::{collections::BTreeSet, slice};

use tertulia_shard_map::UserId;
use tertulia_wire::{
    EventKind,
    cluster::{Action, Append, Authority, Person, Refusal},
    limits::BANS_MAX,
};

use super::{
    commit::{DeliverTo, NewEvent},
    context::CommandContext,
    conversation::Conversation,
    followers,
    group::{self, NotApplied},
    past,
    rights::APP,
    update,
};
use crate::store::PastChange;

/// Whether the user is banned. Every way of joining a group checks this. Valid only for the users that [`concerned`]
/// returns for the command.
pub fn is_banned(context: &CommandContext<'_, '_>, append: &Append, user: UserId) -> bool {
    ids_of(append, user).any(|id| context.details.is_banned(context.id, id))
}

/// Whether the back end acts for somebody who is no member, and so may be banned.
pub fn is_for_outsider(conversation: &Conversation, user: UserId, authority: Authority) -> bool {
    authority == Authority::App && user != APP && conversation.member(user).is_none()
}

/// Keeps the back end from writing for a banned user.
pub fn require_unbanned(context: &CommandContext<'_, '_>, user: UserId, authority: Authority) -> Result<(), Refusal> {
    if is_for_outsider(context.conversation, user, authority) && context.details.is_banned(context.id, user) {
        return Err(Refusal::NotAllowed("`as_user` is banned from this group".into()));
    }
    Ok(())
}

/// The ids whose bans the command depends on. A viewer's command comes with its sender's profile.
pub fn concerned(append: &Append) -> impl Iterator<Item = UserId> {
    let named = match &append.action {
        Action::Add { users } | Action::Ban { users } | Action::Unban { users } => &users[..],
        Action::HandOver(it) => slice::from_ref(&it.into),
        Action::Join { .. } => slice::from_ref(&append.sender),
        _ if append.people().is_some() => slice::from_ref(&append.sender),
        _ => &[],
    };
    let people = append.people().into_iter().flatten().flat_map(Person::ids).copied();
    named.iter().flat_map(|user| ids_of(append, *user)).chain(people)
}

/// The person whom the command names. A stranger's other ids do not count, so that no answer reveals them.
fn person(append: &Append, user: UserId) -> Option<&Person> {
    append.person(user).filter(|_| group::is_willing(append, user))
}

fn ids_of(append: &Append, user: UserId) -> impl Iterator<Item = UserId> {
    let named = person(append, user).into_iter().flat_map(Person::ids);
    // A session sends its own user's former ids in `former_ids`.
    let own = append.facts.get().into_iter().flat_map(|facts| &facts.former_ids);
    named.chain(own).copied().chain([user])
}

/// These users, and the accounts that they were merged into.
pub fn with_merge_targets(append: &Append, users: &[UserId]) -> Vec<UserId> {
    users.iter().copied().chain(users.iter().filter_map(|user| Some(person(append, *user)?.id))).collect()
}

pub fn ban(context: &mut CommandContext<'_, '_>, append: &Append, users: &[UserId]) -> Result<NewEvent, NotApplied> {
    let (everybody, is_locked) = (with_merge_targets(append, users), append.locks_ban());
    if users.contains(&APP) || append.authority == Authority::Member && everybody.contains(&append.sender) {
        return Err(Refusal::Invalid("you cannot ban yourself or the app".into()).into());
    }
    let removes = everybody.iter().any(|user| context.conversation.member(*user).is_some());
    let bans = &mut context.details.of(context.id).bans;
    let is_new = |user: &UserId| bans.get(user).is_none_or(|was_locked| is_locked && !was_locked);
    let new: BTreeSet<UserId> = users.iter().copied().filter(is_new).collect();
    if new.is_empty() && !removes {
        return Err(Refusal::NoChange("all of these users are already banned".into()).into());
    }
    let ban_count = context.conversation.ban_count + new.iter().filter(|user| !bans.contains_key(user)).count();
    if ban_count > BANS_MAX {
        return Err(Refusal::LimitReached(format!("a group can have at most {BANS_MAX} bans; lift some first")).into());
    }
    let event = if removes { group::remove(context, append, &everybody)? } else { updated(context) };
    for user in users {
        followers::stop(context, append.person(*user).map_or(*user, |it| it.id));
    }
    for user in new {
        past::write(context, PastChange::Banned { user, by: append.sender, at_ms: context.at_ms, is_locked });
        context.details.of(context.id).bans.insert(user, is_locked);
    }
    context.conversation.ban_count = ban_count;
    Ok(event)
}

pub fn unban(context: &mut CommandContext<'_, '_>, append: &Append, users: &[UserId]) -> Result<NewEvent, Refusal> {
    let bans = &mut context.details.of(context.id).bans;
    let ids = users.iter().flat_map(|user| ids_of(append, *user));
    let lifted: BTreeSet<UserId> = ids.filter(|id| bans.contains_key(id)).collect();
    if lifted.is_empty() {
        return Err(Refusal::NoChange("none of these users is banned".into()));
    }
    if append.authority == Authority::Member && lifted.iter().any(|id| bans[id]) {
        return Err(Refusal::NotAllowed("only the app's back end can lift this ban".into()));
    }
    bans.retain(|id, _| !lifted.contains(id));
    context.conversation.ban_count = context.conversation.ban_count.saturating_sub(lifted.len());
    lifted.into_iter().for_each(|user| past::write(context, PastChange::Unbanned(user)));
    Ok(updated(context))
}

/// The event for a change of bans that removes no member.
fn updated(context: &mut CommandContext<'_, '_>) -> NewEvent {
    group::change(
        EventKind::Updated,
        &update::without_settings(context.conversation, "bans"),
        Vec::new(),
        DeliverTo::Usual,
    )
}
