//! Calls to the cluster for key requests, to one user's owner or to several owners concurrently.

use std::collections::BTreeMap;

use futures_util::{StreamExt, stream};
use tertulia_cluster_client::{HoldReason, Key};
use tertulia_shard_map::{Level, Slot, UserId};
use tertulia_wire::{
    client::ErrorCode,
    cluster::{Answer, Approach, Call, InvalidKeys, KeysFound, KeysRead, KeysWrite, KeysWritten, StrangersRead},
};

use super::{
    Problem,
    cluster::{Ask, unexpected},
};
use crate::{
    commands::{self, Failure},
    limits::{Action, Deed},
};

/// The number of slots that one request calls concurrently.
const SLOTS_AT_ONCE: usize = 8;

/// One owner's answer for some of the items.
pub struct Part<T> {
    /// The indexes of these items.
    pub places: Vec<usize>,
    pub outcome: Result<T, Problem>,
}

impl Ask<'_> {
    /// The level that all processes of the cluster support.
    pub fn level(&self) -> Level {
        self.routes.level()
    }

    pub async fn count_keys(&self, user: UserId) -> Result<(), Problem> {
        self.count(Deed::of_user(user, Action::Keys)).await
    }

    /// Those of `others` who are to be treated as if they had no devices.
    pub async fn strangers(&self, user: UserId, others: &[UserId], approach: Approach) -> Result<Vec<UserId>, Problem> {
        if !self.screen.is_some_and(|it| it.hides_strangers()) {
            return Ok(Vec::new());
        }
        let read = StrangersRead { user, others: others.to_vec(), approach };
        let found = commands::strangers(self.routes, read, self.deadline, self.trace).await;
        found.map_err(|failure| commands::error_of(failure).into())
    }

    /// Reads key data of one user.
    pub async fn read_keys(&self, user: UserId, read: KeysRead) -> Result<KeysFound, Problem> {
        read.validate().map_err(not_allowed)?;
        found(self.call(Key::User(user), |_| Call::ReadKeys(read.clone())).await?)
    }

    /// Writes key data of one user.
    pub async fn write_keys(&self, user: UserId, write: KeysWrite) -> Result<KeysWritten, Problem> {
        valid(&write)?;
        written(self.call(Key::User(user), |_| Call::WriteKeys(Box::new(write.clone()))).await?)
    }

    /// Reads key data of several users, each from its owner.
    pub async fn read_keys_of(
        &self,
        users: &[UserId],
        read: impl Fn(Slot, &[usize]) -> KeysRead,
    ) -> Result<Vec<Part<KeysFound>>, Problem> {
        let asked = self.by_slot(users).await?;
        let calls = asked.into_iter().map(|(slot, places)| (slot, Call::ReadKeys(read(slot, &places)), places));
        Ok(self.ask_each(calls.collect(), found).await)
    }

    /// Writes key data of several users. The write is validated as a whole. Strangers to the writer are in no part.
    pub async fn write_keys_of(
        &self,
        writer: UserId,
        users: &[UserId],
        write: impl Fn(Slot, &[usize]) -> KeysWrite,
    ) -> Result<Vec<Part<KeysWritten>>, Problem> {
        let strangers = self.strangers(writer, users, Approach::Reach).await?;
        let mut asked = self.by_slot(users).await?;
        asked.retain(|_, places| {
            places.retain(|&place| !strangers.contains(&users[place]));
            !places.is_empty()
        });
        let calls = asked.into_iter().map(|(slot, places)| {
            let write = write(slot, &places);
            (slot, Call::WriteKeys(Box::new(write)), places)
        });
        Ok(self.ask_each(calls.collect(), written).await)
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

    async fn ask_each<T>(
        &self,
        calls: Vec<(Slot, Call, Vec<usize>)>,
        read: fn(Answer) -> Result<T, Problem>,
    ) -> Vec<Part<T>> {
        let parts = stream::iter(calls).map(|(slot, call, places)| async move {
            let answer = self.call(Key::Slot(slot), |_| call.clone()).await;
            Part { places, outcome: answer.and_then(read) }
        });
        parts.buffer_unordered(SLOTS_AT_ONCE).collect().await
    }
}

/// Validates a write before any owner is called.
pub fn valid(write: &KeysWrite) -> Result<(), Problem> {
    write.validate().map_err(not_allowed)
}

fn not_allowed(invalid: InvalidKeys) -> Problem {
    Problem::new(ErrorCode::BadRequest, invalid.to_string())
}

fn found(answer: Answer) -> Result<KeysFound, Problem> {
    match answer {
        Answer::ReadKeys(found) => Ok(found),
        _ => Err(unexpected()),
    }
}

fn written(answer: Answer) -> Result<KeysWritten, Problem> {
    match answer {
        Answer::WriteKeys(written) => Ok(written),
        _ => Err(unexpected()),
    }
}
