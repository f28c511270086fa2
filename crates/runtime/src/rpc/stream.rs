//! Reads and writes frames on a connection.

use bytes::BytesMut;
use quinn::WriteError;
use tertulia_wire::cluster::{CodecError, Dismissal, Frame, decode_frame};

use super::{
    outbox::Outbox,
    transport::{In, Out},
};

/// Room for one read: many small frames at once.
const READ_BYTES: usize = 64 * 1024;
/// A buffer that one large frame has grown beyond this is freed.
const KEEP_BYTES: usize = 1024 * 1024;

#[derive(Debug, thiserror::Error)]
pub(super) enum ReadFrameError {
    #[error("failed to read from the stream")]
    Stream(#[from] std::io::Error),
    #[error("failed to read from the stream")]
    Write(#[from] WriteError),
    #[error(transparent)]
    Codec(#[from] CodecError),
    #[error("unexpected frame type")]
    Unexpected,
    #[error("the stream ended inside a frame")]
    Truncated,
    #[error(transparent)]
    Dismissed(#[from] Dismissal),
}

pub(super) struct FrameReader {
    stream: In,
    buffer: BytesMut,
}

impl FrameReader {
    pub fn new(stream: In) -> Self {
        Self { stream, buffer: BytesMut::with_capacity(READ_BYTES) }
    }

    /// Waits for more bytes; `false` at the end of the stream.
    pub async fn fill(&mut self) -> Result<bool, ReadFrameError> {
        // A peer that always has more would otherwise keep this task running and starve others.
        tokio::task::coop::consume_budget().await;
        if self.buffer.is_empty() && self.buffer.capacity() > KEEP_BYTES {
            self.buffer = BytesMut::new();
        }
        if self.stream.read(&mut self.buffer, READ_BYTES).await? {
            return Ok(true);
        }
        if self.buffer.is_empty() { Ok(false) } else { Err(ReadFrameError::Truncated) }
    }

    /// Decodes the next complete frame in the buffer.
    pub fn next_frame(&mut self) -> Result<Option<Frame>, CodecError> {
        decode_frame(&mut self.buffer)
    }
}

/// Writes what is pushed, until the outbox is closed and empty.
pub(super) async fn write_batches(outbox: &Outbox, stream: &mut Out) -> Result<(), WriteError> {
    while let Some(batch) = outbox.next_batch().await {
        stream.write(batch).await?;
    }
    Ok(())
}
