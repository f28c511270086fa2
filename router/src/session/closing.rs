//! Closes a session's WebSocket so that the client receives the close code.

use std::{
    pin::Pin,
    task::{Context, Poll},
    time::{Duration, Instant},
};

use futures_util::StreamExt;
use tertulia_wire::client::CloseCode;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_tungstenite::tungstenite::{self, error::ProtocolError};

use crate::websocket::WebSocket;

/// Frames that one poll reads before other sessions have their turn.
pub(super) const READS_PER_POLL: usize = 64;
/// How long the client has to read the queued close frame and close its side.
pub(crate) const CLOSE_GRACE: Duration = Duration::from_secs(3);
/// How much of an oversized frame is read and discarded, so that the client receives the close code.
pub(crate) const DISCARD_BYTES_MAX: usize = 16 * 1024 * 1024;

/// The state of a closing socket: it writes the queued output, then the close frame, then waits for the client to
/// close.
pub(super) struct Closing {
    pub code: CloseCode,
    pub until: Instant,
    pub frame_queued: bool,
    /// Whether the write half is shut down. That happens early only if incoming frames can no longer be parsed.
    shut: bool,
    discarded: usize,
}

impl Closing {
    pub fn new(code: CloseCode) -> Self {
        Self { code, until: Instant::now() + CLOSE_GRACE, frame_queued: false, shut: false, discarded: 0 }
    }

    /// Discards what the client sends, until it closes its side.
    pub fn poll_client(&mut self, socket: &mut WebSocket, cx: &mut Context<'_>) -> Poll<()> {
        if !leaves_frames_unread(self.code) {
            // Discard frames up to the client's close frame.
            for _ in 0..READS_PER_POLL {
                match socket.poll_next_unpin(cx) {
                    Poll::Ready(Some(Ok(_))) => {}
                    Poll::Ready(Some(Err(_)) | None) => return Poll::Ready(()),
                    Poll::Pending => return Poll::Pending,
                }
            }
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }
        // Frame boundaries are lost, so the client's close frame cannot be found. Shut down the write half and discard
        // input until EOF: closing with unread bytes would reset the connection, and the client could lose our close
        // frame.
        if !self.shut {
            match Pin::new(socket.get_mut()).poll_shutdown(cx) {
                Poll::Ready(Ok(())) => self.shut = true,
                Poll::Ready(Err(_)) => return Poll::Ready(()),
                Poll::Pending => return Poll::Pending,
            }
        }
        let mut bytes = [0; 4096];
        loop {
            let mut buffer = ReadBuf::new(&mut bytes);
            match Pin::new(socket.get_mut()).poll_read(cx, &mut buffer) {
                Poll::Ready(Ok(())) if !buffer.filled().is_empty() && self.discarded < DISCARD_BYTES_MAX => {
                    self.discarded += buffer.filled().len();
                }
                Poll::Ready(_) => return Poll::Ready(()),
                Poll::Pending => return Poll::Pending,
            }
        }
    }
}

/// The close code for a read error that the client caused. `None` if the connection just ended.
pub(super) fn fault(error: &tungstenite::Error) -> Option<CloseCode> {
    match error {
        tungstenite::Error::Capacity(_) => Some(CloseCode::TooBig),
        tungstenite::Error::Utf8(_) => Some(CloseCode::NotUtf8),
        tungstenite::Error::Protocol(ProtocolError::ResetWithoutClosingHandshake) => None,
        tungstenite::Error::Protocol(_) => Some(CloseCode::ProtocolError),
        _ => None,
    }
}

/// Whether the error behind this close code leaves the start of the client's next frame unknown.
fn leaves_frames_unread(code: CloseCode) -> bool {
    matches!(code, CloseCode::TooBig | CloseCode::NotUtf8 | CloseCode::ProtocolError)
}
