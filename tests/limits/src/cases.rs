//! Every stated limit on a field of a request, with each request that has such a field.

use serde_json::{Value, json};
use tertulia_shard_map::EXTERNAL_ID_BYTES;
use tertulia_wire::{audit::PAGE_MAX as AUDIT_PAGE_MAX, limits::*, sanctions::REASON_BYTES};

use self::Fill::{Copies, Custom, DaysAhead, Nested, Number, Prefixed, Shortest, Text, Users, Zeros};
use crate::{
    Request, Scene,
    request::NESTED,
    scene::{days_ahead_ms, new_id, text, users},
};

// The docs state these, and no crate exports them.
const DISAPPEAR_AFTER_S_MAX: usize = 365 * 86_400;
const REPORTS_PAGE_MAX: usize = 200;
const UPLOAD_BYTES: usize = 25 * 1024 * 1024;

/// "Far above" is so many times a limit.
const FAR: usize = 100;
/// About as deep as JSON gets in one frame.
const DEEPEST: usize = 30_000;

#[derive(Debug, Clone, Copy)]
pub struct Case {
    /// The constant's name.
    pub limit: &'static str,
    pub value: usize,
    /// See [`Request::kind`].
    pub kind: &'static str,
    /// See [`Request::with`].
    pub field: &'static str,
    fill: Fill,
}

/// How a field is given a size.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fill {
    Text,
    /// Text whose limit is a minimum.
    Shortest,
    /// Text that has to begin like this.
    Prefixed(&'static str),
    /// So many zero bytes, in base64.
    Zeros,
    Number,
    DaysAhead,
    Users,
    /// A list whose items differ in this field.
    Copies(&'static str),
    /// An object of so many bytes.
    Custom,
    /// An object of so many levels.
    Nested,
}

impl Case {
    pub fn is_nesting(&self) -> bool {
        self.fill == Nested
    }

    /// The sizes to be refused: just beyond the limit, and far beyond it.
    pub fn beyond(&self) -> Vec<usize> {
        match self.fill {
            Shortest => vec![self.value - 1, 1],
            Nested => vec![self.value + 1, self.value * FAR, DEEPEST],
            _ => vec![self.value + 1, self.value * FAR],
        }
    }

    /// A request that is valid, unless the field's `size` is beyond the limit.
    pub fn request(&self, scene: &Scene, size: usize) -> Request {
        let mut request = scene.request_with(self.kind, self.field);
        request.depth = if self.is_nesting() { size } else { 0 };
        let field = request.field(self.field);
        *field = match self.fill {
            Text | Shortest => text(size).into(),
            Prefixed(prefix) => (prefix.to_owned() + &text(size - prefix.len())).into(),
            Zeros => "A".repeat((size * 4).div_ceil(3)).into(),
            Number => size.into(),
            DaysAhead => days_ahead_ms(size).into(),
            Users => users(size),
            Copies(differing) => (1..=size).map(|number| copy(&field[0], differing, number)).collect(),
            Custom => json!({ "a": text(size - r#"{"a":""}"#.len()) }),
            Nested => NESTED.into(),
        };
        request
    }
}

fn copy(item: &Value, differing: &str, number: usize) -> Value {
    let mut copy = item.clone();
    copy[differing] = if item[differing].is_number() { number.into() } else { new_id().into() };
    copy
}

macro_rules! cases {
    ($( $kind:literal { $( $field:literal: $limit:ident, $fill:expr; )* } )*) => {
        &[$($( Case { limit: stringify!($limit), value: $limit as usize, kind: $kind, field: $field, fill: $fill }, )*)*]
    };
}

/// For a router without a bucket. In this order, one [`Scene`] accepts each at its limit.
pub const CASES: &[Case] = cases! {
    "dm:send" {
        "content": CONTENT_BYTES, Text;
        "ciphertext": CIPHERTEXT_BYTES, Text;
        "nonce": CRYPTO_FIELD_BYTES, Text;
        "tag": CRYPTO_FIELD_BYTES, Text;
        "key_version": CRYPTO_FIELD_BYTES, Text;
        "algorithm": CRYPTO_FIELD_BYTES, Text;
        "temp_id": TEMP_ID_BYTES, Text;
        "attachments": ATTACHMENTS_MAX, Copies("key");
        "attachments.0.key": ATTACHMENT_KEY_BYTES, Text;
        "attachments.0.name": ATTACHMENT_NAME_BYTES, Text;
        "attachments.0.content_type": CONTENT_TYPE_BYTES, Prefixed("image/");
        "attachments.0.receipt": ATTACHMENT_RECEIPT_BYTES, Text;
        "placeholders.0": PLACEHOLDER_BYTES, Text;
        "media.0.waveform": WAVEFORM_BYTES, Zeros;
        "link.url": LINK_URL_BYTES, Prefixed("https://example.org/");
        "link.title": LINK_TITLE_BYTES, Text;
        "link.description": LINK_DESCRIPTION_BYTES, Text;
        "mentions": MENTIONS_MAX, Users;
        "custom": CUSTOM_BYTES, Custom;
        "custom": CUSTOM_DEPTH_MAX, Nested;
    }
    "dm:edit" {
        "content": CONTENT_BYTES, Text;
        "temp_id": TEMP_ID_BYTES, Text;
        "custom": CUSTOM_DEPTH_MAX, Nested;
    }
    "POST /v1/app/conversations/{conversation_id}/messages" {
        "parts": PARTS_BYTES, Text;
        "answer.approvals": APPROVALS_MAX, Copies("id");
        "answer.approvals.0.id": APPROVAL_ID_BYTES, Text;
        "answer.approvals.0.approvers": APPROVERS_MAX, Users;
    }
    "POST /v1/app/conversations/{conversation_id}/answers" {
        "text": CONTENT_BYTES, Text;
        "parts": PARTS_BYTES, Text;
        "writer": TEMP_ID_BYTES, Text;
    }
    "signal:send" {
        "name": SIGNAL_NAME_BYTES, Text;
        "data": SIGNAL_DATA_BYTES, Custom;
        "data": CUSTOM_DEPTH_MAX, Nested;
        "user_ids": SIGNAL_USERS_MAX, Users;
    }
    "dm:react" {
        "emoji": EMOJI_BYTES, Text;
        "temp_id": TEMP_ID_BYTES, Text;
    }
    "schedule:set" {
        "send_at_ms": SCHEDULED_DAYS_MAX, DaysAhead;
        "message.content": CONTENT_BYTES, Text;
        "message.custom": CUSTOM_DEPTH_MAX, Nested;
    }
    "conversation:rename" { "name": NAME_BYTES, Text; }
    "conversation:update" {
        "temp_id": TEMP_ID_BYTES, Text;
        "change.name": NAME_BYTES, Text;
        "change.invite.code": INVITATION_CODE_BYTES, Text;
        "change.invite.code": INVITATION_CODE_BYTES_MIN, Shortest;
        "change.settings.description": DESCRIPTION_BYTES, Text;
        "change.settings.picture_url": AVATAR_URL_BYTES, Prefixed("https://example.org/");
        "change.settings.custom": CUSTOM_BYTES, Custom;
        "change.settings.custom": CUSTOM_DEPTH_MAX, Nested;
        "change.settings.disappear_after_s": DISAPPEAR_AFTER_S_MAX, Number;
        "change.settings.slow_mode_s": SLOW_MODE_S_MAX, Number;
    }
    "conversation:keep" {
        "change.draft": DRAFT_BYTES, Text;
        "change.custom": CUSTOM_BYTES, Custom;
        "change.custom": CUSTOM_DEPTH_MAX, Nested;
        "threads_read": THREADS_MAX, Copies("thread_seq");
    }
    "profile:set" {
        "name": NAME_BYTES, Text;
        "avatar_url": AVATAR_URL_BYTES, Prefixed("https://example.org/");
        "custom": CUSTOM_BYTES, Custom;
        "custom": CUSTOM_DEPTH_MAX, Nested;
    }
    "profile:get" { "user_ids": PROFILES_MAX, Users; }
    "profile:sync" { "users": PROFILES_MAX, Copies("user_id"); }
    "conversation:previews" { "limit": PREVIEWS_MAX, Number; }
    "block" { "user_id": EXTERNAL_ID_BYTES, Text; }
    "block:list" { "limit": BLOCKS_PAGE_MAX, Number; }
    "presence:subscribe" { "user_ids": PRESENCE_USERS_MAX, Users; }
    "presence:unsubscribe" { "user_ids": PRESENCE_USERS_MAX, Users; }
    "sync" { "limit": SYNC_PAGE_MAX, Number; }
    "history" { "limit": HISTORY_PAGE_MAX, Number; }
    "history:batch" {
        "conversations": HISTORY_BATCH_MAX, Copies("conversation_id");
        "limit": HISTORY_PAGE_MAX, Number;
    }
    "thread:get" { "limit": HISTORY_PAGE_MAX, Number; }
    "conversation:members" { "limit": MEMBERS_PAGE_MAX, Number; }
    "conversation:bans" { "limit": MEMBERS_PAGE_MAX, Number; }
    "search:messages" {
        "text": SEARCH_TEXT_BYTES, Text;
        "limit": SEARCH_PAGE_MAX, Number;
    }
    "search:people" {
        "text": SEARCH_TEXT_BYTES, Text;
        "limit": SEARCH_PAGE_MAX, Number;
    }
    "report:create" {
        "temp_id": TEMP_ID_BYTES, Text;
        "comment": REPORT_COMMENT_BYTES, Text;
    }
    "dm:delete" { "temp_id": TEMP_ID_BYTES, Text; }
    "conversation:create" {
        "name": NAME_BYTES, Text;
        "temp_id": TEMP_ID_BYTES, Text;
        "user_ids": GROUP_CHANGE_USERS_MAX, Users;
    }
    "conversation:add" { "user_ids": GROUP_CHANGE_USERS_MAX, Users; }
    "conversation:remove" { "user_ids": GROUP_CHANGE_USERS_MAX, Users; }
    "conversation:ban" { "user_ids": GROUP_CHANGE_USERS_MAX, Users; }

    "GET /v1/conversations" { "limit": SYNC_PAGE_MAX, Number; }
    "POST /v1/devices/register" {
        "token": DEVICE_TOKEN_BYTES, Text;
        "app_version": APP_VERSION_BYTES, Text;
    }
    "PUT /v1/keys/devices/{device_id}" {
        "name": NAME_BYTES, Text;
        "identity_key": KEY_BYTES, Text;
        "signing_key": KEY_BYTES, Text;
        "signature": KEY_BYTES, Text;
        "one_time_keys": ONE_TIME_KEYS_MAX, Copies("key_id");
        "one_time_keys.0.key_id": KEY_ID_BYTES, Text;
        "one_time_keys.0.key": KEY_BYTES, Text;
        "one_time_keys.0.signature": KEY_BYTES, Text;
        "fallback_key.key_id": KEY_ID_BYTES, Text;
        "fallback_key.key": KEY_BYTES, Text;
    }
    "POST /v1/keys/query" { "user_ids": KEYS_QUERY_USERS_MAX, Users; }
    "POST /v1/keys/device-ids" { "user_ids": ENCRYPTED_MEMBERS_MAX, Users; }
    "POST /v1/keys/claim" { "devices": KEYS_CLAIM_DEVICES_MAX, Copies("device_id"); }
    "POST /v1/keys/messages" {
        "messages": DEVICE_MESSAGES_MAX, Copies("id");
        "messages.0.body": DEVICE_MESSAGE_BYTES, Text;
    }
    "GET /v1/keys/messages/{device_id}" { "limit": DEVICE_QUEUE_PAGE_MAX, Number; }
    "PUT /v1/keys/backup" { "body": BACKUP_HEADER_BYTES, Text; }
    "POST /v1/keys/backup/entries" {
        "entries": BACKUP_ENTRIES_AT_ONCE_MAX, Copies("id");
        "entries.0.id": BACKUP_ENTRY_ID_BYTES, Text;
        "entries.0.body": BACKUP_ENTRY_BYTES, Text;
    }
    "GET /v1/keys/backup/entries" { "limit": BACKUP_PAGE_MAX, Number; }

    "PATCH /v1/app/users/{user_id}" {
        "name": NAME_BYTES, Text;
        "avatar_url": AVATAR_URL_BYTES, Prefixed("https://example.org/");
        "custom": CUSTOM_BYTES, Custom;
        "custom": CUSTOM_DEPTH_MAX, Nested;
    }
    "GET /v1/app/users/{user_id}/conversations" { "limit": SYNC_PAGE_MAX, Number; }
    "POST /v1/app/users/{user_id}/sanctions" {
        "temp_id": TEMP_ID_BYTES, Text;
        "reason": REASON_BYTES, Text;
    }
    "POST /v1/app/users/{user_id}/removals" { "temp_id": TEMP_ID_BYTES, Text; }
    "POST /v1/app/reports/{report_id}/resolution" { "note": REPORT_COMMENT_BYTES, Text; }
    "PUT /v1/app/direct/{user_id}/{other_id}" {
        "key": DIRECT_KEY_BYTES, Text;
        "settings.type": CONVERSATION_TYPE_BYTES, Text;
        "settings.closed_reason": CLOSED_REASON_BYTES, Text;
    }
    "GET /v1/app/reports" { "limit": REPORTS_PAGE_MAX, Number; }
    "GET /v1/app/audit" { "limit": AUDIT_PAGE_MAX, Number; }
};

/// For a router with a bucket.
pub const UPLOAD_CASES: &[Case] = cases! {
    "POST /v1/attachments" {
        "filename": ATTACHMENT_NAME_BYTES, Text;
        "content_type": CONTENT_TYPE_BYTES, Prefixed("image/");
        "size_bytes": UPLOAD_BYTES, Number;
    }
};
