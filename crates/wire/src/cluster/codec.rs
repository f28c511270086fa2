//! Frames on a stream: a big-endian `u32` length, then that many bytes of MessagePack in array form.
//!
//! The length is checked before anything is buffered for it, and a frame must be used up to its last byte.

use bytes::{Buf, BufMut, BytesMut};
use serde::{Deserialize, Serialize, de::IgnoredAny};

use super::Frame;
use crate::{
    limits::CLUSTER_FRAME_BYTES,
    msgpack::{self, Read},
};

const LENGTH_BYTES: usize = size_of::<u32>();

/// After an error of [`decode_frame`] the stream is out of step and must be closed, save for [`CodecError::Unknown`].
#[derive(Debug, thiserror::Error)]
pub enum CodecError {
    /// A complete frame with content that this release does not know. Decoding can continue with the next frame.
    #[error("received {0} that this release does not support")]
    Unknown(UnknownFrame),
    #[error("frame too large: {bytes} bytes, at most {CLUSTER_FRAME_BYTES} are allowed")]
    TooLarge { bytes: usize },
    #[error("the frame has {bytes} trailing bytes")]
    TrailingBytes { bytes: usize },
    #[error("malformed frame")]
    Malformed(#[from] rmp_serde::decode::Error),
    #[error("failed to encode a frame")]
    Unencodable(#[from] rmp_serde::encode::Error),
}

/// What is known about an unreadable frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum UnknownFrame {
    #[error("a call")]
    Call { id: u64 },
    #[error("an answer")]
    Answer { id: u64 },
    #[error("a notice")]
    Notice,
}

/// The outer shape of a [`Frame`], ignoring its payload.
#[derive(Deserialize)]
#[serde(rename = "Frame")]
enum Outline {
    Call(u64, IgnoredAny, IgnoredAny),
    Answer(u64, IgnoredAny),
    Notice(IgnoredAny),
}

impl UnknownFrame {
    /// Returns `None` if the bytes do not have the shape of a frame.
    fn of(bytes: &[u8]) -> Option<Self> {
        Some(match msgpack::read_arrays(bytes).ok()?.whole()? {
            Outline::Call(id, ..) => Self::Call { id },
            Outline::Answer(id, _) => Self::Answer { id },
            Outline::Notice(_) => Self::Notice,
        })
    }
}

/// Appends one frame. On an error `out` is unchanged.
pub fn encode_frame(frame: &Frame, out: &mut BytesMut) -> Result<(), CodecError> {
    let start = out.len();
    out.put_u32(0);
    let encoded = frame.serialize(&mut rmp_serde::Serializer::new(out.writer())).map_err(CodecError::from);
    let bytes = out.len() - start - LENGTH_BYTES;
    let outcome = if bytes > CLUSTER_FRAME_BYTES { Err(CodecError::TooLarge { bytes }) } else { encoded };
    match outcome {
        // Below the limit, so it fits into the length's four bytes.
        Ok(()) => out[start..start + LENGTH_BYTES].copy_from_slice(&(bytes as u32).to_be_bytes()),
        Err(_) => out.truncate(start),
    }
    outcome
}

/// Takes the next frame off the front of `input`; `None` until all of it is there.
pub fn decode_frame(input: &mut BytesMut) -> Result<Option<Frame>, CodecError> {
    let Some(length) = input.first_chunk::<LENGTH_BYTES>() else { return Ok(None) };
    let bytes = u32::from_be_bytes(*length) as usize;
    if bytes > CLUSTER_FRAME_BYTES {
        return Err(CodecError::TooLarge { bytes });
    }
    let end = LENGTH_BYTES + bytes;
    if input.len() < end {
        // Reserve the whole frame, whose size is bounded, to allocate only once.
        input.reserve(end - input.len());
        return Ok(None);
    }
    let Read { value: frame, trailing_bytes } = match msgpack::read_arrays(&input[LENGTH_BYTES..end]) {
        Ok(read) => read,
        Err(error) => {
            let unknown = UnknownFrame::of(&input[LENGTH_BYTES..end]).ok_or(error)?;
            input.advance(end);
            return Err(CodecError::Unknown(unknown));
        }
    };
    if trailing_bytes > 0 {
        return Err(CodecError::TrailingBytes { bytes: trailing_bytes });
    }
    input.advance(end);
    Ok(Some(frame))
}

#[cfg(test)]
mod tests;
