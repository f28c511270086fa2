//! What users may do with each other where `users_open_direct` is off, or there are teams.

use super::{Conversation, Model};
use crate::steps::{Strangers, User};

impl Model {
    /// Whether the two are strangers unless they share a conversation.
    pub(super) fn need_introduction(&self, one: User, other: User) -> bool {
        one != other && self.strangers == Strangers::Everybody || self.are_apart(one, other)
    }

    /// `None` if the back end has acted in the user's name in the reader's sight, but no such message is left.
    pub(super) fn may_look_up(&self, reader: User, user: User) -> Option<bool> {
        let own = || self.chats.values().filter(|it| it.members.contains_key(&reader));
        let may = reader == User::App
            || !self.need_introduction(reader, user)
            || own().any(|it| it.members.contains_key(&user) || it.former_members.contains_key(&user))
            || self.messages.values().any(|it| it.actor.user == user && it.is_live() && self.has_row(it.chat, reader));
        // A member may have appended an event to a room that the reader follows.
        let may_have_acted = |it: &Conversation| {
            it.represented.contains(&user) || it.members.contains_key(&user) || it.former_members.contains_key(&user)
        };
        (may || !self.chats.values().any(|it| it.marks(reader).is_some() && may_have_acted(it))).then_some(may)
    }

    /// `None` if they share only a conversation that a merge has ended.
    pub(super) fn may_reach(&self, actor: User, user: User) -> Option<bool> {
        let shared = self.chats.values().filter(|it| [actor, user].iter().all(|one| it.members.contains_key(one)));
        let (ended, current): (Vec<_>, Vec<_>) =
            shared.filter(|it| it.settings.closed.is_none()).partition(|it| it.is_continued);
        let may = !self.need_introduction(actor, user) || !current.is_empty();
        (may || ended.is_empty()).then_some(may)
    }
}
