//! The part of a user's profile that limits or extends what the user may do.

use std::sync::Arc;

use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::{
    audience::Grants,
    client::ErrorReply,
    cluster::{Action, Person, ProfileRecord},
    sanctions::{Sanction, Sanctions, Writing},
};

/// A user's moderation state. It is one pointer and cheap to clone, because every session has one.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Restrictions(Option<Arc<Inner>>);

#[derive(Debug, Default, PartialEq, Eq)]
struct Inner {
    /// The sanctions that were in force when the profile was read.
    sanctions: Sanctions,
    first_seen_ms: Option<i64>,
    former_ids: Vec<UserId>,
    team: Option<String>,
    grants: Grants,
    is_bot: bool,
}

impl Restrictions {
    pub const NONE: Self = Self(None);

    pub fn of(profile: &ProfileRecord, now_ms: i64) -> Self {
        let Some(fields) = profile.fields.get() else { return Self::NONE };
        let read = Inner {
            sanctions: fields.sanctions.in_force(now_ms),
            first_seen_ms: fields.first_seen_ms,
            former_ids: fields.former_ids.clone(),
            team: profile.team().map(str::to_owned),
            grants: fields.grants.clone(),
            is_bot: fields.bot,
        };
        Self((read != Inner::default()).then(|| Arc::new(read)))
    }

    /// Only the sanctions, which also hold when the back end acts for the user. `None` if there are none.
    pub fn sanctions_of(profile: &ProfileRecord, now_ms: i64) -> Option<Self> {
        let sanctions = profile.fields.get()?.sanctions.in_force(now_ms);
        (!sanctions.is_empty()).then(|| Self(Some(Arc::new(Inner { sanctions, ..Inner::default() }))))
    }

    /// The error for a user who was barred from signing in when the profile was read.
    pub fn ban(&self) -> Option<ErrorReply> {
        self.0.as_ref()?.sanctions.ban(i64::MIN).map(Sanction::error)
    }

    /// The user, as this room's rules need to know them.
    pub fn person(&self, user: UserId, room: ConversationId) -> Person {
        let read = |it: &Inner| (it.former_ids.clone(), it.team.clone(), it.grants.until_ms(room));
        let (former_ids, team, granted_until_ms) = self.0.as_deref().map(read).unwrap_or_default();
        let set_grants = self.0.as_deref().map(|it| it.grants.for_sets()).unwrap_or_default();
        Person { former_ids, team, granted_until_ms, set_grants, ..Person::bare(user) }
    }

    /// Empty if the user has none.
    pub(super) fn team(&self) -> &str {
        self.0.as_ref().and_then(|it| it.team.as_deref()).unwrap_or_default()
    }

    pub(super) fn is_bot(&self) -> bool {
        self.0.as_ref().is_some_and(|it| it.is_bot)
    }

    pub(super) fn has_sanctions(&self) -> bool {
        self.0.as_ref().is_some_and(|it| !it.sanctions.is_empty())
    }

    /// The accounts that were merged into the user's, if the action may be about a message, a vote or a ban of theirs.
    pub(super) fn former_ids(&self, action: &Action) -> &[UserId] {
        match (action, &self.0) {
            (
                Action::Edit { .. }
                | Action::Delete { .. }
                | Action::React { .. }
                | Action::Join { .. }
                | Action::Respond { .. },
                Some(read),
            ) => &read.former_ids,
            _ => &[],
        }
    }

    pub(super) fn writing(&self, conversation: ConversationId, now_ms: i64) -> Writing<'_> {
        self.0.as_ref().map_or(Writing::Free, |it| it.sanctions.writing(conversation, now_ms))
    }

    /// Until when the user is new. `None` if that is over.
    pub(super) fn new_until_ms(&self, period_ms: u32, now_ms: i64) -> Option<i64> {
        Some(self.0.as_ref()?.first_seen_ms? + i64::from(period_ms)).filter(|until| period_ms > 0 && now_ms < *until)
    }
}
