//! Overlays for safety numbers and the recovery key.

use ratatui::{
    style::{Modifier, Style},
    text::{Line, Span},
};
use tertulia_client::{DeviceState, KnownDevice, Verification};

use super::{BAD, BOLD, DIM, GOOD, WARNING, text, time};
use crate::app::{App, Backup, Identity};

/// The maximum width of the text, in columns.
const CELLS_MAX: usize = 64;
/// How many groups of a safety number, and of a recovery key, go on one row.
const DIGITS_A_ROW: usize = 4;
const LETTERS_A_ROW: usize = 7;

/// The width of the text inside the window's borders.
fn cells_of(screen: usize) -> usize {
    screen.saturating_sub(6).clamp(1, CELLS_MAX)
}

pub fn title(app: &App, identity: &Identity) -> String {
    match (identity.user == app.me, app.people.name(identity.user)) {
        (true, _) => "your own devices".into(),
        (false, name) => format!("safety number with {}", text::one_line(&name)),
    }
}

pub fn identity(app: &App, identity: &Identity, screen: usize) -> Vec<Line<'static>> {
    let cells = cells_of(screen);
    let name = text::one_line(&app.people.name(identity.user));
    let is_own = identity.user == app.me;
    let mut lines = Vec::new();
    if !is_own || identity.verification == Verification::Changed {
        let (words, style) = describe_verification(identity, &name);
        lines.extend(paragraph(&words, style, cells));
    }
    if let Some(number) = &identity.number {
        lines.push(Line::default());
        lines.extend(grouped(number.split(' '), " ", DIGITS_A_ROW));
        lines.push(Line::default());
        let how = format!(
            "Compare it with what {name} sees, face to face or on a call, not in this chat: /verify shows it \
             there. It changes when a device is added or removed."
        );
        lines.extend(paragraph(&how, DIM, cells));
    }
    if !lines.is_empty() {
        lines.push(Line::default());
    }
    let whose = if is_own { "Your other devices".into() } else { format!("Devices of {name}") };
    lines.push(Line::styled(text::cut(&whose, cells), BOLD));
    if identity.devices.is_empty() {
        lines.push(Line::styled("none", DIM));
    }
    lines.extend(identity.devices.iter().flat_map(|device| one_device(app, identity, device, cells)));
    lines
}

fn describe_verification(identity: &Identity, name: &str) -> (String, Style) {
    match (identity.verification, &identity.number) {
        (Verification::Verified, _) => ("Verified: you have compared it, and it is still the same.".into(), GOOD),
        (Verification::Changed, _) => (
            format!(
                "! It has changed since you compared it, or a device's keys have changed. The cause may be a new \
                 device of {name} or of yours, or an eavesdropper: compare it again."
            ),
            WARNING,
        ),
        (Verification::Unverified, Some(_)) => ("Not verified: you have not compared it yet.".into(), DIM),
        (Verification::Unverified, None) => (format!("{name} has no device with keys yet."), DIM),
    }
}

fn one_device(app: &App, identity: &Identity, device: &KnownDevice, cells: usize) -> Vec<Line<'static>> {
    let id = device.address.device.to_string();
    let id = &id[id.len() - 6..];
    let name =
        device.name.as_ref().map_or_else(|| format!("device {id}"), |name| format!("{} ({id})", text::one_line(name)));
    let (state, style) = match device.state {
        DeviceState::Known if identity.verified.contains(&device.address.device) => {
            (format!("verified, since {}", time::full(device.seen_at_ms, &app.zone)), GOOD)
        }
        DeviceState::Known => (format!("since {}", time::full(device.seen_at_ms, &app.zone)), DIM),
        DeviceState::Gone => ("removed".into(), DIM),
        DeviceState::Refused => ("refused: its keys have changed or are not signed".into(), BAD),
    };
    let name = text::cut(&name, cells.saturating_sub(2));
    if text::width(&name) + text::width(&state) + 4 <= cells {
        return vec![Line::from(vec![Span::raw(format!("  {name}  ")), Span::styled(state, style)])];
    }
    let mut lines = vec![Line::raw(format!("  {name}"))];
    let state = text::wrap(&state, cells.saturating_sub(4));
    lines.extend(state.into_iter().map(|row| Line::styled(format!("    {row}"), style)));
    lines
}

pub fn backup(backup: &Backup, screen: usize) -> Vec<Line<'static>> {
    let cells = cells_of(screen);
    match backup {
        Backup::Confirming { replaces } => {
            let mut lines = paragraph(
                "Only a recovery key opens the backup. The server stores your keys encrypted, so that a new device can \
                 read earlier messages.",
                Style::new(),
                cells,
            );
            if *replaces {
                lines.push(Line::default());
                lines.extend(paragraph(
                    "! There is a backup already. A new one replaces it: the old recovery key stops working, and keys \
                     that exist only in the old backup are lost. Run /restore first to keep them.",
                    WARNING,
                    cells,
                ));
            }
            lines
        }
        Backup::Creating => vec![Line::styled("Creating the backup …", DIM)],
        Backup::Created { recovery_key } => {
            let mut lines = paragraph("Your recovery key:", Style::new(), cells);
            lines.push(Line::default());
            lines.extend(grouped(recovery_key.split('-'), "-", LETTERS_A_ROW));
            lines.push(Line::default());
            let what = "Write it down and keep it safe: it is not shown again after Esc. On a new device, use \
                 /restore with this key to read your messages. Your current and future keys are backed up automatically.";
            lines.extend(paragraph(what, DIM, cells));
            lines
        }
    }
}

fn paragraph(words: &str, style: Style, cells: usize) -> Vec<Line<'static>> {
    text::wrap(words, cells).into_iter().map(|row| Line::styled(row, style)).collect()
}

fn grouped<'a>(groups: impl Iterator<Item = &'a str>, between: &str, a_row: usize) -> Vec<Line<'static>> {
    let groups: Vec<&str> = groups.collect();
    let style = Style::new().add_modifier(Modifier::BOLD);
    groups.chunks(a_row).map(|row| Line::styled(format!("  {}", row.join(between)), style)).collect()
}
