//! Users: profiles, presence, typing.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, KeyDeviceId, UserId};

use super::{ErrorCode, ErrorReply};
use crate::audience::Grants;
use crate::{Custom, SignOuts, checks::check_custom, fields::fields, limits::PROFILES_MAX, sanctions::Sanctions};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ProfileQuery {
    /// 1 to 100 users.
    pub user_ids: Vec<UserId>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ProfileList {
    /// Those of the requested users who exist and are no strangers to the caller, in any order.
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
    /// Whether the back end has set `avatar_url`. Any other picture is shown only if its host is listed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub avatar_from_app: bool,
    /// Whether others can see that the user is online or typing. Only in the user's own profile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shares_presence: Option<bool>,
    /// Who may add the user to groups. Only in the user's own profile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub who_adds_me: Option<WhoAddsMe>,
    /// The app's own data. Somebody whom the user has not answered yet does not get it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub custom: Option<Custom>,
    /// The account that this one was merged into. This user's messages count as that one's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub merged_into: Option<UserId>,
    /// The accounts that were merged into this one. Only in the user's own profile.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_ids: Vec<UserId>,
    /// Data that only the app's back end can write, such as a badge. It is shown like `custom`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub app_data: Option<Custom>,
    /// The user's team. Only in the user's own profile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub team: Option<String>,
    /// Whether the back end has marked the account as a bot.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub bot: bool,
    /// Whether the account is disabled, so that nobody reads messages to it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub disabled: bool,
    /// With teams: whether the user is outside the reader's team.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub external: bool,
}

/// `profile:sync`: returns the profiles that differ from the client's copies.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct SyncProfiles {
    /// 1 to 100 users.
    pub users: Vec<ProfileVersion>,
    /// Up to 100 conversations that the user shares with them. Otherwise the server searches the user's newest 1,000, which
    /// takes longer.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conversation_ids: Vec<tertulia_shard_map::ConversationId>,
}

impl SyncProfiles {
    pub const fn new(users: Vec<ProfileVersion>) -> Self {
        Self { users, conversation_ids: Vec::new() }
    }

    pub fn validate(&self) -> Result<(), ErrorReply> {
        if self.conversation_ids.len() > PROFILES_MAX {
            let message = format!("`data.conversation_ids`: expected at most {PROFILES_MAX}");
            return Err(ErrorReply::new(ErrorCode::BadRequest, message));
        }
        match self.users.len() {
            1..=PROFILES_MAX => Ok(()),
            users => {
                let message = format!("`data.users`: expected 1 to {PROFILES_MAX}, got {users}");
                Err(ErrorReply::new(ErrorCode::BadRequest, message))
            }
        }
    }
}

/// The copy of a profile that a client has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ProfileVersion {
    pub user_id: UserId,
    /// The `version` that came with the copy. Omit it if there is no copy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<u32>,
}

impl ProfileVersion {
    pub const fn new(user_id: UserId, version: Option<u32>) -> Self {
        Self { user_id, version }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ProfileChanges {
    /// The profiles whose version differs from the requested one.
    pub changed: Vec<VersionedProfile>,
    /// The positions in `users`, from 0, of those whom `profile:get` would leave out. Delete their copies.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing: Vec<u32>,
}

impl ProfileChanges {
    pub const fn new(changed: Vec<VersionedProfile>, missing: Vec<u32>) -> Self {
        Self { changed, missing }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct VersionedProfile {
    pub profile: Profile,
    /// A hash of the profile, for the next `profile:sync`. Versions have no order.
    pub version: u32,
}

impl VersionedProfile {
    pub const fn new(profile: Profile, version: u32) -> Self {
        Self { profile, version }
    }
}

/// A field of a profile that others see.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum PublicField {
    Name,
    AvatarUrl,
    Custom,
}

impl PublicField {
    pub const ALL: &[Self] = &[Self::Name, Self::AvatarUrl, Self::Custom];

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Name => "name",
            Self::AvatarUrl => "avatar_url",
            Self::Custom => "custom",
        }
    }
}

impl Profile {
    /// The profile of a user of whom only the id is known.
    pub const fn bare(user_id: UserId) -> Self {
        Self {
            user_id,
            name: None,
            avatar_url: None,
            avatar_from_app: false,
            shares_presence: None,
            who_adds_me: None,
            custom: None,
            merged_into: None,
            former_ids: Vec::new(),
            app_data: None,
            team: None,
            bot: false,
            disabled: false,
            external: false,
        }
    }
}

/// `profile:set`: changes the user's profile. Omitted fields keep their values.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ProfileChange {
    /// The display name: 1 to 128 bytes. By default, a name from the token or the back end cannot be changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// An http or https URL of up to 2,048 bytes, on a host in `profiles.picture_hosts`; empty for none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub avatar_url: Option<String>,
    /// Whether others see that the user is online or typing. Initially `true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shares_presence: Option<bool>,
    /// Who may add the user to groups. Initially `contacts`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub who_adds_me: Option<WhoAddsMe>,
    /// The app's own data. An empty object removes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub custom: Option<Custom>,
}

impl ProfileChange {
    pub fn fields(&self) -> ProfileFieldsChange {
        let mut fields = ProfileFieldsChange::default();
        (fields.who_adds_me, fields.custom) = (self.who_adds_me, self.custom.clone());
        fields
    }
}

fields! {
    /// A profile's open fields, which have no columns of their own.
    state ProfileFields {
        /// Never shown to a client.
        #[serde(skip_serializing_if = "SignOuts::is_empty")]
        #[cfg_attr(feature = "openapi", schema(value_type = Object))]
        sign_outs: SignOuts,
        /// Never shown to a client.
        #[serde(skip_serializing_if = "Sanctions::is_empty")]
        #[cfg_attr(feature = "openapi", schema(value_type = Object))]
        sanctions: Sanctions,
        /// When the profile was created. `None` if it was imported, or an early release made it.
        #[serde(skip_serializing_if = "Option::is_none")]
        first_seen_ms: Option<i64>,
        /// The account that this one was merged into. It never changes once set.
        #[serde(skip_serializing_if = "Option::is_none")]
        merged_into: Option<UserId>,
        /// The accounts that were merged into this one, directly or through others.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        former_ids: Vec<UserId>,
        /// Never shown to a client.
        #[serde(skip_serializing_if = "Grants::is_empty")]
        #[cfg_attr(feature = "openapi", schema(value_type = Object))]
        grants: Grants,
        /// Whether `who_adds_me` was set. Without this, a stored `everybody` stands for the default.
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        chose_who_adds: bool,
        /// Whether the name is the user's own choice.
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        chose_name: bool,
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        avatar_from_app: bool,
    }
    change ProfileFieldsChange at "";

    who_adds_me: WhoAddsMe = WhoAddsMe::Everybody;
    custom: Custom = Custom::default(), checked by check_custom;
    app_data: Custom = Custom::default(), checked by check_custom,
        omitted if "Custom::is_empty";
    team: String = String::new(), checked by crate::teams::check_team,
        omitted if "String::is_empty";
    /// Whether the back end has declared that the account belongs to no team, as a bot or staff.
    teamless: bool = false, omitted if "std::ops::Not::not";
    bot: bool = false, omitted if "std::ops::Not::not";
}

impl ProfileFields {
    pub const fn who_adds(&self) -> WhoAddsMe {
        match self.who_adds_me {
            WhoAddsMe::Everybody if !self.chose_who_adds => WhoAddsMe::Contacts,
            chosen => chosen,
        }
    }
}

/// Who may add a user to groups. Blocked users never may, and the app's back end always may.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum WhoAddsMe {
    Everybody,
    /// Those to whom the user has written in a direct conversation, those with whom the back end has opened one, and the
    /// user's team. Under `search.people` it is everybody, until the user sets it.
    Contacts,
    Nobody,
}

/// `presence:subscribe`, `presence:unsubscribe`. Subscriptions end with the session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct PresenceQuery {
    /// 1 to 200 users.
    pub user_ids: Vec<UserId>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PresenceList {
    /// The presence of every requested user. A user who does not share it with the caller appears offline.
    pub users: Vec<PresenceState>,
    /// The requested users who were not subscribed to, because their node has reached `node.presence_watches_max`. They
    /// appear offline in `users`. Request them again later, with growing pauses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unwatched: Vec<UserId>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PresenceState {
    pub user_id: UserId,
    /// Whether the user has a session. Stays `true` for 5 s after the last one ends.
    pub online: bool,
    /// When the user's last session ended, if known. Absent while the user is online.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_seen_ms: Option<i64>,
}

/// `dm:typing`: starts or stops the typing indicator. Repeat it every few seconds while the user types.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct SetTyping {
    pub conversation_id: ConversationId,
    /// Repeat `true` every few seconds while the user types, and after a `welcome`. Send `false` at the end.
    pub typing: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TypingState {
    pub conversation_id: ConversationId,
    pub user_id: UserId,
    pub typing: bool,
    /// The indicator expires after this time unless it is repeated. 0 if `typing` is false.
    pub expires_in_ms: u64,
}

/// A message is queued for this device of the user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct KeysWaiting {
    pub device_id: KeyDeviceId,
}
