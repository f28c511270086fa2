//! Dispatches keys according to what is on screen.

mod list;
mod message;
mod overlay;
mod thread;
mod writing;

use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyEventKind, KeyModifiers};

use super::{App, Effect, Focus, Overlay, Search};
use crate::view;

/// The reactions that have a single-key shortcut.
pub const QUICK_REACTIONS: [&str; 6] = ["👍", "👎", "😂", "😮", "😢", "🎉"];

impl App {
    pub(super) fn pressed(&mut self, key: KeyEvent, effects: &mut Vec<Effect>) {
        if key.kind == KeyEventKind::Release {
            return;
        }
        let is_ctrl = key.modifiers.contains(KeyModifiers::CONTROL);
        let is_alt = key.modifiers.contains(KeyModifiers::ALT);
        match key.code {
            KeyCode::Char('c' | 'q') if is_ctrl => return self.quit(effects),
            KeyCode::Char('f') if is_ctrl && !self.shows_backup() => return self.search(String::new(), effects),
            KeyCode::Char('l') if is_ctrl => return effects.push(Effect::Redraw),
            KeyCode::F(1) if !self.shows_backup() => return self.help(),
            _ => {}
        }
        if self.overlay.is_some() {
            return self.pressed_in_overlay(key, effects);
        }
        match key.code {
            KeyCode::Up if is_alt => return self.go_to_neighbour(-1, effects),
            KeyCode::Down if is_alt => return self.go_to_neighbour(1, effects),
            KeyCode::Char('p') if is_ctrl => return self.go_to_neighbour(-1, effects),
            KeyCode::Char('n') if is_ctrl => return self.go_to_neighbour(1, effects),
            _ => {}
        }
        match (self.focus, &self.thread) {
            (Focus::Thread, Some(thread)) if thread.confirms => self.pressed_in_question(key, effects),
            (Focus::Thread, Some(thread)) if thread.selected.is_some() => self.pressed_in_selection(key, effects),
            (Focus::Thread, Some(_)) => self.pressed_in_thread(key, effects),
            _ => self.pressed_in_list(key, effects),
        }
    }

    pub(super) fn pasted(&mut self, text: &str, effects: &mut Vec<Effect>) {
        match (&mut self.overlay, &mut self.thread) {
            (Some(Overlay::Search(_) | Overlay::Prompt(_)), _) => {
                if let Some(Overlay::Search(Search { words: line, .. }) | Overlay::Prompt(line)) = &mut self.overlay {
                    line.insert(&view::text::one_line(text));
                }
                self.search_again(effects);
            }
            (None, Some(thread)) if self.focus == Focus::Thread => {
                (thread.selected, thread.confirms) = (None, false);
                thread.composer.insert(text);
                effects.extend(thread.typing(self.now_ms));
            }
            _ => {}
        }
    }
}
