//! Calls about many users: one for each node and store, however many slots the users are in.

use std::collections::BTreeMap;

use futures_util::{StreamExt, stream};
use tertulia_shard_map::{Slot, UserId};
use tertulia_wire::{Trace, cluster::call::Request};
use tokio::time::Instant;

use crate::{HoldReason, Key, Routes, Unanswered, routes::count_retry};

/// The concurrent calls of one command.
const CALLS_AT_ONCE: usize = 16;

/// Users that one call can name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UsersOfOwner {
    /// The first user's slot, by which the call is routed.
    pub slot: Slot,
    pub users: Vec<UserId>,
}

impl Routes {
    /// Groups users into calls of at most `max`. Returns `None` if there is no map yet.
    pub fn users_by_owner(&self, users: &[UserId], max: usize) -> Option<Vec<UsersOfOwner>> {
        let map = self.map()?;
        let mut groups: BTreeMap<_, Vec<UserId>> = BTreeMap::new();
        for &user in users {
            let slot = map.slot_of_user(user);
            groups.entry(map.owner(slot).map(|it| (it.node, it.store)).ok_or(slot)).or_default().push(user);
        }
        let call = |users: &[UserId]| UsersOfOwner { slot: map.slot_of_user(users[0]), users: users.to_vec() };
        Some(groups.values().flat_map(|users| users.chunks(max)).map(call).collect())
    }

    /// Runs `attempt` for the users of each owner, and returns all results. Until `retry_until`, the users of a held
    /// attempt are grouped and tried again, while the other results are kept.
    pub async fn with_owners<T, F>(
        &self,
        users: &[UserId],
        max: usize,
        retry_until: Instant,
        attempt: impl Fn(UsersOfOwner) -> F,
    ) -> Vec<Result<T, Unanswered>>
    where
        F: Future<Output = Result<T, Unanswered>>,
    {
        self.wait_for_map(retry_until).await;
        let (mut left, mut results, mut failures) = (users.to_vec(), Vec::new(), 0);
        loop {
            let Some(calls) = self.users_by_owner(&std::mem::take(&mut left), max) else {
                return vec![Err(Unanswered::Hold(HoldReason::NoMap))];
            };
            let mut attempts = Vec::new();
            for call in calls {
                let attempting = attempt(call.clone());
                attempts.push(async move { (call, attempting.await) });
            }
            let mut attempts = stream::iter(attempts).buffer_unordered(CALLS_AT_ONCE);
            while let Some((call, result)) = attempts.next().await {
                match result {
                    Err(Unanswered::Hold(reason)) if Instant::now() < retry_until => {
                        count_retry(reason, failures);
                        left.extend(call.users);
                    }
                    result => results.push(result),
                }
            }
            let Some(first) = left.first() else { return results };
            failures += 1;
            self.wait_to_retry(Key::User(*first), failures, retry_until).await;
        }
    }

    /// Asks the owners of these users until `deadline`, and joins their answers. Fails if any of them does.
    pub async fn ask_owners<T, R: Request<Reply = Vec<T>>>(
        &self,
        users: &[UserId],
        max: usize,
        request: impl Fn(Slot, Vec<UserId>) -> R,
        deadline: Instant,
        trace: Option<Trace>,
    ) -> Result<Vec<T>, Unanswered> {
        let ask =
            |call: UsersOfOwner| self.ask_once(Key::Slot(call.slot), request(call.slot, call.users), deadline, trace);
        let mut all = Vec::new();
        for answer in self.with_owners(users, max, deadline, ask).await {
            all.extend(answer?);
        }
        Ok(all)
    }
}
