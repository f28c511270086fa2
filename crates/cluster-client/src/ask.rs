//! Calls with typed answers. These are thin wrappers, so that the retry loop is compiled only once.

use std::time::Duration;

use futures_util::future::{BoxFuture, join_all};
use tertulia_runtime::rpc::{CallOptions, Client};
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::{
    Trace,
    cluster::{
        Call, CallReply, ConversationLabel, ProfileRecord, Refusal,
        call::{self, Request},
    },
};
use tokio::time::Instant;

use crate::{AttemptOutcome, HoldReason, Key, Routes};

/// Why the owner of a slot gave no answer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Unanswered {
    /// A temporary failure: a retry may succeed.
    Hold(HoldReason),
    Refused(Refusal),
}

impl Routes {
    /// Like [`hold`](Self::hold), which retries until the deadline, but with a typed answer.
    pub async fn ask<R: Request>(
        &self,
        key: Key,
        request: R,
        deadline: Instant,
        trace: Option<Trace>,
    ) -> Result<R::Reply, Unanswered> {
        self.hold_boxed(key, request.into_call(), deadline, trace).await.answer_to::<R>()
    }

    /// Boxed, so that the compiler need not prove the retry loop `Send` for each caller.
    fn hold_boxed(
        &self,
        key: Key,
        call: Call,
        deadline: Instant,
        trace: Option<Trace>,
    ) -> BoxFuture<'_, AttemptOutcome> {
        Box::pin(async move { self.hold(key, &call, deadline, trace).await.0 })
    }

    /// Like [`attempt`](Self::attempt), which calls the owner once, but with a typed answer.
    pub async fn ask_once<R: Request>(
        &self,
        key: Key,
        request: R,
        deadline: Instant,
        trace: Option<Trace>,
    ) -> Result<R::Reply, Unanswered> {
        self.attempt(key, request.into_call(), deadline, trace).await.0.answer_to::<R>()
    }

    /// The label of a conversation that exists or was deleted.
    pub async fn label(
        &self,
        conversation: ConversationId,
        deadline: Instant,
        trace: Option<Trace>,
    ) -> Result<Option<ConversationLabel>, Unanswered> {
        self.wait_for_map(deadline).await;
        let slot = self.map().ok_or(Unanswered::Hold(HoldReason::NoMap))?.slot_of_conversation(conversation);
        let read = call::list::Labels { slot, conversations: vec![conversation] };
        Ok(self.ask(Key::Slot(slot), read, deadline, trace).await?.pop())
    }

    /// A user's profile, or `None` if the user has none.
    pub async fn profile(
        &self,
        user: UserId,
        deadline: Instant,
        trace: Option<Trace>,
    ) -> Result<Option<ProfileRecord>, Unanswered> {
        self.wait_for_map(deadline).await;
        let slot = self.map().ok_or(Unanswered::Hold(HoldReason::NoMap))?.slot_of_user(user);
        let found = self.ask(Key::Slot(slot), call::Profiles { slot, users: vec![user] }, deadline, trace).await?;
        Ok(found.into_iter().find(|profile| profile.user == user))
    }
}

impl AttemptOutcome {
    pub fn into_answer(self) -> Result<CallReply, Unanswered> {
        match self {
            Self::Answered(answer) => Ok(answer),
            Self::Hold { reason, .. } => Err(Unanswered::Hold(reason)),
            Self::Refused(refusal) => Err(Unanswered::Refused(refusal)),
        }
    }

    pub fn answer_to<R: Request>(self) -> Result<R::Reply, Unanswered> {
        read_answer::<R>(self.into_answer()?)
    }
}

impl From<Unanswered> for AttemptOutcome {
    fn from(unanswered: Unanswered) -> Self {
        match unanswered {
            Unanswered::Hold(reason) => Self::Hold { reason, newer: None },
            Unanswered::Refused(refusal) => Self::Refused(refusal),
        }
    }
}

/// Asks these nodes concurrently, and returns the answers that came in time.
pub(crate) async fn ask_each<R: Request + Clone>(nodes: Vec<Client>, request: R, within: Duration) -> Vec<R::Reply> {
    let mut calls = Vec::new();
    for node in &nodes {
        calls.push(node.ask(request.clone(), CallOptions::within(within)));
    }
    join_all(calls).await.into_iter().flatten().collect()
}

/// Unpacks the answer to a request. The answer to another kind of call is logged, and counts as an internal error.
pub fn read_answer<R: Request>(answer: CallReply) -> Result<R::Reply, Unanswered> {
    R::read_answer(answer).map_err(|_| unexpected(std::any::type_name::<R>()))
}

fn unexpected(request: &'static str) -> Unanswered {
    tracing::error!(request, "unexpected response from a node");
    Unanswered::Refused(Refusal::Internal)
}
