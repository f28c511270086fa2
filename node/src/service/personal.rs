//! Handles the calls of exports, erasures and merges.

use std::sync::Arc;

use tertulia_runtime::rpc::Responder;
use tertulia_shard_map::{ShardMap, Slot, UserId};
use tertulia_wire::{
    Trace,
    cluster::{CallReply, ERASURES_PAGE_MAX, ErasedRows, PersonalCall, PersonalJobKind, PersonalReply, Refusal},
};

use super::{NodeService, Shared};
use crate::{cluster::slots::Serving, store::EventFilter};

impl NodeService {
    pub(super) fn personal_call(&self, trace: Option<Trace>, call: PersonalCall, reply: Responder) {
        let Some(map) = self.shared.map.borrow().clone() else { return reply.refuse(Refusal::NotInitialised) };
        let served = match call {
            PersonalCall::Erased => {
                return reply.send(CallReply::Personal(PersonalReply::Erased(self.shared.personal.erased())));
            }
            PersonalCall::Due => {
                let shared = self.shared.clone();
                return self.spawn(trace, async move {
                    reply.send(CallReply::Personal(PersonalReply::Due(shared.personal.due(&shared.table).await)));
                });
            }
            _ => slot_of(&map, &call).and_then(|slot| self.slot(|_| slot)),
        };
        let (slot, serving) = match served {
            Ok(served) => served,
            Err(refusal) => return reply.refuse(refusal),
        };
        match call {
            PersonalCall::Job { .. }
            | PersonalCall::Erasures { .. }
            | PersonalCall::Conversations { .. }
            | PersonalCall::Reports { .. }
            | PersonalCall::Parties { .. }
            | PersonalCall::Updates { .. }
            | PersonalCall::AnswerEvents { .. }
            | PersonalCall::Events { .. } => self.read(serving, trace, reply, |it| read(it, slot, serving, call)),
            PersonalCall::EraseProfile { user } => {
                self.shared.mailboxes.erase_profile((slot, serving.epoch, serving.store), user, reply);
            }
            PersonalCall::MergeProfile { user, change } => {
                self.shared.mailboxes.merge_profile((slot, serving.epoch, serving.store), user, change, reply);
            }
            _ => self.shared.personal.write(slot, serving, call, reply),
        }
    }
}

fn slot_of(map: &ShardMap, call: &PersonalCall) -> Result<Slot, Refusal> {
    let invalid = |why: &str| Err(Refusal::Invalid(why.to_owned()));
    match *call {
        PersonalCall::Due | PersonalCall::Erased => Err(Refusal::Internal),
        PersonalCall::Start { user, .. } if user.to_u128() == 0 => invalid("the all-zero id is reserved for the app"),
        PersonalCall::Start { kind: PersonalJobKind::Merge, .. } => invalid("a merge needs two users"),
        PersonalCall::StartMerge { user, into } if user == into || user.min(into).to_u128() == 0 => {
            invalid("a merge needs two different users")
        }
        PersonalCall::Parties { conversation } if !conversation.is_direct() => invalid("not a direct conversation"),
        PersonalCall::Repeat { slot, ref erasures, .. }
            if erasures.len() > ERASURES_PAGE_MAX || erasures.iter().any(|it| map.slot_of_user(it.user) != slot) =>
        {
            invalid(&format!("expected at most {ERASURES_PAGE_MAX} users, all in slot {slot}"))
        }
        PersonalCall::Start { user, .. }
        | PersonalCall::Job { user, .. }
        | PersonalCall::Save { user, .. }
        | PersonalCall::Reports { user, .. }
        | PersonalCall::StartMerge { user, .. }
        | PersonalCall::MergeProfile { user, .. }
        | PersonalCall::EraseProfile { user }
        | PersonalCall::EraseRows { user, rows: ErasedRows::Own } => Ok(map.slot_of_user(user)),
        PersonalCall::Events { conversation, .. }
        | PersonalCall::Parties { conversation }
        | PersonalCall::Updates { conversation, .. }
        | PersonalCall::AnswerEvents { conversation, .. }
        | PersonalCall::EraseRows { rows: ErasedRows::Setting { conversation, .. }, .. }
        | PersonalCall::EraseRows { rows: ErasedRows::Derived { conversation, .. }, .. } => {
            Ok(map.slot_of_conversation(conversation))
        }
        PersonalCall::Erasures { slot, .. }
        | PersonalCall::Claim { slot, .. }
        | PersonalCall::Repeat { slot, .. }
        | PersonalCall::Conversations { slot, .. }
        | PersonalCall::EraseRows {
            rows: ErasedRows::OfOthers(slot) | ErasedRows::Evidence { slot, .. } | ErasedRows::Copies { slot, .. },
            ..
        } => map.get(slot).map_or_else(|| invalid("no such slot"), |_| Ok(slot)),
    }
}

async fn read(shared: Arc<Shared>, slot: Slot, serving: Serving, call: PersonalCall) -> Result<CallReply, Refusal> {
    let (store, owned) = (shared.store(serving)?, (slot, serving.epoch));
    let answer = match call {
        PersonalCall::Job { user, kind } => {
            store.personal_jobs(owned, kind, (user, user)).await.map(PersonalReply::Jobs)
        }
        PersonalCall::Erasures { after, .. } => {
            let first = UserId::from_u128(after.map_or(0, |after| after.to_u128().saturating_add(1)));
            let users = (first, UserId::from_u128(u128::MAX));
            store.personal_jobs(owned, PersonalJobKind::Erasure, users).await.map(PersonalReply::Jobs)
        }
        PersonalCall::Conversations { user, after, .. } => store.involvements(owned, user, after).await,
        PersonalCall::Events { conversation, user, after } => {
            store.stretch(owned, EventFilter::SentBy(user), conversation, after).await
        }
        PersonalCall::Updates { conversation, after } => {
            store.stretch(owned, EventFilter::Settings, conversation, after).await
        }
        PersonalCall::AnswerEvents { conversation, after } => {
            store.stretch(owned, EventFilter::Answers, conversation, after).await
        }
        PersonalCall::Reports { user, after } => {
            store.own_reports(owned, user, after).await.map(PersonalReply::Reports)
        }
        PersonalCall::Parties { conversation } => store.parties(owned, conversation).await.map(PersonalReply::Parties),
        _ => return Err(Refusal::Internal),
    };
    answer.map(CallReply::Personal).map_err(|error| shared.refusal(&error))
}
