//! Users: profiles, presence, typing.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, KeyDeviceId, UserId};

use super::{fields::fields, validate::check_custom};
use crate::{Custom, cluster::OPEN_FIELDS};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ProfileQuery {
    pub user_ids: Vec<UserId>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ProfileList {
    /// Those that are known; the order is not that of the query.
    pub users: Vec<Profile>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Profile {
    pub user_id: UserId,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub avatar_url: Option<String>,
    /// One's own only: whether others see when one is online and typing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shares_presence: Option<bool>,
    /// One's own only; absent for `everybody`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub who_adds_me: Option<WhoAddsMe>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub custom: Option<Custom>,
}

/// `profile:set`: what is left out stays as it is.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ProfileChange {
    /// From now on the token's `name` no longer counts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Empty text: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub avatar_url: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shares_presence: Option<bool>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub who_adds_me: Option<WhoAddsMe>,
    /// An empty object: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub custom: Option<Custom>,
}

impl ProfileChange {
    pub fn fields(&self) -> ProfileFieldsChange {
        ProfileFieldsChange { who_adds_me: self.who_adds_me, custom: self.custom.clone() }
    }
}

fields! {
    /// What a profile has beside its columns.
    state ProfileFields {}
    change ProfileFieldsChange at "";

    who_adds_me: WhoAddsMe = WhoAddsMe::Everybody, since OPEN_FIELDS;
    custom: Custom = Custom::default(), since OPEN_FIELDS, checked by check_custom;
}

/// Who may add a user to groups. Those whom the user has blocked never may; the app's back end always may.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum WhoAddsMe {
    Everybody,
    /// Those to whom the user has written in a direct conversation.
    Contacts,
    Nobody,
}

/// `presence:subscribe`, `presence:unsubscribe`. Subscriptions end with the session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PresenceQuery {
    pub user_ids: Vec<UserId>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PresenceList {
    /// Of every user that was asked for. Who does not share it with the asker looks offline.
    pub users: Vec<PresenceState>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PresenceState {
    pub user_id: UserId,
    pub online: bool,
    /// When the last session ended, where that is known; absent while online.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_seen_ms: Option<i64>,
}

/// `dm:typing`. Said again every few seconds for as long as it lasts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SetTyping {
    pub conversation_id: ConversationId,
    pub typing: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TypingState {
    pub conversation_id: ConversationId,
    pub user_id: UserId,
    pub typing: bool,
    /// Over after this time, unless said again; 0 where `typing` is false.
    pub expires_in_ms: u64,
}

/// A message waits for this device of the user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeysWaiting {
    pub device_id: KeyDeviceId,
}
