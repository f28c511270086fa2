//! Encodes replies and pushes, for the drivers of all transports.

use std::cell::RefCell;

use bytes::Bytes;
use tertulia_shard_map::{NamedTexts, UserId, with_missing_texts};
use tertulia_wire::client::{CommandId, Format, Push, Reply, ResyncReason, encode_push, encode_reply};

/// An envelope up to this size is copied out of the thread's buffer. A larger one takes ownership of the buffer.
const COPIED_BYTES_MAX: usize = 4 * 1024;

thread_local! {
    static BUFFER: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

/// Returns a reply's envelope, and the user ids in it whose texts this router lacks.
pub(crate) fn encoded_reply(format: Format, id: Option<CommandId>, reply: &Reply) -> (Bytes, Vec<UserId>) {
    with_missing_texts(|| envelope(|buffer| encode_reply(format, id, reply, buffer)))
}

/// Encodes a push. A user id whose text this router lacks is written as its stand-in.
pub(crate) fn encoded_push(format: Format, push: &Push) -> Bytes {
    NamedTexts::default().scope(|| envelope(|buffer| encode_push(format, push, buffer)))
}

/// Makes one allocation, of the envelope's size.
fn envelope(encode: impl FnOnce(&mut Vec<u8>)) -> Bytes {
    BUFFER.with_borrow_mut(|buffer| {
        buffer.clear();
        encode(buffer);
        if buffer.len() <= COPIED_BYTES_MAX { Bytes::copy_from_slice(buffer) } else { std::mem::take(buffer).into() }
    })
}

/// The label of a `resync` in metrics.
pub(crate) fn resync_name(reason: ResyncReason) -> &'static str {
    match reason {
        ResyncReason::Overflow => "overflow",
        ResyncReason::Following => "following",
        ResyncReason::OwnerChanged => "owner_changed",
    }
}
