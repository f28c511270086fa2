//! One user's app: sends what it is given, and marks what it receives.

use std::{collections::HashMap, rc::Rc, time::Instant};

use anyhow::{Context as _, bail};
use tertulia_bench::connection::Session;
use tertulia_shard_map::Seq;
use tertulia_wire::client::{Command, CommandId, Mark, Outbound, Push, Reply};
use tokio::sync::mpsc;

use super::{Receipts, Shared};

pub struct Phone {
    user: usize,
    session: Session,
    shared: Rc<Shared>,
    last_id: CommandId,
    marks: HashMap<CommandId, (Seq, Instant)>,
}

impl Phone {
    pub fn new(user: usize, session: Session, shared: Rc<Shared>) -> Self {
        Self { user, session, shared, last_id: 0, marks: HashMap::new() }
    }

    pub async fn run(mut self, mut commands: mpsc::UnboundedReceiver<Box<Command>>) -> anyhow::Result<()> {
        loop {
            tokio::select! {
                Some(command) = commands.recv() => self.send(&command).await?,
                frame = self.session.receive() => {
                    for outbound in frame? {
                        if let Some(mark) = self.arrived(outbound)? {
                            self.send(&Command::Delivered(mark)).await?;
                        }
                    }
                    self.shared.progress.notify_one();
                }
            }
        }
    }

    async fn send(&mut self, command: &Command) -> anyhow::Result<()> {
        let is_lean = matches!(self.shared.receipts, Receipts::Lean { .. });
        if is_lean && matches!(command, Command::Delivered(_) | Command::Typing(_)) {
            return self.session.send_without_reply(command).await;
        }
        self.last_id += 1;
        if let Command::Delivered(mark) | Command::Read(mark) = command {
            self.marks.insert(self.last_id, (mark.seq, Instant::now()));
        }
        self.session.send_as(self.last_id, command).await
    }

    /// Returns what to mark as delivered.
    fn arrived(&mut self, outbound: Outbound) -> anyhow::Result<Option<Mark>> {
        let (record, now) = (&mut *self.shared.record.borrow_mut(), Instant::now());
        match outbound {
            Outbound::Push(Push::New(new)) => {
                let is_new = record.delivered(self.user, &new.message, now)?;
                let mark = || Mark { conversation_id: new.message.conversation_id, seq: new.message.seq };
                match self.shared.receipts {
                    receipts if !is_new || receipts == Receipts::None => {}
                    Receipts::Lean { .. } if record.gaps.is_some() => record.reads.add_merged(self.user, mark(), now),
                    Receipts::Lean { one_mark: true } => record.reads.add(self.user, mark(), now),
                    receipts => {
                        record.reads.add(self.user, mark(), now);
                        record.open_marks += usize::from(receipts == Receipts::Every);
                        return Ok(Some(mark()));
                    }
                }
            }
            Outbound::Reply { reply: Reply::Ack(ack), .. } => record.acked(self.user, &ack.message, now)?,
            Outbound::Reply { reply: Reply::Marked(marked), id } => {
                let (seq, sent) = id.and_then(|id| self.marks.remove(&id)).context("a reply to no mark")?;
                record.marked(seq, marked.delivered_seq, sent, now - sent)?;
            }
            Outbound::Reply { reply: Reply::HistoryPage(page), .. } => {
                for event in &page.events {
                    let is_new = record.delivered(self.user, event, now)?;
                    record.fetched += u64::from(is_new);
                }
            }
            Outbound::Push(Push::Receipt(receipt)) => record.receipt(self.user, &receipt),
            Outbound::Push(Push::Resync(_)) => record.tally.counts.resyncs += 1,
            Outbound::Push(Push::Typing(_) | Push::ConversationChanged(_))
            | Outbound::Reply { reply: Reply::Ok, .. } => {}
            other => bail!("unexpected: {other:?}"),
        }
        Ok(None)
    }
}
