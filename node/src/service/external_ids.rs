//! Handles calls that store and fetch the app's own string ids of users.

use std::sync::Arc;

use tertulia_runtime::rpc::Responder;
use tertulia_shard_map::{Slot, UserId};
use tertulia_wire::cluster::{EXTERNAL_IDS_MAX, Refusal, call};

use super::{
    NodeService, Shared,
    calls::{Served, pass},
};
use crate::{cluster::slots::Serving, features::external_ids::ExternalIds};

impl NodeService {
    pub(super) fn store_texts(&self, slot: Slot, texts: Vec<String>, reply: Responder) {
        let texts = match users_of(texts) {
            Ok(texts) => texts,
            Err(refusal) => return reply.refuse(refusal),
        };
        let users: Vec<UserId> = texts.iter().map(|(user, _)| *user).collect();
        pass(self.of_all(slot, &users), reply, |slot, at, reply| {
            self.shared.external_ids.write(slot, at, texts, reply)
        });
    }

    pub(super) fn of_all(&self, slot: Slot, users: &[UserId]) -> Served {
        let slots = self.shared.map.borrow().as_ref().ok_or(Refusal::NotInitialised)?.slot_count();
        if !(1..=EXTERNAL_IDS_MAX).contains(&users.len()) || users.iter().any(|user| slots.of_user(*user) != slot) {
            return Err(Refusal::Invalid(format!("expected 1 to {EXTERNAL_IDS_MAX} users, all in slot {slot}")));
        }
        self.slot(|_| slot)
    }
}

pub(super) async fn texts(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    read: call::UserTexts,
) -> Result<Vec<String>, Refusal> {
    shared.store(serving)?.external_ids(slot, serving.epoch, &read.users).await.map_err(|error| shared.refusal(&error))
}

/// Derives each user id from its external id here, so that no caller can store a mismatched pair.
fn users_of(texts: Vec<String>) -> Result<ExternalIds, Refusal> {
    let with_user = |text: String| match UserId::of_text(&text) {
        Ok(user) if user.is_mapped() => Ok((user, text)),
        Ok(_) => Err(Refusal::Invalid("expected an external user id, got a ULID".into())),
        Err(error) => Err(Refusal::Invalid(error.to_string())),
    };
    texts.into_iter().map(with_user).collect()
}
