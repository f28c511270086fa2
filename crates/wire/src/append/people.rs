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
    #[serde(default)]
    pub granted_until_ms: Option<i64>,
    #[serde(default)]
    pub is_disabled: bool,
}

impl Person {
    /// A user without a profile.
    pub const fn bare(id: UserId) -> Self {
        Self { named: id, id, former_ids: Vec::new(), team: None, granted_until_ms: None, is_disabled: false }
    }

    pub fn ids(&self) -> impl Iterator<Item = &UserId> {
        self.former_ids.iter().chain([&self.id])
    }
}

#[cfg(feature = "v0_5")]
impl Person {
    /// Bans are checked apart from this.
    pub fn is_in_audience(&self, settings: &crate::settings::ConversationSettings, now_ms: i64) -> bool {
        self.in_audience_until_ms(settings) > Some(now_ms)
    }

    /// [`WITHOUT_GRANT`](crate::audience::WITHOUT_GRANT) if the room admits them by itself.
    pub fn in_audience_until_ms(&self, settings: &crate::settings::ConversationSettings) -> Option<i64> {
        use crate::{
            audience::{RoomAudience, WITHOUT_GRANT},
            teams::is_same_team,
        };
        match settings.audience {
            RoomAudience::Nobody => None,
            RoomAudience::Users => Some(WITHOUT_GRANT),
            RoomAudience::Team if is_same_team(&settings.team, self.team.as_deref().unwrap_or_default()) => {
                Some(WITHOUT_GRANT)
            }
            RoomAudience::Team | RoomAudience::Granted => self.by_grant_until_ms(),
        }
    }

    /// As [`in_audience_until_ms`](Self::in_audience_until_ms), if only a grant counts.
    pub fn by_grant_until_ms(&self) -> Option<i64> {
        self.granted_until_ms.map(|ms| ms.min(crate::audience::WITHOUT_GRANT - 1))
    }
}

impl Append {
    /// The sender, and then the users whom the command brings into the conversation, bans from it or mentions.
    pub fn named_users(&self) -> Vec<UserId> {
        let others = match &self.action {
            Action::OpenDirect(it) => vec![it.pair.lo(), it.pair.hi()],
            Action::HandOver(it) => vec![it.into],
            Action::Message { .. } => self.mentioned_in_group(),
            action => action.users().to_vec(),
        };
        [self.sender].into_iter().chain(self.direct_peer).chain(others).filter(|user| user.to_u128() != 0).collect()
    }

    /// Whom a new message in a group mentions by name.
    pub fn mentioned_in_group(&self) -> Vec<UserId> {
        match &self.action {
            Action::Message { body } if !self.conversation.is_direct() => {
                crate::decode_message(body).unwrap_or_default().mentions
            }
            _ => Vec::new(),
        }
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
