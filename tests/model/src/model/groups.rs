//! Members, roles and settings.

use std::cmp::Reverse;

use super::{Actor, Conversation, Member, Model, defined};
use crate::steps::{Change, Chat, No, Role, Team, Time, User, forgets_team};

impl Model {
    /// Requires membership, and returns the actor's role.
    pub(super) fn enter(&mut self, actor: Actor, chat: Chat) -> Option<Role> {
        let role = self.chats.get(&chat)?.members.get(&actor.user).map(|it| it.role);
        if actor.is_backend {
            defined(self.stays_inside(actor, chat))?;
            self.refuse_if(!self.exists(chat), "not_found");
            return (role.is_some() || !chat.is_direct() || actor.user == User::App).then_some(Role::Owner);
        }
        self.refuse_if(role.is_none(), "not_found");
        // A non-member gets the highest role here, so that no second error reveals anything about the conversation.
        Some(role.unwrap_or(Role::Owner))
    }

    /// The same for what the back end can do only for a member or a follower.
    pub(super) fn enter_as_user(&mut self, actor: Actor, chat: Chat) -> Option<()> {
        self.enter_own_row(Actor { is_backend: false, ..actor }, chat).and(defined(actor.user != User::App))
    }

    /// The same for a step that appends an event, by which its sender has usually read all before it.
    pub(super) fn append(&mut self, actor: Actor, chat: Chat) -> Option<Role> {
        self.read_by_writing(actor, chat)?;
        self.chats.get_mut(&chat)?.represented.extend(actor.is_backend.then_some(actor.user));
        let is_bound = !actor.is_backend && self.member(chat, actor.user).is_some();
        self.refuse_if(is_bound && self.chats[&chat].settings.closed.is_some(), "forbidden");
        self.enter(actor, chat)
    }

    /// The same for a change of a group, which needs a role and cannot be shadowed.
    pub(super) fn manage(&mut self, actor: Actor, chat: Chat, lowest: Role) -> Option<Role> {
        let (role, is_shadowed) = (self.append(actor, chat)?, self.mind_sanctions(actor, chat));
        self.refuse_if(role < lowest || is_shadowed || chat.is_direct(), "forbidden");
        Some(role)
    }

    pub(super) fn read_by_writing(&mut self, actor: Actor, chat: Chat) -> Option<()> {
        let is_reading = !actor.is_on_behalf && !self.keeps_unread;
        if let Some(member) = self.chats.get_mut(&chat)?.marks_mut(actor.user).filter(|_| is_reading) {
            member.read = self.now;
        }
        Some(())
    }

    pub(super) fn create(&mut self, actor: Actor, users: &[User], change: Option<Change>) -> Option<()> {
        let (chat, name) = (Chat::Group(self.now), Some(self.text_of(User::App)));
        self.refuse_if(self.has_teams() && actor.is_backend && forgets_team(self.now), "forbidden");
        let creator = Some(actor.user).filter(|it| *it != User::App);
        let users: Vec<User> = creator.into_iter().chain(self.willing(actor, self.team(actor.user), users)?).collect();
        self.chats.insert(chat, Conversation { name, texts: [self.now].into(), ..Conversation::default() });
        self.admit(chat, &users)?;
        self.chats.get_mut(&chat)?.settings.team = users.iter().find_map(|user| self.team(*user));
        if creator.is_none() {
            self.chats.get_mut(&chat)?.settings.is_app_owned = true;
        } else if change != Some(Change::AppOwned) {
            self.chats.get_mut(&chat)?.members.get_mut(users.first()?)?.role = Role::Owner;
        }
        self.manage(actor, chat, Role::Owner)?;
        change.map_or(Some(()), |change| self.ensure(actor, chat, change))
    }

    pub(super) fn rename(&mut self, actor: Actor, chat: Chat) -> Option<()> {
        self.manage(actor, chat, self.chats.get(&chat)?.settings.who_changes)?;
        self.chats.get_mut(&chat)?.name = Some(self.text_of(User::App));
        self.chats.get_mut(&chat)?.texts.insert(self.now);
        Some(())
    }

    pub(super) fn add(&mut self, actor: Actor, chat: Chat, users: &[User]) -> Option<()> {
        self.manage(actor, chat, self.chats.get(&chat).filter(|it| it.can_grow())?.settings.who_adds)?;
        let new: Vec<User> = users.iter().copied().filter(|user| self.member(chat, *user).is_none()).collect();
        let mut willing = self.willing(actor, self.chats[&chat].settings.team, &new)?;
        willing.retain(|user| !self.is_banned(chat, *user));
        for user in willing.clone().into_iter().filter(|_| !actor.is_backend) {
            let has_left = self.departure(chat, user)?.is_some_and(|(_, by)| by == user);
            willing.retain(|it| *it != user || !has_left);
        }
        self.refuse_if(willing.is_empty(), if new.is_empty() { "no_change" } else { "forbidden" });
        self.admit(chat, &willing)
    }

    /// The manual does not say what following a room, an erasure or a merge does to an earlier departure.
    fn departure(&self, chat: Chat, user: User) -> Option<Option<(No, User)>> {
        let (group, account) = (&self.chats[&chat], &self.accounts[&user]);
        let is_special = group.ever_followed.contains(&user) || account.is_erased || account.merged_into.is_some();
        defined(!is_special || !group.former_members.contains_key(&user))?;
        Some(group.departures.get(&user).copied())
    }

    /// Ends the memberships of those who are members.
    pub(super) fn depart(&mut self, actor: Actor, chat: Chat, users: &[User]) -> Option<()> {
        let (possible_owners, now) = (self.possible_owners(), self.now);
        let group = self.chats.get_mut(&chat)?;
        group
            .departures
            .extend(users.iter().filter(|it| group.members.contains_key(it)).map(|it| (*it, (now, actor.user))));
        group.part(users, &possible_owners);
        Some(())
    }

    fn willing(&self, actor: Actor, team: Option<Team>, users: &[User]) -> Option<Vec<User>> {
        let is_merged = |user: &User| self.accounts[user].merged_into.is_some();
        let agrees = |user: &User| self.accounts[user].may_be_added_by(actor.user) && !is_merged(user);
        defined(!actor.is_backend || !users.iter().any(is_merged))?;
        let mut willing = Vec::new();
        for user in
            users.iter().filter(|it| !self.accounts[it].is_erased && (actor.is_backend || self.belongs_to(**it, team)))
        {
            willing.extend((actor.is_backend || agrees(user) && self.may_reach(actor.user, *user)?).then_some(user));
        }
        Some(willing)
    }

    fn admit(&mut self, chat: Chat, users: &[User]) -> Option<()> {
        let (conversation, now) = (self.chats.get_mut(&chat)?, self.now);
        let member = Member { reads_all: conversation.settings.shares_history, ..Member::new(now) };
        conversation.members.extend(users.iter().map(|user| (*user, member)));
        conversation.note_size();
        Some(())
    }

    pub(super) fn join(&mut self, actor: Actor, chat: Chat, invitation: Option<No>) -> Option<()> {
        let group = self.chats.get(&chat).filter(|_| !chat.is_direct())?;
        let may_add = |user: &User| {
            let has_role = group.members.get(user).is_some_and(|it| it.role >= group.settings.who_adds);
            *user == User::App
                || has_role && !self.accounts[user].is_disabled && self.accounts[user].penalty(chat).is_none()
        };
        let removed_at = self.departure(chat, actor.user)?.filter(|(_, by)| *by != actor.user).map(|(at, _)| at);
        let is_invited = invitation
            .filter(|no| removed_at < Some(*no) || self.is_banned(chat, actor.user))
            .and_then(|no| group.invitations.get(&no))
            .is_some_and(may_add);
        let is_admitted = (is_invited || group.settings.is_open)
            && group.can_grow()
            && self.belongs_to(actor.user, group.settings.team);
        let is_member = group.members.contains_key(&actor.user);
        let is_banned = self.is_banned(chat, actor.user);
        self.refuse_if((is_member || is_admitted) && group.settings.closed.is_some(), "forbidden");
        self.refuse_if(!is_member && is_admitted && is_banned, "forbidden");
        self.refuse_if(is_member, "no_change");
        self.refuse_if(!is_member && !is_admitted, "not_found");
        self.admit(chat, &[actor.user])
    }

    pub(super) fn remove(&mut self, actor: Actor, chat: Chat, users: &[User]) -> Option<()> {
        let own = self.manage(actor, chat, Role::Admin)?;
        let highest = users.iter().filter_map(|user| self.member(chat, *user)).map(|it| it.role).max();
        self.refuse_if(!actor.is_backend && users.contains(&actor.user), "bad_request");
        self.refuse_if(highest.is_none(), "no_change");
        self.refuse_if(own < Role::Owner && highest > Some(Role::Member), "forbidden");
        self.depart(actor, chat, users)
    }

    pub(super) fn leave(&mut self, actor: Actor, chat: Chat) -> Option<()> {
        self.append(actor, chat)?;
        // Skip followers: their request is refused, and yet ends their following.
        defined(!self.follows(chat, actor.user))?;
        self.refuse_if(chat.is_direct(), "forbidden");
        self.depart(actor, chat, &[actor.user])
    }

    pub(super) fn set_role(&mut self, actor: Actor, chat: Chat, user: User, role: Role) -> Option<()> {
        self.manage(actor, chat, Role::Owner)?;
        let members = &mut self.chats.get_mut(&chat)?.members;
        let before = members.get_mut(&user).map(|it| std::mem::replace(&mut it.role, role));
        let has_owner = members.values().any(|it| it.role == Role::Owner);
        self.refuse_if(before.is_none(), "bad_request");
        self.refuse_if(before == Some(role), "no_change");
        let is_promoted = before.is_some_and(|before| before < role);
        self.refuse_if(is_promoted && !actor.is_backend && self.is_guest(chat, user), "forbidden");
        self.refuse_if(
            if self.chats[&chat].settings.is_app_owned { role == Role::Owner } else { !has_owner },
            "forbidden",
        );
        Some(())
    }

    pub(super) fn update(&mut self, actor: Actor, chat: Chat, change: Change) -> Option<()> {
        self.allow_change(actor, chat, change)?;
        let mut it = self.chats.get(&chat)?.clone();
        it.texts.insert(self.now);
        match change {
            Change::Description => it.settings.description = Some(self.text_of(User::App)),
            Change::Custom => it.settings.custom = Some(self.text_of(actor.user)),
            Change::Open(is_open) => it.settings.is_open = is_open,
            Change::WhoWrites(role) => it.settings.who_writes = role,
            Change::WhoAdds(role) => it.settings.who_adds = role,
            Change::WhoChanges(role) => it.settings.who_changes = role,
            Change::Timer(timer) => it.settings.timer = timer,
            Change::KeepMessages(count) => it.settings.keep_messages = count,
            Change::Type => it.settings.r#type = Some(self.text_of(User::App)),
            Change::Closed(is_closed) => it.settings.closed = is_closed.then(|| self.text_of(User::App)),
            Change::SlowMode(is_slow) => it.settings.is_slow = is_slow,
            Change::SharesHistory(shares) => it.settings.shares_history = shares,
            Change::Room(room) => (it.settings.room, it.settings.shares_history) = (room, true),
            Change::Audience(audience) => it.settings.room.audience = audience,
            Change::AppOwned => it.settings.is_app_owned = true,
            Change::HiddenUntilMessage => it.settings.is_hidden_until_message = true,
            Change::Pin(no) | Change::Unpin(no) => {
                self.messages.get(&no).filter(|it| it.chat == chat && !self.may_have_expired(it) && !it.is_shadowed)?;
                it.pins.remove(&no);
                if change == Change::Pin(no) {
                    self.target(actor, no)?;
                    it.pins.insert(no);
                }
            }
            Change::Invite(until) => {
                self.refuse_if(until != Time::Tomorrow, "bad_request");
                it.invitations.insert(self.now, if actor.is_backend { User::App } else { actor.user });
            }
            Change::Withdraw(no) => {
                if it.invitations.remove(&no)? != actor.user {
                    self.manage(actor, chat, Role::Admin)?;
                }
            }
        }
        let old = &self.chats[&chat];
        self.refuse_if(
            (&it.settings, &it.pins, &it.invitations) == (&old.settings, &old.pins, &old.invitations),
            "no_change",
        );
        let before = self.chats.insert(chat, it)?;
        self.settle_audience(chat, before.settings.room.audience)
    }

    fn allow_change(&mut self, actor: Actor, chat: Chat, change: Change) -> Option<()> {
        let settings = &self.chats.get(&chat)?.settings;
        let for_rules = settings.who_changes.max(Role::Admin);
        let (lowest, is_for_direct) = match change {
            Change::Custom | Change::Timer(_) | Change::Pin(_) | Change::Unpin(_) => (settings.who_changes, true),
            Change::Description => (settings.who_changes, false),
            Change::Open(_) | Change::WhoWrites(_) | Change::WhoAdds(_) | Change::WhoChanges(_) => (for_rules, false),
            Change::SlowMode(_) | Change::SharesHistory(_) => (for_rules, false),
            Change::Type
            | Change::KeepMessages(_)
            | Change::Closed(_)
            | Change::HiddenUntilMessage
            | Change::AppOwned
            | Change::Room(_)
            | Change::Audience(_) => {
                self.refuse_if(!actor.is_backend, "forbidden");
                (for_rules, !matches!(change, Change::AppOwned | Change::Room(_) | Change::Audience(_)))
            }
            Change::Invite(_) | Change::Withdraw(_) => (settings.who_adds, false),
        };
        if !(chat.is_direct() && is_for_direct) {
            return self.manage(actor, chat, lowest).map(drop);
        }
        let is_shadowed = self.mind_sanctions(actor, chat);
        self.refuse_if(is_shadowed, "forbidden");
        self.mind_blocks(actor, chat);
        self.append(actor, chat).map(drop)
    }
}

impl Conversation {
    /// An empty group would have no owner, unless that is the app.
    pub(super) fn can_grow(&self) -> bool {
        !self.members.is_empty() || self.settings.is_app_owned
    }

    /// If the last owner is among those who go, the most senior member takes over. With a team that is one of its `possible_owners`, or else the app.
    pub(super) fn part(&mut self, users: &[User], possible_owners: &[(User, Option<Team>)]) {
        self.former_members.extend(users.iter().filter_map(|user| Some((*user, self.members.remove(user)?.read))));
        if self.settings.is_app_owned
            || self.members.is_empty()
            || self.members.values().any(|it| it.role == Role::Owner)
        {
            return;
        }
        let may_inherit =
            |user: User| self.settings.team.is_none_or(|team| possible_owners.contains(&(user, Some(team))));
        let candidates = self.members.iter_mut().filter(|(user, _)| may_inherit(**user));
        if let Some((_, senior)) = candidates.min_by_key(|(_, it)| (Reverse(it.role), it.since)) {
            senior.role = Role::Owner;
        } else {
            self.settings.is_app_owned = true;
        }
    }
}
