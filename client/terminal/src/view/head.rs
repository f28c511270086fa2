//! A conversation's header: its name, the other user's presence, and its encryption state.

use ratatui::{
    Frame,
    layout::Rect,
    style::Style,
    text::{Line, Span},
};
use tertulia_client::Verification;

use super::{BOLD, DIM, GOOD, WARNING, list, put, text, time};
use crate::app::{App, Thread};

/// One row for the title, and one for the line below it.
const ROWS: u16 = 2;

/// The header's height, including the row of a warning.
pub fn rows(app: &App) -> u16 {
    ROWS + u16::from(app.warning().is_some())
}

pub fn draw(app: &App, thread: &Thread, area: Rect, frame: &mut Frame<'_>) {
    let cells = area.width as usize;
    let mut rows = area.rows();
    let summary = thread.summary.as_ref();
    let name = match (summary, thread.peer) {
        (Some(summary), _) => list::title(app, summary),
        (None, Some(peer)) => app.people.name(peer),
        (None, None) => "…".into(),
    };
    let (about, style) = about(app, thread);
    let encrypted = encrypted(app, thread);
    let between = if about.is_empty() || encrypted.is_empty() { "" } else { " · " };
    // If space is short, the encryption state takes priority over the description.
    let room = (cells * 3 / 5).saturating_sub(text::width(encrypted));
    let (about, between) = if room < 8 { ("", "") } else { (about.as_str(), between) };
    let about = text::cut(about, room);
    let used = text::width(&about) + text::width(between) + text::width(encrypted);
    let name = text::cut(&text::one_line(&name), cells.saturating_sub(used + 4));
    let spans = vec![
        Span::raw(" "),
        Span::styled(name, BOLD),
        Span::raw("  "),
        Span::styled(about, style),
        Span::styled(between, DIM),
        Span::styled(encrypted, GOOD),
    ];
    rows.next().into_iter().for_each(|row| put(Line::from(spans.clone()), row, frame));
    if let Some(warning) = app.warning()
        && let Some(row) = rows.next()
    {
        let warning = text::cut(&text::one_line(&warning), cells.saturating_sub(1));
        put(Line::styled(format!(" {warning}"), WARNING), row, frame);
    }
    let rule = Line::styled("─".repeat(cells), DIM);
    rows.next().into_iter().for_each(|row| put(rule.clone(), row, frame));
}

/// The label that shows whether the conversation is encrypted, and whether the other user is verified.
fn encrypted(app: &App, thread: &Thread) -> &'static str {
    let verification = thread.peer.map(|peer| app.people.verification(peer)).unwrap_or_default();
    match (thread.encrypts(), verification) {
        (false, _) => "",
        (true, Verification::Verified) => "encrypted, verified",
        (true, _) => "encrypted",
    }
}

fn about(app: &App, thread: &Thread) -> (String, Style) {
    if thread.is_group() {
        let is_member = thread.summary.as_ref().is_none_or(|summary| summary.is_member);
        return match (is_member, thread.members) {
            (false, _) => ("not a member any more".into(), DIM),
            (true, Some(members)) => (format!("group of {members}"), DIM),
            (true, None) => ("group".into(), DIM),
        };
    }
    let presence = thread.peer.and_then(|peer| app.people.presence(peer));
    match presence {
        Some(presence) if presence.online => ("● online".into(), GOOD),
        Some(presence) => match presence.last_seen_ms {
            Some(ms) => (format!("last seen {}", time::brief(ms, app.now_ms, &app.zone)), DIM),
            None => (String::new(), DIM),
        },
        None => (String::new(), DIM),
    }
}
