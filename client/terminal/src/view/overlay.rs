//! Overlays: help, search, prompts and notices.

use ratatui::{
    Frame,
    layout::{Position, Rect},
    style::{Modifier, Style},
    text::{Line, Span},
    widgets::{Block, BorderType, Clear},
};

use super::{ACCENT, BOLD, DIM, Panes, bottom, list, message, put, safety, text, time};
use crate::app::{App, COMMANDS, Overlay, Search};

pub fn draw(app: &App, panes: &Panes, frame: &mut Frame<'_>) {
    match &app.overlay {
        None => {}
        Some(Overlay::Help { scroll }) => {
            draw_lines("keys and commands", help(frame.area().width as usize), *scroll, frame)
        }
        Some(Overlay::Text { title, lines, scroll }) => {
            let lines = lines.iter().map(|line| Line::raw(text::one_line(line))).collect();
            draw_lines(title, lines, *scroll, frame);
        }
        Some(Overlay::Identity { identity, scroll }) => {
            let lines = safety::identity(app, identity, frame.area().width as usize);
            draw_lines(&safety::title(app, identity), lines, *scroll, frame);
        }
        Some(Overlay::Backup(backup)) => {
            draw_lines("backup of keys", safety::backup(backup, frame.area().width as usize), 0, frame)
        }
        Some(Overlay::Search(search)) => draw_search(app, search, frame),
        Some(Overlay::Prompt(line)) => {
            let screen = frame.area();
            let row = Rect { y: panes.keys.y.saturating_sub(1), height: 1, ..screen };
            frame.render_widget(Clear, row);
            let shown = line.shown((row.width as usize).saturating_sub(4));
            let words = shown.rows.get(shown.row).cloned().unwrap_or_default();
            put(Line::from(vec![Span::styled(" › ", ACCENT), Span::raw(words)]), row, frame);
            frame.set_cursor_position(Position::new(row.x + 3 + u16::try_from(shown.column).unwrap_or(0), row.y));
            bottom::draw_commands(line, row, frame);
        }
    }
}

const KEYS: &[(&str, &str)] = &[
    ("F1, ?", "this help"),
    ("Ctrl-C, Ctrl-Q", "quit"),
    ("Ctrl-F", "search all messages"),
    ("Tab, Esc", "between the list and the conversation"),
    ("Alt-↑, Alt-↓", "the conversation above, below; also Ctrl-P, Ctrl-N"),
    ("", ""),
    ("Enter", "send"),
    ("Alt-Enter, Ctrl-J", "a new line"),
    ("↑", "choose a message: reply, edit, delete, react, try again"),
    ("PgUp, PgDn", "scroll; Ctrl-End to the newest"),
    ("Ctrl-A, Ctrl-E", "to the beginning, the end of the line"),
    ("Ctrl-W, Ctrl-U, Ctrl-K", "delete the word, the line before, the line after"),
    ("", ""),
];

const SIGNS: &[(&str, &str)] = &[
    ("", ""),
    ("◌", "saved on this device; waiting to be sent"),
    ("✓", "stored on the server"),
    ("✓✓", "delivered; in colour: read"),
    ("✗", "refused; the reason is shown below it"),
    ("▲ ▽ ⊘", "a conversation that is pinned, archived, muted"),
    (message::ENCRYPTED, "encrypted: only devices of members can read it"),
];

/// Below this many columns, the help puts each description under its key.
const NARROW: usize = 70;

fn help(cells: usize) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    let mut add = |left: String, right: &'static str| {
        let gap = 24_usize.saturating_sub(text::width(&left)).max(1);
        if cells >= NARROW || right.is_empty() {
            lines.push(Line::from(vec![
                Span::styled(left, BOLD),
                Span::raw(" ".repeat(gap)),
                Span::styled(right, DIM),
            ]));
            return;
        }
        lines.push(Line::styled(left, BOLD));
        lines.extend(
            text::wrap(right, cells.saturating_sub(6)).into_iter().map(|row| Line::styled(format!("  {row}"), DIM)),
        );
    };
    KEYS.iter().for_each(|(key, what)| add((*key).to_owned(), what));
    COMMANDS.iter().for_each(|entry| add(format!("/{} {}", entry.name, entry.arguments), entry.what));
    SIGNS.iter().for_each(|(sign, what)| add((*sign).to_owned(), what));
    lines
}

/// Draws a centred window, and returns its inner area.
fn window(title: &str, width: u16, height: u16, frame: &mut Frame<'_>) -> Rect {
    let screen = frame.area();
    let (width, height) = (width.min(screen.width), height.min(screen.height.saturating_sub(1)));
    let x = screen.x + (screen.width - width) / 2;
    let y = screen.y + (screen.height.saturating_sub(1) - height) / 2;
    let area = Rect { x, y, width, height };
    frame.render_widget(Clear, area);
    let title = text::cut(title, usize::from(width).saturating_sub(6));
    let block = Block::bordered()
        .border_type(BorderType::Rounded)
        .border_style(DIM)
        .title(Span::styled(format!(" {title} "), BOLD));
    let inside = block.inner(area);
    frame.render_widget(block, area);
    Rect { x: inside.x + 1.min(inside.width), width: inside.width.saturating_sub(2), ..inside }
}

fn draw_lines(title: &str, lines: Vec<Line<'static>>, scroll: usize, frame: &mut Frame<'_>) {
    let widest = lines.iter().map(Line::width).max().unwrap_or(0).max(text::width(title) + 4);
    let width = u16::try_from(widest + 4).unwrap_or(u16::MAX);
    let height = u16::try_from(lines.len() + 2).unwrap_or(u16::MAX);
    let inside = window(title, width, height, frame);
    let first = scroll.min(lines.len().saturating_sub(inside.height as usize));
    for (line, row) in lines.into_iter().skip(first).zip(inside.rows()) {
        put(line, row, frame);
    }
}

fn draw_search(app: &App, search: &Search, frame: &mut Frame<'_>) {
    const HIT_ROWS: usize = 3;
    let screen = frame.area();
    let inside = window("search", screen.width.min(90), screen.height.saturating_sub(2).min(30), frame);
    let cells = inside.width as usize;
    let mut rows = inside.rows();
    let Some(first) = rows.next() else { return };
    let shown = search.words.shown(cells.saturating_sub(3));
    let words = shown.rows.get(shown.row).cloned().unwrap_or_default();
    put(Line::from(vec![Span::styled("› ", ACCENT), Span::raw(words)]), first, frame);
    frame.set_cursor_position(Position::new(first.x + 2 + u16::try_from(shown.column).unwrap_or(0), first.y));
    if let Some(rule) = rows.next() {
        put(Line::styled("─".repeat(cells), DIM), rule, frame);
    }
    if search.hits.is_empty() {
        let words = match (&search.answered, search.words.text().trim().is_empty()) {
            (Some(_), false) => "no results on this device",
            (None, true) => "words to search for; the last may be a prefix",
            _ => "",
        };
        if let Some(row) = rows.next() {
            put(Line::styled(text::cut(words, cells), DIM), row, frame);
        }
        return;
    }
    let fits = (inside.height as usize).saturating_sub(2) / HIT_ROWS;
    let from = (search.place + 1).saturating_sub(fits.max(1));
    for (place, hit) in search.hits.iter().enumerate().skip(from).take(fits) {
        let message = &hit.message;
        let is_chosen = place == search.place;
        let (mark, style) = if is_chosen { ("▌", BOLD) } else { (" ", Style::new()) };
        let when = time::full(message.created_at_ms, &app.zone);
        let title = match app.conversations.find(message.conversation) {
            Some(item) => list::title(app, item),
            None => "a conversation".into(),
        };
        let who = if message.sender == app.me { "you".into() } else { app.people.name(message.sender) };
        let head = if title == who { title } else { format!("{title} · {who}") };
        let head = text::cut(&text::one_line(&head), cells.saturating_sub(text::width(&when) + 4));
        let gap = cells.saturating_sub(text::width(&head) + text::width(&when) + 2);
        let line = Line::from(vec![
            Span::styled(mark, ACCENT),
            Span::raw(" "),
            Span::styled(head, style),
            Span::raw(" ".repeat(gap)),
            Span::styled(when, DIM),
        ]);
        rows.next().into_iter().for_each(|row| put(line.clone(), row, frame));
        let mut spans = vec![Span::styled(mark, ACCENT), Span::raw(" ")];
        spans.extend(excerpt(&hit.excerpt, cells.saturating_sub(2)));
        rows.next().into_iter().for_each(|row| put(Line::from(spans.clone()), row, frame));
        rows.next();
    }
}

/// Renders a search excerpt with its matches highlighted.
fn excerpt(words: &str, cells: usize) -> Vec<Span<'static>> {
    let found = Style::new().add_modifier(Modifier::BOLD | Modifier::UNDERLINED);
    let words = text::cut(&text::one_line(words), cells);
    let mut spans = Vec::new();
    let mut style = DIM;
    for part in words.split_inclusive(['[', ']']) {
        spans.push(Span::styled(part.trim_end_matches(['[', ']']).to_owned(), style));
        style = if part.ends_with('[') { found } else { DIM };
    }
    spans
}
