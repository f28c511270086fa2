//! The authorisation matrix: every operation, made by every kind of caller in a real cluster.
//!
//! `operations` lists what the code offers, and `rows` has an example of each. `scene` and `fixtures` make what an example
//! names, and `attempt` makes the request. `rules` says what must hold of the outcomes, and `page` writes them down in
//! `docs/reference/access.md`.
//!
//! `teams` adds the column of another team. `fields` and `field_claims` check the page's table of what others see, and `write_only`
//! the responses to the back end's writes. `rooms` has the table and the rules for a room's audience. `growth` checks
//! that no operation costs more as its data grows.

mod attempt;
mod callers;
mod field_claims;
mod fields;
mod fixtures;
mod growth;
mod limits;
mod operations;
mod page;
mod rooms;
mod rows;
mod rules;
mod scene;
mod stage;
mod teams;
mod write_only;

use futures_util::future::join_all;

use self::{
    attempt::{Outcome, attempt},
    callers::Caller,
    rows::{Row, Surface, Table},
    scene::Scene,
    stage::Stage,
};

/// A row, and what each of its table's callers got.
struct Line<'a> {
    row: &'a Row,
    cells: Vec<(Caller, Outcome)>,
    /// The rate limits of a route, as the page shows them.
    limits: Option<String>,
}

#[tokio::test]
async fn every_caller_gets_what_the_access_page_says_and_no_more() {
    let tables = Surface::ALL.map(Table::read);
    let (stage, with_teams) = tokio::join!(Stage::start(|it| it), Stage::with_teams());
    assert_none(&operations::mismatches(&stage, &tables).await);

    let (mut matrix, columns) = tokio::join!(
        join_all(tables.iter().map(async |table| (table, perform(&stage, &with_teams, table).await))),
        join_all(tables.iter().map(|table| teams::perform(&with_teams, table))),
    );
    let mut faults = Vec::new();
    for ((table, lines), column) in matrix.iter_mut().zip(columns) {
        faults.extend(lines.iter_mut().zip(column).flat_map(|(line, it)| it.add_to(line)));
        faults.extend(lines.iter().flat_map(|it| rules::broken(table.surface, it)));
    }
    let in_rooms = join_all(tables.iter().map(|table| rooms::perform(&stage, table))).await;
    let in_rooms = Vec::from_iter(in_rooms.into_iter().flatten());
    faults.extend(in_rooms.iter().flat_map(rooms::broken));
    faults.extend(page::differences(&matrix, &rooms::section(&in_rooms)));
    assert_none(&faults);
    stage.cluster.assert_no_errors();
    with_teams.cluster.assert_no_errors();
}

async fn perform<'a>(stage: &Stage, with_teams: &Stage, table: &'a Table) -> Vec<Line<'a>> {
    let (mut scene, mut lines) = (Scene::new(stage).await, Vec::new());
    for row in &table.rows {
        let mut own_scene;
        let (stage, scene) = if row.needs_teams {
            own_scene = Scene::new(with_teams).await;
            (with_teams, &mut own_scene)
        } else {
            (stage, &mut scene)
        };
        // One user can have only so many devices.
        if row.is_of_member {
            *scene = Scene::new(stage).await;
        }
        let (mut cells, mut spare) = (Vec::new(), None);
        for caller in table.surface.callers() {
            let outcome = attempt(stage, scene, (table.surface, row), caller, &mut spare).await;
            if outcome.wrote && !row.is_direct {
                *scene = Scene::new(stage).await;
            }
            cells.push((caller, outcome));
        }
        let limits = limits::of(stage, table.surface, row, &cells).await;
        lines.push(Line { row, cells, limits });
    }
    lines
}

#[track_caller]
fn assert_none(faults: &[String]) {
    assert!(faults.is_empty(), "\n{}\n", faults.join("\n"));
}
