//! The library's server, and the handlers that turn its connections into sessions.

use std::{future::ready, sync::Arc, time::Duration};

use axum::http::Request;
use socketioxide::{
    ParserConfig, SocketIo, TransportType,
    extract::SocketRef,
    handler::{ConnectHandler, Value},
    service::SocketIoService,
};
use tertulia_wire::{
    client::{ErrorCode, ErrorReply},
    limits,
};
use tokio_util::task::TaskTracker;

use super::{
    driver::TRANSIT_PACKETS_MAX,
    envelope,
    incoming::{Incoming, RawAuth},
    link::Link,
    session::Admitted,
    stream::ClientStream,
};
use crate::{
    commands::internal,
    handshake::READ_BUFFER_BYTES,
    session::{Policy, Sessions},
};

/// Packets in the library's queue: those of the session, and as many of the library's own, so that a ping has room.
const QUEUE_PACKETS: usize = 2 * TRANSIT_PACKETS_MAX;
/// Bounds the binary attachments that the library buffers. They are refused, but only once fully received.
const ATTACHMENTS_MAX: usize = 8;
const ATTACHMENTS_BYTES_MAX: usize = limits::CLIENT_FRAME_BYTES;
const ATTACHMENTS_TIMEOUT: Duration = Duration::from_secs(10);

/// Takes connections. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Transport {
    service: SocketIoService<()>,
}

impl Transport {
    /// `tasks` is where sessions run.
    pub(crate) fn new(sessions: Sessions, tasks: TaskTracker) -> Self {
        let Policy { hello_timeout, ping_interval, .. } = sessions.shared.policy;
        let parser = ParserConfig::common()
            .max_incoming_binaries(ATTACHMENTS_MAX)
            .max_incoming_binary_buf_size(ATTACHMENTS_BYTES_MAX)
            .packet_completion_timeout(ATTACHMENTS_TIMEOUT);
        let (service, io) = SocketIo::builder()
            .transports([TransportType::Websocket])
            .ping_interval(ping_interval)
            .ping_timeout(ping_interval)
            .connect_timeout(hello_timeout)
            .max_buffer_size(QUEUE_PACKETS)
            .max_payload(limits::CLIENT_FRAME_BYTES as u64)
            .ws_read_buffer_size(READ_BUFFER_BYTES)
            .ws_max_message_size(limits::CLIENT_FRAME_BYTES)
            .ws_max_frame_size(limits::CLIENT_FRAME_BYTES)
            .with_parser(parser)
            .build_with_inner_svc(());
        let admission = sessions.clone();
        let admit = move |socket: SocketRef, RawAuth(auth): RawAuth| ready(admit(&admission, &socket, auth.as_ref()));
        let begin = async move |socket: SocketRef| {
            if let Some(link) = link_of(&socket)
                && let Some(admitted) = link.take_admitted()
            {
                // The process waits for sessions, not for the library's tasks.
                tasks.spawn(async move { admitted.run(&sessions, socket, link).await });
            }
        };
        io.ns("/", begin.with(admit));
        Self { service }
    }

    /// Passes a connection to the library after its handshake. `query` stands for the handshake's request.
    pub(super) fn serve(&self, stream: ClientStream, link: Arc<Link>, mut query: Request<()>) {
        query.extensions_mut().insert(link);
        let mut service = self.service.clone();
        // This fails only for an invalid query, which the handshake rules out.
        if let Err(error) = tower::Service::call(&mut service, (stream, query)).into_inner() {
            tracing::warn!(%error, "a Socket.IO connection was refused after its handshake");
        }
    }
}

fn link_of(socket: &SocketRef) -> Option<Arc<Link>> {
    socket.req_parts().extensions.get::<Arc<Link>>().cloned()
}

/// Authenticates a client before its connection is confirmed. Events can follow at once, so the handlers are set here.
fn admit(sessions: &Sessions, socket: &SocketRef, auth: Option<&Value>) -> Result<(), String> {
    let refuse = |error: ErrorReply| {
        sessions.shared.meter.count_error(&error);
        envelope::refusal(&error)
    };
    let link = link_of(socket).ok_or_else(|| refuse(internal()))?;
    if !link.claim() {
        return Err(refuse(ErrorReply::new(ErrorCode::NotExpected, "this connection already has a session")));
    }
    let admitted = envelope::hello(auth)
        .map_err(refuse)
        .and_then(|hello| Admitted::admit(sessions, hello, &link).map_err(|error| envelope::refusal(&error)));
    match admitted {
        Ok(admitted) => link.admit(admitted),
        Err(refusal) => {
            link.release();
            return Err(refusal);
        }
    }
    let inbox = link.clone();
    socket.on_fallback(move |event: Incoming| {
        // This runs on the task that reads the connection, so events keep their order.
        inbox.receive(event);
        ready(())
    });
    socket.on_disconnect(move || {
        link.left();
        ready(())
    });
    Ok(())
}
