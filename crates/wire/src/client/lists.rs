//! Previews in the conversation list, the badge, who reacted, and who is online.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, UserId};

use super::{ConversationRow, ErrorCode, ErrorReply, Event, MembersQuery, Page};
use crate::{
    checks::check_text,
    limits::{EMOJI_BYTES, PREVIEWS_DEFAULT, PREVIEWS_MAX},
};

/// What a list shows of a conversation, at the time of the read.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ConversationPreview {
    /// The newest message up to the row's `last_seq` that the user may read, as `history` returns it. It may be deleted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_message: Option<Event>,
    /// From the conversation's settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub r#type: Option<String>,
    /// From the conversation's settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub picture_url: Option<String>,
    /// From the conversation's settings.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub picture_from_app: bool,
    /// From the conversation's settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// From the conversation's settings.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub closed: bool,
    /// The row's `unread`, without messages that were deleted, have disappeared or have expired. In a group, also without
    /// those of users whom the user blocks.
    pub unread_visible: u64,
    /// How many of `unread_visible` mention the user, or all members.
    pub unread_mentions: u64,
    /// From the conversation's settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// From the conversation's settings.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub hidden_until_message: bool,
    /// From the conversation's settings.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub encrypted: bool,
    /// From the conversation's settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub encryption: Option<super::EncryptionPolicy>,
    /// From the conversation's settings.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub encryption_on: bool,
}

/// `conversation:previews`: returns the rows that a screen shows, with their previews.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PreviewQuery {
    /// 1 to 50 conversations. If omitted, the newest are returned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub conversation_ids: Option<Vec<ConversationId>>,
    /// How many of the newest: 1 to 50; the default is 20. Not with `conversation_ids`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
}

impl PreviewQuery {
    pub const fn newest(limit: u32) -> Self {
        Self { conversation_ids: None, limit: Some(limit) }
    }

    pub const fn of(conversation_ids: Vec<ConversationId>) -> Self {
        Self { conversation_ids: Some(conversation_ids), limit: None }
    }

    /// Returns the most rows of the reply.
    pub fn validate(&self) -> Result<u32, ErrorReply> {
        let bad = |message: String| Err(ErrorReply::new(ErrorCode::BadRequest, message));
        let (field, rows) = match (&self.conversation_ids, self.limit) {
            (Some(_), Some(_)) => return bad("`data.limit`: not allowed with `conversation_ids`".to_owned()),
            (Some(ids), None) => ("conversation_ids", u32::try_from(ids.len()).unwrap_or(u32::MAX)),
            (None, limit) => ("limit", limit.unwrap_or(PREVIEWS_DEFAULT)),
        };
        if (1..=PREVIEWS_MAX).contains(&rows) {
            return Ok(rows);
        }
        bad(format!("`data.{field}`: expected 1 to {PREVIEWS_MAX}, got {rows}"))
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct PreviewPage {
    /// The rows in the order of the request, or the newest first. A conversation that is not in the user's list is left
    /// out. A preview's message has at most 160 bytes of `content`, and no `reactions`: do not store it as history.
    pub conversations: Vec<ConversationRow>,
    /// Whether the page ended at its size of 18 KiB. Request the remaining conversations again.
    pub has_more: bool,
}

impl PreviewPage {
    pub const fn new(conversations: Vec<ConversationRow>, has_more: bool) -> Self {
        Self { conversations, has_more }
    }
}

/// `badge:get`: returns the number for the app's icon.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct BadgeQuery {}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Badge {
    /// The unread messages that would notify the user, in the conversations that are neither muted nor hidden.
    pub count: u64,
}

/// `reaction:list`: lists who reacted to a message, paged like the members.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ReactionsQuery {
    pub conversation_id: ConversationId,
    pub message_id: EventId,
    /// Return only users who reacted with this emoji.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub emoji: Option<String>,
    /// The last user of the previous page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<UserId>,
    /// 1 to 500 users; the default is 100.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
}

impl ReactionsQuery {
    pub fn validate(&self) -> Result<Page, ErrorReply> {
        self.emoji.iter().try_for_each(|emoji| check_text("emoji", emoji, EMOJI_BYTES))?;
        MembersQuery { conversation_id: self.conversation_id, after: self.after, limit: self.limit }.validate()
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ReactionPage {
    pub users: Vec<UserReactions>,
    pub has_more: bool,
}

/// All reactions of one user to a message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct UserReactions {
    pub user_id: UserId,
    pub emojis: Vec<String>,
}

/// The members who are online, and show that to the reader.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct OnlineMembers {
    pub conversation_id: ConversationId,
    pub user_ids: Vec<UserId>,
}
