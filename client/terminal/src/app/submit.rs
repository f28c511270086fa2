//! Handles submitted messages and commands.

use tertulia_client::{Message, MessageId, ReactionChange};

use super::{
    App, Composer, Effect, FailedItem, Focus, Intent, Overlay, Scroll,
    command::{Command, Line},
    thread::is_failed,
};

impl App {
    /// Handles Enter in the message input.
    pub(super) fn submit(&mut self, effects: &mut Vec<Effect>) {
        let Some(thread) = &mut self.thread else { return };
        if thread.composer.text().trim().is_empty() {
            return;
        }
        let text = thread.composer.text().to_owned();
        // The text of an edit is never a command, even if it starts with a slash.
        let line = if matches!(thread.intent, Intent::Edit(_)) { Line::Message(text) } else { Line::of(&text) };
        match line {
            Line::Wrong(reason) => self.show_error(reason),
            Line::Message(text) => self.send(text, effects),
            Line::Command(command) => {
                let about = match thread.intent {
                    Intent::Reply(id) | Intent::React(id) | Intent::Edit(id) => Some(id),
                    Intent::New => None,
                };
                thread.composer = Composer::default();
                if matches!(thread.intent, Intent::React(_)) {
                    thread.forget_intent();
                }
                self.stop_typing(effects);
                self.run_command(command, about, effects);
            }
        }
    }

    pub(super) fn submit_prompt(&mut self, effects: &mut Vec<Effect>) {
        let Some(Overlay::Prompt(line)) = &self.overlay else { return };
        match Line::of(line.text()) {
            Line::Command(command) => {
                self.overlay = None;
                self.run_command(command, None, effects);
            }
            Line::Wrong(reason) => self.show_error(reason),
            Line::Message(_) => self.overlay = None,
        }
    }

    fn send(&mut self, text: String, effects: &mut Vec<Effect>) {
        let Some(thread) = &mut self.thread else { return };
        if thread.summary.as_ref().is_some_and(|summary| !summary.is_member) {
            return self.show_error("you are not in this group any more");
        }
        if let Some(closed) = thread.closed() {
            return self.show_error(closed);
        }
        match thread.intent {
            Intent::Edit(message) => {
                effects.push(Effect::Edit { message, text });
                thread.forget_intent();
            }
            intent => {
                let reply_to = match intent {
                    Intent::Reply(id) => thread.message(id).and_then(|message| message.event_id),
                    _ => None,
                };
                let (conversation, peer) = (thread.id, thread.peer);
                effects.push(Effect::Send { conversation, peer, text, reply_to });
                (thread.composer, thread.intent) = (Composer::default(), Intent::New);
                // Sending keeps the user's place among unread messages.
                if thread.scroll == Scroll::Bottom || thread.summary.as_ref().is_none_or(|it| it.unread == 0) {
                    (thread.scroll, thread.new_from) = (Scroll::Bottom, None);
                }
                effects.extend(thread.keep_draft());
            }
        }
        self.stop_typing(effects);
    }

    /// Runs a slash command. `about` is the message that it was typed for.
    fn run_command(&mut self, command: Command, about: Option<MessageId>, effects: &mut Vec<Effect>) {
        match command {
            Command::Direct(name) => effects.push(Effect::Direct(name)),
            Command::Group { name, members } => effects.push(Effect::Group { name, members }),
            Command::Search(words) => self.search(words, effects),
            Command::Join(link) => effects.push(Effect::Join(link)),
            Command::Privacy(who) => effects.push(Effect::Privacy(who)),
            Command::Lookup(lookup) => effects.push(Effect::Lookup(lookup)),
            Command::ConversationCommand(action) => {
                let Some(thread) = &mut self.thread else { return self.show_error("open a conversation first") };
                let message = about.or_else(|| thread.newest(|message| message.event_id.is_some()).map(|it| it.id));
                thread.forget_intent();
                effects.push(Effect::ConversationCommand { conversation: thread.id, message, action });
            }
            Command::Help => self.help(),
            Command::Quit => self.quit(effects),
            Command::Blocked => effects.push(Effect::Blocked),
            Command::Block(name) => self.block(name, true, effects),
            Command::Unblock(name) => self.block(name, false, effects),
            Command::Encrypt { encrypts } => self.encrypt(encrypts, effects),
            Command::Verify(name) => self.identify(name, effects),
            Command::Backup => effects.push(Effect::LookForBackup),
            Command::Restore(key) => {
                self.show_notice("the backup is being read …");
                effects.push(Effect::Restore(key));
            }
            Command::Add(_) | Command::Remove(_) | Command::Rename(_) | Command::Leave | Command::Members => {
                self.run_group_command(command, effects);
            }
            Command::Edit(_) | Command::Delete | Command::React(_) | Command::Retry | Command::Withdraw => {
                self.run_message_command(command, about, effects);
            }
        }
    }

    fn block(&mut self, name: Option<String>, blocks: bool, effects: &mut Vec<Effect>) {
        let peer = self.thread.as_ref().and_then(|thread| thread.peer);
        match (name, peer) {
            (Some(name), _) => effects.push(Effect::BlockNamed { name, blocks }),
            (None, Some(user)) => effects.push(Effect::Block { user, blocks }),
            (None, None) => self.show_error("usage: /block NAME"),
        }
    }

    fn run_group_command(&mut self, command: Command, effects: &mut Vec<Effect>) {
        let Some(conversation) = self.thread.as_ref().filter(|thread| thread.is_group()).map(|thread| thread.id) else {
            return self.show_error("open a group first");
        };
        effects.push(match command {
            Command::Add(members) => Effect::Add { conversation, members },
            Command::Remove(members) => Effect::Remove { conversation, members },
            Command::Rename(name) => Effect::Rename { conversation, name },
            Command::Leave => Effect::Leave(conversation),
            _ => Effect::Members(conversation),
        });
    }

    fn run_message_command(&mut self, command: Command, about: Option<MessageId>, effects: &mut Vec<Effect>) {
        let me = self.me;
        let Some(thread) = &self.thread else { return self.show_error("open a conversation first") };
        let of = |matches: &dyn Fn(&Message) -> bool| {
            about.and_then(|id| thread.message(id)).or_else(|| thread.newest(matches)).cloned()
        };
        let is_mine = |message: &Message| message.sender == me && message.event_id.is_some();
        match command {
            Command::Edit(text) => match (of(&is_mine), text) {
                (Some(message), Some(text)) if message.sender == me => {
                    effects.push(Effect::Edit { message: message.id, text });
                }
                (Some(message), _) => self.begin_edit(&message),
                (None, _) => self.show_error("you have sent no messages here yet"),
            },
            Command::Delete => match (of(&is_mine), &mut self.thread) {
                (Some(message), Some(thread)) => {
                    (thread.selected, thread.confirms) = (Some(message.id), true);
                    self.focus = Focus::Thread;
                    self.show_selected();
                }
                _ => self.show_error("you have sent no messages here yet"),
            },
            Command::React(emoji) => match of(&|message| message.event_id.is_some()) {
                Some(message) => self.react(&message, &emoji, effects),
                None => self.show_error("there is no message to react to"),
            },
            command => {
                let refused = of(&is_failed).and_then(|message| self.refused(&message));
                let last = thread.failed.last().map(|failed| FailedItem::Command(failed.order));
                match (refused.or(last), command) {
                    (Some(what), Command::Retry) => effects.push(Effect::Retry(what)),
                    (Some(what), _) => effects.push(Effect::Withdraw(what)),
                    (None, _) => self.show_error("nothing was refused here"),
                }
            }
        }
    }

    /// Adds a reaction, or takes one's own back.
    pub(super) fn react(&mut self, message: &Message, emoji: &str, effects: &mut Vec<Effect>) {
        if message.event_id.is_none() {
            return self.show_error("the message is not sent yet");
        }
        let has_mine = message.reactions.iter().any(|it| it.emoji == emoji && it.mine);
        let change = if has_mine { ReactionChange::Remove } else { ReactionChange::Add };
        effects.push(Effect::React { message: message.id, emoji: emoji.to_owned(), change });
    }
}
