//! Which of a conversation's messages notify a user, and count for the badge.

use serde::{Deserialize, Serialize};

/// Which messages notify.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Notify {
    /// The default applies.
    #[default]
    Unset,
    All,
    /// Those that mention the user, or all members.
    Mentions,
    Nothing,
}

impl Notify {
    pub const fn is_unset(&self) -> bool {
        matches!(self, Self::Unset)
    }

    /// This value, or `default` if it is unset.
    #[must_use]
    pub const fn or(self, default: Self) -> Self {
        if self.is_unset() { default } else { self }
    }

    /// Whether a message notifies.
    pub const fn admits(self, is_mention: bool) -> bool {
        match self {
            Self::Unset | Self::All => true,
            Self::Mentions => is_mention,
            Self::Nothing => false,
        }
    }

    /// What a conversation with these unread messages, and these mentions among them, adds to the badge.
    pub const fn badge(self, unread: u64, mentions: u64) -> u64 {
        match self {
            Self::Unset | Self::All => unread,
            Self::Mentions => mentions,
            Self::Nothing => 0,
        }
    }
}
