//! Teams, and what belongs to each.
//!
//! The back end and the bot could carry anything across the edge. Here they do so only by adding a guest. Until then,
//! whatever crosses it is the cluster's fault.

use std::collections::BTreeSet;

use super::{Actor, Conversation, Model, defined};
use crate::{
    canary::Canary,
    facts::{Body, Fact, Facts},
    steps::{Action, Chat, Extra, PEOPLE, Strangers, Team, User},
};

impl Model {
    pub fn has_teams(&self) -> bool {
        self.strangers == Strangers::Outsiders
    }

    pub fn team(&self, user: User) -> Option<Team> {
        self.strangers.team(user)
    }

    /// Whether a team's edge is between the two.
    pub fn are_apart(&self, one: User, other: User) -> bool {
        one != other && !self.belongs_to(one, self.team(other))
    }

    /// Those without a team do not form one. In a cluster without teams, everybody belongs everywhere.
    pub(super) fn belongs_to(&self, user: User, team: Option<Team>) -> bool {
        !self.has_teams() || team.is_some() && self.team(user) == team
    }

    /// The teams of all who have been members. A group that began without a team can have one of these too.
    fn teams_in(&self, conversation: &Conversation) -> BTreeSet<Team> {
        conversation.members.keys().chain(conversation.former_members.keys()).filter_map(|it| self.team(*it)).collect()
    }

    /// The conversations that both teams have been in.
    pub(super) fn mixed(&self) -> BTreeSet<Chat> {
        self.chats.iter().filter(|(_, it)| self.teams_in(it).len() > 1).map(|(chat, _)| *chat).collect()
    }

    pub(super) fn add_guest(&mut self, actor: Actor, chat: Chat, user: User) -> Option<()> {
        defined(actor.user == User::App && !chat.is_direct() && self.is_guest(chat, user))?;
        self.has_had_guests = true;
        self.add(actor, chat, &[user])
    }

    /// Those who are not disabled, with their teams.
    pub(super) fn possible_owners(&self) -> Vec<(User, Option<Team>)> {
        PEOPLE.into_iter().filter(|user| !self.accounts[user].is_disabled).map(|user| (user, self.team(user))).collect()
    }

    pub(super) fn is_guest(&self, chat: Chat, user: User) -> bool {
        self.chats.get(&chat).is_some_and(|it| it.settings.team.is_some_and(|team| self.team(user) != Some(team)))
    }

    /// False if the back end acts in a user's name outside that user's team.
    pub(super) fn stays_inside(&self, actor: Actor, chat: Chat) -> bool {
        !actor.is_backend || self.team(actor.user).is_none_or(|team| self.teams_in(&self.chats[&chat]).contains(&team))
    }

    /// Remembers which team a step comes from, and the outsiders whose ids it stores. `None` if a user names somebody who is erased:
    /// a stand-in works only to look up, or to undo something.
    pub(super) fn note_origin(&mut self, actor: Actor, action: &Action) -> Option<()> {
        self.step_teams.extend(self.team(actor.user).map(|team| (self.now, team)));
        let (mut stored, used) = match action {
            Action::Send(chat, extras) => (named_in(extras), Vec::from_iter(chat.peer_of(actor.user))),
            Action::Schedule(chat, extras, _) => {
                (named_in(extras).into_iter().chain(chat.peer_of(actor.user)).collect(), Vec::new())
            }
            Action::Edit(_, extras) => (named_in(extras), Vec::new()),
            Action::Ban(_, users) | Action::LockBan(_, users) => (users.clone(), Vec::new()),
            Action::Block(user) | Action::Watch(user) => (vec![*user], Vec::new()),
            Action::Create(users) | Action::CreateWith(users, _) | Action::Add(_, users) | Action::Remove(_, users) => {
                (Vec::new(), users.clone())
            }
            Action::SetRole(_, user, _) | Action::Signal(_, Some(user)) => (Vec::new(), vec![*user]),
            _ => return Some(()),
        };
        let names_erased = stored.iter().chain(&used).any(|user| self.accounts[user].is_erased);
        stored.retain(|user| self.are_apart(actor.user, *user));
        self.named_outside.extend(stored);
        defined(actor.is_backend || !names_erased)
    }

    /// All that belongs to the other team than the reader's.
    pub fn foreign(&self, reader: User) -> BTreeSet<Canary> {
        let Some(own) = self.team(reader).filter(|_| !self.has_had_guests) else { return BTreeSet::new() };
        let is_foreign = |user: &User| self.team(*user).is_some_and(|team| team != own);
        let unnamed = PEOPLE.into_iter().filter(|it| is_foreign(it) && !self.named_outside.contains(it));
        let mut all = BTreeSet::from_iter(unnamed.map(Canary::Id));
        let steps = self.step_teams.iter().filter(|(_, team)| **team != own);
        all.extend(steps.flat_map(|(no, _)| [Canary::Text(*no), Canary::File(*no)]));
        all.extend(self.lasting.iter().filter(|(_, user)| is_foreign(user)).map(|(no, _)| Canary::Text(*no)));
        for (chat, it) in self.chats.iter().filter(|(_, it)| self.teams_in(it).iter().any(|team| *team != own)) {
            all.extend(it.texts.iter().copied().chain(self.events(*chat).map(|(no, _)| no)).map(Canary::Text));
            all.extend(self.messages_in(*chat).map(|(_, it)| &it.body).flat_map(Body::canaries));
        }
        all
    }

    pub(super) fn open_groups(&self, reader: User) -> Facts {
        let open = self.chats.iter().filter(|(_, it)| it.settings.is_open && it.settings.closed.is_none());
        open.filter(|(_, it)| it.can_grow() && self.belongs_to(reader, it.settings.team))
            .map(|(&chat, it)| Fact::OpenGroup {
                chat,
                name: it.name,
                description: it.settings.description,
                members: it.members.len() as u64,
            })
            .collect()
    }

    pub(super) fn chats_of(&self, team: Team) -> Facts {
        let own = self.chats.iter().filter(|(_, it)| !it.is_deleted && it.settings.team == Some(team));
        own.map(|(chat, _)| Fact::Listed(*chat)).collect()
    }

    pub(super) fn users_of(&self, team: Team) -> Facts {
        PEOPLE
            .into_iter()
            .filter(|it| self.team(*it) == Some(team) && !self.accounts[it].is_erased)
            .map(Fact::Person)
            .collect()
    }
}

fn named_in(extras: &[Extra]) -> Vec<User> {
    extras.iter().filter_map(|extra| if let Extra::Mention(user) = extra { Some(*user) } else { None }).collect()
}
