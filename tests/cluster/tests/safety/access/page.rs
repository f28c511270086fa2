//! Writes the outcomes as the tables of `docs/reference/access.md`. The text above [`MARKER`] is kept.

use std::{env, fs};

use super::{
    Line,
    attempt::Outcome,
    fields::FieldTable,
    rows::{Surface, Table, root},
};

const PAGE: &str = "docs/reference/access.md";
const MARKER: &str = "<!-- A test writes the rest of this page. -->\n";

/// Callers with the same outcomes throughout a table.
struct Column {
    callers: Vec<&'static str>,
    cells: Vec<String>,
}

/// The lines in which the page and the outcomes differ. With `UPDATE_DOCS` it writes the page instead.
pub fn differences(matrix: &[(&Table, Vec<Line<'_>>)], rooms: &str) -> Vec<String> {
    let old = fs::read_to_string(root().join(PAGE)).unwrap();
    let (head, _) = old.split_once(MARKER).expect("the page has its marker");
    let sections: String = matrix
        .iter()
        .map(|(table, lines)| section(table, lines) + if table.surface == Surface::UserRoutes { rooms } else { "" })
        .collect();
    let new = format!("{head}{MARKER}{sections}{}", FieldTable::read().section());
    if env::var_os("UPDATE_DOCS").is_some() {
        fs::write(root().join(PAGE), &new).unwrap();
    } else if new != old {
        let only = |sign: &str, text: &str, other: &str| -> Vec<String> {
            text.lines().filter(|it| !other.lines().any(|line| line == *it)).map(|it| format!("{sign} {it}")).collect()
        };
        let advice = format!("{PAGE} (-) differs from what callers get (+). If that is meant, UPDATE_DOCS=1 writes it");
        return [vec![advice], only("-", &old, &new), only("+", &new, &old)].concat();
    }
    Vec::new()
}

fn section(table: &Table, lines: &[Line<'_>]) -> String {
    let is_uniform = |column: &Column| column.cells.iter().all(|cell| *cell == column.cells[0]);
    let (uniform, mut varied): (Vec<_>, Vec<_>) = columns(lines).into_iter().partition(is_uniform);
    let limits: Option<Vec<String>> = lines.iter().map(|line| line.limits.clone()).collect();
    varied.extend(limits.map(|cells| Column { callers: vec!["[limits](#rate-limits)"], cells }));
    let mut text = format!("\n{}\n", table.introduction);
    if !uniform.is_empty() {
        text += "\n| every operation here gives | to |\n|---|---|\n";
        text.extend(uniform.iter().map(|it| format!("| {} | {} |\n", it.cells[0], it.callers.join(", "))));
    }
    if varied.is_empty() {
        let titles: Vec<String> = lines.iter().map(|line| line.row.title()).collect();
        return text + &format!("\nThe operations are {}.\n", titles.join(", "));
    }
    let is_most = |column: &Column| column.callers.len() * 2 > lines[0].cells.len();
    let heading = |it: &Column| if is_most(it) { "all others".to_owned() } else { it.callers.join(", ") };
    let headings: Vec<String> = varied.iter().map(heading).collect();
    text += &format!("\n| operation | {} |\n|---|{}\n", headings.join(" | "), "---|".repeat(varied.len()));
    for (place, line) in lines.iter().enumerate() {
        let cells: Vec<&str> = varied.iter().map(|column| column.cells[place].as_str()).collect();
        text += &format!("| {} | {} |\n", line.row.title(), cells.join(" | "));
    }
    text
}

fn columns(lines: &[Line<'_>]) -> Vec<Column> {
    let mut columns: Vec<Column> = Vec::new();
    for (place, (caller, _)) in lines[0].cells.iter().enumerate() {
        let cells: Vec<String> = lines.iter().map(|line| cell(line, &line.cells[place].1)).collect();
        match columns.iter_mut().find(|column| column.cells == cells) {
            Some(column) => column.callers.push(caller.title()),
            None => columns.push(Column { callers: vec![caller.title()], cells }),
        }
    }
    columns
}

pub fn cell(line: &Line<'_>, outcome: &Outcome) -> String {
    match outcome {
        Outcome { refusal: Some(code), .. } if line.row.at_best.as_ref() == Some(code) => {
            format!("**admitted** ({code})")
        }
        Outcome { refusal: Some(code), .. } => code.clone(),
        Outcome { wrote: true, .. } => "**writes**".to_owned(),
        Outcome { shown: true, .. } => "**reads**".to_owned(),
        _ if line.cells.iter().any(|(_, other)| other.shown) => "hidden".to_owned(),
        _ => "**yes**".to_owned(),
    }
}
