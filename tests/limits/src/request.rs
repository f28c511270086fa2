//! A request as plain JSON, so that it can hold what no type of the protocol would, and its bytes on each way in.

use serde_json::{Value, json};
use tertulia_wire::limits::CLIENT_FRAME_BYTES;

use crate::{http, socket::frame};

/// Stands for a nested object until a request is encoded: no library writes one as deep as the tests want.
pub(crate) const NESTED: &str = "<nested>";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Way {
    Json,
    MessagePack,
    SocketIo,
    Rest,
    /// REST under `/v1/app`, with an API key.
    BackEnd,
}

impl Way {
    pub const ALL: [Self; 5] = [Self::Json, Self::MessagePack, Self::SocketIo, Self::Rest, Self::BackEnd];
    pub const OF_USERS: [Self; 4] = [Self::Json, Self::MessagePack, Self::SocketIo, Self::Rest];
    pub const SOCKETS: [Self; 3] = [Self::Json, Self::MessagePack, Self::SocketIo];

    pub const fn is_http(self) -> bool {
        matches!(self, Self::Rest | Self::BackEnd)
    }

    /// Whether a [kind](Request::kind) of request exists on this way.
    pub fn has(self, kind: &str) -> bool {
        if self.is_http() { self.route(kind).is_some() } else { !kind.contains(' ') }
    }

    /// The method and the path, with the names of fields in braces.
    fn route(self, kind: &str) -> Option<String> {
        let route = match kind {
            "dm:send" => "POST ~/messages",
            "dm:edit" => "PUT ~/messages/{message_id}",
            "dm:delete" => "DELETE ~/messages/{message_id}",
            "dm:react" => "POST ~/messages/{message_id}/reactions",
            "conversation:create" => "POST /v1/conversations",
            "conversation:get" => "GET ~",
            "conversation:rename" => "PATCH ~",
            "conversation:add" => "POST ~/members",
            "conversation:remove" => "POST ~/members/remove",
            "conversation:ban" => "POST ~/bans",
            "conversation:bans" => "GET ~/bans",
            "conversation:role" => "PATCH ~/members/{user_id}",
            "conversation:members" => "GET ~/members",
            "conversation:update" => "PATCH ~/settings",
            "conversation:join" => "POST ~/join",
            "conversation:leave" => "POST ~/leave",
            "conversation:keep" => "PATCH ~/kept",
            "history" => "GET ~/messages",
            "thread:get" => "GET ~/threads/{message_id}",
            "thread:list" => "GET ~/threads",
            "signal:send" => "POST ~/signals",
            "stream:append" => "POST ~/streams",
            "stream:cancel" => "DELETE ~/streams/{temp_id}",
            "stream:list" => "GET ~/streams",
            "badge:get" => "GET /v1/badge",
            "reaction:list" => "GET ~/messages/{message_id}/reactions",
            "conversation:online" => "GET ~/online",
            "sync" => "GET /v1/sync",
            "profile:get" => "GET /v1/users",
            "profile:set" => "PATCH /v1/profile",
            "block" => "PUT /v1/blocks/{user_id}",
            "unblock" => "DELETE /v1/blocks/{user_id}",
            "block:list" => "GET /v1/blocks",
            "schedule:set" => "POST /v1/schedule",
            "schedule:cancel" => "POST /v1/schedule/cancel",
            "schedule:list" => "GET /v1/schedule",
            "search:messages" => "POST /v1/search/messages",
            "search:people" => "POST /v1/search/people",
            "report:create" => "POST /v1/report/create",
            route if route.contains(' ') => route,
            _ => return None,
        };
        let route = route.replace('~', "/v1/conversations/{conversation_id}");
        match (self, route.contains("/v1/app/")) {
            (Self::Rest, false) | (Self::BackEnd, true) => Some(route),
            (Self::BackEnd, false) if OF_BACK_END.contains(&kind) => Some(route.replace("/v1/", "/v1/app/")),
            _ => None,
        }
    }
}

/// What a back end can do like a user.
const OF_BACK_END: [&str; 12] = [
    "dm:send",
    "conversation:create",
    "conversation:rename",
    "conversation:add",
    "conversation:remove",
    "conversation:members",
    "conversation:ban",
    "conversation:bans",
    "conversation:update",
    "history",
    "profile:get",
    "POST /v1/attachments",
];

#[derive(Debug, Clone)]
pub struct Request {
    /// The type of a command, or the method and path of a request that only REST has.
    pub kind: &'static str,
    /// With the fields of the path.
    pub data: Value,
    /// The levels of [`NESTED`], or 0.
    pub(crate) depth: usize,
}

/// A request as it goes on a connection.
#[derive(Debug, Clone)]
pub struct Encoded {
    pub bytes: Vec<u8>,
    /// Whether its frame or body is above `client_frame_bytes`.
    pub is_too_large: bool,
    /// Whether its request line and headers are above [`http::HEAD_BYTES`].
    pub has_long_head: bool,
}

impl Request {
    pub const fn new(kind: &'static str, data: Value) -> Self {
        Self { kind, data, depth: 0 }
    }

    /// Sets the field at a path such as `attachments.0.key`.
    pub fn with(mut self, path: &str, value: impl Into<Value>) -> Self {
        *self.field(path) = value.into();
        self
    }

    pub(crate) fn field(&mut self, path: &str) -> &mut Value {
        path.split('.').fold(&mut self.data, |value, step| match step.parse::<usize>() {
            Ok(index) => &mut value[index],
            Err(_) => &mut value[step],
        })
    }

    fn envelope(&self) -> Value {
        json!({ "id": 1, "type": self.kind, "data": self.data })
    }

    /// `token` is for the ways over HTTP. Panics if the way does not [have](Way::has) this kind.
    pub fn encode(&self, way: Way, token: &str) -> Encoded {
        if way.is_http() {
            return self.over_http(way, token);
        }
        let payload = self.payload(way);
        let is_too_large = payload.len() > CLIENT_FRAME_BYTES;
        Encoded { bytes: frame(way, &payload), is_too_large, has_long_head: false }
    }

    /// What a frame holds.
    pub fn payload(&self, way: Way) -> Vec<u8> {
        match way {
            Way::SocketIo => format!(r#"421["{}",{}]"#, self.kind, self.json(&self.data)).into(),
            Way::MessagePack => self.message_pack(),
            _ => self.json(&self.envelope()).into(),
        }
    }

    fn json(&self, value: &Value) -> String {
        let json = serde_json::to_string(value).expect("JSON can be written");
        let Some(lists) = self.depth.checked_sub(1) else { return json };
        let nested = format!(r#"{{"a":{}0{}}}"#, "[".repeat(lists), "]".repeat(lists));
        json.replace(&format!("\"{NESTED}\""), &nested)
    }

    fn message_pack(&self) -> Vec<u8> {
        let mut bytes = rmp_serde::to_vec(&self.envelope()).expect("JSON can be written");
        if let Some(lists) = self.depth.checked_sub(1) {
            let at = bytes.windows(NESTED.len()).position(|it| it == NESTED.as_bytes()).expect("it has a depth");
            // A map of one entry, its key, lists of one item each, and 0; in place of the text and its header.
            let nested = [&[0x81, 0xa1, b'a'][..], &vec![0x91; lists], &[0]].concat();
            bytes.splice(at - 1..at + NESTED.len(), nested);
        }
        bytes
    }

    fn over_http(&self, way: Way, token: &str) -> Encoded {
        let mut target = way.route(self.kind).unwrap_or_else(|| panic!("{way:?} has no {}", self.kind));
        let mut fields = self.data.as_object().cloned().unwrap_or_default();
        fields.retain(|name, value| {
            let place = format!("{{{name}}}");
            let is_in_path = target.contains(&place);
            if is_in_path {
                target = target.replace(&place, &in_url(value));
            }
            !is_in_path
        });
        let mut body = String::new();
        if target.starts_with("GET") || target.starts_with("DELETE") {
            let query: Vec<String> = fields.iter().map(|(name, value)| format!("{name}={}", in_url(value))).collect();
            target = format!("{target}?{}", query.join("&"));
        } else if !fields.is_empty() {
            body = self.json(&fields.into());
        }
        let head = http::head(&target, &format!("Authorization: Bearer {token}\r\n"), body.len());
        let (is_too_large, has_long_head) = (body.len() > CLIENT_FRAME_BYTES, head.len() > http::HEAD_BYTES);
        Encoded { bytes: (head + &body).into(), is_too_large, has_long_head }
    }
}

/// No case has a character that needs an escape.
fn in_url(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(items) => items.iter().map(in_url).collect::<Vec<_>>().join(","),
        other => other.to_string(),
    }
}
