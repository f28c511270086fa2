//! The texts of mapped user ids that this process has read lately.
//!
//! It is one table for the process, because serde passes no context. That is safe: an id is the hash of its text, so an
//! entry is true for every cluster and every caller. It can only be missing. But anybody can name the text of an erased
//! user, so an entry also says whether a store has confirmed it.

use std::sync::{Arc, LazyLock, Mutex, PoisonError};

use crate::{Generations, UserId};

/// The table is sharded to reduce lock contention.
const PARTS: usize = 16;
/// The table holds the last 131,072 texts that were used, and at most twice as many: 60 MB with the longest texts.
const TEXTS_PER_GENERATION: usize = 131_072 / PARTS;

#[derive(Clone)]
pub(super) struct Entry {
    pub text: Arc<str>,
    pub is_confirmed: bool,
}

type Part = Generations<UserId, Entry>;

static TABLE: LazyLock<[Mutex<Part>; PARTS]> =
    LazyLock::new(|| std::array::from_fn(|_| Mutex::new(Generations::new(TEXTS_PER_GENERATION))));

fn in_part<T>(user: UserId, work: impl FnOnce(&mut Part) -> T) -> T {
    let part = &TABLE[usize::from(user.to_bytes()[15]) % PARTS];
    work(&mut part.lock().unwrap_or_else(PoisonError::into_inner))
}

/// Returns the text unless it is confirmed.
pub(super) fn remember(user: UserId, text: &str) -> Option<Arc<str>> {
    in_part(user, |part| {
        if let Some(entry) = part.get_mut(&user) {
            return (!entry.is_confirmed).then(|| entry.text.clone());
        }
        let text: Arc<str> = text.into();
        part.insert(user, Entry { text: text.clone(), is_confirmed: false });
        Some(text)
    })
}

pub(super) fn confirm(user: UserId) {
    in_part(user, |part| {
        if let Some(entry) = part.get_mut(&user) {
            entry.is_confirmed = true;
        }
    });
}

pub(super) fn forget(user: UserId) {
    in_part(user, |part| part.remove(&user));
}

pub(super) fn recall(user: UserId) -> Option<Entry> {
    in_part(user, |part| part.get_mut(&user).cloned())
}
