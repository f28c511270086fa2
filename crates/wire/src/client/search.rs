//! Search on the server.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, Seq, UserId};

use super::ErrorReply;
use crate::{
    checks::{bad, check_limit, check_lines},
    limits::{SEARCH_PAGE_DEFAULT, SEARCH_PAGE_MAX, SEARCH_TEXT_BYTES},
};

/// Finds unencrypted messages in the user's conversations.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct SearchMessages {
    /// Words or parts of words, in any script. All must match. Case, accents, punctuation and emoji are ignored.
    pub text: String,
    /// If omitted, the user's conversations are searched, up to the 2,000 most recent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub conversation_id: Option<ConversationId>,
    /// The default is `newest`. `best` prefers whole words, then prefixes, and the word order of `text`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<SearchOrder>,
    /// The `next` value of the previous page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cursor: Option<String>,
    /// 1 to 50; the default is 20.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
}

impl SearchMessages {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        if self.cursor.is_some() && self.below().is_none() {
            return Err(bad("`data.cursor`: invalid cursor; use the `next` value of the previous page"));
        }
        check_search(&self.text, self.limit)
    }

    /// The rank that the cursor encodes.
    pub fn below(&self) -> Option<SearchRank> {
        let (score, message) = self.cursor.as_deref()?.split_once('.')?;
        Some(SearchRank { score: score.parse().ok()?, message: message.parse().ok()? })
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum SearchOrder {
    Newest,
    /// Whole words rank above prefixes, and prefixes above other substrings. Words in the query's order rank higher.
    Best,
}

/// A hit's position in the results. The highest comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct SearchRank {
    pub score: i32,
    pub message: EventId,
}

impl SearchRank {
    pub fn to_cursor(self) -> String {
        format!("{}.{}", self.score, self.message)
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SearchPage {
    pub hits: Vec<FoundMessage>,
    /// The cursor for the next page. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// Whether some messages are still being indexed, or their store is unavailable. Show the hits and search again in
    /// a second.
    pub incomplete: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct FoundMessage {
    pub conversation_id: ConversationId,
    pub message_id: EventId,
    pub seq: Seq,
    pub sender_id: UserId,
    pub created_at_ms: i64,
    /// The text around the first match. Its parts are plain text.
    pub excerpt: Vec<ExcerptPart>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ExcerptPart {
    pub text: String,
    /// Whether this part matches the query and should be highlighted.
    pub found: bool,
}

/// Finds users by name, if the operator allows it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct SearchPeople {
    /// A prefix of the name, starting at any of its first eight words. Case and accents are ignored.
    pub text: String,
    /// 1 to 50; the default is 20.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
}

impl SearchPeople {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_search(&self.text, self.limit)
    }
}

fn check_search(text: &str, limit: Option<u32>) -> Result<(), ErrorReply> {
    check_lines("text", text, SEARCH_TEXT_BYTES)?;
    check_limit(limit, SEARCH_PAGE_DEFAULT, SEARCH_PAGE_MAX).map(drop)
}
