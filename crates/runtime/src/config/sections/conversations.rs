//! `[conversations]`: who starts conversations, and how new ones begin.

use serde::Deserialize;
use tertulia_wire::client::{EncryptionPolicy, HistoryAccess};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct ConversationsConfig {
    pub users_open_direct: bool,
    /// `None` follows `users_open_direct`.
    pub users_create_groups: Option<bool>,
    /// `Unset` acts like `Never`, except that a node refuses to upgrade a store in which encryption is used.
    pub encryption: EncryptionPolicy,
    pub history: HistoryAccess,
    pub text_reactions: bool,
    pub teams: Teams,
    /// `search.people`.
    #[serde(skip)]
    pub users_are_public: bool,
    /// Whether `limits.people_per_day` applies.
    #[serde(skip)]
    pub counts_new_peers: bool,
}

impl crate::config::Config {
    /// `[conversations]`, with what other sections add to its rules.
    pub fn conversation_rules(&self) -> ConversationsConfig {
        ConversationsConfig {
            encryption: self.conversations.encryption.or(EncryptionPolicy::Never),
            users_are_public: self.search.people,
            counts_new_peers: self.limits.enabled && self.limits.people_per_day > 0,
            ..self.conversations
        }
    }
}

impl ConversationsConfig {
    pub fn lets_users_create_groups(&self) -> bool {
        self.users_create_groups.unwrap_or(self.users_open_direct)
    }

    /// Whether there can be users who must not reach each other.
    pub const fn keeps_users_apart(&self) -> bool {
        !self.users_open_direct || self.teams.are_on()
    }
}

/// Whether users are in teams, and where an account's team comes from.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Teams {
    /// Not configured. It acts like `Off`, except that a node refuses a store that was used with teams.
    #[default]
    Unset,
    Off,
    FromToken,
    FromBackEnd,
}

impl Teams {
    pub const KEY: &str = "conversations.teams";

    pub const fn are_on(self) -> bool {
        !matches!(self, Self::Unset | Self::Off)
    }

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Unset | Self::Off => "off",
            Self::FromToken => "from_token",
            Self::FromBackEnd => "from_back_end",
        }
    }
}

impl Default for ConversationsConfig {
    fn default() -> Self {
        Self {
            users_open_direct: true,
            users_create_groups: None,
            encryption: EncryptionPolicy::Unset,
            history: HistoryAccess::Joined,
            text_reactions: false,
            teams: Teams::Unset,
            users_are_public: false,
            counts_new_peers: false,
        }
    }
}
