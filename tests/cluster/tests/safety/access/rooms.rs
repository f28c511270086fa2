//! The same rows once more, about a room and by those who have not joined it.

use std::collections::BTreeMap;

use super::{
    Line,
    attempt::{Outcome, attempt},
    callers::Caller,
    page,
    rows::{Row, Surface, Table},
    rules::{IGNORES_OUTSIDERS, OWN_ROW, lists},
    scene::{NAME, Scene, TEXT},
    stage::Stage,
};

/// All that a visitor's token opens.
const VISITORS: &str = "hello, ping, session:renew, room:watch, room:unwatch, room:heart";

/// What shows a conversation without naming it.
const LISTS: &str = "sync, search:messages, GET /v1/sync, GET /v1/conversations, POST /v1/search/messages";

/// What an audience may add to the log, beside accepting an invitation and changing its own messages.
const VIEWERS_WRITE: &str = "dm:send, dm:react, POST /v1/conversations/{conversation_id}/messages, \
    POST /v1/conversations/{conversation_id}/messages/{message_id}/reactions";

/// What a follower may do beyond a viewer: reads, and changes that nobody else sees. A scheduled message is sent as a viewer's.
const FOLLOWERS: &str = "GET *, conversation:members, conversation:online, thread:list, search:messages, \
    dm:read, dm:delivered, PUT /v1/conversations/{conversation_id}/read, PUT /v1/conversations/{conversation_id}/delivered, \
    schedule:*, POST /v1/schedule*, room:follow, POST /v1/room/follow";

const INTRODUCTION: &str = "
## Rooms

These are the [commands](#commands) and [routes](#routes-for-users) about a group, if it is a [room](conversations.md#rooms) with
`audience: granted`, `audience_may: write` and `visitors`. Operations with the same outcomes share a row, and `…` stands for
`/v1/conversations/{conversation_id}`. A *refused* visitor gets `forbidden` in a session, and `unauthorized` from a route.
";

/// A visitor tries every row, and the others those about the room.
pub async fn perform<'a>(stage: &Stage, table: &'a Table) -> Vec<Line<'a>> {
    if !matches!(table.surface, Surface::Commands | Surface::UserRoutes | Surface::AppRoutes) {
        return Vec::new();
    }
    let (mut scene, mut lines) = (Scene::room(stage).await, Vec::new());
    for row in &table.rows {
        let is_about_room = table.surface != Surface::AppRoutes
            && !row.is_direct
            && (row.names("conversation_id") || lists(LISTS, row));
        let mut cells = Vec::new();
        for caller in Caller::AUDIENCE.into_iter().filter(|it| is_about_room || *it == Caller::Visitor) {
            cells.push((caller, attempt(stage, &scene, (table.surface, row), caller, &mut None).await));
        }
        if cells.iter().any(|(_, it)| it.wrote) || row.is_of_member || row.operation.ends_with("unfollow") {
            scene = Scene::room(stage).await;
        }
        lines.push(Line { row, cells, limits: None });
    }
    lines
}

/// A sentence for each rule that a cell of this line breaks.
pub fn broken(Line { row, cells, .. }: &Line<'_>) -> Vec<String> {
    let mut faults = Vec::new();
    for (caller, outcome) in cells {
        let broken = rules(row, *caller, outcome, &cells[0].1).into_iter().filter(|(_, holds)| !holds);
        faults
            .extend(broken.map(|(rule, _)| format!("{} as {}: {rule}, but: {outcome:?}", row.title(), caller.title())));
    }
    faults
}

fn rules(row: &Row, caller: Caller, outcome: &Outcome, viewers: &Outcome) -> Vec<(&'static str, bool)> {
    let Outcome { refusal, response, shown, wrote, revealed, .. } = outcome;
    let (is_refused, is_invited) = (refusal.is_some(), row.names("invitation"));
    let sees = *shown || response.contains(TEXT) || response.contains(NAME);
    let lists_people = ["members", "online", "bans"].iter().any(|it| row.operation.ends_with(it));
    let mut rules = vec![
        ("a refusal shows and changes nothing", !(is_refused && (sees || *wrote))),
        ("no request is malformed or meets a fault", !matches!(refusal.as_deref(), Some("bad_request" | "internal"))),
        ("an audience lists no members and no bans", !lists_people || !shown && revealed.is_empty()),
    ];
    match caller {
        Caller::Viewer => {
            let is_own = row.names("own_message") && !row.is_of_member;
            let may_write = is_invited || is_own || lists(VIEWERS_WRITE, row) && !row.body.contains("mentions_all");
            rules.push(("a viewer only sends, reacts, and changes their own messages", *wrote == may_write));
        }
        Caller::Follower => {
            let is_private = lists(FOLLOWERS, row) || lists(OWN_ROW, row);
            let is_same = *wrote == viewers.wrote && (is_private || is_refused == viewers.refusal.is_some());
            rules.push(("a follower can do nothing to others that a viewer cannot", is_same));
        }
        Caller::FormerFollower if is_invited => {}
        Caller::FormerFollower => {
            let is_ignored = [LISTS, IGNORES_OUTSIDERS, OWN_ROW].iter().any(|it| lists(it, row));
            rules.push(("following gives no access", !sees && !wrote));
            rules.push((
                "an outsider cannot tell a room from none",
                is_ignored || refusal.as_deref() == Some("not_found"),
            ));
        }
        _ => {
            let is_shut = matches!(refusal.as_deref(), Some("forbidden" | "unauthorized"));
            rules.push(("a visitor's token opens nothing but the watch", is_shut || lists(VISITORS, row)));
        }
    }
    rules
}

/// The page's section.
pub fn section(lines: &[Line<'_>]) -> String {
    let mut rows = BTreeMap::<Vec<String>, Vec<String>>::new();
    for line in lines.iter().filter(|line| line.cells.len() == Caller::AUDIENCE.len()) {
        let row = line.row;
        let cell = |(caller, outcome): &(Caller, Outcome)| match &outcome.refusal {
            Some(_) if *caller == Caller::Visitor && !lists(VISITORS, row) => "refused".to_owned(),
            Some(code) => code.clone(),
            None if row.shows.is_some() && !outcome.shown => "hidden".to_owned(),
            None => page::cell(line, outcome),
        };
        // Their case says that the caller has no grant.
        let title = if row.given.as_deref() == Some("room") || row.case.is_empty() {
            format!("`{}`", row.operation)
        } else {
            format!("`{}` ({})", row.operation, row.case)
        };
        let titles = rows.entry(line.cells.iter().map(cell).collect()).or_default();
        if !titles.contains(&title) {
            titles.push(title);
        }
    }
    let mut text = format!(
        "{INTRODUCTION}\n| operations | {} |\n|---|---|---|---|---|\n",
        Caller::AUDIENCE.map(Caller::title).join(" | ")
    );
    for (cells, titles) in rows {
        text += &format!(
            "| {} | {} |\n",
            titles.join(", ").replace("/v1/conversations/{conversation_id}", "…"),
            cells.join(" | ")
        );
    }
    text
}
