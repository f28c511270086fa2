//! `[conversations]`: who starts conversations, and how new ones begin.

use serde::Deserialize;
use tertulia_wire::client::{EncryptionPolicy, HistoryAccess};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct ConversationsConfig {
    pub users_open_direct: bool,
    pub users_create_groups: bool,
    pub users_require_encryption: bool,
    pub encryption: EncryptionPolicy,
    pub history: HistoryAccess,
}

impl Default for ConversationsConfig {
    fn default() -> Self {
        Self {
            users_open_direct: true,
            users_create_groups: true,
            users_require_encryption: true,
            encryption: EncryptionPolicy::Unset,
            history: HistoryAccess::Joined,
        }
    }
}
