//! The wrapper of one connection's stream that the library is given.
//!
//! The library cannot report what it has written, pause reading or close a connection with a code, and does not end an
//! open session whose client does not read. This wrapper does those things below it, controlled through the [`Link`].

use std::{
    io,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
};

use bytes::{Buf, Bytes};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use super::{
    link::{Link, Reading},
    oversize::{MessageSizes, TooBig},
};
use crate::{admission::ConnectionPermit, pipe::Carrier};

pub(super) struct ClientStream {
    stream: Carrier,
    /// Bytes that were read along with the handshake and belong to the WebSocket.
    ahead: Bytes,
    link: Arc<Link>,
    sizes: MessageSizes,
    /// Set after an oversized message. The library can then no longer read or write.
    too_big: Option<Box<TooBig>>,
    /// Held for as long as the connection is open.
    _permit: Option<ConnectionPermit>,
}

impl ClientStream {
    pub(super) fn new(stream: Carrier, ahead: Bytes, link: Arc<Link>, permit: Option<ConnectionPermit>) -> Self {
        Self { stream, ahead, link, sizes: MessageSizes::default(), too_big: None, _permit: permit }
    }
}

impl AsyncRead for ClientStream {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        if let Some(too_big) = &mut this.too_big {
            // If a frame is only partly written, the client would read the close frame as part of it.
            let can_send_close = this.link.is_between_frames();
            return if can_send_close { too_big.poll(&mut this.stream, cx) } else { Poll::Ready(Ok(())) };
        }
        match this.link.reading(cx) {
            Reading::FromClient => {}
            Reading::Pause => return Poll::Pending,
            Reading::CloseFrame(frame) => {
                // The library's read buffer has room for more than these few bytes.
                buffer.put_slice(&frame[..frame.len().min(buffer.remaining())]);
                return Poll::Ready(Ok(()));
            }
            Reading::End => return Poll::Ready(Ok(())),
        }
        let before = buffer.filled().len();
        if this.ahead.has_remaining() {
            let bytes = this.ahead.len().min(buffer.remaining());
            buffer.put_slice(&this.ahead.split_to(bytes));
        } else {
            ready!(Pin::new(&mut this.stream).poll_read(cx, buffer))?;
            if buffer.filled().len() == before {
                return Poll::Ready(Ok(()));
            }
        }
        this.link.note_received();
        if let Some(fitting) = this.sizes.read(&mut buffer.filled_mut()[before..]) {
            buffer.set_filled(before + fitting);
            this.too_big = Some(Box::new(TooBig::new()));
            // Returning zero bytes would signal EOF, so poll again.
            if fitting == 0 {
                return Pin::new(this).poll_read(cx, buffer);
            }
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for ClientStream {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let this = self.get_mut();
        if this.too_big.is_some() {
            return Poll::Ready(Ok(bytes.len()));
        }
        // If the write blocks, check once more after registering the waker, so that a concurrent abort is not missed.
        for _ in 0..2 {
            if this.link.is_aborted() {
                return Poll::Ready(Err(io::ErrorKind::BrokenPipe.into()));
            }
            if let Poll::Ready(written) = Pin::new(&mut this.stream).poll_write(cx, bytes) {
                let written = written?;
                this.link.wrote(&bytes[..written]);
                return Poll::Ready(Ok(written));
            }
            this.link.blocked(cx);
        }
        Poll::Pending
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().stream).poll_flush(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().stream).poll_shutdown(cx)
    }
}

impl Drop for ClientStream {
    fn drop(&mut self) {
        self.link.gone();
    }
}
