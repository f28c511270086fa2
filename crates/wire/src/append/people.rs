//! The data from users' profiles that a conversation's owner needs to decide on bans, teams and audiences. Profiles are
//! in other slots, so the caller looks them up.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::UserId;

use super::{Action, Append};
use crate::audience::Grants;

/// The person behind an id.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Person {
    /// The id in the command.
    pub named: UserId,
    /// The user's current id, which differs from `named` if that account was merged.
    pub id: UserId,
    pub former_ids: Vec<UserId>,
    /// Empty for a bot or staff, and `None` while it is undecided.
    pub team: Option<String>,
    /// When the user's grant for the conversation expires.
    #[serde(default)]
    pub granted_until_ms: Option<i64>,
    #[serde(default)]
    pub is_disabled: bool,
    /// The user's grants for sets of rooms. All are passed, because the caller does not know which set the room is in.
    #[serde(default, skip_serializing_if = "Grants::is_empty")]
    pub set_grants: Grants,
}

impl Person {
    /// A user without a profile.
    pub const fn bare(id: UserId) -> Self {
        Self {
            named: id,
            id,
            former_ids: Vec::new(),
            team: None,
            granted_until_ms: None,
            is_disabled: false,
            set_grants: Grants::NONE,
        }
    }

    /// Whether the user has any grant that might admit them to the conversation.
    pub const fn has_grants(&self) -> bool {
        self.granted_until_ms.is_some() || !self.set_grants.is_empty()
    }

    pub fn ids(&self) -> impl Iterator<Item = &UserId> {
        self.former_ids.iter().chain([&self.id])
    }
}

impl Person {
    /// Whether the room's audience includes the user now. This does not check bans.
    pub fn is_in_audience(&self, settings: &crate::settings::ConversationSettings, now_ms: i64) -> bool {
        self.in_audience_until_ms(settings) > Some(now_ms)
    }

    /// Until when the room's audience includes the user, or `None` if it does not. It is
    /// [`WITHOUT_GRANT`](crate::audience::WITHOUT_GRANT) if they need no grant.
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
            RoomAudience::Team | RoomAudience::Granted => self.by_grant_until_ms(settings),
        }
    }

    /// Until when a grant for the room, or for its set, admits the user.
    pub fn by_grant_until_ms(&self, settings: &crate::settings::ConversationSettings) -> Option<i64> {
        let until_ms = match settings.room_set.as_str() {
            set if set.is_empty() || self.set_grants.is_empty() => self.granted_until_ms,
            set => self.granted_until_ms.max(self.set_grants.until_ms(crate::audience::room_set_id(set))),
        };
        until_ms.map(|ms| ms.min(crate::audience::WITHOUT_GRANT - 1))
    }
}

impl Append {
    /// The sender, and then the users whom the command brings into the conversation, bans from it or mentions.
    pub fn named_users(&self) -> Vec<UserId> {
        let others = match &self.action {
            Action::OpenDirect(it) if self.facts.get().is_some_and(|facts| facts.first_user == Some(it.pair.hi())) => {
                vec![it.pair.hi(), it.pair.lo()]
            }
            Action::OpenDirect(it) => vec![it.pair.lo(), it.pair.hi()],
            Action::HandOver(it) => vec![it.into],
            Action::Message { .. } => self.mentioned_in_group(),
            action => action.users().to_vec(),
        };
        [self.sender].into_iter().chain(self.direct_peer).chain(others).filter(|user| user.to_u128() != 0).collect()
    }

    /// The users whom a new message in a group mentions by name.
    pub fn mentioned_in_group(&self) -> Vec<UserId> {
        match &self.action {
            Action::Message { body } if !self.conversation.is_direct() => {
                crate::decode_message(body).unwrap_or_default().mentions
            }
            _ => Vec::new(),
        }
    }

    pub fn people(&self) -> Option<&[Person]> {
        self.facts.get()?.people.as_deref()
    }

    pub fn person(&self, named: UserId) -> Option<&Person> {
        self.people()?.iter().find(|it| it.named == named)
    }

    pub fn locks_ban(&self) -> bool {
        self.facts.get().is_some_and(|facts| facts.locks_ban)
    }
}
