//! Performs a session core's effects through `socketioxide`: the counterpart of the native [driver](crate::session).
//!
//! It is one hand-written future. Invariants: output waiting for a client is bounded in bytes; while that buffer is
//! full, no commands are read and no pushes are taken; the library's queue holds at most [`TRANSIT_PACKETS_MAX`] of
//! this session's packets; a client that does not read is closed.

use std::{
    collections::VecDeque,
    future::Future,
    num::NonZeroI64,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::{Duration, Instant},
};

use bytes::Bytes;
use futures_util::{StreamExt, stream::FuturesUnordered};
use socketioxide::{
    SendError, SocketError,
    extract::{AckSender, SocketRef},
};
use tertulia_backoff::Backoff;
use tertulia_wire::{
    Trace,
    client::{CloseCode, Command, CommandId, ErrorReply, Format, Hello, Push, Reply, Resync},
};
use tokio::time::Sleep;

use super::{
    envelope::{self, Event},
    link::{Link, LinkStatus},
    session::{Admitted, HELLO},
};
use crate::{
    commands::Outcome,
    metrics::RESYNCS,
    session::{
        Core, Effect, End, Job, Now, PushQueue, Queued, Shared, Ticket, encoded_push, encoded_reply, resync_name,
    },
};

/// Packets handed to the library that are not written yet.
pub(super) const TRANSIT_PACKETS_MAX: usize = 16;
/// The same limit in bytes. A single packet may exceed it.
const TRANSIT_BYTES_MAX: usize = 64 * 1024;
/// Commands that one poll takes before other sessions have their turn.
const COMMANDS_PER_POLL: usize = 64;
/// How long a closing session waits for the client to read the queued output and for the library to close.
const CLOSE_GRACE: Duration = Duration::from_secs(3);
/// Wait before `hello` is retried.
const HELLO_BACKOFF: Backoff = Backoff::from_millis(200, 2_000);
/// Deadlines closer than this are met a little late.
const TICK_MIN: Duration = Duration::from_millis(1);
const OUT_IDLE_CAPACITY: usize = 4;
/// The WebSocket close code for a normal closure.
const NORMAL_CLOSE: u16 = 1000;

/// Boxed, because [`FuturesUnordered`] keeps room for one future even where it has none.
type Running<F> = FuturesUnordered<Pin<Box<F>>>;

pub(super) struct Driver<S, F> {
    socket: SocketRef,
    link: Arc<Link>,
    core: Core,
    push_queue: Arc<PushQueue>,
    shared: Arc<Shared>,
    start: S,
    work: Running<F>,
    effects: Vec<Effect>,
    /// Commands without a reply whose client gave a callback.
    callbacks: Vec<(CommandId, AckSender)>,
    last_id: CommandId,
    /// Encoded envelopes that wait to be passed to the library.
    out: VecDeque<Outgoing>,
    out_bytes: usize,
    /// The size and latency start time of each packet that the library has not written yet.
    transit: VecDeque<(usize, Option<NonZeroI64>)>,
    transit_bytes: usize,
    pending_hello: Option<Box<PendingHello>>,
    status: LinkStatus,
    timer: Pin<Box<Sleep>>,
    armed: Instant,
    closing: Option<Closing>,
}

/// A reply or a push, in the native protocol's envelope.
struct Outgoing {
    envelope: Bytes,
    since_ms: Option<NonZeroI64>,
    /// The ack callback to answer. Without one, the envelope is emitted as an event.
    to: Option<AckSender>,
}

/// The `hello` to retry until the session gets its `welcome`.
struct PendingHello {
    hello: Hello,
    backoff: Backoff,
    retry_at: Option<Instant>,
}

/// The state of a closing session: it writes the queued output, then asks the library to close, then waits for that.
struct Closing {
    end: End,
    code: u16,
    until: Instant,
    stage: Stage,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    Draining,
    /// A disconnect packet is being sent, which stops the client from reconnecting automatically.
    Disconnecting,
    Closed,
}

impl<S, F> Driver<S, F>
where
    S: Fn(Ticket, Job, Instant, Option<Trace>) -> (Trace, F),
    F: Future<Output = (Ticket, Outcome)>,
{
    pub(super) fn new(
        admitted: Admitted,
        socket: SocketRef,
        link: Arc<Link>,
        push_queue: Arc<PushQueue>,
        shared: Arc<Shared>,
        start: S,
    ) -> Self {
        let Admitted { core, effects, hello, now } = admitted;
        let armed = core.next_deadline(now);
        let mut driver = Self {
            socket,
            link,
            core,
            push_queue,
            shared,
            start,
            work: FuturesUnordered::new(),
            effects,
            callbacks: Vec::new(),
            last_id: HELLO,
            out: VecDeque::new(),
            out_bytes: 0,
            transit: VecDeque::new(),
            transit_bytes: 0,
            pending_hello: Some(Box::new(PendingHello { hello, backoff: HELLO_BACKOFF, retry_at: None })),
            status: LinkStatus::default(),
            timer: Box::pin(tokio::time::sleep_until(armed.into())),
            armed,
            closing: None,
        };
        driver.apply();
        driver
    }

    fn queue_bytes(&self) -> usize {
        self.shared.policy.queue_bytes
    }

    fn waiting_bytes(&self) -> usize {
        self.out_bytes + self.transit_bytes
    }

    /// Whether the output buffer is full, so that the session must produce nothing more.
    fn is_full(&self) -> bool {
        self.waiting_bytes() >= self.queue_bytes()
    }

    /// Does all work that is ready. Returns `Some` if the session has ended.
    fn step(&mut self, cx: &mut Context<'_>) -> Option<End> {
        if let Some(end) = self.take_status().or_else(|| self.check_deadlines()) {
            return Some(end);
        }
        self.poll_work(cx);
        self.take_pushes();
        self.take_commands(cx);
        // Calls that were just started have to be polled once, in their order.
        self.poll_work(cx);
        // Output that remains after these calls waits for the library's next write, which wakes this task.
        self.hand_over();
        self.advance_close();
        self.poll_timer(cx);
        None
    }

    /// Applies changes of the connection's status. Returns `Some` if the session has ended.
    fn take_status(&mut self) -> Option<End> {
        self.status = self.link.status();
        for _ in 0..self.status.packets_written {
            let (bytes, since_ms) = self.transit.pop_front().unwrap_or_default();
            self.transit_bytes -= bytes;
            since_ms.into_iter().for_each(|since_ms| self.shared.meter.delivered(since_ms));
        }
        if let Some(instant) = self.status.last_received {
            self.core.note_received(Now { instant, ..Now::read() });
        }
        if self.status.is_gone {
            return Some(self.closing.as_ref().map_or(End::Client, |closing| closing.end));
        }
        if self.status.has_left && self.closing.is_none() {
            (self.out, self.out_bytes) = (VecDeque::new(), 0);
            self.begin_close(End::Client, NORMAL_CLOSE);
        }
        None
    }

    /// Passes the outcomes of finished jobs to the core.
    fn poll_work(&mut self, cx: &mut Context<'_>) {
        while !self.work.is_empty() && !self.is_full() && self.closing.is_none() {
            let Poll::Ready(Some((ticket, outcome))) = self.work.poll_next_unpin(cx) else { return };
            self.core.done(ticket, outcome, Now::read(), &mut self.effects);
            self.apply();
        }
    }

    fn take_pushes(&mut self) {
        if self.closing.is_some() {
            return;
        }
        let mut pushes = VecDeque::new();
        // Without room no pushes are taken, but control signals such as `leave` still are.
        let room = if self.core.is_active() { self.queue_bytes().saturating_sub(self.waiting_bytes()) } else { 0 };
        let taken = self.push_queue.take(room, &mut pushes);
        for push in pushes {
            self.queue(push, None);
        }
        if let Some(reason) = taken.resync {
            metrics::counter!(RESYNCS, "reason" => resync_name(reason)).increment(1);
            self.push(&Push::Resync(Resync { reason }));
        }
        if let Some(flags) = taken.flags {
            self.core.flags_changed(flags, &mut self.effects);
            self.apply();
        }
        if let Some(leave) = taken.leave {
            self.core.go_away(leave, &mut self.effects);
            self.apply();
        }
    }

    /// Handles the client's commands. They stay queued between attempts of `hello`, when the core would refuse them.
    fn take_commands(&mut self, cx: &mut Context<'_>) {
        if self.pending_hello.as_ref().is_some_and(|pending_hello| pending_hello.retry_at.is_some()) {
            return;
        }
        for _ in 0..COMMANDS_PER_POLL {
            if self.is_full() || self.closing.is_some() {
                return;
            }
            let Some(event) = self.link.next() else { return };
            match envelope::command(&event.arguments) {
                Ok(command) => {
                    self.last_id += 1;
                    let id = self.last_id;
                    self.callbacks.extend(event.ack.map(|ack| (id, ack)));
                    self.core.command(Some(id), command, Now::read(), &mut self.effects);
                    self.apply();
                }
                Err(error) => {
                    self.shared.meter.count_error(&error);
                    self.reply(&Reply::Error(error), event.ack);
                }
            }
        }
        // This poll's budget is used up, but more commands may be queued.
        cx.waker().wake_by_ref();
    }

    fn apply(&mut self) {
        let mut effects = std::mem::take(&mut self.effects);
        effects.drain(..).for_each(|effect| self.perform(effect));
        // Reuse the vector's allocation.
        self.effects = effects;
    }

    fn perform(&mut self, effect: Effect) {
        match effect {
            Effect::Reply { id: Some(HELLO), reply } => self.hello_answered(reply),
            Effect::Reply { id, reply } => match encoded_reply(Format::Json, None, &reply) {
                (envelope, missing) if missing.is_empty() => self.answer(id, envelope),
                (_, missing) => {
                    let fetch = self.core.fetch_texts(id, reply, missing, Now::read());
                    self.perform(fetch);
                }
            },
            Effect::DelayableReply { id, reply } | Effect::FetchedReply { id, reply } => {
                self.answer(id, encoded_reply(Format::Json, None, &reply).0);
            }
            Effect::Push(push) => self.push(&push),
            Effect::SignIn(user) => self.push_queue.sign_in(user),
            Effect::Start { ticket, job, deadline, trace } => {
                let (trace, work) = (self.start)(ticket, job, deadline, trace);
                self.core.started(ticket, trace);
                self.work.push(Box::pin(work));
            }
            Effect::OneWay(routed) => self.shared.routes.send_one_way(routed.key, routed.call),
            Effect::SetReceipts(setting) => self.push_queue.set_receipts(&setting),
            // The library sends its own heartbeat pings.
            Effect::Ping => {}
            Effect::Close(code) => {
                self.work.clear();
                self.begin_close(End::Closed(code), code.code());
            }
        }
    }

    /// Queues a reply for the callback of its command, or as an event if there is none.
    fn answer(&mut self, id: Option<CommandId>, envelope: Bytes) {
        let at = self.callbacks.iter().position(|(command, _)| Some(*command) == id);
        let ack = at.map(|at| self.callbacks.swap_remove(at).1);
        self.queue(envelope, ack);
    }

    fn hello_answered(&mut self, reply: Reply) {
        match (&reply, &mut self.pending_hello) {
            (Reply::Error(error), Some(pending_hello)) if error.retryable => pending_hello.wait_for(error),
            _ => {
                self.pending_hello = None;
                self.reply(&reply, None);
            }
        }
    }

    fn retry_hello(&mut self, now: Now) {
        let Some(pending_hello) = &mut self.pending_hello else { return };
        if pending_hello.retry_at.is_some_and(|at| at <= now.instant) {
            pending_hello.retry_at = None;
            let hello = Command::Hello(pending_hello.hello.clone());
            self.core.command(Some(HELLO), hello, now, &mut self.effects);
            self.apply();
        }
    }

    fn reply(&mut self, reply: &Reply, to: Option<AckSender>) {
        self.queue(encoded_reply(Format::Json, None, reply).0, to);
    }

    fn push(&mut self, push: &Push) {
        self.queue(encoded_push(Format::Json, push), None);
    }

    fn queue(&mut self, envelope: impl Into<Queued>, to: Option<AckSender>) {
        let Queued { envelope, since_ms } = envelope.into();
        self.out_bytes += envelope.len();
        self.out.push_back(Outgoing { envelope, since_ms, to });
    }

    /// Hands to the library what it has room for.
    fn hand_over(&mut self) {
        while let Some(next) = self.out.front() {
            let bytes = next.envelope.len();
            let fits = self.transit.len() < TRANSIT_PACKETS_MAX && self.transit_bytes + bytes <= TRANSIT_BYTES_MAX;
            if !fits && !self.transit.is_empty() {
                return;
            }
            let Some(Outgoing { envelope, since_ms, to }) = self.out.pop_front() else { return };
            self.out_bytes -= bytes;
            match emit(&self.socket, &envelope, to) {
                Ok(()) => {
                    self.transit.push_back((bytes, since_ms));
                    self.transit_bytes += bytes;
                }
                // The queue is full of the library's own answers to a client that does not read them.
                Err(SendError::Socket(SocketError::InternalChannelFull)) => {
                    self.begin_close(End::Closed(CloseCode::TooSlow), CloseCode::TooSlow.code());
                }
                // The connection has ended, which the link's status will report.
                Err(_) => {}
            }
        }
        self.out_bytes = 0;
        self.out.shrink_to(OUT_IDLE_CAPACITY);
        self.transit.shrink_to(OUT_IDLE_CAPACITY);
    }

    fn begin_close(&mut self, end: End, code: u16) {
        if self.closing.is_none() {
            let until = Instant::now() + CLOSE_GRACE;
            self.closing = Some(Closing { end, code, until, stage: Stage::Draining });
        }
    }

    /// Advances to the next stage of closing, once all earlier output is written.
    fn advance_close(&mut self) {
        let Some(closing) = &mut self.closing else { return };
        if !self.out.is_empty() || !self.transit.is_empty() {
            return;
        }
        let stays_away = closing.end == End::Closed(CloseCode::Unauthorized);
        closing.stage = match closing.stage {
            Stage::Draining if stays_away && self.socket.clone().disconnect().is_ok() => {
                self.transit.push_back((0, None));
                Stage::Disconnecting
            }
            Stage::Draining | Stage::Disconnecting => {
                self.link.close(closing.code);
                Stage::Closed
            }
            Stage::Closed => Stage::Closed,
        };
    }

    /// Handles due deadlines. Returns `Some` if the session has ended.
    fn check_deadlines(&mut self) -> Option<End> {
        let now = Now::read();
        if self.status.blocked.is_some_and(|since| since + self.stall() <= now.instant) {
            return Some(End::Closed(CloseCode::TooSlow));
        }
        match &self.closing {
            Some(closing) => (closing.until <= now.instant).then_some(closing.end),
            None => {
                if self.next_deadline(now) <= now.instant {
                    self.retry_hello(now);
                    self.core.tick(now, &mut self.effects);
                    self.apply();
                    // Free the memory that a burst has allocated.
                    self.effects.shrink_to_fit();
                }
                None
            }
        }
    }

    /// Arms the timer for the next deadline. An earlier timer is left alone, because a spurious wake-up is cheaper than
    /// a reset.
    fn poll_timer(&mut self, cx: &mut Context<'_>) {
        let now = Now::read();
        let due = self.next_deadline(now).max(now.instant + TICK_MIN);
        if due < self.armed || self.armed <= now.instant {
            self.armed = due;
            self.timer.as_mut().reset(due.into());
        }
        if self.timer.as_mut().poll(cx).is_ready() {
            cx.waker().wake_by_ref();
        }
    }

    fn next_deadline(&self, now: Now) -> Instant {
        let retry_at = self.pending_hello.as_ref().and_then(|pending_hello| pending_hello.retry_at);
        let due = match &self.closing {
            Some(closing) => closing.until,
            None => self.core.next_deadline(now),
        };
        let blocked = self.status.blocked.map(|since| since + self.stall());
        [retry_at, blocked].into_iter().flatten().fold(due, Instant::min)
    }

    fn stall(&self) -> Duration {
        self.shared.policy.ping_interval
    }
}

impl PendingHello {
    fn wait_for(&mut self, error: &ErrorReply) {
        let wait = self.backoff.next_delay().max(Duration::from_millis(error.retry_after_ms.unwrap_or(0)));
        self.retry_at = Some(Instant::now() + wait.min(HELLO_BACKOFF.max()));
    }
}

/// Gives one envelope to the library: as the answer to a callback, or as an event.
fn emit(socket: &SocketRef, envelope: &[u8], to: Option<AckSender>) -> Result<(), SendError> {
    // Parsing cannot fail, because our own encoder wrote the envelope.
    match to {
        Some(ack) => envelope::answer(envelope).map_or(Ok(()), |answer| ack.send(answer)),
        None => Event::of(envelope).map_or(Ok(()), |event| match event.argument() {
            Some(argument) => socket.emit(event.kind, argument),
            None => socket.emit(event.kind, &[(); 0]),
        }),
    }
}

impl<S, F> Drop for Driver<S, F> {
    fn drop(&mut self) {
        self.core.last_calls().for_each(|it| self.shared.routes.send_one_way(it.key, it.call));
    }
}

impl<S, F> Future for Driver<S, F>
where
    S: Fn(Ticket, Job, Instant, Option<Trace>) -> (Trace, F) + Unpin,
    F: Future<Output = (Ticket, Outcome)>,
{
    type Output = End;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<End> {
        let this = self.get_mut();
        // Register first, so that anything that arrives during this poll wakes the task.
        this.push_queue.register(cx.waker());
        this.link.register(cx.waker());
        let Some(end) = this.step(cx) else { return Poll::Pending };
        // The session has ended, so drop the connection in whatever state the library has it.
        this.link.abort();
        Poll::Ready(end)
    }
}
