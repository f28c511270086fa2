//! The types of a message's fields.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::UserId;

/// Who has forwarded a message, and the time of the original as they claim it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ForwardedFrom {
    pub sender_id: UserId,
    pub created_at_ms: i64,
}

/// End-to-end encrypted content, opaque to every server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Encrypted {
    #[serde(rename = "c")]
    pub ciphertext: String,
    #[serde(rename = "n")]
    pub nonce: String,
    #[serde(rename = "t")]
    pub tag: String,
    #[serde(rename = "k")]
    pub key_version: String,
    #[serde(rename = "a")]
    pub algorithm: String,
}

/// The stored form of a [`FileAttachment`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attachment {
    /// Where the app finds the file.
    #[serde(rename = "k")]
    pub key: String,
    #[serde(rename = "n")]
    pub name: String,
    #[serde(rename = "t")]
    pub content_type: String,
    #[serde(rename = "b")]
    pub size_bytes: u64,
    #[serde(rename = "w", default, skip_serializing_if = "Option::is_none")]
    pub width: Option<u32>,
    #[serde(rename = "h", default, skip_serializing_if = "Option::is_none")]
    pub height: Option<u32>,
    #[serde(rename = "d", default, skip_serializing_if = "Option::is_none")]
    pub duration_ms: Option<u64>,
    /// For a forwarded file, which may be another user's: the receipt that a router has checked.
    #[serde(rename = "r", default, skip_serializing_if = "Option::is_none")]
    pub receipt: Option<String>,
    /// A ThumbHash in base64.
    #[serde(rename = "p", default, skip_serializing_if = "Option::is_none")]
    pub placeholder: Option<String>,
}

/// The description of a file attached to a message. The file itself is stored elsewhere.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct FileAttachment {
    /// The key under which the file is stored.
    pub key: String,
    /// The file name to show to users.
    pub name: String,
    /// The media type, such as `image/jpeg`.
    pub content_type: String,
    pub size_bytes: u64,
    /// The width of an image or a video, in pixels.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub width: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub height: Option<u32>,
    /// The length of a video or a recording.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub duration_ms: Option<u64>,
    /// Proof that the sender uploaded the file. Include it again in an edit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub receipt: Option<String>,
}

impl From<Attachment> for FileAttachment {
    fn from(it: Attachment) -> Self {
        let Attachment { key, name, content_type, size_bytes, width, height, duration_ms, receipt, placeholder: _ } =
            it;
        Self { key, name, content_type, size_bytes, width, height, duration_ms, receipt }
    }
}

impl From<FileAttachment> for Attachment {
    /// Drops the receipt, which has been checked by this point.
    fn from(it: FileAttachment) -> Self {
        let FileAttachment { key, name, content_type, size_bytes, width, height, duration_ms, receipt: _ } = it;
        Self { key, name, content_type, size_bytes, width, height, duration_ms, receipt: None, placeholder: None }
    }
}
