//! Connects a session's [`Runner`] to `socketioxide`: the counterpart of the native [driver](crate::session).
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
use socketioxide::{
    SendError, SocketError,
    extract::{AckSender, SocketRef},
};
use tertulia_backoff::Backoff;
use tertulia_wire::client::{CloseCode, Command, CommandId, ErrorReply, Hello, Reply};
use tokio::time::Sleep;

use super::{
    envelope::{self, Event},
    link::{Link, LinkStatus},
    session::HELLO,
};
use crate::session::{End, Now, Queued, Runner, Start, Transport, Write};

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

pub(super) struct Driver<S: Start> {
    socket: SocketRef,
    link: Arc<Link>,
    runner: Runner<S>,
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

impl<S: Start> Driver<S> {
    pub(super) fn new(runner: Runner<S>, hello: Hello, socket: SocketRef, link: Arc<Link>, now: Now) -> Self {
        let armed = runner.core.next_deadline(now);
        let mut driver = Self {
            socket,
            link,
            runner,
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
        // The effects of `hello`.
        driver.step(|_, _| ());
        driver
    }

    fn queue_bytes(&self) -> usize {
        self.runner.shared.policy.queue_bytes
    }

    fn waiting_bytes(&self) -> usize {
        self.out_bytes + self.transit_bytes
    }

    /// Whether the output buffer is full, so that the session must produce nothing more.
    fn is_full(&self) -> bool {
        self.waiting_bytes() >= self.queue_bytes()
    }

    /// Does all work that is ready. Returns `Some` if the session has ended.
    fn poll_all(&mut self, cx: &mut Context<'_>) -> Option<End> {
        if let Some(end) = self.take_status(cx).or_else(|| self.check_deadlines()) {
            return Some(end);
        }
        self.poll_work(cx);
        self.take_pushes();
        self.take_commands(cx, COMMANDS_PER_POLL);
        // Calls that were just started have to be polled once, in their order.
        self.poll_work(cx);
        // Output that remains after these calls waits for the library's next write, which wakes this task.
        self.hand_over();
        self.advance_close();
        self.poll_timer(cx);
        None
    }

    /// Applies changes of the connection's status. Returns `Some` if the session has ended.
    fn take_status(&mut self, cx: &mut Context<'_>) -> Option<End> {
        self.status = self.link.status();
        for _ in 0..self.status.packets_written {
            let (bytes, since_ms) = self.transit.pop_front().unwrap_or_default();
            self.transit_bytes -= bytes;
            since_ms.into_iter().for_each(|since_ms| self.runner.shared.meter.delivered(since_ms));
        }
        if let Some(instant) = self.status.last_received {
            self.runner.core.note_received(Now { instant, ..Now::read() });
        }
        if self.status.is_gone || self.status.has_left {
            // What the client sent before it left still counts. The inbox is bounded, and takes no more.
            self.take_commands(cx, usize::MAX);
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

    fn take_pushes(&mut self) {
        if self.closing.is_some() {
            return;
        }
        let mut pushes = VecDeque::new();
        let taken = self.runner.take_pushes(self.queue_bytes().saturating_sub(self.waiting_bytes()), &mut pushes);
        for push in pushes {
            self.queue(push, None);
        }
        self.take_signals(taken);
    }

    /// Handles the client's commands. They stay queued between attempts of `hello`, when the core would refuse them.
    fn take_commands(&mut self, cx: &mut Context<'_>, limit: usize) {
        if self.pending_hello.as_ref().is_some_and(|pending_hello| pending_hello.retry_at.is_some()) {
            return;
        }
        for _ in 0..limit {
            if self.is_paused() {
                return;
            }
            let Some(event) = self.link.next() else { return };
            self.last_id += 1;
            let id = self.last_id;
            self.callbacks.extend(event.ack.map(|ack| (id, ack)));
            self.step(|core, effects| core.event(id, || envelope::command(&event.arguments), Now::read(), effects));
        }
        // This poll's budget is used up, but more commands may be queued.
        cx.waker().wake_by_ref();
    }

    /// Queues a reply for the callback of its command, or as an event if there is none.
    fn answer(&mut self, id: Option<CommandId>, envelope: Bytes) {
        let at = self.callbacks.iter().position(|(command, _)| Some(*command) == id);
        let ack = at.map(|at| self.callbacks.swap_remove(at).1);
        self.queue(envelope, ack);
    }

    fn retry_hello(&mut self, now: Now) {
        let Some(pending_hello) = &mut self.pending_hello else { return };
        if pending_hello.retry_at.is_some_and(|at| at <= now.instant) {
            pending_hello.retry_at = None;
            let hello = Command::Hello(pending_hello.hello.clone());
            self.step(|core, effects| core.command(Some(HELLO), hello, now, effects));
        }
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
                    self.step(|core, effects| core.tick(now, effects));
                    // Free the memory that a burst has allocated.
                    self.runner.effects.shrink_to_fit();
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
            None => self.runner.core.next_deadline(now),
        };
        let blocked = self.status.blocked.map(|since| since + self.stall());
        [retry_at, blocked].into_iter().flatten().fold(due, Instant::min)
    }

    fn stall(&self) -> Duration {
        self.runner.shared.policy.ping_interval
    }
}

impl<S: Start> Transport<S> for Driver<S> {
    const ECHOES_IDS: bool = false;

    fn runner(&mut self) -> &mut Runner<S> {
        &mut self.runner
    }

    fn is_paused(&self) -> bool {
        self.is_full() || self.closing.is_some()
    }

    fn write(&mut self, what: Write) {
        match what {
            Write::Reply { id, envelope } | Write::DelayableReply { id, envelope } => self.answer(id, envelope),
            Write::Push(envelope) => self.queue(envelope, None),
            // The library sends its own heartbeat pings.
            Write::Ping => {}
            Write::Close(code) => self.begin_close(End::Closed(code), code.code()),
        }
    }

    /// Retries `hello` for the client.
    fn intercepts(&mut self, id: Option<CommandId>, reply: &Reply) -> bool {
        match (reply, &mut self.pending_hello) {
            _ if id != Some(HELLO) => return false,
            (Reply::Error(error), Some(pending_hello)) if error.retryable => pending_hello.wait_for(error),
            _ => self.pending_hello = None,
        }
        self.pending_hello.is_some()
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

impl<S: Start> Future for Driver<S> {
    type Output = End;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<End> {
        let this = self.get_mut();
        // Register first, so that anything that arrives during this poll wakes the task.
        this.runner.push_queue.register(cx.waker());
        this.link.register(cx.waker());
        let Some(end) = this.poll_all(cx) else { return Poll::Pending };
        // The session has ended, so drop the connection in whatever state the library has it.
        this.link.abort();
        Poll::Ready(end)
    }
}
