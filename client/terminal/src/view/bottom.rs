//! The bottom of the screen: the input, its status and the key hints.

use ratatui::{
    Frame,
    layout::{Position, Rect},
    text::{Line, Span},
};

use tertulia_client::{FailedCommand, Message, MessageStatus, Verification};

use super::{ACCENT, BAD, BOLD, DIM, GOOD, Panes, WARNING, message, put, text};
use crate::app::{App, Backup, Composer, Focus, Intent, Overlay, QUICK_REACTIONS, Scroll, Thread, matching};

/// The label above the input of an encrypted conversation.
const ENCRYPTED: &str = "* encrypted";
/// The server's limit on the size of a message.
const CONTENT_BYTES: usize = 16_384;
/// From this size on, the number of bytes left is shown.
const CONTENT_BYTES_WARN: usize = 15_000;

pub fn draw(app: &App, panes: &Panes, frame: &mut Frame<'_>) {
    let Some(thread) = app.thread.as_ref().filter(|_| !panes.composer.is_empty()) else { return };
    draw_status(app, thread, panes.status, frame);
    let is_active = app.focus == Focus::Thread && app.overlay.is_none() && thread.selected.is_none();
    let is_member = thread.summary.as_ref().is_none_or(|summary| summary.is_member);
    let hint = match (is_member, thread.encrypts()) {
        (false, _) => "you can no longer send messages here",
        (true, false) => "write a message, or / for commands",
        (true, true) => "write an encrypted message, or / for commands",
    };
    let closed = thread.closed().map(|words| text::one_line(&words));
    draw_composer(&thread.composer, is_active, closed.as_deref().unwrap_or(hint), panes.composer, frame);
    if is_active {
        draw_commands(&thread.composer, panes.status, frame);
    }
}

fn draw_status(app: &App, thread: &Thread, area: Rect, frame: &mut Frame<'_>) {
    let cells = area.width as usize;
    let quoted = |id| thread.message(id).map(message::in_a_line).unwrap_or_default();
    let bytes = thread.composer.text().len();
    let (words, style) = match thread.intent {
        _ if bytes > CONTENT_BYTES => (format!("{} bytes too long", bytes - CONTENT_BYTES), BAD),
        _ if bytes > CONTENT_BYTES_WARN => (format!("{} bytes left", CONTENT_BYTES - bytes), WARNING),
        Intent::Edit(id) => (format!("edit: {}", quoted(id)), ACCENT),
        Intent::Reply(id) => (format!("reply to: {}", quoted(id)), ACCENT),
        Intent::React(id) => (format!("react to: {}", quoted(id)), ACCENT),
        Intent::New => match typing(app, thread) {
            Some(words) => (words, GOOD),
            None if thread.scroll != Scroll::Bottom => ("newer messages are below".into(), DIM),
            None => match thread.summary.as_ref().map_or(0, |it| it.settings.slow_mode_s) {
                0 => (String::new(), DIM),
                seconds => (format!("slow mode: one message every {seconds} s"), DIM),
            },
        },
    };
    // The encryption label must always be visible, so the status text is cut to fit.
    let label = if thread.encrypts() { ENCRYPTED } else { "" };
    let label_cells = if label.is_empty() { 0 } else { text::width(label) + 4 };
    let words = text::cut(&words, cells.saturating_sub(5 + label_cells));
    let mut spans = Vec::new();
    let mut used = label_cells;
    if !words.is_empty() {
        used += text::width(&words) + 4;
        spans.extend([Span::styled("── ", DIM), Span::styled(words, style), Span::styled(" ", DIM)]);
    }
    spans.push(Span::styled("─".repeat(cells.saturating_sub(used)), DIM));
    if !label.is_empty() {
        spans.extend([Span::styled(format!(" {label} "), GOOD), Span::styled("──", DIM)]);
    }
    put(Line::from(spans), area, frame);
}

fn typing(app: &App, thread: &Thread) -> Option<String> {
    let users = app.people.typing_in(thread.id);
    let names: Vec<String> = users.iter().take(3).map(|user| text::one_line(&app.people.name(*user))).collect();
    match (names.as_slice(), users.len()) {
        ([], _) => None,
        ([name], 1) => Some(format!("{name} is typing …")),
        (names, count) if count <= 3 => Some(format!("{} are typing …", names.join(", "))),
        (_, count) => Some(format!("{count} people are typing …")),
    }
}

fn draw_composer(composer: &Composer, is_active: bool, hint: &str, area: Rect, frame: &mut Frame<'_>) {
    let cells = (area.width as usize).saturating_sub(4);
    let shown = composer.shown(cells);
    let height = area.height as usize;
    // The cursor's row is always among those shown.
    let first = (shown.row + 1).saturating_sub(height);
    for (place, (row, line)) in area.rows().zip(shown.rows.iter().skip(first)).enumerate() {
        let prompt = if place + first == 0 { " › " } else { "   " };
        let style = if is_active { ACCENT } else { DIM };
        put(Line::from(vec![Span::styled(prompt, style), Span::raw(line.clone())]), row, frame);
    }
    if composer.is_empty() && !area.is_empty() {
        let hint = text::cut(hint, cells);
        put(
            Line::styled(hint, DIM),
            Rect { x: area.x + 3, width: area.width.saturating_sub(3), height: 1, ..area },
            frame,
        );
    }
    if is_active {
        let x = area.x + 3 + u16::try_from(shown.column).unwrap_or(0);
        let y = area.y + u16::try_from(shown.row - first).unwrap_or(0);
        frame.set_cursor_position(Position::new(x.min(area.right().saturating_sub(1)), y));
    }
}

/// Draws the commands that match the input, just above it.
pub fn draw_commands(composer: &Composer, above: Rect, frame: &mut Frame<'_>) {
    const SHOWN_MAX: u16 = 8;
    let fitting = matching(composer.text());
    let height = u16::try_from(fitting.len()).unwrap_or(0).min(SHOWN_MAX).min(above.y.saturating_sub(1));
    let area = Rect { y: above.y - height, height, ..above };
    frame.render_widget(ratatui::widgets::Clear, area);
    for (entry, row) in fitting.iter().zip(area.rows()) {
        let left = format!(" /{} {}", entry.name, entry.arguments);
        let gap = 20_usize.saturating_sub(text::width(&left)).max(2);
        let what = text::cut(entry.what, (row.width as usize).saturating_sub(text::width(&left) + gap));
        put(
            Line::from(vec![Span::styled(left, BOLD), Span::raw(" ".repeat(gap)), Span::styled(what, DIM)]),
            row,
            frame,
        );
    }
}

/// A key and its action. Each list has the most important keys first.
type Key = (&'static str, &'static str);

const LIST: &[Key] = &[
    ("↑↓", "choose"),
    ("⏎", "open"),
    ("n", "chat with"),
    ("?", "help"),
    ("g", "new group"),
    ("^F", "search"),
    ("/", "commands"),
    ("q", "quit"),
];
const THREAD: &[Key] = &[
    ("⏎", "send"),
    ("↑", "choose a message"),
    ("F1", "help"),
    ("Esc", "list"),
    ("^F", "search"),
    ("Alt-⏎", "new line"),
    ("PgUp", "back"),
    ("Alt-↑↓", "next conversation"),
];
const INTENT: &[Key] = &[("⏎", "done"), ("Esc", "cancel"), ("Alt-⏎", "new line")];
const SEARCH: &[Key] = &[("↑↓", "choose"), ("⏎", "go there"), ("Esc", "close")];
const PROMPT: &[Key] = &[("⏎", "do it"), ("Tab", "complete"), ("Esc", "cancel")];
const READ: &[Key] = &[("↑↓", "scroll"), ("Esc", "close")];
const COMPARE: &[Key] = &[("v", "they are the same"), ("Esc", "close"), ("↑↓", "scroll")];
const COMPARE_CHANGED: &[Key] =
    &[("v", "they are the same"), ("w", "clear verification"), ("Esc", "close"), ("↑↓", "scroll")];
const COMPARED: &[Key] = &[("w", "undo verification"), ("Esc", "close"), ("↑↓", "scroll")];
const BACKUP_QUESTION: &[Key] = &[("y", "create it"), ("n", "cancel")];
const BACKUP_BEGINS: &[Key] = &[("Esc", "do not wait")];
const BACKUP_BEGUN: &[Key] = &[("Esc", "it is written down")];
const QUESTION: &[Key] = &[("y", "delete it for everybody"), ("n", "keep it")];

pub fn draw_keys(app: &App, area: Rect, frame: &mut Frame<'_>) {
    let cells = area.width as usize;
    // A pending confirmation takes priority over a notice.
    let asks = app.overlay.is_none() && app.thread.as_ref().is_some_and(|thread| thread.confirms);
    if let Some(notice) = app.notice.as_ref().filter(|_| !asks) {
        let style = if notice.is_bad { BAD } else { ACCENT };
        return put(
            Line::styled(format!(" {}", text::cut(&text::one_line(&notice.text), cells - 1)), style),
            area,
            frame,
        );
    }
    let selected = app.thread.as_ref().filter(|_| app.focus == Focus::Thread).and_then(Thread::selected);
    let of_message;
    let keys = match (&app.overlay, &app.thread, selected) {
        (Some(Overlay::Search(_)), ..) => SEARCH,
        (Some(Overlay::Prompt(_)), ..) => PROMPT,
        (Some(Overlay::Identity { identity, .. }), ..) => match (identity.verification, &identity.number) {
            (Verification::Verified, _) => COMPARED,
            (_, None) => READ,
            (Verification::Unverified, Some(_)) => COMPARE,
            (Verification::Changed, Some(_)) => COMPARE_CHANGED,
        },
        (Some(Overlay::Backup(Backup::Confirming { .. })), ..) => BACKUP_QUESTION,
        (Some(Overlay::Backup(Backup::Creating)), ..) => BACKUP_BEGINS,
        (Some(Overlay::Backup(Backup::Created { .. })), ..) => BACKUP_BEGUN,
        (Some(_), ..) => READ,
        (None, Some(thread), _) if thread.confirms => QUESTION,
        (None, Some(thread), Some(selected)) => {
            of_message = keys_of_message(app, thread, selected);
            &of_message
        }
        (None, Some(thread), None) if app.focus == Focus::Thread && thread.intent != Intent::New => INTENT,
        (None, Some(_), None) if app.focus == Focus::Thread => THREAD,
        _ => LIST,
    };
    let mut spans = vec![Span::raw(" ")];
    let mut used = 1;
    for (key, what) in keys {
        let wide = text::width(key) + text::width(what) + 3;
        if used + wide > cells + 2 {
            break;
        }
        used += wide;
        spans.extend([Span::styled(*key, BOLD), Span::styled(format!(" {what}  "), DIM)]);
    }
    put(Line::from(spans), area, frame);
}

fn keys_of_message(app: &App, thread: &Thread, message: &Message) -> Vec<Key> {
    let of_it = |failed: &FailedCommand| failed.target.is_some() && failed.target == message.event_id;
    let mut keys = Vec::new();
    if message.status == MessageStatus::Failed || thread.failed.iter().any(of_it) {
        keys.extend([("t", "try again"), ("w", "take back")]);
    }
    if message.event_id.is_some() {
        keys.push(("r", "reply"));
        if message.sender == app.me {
            keys.extend([("e", "edit"), ("d", "delete")]);
        }
        const DIGITS: [&str; 6] = ["1", "2", "3", "4", "5", "6"];
        keys.extend(DIGITS.into_iter().zip(QUICK_REACTIONS));
        keys.push(("+", "react"));
    }
    keys.push(("Esc", "back"));
    keys
}
