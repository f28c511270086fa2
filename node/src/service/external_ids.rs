//! Handles calls that store and fetch the texts of user ids.

use tertulia_runtime::rpc::Responder;
use tertulia_shard_map::{Slot, UserId};
use tertulia_wire::{
    Trace,
    cluster::{Answer, Call, EXTERNAL_IDS_MAX, Refusal},
};

use super::NodeService;
use crate::{cluster::slots::Serving, features::external_ids::ExternalIds};

impl NodeService {
    pub(super) fn external_ids_call(&self, trace: Option<Trace>, call: Call, reply: Responder) {
        match call {
            Call::StoreUserTexts { slot, texts } => {
                let checked = users_of(texts).and_then(|texts| {
                    let users: Vec<UserId> = texts.iter().map(|(user, _)| *user).collect();
                    Ok((self.serving_of_all(slot, &users)?, texts))
                });
                match checked {
                    Ok((serving, texts)) => self.shared.external_ids.write(slot, serving, texts, reply),
                    Err(refusal) => reply.refuse(refusal),
                }
            }
            Call::UserTexts { slot, users } => match self.serving_of_all(slot, &users) {
                Ok(serving) => self.read(serving, trace, reply, |shared| async move {
                    let found = shared.store(serving)?.external_ids(slot, serving.epoch, &users).await;
                    found.map(Answer::UserTexts).map_err(|error| shared.refusal(&error))
                }),
                Err(refusal) => reply.refuse(refusal),
            },
            _ => reply.refuse(Refusal::Internal),
        }
    }

    fn serving_of_all(&self, slot: Slot, users: &[UserId]) -> Result<Serving, Refusal> {
        let slots = self.shared.map.borrow().as_ref().ok_or(Refusal::NotInitialised)?.slot_count();
        if !(1..=EXTERNAL_IDS_MAX).contains(&users.len()) || users.iter().any(|user| slots.of_user(*user) != slot) {
            return Err(Refusal::Invalid(format!("expected 1 to {EXTERNAL_IDS_MAX} users, all in slot {slot}")));
        }
        self.slot(|_| slot).map(|(_, serving)| serving)
    }
}

/// The node derives the ids itself, so that no caller can store a wrong text.
fn users_of(texts: Vec<String>) -> Result<ExternalIds, Refusal> {
    let with_user = |text: String| match UserId::of_text(&text) {
        Ok(user) if user.is_mapped() => Ok((user, text)),
        Ok(_) => Err(Refusal::Invalid("expected an external user id, got a ULID".into())),
        Err(error) => Err(Refusal::Invalid(error.to_string())),
    };
    texts.into_iter().map(with_user).collect()
}
