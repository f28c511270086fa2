//! Handles the commands of a batch that the store rejected, or whose outcome is unknown.

use std::sync::atomic::AtomicUsize;

use tertulia_shard_map::Slot;
use tertulia_wire::cluster::Refusal;
use tokio::{sync::mpsc::UnboundedReceiver, time::Instant};
use tokio_util::sync::CancellationToken;

use super::{Committer, RETRY_WINDOW, with_nothing, without};
use crate::{
    clock,
    log::append::{Committed, backlog::Command, handle::Control, settle::answer_known},
    store::{AppendBatch, Recovery, StoreError},
};

impl Committer {
    pub(super) fn give_up(&self, commands: Vec<Command>) {
        for command in commands {
            tracing::error!(slot = %command.slot, conversation = %command.request.conversation(), "giving up on a command: its commit failed and no earlier result was found");
            self.answer(command, Err(Refusal::Internal));
        }
    }

    /// Something of the batch is in the store already: answers what is found, and queues the rest again.
    pub(super) async fn settle_duplicates(&mut self, commands: Vec<Command>) {
        self.lane.store().meter().had_duplicates();
        self.retries_until = Instant::now() + RETRY_WINDOW;
        let (count, commands) = (commands.len(), with_nothing(commands));
        match answer_known(self.lane.store(), commands, |command, result| self.answer(command, result)).await {
            Ok(open) if open.len() < count => self.backlog.settle(without(open)),
            // Nothing was found, so a seq or an id was stale: with what is loaded anew it should not be.
            Ok(open) => {
                let given_up = self.backlog.try_again(without(open));
                self.give_up(given_up);
            }
            Err((commands, error)) => self.refused(without(commands), &error),
        }
    }

    /// Where entries of the batch are our own, committed before their reply was lost, nobody has told fan-out yet: an empty
    /// group whose predecessor nobody has seen makes it read the log.
    pub(super) async fn have_log_read(&self, batch: &AppendBatch) {
        for &(slot, epoch) in &batch.slots {
            if let Some(previous) = self.log.last_entry(slot) {
                let _ = self.outputs.committed.send(Committed { slot, epoch, previous, entries: Vec::new() }).await;
            }
        }
    }

    /// The store cannot take the batch now, or one command of it never: find out which.
    pub(super) fn refused(&mut self, commands: Vec<Command>, error: &StoreError) {
        tracing::warn!(store = %self.lane.store_id(), error = %clock::chain(error), events = commands.len(), "the store rejected a commit");
        if commands.len() > 1 && matches!(error, StoreError::Rejected(_)) {
            let given_up = self.backlog.try_one_by_one(commands);
            return self.give_up(given_up);
        }
        for command in commands {
            self.answer(command, Err(Refusal::StoreUnavailable));
        }
    }

    /// Another machine may have the store now, and lack what was committed last: to write on would leave a hole.
    pub(super) async fn find_loss(&self) -> Result<Option<Slot>, StoreError> {
        let ends = self.lane.store().log_ends(&self.log.open_slots()).await?;
        Ok(self.log.lost(&ends))
    }

    /// Nothing that is remembered of the store is right. Its slots are opened again at new epochs, once the cluster knows.
    pub(super) fn report_loss(&mut self, lost: Slot) {
        tracing::error!(store = %self.lane.store_id(), slot = %lost, "the store has lost messages that were acknowledged; check whether a lagging standby was promoted or a backup restored");
        if let Some(epoch) = self.log.epoch(lost) {
            self.outputs.losses.found(lost, epoch);
        }
        for slot in self.log.open_slots() {
            self.close_slot(slot);
        }
    }

    /// With the first slots. A lane that opens reads the ends of all its logs: left to the first message, that takes seconds where there are
    /// a thousand by then. Tried once, for a commit opens the lane too.
    pub(super) async fn open_ahead(&mut self, control: &mut UnboundedReceiver<Control>, cursors_waiting: &AtomicUsize) {
        if self.lane.reopen().await.is_err() {
            return;
        }
        // These may have been taken over on another machine of the store, too.
        while let Ok(message) = control.try_recv() {
            self.on_control(message, cursors_waiting);
        }
        match self.find_loss().await {
            Ok(None) => {}
            Ok(Some(lost)) => self.report_loss(lost),
            Err(_) => self.lane.close(),
        }
    }

    /// After an unknown outcome. False when asked to stop meanwhile.
    pub(super) async fn reopen(&mut self, stop: &CancellationToken) -> anyhow::Result<bool> {
        while let Recovery::Unreachable = self.lane.recover(StoreError::Unavailable(None)).await? {
            if stop.run_until_cancelled(self.lane.pause()).await.is_none() {
                return Ok(false);
            }
        }
        Ok(true)
    }
}
