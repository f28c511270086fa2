//! Decides a conversation's team, and keeps users from bringing outsiders in (ADR 63).
//!
//! Only a command that begins a conversation or adds to it depends on teams. Its caller is asked for the users' profiles,
//! so a message in a conversation that has begun costs nothing.

use tertulia_shard_map::UserId;
use tertulia_wire::{
    client::SettingsChange,
    cluster::{Action, Append, Authority, Refusal},
    teams::is_same_team,
};

use super::{context::CommandContext, conversation::Conversation, direct::has_begun, rights::APP};

impl Conversation {
    /// Empty if it has none.
    pub fn team(&self) -> &str {
        self.settings.get().map_or("", |it| &it.team)
    }
}

/// Refuses what would cross a team's edge. An outsider gets the same answer as for somebody who does not exist.
pub fn guard(context: &CommandContext<'_, '_>, append: &Append) -> Result<(), Refusal> {
    let can_begin =
        append.direct_peer.is_some() || matches!(append.action, Action::Create { .. } | Action::OpenDirect(_));
    let (begins, is_user) = (can_begin && !has_begun(context.conversation), append.authority == Authority::Member);
    let adds = is_user && matches!(append.action, Action::Add { .. } | Action::Join { .. });
    if !(begins || adds) || !context.config.teams.are_on() || append.is_imported() {
        return Ok(());
    }
    append.people().ok_or(Refusal::NeedsPeople)?;
    if !is_user {
        return require_team(context.conversation, append);
    }
    let own = team_of(append, append.sender);
    let crosses = match (&append.action, append.direct_peer) {
        (Action::Join { .. }, _) if context.conversation.member(append.sender).is_none() => {
            !is_same_team(own, context.conversation.team())
        }
        (_, Some(peer)) => peer != append.sender && peer != APP && !is_same_team(own, team_of(append, peer)),
        _ => false,
    };
    if crosses { Err(Refusal::NotFound) } else { Ok(()) }
}

/// A conversation that began before any of its users had a team would be missing from that team's export and erasure.
fn require_team(conversation: &Conversation, append: &Append) -> Result<(), Refusal> {
    let is_undecided = |user| append.person(user).is_none_or(|it| it.team.is_none());
    if conversation.team().is_empty() && of_new(append).is_none() && append.named_users().into_iter().any(is_undecided)
    {
        return Err(Refusal::NotAllowed("a user has no team yet; first give them a `team`, or `teamless`".into()));
    }
    Ok(())
}

/// Whether the sender may bring this user into the group.
pub fn lets_add(context: &CommandContext<'_, '_>, append: &Append, user: UserId) -> bool {
    let team =
        if has_begun(context.conversation) { context.conversation.team() } else { team_of(append, append.sender) };
    !context.config.teams.are_on()
        || append.authority == Authority::App
        || user == append.sender
        || is_same_team(team, team_of(append, user))
}

/// The team of a conversation that begins with this command: the given one, or that of the first user who has one.
pub fn of_new(append: &Append) -> Option<String> {
    let opening = if let Action::OpenDirect(it) = &append.action { it.settings.get() } else { None };
    let given = opening.into_iter().chain(append.first_settings()).find_map(|it| it.team.clone());
    let users = if append.authority == Authority::App { append.named_users() } else { vec![append.sender] };
    given.or_else(|| users.into_iter().map(|user| team_of(append, user)).find(|it| !it.is_empty()).map(str::to_owned))
}

/// Gives a direct conversation its team as it begins. That needs no event: nobody has its settings yet.
pub fn assign(conversation: &mut Conversation, append: &Append) {
    if conversation.team().is_empty()
        && let Some(team) = of_new(append)
    {
        conversation.settings.change(|settings| settings.team = team);
    }
}

pub fn allow_change(conversation: &Conversation, change: &SettingsChange) -> Result<(), Refusal> {
    let own = conversation.team();
    if !own.is_empty() && change.team.as_ref().is_some_and(|team| team != own) {
        return Err(Refusal::NotAllowed("a conversation's team cannot change".into()));
    }
    Ok(())
}

fn team_of(append: &Append, user: UserId) -> &str {
    append.person(user).and_then(|it| it.team.as_deref()).unwrap_or_default()
}
