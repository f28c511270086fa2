//! What load generators share: sessions over real WebSockets, texts that can be made again, and the cluster's processes.

pub mod body;
pub mod connection;
pub mod ctl;
pub mod processes;
pub mod profile;
pub mod transport;
pub mod xmpp;
