//! Timers, retention, and what becomes of files.

use super::{Fate, GROUPS_KEEP_MESSAGES, Message, Model};
use crate::steps::{Chat, No, Timer};

impl Model {
    /// Lets time pass, and returns the messages that go.
    pub fn expire(&mut self) -> Vec<No> {
        let due = self.select(|it| !it.has_expired && (self.has_run_out(it) || self.is_surplus(it)));
        for &no in &due {
            self.empty(no, |it| it.has_expired = true);
            self.chats.values_mut().for_each(|it| it.pins.retain(|pin| *pin != no));
        }
        due
    }

    fn has_run_out(&self, message: &Message) -> bool {
        let chat = &self.chats[&message.chat];
        let is_read = || {
            chat.members.iter().all(|(user, it)| *user == message.actor.user || it.marked.max(it.since) >= message.at)
        };
        message.timer.is_some_and(|timer| match timer {
            Timer::Sending => true,
            Timer::Reading => chat.is_large || is_read(),
            Timer::HalfAnHour => message.at < self.waited_at,
        })
    }

    pub(super) fn is_surplus(&self, message: &Message) -> bool {
        let newest = self.chats[&message.chat].messages;
        self.messages_kept(message.chat).is_some_and(|kept| newest > kept && message.message_no <= newest - kept)
    }

    fn messages_kept(&self, chat: Chat) -> Option<u64> {
        let configured = if chat.is_direct() { 0 } else { GROUPS_KEEP_MESSAGES };
        [configured, self.chats[&chat].settings.keep_messages].into_iter().filter(|count| *count > 0).min()
    }

    /// Whether history may begin after this message. An empty message can go together with a later one.
    pub(super) fn may_have_expired(&self, message: &Message) -> bool {
        let goes = |it: &Message| it.has_expired || it.is_deleted && it.timer.is_some();
        !message.is_live() && self.messages_in(message.chat).any(|(_, it)| it.at >= message.at && goes(it))
    }

    pub(super) fn empty(&mut self, no: No, how: impl FnOnce(&mut Message)) {
        let before = self.messages[&no].clone();
        self.messages.entry(no).and_modify(how);
        if before.is_live() {
            self.release_files(before.edits.iter().filter_map(|it| it.body.file).chain(before.body.file));
        }
    }

    /// The message no longer names these files.
    pub(super) fn release_files(&mut self, files: impl IntoIterator<Item = No>) {
        for file in files {
            // A report also has the messages around the reported one, which the model does not follow.
            let fate = if self.is_named(file) || !self.reports.is_empty() { Fate::StaysWhileNamed } else { Fate::Gone };
            self.files.entry(file).and_modify(|it| it.fate = it.fate.max(fate));
        }
    }

    pub(super) fn is_named(&self, file: No) -> bool {
        let sent = self.messages.values().filter(|it| it.is_live()).map(|it| &it.body);
        let held = self.reports.values().filter(|it| it.is_open).filter_map(|it| it.held.as_ref());
        let waiting = self.scheduled.values().map(|it| &it.writing).chain(held).map(|it| &it.body);
        sent.chain(waiting).any(|body| body.file == Some(file))
    }

    /// Whether the file must be there.
    pub(super) fn has_file(&self, file: No) -> bool {
        self.files[&file].fate != Fate::Gone && self.is_named(file)
    }
}
