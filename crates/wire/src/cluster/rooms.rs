//! Calls about rooms (ADR 64). Since level 18.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, Epoch, EventId, Seq, UserId};

use super::{Head, HistoryEvents, Person};
use crate::{Open, settings::ConversationSettings};

/// The most rooms in one call that subscribes.
pub const SUBSCRIPTIONS_PER_CALL_MAX: usize = 4096;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum RoomAnswer {
    Rules(RoomRules),
    Page {
        rules: RoomRules,
        page: HistoryEvents,
    },
    /// `None` for a room whose slot the node does not serve, or if it has too many rooms.
    Subscribed(Vec<Option<RoomTotals>>),
    /// Those who could not be made followers, by the ids that named them.
    LeftOut(Vec<UserId>),
    Followers(Vec<UserId>),
    Messages(HistoryEvents),
    Votes(Vec<Vote>),
}

/// The most polls, and the most users, in one call for votes.
pub const VOTES_OF_POLLS_MAX: usize = 16;
pub const VOTES_OF_USERS_MAX: usize = 1000;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Vote {
    pub poll: EventId,
    pub user: UserId,
    pub emoji: String,
}

/// What decides who may watch a room.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoomRules {
    pub name: String,
    pub settings: Open<ConversationSettings>,
    pub banned: BTreeSet<UserId>,
    pub last_seq: Seq,
}

#[cfg(feature = "v0_5")]
impl RoomRules {
    pub fn admit(&self, person: &Person, now_ms: i64) -> bool {
        self.settings.get().is_some_and(|settings| person.is_in_audience(settings, now_ms))
            && !person.ids().any(|id| self.banned.contains(id))
    }

    pub fn admit_visitors(&self) -> bool {
        self.settings.get().is_some_and(|settings| settings.visitors)
    }
}

/// A router's request for a room's events, which it repeats every second.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoomSubscription {
    pub room: ConversationId,
    pub viewers: u64,
    /// Since the last request.
    pub hearts: u64,
}

/// What the owner knows of a room without its store.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoomTotals {
    /// Changes whenever an owner begins to count anew.
    pub period: (Epoch, u64),
    /// The newest event of this period, or zero.
    pub last_seq: Seq,
    pub viewers: u64,
    /// All of this period.
    pub hearts: u64,
}

/// Replaces a user's grant for a room. One that has expired at `at_ms` ends it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GrantChange {
    pub user: UserId,
    pub room: ConversationId,
    pub until_ms: i64,
    pub at_ms: i64,
}

/// A change of a room's followers (ADR 65). It can be repeated.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FollowChange {
    pub room: ConversationId,
    pub action: FollowAction,
    pub people: Vec<Person>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum FollowAction {
    /// A user's own request.
    Follow,
    /// The back end's request, which also takes those who have only a grant.
    Add,
    Stop,
    /// Their access may have changed. Like every action, it also ends the following of all whose grants have expired.
    Recheck,
    /// They take the place of this merged account, if it follows.
    Replace(UserId),
    /// The audience is about to become `granted`, so they follow by their grants from now on.
    RelyOnGrant,
}

/// Where a user has started or stopped following a room.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Following {
    pub has_ended: bool,
    pub head: Head,
}
