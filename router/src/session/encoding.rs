//! Encodes what a session itself sends, for the drivers of all transports.

use bytes::Bytes;
use tertulia_shard_map::{UserId, with_missing_texts};
use tertulia_wire::client::{CommandId, Format, Push, Reply, ResyncReason, encode_push, encode_reply};

const ENVELOPE_BYTES_USUAL: usize = 512;

/// A reply's envelope, and the users in it whose texts this router lacks.
pub(crate) fn encoded_reply(format: Format, id: Option<CommandId>, reply: &Reply) -> (Bytes, Vec<UserId>) {
    with_missing_texts(|| envelope(|buffer| encode_reply(format, id, reply, buffer)))
}

/// For pushes that name no user. Those from nodes are encoded in [`pushes`](super::pushes).
pub(crate) fn encoded_push(format: Format, push: &Push) -> Bytes {
    envelope(|buffer| encode_push(format, push, buffer))
}

fn envelope(encode: impl FnOnce(&mut Vec<u8>)) -> Bytes {
    let mut buffer = Vec::with_capacity(ENVELOPE_BYTES_USUAL);
    encode(&mut buffer);
    buffer.into()
}

/// The label of a `resync` in metrics.
pub(crate) fn resync_name(reason: ResyncReason) -> &'static str {
    match reason {
        ResyncReason::Overflow => "overflow",
        ResyncReason::OwnerChanged => "owner_changed",
    }
}
