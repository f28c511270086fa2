//! Opening, clearing and deleting conversations.

use super::{Actor, Conversation, Member, Message, Model, defined};
use crate::{
    facts::Settings,
    steps::{Change, Chat, No, Role, User},
};

impl Model {
    pub fn exists(&self, chat: Chat) -> bool {
        self.chats.get(&chat).is_some_and(|it| !it.is_deleted)
    }

    pub(super) fn is_deleted(&self, chat: Chat) -> bool {
        self.chats.get(&chat).is_some_and(|it| it.is_deleted)
    }

    /// Whether the message went with its conversation.
    pub(super) fn is_purged(&self, message: &Message) -> bool {
        message.at < self.chats[&message.chat].deleted_at
    }

    pub(super) fn has_merged_user(&self, chat: Chat) -> bool {
        chat.pair().iter().flatten().any(|user| self.accounts[user].merged_into.is_some())
    }

    /// Begins a direct conversation, for the first time or after its deletion.
    pub(super) fn meet(&mut self, chat: Chat) -> Option<&mut Conversation> {
        let team = chat.pair()?.into_iter().find_map(|user| self.team(user));
        let it = self.chats.entry(chat).or_default();
        it.settings.team = team;
        it.members = chat.pair()?.map(|user| (user, Member::new(it.deleted_at))).into();
        it.former_members.clear();
        it.is_deleted = false;
        Some(it)
    }

    pub(super) fn open(&mut self, actor: Actor, chat: Chat, change: Option<Change>) -> Option<()> {
        let [one, other] = chat.pair()?;
        self.refuse_if(one == other, "bad_request");
        self.refuse_if(self.has_merged_user(chat), "forbidden");
        if !self.exists(chat) {
            self.meet(chat)?.is_opened = true;
        }
        change.map_or(Some(()), |change| self.ensure(actor, chat, change))
    }

    /// A setting that comes with an opening or a creation, and may have its value already.
    pub(super) fn ensure(&mut self, actor: Actor, chat: Chat, change: Change) -> Option<()> {
        self.update(actor, chat, change)?;
        self.objections.remove("no_change");
        Some(())
    }

    /// A merge continues a conversation of the app's at once.
    pub(super) fn open_continuation(&mut self, chat: Chat) -> Option<()> {
        let (old, new) = (&self.chats[&chat], self.continuation(chat));
        let Settings { r#type, closed, timer, keep_messages, is_hidden_until_message, team, .. } = old.settings;
        let [one, other] = new.pair()?;
        let is_the_apps = old.is_opened
            || closed.is_some()
            || r#type.is_some()
            || is_hidden_until_message
            || self.need_introduction(one, other) && !old.is_deleted;
        if is_the_apps && one != other && !self.chats.contains_key(&new) {
            let it = self.meet(new)?;
            it.settings =
                Settings { r#type, closed, timer, keep_messages, is_hidden_until_message, team, ..Settings::default() };
            it.texts.extend(r#type.into_iter().chain(closed));
            it.is_opened = true;
        }
        Some(())
    }

    pub(super) fn clear(&mut self, actor: Actor, no: No) -> Option<()> {
        let Message { chat, at, .. } = *self.messages.get(&no)?;
        // A former member clears only their devices.
        defined(self.has_row(chat, actor.user) || !self.has_had_row(chat, actor.user))?;
        self.chats.get_mut(&chat)?.clear(actor.user, at);
        self.read(actor, no)
    }

    pub(super) fn delete_chat(&mut self, chat: Chat) -> Option<()> {
        let Some(mut old) = self.chats.get(&chat).cloned() else {
            self.objections.insert("not_found");
            return Some(());
        };
        let files =
            Vec::from_iter(self.messages_in(chat).filter(|(_, it)| it.is_live()).filter_map(|(_, it)| it.body.file));
        self.messages.values_mut().filter(|it| it.chat == chat).for_each(|it| it.has_expired = true);
        self.release_files(files);
        old.part(&Vec::from_iter(old.members.keys().copied()), &[]);
        let Conversation { former_members, ever_followed, messages, is_continued, texts, .. } = old;
        let settings = Settings { team: old.settings.team, ..Settings::default() };
        let tombstone = Conversation { settings, is_deleted: true, deleted_at: self.now, ..Conversation::default() };
        self.chats.insert(chat, Conversation { former_members, ever_followed, messages, is_continued, ..tombstone });
        self.lasting.retain(|no, _| !texts.contains(no) || self.chats.values().any(|it| it.texts.contains(no)));
        for account in self.accounts.values_mut() {
            account.drafts.remove(&chat);
            account.muted.remove(&chat);
        }
        Some(())
    }
}

impl Conversation {
    pub(super) fn clear(&mut self, user: User, up_to: No) {
        let cleared = self.cleared.entry(user).or_default();
        *cleared = up_to.max(*cleared);
    }

    /// From when on the reader may read.
    pub(super) fn since(&self, reader: User) -> Option<No> {
        if reader == User::App {
            return Some(self.deleted_at);
        }
        let granted = self.marks(reader).map(|it| if it.reads_all { 0 } else { it.since })?;
        Some(granted.max(self.cleared.get(&reader).map_or(0, |at| at + 1)))
    }
}

impl Member {
    pub(super) fn new(since: No) -> Self {
        Self { role: Role::Member, since, read: since, marked: 0, reads_all: false }
    }
}
