//! The servers that are compared, each as its clients see it.

mod ceiling;
mod ejabberd;
mod nats;
mod socketio;
mod tertulia;

use std::net::SocketAddr;

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

pub use self::{ceiling::OfCeiling, ejabberd::OfEjabberd, nats::OfNats, socketio::OfSocketIo, tertulia::OfTertulia};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Peer {
    /// This cluster.
    Tertulia,
    /// XMPP, with the archive in Postgres.
    Ejabberd,
    /// python-socketio with Redis between its processes, and a table in Postgres.
    Socketio,
    /// `tertulia-peers ceiling`.
    Ceiling,
    /// Core NATS, which stores nothing.
    Nats,
}

impl Peer {
    pub const fn title(self) -> &'static str {
        match self {
            Self::Tertulia => "Tertulia",
            Self::Ejabberd => "ejabberd",
            Self::Socketio => "python-socketio",
            Self::Ceiling => "the ceiling",
            Self::Nats => "NATS",
        }
    }
}

/// Two users who write to each other.
#[derive(Debug, Clone)]
pub struct Pair {
    pub names: [String; 2],
    pub addresses: [SocketAddr; 2],
}

#[derive(Debug, PartialEq, Eq)]
pub enum Heard {
    /// The server keeps this message of one's own.
    Acked(u32),
    /// The other's text.
    Arrived(String),
}

impl Heard {
    fn text(self) -> Option<String> {
        match self {
            Self::Acked(_) => None,
            Self::Arrived(text) => Some(text),
        }
    }
}

/// One user of a pair, connected.
pub trait Session: Sized {
    async fn open_both(pair: &Pair) -> anyhow::Result<[Self; 2]>;

    /// Numbers grow by one, over both users of the pair.
    async fn send(&mut self, number: u32, text: &str) -> anyhow::Result<()>;

    /// What the next frame tells, if anything. Safe to cancel.
    async fn hear(&mut self) -> anyhow::Result<Vec<Heard>>;
}
