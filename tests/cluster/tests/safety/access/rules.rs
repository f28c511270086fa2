//! What must hold whatever the page says, so that writing the page anew cannot hide a hole.
//!
//! Each list names what is allowed, so a new operation is closed until it is added here.

use super::{
    Line,
    attempt::{CUT_OFF, Outcome},
    callers::Caller,
    rows::{Row, Surface},
    scene::{NAME, TEXT},
    teams::comparable,
};

/// Routes that need no credential. `*` ends a prefix.
const PUBLIC: &str = "GET /, GET /app.js, GET /push-key, GET /docs, GET /v1/openapi.json, GET /health/*, GET /metrics, \
    GET /elements.js, GET /static/*, GET /v1/ws, POST /v1/poll, GET /socket.io/, POST /v1/dev/login, GET /v1/dev/users/{name}, \
    GET /desk, GET /desk/, GET /desk/app.js, GET /desk/api/ways, POST /desk/api/begin, POST /desk/api/finish, \
    POST /desk/api/development, GET /console/app.js, GET /console/state, GET /console/history/*";

/// What names a conversation and succeeds for an outsider too: it has no effect there, and shows nothing.
pub const IGNORES_OUTSIDERS: &str = "room:unwatch, room:unfollow, POST /v1/room/unfollow, dm:typing, history:batch, schedule:list, GET /v1/schedule, \
    conversation:previews, PUT /v1/conversations/{conversation_id}/mute, DELETE /v1/conversations/{conversation_id}/mute";

/// What shows the names of open groups to their whole team.
const OPEN_GROUPS: &str = "group:browse, POST /v1/group/browse";

/// A former member still has a row in the list of conversations, and may archive it.
pub const OWN_ROW: &str = "conversation:keep, PATCH /v1/conversations/{conversation_id}/kept";

/// What has a `temp_id`, and is left to a sanctioned user beside deleting their own message.
const DESPITE_A_SANCTION: &str = "conversation:leave, POST /v1/conversations/{conversation_id}/leave, \
    conversation:join, POST /v1/conversations/{conversation_id}/join, report:create, POST /v1/report/create";

/// What staff may do beside reading.
const SUPPORT_CHANGES: &str = "POST /v1/app/users/{user_id}/sign-out";
const MODERATOR_CHANGES: &str = "POST /v1/app/reports/{report_id}/resolution, \
    POST /v1/app/users/{user_id}/sanctions, DELETE /v1/app/users/{user_id}/sanctions/{sanction_id}, \
    POST /v1/app/users/{user_id}/removals, DELETE /v1/app/conversations/{conversation_id}/messages/{message_id}";

const EVERY_PROCESS: &str = "Introduce, WatchMap, Status, Audit::Append";
const ROUTERS: &str = "Append, Mark, Block, Conversation, Members, Typing, Live, History, HistoryBatch, Thread, Threads, \
    HasWritten, List::*, Attach, Detach, Sync, Inbox, Blocks, Profiles, SetProfile, Sanction, Keep, WhoAdds, Strangers, WatchPresence, \
    UnwatchPresence, Devices, ChangeDevice, NotificationSettings, SetNotifications, ReadKeys, WriteKeys, ChangeSchedule, \
    Schedule, Relay, StoreUserTexts, UserTexts, Retention, Feed, Audit::Read, Personal::*, Reports::Hold, Reports::List, \
    Reports::Get, Reports::Resolve, Reports::Remove, Reports::Removals, Notify::Attempts, Notify::FirstPending, Processes::Report, \
    Processes::Findings, Processes::Facts, Processes::Routers, Notify::Choose, Rooms::*, Grant, CreateMemorySecret";
const NODES: &str = "Raft, Heartbeat, Propose, Load, Moves, Deliver, DeliverTyping, DeliverLive, Announce, Interest, Heads, Append, \
    Conversation, Members, History, Thread, Profiles, Reports::Written, Rooms::Rules, Rooms::RulesFor, Rooms::Follow, WhoAdds, Strangers, \
    Personal::Conversations, Processes::Report, Processes::Check, Processes::Describe, Processes::Monitor, Notify::Bulletin";
const WORKERS: &str = "History, Profiles, Devices, ChangeDevice, Notification, CheckUnread, StoreUserTexts, UserTexts, Personal::Erased, \
    List::Labels, Notify::Heading, Notify::Unread, Notify::Counts, Notify::Targets, Notify::Record, Processes::Report, Processes::Findings, \
    Processes::Facts, Notify::Attempts, Notify::SkipUnread";
const OPERATORS: &str = "Propose, Load, Moves, ChangeMembership, Initialise, Adopt, Import, ImportProfile, \
    StoreUserTexts, UserTexts, Audit::Read, Audit::Trim, Audit::Note, Personal::Start, Personal::Job, \
    Personal::Erasures, Personal::StartMerge, Notify::Explain, Found, Processes::Check, Processes::CheckLocation, \
    Processes::Describe, Processes::PlanRecovery, Processes::Recover";

/// A sentence for each rule that a cell of this line breaks.
pub fn broken(surface: Surface, Line { row, cells, .. }: &Line<'_>) -> Vec<String> {
    let mut faults = Vec::new();
    if !cells.iter().any(|(_, it)| it.refusal == row.at_best && (it.shown || row.shows.is_none())) {
        let answers: Vec<_> = cells.iter().map(|(caller, it)| (caller, &it.response)).collect();
        faults.push(format!("{}: the example works for no caller: {answers:?}", row.title()));
    }
    let of = |caller| cells.iter().find(|(it, _)| *it == caller).map(|(_, outcome)| outcome);
    if let Some((guest, member)) = of(Caller::Guest).zip(of(Caller::Member))
        && (guest.wrote && !member.wrote || guest.shown && !member.shown)
    {
        faults.push(format!("{} as guest: a guest can do no more than a member, but: {guest:?}", row.title()));
    }
    for (caller, outcome) in cells {
        let broken = rules(surface, row, *caller, outcome).into_iter().filter(|(_, holds)| !holds);
        faults
            .extend(broken.map(|(rule, _)| format!("{} as {}: {rule}, but: {outcome:?}", row.title(), caller.title())));
    }
    faults
}

/// The rules for this cell, and whether each holds.
fn rules(surface: Surface, row: &Row, caller: Caller, outcome: &Outcome) -> Vec<(&'static str, bool)> {
    let Outcome { refusal, response, shown, wrote, .. } = outcome;
    let (is_refused, refusal) = (refusal.is_some(), refusal.as_deref().unwrap_or_default());
    let is_passed = !is_refused || row.at_best.as_deref() == Some(refusal);
    let sees = *shown || response.contains(TEXT) || response.contains(NAME);
    let deletes_own = row.names("own_message") && (row.operation == "dm:delete" || row.operation.starts_with("DELETE"));
    // Another user's ticket for an upload counts as a wrong one.
    let is_malformed = matches!(refusal, "bad_request" | "unknown_type" | "internal" | "Internal" | "415" | "422")
        && !(row.is_of_member && row.names("ticket"));

    let mut rules = vec![
        ("a refusal shows and changes nothing", !(is_refused && (sees || *wrote))),
        ("no request is malformed or meets a fault", !is_malformed),
        ("a credential opens only its own surface", !is_passed || is_admitted(surface, row, caller)),
    ];
    match (surface, caller) {
        (_, Caller::OtherTeam) => {
            let is_same = outcome.about_nothing.as_ref().is_none_or(|it| comparable(it) == comparable(response));
            rules.push(("another team's things look like those that do not exist", is_same));
            rules.push(("another team sees and changes nothing", !sees && !wrote && outcome.revealed.is_empty()));
        }
        (Surface::Commands | Surface::UserRoutes, Caller::Stranger | Caller::Former) => {
            let is_invited = row.names("invitation");
            let has_name = response.contains(NAME) && !lists(OPEN_GROUPS, row);
            let sees_secret = (*shown && !row.is_public) || has_name || response.contains(TEXT);
            rules.push(("an outsider sees nothing of a conversation", !sees_secret));
            rules.push(("an outsider changes no conversation uninvited", !wrote || is_invited));
            let is_own = caller == Caller::Former && lists(OWN_ROW, row);
            if row.names("conversation_id") && !is_invited && !is_own && !lists(IGNORES_OUTSIDERS, row) {
                rules.push(("an outsider cannot tell a conversation from none", refusal == "not_found"));
            }
        }
        (Surface::Commands | Surface::UserRoutes, Caller::Sanctioned) if !deletes_own => {
            let is_write = *wrote || row.names("temp_id");
            rules.push(("a sanctioned user writes nothing", is_refused || !is_write || lists(DESPITE_A_SANCTION, row)));
        }
        (Surface::Commands | Surface::UserRoutes, Caller::Blocked) if row.is_direct || row.names("peer") => {
            rules.push(("a blocked user does not reach the blocker", !wrote || deletes_own));
            rules.push(("a blocked user does not see the blocker online", !response.contains(r#""online":true"#)));
        }
        (Surface::AppRoutes, Caller::Support) => {
            rules.push(("support reads no text and changes no conversation", !response.contains(TEXT) && !wrote));
        }
        (Surface::AppRoutes, Caller::Moderator) => {
            rules.push(("a moderator reads text only as evidence", !response.contains(TEXT) || row.names("report_id")));
        }
        (Surface::AppRoutes, Caller::KeyWithScope) => rules.push(("the documented scope is enough", is_passed)),
        (Surface::ClientPort | Surface::RouterAdmin | Surface::WorkerAdmin | Surface::Console, _) => {
            rules.push(("pages and admin ports show no user's data", !sees));
        }
        (Surface::Calls, _) if !is_admitted(surface, row, caller) => {
            rules.push(("a call outside the role is not looked at", ["Forbidden", CUT_OFF].contains(&refusal)));
        }
        _ => {}
    }
    rules
}

/// Whether this kind of credential may get anything from this operation.
fn is_admitted(surface: Surface, row: &Row, caller: Caller) -> bool {
    match (surface, caller) {
        (Surface::Commands | Surface::UserRoutes, Caller::OtherTeam | Caller::Guest) => true,
        (Surface::Commands | Surface::UserRoutes, _) => Caller::USERS.contains(&caller) && caller != Caller::Banned,
        (Surface::AppRoutes, Caller::Support | Caller::Moderator | Caller::DeskAdmin) => {
            let may_change =
                lists(SUPPORT_CHANGES, row) || (caller != Caller::Support && lists(MODERATOR_CHANGES, row));
            let is_personal = ["/exports", "/erasure", "/merge"].iter().any(|it| row.operation.contains(it));
            (lists("GET *", row) || may_change) && !is_personal && !row.request.contains("as_user")
        }
        (Surface::AppRoutes, _) => caller == Caller::KeyWithScope,
        (Surface::Calls, _) => {
            let own = match caller {
                Caller::Router => ROUTERS,
                Caller::Node => NODES,
                Caller::Worker => WORKERS,
                Caller::Operator => OPERATORS,
                _ => return false,
            };
            lists(EVERY_PROCESS, row) || lists(own, row)
        }
        (Surface::Console, Caller::OperatorToken) => true,
        _ => lists(PUBLIC, row) && !Caller::CERTIFICATES.contains(&caller),
    }
}

pub fn lists(list: &str, Row { operation, .. }: &Row) -> bool {
    list.split(", ").any(|it| it == operation || it.strip_suffix('*').is_some_and(|start| operation.starts_with(start)))
}
