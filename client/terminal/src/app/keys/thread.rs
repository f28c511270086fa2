//! Key bindings in a conversation: writing and scrolling.

use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::writing::{complete, write};
use crate::{
    app::{App, Effect, Focus, Intent, Scroll, Thread, composer::Direction},
    view,
};

/// Rows that stay on screen when a page is turned.
const PAGE_KEEPS: usize = 2;

impl App {
    pub(super) fn pressed_in_thread(&mut self, key: KeyEvent, effects: &mut Vec<Effect>) {
        let is_ctrl = key.modifiers.contains(KeyModifiers::CONTROL);
        let cells = view::Panes::of(self).composer_cells();
        let Some(thread) = &mut self.thread else { return };
        match key.code {
            KeyCode::Enter if key.modifiers.intersects(KeyModifiers::ALT | KeyModifiers::SHIFT) => {
                thread.composer.insert("\n");
            }
            KeyCode::Char('j') if is_ctrl => thread.composer.insert("\n"),
            KeyCode::Enter => return self.submit(effects),
            KeyCode::Esc => return self.step_back(effects),
            KeyCode::Tab => return self.complete_or_leave(),
            KeyCode::BackTab => {
                self.focus = Focus::List;
                return;
            }
            KeyCode::PageUp => return self.turn_page(Direction::Back, effects),
            KeyCode::PageDown => return self.turn_page(Direction::Forward, effects),
            KeyCode::End if is_ctrl => {
                thread.scroll = Scroll::Bottom;
                return effects.push(Effect::MarkAsRead(thread.id));
            }
            KeyCode::Up => {
                if !thread.composer.go_row(Direction::Back, cells) {
                    self.select(-1, effects);
                }
                return;
            }
            KeyCode::Down => {
                thread.composer.go_row(Direction::Forward, cells);
                return;
            }
            _ => write(&mut thread.composer, key),
        }
        let Some(thread) = &mut self.thread else { return };
        effects.extend(thread.typing(self.now_ms));
    }

    /// Cancels an edit, reply or reaction; or else scrolls to the bottom; or else moves the focus to the list.
    fn step_back(&mut self, effects: &mut Vec<Effect>) {
        let Some(thread) = &mut self.thread else { return };
        if thread.intent != Intent::New {
            thread.forget_intent();
            effects.extend(thread.typing(self.now_ms));
        } else if thread.scroll != Scroll::Bottom {
            thread.scroll = Scroll::Bottom;
        } else {
            self.focus = Focus::List;
        }
    }

    /// Completes a partly typed command, or else moves the focus to the list.
    fn complete_or_leave(&mut self) {
        let Some(thread) = &mut self.thread else { return };
        if !complete(&mut thread.composer) {
            self.focus = Focus::List;
        }
    }

    pub(in crate::app) fn stop_typing(&mut self, effects: &mut Vec<Effect>) {
        effects.extend(self.thread.as_mut().and_then(Thread::stop_typing));
    }

    // --- scrolling and selection ---

    pub(super) fn turn_page(&mut self, direction: Direction, effects: &mut Vec<Effect>) {
        let height = view::Panes::of(self).history.height as usize;
        let rows = height.saturating_sub(PAGE_KEEPS).max(1) as isize;
        self.scroll_by(if direction == Direction::Back { -rows } else { rows });
        self.load_at_the_top(effects);
    }

    fn scroll_by(&mut self, lines: isize) {
        let layout = view::history::Layout::of(self);
        let top = layout.top.saturating_add_signed(lines);
        self.scroll_to(&layout, top);
    }

    fn scroll_to(&mut self, layout: &view::history::Layout, top: usize) {
        let Some(thread) = &mut self.thread else { return };
        thread.scroll = layout.scroll_of(top);
    }

    /// Loads older events if the history is scrolled to its top.
    pub(in crate::app) fn load_at_the_top(&mut self, effects: &mut Vec<Effect>) {
        if view::history::Layout::of(self).top == 0 {
            effects.extend(self.thread.as_mut().and_then(Thread::want_older));
        }
    }

    pub(super) fn select(&mut self, lines: isize, effects: &mut Vec<Effect>) {
        let Some(thread) = &mut self.thread else { return };
        if thread.select(lines) {
            self.show_selected();
        } else if lines > 0 {
            (thread.selected, thread.scroll) = (None, Scroll::Bottom);
        } else {
            self.scroll_by(lines);
        }
        self.load_at_the_top(effects);
    }

    pub(in crate::app) fn show_selected(&mut self) {
        let layout = view::history::Layout::of(self);
        let Some(range) = self.thread.as_ref().and_then(|thread| thread.selected).and_then(|id| layout.rows_of(id))
        else {
            return;
        };
        if range.start < layout.top {
            self.scroll_to(&layout, range.start);
        } else if range.end > layout.top + layout.height {
            self.scroll_to(&layout, range.end.saturating_sub(layout.height).min(range.start));
        }
    }
}
