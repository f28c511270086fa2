//! Checks a token's team against its account's (ADR 63).

use tertulia_cluster_client::{Routes, Unanswered};
use tertulia_shard_map::UserId;
use tertulia_wire::{
    Trace,
    client::{ErrorCode, ErrorReply},
    cluster::ProfileRecord,
    teams::{OUTER_SPACE, has_outer_space, team_record},
};
use tokio::time::Instant;

/// What a token says of its user's team.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum TeamClaim {
    /// The cluster has no teams.
    #[default]
    NotNeeded,
    /// Tokens say nothing, because only the back end assigns teams.
    NotRead,
    Absent,
    Named(Box<str>),
}

impl TeamClaim {
    pub fn named(&self) -> Option<String> {
        if let Self::Named(team) = self { Some(team.to_string()) } else { None }
    }

    /// Why the token is refused for an account with [this team](ProfileRecord::team).
    pub fn refusal(&self, stored: Option<&str>) -> Option<ErrorReply> {
        let why = match (self, stored) {
            (Self::Named(team), None) if has_outer_space(team) => OUTER_SPACE,
            (Self::NotNeeded, _) | (Self::NotRead, Some(_)) | (Self::Absent, Some("")) | (Self::Named(_), None) => {
                return None;
            }
            (Self::Named(team), Some(own)) if **team == *own => return None,
            (Self::Named(_), Some(_)) => {
                "the token's team is not the account's; give a person one user id for each team"
            }
            (Self::Absent, _) => {
                "the token has no team, and the app's back end has not declared the account `teamless`"
            }
            (Self::NotRead, None) => "the app's back end has not given this account a team",
        };
        Some(ErrorReply::new(ErrorCode::Unauthorized, why))
    }

    /// Looks the account up, and also refuses a new one in a team that admits none. This comes before attaching, which
    /// stores the token's name and team and shows the user online.
    pub async fn look_up_refusal(
        &self,
        routes: &Routes,
        user: UserId,
        deadline: Instant,
        trace: Option<Trace>,
    ) -> Result<Option<ErrorReply>, Unanswered> {
        if *self == Self::NotNeeded {
            return Ok(None);
        }
        let profile = routes.profile(user, deadline, trace).await?;
        let stored = profile.as_ref().and_then(ProfileRecord::team);
        if let (Self::Named(team), None) = (self, stored)
            && routes.profile(team_record(team), deadline, trace).await?.is_some_and(|it| it.disabled)
        {
            return Ok(Some(ErrorReply::new(ErrorCode::Forbidden, "the token's team admits no new users")));
        }
        Ok(self.refusal(stored))
    }
}
