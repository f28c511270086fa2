//! The top line: the user and the connection state.

use ratatui::{
    Frame,
    layout::Rect,
    style::{Modifier, Style},
    text::{Line, Span},
};
use tertulia_client::{Connection, StopReason};

use super::{BAD, BOLD, DIM, WARNING, put, text};
use crate::app::{App, TROUBLE_AFTER_MS};

/// The text and style of the connection state.
pub fn connection(app: &App) -> (String, Style) {
    let waiting = match app.waiting {
        0 => String::new(),
        count => format!(" · {count} waiting"),
    };
    let is_new = app.now_ms - app.connection_since_ms < TROUBLE_AFTER_MS;
    match (app.connection, &app.no_token) {
        (Connection::Stopped(reason), _) => {
            (format!("○ {}{waiting}", stopped(reason)), BAD.add_modifier(Modifier::BOLD))
        }
        (Connection::Online, _) if app.waiting > 0 => (format!("● online{waiting}"), DIM),
        (Connection::Online, _) => ("● online".into(), DIM),
        (_, Some(reason)) => (format!("○ not signed in: {reason}{waiting}"), WARNING),
        // Show nothing at first, because most connections recover at once.
        _ if is_new => (String::new(), DIM),
        (Connection::Connecting, None) => {
            let reason =
                app.unreachable.as_ref().map(|reason| format!(" {}", text::one_line(reason))).unwrap_or_default();
            (format!("◌ connecting …{reason}{waiting}"), WARNING)
        }
        (Connection::Offline, None) => (format!("○ offline{waiting}"), WARNING),
    }
}

const fn stopped(reason: StopReason) -> &'static str {
    match reason {
        StopReason::Outdated => "stopped: this program is too old for the cluster",
        StopReason::Disabled => "stopped: this user is disabled",
        StopReason::WrongUser => "stopped: the token belongs to another user",
        StopReason::SignedOut => "stopped: this device was signed out",
    }
}

pub fn draw(app: &App, area: Rect, frame: &mut Frame<'_>) {
    let cells = area.width as usize;
    let (status, style) = connection(app);
    let status = text::cut(&status, cells.saturating_sub(2));
    let left_cells = cells.saturating_sub(text::width(&status) + 3);
    let name = text::cut(&text::one_line(&app.people.name(app.me)), left_cells);
    let title = if left_cells >= text::width(&name) + 12 { " Tertulia  " } else { " " };
    let gap = cells.saturating_sub(text::width(title) + text::width(&name) + text::width(&status) + 1);
    let spans = vec![
        Span::styled(title, BOLD),
        Span::styled(name, DIM),
        Span::raw(" ".repeat(gap)),
        Span::styled(status, style),
    ];
    put(Line::from(spans), area, frame);
}
