//! Gives new connections to the library: WebSockets, and the pipes of clients that poll.

use std::sync::Arc;

use axum::{
    extract::Request,
    http::{self, Uri},
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use super::{Transport, link::Link, stream::ClientStream};
use crate::{
    handshake::{self, Upgrade},
    metrics::HANDSHAKES,
    pipe::{Carrier, PipeEnd},
};

/// Upgrades a connection and gives it to the library. `tasks` is where that runs.
pub(crate) fn connect(
    transport: &Transport,
    tasks: &TaskTracker,
    draining: &CancellationToken,
    mut request: Request,
) -> Response {
    let Upgrade { connection, permit, bearer, trace, response } = match handshake::upgrade(&mut request, draining) {
        Ok(upgrade) => upgrade,
        Err(refused) => return refused.into_response(),
    };
    metrics::counter!(HANDSHAKES, "outcome" => "ok").increment(1);
    let link = Arc::new(Link::new(bearer, trace, handshake::origin(&request)));
    let transport = transport.clone();
    tasks.spawn(async move {
        if let Some((stream, ahead)) = handshake::stream(connection).await {
            transport.serve(ClientStream::new(Carrier::Left(stream), ahead, link.clone(), permit), link, query());
        }
    });
    response
}

/// Gives the library a pipe, which it takes for a WebSocket.
pub(crate) fn connect_piped(transport: &Transport, end: PipeEnd, bearer: Option<Box<str>>, request: &Request) {
    let link = Arc::new(Link::new(bearer, handshake::trace(request.headers()), handshake::origin(request)));
    transport.serve(ClientStream::new(Carrier::Right(end), Bytes::new(), link.clone(), None), link, query());
}

/// A minimal request for the library, which keeps it in memory for the connection's lifetime.
fn query() -> http::Request<()> {
    let mut request = http::Request::new(());
    *request.uri_mut() = Uri::from_static("/socket.io/?EIO=4&transport=websocket");
    request
}
