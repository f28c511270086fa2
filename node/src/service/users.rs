//! Handles the reads that name many users. They may be in any slots that this node serves in one store.

use std::sync::Arc;

use futures_util::TryFutureExt;
use tertulia_runtime::rpc::Responder;
use tertulia_shard_map::{Slot, UserId};
use tertulia_wire::{
    Trace,
    cluster::{CallReply, Refusal},
};

use super::{NodeService, Shared};
use crate::{
    cluster::slots::Serving,
    store::{ServedUser, Store, StoreError},
};

/// The users of a call, each once, and how its first slot is served.
pub(super) type ServedUsers = Result<(Serving, Vec<ServedUser>), Refusal>;

impl NodeService {
    /// Refuses the whole call unless all are served in the store of `first`. The caller then groups them anew.
    pub(super) fn of_users(&self, first: Slot, users: &[UserId], max: usize) -> ServedUsers {
        let (_, serving) = self.slot(|_| first)?;
        if users.len() > max {
            return Err(Refusal::Invalid(format!("expected at most {max} users")));
        }
        let mut users = users.to_vec();
        users.sort_unstable();
        users.dedup();
        let served = |user| match self.of_user(user)? {
            (slot, Serving { epoch, store, .. }) if store == serving.store => Ok(ServedUser { slot, epoch, user }),
            _ => Err(Refusal::NotServing),
        };
        Ok((serving, users.into_iter().map(served).collect::<Result<_, _>>()?))
    }

    /// Answers a call by a [`read`](Self::read) of its users' store.
    pub(super) fn read_users<T, F>(
        &self,
        served: ServedUsers,
        (trace, reply): (Option<Trace>, Responder),
        answer: fn(T) -> CallReply,
        read: impl FnOnce(Arc<Shared>, Arc<Store>, Vec<ServedUser>) -> F,
    ) where
        T: 'static,
        F: Future<Output = Result<T, StoreError>> + Send + 'static,
    {
        match served.and_then(|(serving, users)| Ok((serving, self.shared.store(serving)?, users))) {
            Ok((serving, store, users)) => self.read(serving, trace, reply, |shared| {
                read(shared.clone(), store, users).map_ok(answer).map_err(move |error| shared.refusal(&error))
            }),
            Err(refusal) => reply.refuse(refusal),
        }
    }
}
