//! Key bindings in overlays.

use ratatui::crossterm::event::{KeyCode, KeyEvent};

use super::writing::{complete, write};
use crate::app::{App, Backup, Composer, Effect, Overlay, Search};

impl App {
    pub(super) fn pressed_in_overlay(&mut self, key: KeyEvent, effects: &mut Vec<Effect>) {
        let Some(overlay) = &mut self.overlay else { return };
        match (overlay, key.code) {
            (overlay, KeyCode::Esc) => {
                if let Overlay::Backup(Backup::Created { recovery_key }) = overlay {
                    effects.push(Effect::ConfirmKey(recovery_key.clone()));
                }
                self.overlay = None;
            }
            (Overlay::Help { scroll } | Overlay::Text { scroll, .. }, code) => match code {
                KeyCode::Up | KeyCode::Char('k') => *scroll = scroll.saturating_sub(1),
                KeyCode::Down | KeyCode::Char('j' | ' ') => *scroll += 1,
                KeyCode::PageUp => *scroll = scroll.saturating_sub(10),
                KeyCode::PageDown => *scroll += 10,
                _ => self.overlay = None,
            },
            (Overlay::Identity { .. }, code) => self.pressed_in_identity(code, effects),
            (Overlay::Backup(_), code) => self.pressed_in_backup(code, effects),
            (Overlay::Prompt(_), KeyCode::Enter) => self.submit_prompt(effects),
            (Overlay::Prompt(line), KeyCode::Tab) => drop(complete(line)),
            (Overlay::Prompt(line), KeyCode::Backspace) if line.text().len() <= 1 => self.overlay = None,
            (Overlay::Prompt(line), _) => write(line, key),
            (Overlay::Search(search), KeyCode::Up) => search.go(-1),
            (Overlay::Search(search), KeyCode::Down | KeyCode::Tab) => search.go(1),
            (Overlay::Search(search), KeyCode::PageUp) => search.go(-10),
            (Overlay::Search(search), KeyCode::PageDown) => search.go(10),
            (Overlay::Search(_), KeyCode::Enter) => self.open_hit(effects),
            (Overlay::Search(search), _) => {
                write(&mut search.words, key);
                self.search_again(effects);
            }
        }
    }

    pub(in crate::app) fn help(&mut self) {
        self.overlay = Some(Overlay::Help { scroll: 0 });
    }

    pub(super) fn prompt(&mut self, text: &str) {
        self.overlay = Some(Overlay::Prompt(Composer::with(text.to_owned())));
    }

    pub(in crate::app) fn search(&mut self, words: String, effects: &mut Vec<Effect>) {
        self.stop_typing(effects);
        self.overlay = Some(Overlay::Search(Search { words: Composer::with(words), ..Search::default() }));
        self.search_again(effects);
    }

    pub(super) fn search_again(&mut self, effects: &mut Vec<Effect>) {
        let Some(Overlay::Search(search)) = &mut self.overlay else { return };
        if search.words.text().trim().is_empty() {
            (search.hits, search.answered) = (Vec::new(), None);
        } else {
            effects.push(Effect::Search(search.words.text().to_owned()));
        }
    }

    fn open_hit(&mut self, effects: &mut Vec<Effect>) {
        let Some(Overlay::Search(search)) = &self.overlay else { return };
        let Some(message) = search.hits.get(search.place).map(|hit| hit.message.clone()) else { return };
        self.overlay = None;
        let peer = self.conversations.find(message.conversation).and_then(|item| item.peer);
        self.open(message.conversation, peer, message.seq, effects);
    }
}
