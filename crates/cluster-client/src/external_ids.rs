//! An app's user ids need not be ULIDs. The original *text* of such an external id is stored before a call names the
//! user, and fetched before the id is shown.
//!
//! Invariant: a user's text is committed before any other data of that user, and stays until the user is erased.

use std::time::Duration;

use futures_util::{StreamExt, stream};
use parking_lot::Mutex;
use tertulia_shard_map::{Generations, Slot, UserId, with_missing_texts};
use tertulia_wire::{
    Trace,
    cluster::{
        EXTERNAL_IDS_MAX, Refusal,
        call::{self, Request},
    },
};
use tokio::time::Instant;

use super::{HoldReason, Key, Routes, Unanswered, UsersOfOwner};

/// How long a fetch waits for an owner: longer than a take-over.
pub(super) const FETCH_TIMEOUT: Duration = Duration::from_secs(2);
/// An external id is stored again after this time, in case its store has lost its newest commits.
const STORED_TTL: Duration = Duration::from_secs(600);
const STORED_PER_GENERATION: usize = 131_072;
const SLOTS_AT_ONCE: usize = 32;

/// The users whose external ids this process knows to be stored.
pub struct StoredExternalIds {
    since: Mutex<Generations<UserId, Instant>>,
}

impl Default for StoredExternalIds {
    fn default() -> Self {
        Self { since: Mutex::new(Generations::new(STORED_PER_GENERATION)) }
    }
}

impl StoredExternalIds {
    /// Returns the users whose external ids still have to be stored before a call names them.
    pub fn lacking(&self, mut users: Vec<UserId>) -> Vec<UserId> {
        if !users.is_empty() {
            let mut since = self.since.lock();
            users.retain(|user| since.get_mut(user).is_none_or(|at| at.elapsed() >= STORED_TTL));
        }
        users
    }

    /// Makes the next call that names this user store their external id again.
    pub fn forget(&self, user: UserId) {
        self.since.lock().remove(&user);
    }

    fn note(&self, users: &[UserId]) {
        let (mut since, now) = (self.since.lock(), Instant::now());
        users.iter().for_each(|user| since.insert(*user, now));
    }
}

impl Routes {
    /// Runs `write`. If it names users whose external ids are not cached, fetches those and runs it again.
    pub async fn with_texts<T>(&self, write: impl Fn() -> T, trace: Option<Trace>) -> Result<T, Unanswered> {
        let (written, missing) = with_missing_texts(&write);
        if missing.is_empty() {
            return Ok(written);
        }
        drop(written);
        self.fetch_texts(&missing, trace).await?;
        Ok(with_missing_texts(write).0)
    }

    /// Fetches these users' external ids into the process's cache. An id that is not stored is skipped. If one owner
    /// does not answer, the others are still asked.
    pub async fn fetch_texts(&self, users: &[UserId], trace: Option<Trace>) -> Result<(), Unanswered> {
        let deadline = Instant::now() + FETCH_TIMEOUT;
        let fetch = |UsersOfOwner { slot, users }| async move {
            let texts = self.ask_once(Key::Slot(slot), call::UserTexts { slot, users }, deadline, trace).await?;
            // Parsing an external id also adds it to the process's cache.
            let found: Vec<UserId> = texts.iter().filter_map(|text| UserId::of_text(text).ok()).collect();
            found.iter().for_each(|user| user.confirm_text());
            self.stored_texts().note(&found);
            Ok(())
        };
        self.with_owners(users, EXTERNAL_IDS_MAX, deadline, fetch).await.into_iter().collect()
    }

    pub(super) async fn store_texts(
        &self,
        users: &[UserId],
        deadline: Instant,
        trace: Option<Trace>,
    ) -> Result<(), Unanswered> {
        self.wait_for_map(deadline).await;
        // Fetch the ids whose text is unknown here: it was never given, or was evicted while the call waited.
        let unknown: Vec<UserId> = users.iter().copied().filter(|user| user.known_text().is_none()).collect();
        self.fetch_texts(&unknown, trace).await?;
        self.slot_by_slot(users, |slot, users| async move {
            let (named, texts): (Vec<UserId>, Vec<String>) =
                users.iter().filter_map(|user| Some((*user, user.known_text()?.to_string()))).unzip();
            // An id without stored text is valid only for an erased user, who still has a profile.
            let stand_ins: Vec<UserId> = users.into_iter().filter(|user| !named.contains(user)).collect();
            if !stand_ins.is_empty() {
                let found =
                    self.ask_directly(slot, call::Profiles { slot, users: stand_ins.clone() }, deadline, trace).await?;
                if !stand_ins.iter().all(|user| found.iter().any(|it| it.user == *user)) {
                    return Err(Unanswered::Refused(Refusal::Invalid("unknown user id".into())));
                }
            }
            if texts.is_empty() {
                return Ok(());
            }
            self.ask_directly(slot, call::StoreUserTexts { slot, texts, blocker: None }, deadline, trace).await?;
            self.stored_texts().note(&named);
            Ok(())
        })
        .await
    }

    /// As [`ask`](Self::ask), without storing external user ids first.
    async fn ask_directly<R: Request>(
        &self,
        slot: Slot,
        request: R,
        deadline: Instant,
        trace: Option<Trace>,
    ) -> Result<R::Reply, Unanswered> {
        self.retry(Key::Slot(slot), &request.into_call(), deadline, trace).await.0.answer_to::<R>()
    }

    /// Runs `work` for the users of each slot. All of it runs even if some fails; one of the errors is returned.
    async fn slot_by_slot<F>(&self, users: &[UserId], work: impl Fn(Slot, Vec<UserId>) -> F) -> Result<(), Unanswered>
    where
        F: Future<Output = Result<(), Unanswered>>,
    {
        let by_slot =
            self.by_slot(users, |slots, user| slots.of_user(*user)).ok_or(Unanswered::Hold(HoldReason::NoMap))?;
        let mut calls = Vec::new();
        for (slot, users) in by_slot {
            calls.extend(users.chunks(EXTERNAL_IDS_MAX).map(|users| work(slot, users.to_vec())));
        }
        let outcomes: Vec<_> = stream::iter(calls).buffer_unordered(SLOTS_AT_ONCE).collect().await;
        outcomes.into_iter().collect()
    }
}
