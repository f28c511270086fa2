//! The webhooks `user.exported`, `user.erased` and `user.merged`, on each store's [scheduler](crate::jobs::scheduler).
//!
//! Invariants: a job's row records its webhook before the job ends. The webhook is offered only after the end, and until
//! every receiver has finished it. A dead letter stays recorded, because Redis may lose it.

use std::time::Duration;

use tertulia_queue::JobStage;
use tertulia_runtime::{
    clock,
    tasks::{Supervisor, TaskSpec},
};
use tertulia_shard_map::StoreId;
use tertulia_wire::{
    WebhookEvent, WebhookJob,
    cluster::{AfterSave, PersonalCall, Refusal},
};
use tokio::{
    sync::{mpsc, oneshot},
    time::timeout,
};

use crate::{
    cluster::slots::SlotTable,
    jobs::{
        scheduler::{Claim, DueWork, Owned, Scheduler, Work},
        webhooks::RowWebhooks,
    },
    store::{EndingJob, JobWebhooks, LaneConnection, LaneId, PerStore, Store, StoreError, Stores},
};

const EVENTS: [WebhookEvent; 3] = [WebhookEvent::UserExported, WebhookEvent::UserErased, WebhookEvent::UserMerged];
/// A small channel suffices: each store has one sender, which waits for each reply.
const CHANNEL: usize = 4;
const COMMIT_TIMEOUT: Duration = Duration::from_secs(5);
/// The delay before a webhook's first offer. Its job has usually ended by then.
const FIRST_OFFER_AFTER_MS: i64 = 100;

/// The handle of each store's scheduler for these webhooks. Cheap to clone.
#[derive(Clone)]
pub struct PersonalWebhooks {
    webhooks: RowWebhooks,
    schedulers: PerStore<mpsc::Sender<Work<Offers>>>,
}

/// Starts the tasks, if a receiver wants one of the events.
pub fn start(stores: &Stores, table: &SlotTable, webhooks: RowWebhooks) -> PersonalWebhooks {
    let is_wanted = EVENTS.into_iter().any(|event| webhooks.wants(event));
    let (table, offered) = (table.clone(), webhooks.clone());
    let start = move |store: &Store, tasks: &Supervisor| {
        let (sender, inputs) = mpsc::channel(CHANNEL);
        let scheduler = Scheduler::new(Offers(offered.clone()), store.clone(), table.clone(), inputs);
        tasks.spawn(TaskSpec::fatal(format!("user webhooks of store {}", store.id())).abort_last(), scheduler.run());
        sender
    };
    let schedulers = if is_wanted { stores.each(start) } else { PerStore::default() };
    PersonalWebhooks { webhooks, schedulers }
}

impl PersonalWebhooks {
    /// If the call ends a job, commits the record of its webhook. After an error the call must not be carried out.
    pub async fn before(&self, store: StoreId, owned: Owned, call: &PersonalCall) -> Result<(), Refusal> {
        let &PersonalCall::Save { user, kind, lease, ref progress, next: AfterSave::Ended } = call else {
            return Ok(());
        };
        let job = WebhookJob::of_personal_job(user, kind, 0, &progress.value());
        if !job.is_some_and(|job| self.webhooks.wants(job.event())) {
            return Ok(());
        }
        let write = EndingJob { user, kind, lease, offer_at_ms: clock::unix_ms() + FIRST_OFFER_AFTER_MS };
        let (reply, outcome) = oneshot::channel();
        let scheduler = self.schedulers.get(&store).ok_or(Refusal::Internal)?;
        scheduler.try_send(Work { owned, write, reply }).map_err(|_| Refusal::StoreUnavailable)?;
        timeout(COMMIT_TIMEOUT, outcome).await.ok().and_then(Result::ok).unwrap_or(Err(Refusal::StoreUnavailable))
    }
}

#[derive(Clone)]
struct Offers(RowWebhooks);

struct Offered {
    finished: JobWebhooks,
    next_ms: i64,
}

impl Offers {
    async fn offer(&self, JobWebhooks { latest, started_at_ms }: JobWebhooks) -> Offered {
        let mut finished = Vec::new();
        for started_at_ms in started_at_ms {
            if started_at_ms == latest.started_at_ms && latest.ended_at_ms.is_none() {
                continue;
            }
            // The latest job's progress is valid for earlier webhooks too, because a restarted merge keeps its target
            // user.
            let job = WebhookJob::of_personal_job(latest.user, latest.kind, started_at_ms, &latest.progress.value());
            if let Some(job) = job
                && self.0.offer(job).await != JobStage::Finished
            {
                continue;
            }
            finished.push(started_at_ms);
        }
        let next_ms = self.0.next_offer_ms(latest.ended_at_ms.unwrap_or_else(clock::unix_ms));
        Offered { finished: JobWebhooks { latest, started_at_ms: finished }, next_ms }
    }
}

impl DueWork for Offers {
    type Write = EndingJob;
    type Reply = oneshot::Sender<Result<(), Refusal>>;
    type Claimed = JobWebhooks;
    type Settled = Offered;
    const LANE: LaneId = LaneId::PERSONAL_WEBHOOKS;
    const WHAT: &str = "the webhooks of exports, erasures and merges";
    const SLOTS_WORKING_MAX: usize = 4;

    fn due_ms(job: &EndingJob) -> Option<i64> {
        Some(job.offer_at_ms)
    }

    async fn write(
        lane: &mut LaneConnection,
        owned: Owned,
        job: &EndingJob,
    ) -> Result<Result<(), Refusal>, StoreError> {
        lane.expect_personal_webhook(owned, clock::unix_ms(), job).await.map(Ok)
    }

    fn answer(reply: Self::Reply, outcome: Result<(), Refusal>) {
        // A caller that has stopped waiting retries.
        let _ = reply.send(outcome);
    }

    async fn next_due(store: &Store, slots: &[Owned]) -> Result<Vec<Option<i64>>, StoreError> {
        store.next_personal_webhooks(slots).await
    }

    async fn claim(lane: &mut LaneConnection, claim: Claim) -> Result<Vec<JobWebhooks>, StoreError> {
        lane.claim_personal_webhooks(claim.owned, claim.now_ms, claim.again_ms).await
    }

    async fn work(&self, _: Owned, claimed: Vec<JobWebhooks>) -> Vec<Offered> {
        futures_util::future::join_all(claimed.into_iter().map(|pending| self.offer(pending))).await
    }

    async fn settle(lane: &mut LaneConnection, claim: Claim, settled: &[Offered]) -> Result<(), StoreError> {
        for Offered { finished, next_ms } in settled {
            lane.settle_personal_webhooks(claim.owned, claim.now_ms, finished, *next_ms).await?;
        }
        Ok(())
    }
}
