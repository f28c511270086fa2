//! Calls about rooms (ADR 64).

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, Epoch, EventId, Seq, UserId};

use super::{Head, HistoryEvents, Person};
use crate::{Open, settings::ConversationSettings};

/// The most rooms in one call that subscribes.
pub const SUBSCRIPTIONS_PER_CALL_MAX: usize = 4096;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum RoomReply {
    Rules(RoomRules),
    Page {
        rules: RoomRules,
        page: HistoryEvents,
    },
    /// `None` for a room whose slot the node does not serve, or if it has too many rooms.
    Subscribed(Vec<Option<RoomTotals>>),
    /// The users who could not be made followers, under the ids that the request used.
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

/// The data that decides who may watch a room.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoomRules {
    pub name: String,
    pub settings: Open<ConversationSettings>,
    pub banned: BTreeSet<UserId>,
    pub last_seq: Seq,
}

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
    /// The number of hearts that viewers have sent since the last request.
    pub hearts: u64,
}

/// A room's counters, which its owner keeps in memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoomTotals {
    /// Identifies the counting period. It changes whenever an owner restarts the counters.
    pub period: (Epoch, u64),
    /// The newest event of this period, or zero.
    pub last_seq: Seq,
    pub viewers: u64,
    /// The number of hearts in this period.
    pub hearts: u64,
}

/// Replaces a user's grant for a room. If `until_ms` is not after `at_ms`, the grant is revoked.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GrantChange {
    pub user: UserId,
    pub room: ConversationId,
    pub until_ms: i64,
    pub at_ms: i64,
}

/// A change of a room's followers (ADR 65). It is safe to repeat.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FollowChange {
    pub room: ConversationId,
    pub action: FollowAction,
    pub people: Vec<Person>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum FollowAction {
    /// A user asks to follow.
    Follow,
    /// The back end adds followers. Users without access to the room are left out.
    Add,
    Stop,
    /// Checks again whether these users still have access. Like every action, it also removes all followers whose
    /// grants have expired.
    Recheck,
    /// These users take the place of the given merged account, if it is a follower.
    Replace(UserId),
    /// The audience is about to become `granted`, so from now on these users stay followers only while they have a
    /// grant.
    RelyOnGrant,
}

/// The point in a room's log at which a user started or stopped following it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Following {
    pub has_ended: bool,
    pub head: Head,
}
