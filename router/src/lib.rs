//! The edge router: terminates clients' WebSockets and routes each command to the node that owns its slot.
//!
//! - [`edge`]: the client port: its accept loop and its routes
//! - [`admission`]: who may connect, and who is to come again later
//! - [`handshake`]: how a request becomes a WebSocket
//! - [`session`]: one client each; a pure core and its driver
//! - [`socketio`]: the same for clients that speak Socket.IO
//! - [`commands`]: what each command means, whichever way it came
//! - `rest`: what of the protocol is not a stream, over HTTP; and what the app's back end may do
//! - [`routing`]: the shard map, connections to nodes, hold and retry
//! - [`limits`]: how much a user may do in a while
//! - [`holders`]: who has a device
//! - [`attachments`]: files beside messages, in a bucket
//! - [`auth`]: who a client is
//!
//! Invariants: a message is acked only when its owner has said that it is durable; a socket never closes because a node
//! died; everything held for a client is bounded; nothing of a message's content is logged.
//!
//! Deliberately absent: state that outlives the process. A router can be killed at any time and loses nothing.

pub mod admission;
pub mod attachments;
pub mod auth;
mod clock;
pub mod commands;
pub mod edge;
pub mod handshake;
pub mod holders;
pub mod limits;
pub mod metrics;
pub mod origin;
mod page;
mod process;
mod rest;
pub mod session;
mod socketio;

pub use process::{Listening, run, start};
pub use tertulia_routing as routing;
