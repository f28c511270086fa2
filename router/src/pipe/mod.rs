//! A WebSocket connection in memory, between a session and the HTTP requests of a client that polls.
//!
//! A session reads and writes its [`PipeEnd`] as it would a TCP stream, so it has the same driver, bounds and deadlines
//! on either [`Carrier`]. Requests use the [`Pipe`], in whole messages. The pipe holds real WebSocket frames, so after
//! an upgrade its unread bytes simply continue on the socket.
//!
//! Invariants: the session's writes wait while [`WAITING_BYTES`] and a whole message wait for a poll; the client's
//! messages wait until the session has read those before.

mod end;
mod frames;

use std::{io, pin::pin, sync::Arc, task::Waker};

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use tokio::{
    io::{AsyncRead, AsyncWrite, AsyncWriteExt},
    net::TcpStream,
    sync::Notify,
};
use tokio_rustls::server::TlsStream;
use tokio_util::either::Either;

use self::frames::Written;
pub use self::{end::PipeEnd, frames::ClientFrames};

/// A connection to the client port.
pub type ClientSocket = Either<TcpStream, Box<TlsStream<TcpStream>>>;

/// What a session's WebSocket runs on.
pub type Carrier = Either<ClientSocket, PipeEnd>;

/// The counterpart of a socket's send buffer.
const WAITING_BYTES: usize = 64 * 1024;

/// The connection that replaces polling after an upgrade.
pub(crate) trait Socket: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Socket for S {}

/// The client's side. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Pipe(Arc<Inner>);

#[derive(Default)]
struct Inner {
    state: Mutex<State>,
    /// Wakes the client's side.
    changed: Notify,
}

#[derive(Default)]
struct State {
    /// Frames that the session has not read.
    inbound: Bytes,
    written: Written,
    stage: Stage,
    /// The session has dropped its end.
    is_over: bool,
    reader: Option<Waker>,
    writer: Option<Waker>,
}

#[derive(Default)]
enum Stage {
    #[default]
    Polled,
    /// A socket is being tried. Polls take nothing, so that the client can pause them.
    Probed,
    /// Buffered output is being flushed to the new socket, and the session's writes are blocked.
    Moving,
    Upgraded(Box<dyn Socket>),
    /// The client is gone.
    HungUp,
}

/// What a poll finds.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Fetched {
    /// At least one message.
    Messages(Vec<Bytes>),
    /// The client should switch to its WebSocket.
    Upgrading,
    /// Nothing more will come. With the close code, if the session gave one.
    Ended(Option<u16>),
}

/// Why the pipe accepts no more messages from HTTP requests.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum PipeClosed {
    Ended,
    Upgraded,
}

impl Pipe {
    pub(crate) fn new() -> (Self, PipeEnd) {
        let pipe = Self(Arc::default());
        (pipe.clone(), PipeEnd(pipe))
    }

    /// Waits for messages and takes at most `count_max`. This is cancel-safe.
    pub(crate) async fn fetch(&self, count_max: usize) -> Fetched {
        self.until(|state| {
            match state.stage {
                Stage::Polled => {}
                Stage::Probed | Stage::Moving | Stage::Upgraded(_) => return Some(Fetched::Upgrading),
                Stage::HungUp => return Some(Fetched::Ended(state.written.close_code())),
            }
            let messages = state.written.take(count_max);
            // Wake the writer even without messages, because dropping pings may have made room.
            wake(&mut state.writer);
            if !messages.is_empty() {
                return Some(Fetched::Messages(messages));
            }
            let code = state.written.close_code();
            (code.is_some() || state.is_over).then_some(Fetched::Ended(code))
        })
        .await
    }

    /// Waits until the session has read what came before, then gives it all of `inbound`. This is cancel-safe.
    pub(crate) async fn send(&self, inbound: ClientFrames) -> Result<(), PipeClosed> {
        let frames = inbound.into_frames();
        self.until(|state| {
            match state.stage {
                Stage::Polled | Stage::Probed if !state.is_over => {}
                Stage::Moving | Stage::Upgraded(_) => return Some(Err(PipeClosed::Upgraded)),
                _ => return Some(Err(PipeClosed::Ended)),
            }
            state.inbound.is_empty().then(|| {
                state.inbound = frames.clone();
                wake(&mut state.reader);
                Ok(())
            })
        })
        .await
    }

    /// Signals to the session that its client is alive, as a WebSocket pong would.
    pub(crate) fn pong(&self) {
        let mut state = self.state();
        if state.inbound.is_empty() && matches!(state.stage, Stage::Polled) {
            state.inbound = frames::PONG;
            wake(&mut state.reader);
        }
    }

    /// Ends the connection, unless a socket carries it. The session can still read what it was given.
    pub(crate) fn hang_up(&self) {
        self.advance_stage(|stage| (!matches!(stage, Stage::Upgraded(_))).then_some(Stage::HungUp));
    }

    /// Begins an upgrade. `false` if there is one already, or no client.
    pub(crate) fn probe(&self) -> bool {
        self.advance_stage(|stage| matches!(stage, Stage::Polled).then_some(Stage::Probed))
    }

    /// Goes back to polling after a failed upgrade.
    pub(crate) fn give_up_probe(&self) {
        self.advance_stage(|stage| matches!(stage, Stage::Probed).then_some(Stage::Polled));
    }

    /// Flushes buffered output to `socket`, and switches the session to it. If this fails or is cancelled, bytes are
    /// lost and the caller must hang up.
    pub(crate) async fn upgrade(&self, mut socket: Box<dyn Socket>) -> io::Result<()> {
        if !self.advance_stage(|stage| matches!(stage, Stage::Probed).then_some(Stage::Moving)) {
            return Err(io::ErrorKind::BrokenPipe.into());
        }
        let waiting = std::mem::take(&mut self.state().written).into_bytes();
        socket.write_all(&waiting).await?;
        socket.flush().await?;
        self.advance_stage(|stage| matches!(stage, Stage::Moving).then_some(Stage::Upgraded(socket)));
        Ok(())
    }

    /// Waits until the session has dropped its end.
    pub(crate) async fn over(&self) {
        self.until(|state| state.is_over.then_some(())).await;
    }

    /// Waits until polling has ended, by a hang-up or an upgrade.
    pub(crate) async fn left(&self) {
        self.until(|state| matches!(state.stage, Stage::HungUp | Stage::Upgraded(_)).then_some(())).await;
    }

    pub(crate) fn is_upgraded(&self) -> bool {
        matches!(self.state().stage, Stage::Upgraded(_))
    }

    /// Moves to the stage that `next` returns, if any. Returns whether it did.
    fn advance_stage(&self, next: impl FnOnce(&Stage) -> Option<Stage>) -> bool {
        let mut state = self.state();
        let Some(stage) = next(&state.stage) else { return false };
        state.stage = stage;
        wake(&mut state.reader);
        wake(&mut state.writer);
        self.0.changed.notify_waiters();
        true
    }

    async fn until<T>(&self, mut look: impl FnMut(&mut State) -> Option<T>) -> T {
        loop {
            // Subscribe before checking, so that a change after the check is not missed.
            let changed = pin!(self.0.changed.notified());
            let found = look(&mut self.state());
            if let Some(found) = found {
                return found;
            }
            changed.await;
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state.lock()
    }
}

fn wake(waker: &mut Option<Waker>) {
    if let Some(waker) = waker.take() {
        waker.wake();
    }
}

#[cfg(test)]
mod tests;
