//! What the drivers of all transports share: running a [core](super::core)'s jobs, and performing its effects.

use std::{
    collections::VecDeque,
    future::{Future, poll_fn},
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::{Duration, Instant},
};

use bytes::Bytes;
use futures_util::{StreamExt, stream::FuturesUnordered};
use tertulia_shard_map::NamedTexts;
use tertulia_wire::{
    Trace,
    client::{CloseCode, CommandId, Push, Reply, Resync},
};

use super::{
    Core, Effect, Job, Now, PushQueue, Queued, Shared, Taken, Ticket,
    encoding::{encoded_push, encoded_reply, resync_name},
};
use crate::{
    commands::{Outcome, Routed},
    metrics::RESYNCS,
};

/// How long the writes of a client that has left are carried on.
const LINGER: Duration = Duration::from_secs(3);

/// Starts a job, and returns its trace and its future.
pub trait Start: Fn(Ticket, Job, Instant, Option<Trace>) -> (Trace, Self::Running) + Send + Unpin {
    type Running: Future<Output = (Ticket, Outcome)> + Send;
}

impl<S, F> Start for S
where
    S: Fn(Ticket, Job, Instant, Option<Trace>) -> (Trace, F) + Send + Unpin,
    F: Future<Output = (Ticket, Outcome)> + Send,
{
    type Running = F;
}

/// A session, apart from its connection.
pub struct Runner<S: Start> {
    pub core: Core,
    pub push_queue: Arc<PushQueue>,
    pub shared: Arc<Shared>,
    pub effects: Vec<Effect>,
    /// The texts that the next reply repeats.
    named: NamedTexts,
    start: S,
    /// Boxed, because [`FuturesUnordered`] keeps room for one future even where it has none.
    work: FuturesUnordered<Pin<Box<S::Running>>>,
}

impl<S: Start> Runner<S> {
    pub fn new(core: Core, push_queue: Arc<PushQueue>, shared: Arc<Shared>, start: S) -> Self {
        Self {
            core,
            push_queue,
            shared,
            effects: Vec::new(),
            named: NamedTexts::default(),
            start,
            work: FuturesUnordered::new(),
        }
    }

    /// Takes the pushes that fit into `room` bytes. Pass the result to [`Transport::take_signals`].
    pub fn take_pushes(&self, room: usize, pushes: &mut VecDeque<Queued>) -> Taken {
        self.push_queue.take(if self.core.is_active() { room } else { 0 }, pushes)
    }

    pub fn is_working(&self) -> bool {
        !self.work.is_empty()
    }

    /// Completes the writes that need several calls or wait for another, after the connection has ended.
    pub async fn finish_writes(&mut self) {
        let finished = poll_fn(|cx| {
            self.poll_work(cx);
            if self.core.is_writing() { Poll::Pending } else { Poll::Ready(()) }
        });
        let _finished_or_not = Box::pin(tokio::time::timeout(LINGER, finished)).await;
    }
}

/// A session without a connection.
impl<S: Start> Transport<S> for Runner<S> {
    const ECHOES_IDS: bool = false;

    fn runner(&mut self) -> &mut Self {
        self
    }

    fn is_paused(&self) -> bool {
        false
    }

    fn write(&mut self, _: Write) {}
}

/// A client may close its connection right after a mark.
impl<S: Start> Drop for Runner<S> {
    fn drop(&mut self) {
        self.core.last_calls().for_each(|it| self.shared.routes.send_one_way(it.key, it.call));
    }
}

/// What a transport is to write.
pub enum Write {
    Reply {
        id: Option<CommandId>,
        envelope: Bytes,
    },
    /// A reply that may [wait for the next write](super::delay).
    DelayableReply {
        id: Option<CommandId>,
        envelope: Bytes,
    },
    Push(Bytes),
    Ping,
    Close(CloseCode),
}

/// A transport's driver. It implements the methods that use the connection, and inherits those that run the session.
pub trait Transport<S: Start> {
    /// Whether a reply's envelope has its command's id.
    const ECHOES_IDS: bool;

    fn runner(&mut self) -> &mut Runner<S>;

    /// Whether the session must produce nothing more, because its output buffer is full or it is closing.
    fn is_paused(&self) -> bool;

    fn write(&mut self, what: Write);

    /// Whether the transport handles this reply itself, in place of the client.
    fn intercepts(&mut self, _id: Option<CommandId>, _reply: &Reply) -> bool {
        false
    }

    /// Calls the core, and performs the effects.
    fn step(&mut self, input: impl FnOnce(&mut Core, &mut Vec<Effect>)) {
        let mut effects = std::mem::take(&mut self.runner().effects);
        input(&mut self.runner().core, &mut effects);
        effects.drain(..).for_each(|effect| self.perform(effect));
        // Reuse the allocation.
        self.runner().effects = effects;
    }

    /// Passes the outcomes of finished jobs to the core.
    fn poll_work(&mut self, cx: &mut Context<'_>) {
        while !self.runner().work.is_empty() && !self.is_paused() {
            let Poll::Ready(Some((ticket, outcome))) = self.runner().work.poll_next_unpin(cx) else { return };
            self.step(|core, effects| core.done(ticket, outcome, Now::read(), effects));
        }
    }

    /// Handles what the push queue has besides pushes.
    fn take_signals(&mut self, taken: Taken) {
        if let Some(reason) = taken.resync {
            metrics::counter!(RESYNCS, "reason" => resync_name(reason)).increment(1);
            self.perform(Effect::Push(Push::Resync(Resync { reason })));
        }
        if let Some(flags) = taken.flags {
            self.step(|core, effects| core.flags_changed(flags, effects));
        }
        if let Some(leave) = taken.leave {
            self.step(|core, effects| core.go_away(leave, effects));
        }
    }

    fn perform(&mut self, effect: Effect) {
        let mut named = std::mem::take(&mut self.runner().named);
        if matches!(&effect, Effect::Reply { id, reply } if self.intercepts(*id, reply)) {
            return;
        }
        let runner = self.runner();
        let format = runner.push_queue.format;
        let mut encoded = |id: Option<CommandId>, reply: &Reply| {
            named.scope(|| encoded_reply(format, id.filter(|_| Self::ECHOES_IDS), reply))
        };
        match effect {
            Effect::Repeat(texts) => runner.named = texts,
            Effect::Reply { id, reply } => match encoded(id, &reply) {
                (envelope, missing) if missing.is_empty() => self.write(Write::Reply { id, envelope }),
                (_, missing) => {
                    let fetch = runner.core.fetch_texts(id, reply, missing, named, Now::read());
                    self.perform(fetch);
                }
            },
            Effect::DelayableReply { id, reply } => {
                self.write(Write::DelayableReply { id, envelope: encoded(id, &reply).0 })
            }
            Effect::FetchedReply { id, reply } => self.write(Write::Reply { id, envelope: encoded(id, &reply).0 }),
            Effect::Push(push) => self.write(Write::Push(encoded_push(format, &push))),
            Effect::SignIn(user) => runner.push_queue.sign_in(user),
            Effect::Start { ticket, job, deadline, trace } => {
                let (trace, work) = (runner.start)(ticket, job, deadline, trace);
                runner.core.started(ticket, trace);
                runner.work.push(Box::pin(work));
            }
            Effect::OneWay(Routed { key, call }) => runner.shared.routes.send_one_way(key, call),
            Effect::SetReceipts(setting) => runner.push_queue.set_receipts(&setting),
            Effect::Ping => self.write(Write::Ping),
            Effect::Close(code) => {
                runner.work.clear();
                self.write(Write::Close(code));
            }
        }
    }
}
