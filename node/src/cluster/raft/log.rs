//! openraft's view of the log and the vote on disk.

use std::{
    fmt::Debug,
    io,
    ops::{Bound, RangeBounds},
    sync::Arc,
};

use openraft::{
    LogState, OptionalSend, RaftLogReader,
    storage::{IOFlushed, RaftLogStorage},
};

use super::{
    disk::Disk,
    types::{Entry, LogId, Types, Vote},
};

/// Cheap to clone: openraft gives each replication stream one of its own to read from.
#[derive(Debug, Clone)]
pub(super) struct LogStore {
    disk: Arc<Disk>,
}

impl LogStore {
    pub(super) fn new(disk: Arc<Disk>) -> Self {
        Self { disk }
    }
}

impl RaftLogReader<Types> for LogStore {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> io::Result<Vec<Entry>> {
        let start = match range.start_bound() {
            Bound::Included(index) => *index,
            Bound::Excluded(index) => index + 1,
            Bound::Unbounded => 0,
        };
        let end = match range.end_bound() {
            Bound::Included(index) => Some(index + 1),
            Bound::Excluded(index) => Some(*index),
            Bound::Unbounded => None,
        };
        Ok(self.disk.run(move |disk| disk.entries(start, end)).await?)
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<Entry>> {
        let read = move |disk: &Disk| disk.entries_for_replication(start, end);
        Ok(self.disk.run(read).await?)
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.disk.run(Disk::vote).await?)
    }
}

impl RaftLogStorage<Types> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let ends = self.disk.run(Disk::log_ends).await?;
        Ok(LogState { last_purged_log_id: ends.last_purged, last_log_id: ends.last })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        let vote = *vote;
        Ok(self.disk.run(move |disk| disk.save_vote(&vote)).await?)
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        Ok(self.disk.run(move |disk| disk.save_committed(committed)).await?)
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(self.disk.run(Disk::committed).await?)
    }

    /// All entries of a call in one transaction and one fsync. They must be readable when it returns, so it waits for
    /// the disk.
    async fn append<I>(&mut self, entries: I, callback: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<Entry> = entries.into_iter().collect();
        let began = std::time::Instant::now();
        self.disk.run(move |disk| disk.append(&entries)).await?;
        metrics::histogram!(crate::metrics::RAFT_SYNC_SECONDS).record(began.elapsed());
        callback.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, last_kept: Option<LogId>) -> io::Result<()> {
        let from = last_kept.map_or(0, |kept| kept.index + 1);
        Ok(self.disk.run(move |disk| disk.truncate(from)).await?)
    }

    async fn purge(&mut self, log_id: LogId) -> io::Result<()> {
        Ok(self.disk.run(move |disk| disk.purge(log_id)).await?)
    }
}
