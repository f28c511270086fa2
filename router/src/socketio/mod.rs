//! The Socket.IO transport: apps that speak Socket.IO v4 connect to `/socket.io/` unchanged. A client that
//! [polls](crate::polling) reaches this module through a pipe, as if it had a WebSocket.
//!
//! It uses the native protocol's session [`Core`](crate::session), with the same names and payloads. The crate
//! `socketioxide` speaks Engine.IO and Socket.IO. It expects its handlers to own everything, so three parts are added
//! around it:
//!
//! - [`stream`]: our wrapper of the stream. It counts written bytes, pauses reads and closes the connection,
//!   none of which the library can do per connection.
//! - [`link`]: the channel between that stream, the library's handlers and the session, bounded in bytes.
//! - [`driver`]: one future per session, the counterpart of the native one.
//!
//! Invariants: commands reach the core in order. Output waiting for a client is bounded in bytes, and reading stops
//! while it is full. The library's packet queue never fills, because an overflow would end the connection at the next
//! ping.
//!
//! Deliberately absent: Engine.IO 3 (Socket.IO 2 clients), namespaces other than `/`, rooms, binary attachments.

mod driver;
mod envelope;
mod frames;
mod handshake;
mod incoming;
mod link;
mod oversize;
mod service;
mod session;
mod stream;

pub(crate) use self::{
    handshake::{connect, connect_piped},
    service::Transport,
};
