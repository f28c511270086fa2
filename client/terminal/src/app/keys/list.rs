//! Key bindings in the conversation list.

use ratatui::crossterm::event::{KeyCode, KeyEvent};

use crate::{
    app::{App, Effect, Focus},
    view,
};

impl App {
    pub(super) fn pressed_in_list(&mut self, key: KeyEvent, effects: &mut Vec<Effect>) {
        let page = isize::try_from(view::Panes::of(self).list_items()).unwrap_or(1).max(1);
        match key.code {
            KeyCode::Up | KeyCode::Char('k') => self.conversations.go(-1),
            KeyCode::Down | KeyCode::Char('j') => self.conversations.go(1),
            KeyCode::PageUp => self.conversations.go(-page),
            KeyCode::PageDown => self.conversations.go(page),
            KeyCode::Home => self.conversations.go(isize::MIN / 2),
            KeyCode::End => self.conversations.go(isize::MAX / 2),
            KeyCode::Enter | KeyCode::Right => self.open_selected(effects),
            KeyCode::Tab if self.thread.is_some() => self.focus = Focus::Thread,
            KeyCode::Esc if self.thread.is_some() && self.has_two_panes() => self.focus = Focus::Thread,
            KeyCode::Char('/') => self.prompt("/"),
            KeyCode::Char('n') => self.prompt("/dm "),
            KeyCode::Char('g') => self.prompt("/group "),
            KeyCode::Char('?') => self.help(),
            KeyCode::Char('q') => self.quit(effects),
            _ => {}
        }
    }

    fn open_selected(&mut self, effects: &mut Vec<Effect>) {
        if let Some((id, peer)) = self.conversations.selected().map(|item| (item.id, item.peer)) {
            self.open(id, peer, None, effects);
        }
    }

    pub(super) fn go_to_neighbour(&mut self, lines: isize, effects: &mut Vec<Effect>) {
        if let Some(thread) = &self.thread {
            self.conversations.cursor = Some(thread.id);
        }
        self.conversations.go(lines);
        self.open_selected(effects);
    }
}
