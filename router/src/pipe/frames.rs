//! Turns a client's messages into WebSocket frames, and a session's frames into messages (pure).

use std::io::Cursor;

use bytes::{Buf, Bytes, BytesMut};
use tokio_tungstenite::tungstenite::protocol::frame::{
    FrameHeader,
    coding::{Control, Data, OpCode},
};

/// An empty pong, as a client sends it.
pub(super) const PONG: Bytes = Bytes::from_static(&[0x8a, 0x80, 0, 0, 0, 0]);

/// Messages of a client, in order.
#[derive(Default)]
pub struct ClientFrames(Vec<u8>);

impl ClientFrames {
    pub(crate) fn text(&mut self, message: &[u8]) {
        self.push(Data::Text, message);
    }

    pub(crate) fn binary(&mut self, message: &[u8]) {
        self.push(Data::Binary, message);
    }

    fn push(&mut self, kind: Data, message: &[u8]) {
        // Client frames must be masked. A zero mask leaves the payload unchanged.
        let header = FrameHeader { opcode: OpCode::Data(kind), mask: Some([0; 4]), ..FrameHeader::default() };
        header.format(message.len() as u64, &mut self.0).expect("a vector takes any bytes");
        self.0.extend_from_slice(message);
    }

    pub(super) fn into_frames(self) -> Bytes {
        self.0.into()
    }
}

/// The bytes that a session has written and no poll has taken. They begin where a message begins.
#[derive(Default)]
pub(super) struct Written {
    bytes: BytesMut,
    close_code: Option<u16>,
}

impl Written {
    pub(super) fn push(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    /// A message that is larger than `bytes_max` is let in whole, because a poll cannot take a part of it.
    pub(super) fn is_full(&self, bytes_max: usize) -> bool {
        self.bytes.len() >= bytes_max && self.first_message_bytes().is_some()
    }

    /// Takes whole messages, and drops the pings between them.
    pub(super) fn take(&mut self, count_max: usize) -> Vec<Bytes> {
        let mut messages = Vec::new();
        while messages.len() < count_max
            && let Some(length) = self.first_message_bytes()
        {
            let (mut rest, mut message) = (&self.bytes[..length], Vec::with_capacity(length));
            while let Some((header, payload, after)) = frame(rest) {
                match header.opcode {
                    OpCode::Data(_) => message.extend_from_slice(payload),
                    OpCode::Control(Control::Close) => {
                        self.close_code = payload.first_chunk().copied().map(u16::from_be_bytes);
                    }
                    OpCode::Control(_) => {}
                }
                rest = after;
            }
            self.bytes.advance(length);
            messages.extend((!message.is_empty()).then(|| Bytes::from(message)));
        }
        if self.bytes.is_empty() {
            // An idle session keeps no memory.
            self.bytes = BytesMut::new();
        }
        messages
    }

    /// Known once [`Written::take`] has passed the close frame.
    pub(super) const fn close_code(&self) -> Option<u16> {
        self.close_code
    }

    pub(super) fn into_bytes(self) -> BytesMut {
        self.bytes
    }

    /// The length of the frames of the first message, or of a control frame before it, if they are all there.
    fn first_message_bytes(&self) -> Option<usize> {
        let (mut rest, mut is_within) = (&self.bytes[..], false);
        loop {
            let (header, _, after) = frame(rest)?;
            rest = after;
            if matches!(header.opcode, OpCode::Data(_)) {
                is_within = !header.is_final;
            }
            if !is_within {
                return Some(self.bytes.len() - rest.len());
            }
        }
    }
}

/// The first frame's header and payload, and what follows it. `None` if it is not all there.
fn frame(bytes: &[u8]) -> Option<(FrameHeader, &[u8], &[u8])> {
    let mut cursor = Cursor::new(bytes);
    let (header, length) = FrameHeader::parse(&mut cursor).ok()??;
    let (payload, after) = bytes[cursor.position() as usize..].split_at_checked(length as usize)?;
    Some((header, payload, after))
}
