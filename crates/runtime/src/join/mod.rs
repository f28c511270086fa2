//! Joining by address: a process gets its name and a short-lived certificate from a node, and renews it while it runs.
//!
//! Invariants:
//! - No secret is sent before the node has proved, by the CA in `tls.ca_file` or the one that the token pins, that it is one.
//! - A private key never leaves its process. Routers and workers keep theirs in memory only.
//!
//! Not here: who may join, which the node decides (`node::service::admission`).

mod applicant;
mod client;
mod first_node;
mod node_file;
pub(crate) mod server;
mod token;

pub(crate) use applicant::Joiner;
pub use applicant::NoCredential;
pub use client::{Contact, resolve};
pub use first_node::InspectStore;
pub use token::{InvalidToken, TokenText};

use std::time::Duration;

/// The timeout of one connection with all its requests. It allows for the Raft commit that adds a node.
const EXCHANGE_TIMEOUT: Duration = Duration::from_secs(10);
