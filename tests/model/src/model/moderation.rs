//! Sanctions, word lists, reports and removals.

use super::{Actor, Model, Report, Sanction, Writing, defined};
use crate::{
    canary::Canary,
    steps::{Action, Chat, List, No, Penalty, Time, User},
};

impl Model {
    pub(super) fn penalty(&self, actor: Actor, chat: Chat) -> Option<Penalty> {
        self.accounts[&actor.user].penalty(chat).filter(|_| actor.user != User::App)
    }

    pub fn is_in_shadow(&self, user: User, chat: Chat) -> bool {
        self.accounts[&user].penalty(chat) == Some(Penalty::Shadow)
    }

    /// Refuses an actor who may not write. Returns whether the actor is shadowed.
    pub(super) fn mind_sanctions(&mut self, actor: Actor, chat: Chat) -> bool {
        let penalty = self.penalty(actor, chat);
        self.refuse_if(penalty >= Some(Penalty::Write), "sanctioned");
        penalty == Some(Penalty::Shadow)
    }

    pub(super) fn sanction(&mut self, user: User, sanction: Sanction, until: Option<Time>) -> Option<()> {
        defined(!self.accounts[&user].is_erased)?;
        if let Some(chat) = sanction.chat {
            defined(
                !self.chats.get(&chat)?.is_continued
                    && (self.member(chat, user).is_some() || self.is_viewer(chat, user)),
            )?;
            self.refuse_if(sanction.penalty == Penalty::SignIn, "bad_request");
        }
        self.refuse_if(self.accounts[&user].merged_into.is_some(), "conflict");
        let reason = self.text_of(user);
        self.account(user).sanctions.insert(reason, sanction);
        self.future(until)
    }

    pub(super) fn screen(&mut self, writing: &Writing) {
        self.refuse_if(writing.list == Some(List::Refuse), "refused");
        let is_shadowed = self.penalty(writing.actor, writing.chat) == Some(Penalty::Shadow);
        self.refuse_if(writing.list == Some(List::Hold) && !is_shadowed, "held");
    }

    pub(super) fn hold(&mut self, actor: Actor, action: &Action) -> Option<()> {
        let writing = self.compose(actor, action)?;
        self.take_evidence(actor.user, writing.chat);
        self.evidence.extend(writing.body.canaries().map(|it| (it, actor.user)));
        let report = Report { about: actor.user, file: writing.body.file, held: Some(writing), is_open: true };
        self.reports.insert(self.now, report);
        Some(())
    }

    pub(super) fn release(&mut self, no: No) -> Option<()> {
        self.reports.get(&no)?.held.clone().map_or(Some(()), |writing| self.commit_later(writing))
    }

    /// Clearing a history takes nothing from what a user can report.
    pub(super) fn report(&mut self, actor: Actor, no: No) -> Option<()> {
        let chat = self.messages.get(&no)?.chat;
        let cleared = std::mem::take(&mut self.chats.get_mut(&chat)?.cleared);
        let filed = self.file_report(actor, no);
        self.chats.get_mut(&chat)?.cleared = cleared;
        filed
    }

    fn file_report(&mut self, actor: Actor, no: No) -> Option<()> {
        let message = self.target(actor, no).filter(|it| it.is_live())?;
        let (about, chat) = (message.actor.user, message.chat);
        let has_left = !self.is_viewer(chat, actor.user)
            && (self.chats[&chat].former_members.contains_key(&actor.user)
                || self.is_former_follower(chat, actor.user));
        // The model does not remember what a former member could read.
        defined(about != User::App && !has_left && !(message.is_shadowed && about == actor.user))?;
        self.refuse_if(about == actor.user, "bad_request");
        self.take_evidence(actor.user, message.chat);
        let comment = self.text_of(actor.user);
        self.reports.insert(comment, Report { about, file: message.body.file, held: None, is_open: true });
        Some(())
    }

    fn take_evidence(&mut self, reader: User, chat: Chat) {
        let mut uncleared = self.clone();
        uncleared.chats.values_mut().for_each(|it| it.cleared.clear());
        let read = self.messages_in(chat).filter(|(_, it)| uncleared.shows(reader, it));
        let copies: Vec<_> = read.flat_map(|(_, it)| it.body.canaries().map(|text| (text, it.actor.user))).collect();
        self.evidence.extend(copies);
        self.evidence.extend(self.chats.get(&chat).and_then(|it| it.name).map(|no| (Canary::Text(no), User::App)));
    }

    pub(super) fn remove_messages(&mut self, user: User, only: Option<Chat>, since: Option<Time>) -> Option<()> {
        defined(only.is_none_or(|chat| self.chats.contains_key(&chat)) && since != Some(Time::Tomorrow))?;
        self.refuse_if(since == Some(Time::InSeconds), "bad_request");
        let is_covered = |chat| only.is_none_or(|only| only == chat);
        let (doomed, now) = (self.select(|it| it.actor.user == user && it.is_live() && is_covered(it.chat)), self.now);
        self.account(user).removals.insert(now, doomed.len() as u64);
        doomed.into_iter().for_each(|no| self.empty(no, |it| it.is_deleted = true));
        let covered = self.messages.values_mut().filter(|it| it.is_live() && is_covered(it.chat));
        for reaction in covered.flat_map(|it| it.reactions.values_mut()).filter(|it| it.by == user && !it.is_shadowed) {
            reaction.taken_back_at.get_or_insert(now);
        }
        Some(())
    }
}
