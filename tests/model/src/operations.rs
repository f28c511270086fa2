//! The commands and routes that this test uses, and those that it leaves out. Any other fails it.

use std::collections::BTreeSet;

use serde_json::Value;
use tertulia_test_support::routes;
use tertulia_wire::client::Command;

use crate::steps::Via::{self, Backend, Rest, Socket};

const ALL: &[Via] = &[Socket, Rest, Backend];
const USER: &[Via] = &[Socket, Rest];
const HTTP: &[Via] = &[Rest, Backend];
/// Stands for the route that [`routes::find`] has under the same name.
const SHARED: &str = "";

/// A name, the ways in, and the route below `/v1` or `/v1/app`. On a socket, the name's first word is the command.
#[rustfmt::skip]
const USED: &[(&str, &[Via], &str)] = &[
    ("hello", &[Socket], ""),
    ("ping", &[Socket], ""),
    ("dm:send", ALL, SHARED),
    ("dm:send to", ALL, SHARED),
    ("dm:edit", ALL, SHARED),
    ("dm:delete", ALL, SHARED),
    ("message", &[Backend], "GET /conversations/{conversation_id}/messages/{message_id}"),
    ("set app data", &[Backend], "PUT /conversations/{conversation_id}/messages/{message_id}/app-data"),
    ("dm:react", ALL, SHARED),
    ("dm:read", USER, SHARED),
    ("dm:delivered", USER, SHARED),
    ("dm:typing", &[Socket, Backend], "PUT /conversations/{conversation_id}/typing"),
    ("sync", USER, SHARED),
    ("conversation:previews", &[Socket], ""),
    ("own conversations", &[Rest], "GET /conversations"),
    ("conversations", &[Backend], "GET /users/{user_id}/conversations"),
    ("history", ALL, SHARED),
    ("history:batch", &[Socket], ""),
    ("thread:get", ALL, SHARED),
    ("thread:list", USER, SHARED),
    ("search:messages", USER, "POST /search/messages"),
    ("schedule:set", USER, SHARED),
    ("schedule:cancel", USER, SHARED),
    ("schedule:list", USER, SHARED),
    ("announce upload", HTTP, "POST /attachments"),
    ("complete upload", HTTP, "POST /attachments/{attachment_id}/complete"),
    ("download", HTTP, "GET /conversations/{conversation_id}/messages/{seq}/attachments/{index}"),

    ("conversation:create", ALL, SHARED),
    ("conversation:get", ALL, SHARED),
    ("conversation:rename", ALL, SHARED),
    ("conversation:update", ALL, SHARED),
    ("conversation:members", ALL, SHARED),
    ("conversation:add", ALL, SHARED),
    ("conversation:remove", ALL, SHARED),
    ("remove member", HTTP, SHARED),
    ("conversation:ban", ALL, SHARED),
    ("lock ban", &[Backend], "POST /conversations/{conversation_id}/bans?locked=true"),
    ("conversation:unban", ALL, "DELETE /conversations/{conversation_id}/bans/{user_id}"),
    ("conversation:bans", ALL, SHARED),
    ("conversation:role", ALL, SHARED),
    ("conversation:join", USER, SHARED),
    ("conversation:leave", USER, SHARED),
    ("conversation:keep", USER, SHARED),
    ("mute", &[Rest], "PUT /conversations/{conversation_id}/mute"),
    ("unmute", &[Rest], "DELETE /conversations/{conversation_id}/mute"),

    ("signal:send", ALL, SHARED),
    ("stream:append", ALL, SHARED),
    ("stream:list", ALL, SHARED),
    ("stream:cancel", ALL, SHARED),
    ("write answer", &[Backend], "POST /conversations/{conversation_id}/answers"),
    ("answer:stop", ALL, SHARED),
    ("answer:decide", ALL, SHARED),
    ("answer:retry", USER, SHARED),
    ("reaction:list", ALL, SHARED),
    ("conversation:online", ALL, SHARED),
    ("badge:get", USER, SHARED),
    ("badge", &[Backend], "GET /users/{user_id}/badge"),
    ("open direct", &[Backend], "PUT /direct/{user_id}/{other_id}"),
    ("delete conversation", &[Backend], "DELETE /conversations/{conversation_id}"),
    ("read for", &[Backend], "PUT /conversations/{conversation_id}/members/{user_id}/read"),
    ("delivered for", &[Backend], "PUT /conversations/{conversation_id}/members/{user_id}/delivered"),
    ("keep for", &[Backend], "PATCH /conversations/{conversation_id}/members/{user_id}/kept"),
    ("block for", &[Backend], "PUT /users/{user_id}/blocks/{other_id}"),
    ("unblock for", &[Backend], "DELETE /users/{user_id}/blocks/{other_id}"),
    ("blocks", &[Backend], "GET /users/{user_id}/blocks"),
    ("feed", &[Backend], "GET /feed"),

    ("room:watch", &[Socket], ""),
    ("room:unwatch", &[Socket], ""),
    ("room:heart", &[Socket], ""),
    ("room:follow", USER, "POST /room/follow"),
    ("room:unfollow", USER, "POST /room/unfollow"),
    ("grant", &[Backend], "PUT /conversations/{conversation_id}/grants/{user_id}"),
    ("revoke", &[Backend], "DELETE /conversations/{conversation_id}/grants/{user_id}"),
    ("followers", &[Backend], "GET /conversations/{conversation_id}/followers"),
    ("add followers", &[Backend], "POST /conversations/{conversation_id}/followers"),
    ("remove follower", &[Backend], "DELETE /conversations/{conversation_id}/followers/{user_id}"),

    ("group:browse", USER, "POST /group/browse"),
    ("change team", &[Backend], "PUT /teams/{team}"),
    ("all conversations", &[Backend], "GET /directory/conversations"),
    ("all users", &[Backend], "GET /directory/users"),

    ("profile:get", ALL, SHARED),
    ("profile:sync", &[Socket], ""),
    ("profile:set", USER, SHARED),
    ("own profile", &[Rest], "GET /profile"),
    ("user", HTTP, "GET /users/{user_id}"),
    ("change user", &[Backend], "PATCH /users/{user_id}"),
    ("search:people", USER, "POST /search/people"),
    ("presence:subscribe", &[Socket], ""),
    ("presence:unsubscribe", &[Socket], ""),
    ("block", USER, SHARED),
    ("unblock", USER, SHARED),
    ("block:list", USER, SHARED),
    ("session:list", USER, "POST /session/list"),
    ("sessions", &[Backend], "GET /users/{user_id}/sessions"),
    ("register device", &[Rest], "POST /devices/register"),
    ("own devices", &[Rest], "GET /devices"),
    ("devices", &[Backend], "GET /users/{user_id}/devices"),
    ("notifications", &[Rest], "GET /notifications"),

    ("report:create", USER, "POST /report/create"),
    ("reports", &[Backend], "GET /reports"),
    ("report", &[Backend], "GET /reports/{report_id}"),
    ("evidence", &[Backend], "GET /reports/{report_id}/attachments/{index}"),
    ("resolve", &[Backend], "POST /reports/{report_id}/resolution"),
    ("sanction", &[Backend], "POST /users/{user_id}/sanctions"),
    ("sanctions", &[Backend], "GET /users/{user_id}/sanctions"),
    ("lift", &[Backend], "DELETE /users/{user_id}/sanctions/{sanction_id}"),
    ("start removal", &[Backend], "POST /users/{user_id}/removals"),
    ("removals", &[Backend], "GET /users/{user_id}/removals"),
    ("audit", &[Backend], "GET /audit"),
    ("start export", &[Backend], "POST /users/{user_id}/exports"),
    ("export", &[Backend], "GET /users/{user_id}/exports/latest"),
    ("start erasure", &[Backend], "POST /users/{user_id}/erasure"),
    ("erasure", &[Backend], "GET /users/{user_id}/erasure"),
    ("start merge", &[Backend], "POST /users/{user_id}/merge"),
    ("merge", &[Backend], "GET /users/{user_id}/merge"),
];

/// What the observers must get, so that their checks are not empty.
const OBSERVED: [&str; 4] = ["push.send", "message.created", "message.edited", "message.unread"];

/// A reason, and the operations that it covers.
const LEFT_OUT: &[(&str, &[&str])] = &[
    (
        "they are a grant and a clearing by another way, and `app::direct` checks what differs",
        &[
            "PUT /v1/app/room-sets/{room_set}/grants/{user_id}",
            "DELETE /v1/app/room-sets/{room_set}/grants/{user_id}",
            "POST /v1/app/conversations/{conversation_id}/members/{user_id}/clear",
        ],
    ),
    (
        "they change which tokens are valid, and nothing that a user can read",
        &[
            "session:renew",
            "session:idle",
            "session:receipts",
            "session:sign_out",
            "POST /v1/session/sign_out",
            "POST /v1/app/users/{user_id}/sign-out",
        ],
    ),
    (
        "they change only which notifications are sent, which the model leaves open",
        &["DELETE /v1/devices/{device_id}", "PUT /v1/notifications/quiet-hours", "PUT /v1/notifications/previews"],
    ),
    (
        "keys are opaque to the server and belong to no conversation; `safety::personal::canary` erases them",
        &[
            "GET /v1/keys/devices",
            "PUT /v1/keys/devices/{device_id}",
            "DELETE /v1/keys/devices/{device_id}",
            "POST /v1/keys/query",
            "POST /v1/keys/device-ids",
            "POST /v1/keys/claim",
            "POST /v1/keys/messages",
            "GET /v1/keys/messages/{device_id}",
            "DELETE /v1/keys/messages/{device_id}",
            "GET /v1/keys/backup",
            "PUT /v1/keys/backup",
            "DELETE /v1/keys/backup",
            "GET /v1/keys/backup/entries",
            "POST /v1/keys/backup/entries",
        ],
    ),
];

/// The way that an operation takes, which is the wanted one if it has that, and its command or route there.
pub fn resolve(name: &str, wanted: Via) -> (Via, String) {
    let (_, ways, route) = USED.iter().find(|row| row.0 == name).unwrap_or_else(|| panic!("no operation `{name}`"));
    let route = routes::find(name).map_or(*route, |(route, _)| route);
    let via = if ways.contains(&wanted) { wanted } else { ways[0] };
    let operation = match via {
        Socket => name.split(' ').take(1).collect(),
        Rest => route.replace(' ', " /v1"),
        Backend => route.replace(' ', " /v1/app"),
    };
    (via, operation)
}

pub fn unused(used: &BTreeSet<String>) -> Vec<String> {
    listed().chain(OBSERVED.map(String::from)).filter(|it| !used.contains(it)).collect()
}

pub fn unknown(openapi: &Value) -> Vec<String> {
    let mut all: Vec<String> = Command::TYPES.iter().map(ToString::to_string).collect();
    for (path, methods) in openapi["paths"].as_object().expect("the document has paths") {
        let methods = methods.as_object().expect("a path has methods").keys();
        all.extend(methods.map(|method| format!("{} {path}", method.to_uppercase())));
    }
    let known: BTreeSet<String> =
        LEFT_OUT.iter().flat_map(|row| row.1).map(ToString::to_string).chain(listed()).collect();
    all.retain(|it| !known.contains(it));
    all
}

fn listed() -> impl Iterator<Item = String> {
    USED.iter().flat_map(|(name, ways, _)| ways.iter().map(|via| resolve(name, *via).1))
}
