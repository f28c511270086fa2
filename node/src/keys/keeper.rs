//! The writer of key data: takes the queued requests, commits each kind in one round trip, and answers.

use std::{collections::BTreeMap, mem::discriminant, time::Instant};

use tertulia_runtime::rpc::Responder;
use tertulia_shard_map::{Epoch, Slot};
use tertulia_wire::cluster::{Answer, KeysWrite, Refusal};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use super::claims::Claims;
use crate::{
    clock,
    mailbox::MailboxHandle,
    store::{KeyWriteRefused, KeysKept, Lane, Recovery},
};

const AT_ONCE: usize = 64;

pub(super) struct Work {
    pub slot: Slot,
    pub epoch: Epoch,
    pub write: KeysWrite,
    pub reply: Responder,
}

/// Runs until `stop`, or until this process is found deposed, which is an error: another incarnation of the node runs.
pub(super) async fn run(
    mut lane: Lane,
    mut inputs: mpsc::Receiver<Work>,
    mailboxes: MailboxHandle,
    stop: CancellationToken,
) -> anyhow::Result<()> {
    let mut received: Vec<Work> = Vec::new();
    let mut claims = Claims::default();
    'running: loop {
        tokio::select! {
            biased;
            () = stop.cancelled() => break,
            count = inputs.recv_many(&mut received, AT_ONCE) => if count == 0 { break },
        }
        received.iter_mut().for_each(|work| claims.judge(&mut work.write, Instant::now()));
        while let Some(first) = received.first() {
            let kind = discriminant(&first.write);
            let mut round = Round::of(received.extract_if(.., |it| discriminant(&it.write) == kind));
            tokio::select! {
                () = stop.cancelled() => {
                    round.refuse_all(&Refusal::NotServing);
                    break 'running;
                }
                kept = round.keep(&mut lane, &mailboxes) => kept?,
            }
        }
    }
    inputs.close();
    while let Some(work) = inputs.recv().await {
        received.push(work);
    }
    Round { slots: BTreeMap::new(), works: received }.refuse_all(&Refusal::NotServing);
    Ok(())
}

/// What is committed together.
struct Round {
    slots: BTreeMap<Slot, Epoch>,
    works: Vec<Work>,
}

impl Round {
    fn of(works: impl Iterator<Item = Work>) -> Self {
        let mut round = Self { slots: BTreeMap::new(), works: Vec::new() };
        for work in works {
            // Of two epochs only the newer can be ours.
            if *round.slots.entry(work.slot).or_insert(work.epoch) == work.epoch {
                round.works.push(work);
            } else {
                work.reply.refuse(Refusal::NotServing);
            }
        }
        round
    }

    async fn keep(&mut self, lane: &mut Lane, mailboxes: &MailboxHandle) -> anyhow::Result<()> {
        while !self.works.is_empty() {
            let slots: Vec<(Slot, Epoch)> = self.slots.iter().map(|(&slot, &epoch)| (slot, epoch)).collect();
            let writes: Vec<(Slot, &KeysWrite)> = self.works.iter().map(|it| (it.slot, &it.write)).collect();
            let failure = match lane.write_keys(&slots, &writes, clock::unix_ms()).await {
                Ok(kept) => {
                    self.works.drain(..).zip(kept).for_each(|(work, kept)| answer(work, kept, mailboxes));
                    break;
                }
                Err(failure) => failure,
            };
            match lane.recover(failure).await? {
                // A claim that was committed takes other keys now, and those of the first are given to nobody.
                Recovery::Repeat => {}
                Recovery::Unreachable => {
                    self.refuse_all(&Refusal::StoreUnavailable);
                    lane.pause().await;
                }
                Recovery::Deposed(fenced) => {
                    self.slots.retain(|slot, _| !fenced.contains(slot));
                    for work in self.works.extract_if(.., |it| fenced.contains(&it.slot)) {
                        work.reply.refuse(Refusal::NotServing);
                    }
                }
                Recovery::Refused(error) => {
                    tracing::warn!(store = %lane.store_id(), error = %clock::chain(&error), "keys refused");
                    self.refuse_all(&Refusal::StoreUnavailable);
                }
            }
        }
        Ok(())
    }

    fn refuse_all(&mut self, refusal: &Refusal) {
        for work in self.works.drain(..) {
            work.reply.refuse(refusal.clone());
        }
    }
}

fn answer(work: Work, kept: KeysKept, mailboxes: &MailboxHandle) {
    for device in kept.waiting {
        mailboxes.keys_waiting(work.slot, device.user, device.device);
    }
    match kept.outcome {
        Ok(written) => work.reply.send(Answer::WriteKeys(written)),
        Err(KeyWriteRefused::Conflict) => work.reply.refuse(Refusal::Conflict),
        Err(KeyWriteRefused::NotFound) => work.reply.refuse(Refusal::NotFound),
        Err(KeyWriteRefused::LimitReached(what)) => work.reply.refuse(Refusal::LimitReached(what.to_owned())),
    }
}
