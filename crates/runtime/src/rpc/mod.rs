//! Calls and notices between processes, over QUIC, and between the roles of one process, through memory.
//!
//! One connection per pair of processes and traffic [`Class`], with mutual TLS, and on it **one long-lived bidirectional
//! stream**: first a byte that names the class, then [frames](tertulia_wire::cluster) with request ids. A stream per call would
//! cost several times as much CPU. The side that connects calls; the side that accepts answers, and may send notices.
//!
//! Invariants:
//! - Calls reach [`Service::call`], and notices [`Inbox::notice`], in the order in which they were sent on their
//!   connection.
//! - Calls in flight, queued bytes, frames, connections and the rate of attempts are all bounded.
//! - A link is `Up` only after its first call is answered, because TLS alone does not prove that the peer accepted our
//!   certificate.
//! - That call announces the process's level. A process that is too old, revoked or removed is disconnected with the
//!   reason, and exits.
//! - A lost connection fails every call in flight at once with [`CallError::Closed`], an unknown outcome.
//!
//! Deliberately absent: retries of calls (only the caller knows whether a call may be repeated), and more than one stream per
//! class (a slow large answer delays what is behind it, so what must not wait gets a class of its own).

mod accept;
mod client;
mod counters;
mod credentials;
mod endpoint;
mod link;
mod network;
mod outbox;
mod server;
mod stream;
mod transport;

pub use client::{CallError, CallOptions, Client, Inbox, LinkState, NoInbox, PeerAddress};

pub(crate) use accept::chain_of;
pub use credentials::RenewError;
pub(crate) use endpoint::transport;
pub use endpoint::{BindError, Endpoint, EndpointConfig};
pub use server::{Connection, ConnectionId, NotifyError, Responder, Service};
pub use transport::Neighbours;

use std::time::Duration;

/// What a connection carries, so that bulk cannot delay a heartbeat.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum Class {
    /// Votes, heartbeats and log entries.
    Raft = 1,
    /// Everything else.
    Data = 2,
}

impl Class {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Raft => "raft",
            Self::Data => "data",
        }
    }

    const fn from_byte(byte: u8) -> Option<Self> {
        match byte {
            1 => Some(Self::Raft),
            2 => Some(Self::Data),
            _ => None,
        }
    }
}

/// The shortest time without a packet after which a connection is lost. See [`EndpointConfig::idle_timeout`].
pub const IDLE_TIMEOUT: Duration = Duration::from_millis(1500);
/// The interval of the connecting side's keep-alives.
pub const KEEP_ALIVE: Duration = Duration::from_millis(300);
/// Longest time from the first packet to the answered introduction.
const CONNECT_TIMEOUT: Duration = IDLE_TIMEOUT;
/// Calls in flight on one connection, as the calling side counts them; a call beyond fails at once.
pub const CALLS_IN_FLIGHT_MAX: usize = 32_768;
/// The answering side's limit, at which it stops reading. It is higher, because that side still works on calls that
/// their callers have abandoned.
const SERVED_IN_FLIGHT_MAX: usize = CALLS_IN_FLIGHT_MAX * 2;
/// Encoded calls (or notices) that wait for the connection; a call (or notice) beyond fails at once.
pub const QUEUE_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Connections that one process accepts.
const CONNECTIONS_MAX: usize = 1024;
/// The most connections in the join protocol, which need no certificate. They count towards `CONNECTIONS_MAX`.
const JOINING_MAX: usize = 128;
/// How long an accepted connection stays open at shutdown, to send outstanding answers.
const CLOSE_DRAIN: Duration = Duration::from_secs(2);

const _: () = assert!(tertulia_wire::limits::CLUSTER_FRAME_BYTES * 2 <= QUEUE_BYTES_MAX);
const _: () = assert!(KEEP_ALIVE.as_millis() * 3 < IDLE_TIMEOUT.as_millis());

/// Reasons for which one side closes a connection, as the other sees them.
mod close {
    use quinn::VarInt;

    pub const ENDED: VarInt = VarInt::from_u32(0);
    pub const PROTOCOL_ERROR: VarInt = VarInt::from_u32(1);
    pub const UNWELCOME: VarInt = VarInt::from_u32(2);
    /// The other side is too old for the cluster, or its join token was revoked. It must exit.
    pub const DISMISSED: VarInt = VarInt::from_u32(3);
    /// The other side is a node that has left the cluster. Its work is done.
    pub const REMOVED: VarInt = VarInt::from_u32(4);
}
