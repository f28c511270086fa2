//! Renders an [`App`]. The whole screen is redrawn from the state, and only the differences are sent to the terminal.
//!
//! It uses the terminal's own foreground, dim, bold and a few of its sixteen colours, so it suits light and dark
//! themes.

mod bar;
mod bottom;
mod group_event;
mod head;
pub mod history;
mod list;
mod markup;
mod message;
mod overlay;
mod refused;
mod safety;
pub mod text;
pub mod time;

use ratatui::{
    Frame,
    layout::{Constraint, Layout, Rect},
    style::{Color, Modifier, Style},
    text::Line,
    widgets::Paragraph,
};
use tertulia_client::UserId;

use crate::app::{App, Focus};
pub use message::in_a_line as without_text;

pub const DIM: Style = Style::new().add_modifier(Modifier::DIM);
pub const BOLD: Style = Style::new().add_modifier(Modifier::BOLD);
pub const ACCENT: Style = Style::new().fg(Color::Cyan);
pub const GOOD: Style = Style::new().fg(Color::Green);
pub const WARNING: Style = Style::new().fg(Color::Yellow).add_modifier(Modifier::BOLD);
pub const BAD: Style = Style::new().fg(Color::Red);

/// The input's maximum height. Longer text scrolls.
const COMPOSER_ROWS_MAX: usize = 8;

/// The areas of the screen. An area that is not shown is empty.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Panes {
    pub bar: Rect,
    pub list: Rect,
    pub between: Rect,
    pub head: Rect,
    pub history: Rect,
    /// The line that shows who is typing, or which message is being edited or answered.
    pub status: Rect,
    pub composer: Rect,
    pub keys: Rect,
}

impl Panes {
    pub fn of(app: &App) -> Self {
        let screen = Rect::new(0, 0, app.size.0, app.size.1);
        let [bar, body, keys] =
            Layout::vertical([Constraint::Length(1), Constraint::Fill(1), Constraint::Length(1)]).areas(screen);
        let list_wanted = (screen.width * 3 / 10).clamp(24, 38);
        let (list, between, thread) = if app.has_two_panes() {
            let widths = [Constraint::Length(list_wanted), Constraint::Length(1), Constraint::Fill(1)];
            let [list, between, thread] = Layout::horizontal(widths).areas(body);
            (list, between, thread)
        } else if app.focus == Focus::Thread && app.thread.is_some() {
            (Rect::default(), Rect::default(), body)
        } else {
            (body, Rect::default(), Rect::default())
        };
        let cells = Self::cells_of(thread);
        let rows = app.thread.as_ref().map_or(1, |thread| thread.composer.shown(cells).rows.len());
        let most = usize::from(thread.height / 3).clamp(1, COMPOSER_ROWS_MAX);
        let composer_rows = u16::try_from(rows.clamp(1, most)).unwrap_or(1);
        let head = Constraint::Length(head::rows(app));
        let heights = [head, Constraint::Fill(1), Constraint::Length(1), Constraint::Length(composer_rows)];
        let [head, history, status, composer] = Layout::vertical(heights).areas(thread);
        Self { bar, list, between, head, history, status, composer, keys }
    }

    /// The input's width, leaving room for the prompt and for the cursor after a full row.
    const fn cells_of(thread: Rect) -> usize {
        (thread.width as usize).saturating_sub(4)
    }

    pub const fn composer_cells(&self) -> usize {
        Self::cells_of(self.composer)
    }

    pub const fn list_items(&self) -> usize {
        self.list.height as usize / list::ITEM_ROWS
    }
}

pub fn draw(app: &App, frame: &mut Frame<'_>) {
    let panes = Panes::of(app);
    bar::draw(app, panes.bar, frame);
    list::draw(app, panes.list, frame);
    for row in panes.between.rows() {
        put(Line::styled("│", DIM), row, frame);
    }
    history::draw(app, &panes, frame);
    bottom::draw(app, &panes, frame);
    bottom::draw_keys(app, panes.keys, frame);
    overlay::draw(app, &panes, frame);
}

fn put(line: Line<'_>, area: Rect, frame: &mut Frame<'_>) {
    if !area.is_empty() {
        frame.render_widget(Paragraph::new(line), area);
    }
}

/// Gives each user the same colour everywhere.
fn name_style(user: UserId) -> Style {
    const COLOURS: [Color; 4] = [Color::Green, Color::Magenta, Color::Blue, Color::Cyan];
    let place = user.to_u128() % COLOURS.len() as u128;
    Style::new().fg(COLOURS[place as usize]).add_modifier(Modifier::BOLD)
}
