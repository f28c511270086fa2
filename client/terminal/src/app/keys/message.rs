//! Key bindings on a selected message.

use ratatui::crossterm::event::{KeyCode, KeyEvent};
use tertulia_client::Message;

use super::QUICK_REACTIONS;
use crate::app::{App, Effect, FailedItem, Focus, Thread, composer::Direction, thread::is_failed};

impl App {
    pub(super) fn pressed_in_selection(&mut self, key: KeyEvent, effects: &mut Vec<Effect>) {
        let Some(message) = self.thread.as_ref().and_then(Thread::selected).cloned() else { return };
        let Some(thread) = &mut self.thread else { return };
        match key.code {
            KeyCode::Up | KeyCode::Char('k') => self.select(-1, effects),
            KeyCode::Down | KeyCode::Char('j') => self.select(1, effects),
            KeyCode::PageUp => self.turn_page(Direction::Back, effects),
            KeyCode::PageDown => self.turn_page(Direction::Forward, effects),
            KeyCode::Esc | KeyCode::Char('q') => thread.selected = None,
            KeyCode::Enter | KeyCode::Char('r') if message.event_id.is_some() => thread.reply(message.id),
            KeyCode::Char('e') => self.begin_edit(&message),
            KeyCode::Char('d') if message.event_id.is_some() => thread.confirms = true,
            KeyCode::Char('+') => thread.react_to(message.id),
            KeyCode::Char(digit @ '1'..='6') => {
                let emoji = QUICK_REACTIONS[digit as usize - '1' as usize];
                self.react(&message, emoji, effects);
            }
            KeyCode::Char('t') => self.retry(&message, effects),
            KeyCode::Char('w') => self.withdraw(&message, effects),
            KeyCode::Char('?') => self.help(),
            KeyCode::Tab => self.focus = Focus::List,
            _ => {}
        }
    }

    pub(super) fn pressed_in_question(&mut self, key: KeyEvent, effects: &mut Vec<Effect>) {
        let Some(thread) = &mut self.thread else { return };
        thread.confirms = false;
        if let (KeyCode::Char('y' | 'd' | 'Y'), Some(id)) = (key.code, thread.selected) {
            thread.selected = None;
            effects.push(Effect::Delete(id));
        }
    }

    pub(in crate::app) fn begin_edit(&mut self, message: &Message) {
        let is_mine = message.sender == self.me;
        match (&message.content.text, &mut self.thread) {
            (Some(text), Some(thread)) if is_mine && message.event_id.is_some() => {
                thread.edit(message.id, text.clone())
            }
            _ if !is_mine => self.show_error("only your own messages can be edited"),
            _ => self.show_error("a message can be edited once it is sent"),
        }
    }

    /// Returns the message if it failed, or else a failed change to it.
    pub(in crate::app) fn refused(&self, message: &Message) -> Option<FailedItem> {
        if is_failed(message) {
            return Some(FailedItem::Message(message.id));
        }
        let failed = self.thread.as_ref()?.failed.iter().rev();
        let mut of_it = failed.filter(|failed| failed.target.is_some() && failed.target == message.event_id);
        of_it.next().map(|failed| FailedItem::Command(failed.order))
    }

    fn retry(&mut self, message: &Message, effects: &mut Vec<Effect>) {
        match self.refused(message) {
            Some(what) => effects.push(Effect::Retry(what)),
            None => self.show_error("this message has no failed changes"),
        }
    }

    fn withdraw(&mut self, message: &Message, effects: &mut Vec<Effect>) {
        match self.refused(message) {
            Some(what) => effects.push(Effect::Withdraw(what)),
            None if message.seq.is_none() && !message.content.attachments.is_empty() => {
                effects.push(Effect::Withdraw(FailedItem::Message(message.id)));
            }
            None => self.show_error("this message has no failed changes"),
        }
    }
}
