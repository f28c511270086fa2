//! Commands as docs/reference/protocol.md writes them.

use std::{
    sync::atomic::{AtomicU64, Ordering},
    time::{SystemTime, UNIX_EPOCH},
};

use serde_json::{Value, json};
use tertulia_shard_map::ConversationId;
use tertulia_wire::client::{Command, Format, SendMessage, SetSchedule, decode_commands};

/// 1 January 2100.
pub const FAR_MS: i64 = 4_102_444_800_000;

pub const HOUR_MS: i64 = 3_600_000;

pub fn now_ms() -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).expect("it is after 1970").as_millis() as i64
}

pub fn command(kind: &str, data: &Value) -> Command {
    let frame = json!({ "id": 1, "type": kind, "data": data }).to_string();
    decode_commands(Format::Json, frame.as_bytes()).expect("a frame").remove(0).command.expect("a command")
}

pub fn about(kind: &str, conversation: ConversationId, mut data: Value) -> Command {
    data["conversation_id"] = json!(conversation);
    command(kind, &data)
}

/// One that makes an event, with a `temp_id` of its own.
pub fn once(kind: &str, conversation: ConversationId, mut data: Value) -> Command {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    data["temp_id"] = json!(format!("once-{}", NEXT.fetch_add(1, Ordering::Relaxed)));
    about(kind, conversation, data)
}

pub fn send(conversation: ConversationId, message: Value) -> Command {
    once("dm:send", conversation, message)
}

pub fn update(conversation: ConversationId, change: Value) -> Command {
    once("conversation:update", conversation, Value::from_iter([("change", change)]))
}

pub fn set(conversation: ConversationId, settings: Value) -> Command {
    update(conversation, Value::from_iter([("settings", settings)]))
}

pub fn keep(conversation: ConversationId, change: Value) -> Command {
    about("conversation:keep", conversation, Value::from_iter([("change", change)]))
}

pub fn schedule(message: SendMessage, send_at_ms: i64) -> Command {
    Command::SetSchedule(SetSchedule { send_at_ms, message })
}
