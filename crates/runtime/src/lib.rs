//! What every process of the cluster is built on: configuration, telemetry, supervised tasks, TLS identities and RPC
//! over QUIC.
//!
//! Nothing here knows about messages, slots or sessions; a process supplies its behaviour as a [`rpc::Service`] and an
//! [`rpc::Inbox`]. Not here: HTTP (each process mounts [`telemetry::Metrics`] and [`health::Health`] on its own
//! listener) and databases.

pub mod audit;
pub mod cli;
pub mod clock;
pub mod config;
pub mod diagnosis;
pub mod health;
pub mod issuer;
pub mod join;
pub mod metrics;
pub mod pki;
pub mod reload;
pub mod report;
pub mod roles;
pub mod rpc;
pub mod setup;
pub mod tasks;
pub mod telemetry;
pub mod tls;

mod launch;
mod peer;
mod process_status;

pub use peer::{ClusterName, Holder, InvalidClusterName, InvalidPeerName, PeerName};
