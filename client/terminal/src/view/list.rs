//! The list of conversations.

use ratatui::{
    Frame,
    layout::Rect,
    style::{Modifier, Style},
    text::{Line, Span},
};
use tertulia_client::{ConversationKind, ConversationSummary, MessageStatus};

use super::{ACCENT, BAD, BOLD, DIM, GOOD, message, put, text, time};
use crate::app::{App, Focus};

pub const ITEM_ROWS: usize = 2;

pub fn draw(app: &App, area: Rect, frame: &mut Frame<'_>) {
    if area.is_empty() {
        return;
    }
    let items = &app.conversations.items;
    if items.is_empty() {
        return draw_empty(app, area, frame);
    }
    let fits = (area.height as usize / ITEM_ROWS).max(1);
    let place = app.conversations.place().unwrap_or(0);
    // The cursor stays in the middle, as far as the ends allow.
    let first = place.saturating_sub(fits / 2).min(items.len().saturating_sub(fits));
    for (item, row) in items[first..].iter().take(fits).zip((area.y..).step_by(ITEM_ROWS)) {
        let height = (ITEM_ROWS as u16).min(area.bottom().saturating_sub(row));
        draw_item(app, item, Rect { y: row, height, ..area }, frame);
    }
}

fn draw_empty(app: &App, area: Rect, frame: &mut Frame<'_>) {
    let hints: &[&str] = if app.conversations.is_read {
        &["", " No conversations yet.", "", " n  chat with somebody", " g  create a group"]
    } else {
        &[]
    };
    for (hint, row) in hints.iter().zip(area.rows()) {
        put(Line::styled(text::cut(hint, area.width as usize), DIM), row, frame);
    }
}

fn draw_item(app: &App, item: &ConversationSummary, area: Rect, frame: &mut Frame<'_>) {
    let is_open = app.thread.as_ref().is_some_and(|thread| thread.id == item.id);
    let is_chosen = app.conversations.cursor == Some(item.id);
    let (mark, mark_style) = match (is_chosen, app.focus) {
        (true, Focus::List) => ("▌", ACCENT),
        _ if is_open && app.has_two_panes() => ("▌", DIM),
        _ => (" ", DIM),
    };
    let name_style = if item.unread > 0 || (is_chosen && app.focus == Focus::List) { BOLD } else { Style::new() };
    let when = if item.last_at_ms > 0 { time::brief(item.last_at_ms, app.now_ms, &app.zone) } else { String::new() };
    let kept = [(item.kept.pinned, "▲ "), (item.kept.archived, "▽ "), (item.kept.muted_until_ms > app.now_ms, "⊘ ")];
    let when: String = kept.into_iter().filter_map(|(is, sign)| is.then_some(sign)).chain([&*when]).collect();
    let dot = if item.peer.is_some_and(|peer| app.people.is_online(peer)) { " ●" } else { "" };
    let cells = (area.width as usize).saturating_sub(3);
    let name_cells = cells.saturating_sub(text::width(&when) + 1 + text::width(dot));
    let name = text::cut(&text::one_line(&title(app, item)), name_cells);
    let gap = cells.saturating_sub(text::width(&name) + text::width(dot) + text::width(&when));
    let line = Line::from(vec![
        Span::styled(mark, mark_style),
        Span::raw(" "),
        Span::styled(name, name_style),
        Span::styled(dot, GOOD),
        Span::raw(" ".repeat(gap)),
        Span::styled(when, DIM),
    ]);
    put(line, Rect { height: 1, ..area }, frame);
    if area.height < 2 {
        return;
    }
    let unread = match item.unread {
        0 if item.kept.marked_unread => " • ".into(),
        0 => String::new(),
        1..=99 => format!(" {} ", item.unread),
        _ => " 99+ ".into(),
    };
    let unread = if item.unread_mentions > 0 { format!(" @{unread}") } else { unread };
    let (tick, tick_style) = tick(app, item);
    let tick_cells = if tick.is_empty() { 0 } else { text::width(tick) + 1 };
    let (last, last_style) = last(app, item);
    let room = cells.saturating_sub(text::width(&unread) + usize::from(!unread.is_empty()) + tick_cells);
    let last = text::cut(&last, room);
    let gap = cells.saturating_sub(tick_cells + text::width(&last) + text::width(&unread));
    let mut spans = vec![Span::styled(mark, mark_style), Span::raw(" ")];
    if !tick.is_empty() {
        spans.extend([Span::styled(tick, tick_style), Span::raw(" ")]);
    }
    spans.extend([
        Span::styled(last, last_style),
        Span::raw(" ".repeat(gap)),
        Span::styled(unread, ACCENT.add_modifier(Modifier::BOLD | Modifier::REVERSED)),
    ]);
    put(Line::from(spans), Rect { y: area.y + 1, height: 1, ..area }, frame);
}

pub fn title(app: &App, item: &ConversationSummary) -> String {
    let name = match (item.kind, item.peer, &item.title) {
        (ConversationKind::Direct, Some(peer), _) if peer == app.me => "Notes to yourself".into(),
        (_, _, Some(title)) => title.clone(),
        (ConversationKind::Direct, Some(peer), None) => app.people.name(peer),
        (ConversationKind::Direct, None, None) => "Somebody".into(),
        (ConversationKind::Group | ConversationKind::LargeGroup, ..) => "A group".into(),
    };
    match &item.settings.key {
        Some(key) => format!("{name} · {key}"),
        None => name,
    }
}

fn tick(app: &App, item: &ConversationSummary) -> (&'static str, Style) {
    let newest = item.newest.as_ref().filter(|newest| newest.sender == app.me);
    newest.map_or(("", DIM), |newest| message::tick(newest.status))
}

fn last(app: &App, item: &ConversationSummary) -> (String, Style) {
    let typing = app.people.typing_in(item.id);
    if !typing.is_empty() {
        return ("typing …".into(), GOOD);
    }
    if !item.is_member {
        return ("you are not in this group any more".into(), DIM);
    }
    if !item.kept.draft.is_empty() {
        return (format!("draft: {}", text::one_line(&item.kept.draft)), ACCENT);
    }
    let Some(newest) = &item.newest else { return (String::new(), DIM) };
    let words = message::in_a_line(newest);
    let style = if newest.status == MessageStatus::Failed { BAD } else { DIM };
    if (item.kind == ConversationKind::Direct && !newest.from_app) || newest.sender == app.me {
        (words, style)
    } else {
        (format!("{}: {words}", text::one_line(&app.people.name(newest.sender))), style)
    }
}
