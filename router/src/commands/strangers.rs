//! Hides strangers from a user if `conversations.users_open_direct` is off (ADR 41).

use tertulia_cluster_client::{Key, Routes};
use tertulia_shard_map::UserId;
use tertulia_wire::{
    Trace,
    cluster::{Approach, StrangersRead},
};
use tokio::time::Instant;

use super::{Failure, ReplyContext, Work};
use crate::{metrics::STRANGERS, moderation::Screen};

impl Work {
    /// The same work, without the profiles of strangers if they are hidden.
    #[must_use]
    pub fn without_strangers(self, asked: &ReplyContext, screen: Option<Screen<'_>>) -> Self {
        match (self, asked) {
            (Self::Profiles(users), &ReplyContext::Profiles { reader })
                if screen.is_some_and(|it| it.hides_strangers()) =>
            {
                Self::KnownProfiles { reader, users }
            }
            (work, _) => work,
        }
    }
}

/// Those of `read.others` whom the user may not contact or look up.
pub async fn strangers(
    routes: &Routes,
    mut read: StrangersRead,
    deadline: Instant,
    trace: Option<Trace>,
) -> Result<Vec<UserId>, Failure> {
    // The app, whose id is 0, is a stranger to nobody.
    read.others.retain(|other| *other != read.user && other.to_u128() != 0);
    read.others.sort_unstable();
    read.others.dedup();
    if read.others.is_empty() {
        return Ok(Vec::new());
    }
    let approach = if read.approach == Approach::Reach { "reach" } else { "look_up" };
    let found = routes.ask(Key::User(read.user), read, deadline, trace).await?;
    metrics::counter!(STRANGERS, "approach" => approach).increment(found.len() as u64);
    Ok(found)
}
