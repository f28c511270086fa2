//! Decides bans from groups. A ban is no part of any event, because only admins may list them.

use std::collections::BTreeSet;

use tertulia_shard_map::UserId;
use tertulia_wire::{
    EventKind, GroupBody, Role,
    cluster::{Append, Authority, Refusal},
    limits::BANS_MAX,
};

use super::{
    commit::{Audience, NewEvent},
    group::{self, NotApplied},
    log::CommandContext,
    past,
    rights::APP,
};
use crate::store::PastChange;

/// Valid only for commands whose bans were loaded; see [`Log::wanted_bans`](super::Log::wanted_bans).
pub(super) fn is_banned(context: &CommandContext<'_, '_>, user: UserId) -> bool {
    context.details.bans.get(&context.id).is_some_and(|banned| banned.contains(&user))
}

pub(super) fn ban(
    context: &mut CommandContext<'_, '_>,
    append: &Append,
    users: &[UserId],
) -> Result<NewEvent, NotApplied> {
    context.conversation.require(append, Role::Admin)?;
    if users.contains(&APP) || append.authority == Authority::Member && users.contains(&append.sender) {
        return Err(Refusal::Invalid("you cannot ban yourself or the app".into()).into());
    }
    let new: BTreeSet<UserId> = users.iter().copied().filter(|user| !is_banned(context, *user)).collect();
    if new.is_empty() {
        return Err(Refusal::NoChange("all of these users are already banned".into()).into());
    }
    if context.details.bans.get(&context.id).map_or(0, BTreeSet::len) + new.len() > BANS_MAX {
        return Err(Refusal::LimitReached(format!("a group can have at most {BANS_MAX} bans; lift some first")).into());
    }
    let event = match users.iter().any(|user| context.conversation.member(*user).is_some()) {
        true => group::remove(context, append, users)?,
        false => updated(context),
    };
    for &user in &new {
        past::write(context, PastChange::Banned { user, by: append.sender, at_ms: context.at_ms });
    }
    context.details.bans.entry(context.id).or_default().extend(new);
    Ok(event)
}

pub(super) fn unban(
    context: &mut CommandContext<'_, '_>,
    append: &Append,
    users: &[UserId],
) -> Result<NewEvent, Refusal> {
    context.conversation.require(append, Role::Admin)?;
    let banned = context.details.bans.entry(context.id).or_default();
    let former_ids = append.terms.get().map_or(&[][..], |terms| &terms.former_ids);
    let lifted: Vec<UserId> = users.iter().chain(former_ids).copied().filter(|user| banned.remove(user)).collect();
    if lifted.is_empty() {
        return Err(Refusal::NoChange("none of these users is banned".into()));
    }
    lifted.into_iter().for_each(|user| past::write(context, PastChange::Unbanned(user)));
    Ok(updated(context))
}

/// The event for a change of bans that removes no member. Like every `Updated` event, it carries the settings.
fn updated(context: &mut CommandContext<'_, '_>) -> NewEvent {
    let seq = context.conversation.last_seq.next();
    context.conversation.settings.change(|settings| settings.seq = seq);
    let settings = context.conversation.settings.clone();
    let body = GroupBody { settings, changed: vec!["bans".to_owned()], ..GroupBody::default() };
    group::change(EventKind::Updated, &body, Vec::new(), Audience::Usual)
}
