//! Shared parts of the HTTP listeners of nodes, routers and workers: the port, health and metrics routes, and embedded
//! pages.
//!
//! Not here: how a process determines its health, and the content of its pages.

mod asset;
mod port;
mod watching;

pub use asset::{Asset, files_below};
pub use port::{Acceptor, http, serve};
pub use watching::{health, metrics};
