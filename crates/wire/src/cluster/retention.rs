//! Calls that clean up the files which no message has. Only routers reach the bucket, and only nodes know which files
//! are in use.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, Seq, Slot, UserId};

/// The most files in one call or answer.
pub const RELEASED_FILES_MAX: usize = 500;
/// The slot whose owner gets the listings of the bucket.
pub const LISTING_SLOT: Slot = Slot::new(0);
/// How long a user's upload waits for its first message.
pub const UNSENT_FILE_DAYS: u16 = 7;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum RetentionReply {
    ReleasedFiles(Vec<ReleasedFile>),
    /// There are released files, and the node has yet to find out which are in use. Ask again soon.
    StillLooking,
    Done,
    UnusedFiles(FilePage),
}

/// A page of the bucket's completed files.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FilePage {
    pub files: Vec<ListedFile>,
    /// Where the next page begins, if there is one.
    pub next: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedFile {
    pub key: String,
    pub uploader: UserId,
    pub uploaded_at_ms: i64,
}

/// A file that may have no message: it has lost one, or may never have been sent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReleasedFile {
    pub slot: Slot,
    pub conversation: ConversationId,
    pub seq: Seq,
    /// Its key in the bucket.
    pub key: String,
    pub released_at_ms: i64,
    /// Whether another message, anywhere in the cluster, names it.
    pub is_in_use: bool,
}

impl ReleasedFile {
    /// The record of a file that is released without a message. Its uploader stands in for the conversation.
    pub fn of_uploader(slot: Slot, uploader: UserId, key: String, released_at_ms: i64) -> Self {
        let conversation = ConversationId::from_u128(uploader.to_u128());
        Self { slot, conversation, seq: Seq::new(0), key, released_at_ms, is_in_use: false }
    }
}
