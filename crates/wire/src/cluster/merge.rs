//! The steps of a merge of two accounts that owners carry out (ADR 36).

use serde::{Deserialize, Serialize};
use tertulia_shard_map::UserId;

/// The most accounts that can be merged into one, directly or through others. Each edit and deletion of that user lists
/// them.
pub const FORMER_IDS_MAX: usize = 64;

/// What a merge changes in a profile.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum MergedProfile {
    /// The user is permanently disabled and signed out. The profile takes the name and the avatar of `into`, if those
    /// are set.
    Retired { into: UserId, name: Option<String>, avatar_url: Option<String> },
    /// The user becomes the author of what these merged accounts wrote.
    Adopts { former_ids: Vec<UserId> },
}

/// A present member of a direct conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Party {
    pub user: UserId,
    pub blocks_peer: bool,
    /// Whether the conversation has the setting `encrypted`, which outlasts its deletion.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub must_encrypt: bool,
}
