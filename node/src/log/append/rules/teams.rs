//! Decides a conversation's team, and keeps users from bringing outsiders in (ADR 63).
//!
//! Only a command that begins a conversation or adds to it depends on teams. Its caller is asked for the users' profiles,
//! so a message in a conversation that has begun costs nothing.

use tertulia_shard_map::UserId;
use tertulia_wire::{
    client::{AudienceRight, ConversationSettings, RoomAudience, SettingsChange},
    cluster::{Action, Append, Authority, Refusal},
    teams::{OUTER_SPACE, has_outer_space, is_same_team},
};

use super::{context::CommandContext, conversation::Conversation, direct::has_begun, rights::APP};

impl Conversation {
    /// Empty if it has none.
    pub fn team(&self) -> &str {
        self.settings.get().map_or("", |it| &it.team)
    }

    /// Whether it has a team, or is declared to have none.
    fn is_decided(&self) -> bool {
        self.settings.get().is_some_and(|it| it.teamless || !it.team.is_empty())
    }
}

/// Refuses a command that would bring in a user of another team. The refusal is the same as for an unknown user.
pub fn guard(context: &CommandContext<'_, '_>, append: &Append) -> Result<(), Refusal> {
    if !context.config.teams.are_on() {
        return Ok(());
    }
    let can_begin =
        append.direct_peer.is_some() || matches!(append.action, Action::Create { .. } | Action::OpenDirect(_));
    let (begins, is_user) = (can_begin && !has_begun(context.conversation), append.authority == Authority::Member);
    let adds = is_user && matches!(append.action, Action::Add { .. } | Action::Join { .. });
    if !is_user && !context.conversation.is_decided() {
        require_decision(append, begins)?;
    }
    if !(begins || adds) || append.is_imported() {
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

/// Refuses to start, add members to or import a conversation whose team the server would have to guess.
fn require_decision(append: &Append, begins: bool) -> Result<(), Refusal> {
    let why = match &append.action {
        _ if begins && is_given(append) => return Ok(()),
        _ if append.is_imported() => {
            "the conversation needs a `team`, or `teamless`; `--team` gives one to all of a file"
        }
        Action::Create { .. } if begins => "`settings` needs a `team`, or `teamless`",
        Action::Add { .. } => "the group has no team yet; first set its `team`, or `teamless`",
        // A merge continues a conversation as it was.
        Action::OpenDirect(it) if it.only_if_new => return Ok(()),
        _ if begins => {
            append.people().ok_or(Refusal::NeedsPeople)?;
            let (users, mut team) = (append.named_users(), "");
            let is_clear = users.into_iter().all(|user| match append.person(user).and_then(|it| it.team.as_deref()) {
                Some("") => true,
                Some(own) => ["", own].contains(&std::mem::replace(&mut team, own)),
                None => false,
            });
            if is_clear {
                return Ok(());
            }
            "the two users are not known to be in one team; open their conversation with a `team`, or `teamless`"
        }
        _ => return Ok(()),
    };
    Err(Refusal::NotAllowed(why.into()))
}

/// A conversation that began before any of its users had a team would be missing from that team's export and erasure.
fn require_team(conversation: &Conversation, append: &Append) -> Result<(), Refusal> {
    let is_undecided = |user| append.person(user).is_none_or(|it| it.team.is_none());
    let has_none = !conversation.is_decided() && !is_given(append) && of_new(append).is_none();
    if has_none && append.named_users().into_iter().any(is_undecided) {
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

pub fn can_have_guests(context: &CommandContext<'_, '_>) -> bool {
    context.config.teams.are_on() && !context.conversation.team().is_empty()
}

/// Whether a user among the command's people is outside the conversation's team. Both keep their teams for good, so this is
/// not stored.
pub fn is_guest(context: &CommandContext<'_, '_>, append: &Append, user: UserId) -> bool {
    !is_same_team(context.conversation.team(), team_of(append, user))
}

/// The settings that a conversation is asked to begin with.
fn given(append: &Append) -> impl Iterator<Item = &SettingsChange> {
    let opening = if let Action::OpenDirect(it) = &append.action { it.settings.get() } else { None };
    opening.into_iter().chain(append.first_settings())
}

fn is_given(append: &Append) -> bool {
    given(append).any(|it| it.team.is_some() || it.teamless == Some(true))
}

/// The team of a conversation that begins with this command: the given one, or that of the first named user who has one.
fn of_new(append: &Append) -> Option<String> {
    if is_given(append) {
        return given(append).find_map(|it| it.team.clone());
    }
    let users = if append.authority == Authority::App { append.named_users() } else { vec![append.sender] };
    users.into_iter().map(|user| team_of(append, user)).find(|it| !it.is_empty()).map(str::to_owned)
}

/// Adds `team` or `teamless` to the settings of a conversation that begins with this command.
pub fn decide_first(context: &CommandContext<'_, '_>, append: &Append, change: &mut SettingsChange) {
    change.team = of_new(append);
    // With teams, only users who are declared to have no team get this far without one.
    let is_clear = change.team.is_none() && context.config.teams.are_on();
    change.teamless = given(append).find_map(|it| it.teamless).or(is_clear.then_some(true));
}

/// Gives a direct conversation its team as it begins. That needs no event: nobody has its settings yet.
pub fn assign(context: &mut CommandContext<'_, '_>, append: &Append) {
    let mut change = SettingsChange::default();
    decide_first(context, append, &mut change);
    if !context.conversation.is_decided() && !change.is_empty() {
        context.conversation.settings.change(|settings| drop(change.apply(settings)));
    }
}

/// Checks a change by the settings before and after it.
pub fn allow_change(
    context: &CommandContext<'_, '_>,
    append: &Append,
    change: &SettingsChange,
    after: &ConversationSettings,
) -> Result<(), Refusal> {
    let own = context.conversation.team();
    let opens_to_all = change.audience.is_some() || change.audience_may.is_some() || change.spans_teams.is_some();
    let why = if !own.is_empty() && after.team != own {
        "a conversation's team cannot change"
    } else if after.teamless && !after.team.is_empty() {
        "a conversation has a `team` or `teamless`, not both"
    } else if own.is_empty() && append.authority == Authority::App && has_outer_space(&after.team) {
        OUTER_SPACE
    } else if append.is_imported() {
        return Ok(());
    } else if change.spans_teams == Some(true) && after.audience != RoomAudience::Users {
        "`spans_teams` has an effect only with the audience `users`"
    } else if context.config.teams.are_on()
        && opens_to_all
        && after.audience_may > AudienceRight::Read
        && is_for_reading(after)
    {
        "a room for all users is read-only, unless it has `spans_teams`: users of different teams would meet"
    } else {
        return Ok(());
    };
    Err(Refusal::NotAllowed(why.into()))
}

/// With teams, the audience `users` may only read unless the room has `spans_teams`. This also applies to rooms that were
/// created before teams were turned on.
pub fn allow_audience(context: &CommandContext<'_, '_>, right: AudienceRight) -> Result<(), Refusal> {
    let is_limited = context.config.teams.are_on() && context.conversation.settings.get().is_some_and(is_for_reading);
    if is_limited && right > AudienceRight::Read {
        return Err(Refusal::NotAllowed("the room's audience may not do this".into()));
    }
    Ok(())
}

fn is_for_reading(settings: &ConversationSettings) -> bool {
    settings.audience == RoomAudience::Users && !settings.spans_teams
}

fn team_of(append: &Append, user: UserId) -> &str {
    append.person(user).and_then(|it| it.team.as_deref()).unwrap_or_default()
}
