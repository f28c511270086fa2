//! Calls to the cluster for key requests, to one user's owner or to several owners concurrently.

use std::collections::BTreeMap;

use futures_util::{StreamExt, stream};
use tertulia_cluster_client::{HoldReason, Key};
use tertulia_shard_map::{Slot, UserId};
use tertulia_wire::{
    client::ErrorCode,
    cluster::{
        Approach, InvalidKeys, KeyDeviceRecord, KeysRead, KeysWrite, StrangersRead,
        call::{self, Request},
    },
    limits::KEYS_QUERY_USERS_MAX,
};

use super::{Problem, cluster::ClusterAccess};
use crate::{
    commands::{self, Failure},
    limits::{Action, LimitKey},
};

/// The number of slots that one request calls concurrently.
const SLOTS_AT_ONCE: usize = 8;

/// One owner's answer for some of the items.
pub struct Part<T> {
    /// The indexes of these items.
    pub places: Vec<usize>,
    pub outcome: Result<T, Problem>,
}

impl ClusterAccess<'_> {
    pub async fn count_keys(&self, user: UserId) -> Result<(), Problem> {
        self.count(LimitKey::of_user(user, Action::Keys)).await
    }

    /// Those of `others` whom the user may not approach in this way.
    pub async fn strangers(&self, user: UserId, others: &[UserId], approach: Approach) -> Result<Vec<UserId>, Problem> {
        let config = self.screen.map(|it| it.moderation.conversations()).unwrap_or_default();
        Ok(self.steps().strangers(config, StrangersRead::new(user, others.to_vec(), approach)).await?)
    }

    /// Reads key data of one user.
    pub async fn read_keys<R: Request<Enum = KeysRead> + Clone>(
        &self,
        user: UserId,
        read: R,
    ) -> Result<R::Reply, Problem> {
        read.clone().into_enum().validate().map_err(not_allowed)?;
        self.call(Key::User(user), read).await
    }

    /// Writes key data of one user.
    pub async fn write_keys<R: Request<Enum = KeysWrite> + Clone>(
        &self,
        user: UserId,
        write: R,
    ) -> Result<R::Reply, Problem> {
        valid(write.clone())?;
        self.call(Key::User(user), write).await
    }

    /// The active devices of these users, in any order. Fails if any owner does, because a client would send unencrypted to
    /// a user who seems to have no device.
    pub async fn key_devices(&self, users: &[UserId]) -> Result<Vec<KeyDeviceRecord>, Problem> {
        let read = |slot, users| call::keys::Devices { slot, users };
        let found = self.routes.ask_owners(users, KEYS_QUERY_USERS_MAX, read, self.deadline, self.trace).await;
        Ok(found.map_err(Failure::from)?)
    }

    /// Writes key data of several users. The write is validated as a whole. Strangers to the writer are in no part.
    pub async fn write_keys_of<R: Request<Enum = KeysWrite>>(
        &self,
        writer: UserId,
        users: &[UserId],
        write: impl Fn(Slot, &[usize]) -> R,
    ) -> Result<Vec<Part<R::Reply>>, Problem> {
        let strangers = self.strangers(writer, users, Approach::Reach).await?;
        let mut asked = self.by_slot(users).await?;
        asked.retain(|_, places| {
            places.retain(|&place| !strangers.contains(&users[place]));
            !places.is_empty()
        });
        Ok(self.ask_each(asked, write).await)
    }

    /// Groups the users' indexes by slot.
    async fn by_slot(&self, users: &[UserId]) -> Result<BTreeMap<Slot, Vec<usize>>, Problem> {
        self.routes.wait_for_map(self.deadline).await;
        let Some(map) = self.routes.map() else {
            return Err(commands::error_of(Failure::Hold(HoldReason::NoMap)).into());
        };
        let mut by_slot: BTreeMap<Slot, Vec<usize>> = BTreeMap::new();
        for (place, user) in users.iter().enumerate() {
            by_slot.entry(map.slot_of_user(*user)).or_default().push(place);
        }
        Ok(by_slot)
    }

    async fn ask_each<R: Request>(
        &self,
        by_slot: BTreeMap<Slot, Vec<usize>>,
        request: impl Fn(Slot, &[usize]) -> R,
    ) -> Vec<Part<R::Reply>> {
        let mut parts = Vec::new();
        for (slot, places) in by_slot {
            let call = self.call(Key::Slot(slot), request(slot, &places));
            parts.push(async move { Part { places, outcome: call.await } });
        }
        stream::iter(parts).buffer_unordered(SLOTS_AT_ONCE).collect().await
    }
}

/// Validates a write before any owner is called.
pub fn valid(write: impl Request<Enum = KeysWrite>) -> Result<(), Problem> {
    write.into_enum().validate().map_err(not_allowed)
}

fn not_allowed(invalid: InvalidKeys) -> Problem {
    Problem::new(ErrorCode::BadRequest, invalid.to_string())
}
