//! Decisions and retries. Each is an edit by a member that repeats the answer.

use super::{Actor, Edit, Message, Model, defined};
use crate::{
    facts::AnswerState,
    steps::{No, Role, User},
};

impl Model {
    pub(super) fn approve(&mut self, actor: Actor, no: No) -> Option<()> {
        let before = self.messages.get(&no)?.body.answer.unwrap_or_default();
        let is_own =
            |user| user == actor.user || !actor.is_backend && self.accounts[&actor.user].former.contains(&user);
        self.refuse_if(before.approver.is_some_and(|user| !is_own(user)), "forbidden");
        self.refuse_if(before.approver.is_none(), "not_found");
        self.refuse_if(before.approved_by.is_some(), "conflict");
        let is_overtaken = self.is_overtaken(no)?;
        self.refuse_if(is_overtaken, "forbidden");
        self.respond(actor, no, Role::Member, AnswerState { approved_by: Some(actor.user), ..before })
    }

    pub(super) fn retry_answer(&mut self, actor: Actor, no: No) -> Option<()> {
        let message = self.messages.get(&no)?;
        let (before, lowest) = (message.body.answer.unwrap_or_default(), self.chats[&message.chat].settings.who_writes);
        let is_open = before.approver.is_some() && before.approved_by.is_none() && !self.is_overtaken(no)?;
        self.refuse_if(is_open, "forbidden");
        self.respond(actor, no, lowest, AnswerState { retried_by: Some(actor.user), ..before })
    }

    /// Whether the asker has ended the answer's undecided request. An answer here covers nothing after its question.
    fn is_overtaken(&self, no: No) -> Option<bool> {
        let answer = &self.messages[&no];
        let Some(approver) = answer.body.answer.filter(|it| it.approved_by.is_none()).and_then(|it| it.approver) else {
            return Some(false);
        };
        let question = self.messages.get(&answer.question?)?;
        let asker = question.actor.user;
        let is_later = |it: &Message| it.actor.user == asker && it.at > question.at && it.thread == question.thread;
        let later = Vec::from_iter(self.messages_in(answer.chat).map(|(_, it)| it).filter(|it| is_later(it)));
        defined(question.is_live() && later.iter().all(|it| !self.may_have_expired(it)))?;
        let has_edited = asker != User::App && question.edits.iter().any(|it| it.by == asker && !it.is_shadowed);
        Some(has_edited || approver == asker && later.iter().any(|it| !it.is_silent && it.question.is_none()))
    }

    /// An erasure deletes what was answered to the user.
    pub(super) fn erase_answers(&mut self, user: User) -> Option<()> {
        let has_parts = |it: &Message| it.body.answer.is_some() || it.edits.iter().any(|it| it.body.answer.is_some());
        for no in self.select(|it| it.is_live() && has_parts(it)) {
            let question = self.messages.get(&self.messages[&no].question?)?;
            if question.actor.user == user {
                // Without the question's row, the asker is not known.
                defined(!self.may_have_expired(question))?;
                self.empty(no, |it| it.is_deleted = true);
            }
        }
        self.messages.values_mut().for_each(|it| it.is_erased |= it.actor.user == user);
        Some(())
    }

    fn respond(&mut self, actor: Actor, no: No, lowest: Role, answer: AnswerState) -> Option<()> {
        let before = self.target(actor, no)?;
        // The manual does not say whether a held edit can still be released afterwards.
        defined(self.reports.values().filter_map(|it| it.held.as_ref()).all(|it| it.edits != Some(no)))?;
        let (role, is_shadowed) = (self.append(actor, before.chat)?, self.mind_sanctions(actor, before.chat));
        self.mind_blocks(actor, before.chat);
        self.mind_bans(actor, before.chat);
        self.refuse_if(role < lowest || is_shadowed || self.chats[&before.chat].is_continued, "forbidden");
        self.refuse_if(before.body.answer.is_none(), "not_found");
        let message = self.messages.get_mut(&no)?;
        message.body.answer = Some(answer);
        message.edits.push(Edit { by: actor.user, body: message.body.clone(), is_shadowed: false });
        self.release_files(before.body.file);
        Some(())
    }
}

impl Edit {
    /// Whether it has this user's own words.
    pub(super) fn is_written_by(&self, user: User) -> bool {
        self.by == user && self.body.answer.is_none()
    }
}

impl Message {
    /// An erasure empties the user's decisions and retries that a later edit has replaced.
    pub(super) fn erase_responses(&mut self, user: User) {
        let newest = self.edits.iter().rposition(|it| !it.is_shadowed).unwrap_or(0);
        self.edits.extract_if(..newest, |it| it.by == user && it.body.answer.is_some()).for_each(drop);
    }
}
