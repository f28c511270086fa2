//! The edge router: terminates clients' WebSockets and routes each command to the node that owns its slot.
//!
//! - [`edge`]: the client port, with its accept loop and routes
//! - [`admission`]: limits on connections and handshakes
//! - [`handshake`]: upgrades a request to a WebSocket
//! - [`session`]: one client's pure core and its driver
//! - [`socketio`]: the same for Socket.IO clients
//! - `polling`, [`pipe`]: long polling for both, and passing its requests on between routers
//! - [`commands`]: the meaning of each command, for all transports
//! - `rest`: the HTTP API for users and for the app's back end
//! - [`tertulia_cluster_client`]: the shard map, connections to nodes, holds and retries
//! - [`limits`]: rate limits
//! - [`moderation`]: sanctions, lists of words and the app's hook
//! - [`device_owners`]: which user holds a device
//! - [`attachments`]: files in a bucket
//! - [`auth`]: tokens and API keys
//!
//! Invariants: a message is acked only when its owner has confirmed that it is durable; a socket never closes because a
//! node died; everything held for a client is bounded; nothing of a message's content is logged.
//!
//! Deliberately absent: state that outlives the process. A router can be killed at any time and loses nothing.

pub mod admission;
pub mod attachments;
pub mod auth;
mod background;
mod checks;
pub mod commands;
pub mod device_owners;
pub mod edge;
pub mod handshake;
pub mod limits;
pub mod metrics;
pub mod moderation;
pub mod origin;
mod outgoing;
mod page;
mod personal;
pub mod pipe;
mod polling;
mod process;
mod rest;
pub mod session;
mod socketio;
pub mod websocket;

pub use process::{Listening, part, start};
pub use rest::openapi;
