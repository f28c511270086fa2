//! What users may do with each other where `users_open_direct` is off.

use super::Model;
use crate::steps::User;

impl Model {
    pub(super) fn may_look_up(&self, reader: User, user: User) -> bool {
        let mut own = self.chats.values().filter(|it| it.members.contains_key(&reader));
        !self.hides_strangers
            || [User::App, user].contains(&reader)
            || own.any(|it| it.members.contains_key(&user) || it.former_members.contains_key(&user))
    }

    /// `None` if they share only a conversation that a merge has ended.
    pub(super) fn may_reach(&self, actor: User, user: User) -> Option<bool> {
        let shared = self.chats.values().filter(|it| [actor, user].iter().all(|one| it.members.contains_key(one)));
        let (ended, current): (Vec<_>, Vec<_>) =
            shared.filter(|it| it.settings.closed.is_none()).partition(|it| it.is_continued);
        let may = !self.hides_strangers || actor == user || !current.is_empty();
        (may || ended.is_empty()).then_some(may)
    }
}
