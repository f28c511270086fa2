//! Answers reads from the writer's memory (ADR 76).
//!
//! A read is a job of a round. The round's commit, or else a confirmation, is sent after the read has arrived, and checks the epoch
//! of its slot. The answer is taken after that, when no commit is under way.

use std::{collections::HashMap, time::Duration};

use tertulia_shard_map::{Epoch, Slot};
use tertulia_wire::cluster::Refusal;
use tokio::{sync::oneshot, time::timeout};

use super::{
    mailbox::Mailbox,
    memory::Memory,
    queue::{InboxWriterHandle, Job},
};
use crate::store::ServedUser;

/// How long a peek waits for a busy writer.
const PEEK_TIMEOUT: Duration = Duration::from_millis(250);

/// What a read needs to be loaded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Part {
    /// Only the least that is kept of a mailbox.
    Head,
    /// For [`Mailbox::page`].
    List,
    /// For [`Mailbox::unread_rows`].
    Unread,
    /// For [`Mailbox::blocks_page`].
    Blocks,
}

pub struct ReadJob {
    pub(super) users: Vec<ServedUser>,
    /// `None` for a peek.
    pub(super) part: Option<Part>,
    pub(super) answer: Box<dyn FnOnce(Confirmed<'_>) + Send + Sync>,
}

/// The memory after a round.
#[derive(Clone, Copy)]
pub(super) struct Confirmed<'a> {
    pub memory: &'a Memory,
    /// The slots whose epochs the round has checked.
    pub slots: &'a HashMap<Slot, Epoch>,
}

impl<'a> Confirmed<'a> {
    fn mailbox(self, ServedUser { slot, epoch, user }: ServedUser) -> Option<&'a Mailbox> {
        self.memory.mailbox(user).filter(|_| self.slots.get(&slot) == Some(&epoch))
    }
}

impl InboxWriterHandle {
    /// Reads a mailbox once all earlier deliveries to it are committed.
    pub async fn read<T: Send + 'static>(
        &self,
        user: ServedUser,
        part: Part,
        read: impl FnOnce(&Mailbox) -> T + Clone + Send + Sync + 'static,
    ) -> Result<T, Refusal> {
        // A round in which the writer has reconnected confirms nothing, and the next one loads again.
        for _ in 0..2 {
            let ((sender, receiver), read) = (oneshot::channel(), read.clone());
            let answer = Box::new(move |confirmed: Confirmed<'_>| drop(sender.send(confirmed.mailbox(user).map(read))));
            let job = Job::Read(ReadJob { users: vec![user], part: Some(part), answer });
            self.jobs.send(job).await.map_err(|_| Refusal::NotServing)?;
            if let Some(found) = receiver.await.map_err(|_| Refusal::StoreUnavailable)? {
                return Ok(found);
            }
        }
        Err(Refusal::NotServing)
    }

    /// Reads those of the mailboxes that are in memory. It loads nothing and waits for no delivery. `read` also gets the user's
    /// index. The caller asks the store where the result is `None`.
    pub async fn peek<T: Send + 'static>(
        &self,
        users: &[ServedUser],
        read: impl Fn(&Mailbox, usize) -> Option<T> + Send + Sync + 'static,
    ) -> Vec<Option<T>> {
        let peeking = async {
            let permit = self.peeks.clone().try_acquire_owned().ok()?;
            let ((sender, receiver), asked) = (oneshot::channel(), users.to_vec());
            let answer = Box::new(move |confirmed: Confirmed<'_>| {
                let found = asked.into_iter().enumerate().map(|(index, user)| read(confirmed.mailbox(user)?, index));
                drop((sender.send(Vec::from_iter(found)), permit));
            });
            self.jobs.try_send(Job::Read(ReadJob { users: users.to_vec(), part: None, answer })).ok()?;
            timeout(PEEK_TIMEOUT, receiver).await.ok()?.ok()
        };
        peeking.await.unwrap_or_else(|| users.iter().map(|_| None).collect())
    }
}
