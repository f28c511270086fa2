//! Bans from groups. A ban is listed under the id that it named, and holds for all ids of that person.

use super::{Actor, Model};
use crate::{
    facts::LiftedBy,
    steps::{Chat, Role, User},
};

impl Model {
    /// The present id of the person, and then the former ones.
    fn ids_of(&self, user: User) -> Vec<User> {
        let merge_target = self.merge_target(user);
        [merge_target].into_iter().chain(self.accounts[&merge_target].former.iter().copied()).collect()
    }

    /// The same, but a stranger has only the id that the actor has named.
    fn ids_known_to(&self, actor: Actor, user: User) -> Option<Vec<User>> {
        let ids = self.ids_of(user);
        Some(if ids.len() == 1 || actor.is_backend || self.may_look_up(actor.user, user)? { ids } else { vec![user] })
    }

    pub(super) fn is_banned(&self, chat: Chat, user: User) -> bool {
        self.accounts[&user].former.iter().chain([&user]).any(|it| self.chats[&chat].bans.contains_key(it))
    }

    /// The back end cannot write for a user who is banned under their present id.
    pub(super) fn mind_bans(&mut self, actor: Actor, chat: Chat) {
        let is_outside = actor.is_backend && self.member(chat, actor.user).is_none();
        self.refuse_if(is_outside && self.chats[&chat].bans.contains_key(&actor.user), "forbidden");
    }

    pub(super) fn ban(&mut self, actor: Actor, chat: Chat, users: &[User], lifted_by: LiftedBy) -> Option<()> {
        let own = self.manage(actor, chat, Role::Admin)?;
        let people: Vec<User> =
            users.iter().map(|user| Some(self.ids_known_to(actor, *user)?[0])).collect::<Option<_>>()?;
        let highest = people.iter().filter_map(|user| self.member(chat, *user)).map(|it| it.role).max();
        let new = Vec::from_iter(users.iter().filter(|user| self.chats[&chat].bans.get(user) < Some(&lifted_by)));
        self.refuse_if(!actor.is_backend && people.contains(&actor.user), "bad_request");
        self.refuse_if(new.is_empty() && highest.is_none(), "no_change");
        self.refuse_if(own < Role::Owner && highest > Some(Role::Member), "forbidden");
        self.chats.get_mut(&chat)?.bans.extend(new.into_iter().map(|user| (*user, lifted_by)));
        self.depart(actor, chat, &people)
    }

    pub(super) fn unban(&mut self, actor: Actor, chat: Chat, user: User) -> Option<()> {
        self.manage(actor, chat, Role::Admin)?;
        let (ids, bans) = (self.ids_known_to(actor, user)?, &mut self.chats.get_mut(&chat)?.bans);
        let hardest = ids.iter().filter_map(|id| bans.remove(id)).max();
        self.refuse_if(hardest.is_none(), "no_change");
        self.refuse_if(hardest == Some(LiftedBy::Backend) && !actor.is_backend, "forbidden");
        Some(())
    }
}
