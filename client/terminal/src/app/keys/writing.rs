//! Key bindings in text inputs: messages, commands and searches.

use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use crate::app::{
    COMMANDS, Composer,
    composer::{Direction, Reach},
    matching,
};

/// Handles the editing and cursor keys that all text inputs share.
pub fn write(composer: &mut Composer, key: KeyEvent) {
    let is_ctrl = key.modifiers.contains(KeyModifiers::CONTROL);
    let is_alt = key.modifiers.contains(KeyModifiers::ALT);
    let by_word = if is_ctrl || is_alt { Reach::Word } else { Reach::Character };
    match key.code {
        KeyCode::Left => composer.go(Direction::Back, by_word),
        KeyCode::Right => composer.go(Direction::Forward, by_word),
        KeyCode::Home => composer.go(Direction::Back, Reach::Line),
        KeyCode::End => composer.go(Direction::Forward, Reach::Line),
        KeyCode::Backspace => composer.delete(Direction::Back, by_word),
        KeyCode::Delete => composer.delete(Direction::Forward, by_word),
        KeyCode::Char('a') if is_ctrl => composer.go(Direction::Back, Reach::Line),
        KeyCode::Char('e') if is_ctrl => composer.go(Direction::Forward, Reach::Line),
        KeyCode::Char('b') if is_alt => composer.go(Direction::Back, Reach::Word),
        KeyCode::Char('f') if is_alt => composer.go(Direction::Forward, Reach::Word),
        KeyCode::Char('d') if is_alt => composer.delete(Direction::Forward, Reach::Word),
        KeyCode::Char('d') if is_ctrl => composer.delete(Direction::Forward, Reach::Character),
        KeyCode::Char('w') if is_ctrl => composer.delete(Direction::Back, Reach::Word),
        KeyCode::Char('u') if is_ctrl => composer.delete(Direction::Back, Reach::Line),
        KeyCode::Char('k') if is_ctrl => composer.delete(Direction::Forward, Reach::Line),
        KeyCode::Char('h') if is_ctrl => composer.delete(Direction::Back, Reach::Character),
        KeyCode::Char(letter) if !is_ctrl && !is_alt => composer.insert(letter.encode_utf8(&mut [0; 4])),
        _ => {}
    }
}

/// Completes a command's name as far as it is unambiguous. Returns false if the input is not a command.
pub fn complete(composer: &mut Composer) -> bool {
    let typed = composer.text().to_owned();
    let Some(name) = typed.strip_prefix('/').filter(|rest| !rest.contains(' ')) else {
        return typed.starts_with('/');
    };
    let fitting = matching(&typed);
    let Some(first) = fitting.first() else { return true };
    let shared = fitting.iter().fold(first.name.len(), |shared, entry| {
        shared.min(first.name.bytes().zip(entry.name.bytes()).take_while(|(a, b)| a == b).count())
    });
    if fitting.len() == 1 || COMMANDS.iter().any(|entry| entry.name == name) {
        let name = if fitting.len() == 1 { first.name } else { name };
        *composer = Composer::with(format!("/{name} "));
    } else {
        *composer = Composer::with(format!("/{}", &first.name[..shared]));
    }
    true
}
