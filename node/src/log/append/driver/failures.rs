//! Handles the commands of a batch that the store rejected, or whose outcome is unknown.

use std::sync::atomic::AtomicUsize;

use tertulia_shard_map::Slot;
use tertulia_wire::cluster::Refusal;
use tokio::{sync::mpsc::UnboundedReceiver, time::Instant};
use tokio_util::sync::CancellationToken;

use super::{Committer, RETRY_WINDOW, with_nothing, without};
use crate::{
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

    /// Handles a batch that failed on a duplicate: answers the commands that the store already has, and requeues the
    /// rest.
    pub(super) async fn settle_duplicates(&mut self, commands: Vec<Command>) {
        self.lane.store().meter().had_duplicates();
        self.retries_until = Instant::now() + RETRY_WINDOW;
        let (count, commands) = (commands.len(), with_nothing(commands));
        match answer_known(self.lane.store(), commands, |command, result| self.answer(command, result)).await {
            Ok(open) if open.len() < count => self.backlog.settle(without(open)),
            // No command was a retry, so a cached seq or id was stale. Try again with reloaded conversations.
            Ok(open) => {
                let given_up = self.backlog.try_again(without(open));
                self.give_up(given_up);
            }
            Err((commands, error)) => self.refused(without(commands), &error),
        }
    }

    /// Makes fan-out read the log, because the batch may have been committed although the store's reply was lost.
    /// Fan-out treats an empty commit with an unknown predecessor as a gap.
    pub(super) async fn have_log_read(&self, batch: &AppendBatch) {
        for &(slot, epoch) in &batch.slots {
            if let Some(previous) = self.log.last_entry(slot) {
                let _ = self.outputs.committed.send(Committed { slot, epoch, previous, entries: Vec::new() }).await;
            }
        }
    }

    /// Handles a failed commit. If the store rejected the data, retries each command alone to find the bad one.
    pub(super) fn refused(&mut self, commands: Vec<Command>, error: &StoreError) {
        self.lane.store().warn("the store rejected a commit", error);
        if commands.len() > 1 && matches!(error, StoreError::Rejected(_)) {
            let given_up = self.backlog.try_one_by_one(commands);
            return self.give_up(given_up);
        }
        for command in commands {
            self.answer(command, Err(Refusal::StoreUnavailable));
        }
    }

    /// Finds a slot whose newest commits are missing, as after a fail-over to a lagging standby. Writing on would leave
    /// a gap in its log.
    pub(super) async fn find_loss(&self) -> Result<Option<Slot>, StoreError> {
        let ends = self.lane.store().log_ends(&self.log.open_slots()).await?;
        Ok(self.log.lost(&ends))
    }

    /// Reports lost commits and closes all slots, whose cached state is now wrong. The cluster reopens them at new
    /// epochs.
    pub(super) fn report_loss(&mut self, lost: Slot) {
        tracing::error!(store = %self.lane.store_id(), slot = %lost, "the store has lost messages that were acknowledged; check whether a lagging standby was promoted or a backup restored");
        if let Some(epoch) = self.log.epoch(lost) {
            self.outputs.losses.found(lost, epoch);
        }
        for slot in self.log.open_slots() {
            self.close_slot(slot);
        }
    }

    /// Connects without waiting for a command, and looks for lost commits. Connecting reads the end of every open slot's log, which with
    /// a thousand slots would delay the first message by seconds. A failure is ignored: the next commit connects too.
    pub(super) async fn open_ahead(&mut self, control: &mut UnboundedReceiver<Control>, cursors_waiting: &AtomicUsize) {
        if self.lane.reopen().await.is_err() {
            return;
        }
        // Include the slots opened meanwhile in the check: they too may have been taken before the store failed over.
        while let Ok(message) = control.try_recv() {
            self.on_control(message, cursors_waiting);
        }
        match self.find_loss().await {
            Ok(None) => {}
            Ok(Some(lost)) => self.report_loss(lost),
            Err(_) => self.lane.close(),
        }
    }

    /// Reconnects after a commit with an unknown outcome. Returns false if `stop` is cancelled first.
    pub(super) async fn reopen(&mut self, stop: &CancellationToken) -> anyhow::Result<bool> {
        while let Recovery::Unreachable = self.lane.recover(StoreError::Unavailable(None)).await? {
            if stop.run_until_cancelled(self.lane.pause()).await.is_none() {
                return Ok(false);
            }
        }
        Ok(true)
    }
}
