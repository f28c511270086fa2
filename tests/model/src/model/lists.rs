//! Previews, the badge, who reacted, who is online, and the copy that the feed gives.

use super::{Message, Model};
use crate::{
    facts::{Fact, Facts},
    steps::{Chat, No, User},
};

impl Message {
    pub(super) fn reaction_counts(&self, to: No) -> impl Iterator<Item = Fact> {
        let counted = self.reactions.iter().filter(|(_, it)| !it.is_shadowed && it.taken_back_at.is_none());
        counted.map(move |(&text, _)| Fact::Reaction { to, text })
    }

    pub(super) fn reactors(&self, to: No) -> impl Iterator<Item = Fact> {
        let counted = self.reactions.iter().filter(|(_, it)| !it.is_shadowed && it.taken_back_at.is_none());
        counted.map(move |(&text, it)| Fact::Reactor { to, by: it.by, text })
    }
}

impl Model {
    pub(super) fn previews(&self, user: User) -> Facts {
        let mut facts = Facts::from([self.badge(user)]);
        for (&chat, it) in self.chats.iter().filter(|(_, it)| it.marks(user).is_some()) {
            let last = self.messages_in(chat).filter(|(_, it)| self.may_read(user, it)).max_by_key(|(_, it)| it.at);
            facts.extend(last.filter(|(_, it)| it.is_live()).map(|(no, it)| it.fact(no)));
            let mentions = self.unread_visible(user, chat).filter(|it| it.body.mention == Some(user)).count() as u64;
            facts.extend([
                Fact::Preview {
                    chat,
                    r#type: it.settings.r#type,
                    is_closed: it.settings.closed.is_some(),
                    key: chat.key(),
                },
                Fact::Visible { chat, unread: self.unread_visible(user, chat).count() as u64, mentions },
            ]);
        }
        facts
    }

    /// Whether `GET /v1/conversations` has the conversation. `None` if it has begun again after a deletion, and has messages since,
    /// but none that counts and that the user can read.
    pub(super) fn is_listed(&self, user: User, chat: Chat) -> Option<bool> {
        let it = &self.chats[&chat];
        if !it.settings.is_hidden_until_message || it.deleted_at == 0 {
            return Some(!it.settings.is_hidden_until_message || it.messages > 0);
        }
        let since = Vec::from_iter(self.messages_in(chat).map(|(_, it)| it).filter(|it| !self.is_purged(it)));
        let is_revealed = since.iter().any(|it| !it.is_silent && !it.is_shadowed && self.shows(user, it));
        (is_revealed || since.is_empty()).then_some(is_revealed)
    }

    pub fn may_have_hidden(&self, user: User) -> bool {
        self.chats.values().any(|it| it.settings.is_hidden_until_message && it.marks(user).is_some())
    }

    pub(super) fn badge(&self, user: User) -> Fact {
        let counted = self.chats.keys().filter(|chat| !self.accounts[&user].muted.contains(chat));
        Fact::Badge(counted.flat_map(|chat| self.unread_visible(user, *chat)).count() as u64)
    }

    fn unread_visible(&self, user: User, chat: Chat) -> impl Iterator<Item = &Message> {
        self.after_read(user, chat).filter(move |it| it.actor.user != user && self.shows(user, it))
    }

    /// The model does not know who has a session, only who must not be shown.
    pub(super) fn may_see_online(&self, reader: User, chat: Chat, user: User) -> bool {
        let is_hidden = self.has_block([reader, user]) || self.chats[&chat].settings.closed.is_some();
        self.member(chat, user).is_some() && (reader == User::App || !is_hidden)
    }

    pub(super) fn copy_by_feed(&self) -> Facts {
        let mut facts = Facts::new();
        for (&no, message) in self.messages.iter().filter(|(_, it)| it.is_live() && !it.is_shadowed) {
            facts.extend(message.reactors(no).chain([message.fact(no)]));
        }
        for (&chat, it) in self.chats.iter().filter(|(chat, _)| !chat.is_direct()) {
            facts.extend(it.members.keys().map(|user| Fact::InGroup(chat, *user)));
        }
        for (&user, account) in &self.accounts {
            facts.extend(account.is_erased.then_some(Fact::Erased(user)));
            facts.extend(account.merged_into.map(|_| Fact::Merged(user)));
        }
        facts
    }
}
