//! Scheduled messages, and what an hour brings.

use std::collections::BTreeSet;

use super::{Actor, Model, Scheduled, Writing, defined};
use crate::steps::{List, No, Penalty, Time};

impl Model {
    pub(super) fn schedule(&mut self, writing: Writing, time: Time) -> Option<()> {
        let Writing { actor, chat, .. } = writing;
        if !self.begins(actor, chat) {
            self.enter_own_row(actor, chat)?;
            defined(!self.has_merged_user(chat))?;
        }
        self.mind_sanctions(actor, chat);
        self.refuse_if(matches!(writing.list, Some(List::Hold | List::Refuse)), "refused");
        self.scheduled.insert(self.now, Scheduled { writing, has_failed: false, is_due_soon: time == Time::Soon });
        self.future(Some(time))?;
        self.has_one_order()
    }

    pub(super) fn cancel(&mut self, actor: Actor, no: No) -> Option<()> {
        let sender = self.scheduled.remove(&no)?.writing.actor.user;
        self.refuse_if(sender != actor.user, "not_found");
        Some(())
    }

    pub(super) fn send_scheduled(&mut self, no: No) -> Option<()> {
        let (mut sent, mut writing) = (self.clone(), self.scheduled.get(&no)?.writing.clone());
        sent.scheduled.remove(&no);
        let continued = self.continuation(writing.chat);
        if continued != writing.chat && self.is_deleted(writing.chat) {
            let sender = &self.accounts[&writing.actor.user];
            self.refuse_if(sender.is_disabled || sender.penalty(writing.chat) >= Some(Penalty::Write), "forbidden");
            self.objections.insert("not_found");
            return Some(());
        }
        if continued != writing.chat {
            defined(!writing.body.is_encrypted && self.exists(writing.chat))?;
            (writing.chat, writing.thread) = (continued, None);
            if writing.if_last_message_no.is_some() {
                self.objections.insert("conflict");
                return Some(());
            }
        }
        sent.commit_later(writing)?;
        if !self.is_held_back(no) {
            *self = sent;
            return Some(());
        }
        // The manual does not say whether another refusal comes before the wait.
        defined(sent.objections.is_empty())?;
        let waiting = self.scheduled.get_mut(&no)?;
        (waiting.has_failed, waiting.is_due_soon) = (false, true);
        self.has_one_order()
    }

    /// Whether the scheduled message would have to wait for slow mode.
    pub fn is_held_back(&self, no: No) -> bool {
        let Writing { actor, chat, .. } = self.scheduled[&no].writing;
        self.exists(chat) && self.is_slowed(actor, chat)
    }

    pub fn due_soon(&self) -> Vec<No> {
        self.scheduled.iter().filter(|(_, it)| it.is_due_soon && !it.has_failed).map(|(no, _)| *no).collect()
    }

    /// Slow mode's waits, long timers and short grants end, and what was scheduled for that hour is sent or fails.
    pub(super) fn wait(&mut self) -> Option<()> {
        self.has_one_order()?;
        self.waited_at = self.now;
        self.end_short_grants();
        for no in self.due_soon() {
            // It would race with the timer of its thread's first message.
            let first = self.scheduled[&no].writing.thread.and_then(|first| self.messages.get(&first));
            defined(first.is_none_or(|it| it.timer.is_none()))?;
            let mut sent = self.clone();
            sent.send_scheduled(no)?;
            if sent.objections.is_empty() {
                *self = sent;
            } else {
                self.scheduled.get_mut(&no)?.has_failed = true;
            }
        }
        Some(())
    }

    /// Two messages that come due together in one conversation can be sent in either order.
    fn has_one_order(&self) -> Option<()> {
        let mut chats = BTreeSet::new();
        defined(self.due_soon().iter().all(|no| chats.insert(self.continuation(self.scheduled[no].writing.chat))))
    }
}
