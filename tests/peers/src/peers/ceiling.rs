//! The protocol of `crate::ceiling`: lines of text, of which the first letter says what they are.

use anyhow::bail;

use super::{Heard, Pair, Session};
use crate::socket::Socket;

pub struct OfCeiling {
    socket: Socket,
    other: String,
}

impl Session for OfCeiling {
    async fn open_both(pair: &Pair) -> anyhow::Result<[Self; 2]> {
        let open = async |own: usize| {
            let mut socket = Socket::open(pair.addresses[own], "/", None).await?;
            socket.send([pair.names[own].clone()]).await?;
            socket.until("welcome").await?;
            anyhow::Ok(Self { socket, other: pair.names[1 - own].clone() })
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
            _ => bail!("unexpected frame: {frame}"),
        }
    }
}
