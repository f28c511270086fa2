//! One event of a conversation, as rows.

use ratatui::{
    style::{Modifier, Style},
    text::{Line, Span},
};
use tertulia_client::{ClientEventKind, DecryptState, Message, MessageStatus, UserId};

use super::{ACCENT, BAD, DIM, GOOD, WARNING, markup, name_style, text, time};
use crate::app::{App, Thread};

/// The columns to the left of a message's text.
const INDENT: usize = 3;
/// The columns to the right of the text: a space or [`ENCRYPTED`], the time, a space and the status ticks.
const GUTTER: usize = 9;
/// Marks an encrypted message. It is ASCII, so that every terminal can show it.
pub const ENCRYPTED: &str = "*";
/// Below this many columns, the time goes beside the name.
const NARROW: usize = 44;

pub const fn tick(status: MessageStatus) -> (&'static str, Style) {
    match status {
        MessageStatus::Pending => ("◌", DIM),
        MessageStatus::Sent => ("✓", DIM),
        MessageStatus::Delivered => ("✓✓", DIM),
        MessageStatus::Read => ("✓✓", ACCENT),
        MessageStatus::Failed => ("✗", BAD),
    }
}

/// The placeholder for a deleted, unreadable or missing text.
fn instead(message: &Message) -> Option<&'static str> {
    if message.deleted_at_ms.is_some() {
        return Some(if message.timer.is_some() { "disappeared" } else { "deleted" });
    }
    match (message.decrypt_state, &message.content.text) {
        (_, Some(_)) => None,
        (DecryptState::Waiting, None) => Some("encrypted, not decrypted yet"),
        (DecryptState::KeyMissing, None) if message.before_joining => Some("encrypted before you joined"),
        (DecryptState::KeyMissing, None) => {
            Some("encrypted: its key was requested and has not arrived; for old messages, restore your backup")
        }
        (DecryptState::Failed, None) => Some("encrypted: it cannot be read on this device, or was tampered with"),
        // The user has deleted it, and the server does not know yet.
        (_, None) if message.is_changing && message.content.attachments.is_empty() => Some("deleted"),
        // Only an agent's answer can have neither text nor files.
        (_, None) if message.kind == ClientEventKind::Message && message.content.attachments.is_empty() => {
            Some("an answer without text")
        }
        (_, None) => None,
    }
}

/// A one-line preview for the conversation list.
pub fn in_a_line(message: &Message) -> String {
    let files =
        || message.content.attachments.iter().map(|file| text::one_line(&file.name)).collect::<Vec<_>>().join(", ");
    match (&message.content.text, instead(message)) {
        (Some(words), _) => markup::one_line(words),
        (None, Some(words)) => words.to_owned(),
        (None, None) => files(),
    }
}

/// Whether an event gets its own rows. Edits, deletions and reactions are shown as part of their messages.
pub fn is_shown(message: &Message) -> bool {
    let meets_again = message.kind == ClientEventKind::Joined && message.from_app && message.conversation.is_direct();
    !meets_again
        && !matches!(
            message.kind,
            ClientEventKind::Edit | ClientEventKind::Delete | ClientEventKind::Reaction | ClientEventKind::Unknown
        )
}

/// How a message relates to the previous one, which decides whether it gets a header.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Follows {
    /// It follows a recent message of the same user.
    Closely,
    Apart,
}

pub struct Block<'a> {
    pub app: &'a App,
    pub thread: &'a Thread,
    pub message: &'a Message,
    pub cells: usize,
}

impl Block<'_> {
    pub fn rows(&self, follows: Follows) -> Vec<Line<'static>> {
        if self.message.kind != ClientEventKind::Message {
            return self.event();
        }
        let mut rows = Vec::new();
        if follows == Follows::Apart {
            rows.push(self.name());
        }
        rows.extend(self.quote());
        rows.extend(self.body_rows());
        rows.extend(self.remarks());
        rows.extend(self.reactions());
        rows.extend(self.trouble());
        if self.thread.selected == Some(self.message.id) {
            rows = rows.into_iter().map(selected).collect();
        }
        rows
    }

    fn is_narrow(&self) -> bool {
        self.cells < NARROW
    }

    pub fn text_cells(&self) -> usize {
        let gutter = if self.is_narrow() { 3 } else { GUTTER };
        self.cells.saturating_sub(INDENT + gutter).max(1)
    }

    fn clock(&self) -> String {
        time::clock(self.message.created_at_ms, &self.app.zone)
    }

    fn name(&self) -> Line<'static> {
        let (name, style) = if self.message.sender == self.app.me {
            ("you".to_owned(), Style::new().add_modifier(Modifier::BOLD))
        } else if self.message.from_app {
            // The app's messages get a style of their own, so that no user can imitate them by name.
            (self.who(self.message.sender), ACCENT.add_modifier(Modifier::REVERSED))
        } else {
            (self.app.people.name(self.message.sender), name_style(self.message.sender))
        };
        let name = text::cut(&text::one_line(&name), self.cells.saturating_sub(8));
        let mut spans = vec![Span::raw(" "), Span::styled(name, style)];
        if self.is_narrow() {
            spans.push(Span::styled(format!("  {}", self.clock()), DIM));
        }
        Line::from(spans)
    }

    fn quote(&self) -> Option<Line<'static>> {
        let to = self.message.content.reply_to.or(self.message.thread).filter(|_| instead(self.message).is_none())?;
        let quoted = self.thread.messages.iter().find(|message| message.event_id == Some(to));
        let words = quoted.map_or_else(
            || "an earlier message".to_owned(),
            |quoted| format!("{}: {}", text::one_line(&self.who(quoted.sender)), in_a_line(quoted)),
        );
        Some(Line::styled(format!("   ┃ {}", text::cut(&words, self.text_cells().saturating_sub(2))), DIM))
    }

    /// The line that notes a message's forwarding, thread, replies and pin.
    fn remarks(&self) -> Option<Line<'static>> {
        let Message { content, thread, replies, event_id, .. } = self.message;
        let mut pins = self.thread.summary.iter().flat_map(|summary| &summary.settings.pinned);
        let remarks = [
            content.forwarded_from.map(|_| "forwarded".to_owned()),
            content.mentions_all.then(|| "to all".into()),
            thread.map(|_| "in a thread".into()),
            replies.map(|it| format!("{} {}", it.count, if it.count == 1 { "reply" } else { "replies" })),
            pins.any(|pin| Some(pin.message_id) == *event_id).then(|| "pinned".into()),
        ];
        let words = text::one_line(&remarks.into_iter().flatten().collect::<Vec<_>>().join(" · "));
        (!words.is_empty()).then(|| Line::styled(format!("   {}", text::cut(&words, self.text_cells())), DIM))
    }

    fn body_rows(&self) -> Vec<Line<'static>> {
        let message = self.message;
        let mut body: Vec<Vec<Span<'static>>> = Vec::new();
        match (instead(message), &message.content.text) {
            (Some(words), _) => {
                let style = DIM.add_modifier(Modifier::ITALIC);
                body.extend(text::wrap(words, self.text_cells()).into_iter().map(|row| vec![Span::styled(row, style)]));
            }
            (None, Some(words)) => {
                let names = message.content.mentions.iter().map(|user| self.app.people.name(*user));
                let mentioned: Vec<String> =
                    names.chain(message.content.mentions_all.then(|| "all".to_owned())).collect();
                body.extend(markup::rows(words, &mentioned, self.text_cells()));
            }
            (None, None) => {}
        }
        if message.deleted_at_ms.is_none() {
            for file in &message.content.attachments {
                let words = format!("▤ {} · {}", text::one_line(&file.name), size(file.size_bytes));
                body.push(vec![Span::raw(text::cut(&words, self.text_cells()))]);
            }
        }
        if body.is_empty() {
            body.push(Vec::new());
        }
        let after = self.after();
        let after_cells: usize = after.iter().map(|(word, _)| text::width(word) + 1).sum();
        let last_cells = body.last().map_or(0, |row| cells_of(row));
        let fits = last_cells + after_cells < self.text_cells();
        let mut rows: Vec<Line<'static>> = Vec::with_capacity(body.len());
        for (place, row) in body.iter().enumerate() {
            let is_last = place + 1 == body.len();
            let mut spans = vec![Span::raw(" ".repeat(INDENT))];
            spans.extend(row.iter().cloned());
            let mut used = cells_of(row);
            if is_last && fits {
                spans.extend(after.iter().map(|(word, style)| Span::styled(format!(" {word}"), *style)));
                used += after_cells;
            }
            if place == 0 {
                spans.push(Span::raw(" ".repeat(self.text_cells().saturating_sub(used))));
                spans.extend(self.gutter());
            }
            rows.push(Line::from(spans));
        }
        if !fits && !after.is_empty() {
            let mut spans = vec![Span::raw("  ")];
            spans.extend(after.iter().map(|(word, style)| Span::styled(format!(" {word}"), *style)));
            rows.push(Line::from(spans));
        }
        rows
    }

    /// The labels after a message's text, such as "not encrypted".
    fn after(&self) -> Vec<(&'static str, Style)> {
        let message = self.message;
        let mut words = Vec::new();
        if message.deleted_at_ms.is_some() {
            return words;
        }
        if message.edited_at_ms.is_some() {
            words.push(("edited", DIM));
        }
        if self.thread.encrypts() && message.decrypt_state == DecryptState::NotEncrypted {
            // Warn about plaintext that follows the first encrypted message.
            let is_after = |first| message.seq.is_none_or(|seq| seq > first);
            let is_unexpected = self.thread.encrypted_from.is_some_and(is_after);
            words.push(("not encrypted", if is_unexpected { WARNING } else { DIM }));
        }
        words
    }

    fn gutter(&self) -> Vec<Span<'static>> {
        let is_encrypted = self.message.decrypt_state != DecryptState::NotEncrypted;
        let mut spans = vec![if is_encrypted { Span::styled(ENCRYPTED, GOOD) } else { Span::raw(" ") }];
        if !self.is_narrow() {
            spans.push(Span::styled(format!("{} ", self.clock()), DIM));
        }
        if self.message.is_changing {
            spans.push(Span::styled("◌", DIM));
        } else if self.message.sender == self.app.me {
            let (tick, style) = tick(self.message.status);
            spans.push(Span::styled(tick, style));
        }
        spans
    }

    fn reactions(&self) -> Vec<Line<'static>> {
        let mut rows = Vec::new();
        let mut spans = vec![Span::raw("   ")];
        let mut used = 0;
        for reaction in &self.message.reactions {
            let count = if reaction.count > 1 { format!(" {}", reaction.count) } else { String::new() };
            let words = format!("{}{count}", text::one_line(&reaction.emoji));
            let wide = text::width(&words) + 2;
            if used > 0 && used + wide > self.text_cells() {
                rows.push(Line::from(std::mem::replace(&mut spans, vec![Span::raw("   ")])));
                used = 0;
            }
            used += wide;
            // The user's own reaction is underlined, because an emoji cannot be coloured.
            let style = if reaction.mine { Style::new().add_modifier(Modifier::UNDERLINED) } else { DIM };
            spans.extend([Span::styled(words, style), Span::raw("  ")]);
        }
        if used > 0 {
            rows.push(Line::from(spans));
        }
        rows
    }

    pub fn who(&self, user: UserId) -> String {
        if user == self.app.me { "you".into() } else { self.app.people.name(user) }
    }
}

pub fn centred(words: &str, cells: usize, style: Style) -> Line<'static> {
    let left = cells.saturating_sub(text::width(words)) / 2;
    Line::styled(format!("{}{words}", " ".repeat(left)), style)
}

fn cells_of(spans: &[Span<'_>]) -> usize {
    spans.iter().map(|span| text::width(&span.content)).sum()
}

/// Marks a line as selected, with a bar on its left.
fn selected(line: Line<'static>) -> Line<'static> {
    let mut spans = line.spans;
    if let Some(first) = spans.first_mut() {
        let rest = first.content.get(1..).unwrap_or_default().to_owned();
        *first = Span::styled(rest, first.style);
    }
    spans.insert(0, Span::styled("▌", ACCENT));
    Line::from(spans).style(line.style)
}

fn size(bytes: u64) -> String {
    match bytes {
        0..1_000 => format!("{bytes} B"),
        1_000..1_000_000 => format!("{} KB", bytes / 1_000),
        _ => format!("{}.{} MB", bytes / 1_000_000, bytes % 1_000_000 / 100_000),
    }
}
