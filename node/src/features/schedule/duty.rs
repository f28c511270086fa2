//! Scheduled messages on a store's [scheduler](crate::jobs::scheduler).

use tertulia_runtime::rpc::Responder;
use tertulia_wire::cluster::{Answer, Refusal, ScheduleChange, ScheduledAppend};

use super::courier;
use crate::{
    clock,
    cluster::peers::Peers,
    jobs::scheduler::{Claim, Duty, Owned},
    store::{Lane, LaneId, Store, StoreError},
};

#[derive(Clone)]
pub(super) struct Schedule {
    pub peers: Peers,
    pub store: Store,
}

impl Duty for Schedule {
    type Write = ScheduleChange;
    type Reply = Responder;
    type Claimed = ScheduledAppend;
    type Settled = ScheduledAppend;
    const LANE: LaneId = LaneId::SCHEDULE;
    const WHAT: &str = "scheduled messages";
    const SLOTS_WORKING_MAX: usize = 16;

    fn due_ms(change: &ScheduleChange) -> Option<i64> {
        if let ScheduleChange::Set { send_at_ms, .. } = change { Some(*send_at_ms) } else { None }
    }

    async fn write(lane: &mut Lane, owned: Owned, change: &ScheduleChange) -> Result<Result<(), Refusal>, StoreError> {
        lane.change_schedule(owned, clock::unix_ms(), change).await
    }

    fn answer(reply: Responder, outcome: Result<(), Refusal>) {
        reply.send(outcome.map_or_else(Answer::Refused, |()| Answer::ChangeSchedule));
    }

    async fn next_due(store: &Store, slots: &[Owned]) -> Result<Vec<Option<i64>>, StoreError> {
        store.next_scheduled(slots).await
    }

    async fn claim(lane: &mut Lane, claim: Claim) -> Result<Vec<ScheduledAppend>, StoreError> {
        lane.claim_scheduled(claim.owned, claim.now_ms, claim.again_ms).await
    }

    async fn work(&self, owned: Owned, claimed: Vec<ScheduledAppend>) -> Vec<ScheduledAppend> {
        courier::send(&self.peers, &self.store, owned, claimed).await
    }

    async fn settle(lane: &mut Lane, claim: Claim, settled: &[ScheduledAppend]) -> Result<(), StoreError> {
        lane.settle_scheduled(claim.owned, clock::unix_ms(), settled).await
    }
}
