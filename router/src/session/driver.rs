//! Connects a session's [runner](super::runner) to a native WebSocket, and runs its timers.
//!
//! It is one hand-written future, so a session costs one small task and pending output goes out in one write.
//! Invariants: output waiting for a client is bounded in bytes; while that buffer is full, no commands are read and no
//! pushes are taken; a client that does not read is closed.

use std::{
    collections::VecDeque,
    future::Future,
    num::NonZeroI64,
    pin::Pin,
    task::{Context, Poll},
    time::{Duration, Instant},
};

use bytes::Bytes;
use futures_util::{Sink, StreamExt};
use tertulia_wire::client::{CloseCode, Format, FrameBuilder};
use tokio::time::Sleep;
use tokio_tungstenite::tungstenite::{
    self, Message, Utf8Bytes,
    protocol::{
        CloseFrame,
        frame::{Frame, coding},
    },
};

use super::{
    closing::{Closing, READS_PER_POLL, fault},
    core::Now,
    delay::{DELAYED_BYTES_MAX, Output, Urgency},
    fragments::Fragments,
    push_queue::Queued,
    runner::{Runner, Start, Transport, Write},
    sessions::End,
};
use crate::websocket::WebSocket;

/// A message with several envelopes is not made larger than this.
const FRAME_BYTES: usize = 64 * 1024;
/// How long the replies to an app's first commands wait for each other, to share a frame.
const OPENING_WAIT: Duration = Duration::from_millis(50);

pub(super) struct Driver<S: Start> {
    socket: WebSocket,
    runner: Runner<S>,
    /// A frame that [waits for other sessions' frames](super::gather), and until when. Later ones stay in the socket.
    gathered: Option<Box<(Message, Instant)>>,
    last_frame_at: Option<Instant>,
    /// Encoded envelopes that wait to be written to the client.
    out: VecDeque<Queued>,
    out_bytes: usize,
    /// For the latency metric: the start times of events that are framed but not yet written.
    unwritten: Vec<NonZeroI64>,
    output: Output,
    /// Stops at its maximum. The first frame is the welcome.
    frames_written: u8,
    /// The unwritten rest of the current WebSocket message.
    fragments: Fragments,
    ping: bool,
    unflushed: bool,
    /// No data may follow the answer to its close frame.
    is_closed_by_client: bool,
    /// Since when writes to the socket have been blocked.
    blocked: Option<Instant>,
    timer: Pin<Box<Sleep>>,
    armed: Instant,
    is_armed_for_delay: bool,
    closing: Option<Closing>,
}

impl<S: Start> Driver<S> {
    pub(super) fn new(socket: WebSocket, runner: Runner<S>, now: Now) -> Self {
        let armed = runner.core.next_deadline(now);
        Self {
            socket,
            runner,
            gathered: None,
            last_frame_at: None,
            out: VecDeque::new(),
            out_bytes: 0,
            unwritten: Vec::new(),
            output: Output::Nothing,
            frames_written: 0,
            fragments: Fragments::default(),
            ping: false,
            unflushed: false,
            is_closed_by_client: false,
            blocked: None,
            timer: Box::pin(tokio::time::sleep_until(armed.into())),
            armed,
            is_armed_for_delay: false,
            closing: None,
        }
    }

    fn queue_bytes(&self) -> usize {
        self.runner.shared.policy.queue_bytes
    }

    /// Whether the output buffer is full, so that the session must produce nothing more.
    fn is_full(&self) -> bool {
        self.room() == 0
    }

    /// The free bytes in the output buffer.
    fn room(&self) -> usize {
        self.queue_bytes().saturating_sub(self.out_bytes + self.fragments.bytes_left())
    }

    fn take_pushes(&mut self) {
        if self.closing.is_some() {
            return;
        }
        let before = self.out.len();
        let taken = self.runner.take_pushes(self.room(), &mut self.out);
        self.out_bytes += self.out.iter().skip(before).map(|it| it.envelope.len()).sum::<usize>();
        if self.out.len() > before {
            match taken.urgency {
                Urgency::Presence | Urgency::Receipt => self.delay(taken.urgency, self.out.len() - before, 0),
                Urgency::Crowd | Urgency::Now => self.output = Output::Due,
            }
        }
        self.take_signals(taken);
    }

    /// Reads and handles the client's frames. Returns `Some` if the session has ended.
    fn poll_read(&mut self, cx: &mut Context<'_>) -> Option<End> {
        let has_waited = self.gathered.is_some();
        if self.gathered_until().is_some_and(|until| until > Instant::now()) {
            return None;
        }
        for _ in 0..READS_PER_POLL {
            if self.is_paused() {
                return None;
            }
            let next = self.gathered.take().map(|it| Poll::Ready(Some(Ok(it.0))));
            let Poll::Ready(message) = next.unwrap_or_else(|| self.socket.poll_next_unpin(cx)) else { return None };
            let now = Now::read();
            self.runner.core.note_received(now);
            if !has_waited
                && let Some(Ok(frame @ (Message::Text(_) | Message::Binary(_)))) = &message
                && let previous = self.last_frame_at.replace(now.instant)
                && let Some(until) = self.runner.shared.gathering.holds_until(previous, now.instant)
            {
                self.gathered = Some(Box::new((frame.clone(), until)));
                return None;
            }
            match (message, self.runner.push_queue.format) {
                (Some(Ok(Message::Text(text))), Format::Json) => {
                    self.step(|core, effects| core.frame(text.as_bytes(), now, effects));
                }
                (Some(Ok(Message::Binary(bytes))), Format::MessagePack) => {
                    self.step(|core, effects| core.frame(&bytes, now, effects));
                }
                (Some(Ok(Message::Text(_) | Message::Binary(_))), _) => {
                    self.step(|core, effects| core.close(CloseCode::WrongFrameType, effects));
                }
                // Tungstenite has queued the pong, or the answer to a close, after which the stream ends.
                (Some(Ok(Message::Ping(_))), _) => self.unflushed = true,
                (Some(Ok(Message::Close(_))), _) => (self.unflushed, self.is_closed_by_client) = (true, true),
                (Some(Ok(Message::Pong(_) | Message::Frame(_))), _) => {}
                (Some(Err(error)), _) => match fault(&error) {
                    Some(code) => self.step(|core, effects| core.close(code, effects)),
                    None => return Some(End::Client),
                },
                (None, _) => return Some(End::Client),
            }
        }
        // This poll's read budget is used up, but the socket may have more frames.
        cx.waker().wake_by_ref();
        None
    }

    /// When the waiting frame is due. `None` while the session is paused, because it could not be handled then.
    fn gathered_until(&self) -> Option<Instant> {
        self.gathered.as_ref().filter(|_| !self.is_paused()).map(|it| it.1)
    }

    /// Whether nothing has followed the welcome yet, and further replies are on their way.
    fn is_opening(&self) -> bool {
        self.frames_written == 1 && self.runner.is_working()
    }

    fn queue(&mut self, envelope: Bytes) {
        self.out_bytes += envelope.len();
        self.out.push_back(envelope.into());
        self.output = Output::Due;
    }

    /// Lets the envelopes that were just queued wait for the next write.
    fn delay(&mut self, urgency: Urgency, envelopes: usize, replies: u8) {
        self.output.add_delayable(urgency, replies, &self.runner.shared.delay_policy, Instant::now());
        if self.out_bytes >= DELAYED_BYTES_MAX {
            self.output = Output::Due;
        } else if self.output != Output::Due {
            self.runner.shared.meter.delayed.increment(envelopes as u64);
        }
    }

    /// Writes what is queued, as few frames in as few writes as possible.
    fn poll_write(&mut self, cx: &mut Context<'_>) -> Result<(), tungstenite::Error> {
        while self.poll_flush(cx)?.is_ready()
            && let Some(next) = self.next_kind()
        {
            self.unflushed = true;
            let message = match next {
                Next::Envelopes if self.is_closed_by_client => return Err(tungstenite::Error::AlreadyClosed),
                Next::Envelopes => {
                    if let Some(frame) = self.next_frame() {
                        self.socket.get_mut().start_frame(cx, &frame)?;
                    }
                    continue;
                }
                Next::Ping => {
                    self.ping = false;
                    Message::Ping(Bytes::new())
                }
                Next::Close(code) => {
                    if let Some(closing) = &mut self.closing {
                        closing.frame_queued = true;
                    }
                    let code = coding::CloseCode::from(code.code());
                    Message::Close(Some(CloseFrame { code, reason: Utf8Bytes::default() }))
                }
            };
            Pin::new(&mut self.socket).start_send(message)?;
        }
        Ok(())
    }

    fn next_kind(&self) -> Option<Next> {
        let is_due = self.output == Output::Due || self.ping || self.closing.is_some();
        if is_due && !self.out.is_empty() || self.fragments.bytes_left() > 0 {
            return Some(Next::Envelopes);
        }
        match &self.closing {
            Some(closing) => (!closing.frame_queued).then_some(Next::Close(closing.code)),
            None => self.ping.then_some(Next::Ping),
        }
    }

    fn poll_flush(&mut self, cx: &mut Context<'_>) -> Result<Poll<()>, tungstenite::Error> {
        if self.unflushed {
            if Pin::new(&mut self.socket).poll_flush(cx)?.is_pending() {
                self.note_blocked();
                return Ok(Poll::Pending);
            }
            self.unflushed = false;
            self.note_progress();
        }
        Ok(Poll::Ready(()))
    }

    /// Records a successful write. If the socket was blocked, that also shows that the client is alive, which matters
    /// because its pongs are not read while the buffer is full.
    fn note_progress(&mut self) {
        if !self.unwritten.is_empty() && self.fragments.bytes_left() == 0 {
            self.unwritten.drain(..).for_each(|since_ms| self.runner.shared.meter.delivered(since_ms));
            self.unwritten.shrink_to(OUT_IDLE_CAPACITY);
        }
        if self.blocked.take().is_some() {
            self.runner.core.note_received(Now::read());
        }
    }

    fn note_blocked(&mut self) {
        self.blocked.get_or_insert_with(Instant::now);
    }

    /// The next fragment to write. Writing one at a time bounds the socket's buffer, and shows a slow reader's
    /// progress.
    fn next_frame(&mut self) -> Option<Frame> {
        if self.fragments.bytes_left() == 0 {
            self.fragments = Fragments::new(self.runner.push_queue.format, self.next_payload());
        }
        self.fragments.next()
    }

    fn next_payload(&mut self) -> Bytes {
        self.frames_written = self.frames_written.saturating_add(1);
        let payload = if self.out.len() == 1 {
            let only = self.out.pop_front().unwrap_or_default();
            self.unwritten.extend(only.since_ms);
            only.envelope
        } else {
            let mut frame = FrameBuilder::new(self.runner.push_queue.format, FRAME_BYTES);
            frame.reserve(self.out.len(), self.out_bytes);
            while let Some(Queued { envelope, since_ms }) = self.out.front()
                && frame.fits(envelope.len())
            {
                frame.push(envelope);
                self.unwritten.extend(since_ms);
                self.out_bytes -= envelope.len();
                self.out.pop_front();
            }
            frame.finish()
        };
        if self.out.is_empty() {
            self.out_bytes = 0;
            self.output = Output::Nothing;
            self.out.shrink_to(OUT_IDLE_CAPACITY);
        }
        payload
    }

    /// Handles due deadlines and re-arms the timer. Returns `Some` if the session has ended.
    fn poll_timer(&mut self, cx: &mut Context<'_>) -> Option<End> {
        loop {
            let now = Now::read();
            if let Some(blocked) = self.blocked
                && blocked + self.stall() <= now.instant
            {
                return Some(End::Closed(CloseCode::TooSlow));
            }
            if let Some(closing) = &self.closing
                && closing.until <= now.instant
            {
                return Some(End::Closed(closing.code));
            }
            let due = self.next_deadline(now);
            // A delay that has ended early must not wake the task.
            if due < self.armed || self.is_armed_for_delay && self.output.delayed_until().is_none() {
                self.arm(due);
            }
            if self.timer.as_mut().poll(cx).is_pending() {
                return None;
            }
            if self.output.delayed_until().is_some_and(|until| until <= now.instant + TICK_MIN) {
                self.output = Output::Due;
            }
            self.step(|core, effects| core.tick(now, effects));
            let due = self.next_deadline(now);
            self.arm(due.max(now.instant + TICK_MIN));
        }
    }

    fn next_deadline(&self, now: Now) -> Instant {
        let due = match &self.closing {
            Some(closing) => closing.until,
            None => self.runner.core.next_deadline(now),
        };
        let stalled = self.blocked.map(|blocked| blocked + self.stall());
        stalled.into_iter().chain(self.output.delayed_until()).chain(self.gathered_until()).fold(due, Instant::min)
    }

    fn stall(&self) -> Duration {
        self.runner.shared.policy.ping_interval
    }

    fn arm(&mut self, due: Instant) {
        self.armed = due;
        self.is_armed_for_delay = self.output.delayed_until() == Some(due);
        self.timer.as_mut().reset(due.into());
    }

    /// After the close frame is written, waits until the client closes its side or the connection fails.
    fn poll_closed(&mut self, cx: &mut Context<'_>) -> Poll<End> {
        let Some(closing) = &mut self.closing else { return Poll::Pending };
        if !closing.frame_queued || self.unflushed {
            return Poll::Pending;
        }
        closing.poll_client(&mut self.socket, cx).map(|()| End::Closed(closing.code))
    }
}

impl<S: Start> Transport<S> for Driver<S> {
    const ECHOES_IDS: bool = true;

    fn runner(&mut self) -> &mut Runner<S> {
        &mut self.runner
    }

    fn is_paused(&self) -> bool {
        self.is_full() || self.closing.is_some()
    }

    fn write(&mut self, what: Write) {
        match what {
            Write::Reply { envelope, .. }
                if self.is_opening() && self.out_bytes + envelope.len() < DELAYED_BYTES_MAX =>
            {
                self.out_bytes += envelope.len();
                self.out.push_back(envelope.into());
                self.output.wait_until(Instant::now() + OPENING_WAIT);
            }
            Write::Reply { envelope, .. } | Write::Push(envelope) => self.queue(envelope),
            Write::DelayableReply { envelope, .. } => {
                self.out_bytes += envelope.len();
                self.out.push_back(envelope.into());
                self.delay(Urgency::Receipt, 1, 1);
            }
            Write::Ping => self.ping = true,
            Write::Close(code) => self.closing = Some(Closing::new(code)),
        }
    }
}

enum Next {
    Envelopes,
    Ping,
    Close(CloseCode),
}

impl<S: Start> Future for Driver<S> {
    type Output = End;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<End> {
        let this = self.get_mut();
        // Register first, so that a push that arrives during this poll wakes the task.
        this.runner.push_queue.register(cx.waker());
        loop {
            this.poll_work(cx);
            this.take_pushes();
            let end = this.poll_read(cx);
            // Calls that were just started have to be polled once, in their order.
            this.poll_work(cx);
            if let Some(end) = end.or_else(|| if this.timer.is_elapsed() { this.poll_timer(cx) } else { None }) {
                return Poll::Ready(end);
            }
            let was_full = this.is_full();
            if this.poll_write(cx).is_err() {
                let end = this.closing.as_ref().map_or(End::Client, |closing| End::Closed(closing.code));
                return Poll::Ready(end);
            }
            if let Poll::Ready(end) = this.poll_closed(cx) {
                return Poll::Ready(end);
            }
            // Sources that were skipped while the buffer was full have no waker, so poll again if there is room now.
            if !was_full || this.is_full() {
                break;
            }
        }
        // Any of the above may have brought a deadline nearer.
        if let Some(end) = this.poll_timer(cx) {
            return Poll::Ready(end);
        }
        if this.blocked.is_none() && this.next_kind().is_some() {
            cx.waker().wake_by_ref();
        }
        if let Some(until) = this.output.delayed_until() {
            this.runner.push_queue.sleep_through(this.runner.shared.delay_policy.can_wait_for(until, Instant::now()));
        }
        // Free the vector: its minimum capacity of four effects would be a third of an idle session's memory.
        this.runner.effects = Vec::new();
        Poll::Pending
    }
}

const OUT_IDLE_CAPACITY: usize = 8;
/// Deadlines closer than this are met a little late.
const TICK_MIN: Duration = Duration::from_millis(1);
