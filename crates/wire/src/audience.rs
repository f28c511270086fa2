//! Who may read a group without being its member. Such a group is a *room* (ADR 64).

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use tertulia_shard_map::ConversationId;

/// The default of `audience_rate`.
pub const RATE_DEFAULT: u32 = 20;
/// The most votes a second that a room's audience may send. They do not count against `audience_rate`.
pub const VOTE_RATE_MAX: u32 = 1000;
/// The most deliveries of votes per second in one room. Every member and follower gets each vote, so a larger room
/// allows fewer votes per second.
pub const VOTE_DELIVERIES_MAX: u64 = 100_000;
/// The most grants that a user can have. Adding another drops the one that expires first.
pub const GRANTS_MAX: usize = 100;
/// The most followers of a room. Its owner keeps them all in memory.
pub const FOLLOWERS_MAX: usize = 10_000;
/// The expiry of an access that needs no grant: it never expires.
pub const WITHOUT_GRANT: i64 = i64::MAX;

/// The signed-in users who may watch a group without joining it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum RoomAudience {
    /// The group is no room.
    #[default]
    Nobody,
    /// Those with a grant from the back end.
    Granted,
    /// The group's team, and those with a grant.
    Team,
    /// All users.
    Users,
}

/// What an audience may do. Each right includes those before it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum AudienceRight {
    #[default]
    Read,
    React,
    Write,
}

/// The first bytes of the id under which a grant for a set of rooms is stored.
const SET: &[u8; 5] = b"\0set\0";

pub fn room_set_id(name: &str) -> ConversationId {
    let mut bytes = [0; 16];
    let (start, rest) = bytes.split_at_mut(SET.len());
    start.copy_from_slice(SET);
    rest.copy_from_slice(&Sha256::digest(name)[..rest.len()]);
    ConversationId::from_bytes(bytes)
}

pub fn is_room_set(id: ConversationId) -> bool {
    id.to_bytes().starts_with(SET)
}

/// The rooms and [sets](room_set_id) that the back end has opened to a user, each with the expiry. The oldest grant is first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grants(Vec<(ConversationId, i64)>);

impl Grants {
    pub const NONE: Self = Self(Vec::new());

    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub const fn is_full(&self) -> bool {
        self.0.len() >= GRANTS_MAX
    }

    pub fn all(&self) -> &[(ConversationId, i64)] {
        &self.0
    }

    pub fn until_ms(&self, room: ConversationId) -> Option<i64> {
        self.0.iter().find(|(id, _)| *id == room).map(|(_, until_ms)| *until_ms)
    }

    /// Only the grants for sets of rooms.
    #[must_use]
    pub fn for_sets(&self) -> Self {
        Self(self.0.iter().copied().filter(|(id, _)| is_room_set(*id)).collect())
    }

    /// Replaces the grant for this room, and drops all that have expired. If the list is full, the grant that expires
    /// first is dropped. Grants for single rooms go before those for sets, so that short grants for page views do not
    /// displace a subscription.
    pub fn set(&mut self, room: ConversationId, until_ms: i64, now_ms: i64) {
        self.0.retain(|(id, until_ms)| *id != room && *until_ms > now_ms);
        if until_ms <= now_ms {
            return;
        }
        if self.is_full()
            && let Some(first) = (0..self.0.len()).min_by_key(|index| (is_room_set(self.0[*index].0), self.0[*index].1))
        {
            self.0.remove(first);
        }
        self.0.push((room, until_ms));
    }
}

pub(crate) mod settings {
    use super::RATE_DEFAULT;
    use crate::{checks::bad, errors::ErrorReply};

    const RATE_MAX: u32 = 200;

    pub fn is_default<T: Default + PartialEq>(value: &T) -> bool {
        *value == T::default()
    }

    pub const fn is_default_rate(rate: &u32) -> bool {
        *rate == RATE_DEFAULT
    }

    pub fn check_rate(field: &str, rate: &u32) -> Result<(), ErrorReply> {
        if (1..=RATE_MAX).contains(rate) {
            Ok(())
        } else {
            Err(bad(format!("`data.{field}`: expected 1 to {RATE_MAX}, got {rate}")))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_room_set_id_matches_its_golden_value() {
        assert_eq!(room_set_id("acme").to_u128(), 0x73_6574_0082_2b33_ad87_c148_a0a2_0a5b);
    }

    #[test]
    fn a_full_list_drops_expired_grants_and_then_the_one_that_expires_first() {
        let (mut grants, room) = (Grants::default(), |id| ConversationId::from_u128(id as u128));
        (0..GRANTS_MAX).for_each(|id| grants.set(room(id), if id == 5 { 10 } else { 90 }, 0));
        [0, 1000, 1001].into_iter().for_each(|id| grants.set(room(id), 50, 10));
        let left = [0, 1, 5, 1000, 1001].map(|id| grants.until_ms(room(id)));
        assert_eq!(left, [None, Some(90), None, Some(50), Some(50)]);
    }
}
