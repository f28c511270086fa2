//! Signals and streams. Each lasts for its own step only, so no later answer or scan may have its text.

use super::{Actor, Live, Model};
use crate::steps::{Chat, No, User};

impl Model {
    pub(super) fn signal(&mut self, actor: Actor, chat: Chat, only: Option<User>) -> Option<()> {
        let is_hidden = self.allow_live(actor, chat)?;
        let is_inside = actor.is_backend || self.member(chat, actor.user).is_some();
        let room = (actor.is_backend && only.is_none() && self.is_room(chat)).then_some(chat);
        self.refuse_if(is_inside && only.is_none() && room.is_none() && self.chats[&chat].is_large, "forbidden");
        self.deliver(chat, room.filter(|_| !is_hidden), |user| {
            only.is_none_or(|only| only == user) && (!is_hidden || user == actor.user)
        });
        Some(())
    }

    /// The cluster has word lists, so every stream of a user's is hidden.
    pub(super) fn stream(&mut self, actor: Actor, chat: Chat) -> Option<()> {
        let is_shadowed = self.allow_live(actor, chat)?;
        let room = (actor.is_backend && self.is_room(chat)).then_some(chat);
        let is_hidden = is_shadowed || !actor.is_backend || self.chats[&chat].is_large && room.is_none();
        self.deliver(chat, room.filter(|_| !is_hidden), |user| !is_hidden || user == actor.user);
        Some(())
    }

    /// Returns whether the actor is shadowed.
    pub(super) fn allow_live(&mut self, actor: Actor, chat: Chat) -> Option<bool> {
        let role = self.append(Actor { is_on_behalf: true, ..actor }, chat)?;
        self.refuse_if(role < self.chats[&chat].settings.who_writes || self.chats[&chat].is_continued, "forbidden");
        self.mind_blocks(actor, chat);
        self.mind_bans(actor, chat);
        Some(self.mind_sanctions(actor, chat))
    }

    fn deliver(&mut self, chat: Chat, room: Option<Chat>, gets_it: impl Fn(User) -> bool) {
        let members = self.chats[&chat].members.keys().copied();
        self.live = Some(Live {
            text: self.now,
            room,
            audience: members.filter(|it| gets_it(*it)).chain([User::App]).collect(),
        });
    }

    /// The text of this step's signal or stream, if the reader gets it.
    pub(super) fn live_for(&self, reader: User) -> Option<No> {
        self.live
            .as_ref()
            .filter(|it| it.audience.contains(&reader) || it.room.is_some_and(|room| self.may_watch(room, reader)))
            .map(|it| it.text)
    }
}
