//! Scheduled messages. They are stored in the sender's slot, and its owner sends them as a client would.
//!
//! Each store's [scheduler](crate::jobs::scheduler) *claims* due messages, which can then no longer be changed.
//! [`dispatch`] appends each under its `temp_id`, and then it is *settled*. A claimed message that is not settled
//! becomes due again, for whichever node owns the slot by then. The log accepts a `temp_id` once, so a message is sent
//! once, whatever crashes.
//!
//! No state exists only in memory.

mod dispatch;
mod due_work;
mod redirect;

use tertulia_runtime::{
    clock,
    rpc::Responder,
    tasks::{Supervisor, TaskSpec},
};
use tertulia_shard_map::Slot;
use tertulia_wire::{
    cluster::{Refusal, ScheduleChange},
    limits::SCHEDULED_DAYS_MAX,
};
use tokio::sync::mpsc;

use self::due_work::Schedule;
use crate::{
    cluster::{
        peers::Peers,
        slots::{Serving, SlotTable},
    },
    jobs::scheduler::{Scheduler, Work},
    store::{PerStore, Store, Stores},
};

/// The most queued changes per store, of up to 64 KiB each. Further ones are refused as `Overloaded`.
const CHANNEL: usize = 256;
const RETRY_AFTER_MS: u64 = 250;
const DAY_MS: i64 = 86_400_000;

/// Queues changes of scheduled messages for each store's scheduler. Cheap to clone.
#[derive(Clone)]
pub struct ScheduleHandle {
    schedulers: PerStore<mpsc::Sender<Work<Schedule>>>,
}

/// Starts the tasks.
pub fn start(stores: &Stores, table: &SlotTable, peers: &Peers) -> ScheduleHandle {
    let (table, peers) = (table.clone(), peers.clone());
    let start = move |store: &Store, tasks: &Supervisor| {
        let (sender, inputs) = mpsc::channel(CHANNEL);
        let due_work = Schedule { peers: peers.clone(), store: store.clone() };
        let scheduler = Scheduler::new(due_work, store.clone(), table.clone(), inputs);
        tasks.spawn(TaskSpec::fatal(format!("schedule of store {}", store.id())).abort_last(), scheduler.run());
        sender
    };
    ScheduleHandle { schedulers: stores.each(start) }
}

impl ScheduleHandle {
    /// Queues a change, and replies after the commit.
    pub fn change(&self, slot: Slot, serving: Serving, change: ScheduleChange, reply: Responder) {
        let latest_ms = clock::unix_ms() + i64::from(SCHEDULED_DAYS_MAX) * DAY_MS;
        if matches!(change, ScheduleChange::Set { send_at_ms, .. } if send_at_ms > latest_ms) {
            return reply
                .refuse(Refusal::Invalid(format!("`send_at_ms` is more than {SCHEDULED_DAYS_MAX} days ahead")));
        }
        let Some(scheduler) = self.schedulers.get(&serving.store) else { return reply.refuse(Refusal::Internal) };
        if let Err(error) = scheduler.try_send(Work { owned: (slot, serving.epoch), write: change, reply }) {
            error.into_inner().reply.refuse(Refusal::Overloaded { retry_after_ms: RETRY_AFTER_MS });
        }
    }
}
