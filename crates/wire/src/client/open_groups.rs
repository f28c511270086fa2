//! The list of a team's open groups.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::ConversationId;

use super::{ConversationSettings, ErrorReply};
use crate::{
    checks::check_limit,
    limits::{SEARCH_PAGE_DEFAULT, SEARCH_PAGE_MAX},
};

/// Lists the open groups of the user's team, in no useful order. Closed ones are left out.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct BrowseGroups {
    /// The last group of the previous page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<ConversationId>,
    /// 1 to 50; the default is 20.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
}

impl BrowseGroups {
    pub const fn new(after: Option<ConversationId>, limit: Option<u32>) -> Self {
        Self { after, limit }
    }

    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_limit(self.limit, SEARCH_PAGE_DEFAULT, SEARCH_PAGE_MAX).map(drop)
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct OpenGroupPage {
    /// Also those that the user is a member of.
    pub groups: Vec<OpenGroup>,
    pub has_more: bool,
}

/// A group as it is shown before joining.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct OpenGroup {
    pub conversation_id: ConversationId,
    pub name: String,
    /// The number of members.
    pub members: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub picture_url: Option<String>,
    /// From the conversation's settings.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub picture_from_app: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub r#type: Option<String>,
}

impl OpenGroup {
    pub fn new(conversation_id: ConversationId, name: String, members: u64, settings: ConversationSettings) -> Self {
        let [description, picture_url, r#type] = [settings.description, settings.picture_url, settings.r#type]
            .map(|it| Some(it).filter(|it| !it.is_empty()));
        let picture_from_app = settings.picture_from_app;
        Self { conversation_id, name, members, description, picture_url, picture_from_app, r#type }
    }
}
