//! Decides who owns a group after its last owner has gone. A guest never does (ADR 63).

use std::cmp::Reverse;

use tertulia_shard_map::UserId;
use tertulia_wire::{
    EventKind, Open, Role,
    cluster::{Action, Append, Refusal},
};

use super::{
    commit::{DeliverTo, by_server, commit},
    context::CommandContext,
    conversation::Member,
    group::{self, NotApplied},
    teams, update,
};
use crate::store::MemberSeniority;

/// The profiles that are asked for at first. The first is usually enough. If all are guests, the rest follow.
const FIRST_CANDIDATES: usize = 8;

pub enum NewOwner {
    /// Another owner stays, nobody does, or the app owns the group.
    NotNeeded,
    Member(MemberSeniority),
    /// Only guests and disabled accounts stay.
    App,
}

/// Who becomes the owner when the members in `gone` leave: the one with the highest role who joined first.
pub fn new_owner(
    context: &CommandContext<'_, '_>,
    append: &Append,
    gone: &[(UserId, Member)],
) -> Result<NewOwner, NotApplied> {
    if context.conversation.is_app_owned() || gone.iter().all(|(_, member)| member.role != Role::Owner) {
        return Ok(NewOwner::NotNeeded);
    }
    let mut staying = by_seniority(context)?;
    staying.retain(|it| gone.iter().all(|(user, _)| *user != it.user));
    let Some(senior) = staying.first().filter(|it| it.role != Role::Owner) else { return Ok(NewOwner::NotNeeded) };
    // An import repeats what has happened.
    if !teams::can_have_guests(context) || append.is_imported() {
        return Ok(NewOwner::Member(*senior));
    }
    for (place, candidate) in staying.iter().enumerate() {
        let Some(person) = append.person(candidate.user) else {
            let count = if place == 0 { FIRST_CANDIDATES } else { staying.len() };
            return Err(Refusal::NeedsMembers(staying.iter().take(count).map(|it| it.user).collect()).into());
        };
        if !person.is_disabled && !teams::is_guest(context, append, candidate.user) {
            return Ok(NewOwner::Member(*candidate));
        }
    }
    Ok(NewOwner::App)
}

/// All members, or the most senior ones of a large group.
pub fn by_seniority(context: &CommandContext<'_, '_>) -> Result<Vec<MemberSeniority>, NotApplied> {
    if !context.conversation.is_complete() {
        return Ok(context.details.seniority(context.id).ok_or(NotApplied::NeedsSeniority)?.to_vec());
    }
    let present = context.conversation.present();
    let mut all =
        Vec::from_iter(present.map(|(user, it)| MemberSeniority { user, role: it.role, joined_seq: it.joined_seq }));
    all.sort_unstable_by_key(|it| (Reverse(it.role), it.joined_seq, it.user));
    Ok(all)
}

/// Commits the update that makes the app the group's owner.
pub fn give_to_app(context: &mut CommandContext<'_, '_>) {
    context.conversation.settings.change(|settings| settings.app_owned = true);
    let body = update::without_settings(context.conversation, "app_owned");
    let append = by_server(context, "inherited", Action::Update(Open::default()));
    commit(context, &append, 0, group::change(EventKind::Updated, &body, Vec::new(), DeliverTo::Usual));
}
