//! Accounts: profiles, blocks, exports, erasures and merges.

use std::collections::BTreeSet;

use super::{Account, Actor, Fate, Member, Message, Model, defined};
use crate::steps::{Chat, PEOPLE, Penalty, User, WhoAddsMe};

impl Model {
    pub(super) fn authenticate(&mut self, actor: Actor) -> Option<()> {
        if actor.is_backend {
            return self.in_use(actor.user).map(drop);
        }
        let account = self.accounts[&actor.user].clone();
        self.refuse_if(account.is_disabled, "forbidden");
        self.refuse_if(account.sanctions.values().any(|it| it.penalty == Penalty::SignIn), "banned");
        defined(actor.user != User::App)
    }

    /// An account that is neither erased nor merged.
    pub(super) fn in_use(&mut self, user: User) -> Option<&mut Account> {
        Some(self.account(user)).filter(|it| !it.is_erased && it.merged_into.is_none())
    }

    pub(super) fn sign_in(&mut self, user: User) -> Option<()> {
        let (name, account) = (self.text_of(user), self.account(user));
        if !account.has_own_name {
            account.name = Some(name);
        }
        // Whether a refused token still gives its name is left open, except after an erasure.
        defined(account.can_sign_in() || account.is_erased)
    }

    pub(super) fn set_profile(&mut self, user: User, who_adds_me: WhoAddsMe) -> Option<()> {
        let (name, account) = (self.text_of(user), self.account(user));
        (account.name, account.has_own_name, account.who_adds_me) = (Some(name), true, who_adds_me);
        let penalty = account.sanctions.values().filter(|it| it.chat.is_none()).map(|it| it.penalty).max();
        self.refuse_if(penalty == Some(Penalty::Write), "sanctioned");
        self.refuse_if(penalty == Some(Penalty::Shadow), "forbidden");
        Some(())
    }

    pub(super) fn set_user_data(&mut self, user: User) -> Option<()> {
        self.in_use(user)?.app_data = Some(self.text_of(user));
        Some(())
    }

    pub(super) fn register_device(&mut self, user: User) -> Option<()> {
        self.text_of(user);
        Some(())
    }

    /// The actor's blocks, to add or remove this user.
    pub(super) fn blocks(&mut self, actor: Actor, user: User) -> Option<&mut BTreeSet<User>> {
        defined(actor.user != User::App && self.accounts[&user].merged_into.is_none())?;
        self.refuse_if(user == actor.user, "bad_request");
        Some(&mut self.account(actor.user).blocks)
    }

    pub(super) fn has_block(&self, [one, other]: [User; 2]) -> bool {
        self.accounts[&one].blocks.contains(&other) || self.accounts[&other].blocks.contains(&one)
    }

    pub(super) fn mind_blocks(&mut self, actor: Actor, chat: Chat) {
        if let Some(pair) = chat.pair().filter(|_| actor.user != User::App) {
            let (is_blocked, is_continued) = (self.has_block(pair), self.chats[&chat].is_continued);
            self.refuse_if(is_blocked, "blocked");
            let is_bound = !actor.is_backend || self.member(chat, actor.user).is_some();
            self.refuse_if(is_continued && (is_blocked || is_bound), "forbidden");
        }
    }

    pub(super) fn export(&mut self, user: User) -> Option<()> {
        self.in_use(user)?.exported = self.exportable(user);
        Some(())
    }

    pub(super) fn erase(&mut self, user: User) -> Option<()> {
        let Account { merged_into, former, .. } = self.accounts[&user].clone();
        former.iter().try_for_each(|former| self.erase(*former))?;
        *self.account(user) = Account { is_erased: true, is_disabled: true, merged_into, former, ..Account::default() };
        self.accounts
            .values_mut()
            .filter(|it| it.former.contains(&user))
            .for_each(|merge_target| merge_target.exported.clear());

        self.scheduled.retain(|_, it| it.writing.actor.user != user);
        self.reports.values_mut().filter(|it| it.about == user).for_each(|it| {
            it.file = None;
            it.is_open &= it.held.is_none();
        });
        self.erase_answers(user)?;
        let is_theirs =
            |it: &Message| it.edits.iter().any(|edit| edit.is_written_by(user) && edit.body.text == it.body.text);
        for no in self.select(|it| it.actor.user == user || it.is_live() && is_theirs(it)) {
            self.empty(no, |it| it.is_deleted = true);
        }
        for message in self.messages.values_mut() {
            message.reactions.retain(|_, reaction| reaction.by != user);
            message.erase_responses(user);
            // Also the changes of `app_data` that repeat them.
            let texts =
                Vec::from_iter(message.edits.iter().filter(|edit| edit.is_written_by(user)).map(|edit| edit.body.text));
            message.edits.retain(|edit| !texts.contains(&edit.body.text));
        }
        self.files.values_mut().filter(|it| it.uploader == user).for_each(|it| it.fate = Fate::Gone);
        self.evidence.retain(|(_, author)| *author != user);
        self.lasting.retain(|_, author| *author != user);
        let possible_owners = self.possible_owners();
        for (chat, conversation) in &mut self.chats {
            conversation.settings.custom.take_if(|text| !self.lasting.contains_key(text));
            if !chat.is_direct() {
                conversation.part(&[user], &possible_owners);
            }
        }
        Some(())
    }

    pub(super) fn merge(&mut self, from: User, into: User) -> Option<()> {
        let (old, merge_target) = (self.accounts[&from].clone(), self.accounts[&into].clone());
        defined(from != into && old.merged_into.is_none())?;
        if old.is_erased || merge_target.is_disabled || self.are_apart(from, into) {
            self.objections.insert("failed");
            return Some(());
        }
        // The manual does not say whether a member who has inherited a ban passes the membership on.
        defined(self.chats.keys().all(|chat| self.member(*chat, from).is_none() || !self.is_banned(*chat, from)))?;
        let retired = self.account(from);
        (retired.merged_into, retired.is_disabled, retired.name) = (Some(into), true, merge_target.name.or(old.name));
        retired.blocks.clear();
        let is_theirs = |chat: Chat| chat.pair().is_some_and(|pair| pair.contains(&from));
        for (chat, it) in self.chats.clone() {
            if is_theirs(chat) && !it.is_continued {
                self.open_continuation(chat)?;
            }
        }
        self.hand_over_conversations(from, into);
        self.account(into).former.extend(old.former.iter().chain([&from]));
        self.hand_over_following(from, into)?;

        for chat in old.muted {
            if self.has_had_row(chat, into) {
                self.account(into).muted.insert(chat);
            }
        }
        for (chat, draft) in old.drafts {
            if self.has_had_row(chat, into) {
                self.account(into).drafts.entry(chat).or_insert(draft);
                self.lasting.insert(draft, into);
            }
        }
        self.account(into).blocks.extend(old.blocks);
        for user in PEOPLE {
            // An outsider who has never met the user must not learn of the merge.
            let may_know =
                !self.are_apart(user, from) || self.chats.keys().any(|it| it.is_direct() && *it == it.of(user, from));
            if may_know && self.account(user).blocks.remove(&from) {
                self.account(user).blocks.insert(into);
            }
        }
        self.account(into).blocks.remove(&into);

        // The model does not follow a sanction into the conversation that continues a direct one.
        let confined = self.accounts.values().flat_map(|it| it.sanctions.values()).filter_map(|it| it.chat);
        defined(confined.into_iter().all(|chat| !is_theirs(chat)))?;
        self.lasting.extend(old.sanctions.keys().map(|reason| (*reason, into)));
        self.account(into).sanctions.extend(old.sanctions);

        for (no, mut it) in self.scheduled.clone() {
            if it.writing.actor.user == from && !it.has_failed {
                self.scheduled.remove(&no);
                it.writing.actor.user = into;
                if !self.is_deleted(it.writing.chat) {
                    it.writing.chat = self.continuation(it.writing.chat);
                }
                it.writing.thread.take_if(|_| it.writing.chat.is_direct());
                let is_bound = it.writing.if_last_message_no.is_some() && it.writing.chat.is_direct();
                self.scheduled.extend((!it.writing.body.is_encrypted && !is_bound).then_some((no, it)));
            }
        }
        Some(())
    }

    pub(super) fn has_had_row(&self, chat: Chat, user: User) -> bool {
        self.has_row(chat, user)
            || self.is_former_follower(chat, user)
            || self.chats[&chat].former_members.contains_key(&user)
    }

    fn hand_over_conversations(&mut self, from: User, into: User) {
        let barred = Vec::from_iter(self.chats.keys().copied().filter(|chat| self.is_banned(*chat, into)));
        let possible_owners = self.possible_owners();
        for (chat, conversation) in &mut self.chats {
            if barred.contains(chat) {
                conversation.part(&[from], &possible_owners);
            }
            let Some(old) = conversation.members.remove(&from) else { continue };
            if let Some(&cleared) =
                conversation.cleared.get(&from).filter(|_| !conversation.members.contains_key(&into))
            {
                conversation.clear(into, cleared);
            }
            let own = conversation.members.entry(into).or_insert(old);
            let read = own.read.max(old.read);
            *own = Member {
                role: own.role.max(old.role),
                since: own.since.min(old.since),
                read: read.max(conversation.former_members.get(&into).copied().unwrap_or(0)),
                marked: if chat.is_direct() { read } else { own.marked.max(old.marked) },
                reads_all: own.reads_all || old.reads_all,
            };
            conversation.former_members.insert(from, old.read);
            conversation.is_continued = chat.is_direct();
        }
    }

    /// Where a conversation goes on after all merges.
    pub fn continuation(&self, chat: Chat) -> Chat {
        chat.pair().map_or(chat, |[one, other]| chat.of(self.merge_target(one), self.merge_target(other)))
    }

    /// The user's account after all merges.
    pub(super) fn merge_target(&self, user: User) -> User {
        std::iter::successors(Some(user), |it| self.accounts[it].merged_into).last().unwrap_or(user)
    }
}
