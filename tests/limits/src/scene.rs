//! What requests refer to, and a valid request of each kind.

use std::{
    sync::atomic::{AtomicU16, Ordering},
    time::{SystemTime, UNIX_EPOCH},
};

use serde_json::{Value, json};
use tertulia_shard_map::UserId;

use crate::{Caller, Request};

/// A user's group with a message, a device with keys, and an open report.
#[derive(Debug, Clone)]
pub struct Scene {
    pub user: UserId,
    pub group: Value,
    pub message: Value,
    pub device: String,
    pub report: Value,
    /// A second group, which has `encryption_on`.
    pub encrypted_group: Value,
}

pub fn new_id() -> String {
    ulid(rand::random::<u128>() >> 2)
}

fn ulid(number: u128) -> String {
    UserId::from_u128(number).to_string()
}

/// So many bytes, and another text each time, so that no change is refused as none.
pub fn text(bytes: usize) -> String {
    let mut text = format!("{:016x}", rand::random::<u64>()) + &"x".repeat(bytes);
    text.truncate(bytes);
    text
}

/// The same users each time, none of whom ever signs in.
pub fn users(count: usize) -> Value {
    (1..=count).map(|number| format!("01{number:024}")).collect()
}

pub(crate) fn days_ahead_ms(days: usize) -> u64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("it is after 1970");
    now.as_millis() as u64 + days as u64 * 86_400_000
}

impl Scene {
    /// `caller` is the user's, over REST.
    pub async fn set_up(caller: &mut Caller, user: UserId) -> anyhow::Result<Self> {
        let mut scene = Self {
            user,
            group: Value::Null,
            message: Value::Null,
            device: new_id(),
            report: Value::Null,
            encrypted_group: Value::Null,
        };
        let mut make = async |request: Request| caller.call(&request).await?.accepted();
        scene.group = make(scene.request("conversation:create")).await?["message"]["conversation_id"].take();
        let encrypted = scene.request("conversation:create").with("settings", json!({ "encryption_on": true }));
        scene.encrypted_group = make(encrypted).await?["message"]["conversation_id"].take();
        scene.message = make(scene.request("dm:send")).await?["message"]["id"].take();
        scene.report = make(scene.request("report:create")).await?["report_id"].take();
        make(scene.request("PUT /v1/keys/devices/{device_id}").with("device_id", &*scene.device)).await?;
        Ok(scene)
    }

    /// A valid request of this kind, with new ids wherever a retry would keep them.
    pub fn request(&self, kind: &'static str) -> Request {
        let Self { user, group, message, device, report, .. } = self;
        let (user, temp_id, id) = (user.to_string(), text(16), new_id());
        let said = json!({ "conversation_id": group, "temp_id": temp_id, "content": "hello" });
        let in_group = |mut fields: Value| {
            fields["conversation_id"] = group.clone();
            fields
        };
        let data = match kind {
            "dm:send" => said,
            "dm:edit" => in_group(json!({ "message_id": message, "temp_id": temp_id, "content": "hello" })),
            "dm:delete" => in_group(json!({ "message_id": message, "temp_id": temp_id })),
            "dm:react" => in_group(json!({ "message_id": message, "temp_id": temp_id, "emoji": text(16) })),
            "conversation:create" => json!({ "temp_id": temp_id, "name": "Limits", "user_ids": [user] }),
            "conversation:rename" => in_group(json!({ "temp_id": temp_id, "name": text(16) })),
            "conversation:add" | "conversation:remove" => in_group(json!({ "temp_id": temp_id, "user_ids": [id] })),
            "conversation:ban" => in_group(json!({ "temp_id": temp_id, "user_ids": [id] })),
            "conversation:bans" => in_group(json!({})),
            "conversation:role" => in_group(json!({ "temp_id": temp_id, "user_id": id, "role": "admin" })),
            "conversation:update" => in_group(json!({ "temp_id": temp_id, "change": { "name": text(16) } })),
            "conversation:join" | "conversation:leave" | "schedule:cancel" => in_group(json!({ "temp_id": temp_id })),
            "conversation:keep" => in_group(json!({ "change": { "draft": text(16) } })),
            "conversation:get" | "conversation:members" | "conversation:online" | "history" | "thread:list" => {
                in_group(json!({}))
            }
            "history:batch" => json!({ "conversations": [in_group(json!({}))] }),
            "signal:send" => in_group(json!({ "name": "ring" })),
            "stream:append" => in_group(json!({ "temp_id": temp_id, "offset": 0, "text": "hello" })),
            "stream:cancel" => in_group(json!({ "temp_id": temp_id })),
            "stream:list" => in_group(json!({})),
            "POST /v1/app/conversations/{conversation_id}/messages" => {
                static NEXT_INDEX: AtomicU16 = AtomicU16::new(0);
                let approval = json!({ "id": "a", "approvers": [user], "expires_at_ms": days_ahead_ms(1) });
                let index = NEXT_INDEX.fetch_add(1, Ordering::Relaxed);
                let answer = json!({ "index": index, "asked_at_ms": 0, "status": "waiting", "approvals": [approval] });
                let temp_id = format!("answer:{}:{index}", message.as_str().unwrap_or_default());
                in_group(json!({ "temp_id": temp_id, "reply_to": message, "answer": answer }))
            }
            "POST /v1/app/conversations/{conversation_id}/answers" => in_group(json!({
                "question_id": id, "index": 0, "asked_at_ms": 0, "writer": "w", "claim": false,
                "offset": 0, "text": "", "parts_offset": 0, "parts": "",
            })),
            "thread:get" | "reaction:list" => in_group(json!({ "message_id": message })),
            "sync" => json!({ "rev": 0 }),
            "profile:get"
            | "presence:subscribe"
            | "presence:unsubscribe"
            | "POST /v1/keys/query"
            | "POST /v1/keys/device-ids" => {
                json!({ "user_ids": [id] })
            }
            "profile:sync" => json!({ "users": [{ "user_id": id }] }),
            "profile:set" => json!({ "name": text(16) }),
            "block" | "unblock" => json!({ "user_id": id }),
            "schedule:set" => json!({ "send_at_ms": days_ahead_ms(1), "message": said }),
            "search:messages" | "search:people" => json!({ "text": "hello" }),
            "report:create" => in_group(json!({ "temp_id": temp_id, "reason": "spam" })),
            "POST /v1/attachments" => json!({ "filename": "a.png", "content_type": "image/png", "size_bytes": 1 }),
            "POST /v1/devices/register" => json!({ "token": id, "platform": "android", "app_version": "1" }),
            "PUT /v1/keys/devices/{device_id}" => {
                json!({ "device_id": id, "identity_key": "i", "signing_key": "s", "signature": "s" })
            }
            "DELETE /v1/keys/devices/{device_id}" => json!({ "device_id": id }),
            "POST /v1/keys/claim" => json!({ "devices": [{ "user_id": user, "device_id": device }] }),
            "POST /v1/keys/messages" => json!({
                "messages": [{ "id": id, "user_id": user, "device_id": device, "sender_device_id": device, "body": "b" }],
            }),
            "GET /v1/keys/messages/{device_id}" => json!({ "device_id": device }),
            "PUT /v1/keys/backup" => json!({ "body": "b" }),
            "POST /v1/keys/backup/entries" => json!({ "entries": [{ "id": id, "body": "b" }] }),
            "PATCH /v1/app/users/{user_id}"
            | "GET /v1/app/users/{user_id}/conversations"
            | "GET /v1/app/users/{user_id}/sanctions"
            | "GET /v1/app/users/{user_id}/removals" => json!({ "user_id": user }),
            // Each concerns a conversation that does not exist, so that the user can go on.
            "POST /v1/app/users/{user_id}/sanctions" => {
                json!({ "user_id": user, "temp_id": temp_id, "kind": "write", "conversation_id": id, "reason": "Spam" })
            }
            "POST /v1/app/users/{user_id}/removals" => {
                json!({ "user_id": user, "temp_id": temp_id, "conversation_id": id })
            }
            "PUT /v1/app/direct/{user_id}/{other_id}" => json!({ "user_id": id, "other_id": new_id() }),
            "GET /v1/app/reports/{report_id}" => json!({ "report_id": report }),
            "POST /v1/app/reports/{report_id}/resolution" => json!({ "report_id": report, "outcome": "dismissed" }),
            _ => json!({}),
        };
        Request::new(kind, data)
    }

    /// The same, with the optional parts that `field` belongs to.
    pub fn request_with(&self, kind: &'static str, field: &str) -> Request {
        let request = self.request(kind);
        let key = json!({ "key_id": "k", "key": "k", "signature": "s" });
        match field.split('.').collect::<Vec<_>>()[..] {
            ["ciphertext" | "nonce" | "tag" | "key_version" | "algorithm"] => {
                let fields = ["ciphertext", "nonce", "tag", "key_version", "algorithm"];
                let request = request.with("conversation_id", self.encrypted_group.clone());
                fields.iter().fold(request.with("content", Value::Null), |request, field| request.with(field, "e"))
            }
            ["attachments", ..] => {
                let file = json!({ "key": "k", "name": "a.png", "content_type": "image/png", "size_bytes": 1 });
                request.with("attachments", json!([file]))
            }
            ["placeholders", ..] => request.with("placeholders", json!([null])),
            ["media", ..] => self.request_with(kind, "attachments").with("media", json!([{}])),
            ["link", ..] => request.with("link", json!({ "url": "https://example.org", "title": "A page" })),
            ["change", "invite", ..] => {
                request.with("change.invite", json!({ "code": text(32), "expires_at_ms": days_ahead_ms(1) }))
            }
            ["threads_read"] => request.with(field, json!([{ "thread_seq": 1, "read_seq": 2 }])),
            ["one_time_keys", ..] => request.with("one_time_keys", json!([key])),
            ["fallback_key", ..] => request.with("fallback_key", key),
            _ => request,
        }
    }
}
