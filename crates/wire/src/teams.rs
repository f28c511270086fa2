//! Teams' ids (ADR 63). An account and a conversation each have at most one team, for good. The empty text is no team.

use sha2::{Digest, Sha256};
use tertulia_shard_map::UserId;

use crate::{
    checks::{bad, check_text},
    errors::ErrorReply,
    limits::TEAM_BYTES,
};

/// The first bytes of the id of a team's record.
const RECORD: &[u8; 6] = b"\0team\0";

pub fn check_team(field: &str, team: &str) -> Result<(), ErrorReply> {
    // HTTP clients remove these from a path.
    if matches!(team, "." | "..") {
        return Err(bad(format!("`data.{field}`: must not be `.` or `..`")));
    }
    check_text(field, team, TEAM_BYTES)
}

/// Why a team for which [`has_outer_space`] holds is not given to an account or a conversation.
pub const OUTER_SPACE: &str = "`team` has a space at its start or end, and could never be corrected";

/// Such an id looks like another team's. Accounts and conversations that already have it keep it.
pub fn has_outer_space(team: &str) -> bool {
    team.trim() != team
}

/// Whether both ids name the same team. Two users without a team are not in the same team.
pub fn is_same_team(one: &str, other: &str) -> bool {
    !one.is_empty() && one == other
}

/// The id of the profile that stands for a team. While that is disabled, the team admits no new users.
pub fn team_record(team: &str) -> UserId {
    let mut bytes = [0; 16];
    let (start, rest) = bytes.split_at_mut(RECORD.len());
    start.copy_from_slice(RECORD);
    rest.copy_from_slice(&Sha256::digest(team)[..rest.len()]);
    UserId::from_bytes(bytes)
}

pub fn is_team_record(id: UserId) -> bool {
    id.to_bytes().starts_with(RECORD)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_id_of_a_teams_record_never_changes() {
        assert_eq!(team_record("acme").to_u128(), 0x74_6561_6d00_822b_33ad_87c1_48a0_a20a);
    }
}
