//! Who is a stranger to whom, where `conversations.users_open_direct` is off. Since level 8.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::UserId;

/// Asks the owner of the user's slot which of `others` are strangers to the user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StrangersRead {
    pub user: UserId,
    pub others: Vec<UserId>,
    pub approach: Approach,
}

/// What a user wants to do with another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Approach {
    /// Needs a conversation of the user's that the other is or was in.
    LookUp,
    /// Needs a conversation that both are in, and that is not closed.
    Reach,
}
