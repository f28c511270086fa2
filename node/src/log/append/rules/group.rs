//! Decides group commands: creation, membership and roles.

use std::collections::HashSet;

use tertulia_shard_map::{Seq, UserId};
use tertulia_wire::{
    EventKind, GroupBody, GroupMember, Role,
    cluster::{Action, Append, Authority, Membership, Recipient, Refusal},
    encode_group,
    limits::GROUP_MEMBERS_MAX,
};

use super::{
    bans,
    commit::{DeliverTo, NewEvent, commit},
    context::{CommandContext, Decision},
    conversation::{Kind, Member},
    encryption, listeners,
    new_owner::{self, NewOwner},
    past,
    rights::{APP, Act},
    teams, update,
};
use crate::store::{Departure, MemberPast, MemberSeniority, WrittenMember};

/// Why a change is not made now.
pub enum NotApplied {
    Refused(Refusal),
    /// The group's most senior members have to be looked up first.
    NeedsSeniority,
}

impl From<Refusal> for NotApplied {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

pub fn only_in_groups() -> Refusal {
    Refusal::NotAllowed("this command applies only to groups, not to direct conversations".into())
}

pub fn decide(context: &mut CommandContext<'_, '_>, append: &Append, payload_hash: i64) -> Result<Decision, Refusal> {
    if matches!(context.conversation.kind, Kind::Direct(_)) {
        return Err(only_in_groups());
    }
    let new = match &append.action {
        Action::Create { name, users } => create(context, append, name, users).map_err(NotApplied::from),
        Action::Rename { name } => rename(context, append, name).map_err(NotApplied::from),
        Action::Add { users } => add(context, append, users).map_err(NotApplied::from),
        Action::Remove { users } => remove(context, append, users),
        Action::SetRole { user, role } => set_role(context, append, *user, *role),
        Action::Join { .. } => enter(context, append).map_err(NotApplied::from),
        Action::Ban { users } => bans::ban(context, append, users),
        Action::Unban { users } => bans::unban(context, append, users).map_err(NotApplied::from),
        Action::HandOver(it) => remove(context, append, &[it.from]),
        Action::Leave => leave(context, append),
        _ => Err(NotApplied::Refused(Refusal::Internal)),
    };
    let new = match new {
        Ok(new) => new,
        Err(NotApplied::Refused(refusal)) => return Err(refusal),
        Err(NotApplied::NeedsSeniority) => return Ok(Decision::Later),
    };
    // The conversation's row holds the member count, name and size. A role change affects none of them.
    if new.kind != EventKind::RoleChanged {
        context.draft.conversation(context.conversation.written(context.id));
    }
    if new.kind != EventKind::Renamed {
        context.details.forget_seniority(context.id);
    }
    Ok(commit(context, append, payload_hash, new))
}

fn create(
    context: &mut CommandContext<'_, '_>,
    append: &Append,
    name: &str,
    users: &[UserId],
) -> Result<NewEvent, Refusal> {
    let mut listed = HashSet::new();
    let creator = (append.sender != APP).then_some(append.sender);
    let everybody: Vec<UserId> = creator
        .into_iter()
        .chain(users.iter().copied())
        .filter(|user| may_add(context, append, *user) && listed.insert(*user))
        .collect();
    let has_owner = !is_for_app(append);
    let members: Vec<GroupMember> = everybody
        .into_iter()
        .enumerate()
        .map(|(index, user)| GroupMember {
            user,
            role: if index == 0 && has_owner { Role::Owner } else { Role::Member },
        })
        .collect();
    if members.is_empty() && has_owner {
        return Err(Refusal::Invalid("a group needs at least one member, unless it has `app_owned`".into()));
    }
    let first = update::begin(context, append, members.len() as u64)?;
    let body = GroupBody { name: Some(name.to_owned()), members, ..first };
    Ok(join(context, EventKind::Created, body))
}

/// Whether a new group belongs to the app. Otherwise its first member owns it, as in the history that an import repeats.
pub fn is_for_app(create: &Append) -> bool {
    create.first_settings().and_then(|it| it.app_owned).unwrap_or(create.sender == APP && !create.is_imported())
}

fn rename(context: &mut CommandContext<'_, '_>, append: &Append, new_name: &str) -> Result<NewEvent, Refusal> {
    context.conversation.require_unlocked(append)?;
    let Kind::Group { name, .. } = &mut context.conversation.kind else { return Err(Refusal::Internal) };
    if name == new_name && !append.is_imported() {
        return Err(Refusal::NoChange("the group already has this name".into()));
    }
    *name = new_name.to_owned();
    let body = GroupBody { name: Some(new_name.to_owned()), ..GroupBody::default() };
    Ok(change(EventKind::Renamed, &body, Vec::new(), DeliverTo::Usual))
}

fn add(context: &mut CommandContext<'_, '_>, append: &Append, users: &[UserId]) -> Result<NewEvent, Refusal> {
    let mut listed = HashSet::new();
    let mut members: Vec<GroupMember> = users
        .iter()
        .filter(|user| context.conversation.member(**user).is_none() && listed.insert(**user))
        .map(|&user| GroupMember { user, role: Role::Member })
        .collect();
    if members.is_empty() {
        return Err(Refusal::NoChange("all of these users are already members".into()));
    }
    let shows_bans = context.conversation.allows(append, Act::Ban);
    members.retain(|member| !bans::is_banned(context, append, member.user));
    if members.is_empty() && shows_bans {
        return Err(Refusal::NotAllowed("these users are banned from the group; lift their bans first".into()));
    }
    if context.config.teams.are_on() && append.authority == Authority::Member && context.conversation.team().is_empty()
    {
        return Err(Refusal::NotAllowed("the group has no team, so only the app's back end can add to it".into()));
    }
    let has_left = |user| context.details.departure(context.id, user).is_some_and(|it| it.is_voluntary);
    members.retain(|it| {
        may_add(context, append, it.user) && !(append.authority == Authority::Member && has_left(it.user))
    });
    if members.is_empty() {
        let why = match append.authority {
            Authority::Member => "these users do not allow you to add them; send them an invitation",
            _ => "these users were erased; to let one begin anew, set their `disabled` to false",
        };
        return Err(Refusal::NotAllowed(why.into()));
    }
    grow(context, members)
}

fn may_add(context: &CommandContext<'_, '_>, append: &Append, user: UserId) -> bool {
    is_willing(append, user) && teams::lets_add(context, append, user)
}

pub fn is_willing(append: &Append, user: UserId) -> bool {
    append.facts.get().is_none_or(|facts| !facts.unwilling.contains(&user))
}

/// Adds the sender to a group that is open or has invited them.
fn enter(context: &mut CommandContext<'_, '_>, append: &Append) -> Result<NewEvent, Refusal> {
    if context.conversation.member(append.sender).is_some() {
        return Err(Refusal::NoChange("you are already a member".into()));
    }
    if bans::is_banned(context, append, append.sender) {
        return Err(Refusal::NotAllowed("you are banned from this group".into()));
    }
    grow(context, vec![GroupMember { user: append.sender, role: Role::Member }])
}

fn grow(context: &mut CommandContext<'_, '_>, members: Vec<GroupMember>) -> Result<NewEvent, Refusal> {
    let count = context.conversation.member_count + members.len() as u64;
    if context.requires_encryption() {
        encryption::allow_members(count)?;
    }
    if count > GROUP_MEMBERS_MAX {
        return Err(Refusal::LimitReached(format!("a group can have at most {GROUP_MEMBERS_MAX} members")));
    }
    let settings_seq = context.conversation.settings.get().map(|settings| settings.seq);
    let first_seq = context.conversation.first_seq_of_newcomers();
    Ok(join(context, EventKind::Joined, GroupBody { members, settings_seq, first_seq, ..GroupBody::default() }))
}

/// Adds `body.members` to the group as of the next seq, and returns the event.
fn join(context: &mut CommandContext<'_, '_>, kind: EventKind, mut body: GroupBody) -> NewEvent {
    let joined_seq = context.conversation.last_seq.next();
    let past = MemberPast { reads_all: body.first_seq.is_some(), ..MemberPast::default() };
    for member in &body.members {
        past::set_member(context, member.user, Member { past, ..Member::new(member.user, member.role, joined_seq) });
        write(context, member.user, member.role, joined_seq, None);
    }
    context.conversation.member_count += body.members.len() as u64;
    let mut audience = DeliverTo::Usual;
    if !context.conversation.is_large() && context.conversation.reader_count() > context.fanout_limit {
        // The member cache is still complete, so this event can go to everybody.
        context.conversation.become_large();
        body.became_large = true;
        audience = DeliverTo::Everybody;
    }
    listeners::join(context, kind, &mut body);
    let joining = body.members.iter().map(|it| Recipient { user: it.user, membership: Membership::Joins }).collect();
    change(kind, &body, joining, audience)
}

pub fn remove(context: &mut CommandContext<'_, '_>, append: &Append, users: &[UserId]) -> Result<NewEvent, NotApplied> {
    if append.authority == Authority::Member && users.contains(&append.sender) {
        return Err(Refusal::Invalid("use `conversation:leave` to remove yourself".into()).into());
    }
    let mut listed = HashSet::new();
    let present: Vec<(UserId, Member)> = users
        .iter()
        .filter(|user| listed.insert(**user))
        .filter_map(|&user| Some((user, *context.conversation.member(user)?)))
        .collect();
    if present.is_empty() {
        return Err(Refusal::NoChange("none of these users is a member; a ban keeps former members out".into()).into());
    }
    let has_admin = present.iter().any(|(_, member)| member.role > Role::Member);
    if has_admin && !context.conversation.allows(append, Act::RemoveAdmin) {
        return Err(Refusal::NotAllowed("only an owner can remove an admin or an owner".into()).into());
    }
    part(context, append, &present)
}

fn leave(context: &mut CommandContext<'_, '_>, append: &Append) -> Result<NewEvent, NotApplied> {
    let own = *context.conversation.member(append.sender).ok_or(Refusal::NotFound)?;
    part(context, append, &[(append.sender, own)])
}

/// Removes the members in `gone` as of the next seq. If no owner is left, the group gets a [new owner](new_owner::new_owner).
fn part(
    context: &mut CommandContext<'_, '_>,
    append: &Append,
    gone: &[(UserId, Member)],
) -> Result<NewEvent, NotApplied> {
    let new_owner = new_owner::new_owner(context, append, gone)?;
    if matches!(new_owner, NewOwner::App) {
        new_owner::give_to_app(context);
    }
    let left_seq = context.conversation.last_seq.next();
    for (user, member) in gone {
        context.conversation.set_member(*user, None);
        write(context, *user, member.role, member.joined_seq, Some(left_seq));
        let departure = Departure { seq: left_seq, is_voluntary: *user == append.sender };
        context.details.of(context.id).departures.insert(*user, departure);
    }
    context.conversation.member_count = context.conversation.member_count.saturating_sub(gone.len() as u64);
    let mut members: Vec<GroupMember> =
        gone.iter().map(|&(user, _)| GroupMember { user, role: Role::Member }).collect();
    if let NewOwner::Member(MemberSeniority { user, joined_seq, .. }) = new_owner {
        context.conversation.set_role(user, Role::Owner);
        write(context, user, Role::Owner, joined_seq, None);
        members.push(GroupMember { user, role: Role::Owner });
    }
    let leaving = gone.iter().map(|&(user, _)| Recipient { user, membership: Membership::Leaves }).collect();
    Ok(change(EventKind::Left, &GroupBody { members, ..GroupBody::default() }, leaving, DeliverTo::Usual))
}

fn set_role(
    context: &mut CommandContext<'_, '_>,
    append: &Append,
    user: UserId,
    role: Role,
) -> Result<NewEvent, NotApplied> {
    let member =
        *context.conversation.member(user).ok_or_else(|| Refusal::Invalid("the user is not a member".into()))?;
    if member.role == role && !append.is_imported() {
        return Err(Refusal::NoChange("the member already has this role".into()).into());
    }
    if role == Role::Owner && context.conversation.is_app_owned() {
        return Err(Refusal::NotAllowed("the app owns this group; the highest role is `admin`".into()).into());
    }
    if role > member.role && append.authority == Authority::Member && teams::can_have_guests(context) {
        append.people().ok_or(Refusal::NeedsPeople)?;
        if teams::is_guest(context, append, user) {
            return Err(Refusal::NotAllowed("only the app's back end can give a guest a higher role".into()).into());
        }
    }
    if member.role == Role::Owner && role != Role::Owner && !has_another_owner(context, append, user)? {
        return Err(Refusal::NotAllowed("a group must have an owner; make another member an owner first".into()).into());
    }
    context.conversation.set_role(user, role);
    write(context, user, role, member.joined_seq, None);
    let body = GroupBody { members: vec![GroupMember { user, role }], ..GroupBody::default() };
    Ok(change(EventKind::RoleChanged, &body, Vec::new(), DeliverTo::Usual))
}

fn has_another_owner(context: &CommandContext<'_, '_>, append: &Append, than: UserId) -> Result<bool, NotApplied> {
    // Only owners may assign roles, so the sender is another owner.
    if append.authority == Authority::Member && append.sender != than || context.conversation.is_app_owned() {
        return Ok(true);
    }
    Ok(new_owner::by_seniority(context)?.iter().any(|it| it.role == Role::Owner && it.user != than))
}

pub fn write(context: &mut CommandContext<'_, '_>, user: UserId, role: Role, joined_seq: Seq, left_seq: Option<Seq>) {
    let (slot, conversation) = (context.slot, context.id);
    context.draft.member(WrittenMember {
        slot,
        conversation,
        user,
        role,
        joined_seq,
        left_seq,
        follows_until_ms: None,
    });
}

pub fn change(kind: EventKind, body: &GroupBody, changing: Vec<Recipient>, audience: DeliverTo) -> NewEvent {
    NewEvent { kind, body: encode_group(body), target: None, changing, audience }
}
