//! What a conversation's owner needs from users' profiles to decide on bans, teams and audiences. Those are in other slots, so the
//! caller looks them up.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::UserId;

use super::{Action, Append};

/// The person behind an id.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Person {
    /// The id in the command.
    pub named: UserId,
    /// Their present id, which differs if `named` was merged.
    pub id: UserId,
    pub former_ids: Vec<UserId>,
    /// Empty for a bot or staff, and `None` while it is undecided.
    pub team: Option<String>,
    /// The expiry of their grant for the conversation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub granted_until_ms: Option<i64>,
}

#[cfg(feature = "v0_5")]
impl Person {
    /// Bans are checked apart from this.
    pub fn is_in_audience(&self, settings: &crate::settings::ConversationSettings, now_ms: i64) -> bool {
        use crate::{audience::RoomAudience, teams::is_same_team};
        let has_grant = self.granted_until_ms > Some(now_ms);
        match settings.audience {
            RoomAudience::Nobody => false,
            RoomAudience::Granted => has_grant,
            RoomAudience::Team => has_grant || is_same_team(&settings.team, self.team.as_deref().unwrap_or_default()),
            RoomAudience::Users => true,
        }
    }
}

impl Append {
    /// The sender, and then the users whom the command brings into the conversation or bans from it.
    pub fn named_users(&self) -> Vec<UserId> {
        let others = match &self.action {
            Action::OpenDirect(it) => vec![it.pair.lo(), it.pair.hi()],
            Action::HandOver(it) => vec![it.into],
            action => action.users().to_vec(),
        };
        [self.sender].into_iter().chain(self.direct_peer).chain(others).filter(|user| user.to_u128() != 0).collect()
    }

    pub fn people(&self) -> Option<&[Person]> {
        self.terms.get()?.people.as_deref()
    }

    pub fn person(&self, named: UserId) -> Option<&Person> {
        self.people()?.iter().find(|it| it.named == named)
    }

    pub fn locks_ban(&self) -> bool {
        self.terms.get().is_some_and(|terms| terms.locks_ban)
    }
}
