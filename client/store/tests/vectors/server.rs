//! The server of `client/vectors/README.md`. `client/typescript/tests/support/vector-server.mjs` is the same.

use std::collections::{BTreeMap, VecDeque};

use serde_json::{Value, json};
use tertulia_shard_map::{ConversationId, DirectPair, UserId};

pub const ME: UserId = UserId::from_u128(1);
pub const ANA: UserId = UserId::from_u128(2);
pub const GROUP: ConversationId = ConversationId::from_u128(77);

pub fn direct() -> ConversationId {
    DirectPair::new(ME, ANA).conversation_id()
}

pub fn event_id(conversation: ConversationId, seq: u64) -> String {
    format!("{}{seq:025}", u8::from(conversation == GROUP))
}

pub fn seq_of(event_id: &str) -> u64 {
    event_id[1..].parse().unwrap()
}

pub fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub fn merged(mut object: Value, more: &Value) -> Value {
    object.as_object_mut().unwrap().extend(more.as_object().cloned().unwrap_or_default());
    object
}

/// The error for an entry of `answers`, such as `rate_limited 1000`.
pub fn error(answer: &str) -> Value {
    let (code, wait_ms) = answer.split_once(' ').map_or((answer, None), |(code, ms)| (code, ms.parse::<u64>().ok()));
    let retryable = matches!(code, "unavailable" | "rate_limited");
    json!({ "code": code, "message": code, "retryable": retryable, "retry_after_ms": wait_ms })
}

#[derive(Default)]
struct Log {
    events: BTreeMap<u64, Value>,
    rev: u64,
    delivered_seq: u64,
    read_seq: u64,
}

pub enum Response {
    Reply(Value),
    Silence,
    Cut,
}

#[derive(Default)]
pub struct Server {
    logs: BTreeMap<ConversationId, Log>,
    rev: u64,
    /// The `temp_id` that each command first came with.
    temp_ids: BTreeMap<String, Value>,
    pub welcome: Value,
    pub blocked: Vec<Value>,
    pub answers: BTreeMap<String, VecDeque<String>>,
    /// What the client has done in this step, keyed by the name of the vector's expectation.
    pub heard: BTreeMap<&'static str, Vec<String>>,
}

impl Server {
    pub fn restore(&mut self) {
        (self.logs, self.rev) = Default::default();
    }

    pub fn note(&mut self, key: &'static str, line: String) {
        self.heard.entry(key).or_default().push(line);
    }

    pub fn next_answer(&mut self, kind: &str) -> Option<String> {
        self.answers.get_mut(kind)?.pop_front().filter(|answer| answer != "ok")
    }

    fn whole(&mut self, conversation: ConversationId, fields: &Value) -> Value {
        let seq = fields["seq"].as_u64().unwrap();
        let id = |name: &str| fields[name].as_u64().map(|seq| event_id(conversation, seq));
        let usual = json!({
            "id": id("seq"), "conversation_id": conversation, "kind": "message", "sender_id": ANA, "temp_id": format!("t{seq}"),
            "created_at_ms": seq, "message_id": id("message_seq"), "thread": id("thread_seq"),
        });
        let event = merged(usual, fields);
        let earlier = self.logs.entry(conversation).or_default().events.range(..seq).map(|(_, event)| event);
        let message_no = earlier.chain([&event]).filter(|it| it["kind"] == "message" && it["silent"] != true).count();
        merged(json!({ "message_no": message_no }), &event)
    }

    pub fn store(&mut self, conversation: ConversationId, fields: &Value) -> Value {
        let event = self.whole(conversation, fields);
        self.rev += 1;
        let log = self.logs.entry(conversation).or_default();
        log.events.insert(event["seq"].as_u64().unwrap(), event.clone());
        log.rev = self.rev;
        event
    }

    pub fn push(&mut self, conversation: ConversationId, fields: &Value) -> Value {
        let event = self.whole(conversation, fields);
        let (kind, field) = match text(&event["kind"]) {
            "message" => ("dm:new", "message"),
            "edit" => ("dm:edited", "event"),
            "delete" => ("dm:deleted", "event"),
            "reaction" => ("dm:reacted", "event"),
            _ => ("conversation:changed", "event"),
        };
        json!({ "type": kind, "data": { field: event } })
    }

    pub fn respond(&mut self, command: &Value) -> Response {
        let (id, kind, data) = (&command["id"], text(&command["type"]), &command["data"]);
        self.hear(kind, data);
        match self.next_answer(kind).as_deref() {
            None => {
                let (reply, data) = self.execute(kind, data);
                Response::Reply(json!({ "id": id, "type": reply, "data": data }))
            }
            Some("silence") => Response::Silence,
            Some("cut") => Response::Cut,
            Some("lost") => {
                self.execute(kind, data);
                Response::Cut
            }
            Some(answer) => Response::Reply(json!({ "id": id, "type": "error", "error": error(answer) })),
        }
    }

    fn hear(&mut self, kind: &str, data: &Value) {
        let verb = kind.rsplit(':').next().unwrap();
        match kind {
            "hello" | "session:renew" => self.note("session", format!("{verb} {}", text(&data["token"]))),
            "dm:delivered" | "dm:read" => self.note("marks", format!("{verb} {}", data["seq"])),
            "conversation:keep" => {
                for mark in list(&data["threads_read"]) {
                    self.note("marks", format!("read {} in {}", mark["read_seq"], mark["thread_seq"]));
                }
            }
            _ if data["temp_id"].is_string() => {
                let mut words = vec![verb.to_owned()];
                words.extend(data["message_id"].as_str().map(|id| seq_of(id).to_string()));
                words.extend(["content", "emoji", "name"].iter().filter_map(|it| data[it].as_str().map(str::to_owned)));
                words.extend(data["ciphertext"].as_str().map(|it| format!("{it} (encrypted)")));
                words.extend(list(&data["attachments"]).iter().map(|it| format!("[{}]", text(&it["key"]))));
                words.extend(data["thread"].as_str().map(|id| format!("(in {})", seq_of(id))));
                let line = words.join(" ");
                let first = self.temp_ids.entry(format!("{line}{}", data["change"])).or_insert(data["temp_id"].clone());
                let line = if *first == data["temp_id"] { line } else { format!("{line} (new temp_id)") };
                let line = data["seen_seq"].as_u64().map(|seq| format!("{line} (seen {seq})")).unwrap_or(line);
                self.note("sent", line);
            }
            _ => {}
        }
    }

    fn execute(&mut self, kind: &str, data: &Value) -> (&'static str, Value) {
        let id = data["conversation_id"].as_str().map_or(direct(), |id| id.parse().unwrap());
        let log = self.logs.entry(id).or_default();
        let last_seq = log.events.len();
        let event = match kind {
            "hello" => return ("welcome", self.welcome()),
            "session:renew" => return ("renewed", json!({ "token_expires_in_ms": 60_000 })),
            "sync" => return ("sync:page", self.sync(data["rev"].as_u64().unwrap_or(0))),
            "history" => {
                let range =
                    data["after_seq"].as_u64().unwrap_or(0) + 1..data["before_seq"].as_u64().unwrap_or(u64::MAX);
                let events: Vec<_> = log.events.range(range).map(|(_, event)| event).collect();
                let page = json!({ "conversation_id": id, "events": events, "has_more": false, "last_seq": last_seq });
                return ("history:page", page);
            }
            "dm:delivered" | "dm:read" => {
                let seq = data["seq"].as_u64().unwrap();
                log.delivered_seq = log.delivered_seq.max(seq);
                log.read_seq = log.read_seq.max(if kind == "dm:read" { seq } else { 0 });
                let marks =
                    json!({ "conversation_id": id, "delivered_seq": log.delivered_seq, "read_seq": log.read_seq });
                return ("dm:marked", marks);
            }
            "conversation:get" => {
                let info = json!({
                    "conversation_id": id, "kind": if id == GROUP { "group" } else { "direct" }, "created_by": ANA,
                    "created_at_ms": 1, "members": 2, "role": "member", "last_seq": last_seq, "settings": log.newest("settings"),
                });
                return ("conversation", info);
            }
            "conversation:keep" => return ("kept", json!({ "conversation_id": id, "kept": { "version": 1 } })),
            "profile:sync" => return ("profile:changes", json!({ "changed": [] })),
            "profile:get" => return ("profile:list", json!({ "users": [] })),
            "conversation:previews" => return ("preview:page", json!({ "conversations": [], "has_more": false })),
            "block:list" => return ("block:page", json!({ "user_ids": self.blocked, "has_more": false })),
            "ping" => return ("pong", json!({})),
            "dm:send" => json!({ "thread_seq": data["thread"].as_str().map(seq_of) }),
            "dm:edit" => json!({ "kind": "edit" }),
            "dm:delete" => json!({ "kind": "delete" }),
            "dm:react" => json!({ "kind": "reaction", "change": "add" }),
            "conversation:rename" => json!({ "kind": "renamed" }),
            "conversation:leave" => json!({ "kind": "left", "members": [{ "user_id": ME, "role": "member" }] }),
            _ => panic!("the vectors' server has no {kind}"),
        };
        let earlier = log.events.values().find(|it| it["temp_id"] == data["temp_id"]).cloned();
        let is_unseen = |seen: u64| log.events.range(seen + 1..).any(|(_, it)| it["kind"] == "message");
        let keeps_unread = data["seen_seq"].as_u64().is_some_and(is_unseen);
        let own = json!({
            "seq": last_seq + 1, "sender_id": ME, "message_seq": data["message_id"].as_str().map(seq_of),
            "keeps_unread": keeps_unread,
        });
        let message = earlier.unwrap_or_else(|| self.store(id, &merged(merged(own, &event), data)));
        ("dm:ack", json!({ "temp_id": data["temp_id"], "message": message }))
    }

    fn welcome(&self) -> Value {
        let usual = json!({
            "user": { "user_id": ME }, "session_id": ME, "rev": self.rev, "in_large_group": false, "ping_interval_ms": 25_000,
            "level": tertulia_wire::cluster::OLDEST,
            "limits": {
                "frame_bytes": 65_536, "frame_envelopes": 64, "content_bytes": 16_384, "ciphertext_bytes": 32_768, "temp_id_bytes": 64,
                "commands_in_flight": 64,
            },
        });
        merged(usual, &self.welcome)
    }

    fn sync(&self, rev: u64) -> Value {
        let rows: Vec<_> = self.logs.iter().filter(|(_, log)| log.rev > rev).map(|(id, log)| log.row(*id)).collect();
        json!({ "conversations": rows, "rev": self.rev, "has_more": false, "reset": rev > self.rev, "unread_total": 0 })
    }
}

impl Log {
    /// A field of the newest event that has it.
    fn newest(&self, field: &str) -> &Value {
        self.events.values().rev().find_map(|event| event.get(field)).unwrap_or(&Value::Null)
    }

    fn row(&self, id: ConversationId) -> Value {
        let newest = || self.events.values().rev();
        let number = |event: Option<&Value>, field: &str| event.and_then(|it| it[field].as_u64()).unwrap_or(0);
        let last = newest().next().unwrap();
        let about_me = || newest().filter(|it| list(&it["members"]).iter().any(|it| it["user_id"] == json!(ME)));
        let joined = about_me().find(|it| it["kind"] == "joined");
        let left = about_me().next().filter(|it| it["kind"] == "left");
        let own = || newest().filter(|it| it["sender_id"] == json!(ME));
        let read_seq = self.read_seq.max(number(own().find(|it| it["keeps_unread"] != true), "seq"));
        let own_later =
            own().filter(|it| it["kind"] == "message" && it["seq"].as_u64() > Some(read_seq)).count() as u64;
        let read_no = number(self.events.get(&read_seq.max(number(joined, "seq"))), "message_no") + own_later;
        let kind = match id {
            GROUP if self.newest("became_large") == true => json!({ "kind": "large_group" }),
            GROUP => json!({ "kind": "group" }),
            _ => json!({ "kind": "direct", "peer_id": ANA }),
        };
        let row = json!({
            "conversation_id": id, "name": self.newest("name"), "joined_seq": number(joined, "seq").max(1),
            "left_seq": left.map(|it| &it["seq"]), "last_seq": last["seq"], "last_event_id": last["id"],
            "last_at_ms": last["created_at_ms"], "last_message_no": last["message_no"], "read_seq": read_seq,
            "unread": number(Some(last), "message_no") - read_no, "others_delivered_seq": 0, "others_read_seq": 0,
            "settings_seq": self.newest("settings")["seq"],
        });
        merged(row, &kind)
    }
}
