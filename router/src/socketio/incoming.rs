//! A client's event, as received from the library.

use std::sync::Arc;

use bytes::Bytes;
use socketioxide::{
    adapter::LocalAdapter,
    extract::AckSender,
    handler::{FromConnectParts, FromMessage, FromMessageParts, Value},
    socket::Socket,
};

/// The bytes charged for each queued event on top of its text.
const EVENT_OVERHEAD_BYTES: usize = 128;

/// One event, its arguments still encoded.
pub(super) struct Incoming {
    pub(super) arguments: Value,
    /// Set if the client passed an ack callback.
    pub(super) ack: Option<AckSender>,
}

impl Incoming {
    /// The bytes that the event counts for while it is queued.
    pub(super) fn cost_bytes(&self) -> usize {
        let attached = match &self.arguments {
            Value::Str(_, Some(attachments)) => attachments.iter().map(Bytes::len).sum(),
            Value::Str(_, None) | Value::Bytes(_) => 0,
        };
        self.arguments.len() + attached + EVENT_OVERHEAD_BYTES
    }
}

impl FromMessage<LocalAdapter> for Incoming {
    type Error = !;

    fn from_message(socket: Arc<Socket>, mut arguments: Value, ack_id: Option<i64>) -> Result<Self, !> {
        let ack = ack_id.map(|_| {
            let Ok(sender) = AckSender::from_message_parts(&socket, &mut arguments, &ack_id);
            sender
        });
        Ok(Self { arguments, ack })
    }
}

/// What the client gave as `auth`, still encoded.
pub(super) struct RawAuth(pub(super) Option<Value>);

impl FromConnectParts<LocalAdapter> for RawAuth {
    type Error = !;

    fn from_connect_parts(_: &Arc<Socket>, auth: &Option<Value>) -> Result<Self, !> {
        Ok(Self(auth.clone()))
    }
}
