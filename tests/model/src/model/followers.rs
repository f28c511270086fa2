//! How following a room starts and ends.

use super::{Actor, Conversation, FANOUT_LIMIT, Follower, Member, Message, Model, defined};
use crate::steps::{Chat, PEOPLE, User};

impl Model {
    pub fn follows(&self, chat: Chat, user: User) -> bool {
        self.chats.get(&chat).is_some_and(|it| it.followers.contains_key(&user))
    }

    /// Whether the conversation is in the user's list, as a member or a follower.
    pub fn has_row(&self, chat: Chat, user: User) -> bool {
        self.chats.get(&chat).is_some_and(|it| it.marks(user).is_some())
    }

    pub(super) fn is_former_follower(&self, chat: Chat, user: User) -> bool {
        !self.has_row(chat, user) && self.chats.get(&chat).is_some_and(|it| it.ever_followed.contains(&user))
    }

    /// As `enter`, for what a follower may do too.
    pub(super) fn enter_own_row(&mut self, actor: Actor, chat: Chat) -> Option<()> {
        if self.follows(chat, actor.user) { Some(()) } else { self.enter(actor, chat).map(drop) }
    }

    pub(super) fn follow(&mut self, chat: Chat, user: User) -> Option<()> {
        self.chats.get(&chat)?;
        self.refuse_if(chat.is_direct(), "bad_request");
        self.refuse_if(!self.may_watch(chat, user), "not_found");
        self.start_following(chat, user)
    }

    pub(super) fn unfollow(&mut self, chat: Chat, user: User) -> Option<()> {
        self.refuse_if(chat.is_direct(), "bad_request");
        self.chats.get_mut(&chat)?.followers.remove(&user);
        defined(self.accounts[&user].merged_into.is_none())
    }

    pub(super) fn add_followers(&mut self, chat: Chat, users: &[User]) -> Option<()> {
        self.chats.get(&chat)?;
        self.refuse_if(!self.is_room(chat), "not_found");
        users.iter().try_for_each(|user| self.start_following(chat, self.merge_target(*user)))
    }

    /// Whether the back end's request to make the user a follower has had no effect.
    pub fn is_left_out(&self, chat: Chat, user: User) -> bool {
        !self.has_row(chat, self.merge_target(user))
    }

    /// `writers_follow` and `mentioned_follow`.
    pub(super) fn follow_by_message(&mut self, message: &Message) -> Option<()> {
        let Message { actor, chat, .. } = *message;
        let room = self.chats[&chat].settings.room;
        let may_start = |model: &Self, user| model.is_viewer(chat, user) && !model.has_row(chat, user);
        if room.writers_follow && may_start(self, actor.user) {
            self.start_following(chat, actor.user)?;
        }
        let notifies = room.mentioned_follow && !message.is_shadowed && !message.is_silent;
        if let Some(user) = message.body.mention.filter(|user| notifies && may_start(self, *user)) {
            // The manual does not say what a mention of oneself, or of a merged account, does.
            defined((actor.is_backend || user != actor.user) && self.merge_target(user) == user)?;
            if actor.is_backend || self.accounts[&user].may_be_added_by(actor.user) {
                self.start_following(chat, user)?;
            }
        }
        Some(())
    }

    /// Does nothing for a member, or without access.
    fn start_following(&mut self, chat: Chat, user: User) -> Option<()> {
        if self.is_viewer(chat, user) && !self.accounts[&user].is_disabled {
            // This step's own message is unread.
            let marks = Member { reads_all: true, ..Member::new(self.now - 1) };
            let it = self.chats.get_mut(&chat)?;
            it.followers.entry(user).or_insert(Follower { marks, is_by_grant: false });
            it.ever_followed.insert(user);
            it.note_size();
        }
        self.renew_following(chat, user)
    }

    /// A follower goes on by the access that they have now. The manual does not say whether a disabled one does.
    pub(super) fn renew_following(&mut self, chat: Chat, user: User) -> Option<()> {
        let is_by_grant = self.needs_grant(chat, user);
        self.chats.get_mut(&chat)?.followers.entry(user).and_modify(|it| it.is_by_grant = is_by_grant);
        defined(!self.follows(chat, user) || !self.accounts[&user].is_disabled)
    }

    pub(super) fn hand_over_following(&mut self, from: User, into: User) -> Option<()> {
        for chat in Vec::from_iter(self.chats.keys().copied()) {
            if self.chats.get_mut(&chat)?.followers.remove(&from).is_some() {
                self.start_following(chat, into)?;
            }
        }
        Some(())
    }

    /// Following ends with the access, whichever step has ended that.
    pub(super) fn keep_only_viewers_following(&mut self) {
        for chat in Vec::from_iter(self.chats.keys().copied()) {
            let viewers = Vec::from_iter(PEOPLE.into_iter().filter(|user| self.is_viewer(chat, *user)));
            self.chats.entry(chat).and_modify(|it| it.followers.retain(|user, _| viewers.contains(user)));
        }
    }
}

impl Conversation {
    /// Of a member or a follower.
    pub(super) fn marks(&self, user: User) -> Option<&Member> {
        self.members.get(&user).or_else(|| Some(&self.followers.get(&user)?.marks))
    }

    pub(super) fn marks_mut(&mut self, user: User) -> Option<&mut Member> {
        self.members.get_mut(&user).or_else(|| Some(&mut self.followers.get_mut(&user)?.marks))
    }

    pub(super) fn note_size(&mut self) {
        self.is_large |= PEOPLE.iter().filter(|user| self.marks(**user).is_some()).count() > FANOUT_LIMIT;
    }
}
