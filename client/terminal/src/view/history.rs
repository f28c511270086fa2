//! The open conversation's history: its rows, and which are on screen.

use std::ops::Range;

use ratatui::{
    Frame,
    layout::Rect,
    style::Style,
    text::{Line, Span},
};
use tertulia_client::{ClientEventKind, Message, MessageId};

use super::{
    ACCENT, BAD, DIM, Panes, head, markup, message,
    message::{Block, Follows, centred},
    name_style, put, refused, text, time,
};
use crate::app::{App, Older, Scroll, Thread};

/// Consecutive messages of one user within this time are grouped under one name.
const CLOSE_MS: i64 = 5 * 60_000;

#[derive(Debug, Clone)]
struct Row {
    line: Line<'static>,
    message: MessageId,
}

/// The rows of all loaded events, and the index of the first row on screen.
#[derive(Debug, Clone, Default)]
pub struct Layout {
    rows: Vec<Row>,
    pub top: usize,
    pub height: usize,
}

impl Layout {
    pub fn of(app: &App) -> Self {
        let area = Panes::of(app).history;
        let Some(thread) = &app.thread else { return Self::default() };
        let rows = rows(app, thread, area.width as usize);
        let height = area.height as usize;
        let bottom = rows.len().saturating_sub(height);
        let top = match thread.scroll {
            Scroll::Bottom => bottom,
            Scroll::From { message, row } => {
                let first = rows.iter().position(|it| it.message == message);
                first.map_or(bottom, |first| (first + row).min(bottom))
            }
        };
        Self { rows, top, height }
    }

    /// The message of each row on screen.
    pub fn on_screen(&self) -> impl Iterator<Item = MessageId> {
        self.rows.iter().skip(self.top).take(self.height).map(|it| it.message)
    }

    /// The scroll position that keeps this row at the top when messages are added above or below.
    pub fn scroll_of(&self, top: usize) -> Scroll {
        match self.rows.get(top) {
            Some(row) if top + self.height < self.rows.len() => {
                let first = self.rows.iter().position(|it| it.message == row.message).unwrap_or(top);
                Scroll::From { message: row.message, row: top - first }
            }
            _ => Scroll::Bottom,
        }
    }

    pub fn is_at_the_bottom(&self) -> bool {
        self.top + self.height >= self.rows.len()
    }

    pub fn rows_of(&self, message: MessageId) -> Option<Range<usize>> {
        let start = self.rows.iter().position(|row| row.message == message)?;
        let end = self.rows.iter().rposition(|row| row.message == message)? + 1;
        Some(start..end)
    }
}

fn rows(app: &App, thread: &Thread, cells: usize) -> Vec<Row> {
    let mut rows = Vec::new();
    let shown: Vec<&Message> = thread.messages.iter().filter(|message| message::is_shown(message)).collect();
    if let Some(first) = shown.first().filter(|_| thread.older != Older::There) {
        let words = if thread.older == Older::Requested { "loading older messages …" } else { "the beginning" };
        rows.push(Row { line: centred(words, cells, DIM), message: first.id });
    }
    let mut before: Option<&Message> = None;
    for message in shown {
        let mut add = |line: Line<'static>| rows.push(Row { line, message: message.id });
        let is_new_day = before.is_none_or(|before| day(app, before) != day(app, message));
        if is_new_day {
            add(Line::default());
            let name = time::day_name(message.created_at_ms, app.now_ms, &app.zone);
            add(ruled(&name, cells, DIM));
        }
        let is_new = thread.new_from == Some(message.id);
        if is_new {
            add(Line::default());
            add(ruled("new", cells, ACCENT));
        }
        let follows = match before {
            Some(before) if !is_new_day && !is_new && is_close(before, message) => Follows::Closely,
            _ => Follows::Apart,
        };
        if follows == Follows::Apart && !is_new {
            add(Line::default());
        }
        Block { app, thread, message, cells }.rows(follows).into_iter().for_each(add);
        before = Some(message);
    }
    if let Some(last) = rows.last().map(|row| row.message) {
        for failed in thread.failed.iter().filter(|failed| failed.target.is_none() && failed.what != "dm:send") {
            for words in text::wrap(&text::one_line(&refused::of_command(failed)), cells.saturating_sub(4)) {
                rows.push(Row { line: centred(&words, cells, BAD), message: last });
            }
        }
    }
    let message = rows.last().map_or(MessageId(0), |row| row.message);
    for stream in &thread.streams {
        let name = format!(" {}", text::one_line(&app.people.name(stream.sender)));
        let head = [Line::default(), Line::styled(text::cut(&name, cells), name_style(stream.sender))];
        let words = markup::rows(&format!("{} …", stream.text), &[], cells.saturating_sub(4));
        let lines =
            head.into_iter().chain(words.into_iter().map(|row| Line::from([vec![Span::raw("   ")], row].concat())));
        rows.extend(lines.map(|line| Row { line, message }));
    }
    rows
}

fn day(app: &App, message: &Message) -> jiff::civil::Date {
    time::day(message.created_at_ms, &app.zone)
}

fn is_close(before: &Message, message: &Message) -> bool {
    let is_event = message.kind != ClientEventKind::Message;
    let follows_event = before.kind != ClientEventKind::Message;
    let is_soon = message.created_at_ms - before.created_at_ms < CLOSE_MS;
    (is_event && follows_event)
        || (is_event == follows_event
            && before.sender == message.sender
            && is_soon
            && message.content.reply_to.is_none())
}

fn ruled(words: &str, cells: usize, style: Style) -> Line<'static> {
    let side = cells.saturating_sub(text::width(words) + 4) / 2;
    let rule = "─".repeat(side.min(12));
    centred(&format!("{rule} {words} {rule}"), cells, style)
}

pub fn draw(app: &App, panes: &Panes, frame: &mut Frame<'_>) {
    let Some(thread) = &app.thread else { return draw_nothing(panes, frame) };
    if panes.history.is_empty() {
        return;
    }
    head::draw(app, thread, panes.head, frame);
    let layout = Layout::of(app);
    if layout.rows.is_empty() && thread.is_read {
        return draw_empty(panes.history, frame);
    }
    let rows = layout.rows.iter().skip(layout.top).take(layout.height);
    // A short history is aligned to the bottom, next to the input.
    let free = layout.height.saturating_sub(layout.rows.len());
    for (row, area) in rows.zip(panes.history.rows().skip(free)) {
        put(row.line.clone(), area, frame);
    }
}

fn draw_nothing(panes: &Panes, frame: &mut Frame<'_>) {
    let area = panes.history.union(panes.head);
    let middle = area.height / 2;
    if !area.is_empty() {
        let line = centred("choose a conversation", area.width as usize, DIM);
        put(line, Rect { y: area.y + middle, height: 1, ..area }, frame);
    }
}

fn draw_empty(area: Rect, frame: &mut Frame<'_>) {
    let line = centred("no messages yet", area.width as usize, DIM);
    put(line, Rect { y: area.y + area.height / 2, height: 1, ..area }, frame);
}
