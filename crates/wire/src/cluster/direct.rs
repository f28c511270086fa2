//! Finds the users who are strangers to a user.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, Level, UserId};

/// Asks the owner of the user's slot which of `others` are strangers to the user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StrangersRead {
    pub user: UserId,
    pub others: Vec<UserId>,
    pub approach: Approach,
    /// Rooms that admit the user. The user may look up anybody who has written in them.
    /// It is sent even if empty: fields go by position, so `named` would take its place.
    #[serde(default)]
    pub rooms: Vec<ConversationId>,
    /// Conversations to search in addition to the user's newest ones. Each counts only if the user is in it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub named: Vec<ConversationId>,
}

impl StrangersRead {
    pub const fn new(user: UserId, others: Vec<UserId>, approach: Approach) -> Self {
        Self { user, others, approach, rooms: Vec::new(), named: Vec::new() }
    }
}

/// The way in which one user wants to reach another, for the permission check.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Approach {
    /// Looking the other user up. Allowed if the other is or was in one of the user's conversations.
    LookUp,
    /// Contacting the other user. Allowed if both are in a conversation that is not closed.
    Reach,
    /// Seeing more than a name and a picture. Like `LookUp`, but a direct conversation counts only as for `Contact`.
    Know,
    /// Being among the other user's contacts: they have written to the user, or the back end has opened a direct
    /// conversation of the two.
    Contact,
}

impl Approach {
    pub const fn level(self) -> Level {
        match self {
            Self::LookUp | Self::Reach => Level::ZERO,
            Self::Know | Self::Contact => super::LEVEL,
        }
    }

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::LookUp => "look_up",
            Self::Reach => "reach",
            Self::Know => "know",
            Self::Contact => "contact",
        }
    }
}
