//! Writing, changing and reading messages.

use super::{Actor, Edit, Message, Model, Reaction, Writing, defined};
use crate::{
    facts::{AnswerState, Body},
    steps::{Action, Chat, Extra, List, No, Penalty, Right, Role, TempId, Time, Timer, User},
};

impl Model {
    pub(super) fn compose(&self, actor: Actor, action: &Action) -> Option<Writing> {
        let (chat, edits, extras) = match action {
            Action::Send(chat, extras) | Action::Schedule(chat, extras, _) => (*chat, None, extras),
            Action::Edit(no, extras) => (self.messages.get(no)?.chat, Some(*no), extras),
            _ => return None,
        };
        let body = Body { text: self.now, ..Body::default() };
        let mut it = Writing {
            actor,
            chat,
            body,
            question: None,
            thread: None,
            edits,
            list: None,
            temp_id: TempId::Of(self.now),
            is_silent: false,
            lacks_source: false,
            if_last_message_no: None,
        };
        for extra in extras {
            match *extra {
                Extra::File => it.body.file = Some(self.now),
                Extra::Forward(no) => {
                    let original = self.messages.get(&no)?;
                    // A former member keeps the file's receipt, and so can still try to forward the file.
                    let is_of_others = original.body.file.is_some_and(|file| self.files[&file].uploader != actor.user);
                    it.lacks_source = !self.shows(actor.user, original);
                    defined(
                        !it.lacks_source || !actor.is_backend && is_of_others && matches!(action, Action::Send(..)),
                    )?;
                    defined(edits.is_none() && !extras.contains(&Extra::File))?;
                    // The bot and the app repeat nothing in another team.
                    defined(!self.has_teams() || self.team(actor.user).is_some() || original.chat == chat)?;
                    (it.body.forwarded_from, it.body.file) = (Some(actor.user), original.body.file);
                }
                Extra::Thread(no) => {
                    defined(edits.is_none() && self.messages.get(&no)?.chat == chat)?;
                    it.thread = Some(no);
                }
                Extra::Quote(no) => defined(self.messages.contains_key(&no))?,
                Extra::Mention(user) => it.body.mention = Some(user),
                Extra::Custom => it.body.has_custom = true,
                Extra::AppData => it.body.app_data = Some(self.now),
                Extra::Locked => it.body.is_locked = true,
                Extra::Link => {
                    defined(!extras.contains(&Extra::Encrypted))?;
                    it.body.has_link = true;
                }
                Extra::Encrypted => it.body.is_encrypted = true,
                Extra::Silent => it.is_silent = true,
                Extra::IfLastMessageNo(number) => {
                    defined(!extras.contains(&Extra::Word(List::Hold)))?;
                    it.if_last_message_no = Some(number);
                }
                Extra::Streamed => {
                    defined(self.exists(chat) && (actor.is_backend || !self.is_viewer(chat, actor.user)))?
                }
                Extra::Answer(question, approver) => {
                    defined(actor.is_backend && self.exists(chat) && self.messages.get(&question)?.chat == chat)?;
                    it.question = Some(question);
                    it.body.answer = Some(AnswerState { approver, ..AnswerState::default() });
                }
                Extra::Word(list) => it.list = Some(list),
                Extra::TempId(temp_id @ (TempId::Of(no) | TempId::Like(_, no))) => {
                    defined(matches!(action, Action::Send(..)) && !extras.contains(&Extra::Word(List::Hold)))?;
                    defined(self.events(chat).any(|(event, _)| event == no))?;
                    it.temp_id = temp_id;
                }
            }
        }
        it.list = it.list.filter(|_| !actor.is_backend && !it.body.is_encrypted);
        it.body.is_masked = it.list == Some(List::Mask);
        Some(it)
    }

    /// The messages and reactions of a conversation, with their senders.
    pub fn events(&self, chat: Chat) -> impl Iterator<Item = (No, User)> {
        self.messages_in(chat).flat_map(|(no, message)| {
            message.reactions.iter().map(|(no, it)| (*no, it.by)).chain([(no, message.actor.user)])
        })
    }

    pub(super) fn commit(&mut self, writing: &Writing) -> Option<()> {
        let Writing { actor, chat, temp_id, .. } = *writing;
        self.refuse_if(writing.lacks_source, "forbidden");
        let mut is_to_stranger = false;
        if writing.edits.is_none() && self.begins(actor, chat) {
            is_to_stranger = !actor.is_backend && self.need_introduction(actor.user, chat.peer_of(actor.user)?);
            self.refuse_if(is_to_stranger, if self.has_teams() { "not_found" } else { "forbidden" });
            self.meet(chat)?;
        }
        defined(self.exists(chat) || !self.has_merged_user(chat))?;
        let role = self.contribute(actor, chat, Right::Write)?;
        self.refuse_if(
            writing.body.is_encrypted && (self.chats[&chat].settings.refuses_ciphertext || !chat.is_direct()),
            "forbidden",
        );
        self.refuse_if(role < self.chats[&chat].settings.who_writes || self.chats[&chat].is_continued, "forbidden");
        self.mind_bans(actor, chat);
        // A block would reveal that the stranger exists.
        if !is_to_stranger {
            self.mind_blocks(actor, chat);
        }
        // An answer has a `temp_id` of its own kind.
        let is_new = writing.body.answer.is_some() || self.temp_ids.insert((chat, actor.user, temp_id));
        self.refuse_if(!is_new, "conflict");
        match writing.edits {
            Some(no) => self.edit(writing, no),
            None => self.send(writing),
        }
    }

    /// Whether a message would be the first of a direct conversation. A scheduled or held one does not undo a deletion.
    pub(super) fn begins(&self, actor: Actor, chat: Chat) -> bool {
        self.chats.get(&chat).is_none_or(|it| it.is_deleted && (actor.is_backend || !actor.is_on_behalf))
            && chat.peer_of(actor.user).is_some_and(|peer| self.accounts[&peer].merged_into.is_none())
    }

    fn send(&mut self, writing: &Writing) -> Option<()> {
        let Writing { actor, chat, thread, is_silent, if_last_message_no, .. } = *writing;
        self.refuse_if(is_silent && !actor.is_backend, "forbidden");
        self.refuse_if(if_last_message_no.is_some_and(|it| it != self.chats[&chat].messages), "conflict");
        self.refuse_if(self.is_slowed(actor, chat), "rate_limited");
        let mut is_shadowed = self.mind_sanctions(actor, chat);
        if let Some(no) = thread {
            let first = self.messages.get(&no)?;
            let goes_on = self.replies(no).any(|(_, reply)| self.shows(actor.user, reply));
            let is_purged = self.is_purged(first);
            defined(is_purged || goes_on || self.reaches(actor, first) && !self.may_have_expired(first))?;
            is_shadowed |= first.is_shadowed;
            self.refuse_if(first.thread.is_some(), "bad_request");
            self.refuse_if(is_purged, "not_found");
        }
        let question = writing.question.and_then(|no| self.messages.get(&no));
        // An answer is refused once its question's row is removed, which happens at some time after it has expired.
        // After an erasure, it depends on who has deleted the question.
        defined(question.is_none_or(|it| !self.may_have_expired(it) && !it.is_erased))?;
        let asker =
            question.map(|it| it.actor.user).filter(|it| writing.body.answer.and_then(|it| it.approver) == Some(*it));
        let cannot_decide = asker.is_some_and(|user| self.is_room(chat) && self.member(chat, user).is_none());
        self.refuse_if(cannot_decide, "forbidden");
        let question = writing.question.and_then(|no| self.messages.get(&no));
        let timers = self.chats[&chat].settings.timer.into_iter().chain(question.and_then(|it| it.timer));
        let timer = match timers.min_by_key(|it| *it == Timer::HalfAnHour) {
            Some(Timer::Reading) if self.is_room(chat) => Some(Timer::Sending),
            timer => timer,
        };
        let conversation = self.chats.get_mut(&chat)?;
        conversation.messages += u64::from(!is_shadowed && !is_silent);
        let message = Message {
            chat,
            actor,
            at: self.now,
            message_no: conversation.messages,
            thread,
            body: writing.body.clone(),
            edits: Vec::new(),
            reactions: [].into(),
            timer: timer.filter(|_| !writing.body.is_locked),
            is_shadowed,
            is_deleted: false,
            is_silent,
            has_expired: false,
            keeps_unread: self.keeps_unread,
            question: writing.question,
            is_erased: false,
        };
        self.follow_by_message(&message)?;
        self.messages.insert(writing.body.text, message);
        Some(())
    }

    pub(super) fn is_slowed(&self, actor: Actor, chat: Chat) -> bool {
        !actor.is_backend
            && self.chats[&chat].settings.is_slow
            && self.member(chat, actor.user).map_or(self.is_viewer(chat, actor.user), |it| it.role == Role::Member)
            && self
                .messages_in(chat)
                .any(|(_, it)| it.actor.user == actor.user && !it.is_silent && it.at >= self.waited_at)
    }

    fn edit(&mut self, writing: &Writing, no: No) -> Option<()> {
        let (actor, mut body) = (writing.actor, writing.body.clone());
        let before = self.target(actor, no)?;
        let keeps_data = before.body.app_data.is_some() && body.app_data.is_none();
        self.refuse_if(keeps_data && body.is_encrypted && !before.body.is_encrypted, "forbidden");
        self.refuse_if(before.body.is_locked && !actor.is_backend, "forbidden");
        body.is_locked |= before.body.is_locked;
        body.app_data = body.app_data.or(before.body.app_data);
        let is_shadowed = self.mind_sanctions(actor, before.chat) || before.is_shadowed;
        let is_allowed = actor.is_backend || self.is_own(actor.user, &before);
        defined(!actor.is_backend || !self.chats[&before.chat].is_continued)?;
        // The manual does not say who reads a shadowed message that the back end has edited as another user.
        defined(
            !actor.is_backend || !before.is_shadowed || actor.user == User::App || self.is_own(actor.user, &before),
        )?;
        self.refuse_if(!is_allowed, "forbidden");
        self.refuse_if(before.body.text > body.text || before.body.app_data > Some(body.text), "conflict");
        let message = self.messages.get_mut(&no)?;
        message.edits.push(Edit { by: actor.user, body: body.clone(), is_shadowed });
        if is_shadowed == before.is_shadowed {
            message.body = body;
            self.release_files(before.body.file);
        }
        Some(())
    }

    /// An edit by the app that repeats the content.
    pub(super) fn set_app_data(&mut self, actor: Actor, no: No) -> Option<()> {
        let before = self.target(actor, no)?;
        self.append(actor, before.chat)?;
        defined(!self.chats[&before.chat].is_continued)?;
        self.refuse_if(before.is_live() && before.body.is_encrypted, "forbidden");
        let message = self.messages.get_mut(&no)?;
        message.body.app_data = Some(self.now);
        let body = Body { forwarded_from: message.body.forwarded_from.and(Some(User::App)), ..message.body.clone() };
        message.edits.push(Edit { by: User::App, body, is_shadowed: before.is_shadowed });
        self.release_files(before.body.file);
        Some(())
    }

    pub(super) fn delete(&mut self, actor: Actor, no: No) -> Option<()> {
        let message = self.messages.get(&no)?.clone();
        let role = self.contribute(actor, message.chat, Right::Read)?;
        let is_admin = role >= Role::Admin && (actor.is_backend || self.penalty(actor, message.chat).is_none());
        // Also what the sender has cleared, or wrote in the shadow under a former id.
        let was_granted =
            self.member(message.chat, actor.user).is_some_and(|it| it.reads_all || it.since <= message.at);
        defined(actor.is_backend || !self.is_only_on_page(actor.user, &message))?;
        let is_reached = self.reaches(actor, &message) || was_granted && self.is_own(actor.user, &message);
        self.refuse_if(!is_reached || self.may_have_expired(&message), "not_found");
        self.refuse_if(!message.is_live(), "no_change");
        self.refuse_if(!is_admin && !self.is_own(actor.user, &message), "forbidden");
        self.refuse_if(message.body.is_locked && !actor.is_backend, "forbidden");
        self.empty(no, |it| it.is_deleted = true);
        Some(())
    }

    pub(super) fn react(&mut self, actor: Actor, no: No) -> Option<()> {
        let Message { chat, is_shadowed, .. } = self.target(actor, no)?;
        self.contribute(actor, chat, Right::React)?;
        self.mind_blocks(actor, chat);
        self.mind_bans(actor, chat);
        let is_shadowed = self.mind_sanctions(actor, chat) || is_shadowed;
        self.temp_ids.insert((chat, actor.user, TempId::Of(self.now)));
        let reaction = Reaction { by: actor.user, is_shadowed, taken_back_at: None };
        self.messages.get_mut(&no)?.reactions.insert(self.now, reaction);
        Some(())
    }

    pub(super) fn unreact(&mut self, actor: Actor, no: No, reaction: No) -> Option<()> {
        let chat = self.target(actor, no)?.chat;
        self.contribute(actor, chat, Right::React)?;
        if !actor.is_backend {
            self.mind_blocks(actor, chat);
        }
        let is_shadowed = self.penalty(actor, chat) == Some(Penalty::Shadow);
        let reaction = self.messages.get_mut(&no)?.reactions.get_mut(&reaction).filter(|it| !it.is_shadowed)?;
        let is_there = reaction.by == actor.user && reaction.taken_back_at.is_none();
        reaction.taken_back_at = Some(self.now);
        self.refuse_if(!is_there, "no_change");
        defined(is_there || !is_shadowed)
    }

    pub(super) fn read(&mut self, actor: Actor, no: No) -> Option<()> {
        let Message { chat, at, .. } = *self.messages.get(&no)?;
        self.enter_as_user(actor, chat)?;
        if let Some(member) = self.chats.get_mut(&chat)?.marks_mut(actor.user) {
            (member.read, member.marked) = (member.read.max(at), member.marked.max(at));
        }
        Some(())
    }

    /// The conversation of a write that can say how far its sender has seen.
    pub fn chat_written(&self, action: &Action) -> Option<Chat> {
        match action {
            Action::Send(chat, _)
            | Action::Rename(chat)
            | Action::Update(chat, _)
            | Action::SetRole(chat, ..)
            | Action::Add(chat, _)
            | Action::Remove(chat, _)
            | Action::Ban(chat, _)
            | Action::Unban(chat, _) => Some(*chat),
            Action::Approve(no)
            | Action::RetryAnswer(no)
            | Action::Edit(no, _)
            | Action::Delete(no)
            | Action::React(no)
            | Action::Unreact(no, _) => self.messages.get(no).map(|it| it.chat),
            _ => None,
        }
    }

    /// A write whose sender has seen up to this message. If later ones exist, it counts as `dm:read` of that one.
    pub(super) fn see(&mut self, actor: Actor, action: &Action, no: No) -> Option<()> {
        let chat = self.messages.get(&no).filter(|it| it.at == no && self.shows(actor.user, it))?.chat;
        defined(!actor.is_backend && self.chat_written(action) == Some(chat))?;
        let has_later = |at: No| self.messages_in(chat).any(|(_, it)| it.at > at && !it.is_shadowed && !it.is_silent);
        let keeps_unread = has_later(no);
        // The manual does not say which counts if the user has read more than the request says.
        defined(keeps_unread == has_later(no.max(self.chats[&chat].marks(actor.user)?.read)))?;
        self.keeps_unread = keeps_unread;
        if keeps_unread { self.read(actor, no) } else { Some(()) }
    }

    pub(super) fn draft(&mut self, actor: Actor, chat: Chat) -> Option<()> {
        defined(!self.is_former_follower(chat, actor.user))?;
        if !self.chats.get(&chat)?.former_members.contains_key(&actor.user) {
            self.enter_own_row(actor, chat)?;
        }
        if self.exists(chat) {
            let text = self.text_of(actor.user);
            self.chats.get_mut(&chat)?.texts.insert(text);
            self.account(actor.user).drafts.insert(chat, text);
        }
        Some(())
    }

    pub(super) fn mute(&mut self, user: User, chat: Chat, until: Option<Time>) -> Option<()> {
        defined(self.has_row(chat, user))?;
        self.account(user).muted.remove(&chat);
        self.account(user).muted.extend(until.map(|_| chat));
        self.future(until)
    }

    /// Commits what was scheduled or held, with the rights that its sender has now.
    pub(super) fn commit_later(&mut self, mut writing: Writing) -> Option<()> {
        writing.actor.is_on_behalf = true;
        self.commit(&writing)?;
        self.objections.remove("rate_limited");
        let is_barred = self.objections.remove("sanctioned");
        self.refuse_if(is_barred || self.accounts[&writing.actor.user].is_disabled, "forbidden");
        Some(())
    }

    /// A message that the actor wants to change or refer to.
    pub(super) fn target(&mut self, actor: Actor, no: No) -> Option<Message> {
        let message = self.messages.get(&no)?.clone();
        defined(actor.is_backend || !self.is_only_on_page(actor.user, &message))?;
        self.refuse_if(!self.reaches(actor, &message) || !message.is_live(), "not_found");
        Some(message)
    }

    fn reaches(&self, actor: Actor, message: &Message) -> bool {
        actor.is_backend || self.may_read(actor.user, message)
    }

    pub(super) fn is_own(&self, user: User, message: &Message) -> bool {
        message.actor.user == user || self.accounts[&user].former.contains(&message.actor.user)
    }
}
