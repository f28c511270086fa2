//! Handles calls that store the app's own string ids of users.

use tertulia_runtime::rpc::Responder;
use tertulia_shard_map::{Slot, UserId};
use tertulia_wire::cluster::{EXTERNAL_IDS_MAX, Refusal};

use super::{
    NodeService,
    calls::{Served, pass},
};
use crate::features::external_ids::ExternalIds;

impl NodeService {
    pub(super) fn store_texts(&self, slot: Slot, texts: Vec<String>, blocker: Option<UserId>, reply: Responder) {
        let texts = match users_of(texts, blocker) {
            Ok(texts) => texts,
            Err(refusal) => return reply.refuse(refusal),
        };
        let users: Vec<UserId> = texts.iter().map(|(user, _)| *user).collect();
        pass(self.of_all(slot, &users), reply, |slot, at, reply| {
            self.shared.external_ids.write(slot, at, texts, reply)
        });
    }

    pub(super) fn create_memory_secret(&self, reply: Responder) {
        let app = UserId::from_u128(0);
        let secret = format!("{:032x}{:032x}", rand::random::<u128>(), rand::random::<u128>());
        pass(self.of_user(app), reply, |slot, at, reply| {
            self.shared.external_ids.write(slot, at, vec![(app, secret)], reply)
        });
    }

    fn of_all(&self, slot: Slot, users: &[UserId]) -> Served {
        let slots = self.shared.map.borrow().as_ref().ok_or(Refusal::NotInitialised)?.slot_count();
        if !(1..=EXTERNAL_IDS_MAX).contains(&users.len()) || users.iter().any(|user| slots.of_user(*user) != slot) {
            return Err(Refusal::Invalid(format!("expected 1 to {EXTERNAL_IDS_MAX} users, all in slot {slot}")));
        }
        self.slot(|_| slot)
    }
}

/// Derives each user id from its external id here, so that no caller can store a mismatched pair.
fn users_of(texts: Vec<String>, blocker: Option<UserId>) -> Result<ExternalIds, Refusal> {
    let with_user = |text: String| match UserId::of_text(&text) {
        Ok(user) if user.is_mapped() => Ok((blocker.map_or(user, |blocker| user.alias_for(blocker)), text)),
        Ok(_) => Err(Refusal::Invalid("expected an external user id, got a ULID".into())),
        Err(error) => Err(Refusal::Invalid(error.to_string())),
    };
    texts.into_iter().map(with_user).collect()
}
