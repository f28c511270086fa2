//! Finds out whom a user may add to a group.

use futures_util::{StreamExt, TryStreamExt, stream};
use tertulia_cluster_client::Key;
use tertulia_shard_map::{DirectPair, UserId};
use tertulia_wire::{
    client::WhoAddsMe,
    cluster::{Approach, LIST_ITEMS_MAX, ProfileRecord, StrangersRead, WhoAddsRead, call},
};

use super::{Failure, Steps};

/// The concurrent calls of one command.
const CALLS_AT_ONCE: usize = 16;

impl Steps<'_> {
    /// Those of `users` whose setting `who_adds_me`, or block, keeps `adder` from adding them.
    pub(super) async fn unwilling(&self, adder: UserId, users: &[UserId]) -> Result<Vec<UserId>, Failure> {
        let read = |slot, users| WhoAddsRead { slot, adder, users };
        let all = self.routes.ask_owners(users, LIST_ITEMS_MAX, read, self.deadline, self.trace).await?;
        let with = |who| Vec::from_iter(all.iter().filter(|it| it.who == who && it.user != adder).map(|it| it.user));
        Ok([with(WhoAddsMe::Nobody), self.without_contact(adder, with(WhoAddsMe::Contacts)).await?].concat())
    }

    /// Whether both have accepted their direct conversation without a key.
    pub async fn have_accepted(&self, one: UserId, other: UserId) -> Result<bool, Failure> {
        let conversation = DirectPair::new(one, other).conversation_id();
        let ask = |user| self.ask(Key::Conversation(conversation), call::HasWritten { conversation, user });
        Ok(tokio::try_join!(ask(one), ask(other))? == (true, true))
    }

    /// Those of `others` who do not have `user` among their contacts.
    async fn without_contact(&self, user: UserId, mut others: Vec<UserId>) -> Result<Vec<UserId>, Failure> {
        if others.is_empty() {
            return Ok(others);
        }
        let own = self.profiles(&[user]).await?;
        if let Some(team) = own.first().and_then(ProfileRecord::team).filter(|team| !team.is_empty()) {
            let profiles = self.profiles(&others).await?;
            others.retain(|other| !profiles.iter().any(|it| it.user == *other && it.team() == Some(team)));
        }
        if !others.is_empty() && self.routes.level() >= Approach::Contact.level() {
            return self.ask(Key::User(user), StrangersRead::new(user, others, Approach::Contact)).await;
        }
        let mut checks = Vec::new();
        for other in others {
            let conversation = DirectPair::new(user, other).conversation_id();
            let asked = self.ask(Key::Conversation(conversation), call::HasWritten { conversation, user: other });
            checks.push(async move { asked.await.map(|has_written| (!has_written).then_some(other)) });
        }
        let found: Vec<_> = stream::iter(checks).buffer_unordered(CALLS_AT_ONCE).try_collect().await?;
        Ok(found.into_iter().flatten().collect())
    }
}
