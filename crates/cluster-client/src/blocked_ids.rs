//! Shows a blocked user's id as the blocker wrote it, also if that user was erased before.
//!
//! An erased user's text id is never stored again, whereas any other is. If a blocked id came back as a placeholder,
//! the blocker would learn that the address once had an account. So the text is kept under an
//! [alias](UserId::alias_for), which only the blocker's own list and pushes use.

use tertulia_shard_map::UserId;
use tertulia_wire::{
    Trace,
    cluster::{EXTERNAL_IDS_MAX, call},
};
use tokio::time::Instant;

use super::{HoldReason, Key, Routes, Unanswered, external_ids::FETCH_TIMEOUT};

impl Routes {
    /// Stores the text id of a user who is about to be blocked. If the user was erased, it is stored under an alias.
    pub async fn store_blocked_text(
        &self,
        blocker: UserId,
        peer: UserId,
        deadline: Instant,
        trace: Option<Trace>,
    ) -> Result<(), Unanswered> {
        let Some(text) = peer.shown_text() else { return Ok(()) };
        self.wait_for_map(deadline).await;
        let map = self.map().ok_or(Unanswered::Hold(HoldReason::NoMap))?;
        self.store_texts(&[peer], deadline, trace).await?;
        let read = call::UserTexts { slot: map.slot_of_user(peer), users: vec![peer] };
        if self.ask(Key::User(peer), read, deadline, trace).await?.is_empty() {
            let (alias, texts) = (peer.alias_for(blocker), vec![text.to_string()]);
            let write = call::StoreUserTexts { slot: map.slot_of_user(alias), texts, blocker: Some(blocker) };
            self.ask(Key::User(alias), write, deadline, trace).await?;
        }
        Ok(())
    }

    /// Replaces each user without a stored text id by their alias, if a text is stored for the alias. The result must
    /// only be shown to `blocker`.
    pub async fn alias_erased(
        &self,
        blocker: UserId,
        users: &mut [UserId],
        trace: Option<Trace>,
    ) -> Result<(), Unanswered> {
        let lacks_text = |user: &UserId| user.is_mapped() && !user.has_confirmed_text();
        let unknown: Vec<UserId> = users.iter().copied().filter(lacks_text).collect();
        if unknown.is_empty() {
            return Ok(());
        }
        self.fetch_texts(&unknown, trace).await?;
        let aliases: Vec<UserId> = unknown.into_iter().filter(lacks_text).map(|it| it.alias_for(blocker)).collect();
        let read = |slot, users| call::UserTexts { slot, users };
        let texts = self.ask_owners(&aliases, EXTERNAL_IDS_MAX, read, Instant::now() + FETCH_TIMEOUT, trace).await?;
        let found: Vec<UserId> = texts.iter().map(|text| UserId::remember_alias(text, blocker)).collect();
        for user in users {
            let alias = user.alias_for(blocker);
            if found.contains(&alias) {
                *user = alias;
            }
        }
        Ok(())
    }
}
