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
    commit::{Audience, NewEvent, commit},
    conversation::{Kind, Member},
    encryption,
    log::{Decision, Scene},
    past,
    rights::{APP, Right},
    update,
};
use crate::store::{MemberPast, Senior, WrittenMember};

/// Why a change is not made now.
pub(super) enum Not {
    Allowed(Refusal),
    /// Who is senior has to be looked up first.
    Known,
}

impl From<Refusal> for Not {
    fn from(refusal: Refusal) -> Self {
        Self::Allowed(refusal)
    }
}

pub(super) fn decide(scene: &mut Scene<'_, '_>, append: &Append, payload_hash: i64) -> Result<Decision, Refusal> {
    if matches!(scene.conversation.kind, Kind::Direct(_)) {
        return Err(Refusal::NotAllowed("this command applies only to groups, not to direct conversations".into()));
    }
    let new = match &append.action {
        Action::Create { name, users } => create(scene, append, name, users).map_err(Not::from),
        Action::Rename { name } => rename(scene, append, name).map_err(Not::from),
        Action::Add { users } => add(scene, append, users).map_err(Not::from),
        Action::Remove { users } => remove(scene, append, users),
        Action::SetRole { user, role } => set_role(scene, append, *user, *role),
        Action::Join { .. } => enter(scene, append).map_err(Not::from),
        Action::Ban { users } => bans::ban(scene, append, users),
        Action::Unban { users } => bans::unban(scene, append, users).map_err(Not::from),
        Action::HandOver(it) => remove(scene, append, &[it.from]),
        Action::Leave => leave(scene, append),
        _ => Err(Not::Allowed(Refusal::Internal)),
    };
    let new = match new {
        Ok(new) => new,
        Err(Not::Allowed(refusal)) => return Err(refusal),
        Err(Not::Known) => return Ok(Decision::Later),
    };
    // The number of members, the name and the size are the conversation's; a role is not.
    if new.kind != EventKind::RoleChanged {
        scene.draft.conversation(scene.conversation.written(scene.id));
    }
    if new.kind != EventKind::Renamed {
        scene.details.forget_seniority(scene.id);
    }
    Ok(commit(scene, append, payload_hash, new))
}

fn create(scene: &mut Scene<'_, '_>, append: &Append, name: &str, users: &[UserId]) -> Result<NewEvent, Refusal> {
    let mut listed = HashSet::new();
    let creator = (append.sender != APP).then_some(append.sender);
    let everybody: Vec<UserId> = creator
        .into_iter()
        .chain(users.iter().copied())
        .filter(|user| is_willing(append, *user) && listed.insert(*user))
        .collect();
    let members: Vec<GroupMember> = everybody
        .into_iter()
        .enumerate()
        // A group of the app's has the first of its members for an owner.
        .map(|(place, user)| GroupMember { user, role: if place == 0 { Role::Owner } else { Role::Member } })
        .collect();
    if members.is_empty() {
        return Err(Refusal::Invalid("a group needs at least one member".into()));
    }
    let first = update::begin(scene, append, members.len() as u64)?;
    let body = GroupBody { name: Some(name.to_owned()), members, ..first };
    Ok(join(scene, EventKind::Created, body))
}

fn rename(scene: &mut Scene<'_, '_>, append: &Append, new_name: &str) -> Result<NewEvent, Refusal> {
    scene.conversation.require_unlocked(append)?;
    scene.conversation.allow(append, Right::Change)?;
    let Kind::Group { name, .. } = &mut scene.conversation.kind else { return Err(Refusal::Internal) };
    if name == new_name && !append.is_imported() {
        return Err(Refusal::NoChange("the group already has this name".into()));
    }
    *name = new_name.to_owned();
    let body = GroupBody { name: Some(new_name.to_owned()), ..GroupBody::default() };
    Ok(change(EventKind::Renamed, &body, Vec::new(), Audience::Usual))
}

fn add(scene: &mut Scene<'_, '_>, append: &Append, users: &[UserId]) -> Result<NewEvent, Refusal> {
    scene.conversation.allow(append, Right::Add)?;
    let mut listed = HashSet::new();
    let mut members: Vec<GroupMember> = users
        .iter()
        .filter(|user| scene.conversation.member(**user).is_none() && listed.insert(**user))
        .map(|&user| GroupMember { user, role: Role::Member })
        .collect();
    if members.is_empty() {
        return Err(Refusal::NoChange("all of these users are already members".into()));
    }
    members.retain(|member| !bans::is_banned(scene, member.user));
    if members.is_empty() {
        return Err(Refusal::NotAllowed("these users are banned from the group; lift their bans first".into()));
    }
    members.retain(|member| is_willing(append, member.user));
    if members.is_empty() {
        return Err(Refusal::NotAllowed("these users do not allow you to add them to groups".into()));
    }
    grow(scene, members)
}

fn is_willing(append: &Append, user: UserId) -> bool {
    append.terms.get().is_none_or(|terms| !terms.unwilling.contains(&user))
}

/// Adds a sender whom the group admits.
fn enter(scene: &mut Scene<'_, '_>, append: &Append) -> Result<NewEvent, Refusal> {
    if scene.conversation.member(append.sender).is_some() {
        return Err(Refusal::NoChange("you are already a member".into()));
    }
    let former_ids = append.terms.get().map_or(&[][..], |terms| &terms.former_ids);
    if former_ids.iter().chain([&append.sender]).any(|user| bans::is_banned(scene, *user)) {
        return Err(Refusal::NotAllowed("you are banned from this group".into()));
    }
    grow(scene, vec![GroupMember { user: append.sender, role: Role::Member }])
}

fn grow(scene: &mut Scene<'_, '_>, members: Vec<GroupMember>) -> Result<NewEvent, Refusal> {
    let count = scene.conversation.member_count + members.len() as u64;
    if scene.conversation.requires_encryption() {
        encryption::allow_members(count)?;
    }
    if count > GROUP_MEMBERS_MAX {
        return Err(Refusal::LimitReached(format!("a group can have at most {GROUP_MEMBERS_MAX} members")));
    }
    let settings_seq = scene.conversation.settings.get().map(|settings| settings.seq);
    let first_seq = scene.conversation.first_seq_of_newcomers();
    Ok(join(scene, EventKind::Joined, GroupBody { members, settings_seq, first_seq, ..GroupBody::default() }))
}

/// Makes members of them, with the next event.
fn join(scene: &mut Scene<'_, '_>, kind: EventKind, mut body: GroupBody) -> NewEvent {
    let joined_seq = scene.conversation.last_seq.next();
    let past = MemberPast { reads_all: body.first_seq.is_some(), ..MemberPast::default() };
    for member in &body.members {
        past::set_member(scene, member.user, Member { past, ..Member::new(member.user, member.role, joined_seq) });
        write(scene, member.user, member.role, joined_seq, None);
    }
    scene.conversation.member_count += body.members.len() as u64;
    let mut audience = Audience::Usual;
    if !scene.conversation.is_large() && scene.conversation.member_count > scene.fanout_limit {
        // All members are remembered here, perhaps for the last time.
        scene.conversation.become_large();
        body.became_large = true;
        audience = Audience::Everybody;
    }
    let joining = body.members.iter().map(|it| Recipient { user: it.user, membership: Membership::Joins }).collect();
    change(kind, &body, joining, audience)
}

pub(super) fn remove(scene: &mut Scene<'_, '_>, append: &Append, users: &[UserId]) -> Result<NewEvent, Not> {
    let own = scene.conversation.require(append, Role::Admin)?;
    if append.authority == Authority::Member && users.contains(&append.sender) {
        return Err(Refusal::Invalid("use `conversation:leave` to remove yourself".into()).into());
    }
    let mut listed = HashSet::new();
    let present: Vec<(UserId, Member)> = users
        .iter()
        .filter(|user| listed.insert(**user))
        .filter_map(|&user| Some((user, *scene.conversation.member(user)?)))
        .collect();
    if present.is_empty() {
        return Err(Refusal::NoChange("none of these users is a member".into()).into());
    }
    if own < Role::Owner && present.iter().any(|(_, member)| member.role > Role::Member) {
        return Err(Refusal::NotAllowed("only an owner can remove an admin or an owner".into()).into());
    }
    part(scene, &present)
}

fn leave(scene: &mut Scene<'_, '_>, append: &Append) -> Result<NewEvent, Not> {
    let own = *scene.conversation.member(append.sender).ok_or(Refusal::NotFound)?;
    part(scene, &[(append.sender, own)])
}

/// They are no longer members after the next event. Where no owner would be left, the most senior member becomes one.
fn part(scene: &mut Scene<'_, '_>, gone: &[(UserId, Member)]) -> Result<NewEvent, Not> {
    let left_seq = scene.conversation.last_seq.next();
    let successor = successor(scene, gone)?;
    for (user, member) in gone {
        scene.conversation.set_member(*user, None);
        write(scene, *user, member.role, member.joined_seq, Some(left_seq));
    }
    scene.conversation.member_count = scene.conversation.member_count.saturating_sub(gone.len() as u64);
    let mut members: Vec<GroupMember> =
        gone.iter().map(|&(user, _)| GroupMember { user, role: Role::Member }).collect();
    if let Some((user, joined_seq)) = successor {
        scene.conversation.set_role(user, Role::Owner);
        write(scene, user, Role::Owner, joined_seq, None);
        members.push(GroupMember { user, role: Role::Owner });
    }
    let leaving = gone.iter().map(|&(user, _)| Recipient { user, membership: Membership::Leaves }).collect();
    Ok(change(EventKind::Left, &GroupBody { members, ..GroupBody::default() }, leaving, Audience::Usual))
}

/// Who becomes the owner when these go: nobody where there is another owner, or nobody left.
fn successor(scene: &Scene<'_, '_>, gone: &[(UserId, Member)]) -> Result<Option<(UserId, Seq)>, Not> {
    if gone.iter().all(|(_, member)| member.role != Role::Owner) {
        return Ok(None);
    }
    let stays = |user: UserId| !gone.iter().any(|(it, _)| *it == user);
    let senior = if scene.conversation.is_complete() {
        let present = scene.conversation.present().filter(|(user, _)| stays(*user));
        let by_seniority = |it: &(UserId, &Member)| (std::cmp::Reverse(it.1.role), it.1.joined_seq, it.0);
        present.min_by_key(by_seniority).map(|(user, member)| Senior {
            user,
            role: member.role,
            joined_seq: member.joined_seq,
        })
    } else {
        let seniority = scene.details.seniority(scene.id).ok_or(Not::Known)?;
        seniority.iter().copied().find(|it| stays(it.user))
    };
    Ok(senior.filter(|it| it.role != Role::Owner).map(|it| (it.user, it.joined_seq)))
}

fn set_role(scene: &mut Scene<'_, '_>, append: &Append, user: UserId, role: Role) -> Result<NewEvent, Not> {
    scene.conversation.require(append, Role::Owner)?;
    let member = *scene.conversation.member(user).ok_or_else(|| Refusal::Invalid("the user is not a member".into()))?;
    if member.role == role && !append.is_imported() {
        return Err(Refusal::NoChange("the member already has this role".into()).into());
    }
    if member.role == Role::Owner && role != Role::Owner && !has_another_owner(scene, append, user)? {
        return Err(Refusal::NotAllowed("a group must have an owner; make another member an owner first".into()).into());
    }
    scene.conversation.set_role(user, role);
    write(scene, user, role, member.joined_seq, None);
    let body = GroupBody { members: vec![GroupMember { user, role }], ..GroupBody::default() };
    Ok(change(EventKind::RoleChanged, &body, Vec::new(), Audience::Usual))
}

fn has_another_owner(scene: &Scene<'_, '_>, append: &Append, than: UserId) -> Result<bool, Not> {
    // Who may give roles is one.
    if append.authority == Authority::Member && append.sender != than {
        return Ok(true);
    }
    if scene.conversation.is_complete() {
        return Ok(scene.conversation.present().any(|(user, member)| member.role == Role::Owner && user != than));
    }
    let seniority = scene.details.seniority(scene.id).ok_or(Not::Known)?;
    Ok(seniority.iter().any(|it| it.role == Role::Owner && it.user != than))
}

pub(super) fn write(scene: &mut Scene<'_, '_>, user: UserId, role: Role, joined_seq: Seq, left_seq: Option<Seq>) {
    let (slot, conversation) = (scene.slot, scene.id);
    scene.draft.member(WrittenMember { slot, conversation, user, role, joined_seq, left_seq });
}

pub(super) fn change(kind: EventKind, body: &GroupBody, changing: Vec<Recipient>, audience: Audience) -> NewEvent {
    NewEvent { kind, body: encode_group(body), target: None, changing, audience }
}
