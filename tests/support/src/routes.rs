//! The REST route of each command, and how a command's fields become a request.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};

/// A command's type, its route below `/v1` or `/v1/app`, and its reply's type. A name with a space is a second route of
/// the command above it.
const ROUTES: &[(&str, &str, &str)] = &[
    ("dm:send", "POST /conversations/{conversation_id}/messages", "dm:ack"),
    ("dm:send to", "POST /users/{user_id}/messages", "dm:ack"),
    ("dm:edit", "PUT /conversations/{conversation_id}/messages/{message_id}", "dm:ack"),
    ("dm:delete", "DELETE /conversations/{conversation_id}/messages/{message_id}", "dm:ack"),
    ("dm:react", "POST /conversations/{conversation_id}/messages/{message_id}/reactions", "dm:ack"),
    ("dm:read", "PUT /conversations/{conversation_id}/read", "dm:marked"),
    ("dm:delivered", "PUT /conversations/{conversation_id}/delivered", "dm:marked"),
    ("sync", "GET /sync", "sync:page"),
    ("history", "GET /conversations/{conversation_id}/messages", "history:page"),
    ("thread:get", "GET /conversations/{conversation_id}/threads/{message_id}", "thread:page"),
    ("thread:list", "GET /conversations/{conversation_id}/threads", "threads"),
    ("schedule:set", "POST /schedule", "ok"),
    ("schedule:cancel", "POST /schedule/cancel", "ok"),
    ("schedule:list", "GET /schedule", "schedule"),
    ("conversation:create", "POST /conversations", "dm:ack"),
    ("conversation:get", "GET /conversations/{conversation_id}", "conversation"),
    ("conversation:rename", "PATCH /conversations/{conversation_id}", "dm:ack"),
    ("conversation:update", "PATCH /conversations/{conversation_id}/settings", "dm:ack"),
    ("conversation:members", "GET /conversations/{conversation_id}/members", "member:page"),
    ("conversation:add", "POST /conversations/{conversation_id}/members", "dm:ack"),
    ("conversation:remove", "POST /conversations/{conversation_id}/members/remove", "dm:ack"),
    ("remove member", "DELETE /conversations/{conversation_id}/members/{user_id}", "dm:ack"),
    ("conversation:ban", "POST /conversations/{conversation_id}/bans", "dm:ack"),
    ("conversation:bans", "GET /conversations/{conversation_id}/bans", "ban:page"),
    ("conversation:role", "PATCH /conversations/{conversation_id}/members/{user_id}", "dm:ack"),
    ("conversation:join", "POST /conversations/{conversation_id}/join", "dm:ack"),
    ("conversation:leave", "POST /conversations/{conversation_id}/leave", "dm:ack"),
    ("conversation:keep", "PATCH /conversations/{conversation_id}/kept", "kept"),
    ("signal:send", "POST /conversations/{conversation_id}/signals", "ok"),
    ("stream:append", "POST /conversations/{conversation_id}/streams", "ok"),
    ("stream:list", "GET /conversations/{conversation_id}/streams", "streams"),
    ("stream:cancel", "DELETE /conversations/{conversation_id}/streams/{temp_id}", "ok"),
    ("answer:stop", "POST /conversations/{conversation_id}/answers/stop", "ok"),
    ("answer:decide", "POST /conversations/{conversation_id}/answers/{message_id}/decisions", "dm:ack"),
    ("answer:retry", "POST /conversations/{conversation_id}/answers/{message_id}/retries", "dm:ack"),
    ("reaction:list", "GET /conversations/{conversation_id}/messages/{message_id}/reactions", "reaction:page"),
    ("conversation:online", "GET /conversations/{conversation_id}/online", "online"),
    ("badge:get", "GET /badge", "badge"),
    ("profile:get", "GET /users", "profile:list"),
    ("profile:set", "PATCH /profile", "profile"),
    ("block", "PUT /blocks/{user_id}", "ok"),
    ("unblock", "DELETE /blocks/{user_id}", "ok"),
    ("block:list", "GET /blocks", "block:page"),
];

/// Returns a command's route and the type of its reply.
pub fn find(name: &str) -> Option<(&'static str, &'static str)> {
    ROUTES.iter().find(|row| row.0 == name).map(|row| (row.1, row.2))
}

/// Returns the method, the path with its query, and the body. Fields that the route does not name go into the body, or
/// into the query if the method has no body.
pub fn fill<'a>(route: &'a str, fields: &Value) -> (&'a str, String, Option<Value>) {
    let (method, path) = route.split_once(' ').expect("a method and a path");
    let mut path = path.to_owned();
    let mut body = (!matches!(method, "GET" | "DELETE")).then(|| json!({}));
    for (name, value) in fields.as_object().into_iter().flatten() {
        let placeholder = format!("{{{}}}", if name == "to" { "user_id" } else { name });
        if path.contains(&placeholder) {
            path = path.replace(&placeholder, &percent_encoded(&text(value)));
        } else if let Some(body) = &mut body {
            body[name] = value.clone();
        } else {
            add_query(&mut path, name, value);
        }
    }
    (method, path, body)
}

/// Appends a query parameter. A list is separated by commas, so commas and backslashes in its items are escaped.
pub fn add_query(path: &mut String, name: &str, value: &Value) {
    let item = |item: &Value| percent_encoded(&text(item).replace('\\', r"\\").replace(',', r"\,"));
    let value = match value {
        Value::Array(items) => items.iter().map(item).collect::<Vec<_>>().join(","),
        single => percent_encoded(&text(single)),
    };
    let separator = if path.contains('?') { '&' } else { '?' };
    *path += &format!("{separator}{name}={value}");
}

fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

pub(crate) fn percent_encoded(text: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');
    utf8_percent_encode(text, ESCAPED).to_string()
}
