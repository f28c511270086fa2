//! The protocol of `crate::ceiling`: lines of text, of which the first letter says what they are.

use std::net::SocketAddr;

use anyhow::bail;

use super::{Heard, Pair, Session};
use crate::{
    socket::Socket,
    traffic::{MARK, Member, Post},
};

pub struct OfCeiling {
    socket: Socket,
    other: String,
    posted: u32,
}

impl Member for OfCeiling {
    async fn join(address: SocketAddr, name: &str, groups: &[String]) -> anyhow::Result<Self> {
        let mut socket = Socket::open(address, "/", None).await?;
        socket.send([format!("{name} {}", groups.join(" "))]).await?;
        socket.until("welcome").await?;
        Ok(Self { socket, other: String::new(), posted: 0 })
    }

    async fn post(&mut self, to: &str, post: Post) -> anyhow::Result<()> {
        self.posted += 1;
        let frame = match post {
            Post::Message(text) => format!("{} {to} {text}", self.posted),
            Post::Mark => format!("{} {to} {MARK}", self.posted),
            Post::Typing => format!("~ {to} "),
        };
        self.socket.send([frame]).await
    }

    async fn receive(&mut self) -> anyhow::Result<Option<String>> {
        Ok(self.hear().await?.pop().and_then(Heard::text))
    }
}

impl Session for OfCeiling {
    async fn open_both(pair: &Pair) -> anyhow::Result<[Self; 2]> {
        let open = async |own: usize| {
            let joined = Self::join(pair.addresses[own], &pair.names[own], &[]).await?;
            anyhow::Ok(Self { other: pair.names[1 - own].clone(), ..joined })
        };
        Ok([open(0).await?, open(1).await?])
    }

    async fn send(&mut self, number: u32, text: &str) -> anyhow::Result<()> {
        self.socket.send([format!("{number} {} {text}", self.other)]).await
    }

    async fn hear(&mut self) -> anyhow::Result<Vec<Heard>> {
        let frame = self.socket.next().await?;
        match frame.split_at_checked(1) {
            Some(("+", number)) => Ok(vec![Heard::Acked(number.parse()?)]),
            Some(("=", text)) => Ok(vec![Heard::Arrived(text.to_owned())]),
            Some(("~", _)) => Ok(Vec::new()),
            _ => bail!("unexpected frame: {frame}"),
        }
    }
}
